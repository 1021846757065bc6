"""What the node's runtime supports, as the agent's Lease tells the scheduler."""

import json
import logging

from kairon.kinds.release import VERSION
from kairon.kinds.tables import NAMES
from kairon.node.context import Context
from kairon.node.runtime import RuntimeFault
from kube32.client.api import ApiError

_LOG = logging.getLogger(__name__)


async def read(context: Context) -> None:
    """Asks the runtime. The next renewal of the Lease publishes the answer."""
    offers = await context.runtime.capabilities()
    if not context.options.live:
        offers["migration"] = [{**row, "live": False} for row in offers.get("migration") or []]
    offers["agentVersion"] = VERSION
    context.told[NAMES.ann_capabilities] = json.dumps(offers, separators=(",", ":"))


async def publish(context: Context) -> None:
    """Updates the Lease at once, so that a new template can be used immediately."""
    try:
        await read(context)
        patch = {"metadata": {"annotations": context.told}}
        await context.client.patch(
            "Lease", f"{NAMES.lease_node_prefix}{context.node}", patch, NAMES.system_namespace
        )
    except (ApiError, RuntimeFault, OSError) as error:
        _LOG.warning("cannot publish the node's capabilities; retrying: %s", error)
