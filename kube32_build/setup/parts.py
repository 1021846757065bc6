"""The last step of setup: names the I2C parts of a board that is Ready."""

import asyncio
from collections.abc import Callable

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster, Target, connected
from kube32.console.errors import UserError
from kube32.contract import ABI
from kube32.model.objects import status_of
from kube32.operations import i2c_parts


def name_parts(target: Target, node: str, say: Callable[[str], None], *, scans: bool) -> None:
    """A scan drives two pins, so it needs `scans`. Only then is a failure an error. Raises UserError."""
    try:
        asyncio.run(connected(target, lambda cluster: _name_parts(cluster, node, say, scans=scans)))
    except (UserError, ApiError, OSError) as error:
        problem = f"cannot list the I2C parts of {node}: {error}"
        if scans:
            raise UserError(problem, 1) from None
        say(f"warning: {problem}")


async def _name_parts(cluster: Cluster, name: str, say: Callable[[str], None], *, scans: bool) -> None:
    node = await cluster.client.get("Node", name)
    if status_of(node).get("allocatable", {}).get(ABI.grants["i2c"].resources[0], "0") == "0":
        if scans:
            raise UserError("its board has no I2C bus")
        return
    if scans:
        say("Scanning the I2C bus...")
        node = await i2c_parts.scan(cluster, name)
    if parts := await i2c_parts.unused(cluster, node):
        say(i2c_parts.listing(parts))
    elif scans:
        say("Found no I2C part that is not in use.")
    elif not i2c_parts.discovered(node):
        say("If only I2C parts are wired to the board's SDA and SCL pins, add --scan-i2c to list them.")
