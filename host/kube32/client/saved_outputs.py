"""Reads and writes the levels that a node has saved with its pins. The functions raise ApiError or OSError."""

from http import HTTPStatus

from kube32.client.api import ApiClient
from kube32.contract import KUBELET, resource_of
from kube32.model import output_levels
from kube32.model.output_levels import PinLevel

_TIMEOUT_S = 20.0


def _path(node: str) -> str:
    return resource_of("Node").object_path("", node, "proxy") + KUBELET["savedOutputs"].path()


async def read(client: ApiClient, node: str) -> list[PinLevel] | None:
    """Returns None for nodes of 0.9.0, which lack the endpoint."""
    async with await client.raw("GET", _path(node), timeout_s=_TIMEOUT_S) as response:
        if response.status == HTTPStatus.NOT_FOUND:
            return None
        await client.check(response)
        return output_levels.split(await response.read())


async def write(client: ApiClient, node: str, level: PinLevel) -> None:
    """Returns once the level is durable. A driver reads it when it starts."""
    async with await client.raw("PUT", _path(node), body=level.encoded(), timeout_s=_TIMEOUT_S) as response:
        await client.check(response)
