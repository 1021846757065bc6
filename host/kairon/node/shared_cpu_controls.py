"""Limits a booting guest's speculation controls to those that every possible target of a live migration offers."""

import logging

from kairon.kinds import cpu_controls, offers
from kairon.kinds.tables import NAMES
from kairon.node.context import Context
from kube32.client.api import ApiError
from kube32.client.objects import Obj, name_of

_LOG = logging.getLogger(__name__)


async def _withheld(context: Context, own: Obj) -> set[str]:
    """A node that is down counts too, because it may only be rebooting. The Lease of a deleted node does not."""
    withheld: set[str] = set()
    for lease in (await context.client.list("Lease", NAMES.system_namespace)).items:
        node = name_of(lease).removeprefix(NAMES.lease_node_prefix)
        lacking = cpu_controls.withheld_for(own, offers.in_lease(lease))
        if lacking and node != context.node and await context.client.find("Node", node):
            withheld.update(lacking)
    return withheld


async def update(context: Context) -> None:
    """Tells the runtime which controls to withhold from the guests that it boots. Raises RuntimeFault or OSError."""
    own = await context.runtime.capabilities()
    if not own.get(cpu_controls.FIELD):
        return
    try:
        withheld = await _withheld(context, own) if context.options.live else set()
    except (ApiError, OSError) as error:
        _LOG.warning("cannot compare the nodes' speculation controls, so the last result applies: %s", error)
        return
    await context.runtime.withhold_cpu_controls(sorted(withheld))
