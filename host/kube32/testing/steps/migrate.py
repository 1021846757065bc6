"""The step `migrate`, which live-migrates the program to the other node."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

from kube32.console.errors import UserError
from kube32.model.objects import name_of, spec_of, status_of
from kube32.testing.action import NEEDS_CODE, Action, Facts
from kube32.testing.not_yet import NotYet

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class Migrate(Action):
    starts_pods = True

    @override
    async def run(self, rig: Rig) -> None:
        async with rig.restarts.disrupting():
            await rig.until(lambda: _migrate(rig))

    @override
    def problem(self, facts: Facts) -> str:
        return facts.while_stopped("migrate") if facts.has_code else NEEDS_CODE


async def _migrate(rig: Rig) -> None:
    from kube32.operations.migration import checkpoints  # slow to import

    pod = await rig.workload.running_pod()
    target = next(node for node in await rig.restarts.nodes_beside(pod) if node not in rig.neighbors)
    # A board that the pod has just left reports memory pressure until its next status update.
    if taints := spec_of(await rig.cluster.client.get("Node", target)).get("taints"):
        raise NotYet(f"node {target} has the taint {taints[0]['key']}")
    move = checkpoints.manifest(name_of(pod), "Move", {"nodeName": target})
    status = status_of(await checkpoints.run_checkpoint(rig.cluster, move, lambda _: None))
    if status["phase"] != "Completed":
        raise UserError(checkpoints.failure("the migration failed", status), 1)
