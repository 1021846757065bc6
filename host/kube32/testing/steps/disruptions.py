"""Steps that migrate the pod, restart the nodes, and stop or start the control plane."""

from collections.abc import Awaitable, Callable, Sequence

from kube32.client.api import ApiError
from kube32.client.transport import TransportError
from kube32.console.errors import UserError
from kube32.contract import resource_of
from kube32.model.objects import Obj, containers, name_of, node_of, spec_of, status_of
from kube32.model.rule_sets import rules_of
from kube32.operations.migration import checkpoints
from kube32.testing.host_ports import Clients
from kube32.testing.incidents import Period
from kube32.testing.not_yet import NotYet
from kube32.testing.plan import START, STOP, Disruption
from kube32.testing.steps.context import STARTS_S, Context
from kube32.testing.steps.inputs import Inputs
from kube32.testing.steps.workload import Workload


class Disruptions:
    """`neighbors` are the boards beside the tested one. `started` waits until the project runs, and returns its pod."""

    def __init__(
        self,
        test: Context,
        workload: Workload,
        inputs: Inputs,
        clients: Clients,
        neighbors: Sequence[str],
        started: Callable[[], Awaitable[Obj]],
    ) -> None:
        self._test = test
        self._workload = workload
        self._inputs = inputs
        self._clients = clients
        self._neighbors = neighbors
        self._started = started

    async def run(self, disruption: Disruption) -> None:
        if disruption.kind == STOP:
            await self._stop_control_plane()
        elif disruption.kind == START:
            await self._test.nodes.start_control_plane()
            await self._test.bypass.close()
            await self._test.until(self._reach_board, STARTS_S)
        else:
            await self._disrupt(disruption)

    async def _disrupt(self, disruption: Disruption) -> None:
        await self._test.monitor.settle()
        start_s = self._test.nodes.time.unix_s()
        try:
            if disruption.kind == "migrate":
                await self._test.until(self._migrate)
            else:
                await self._restart(disruption.outage_ms, power_cut=disruption.kind == "power-cut")
        finally:
            self._test.nodes.record.incidents.disruptions.append(
                Period(start_s, self._test.nodes.time.unix_s())
            )

    async def _migrate(self) -> None:
        pod = await self._workload.running_pod()
        target = next(node for node in await self._others(pod) if node not in self._neighbors)
        # A board that the pod has just left reports memory pressure until its next status update.
        if taints := spec_of(await self._test.cluster.client.get("Node", target)).get("taints"):
            raise NotYet(f"node {target} has the taint {taints[0]['key']}")
        move = checkpoints.manifest(name_of(pod), "Move", {"nodeName": target})
        status = status_of(await checkpoints.run_checkpoint(self._test.cluster, move, lambda _: None))
        if status["phase"] != "Completed":
            raise UserError(checkpoints.failure("the migration failed", status), 1)

    async def _restart(self, outage_ms: int, *, power_cut: bool) -> None:
        """The other node is cordoned meanwhile, because a node that shuts down would migrate the pod to it."""
        others = await self._others(await self._started())
        await self._cordon(others, True)
        stopped_s = self._test.nodes.time.unix_s()
        async with self._test.nodes.time.starting(outage_ms):
            await self._test.nodes.restart(power_cut=power_cut, outage_s=outage_ms / 1000)
            self._clients.close()
            await self._test.until(self._reach_board, STARTS_S)
            await self._inputs.restore()
        if self._inputs.has_parts and self._inputs.is_physical:
            self._test.nodes.record.incidents.without_parts.append(
                Period(stopped_s, self._test.nodes.time.unix_s())
            )
        await self._started()
        await self._cordon(others, False)

    async def _stop_control_plane(self) -> None:
        pod = self._workload.last_pod = await self._started()
        await self._test.monitor.poll()
        if pod and not rules_of(pod) and node_of(pod) != self._test.node:
            raise UserError("the pod has left the board; migrate it back before this step", 1)
        status = status_of(await self._test.cluster.client.get("Node", self._test.node))
        host = next(row["address"] for row in status["addresses"] if row["type"] == "InternalIP")
        port = status["daemonEndpoints"]["kubeletEndpoint"]["Port"]
        self._test.bypass.container = next((row["name"] for row in containers(pod)), "")
        self._test.bypass.kubelet = await self._test.nodes.stop_control_plane(
            self._test.node, f"{host}:{port}"
        )

    async def _reach_board(self) -> None:
        """The API server may still have a node's previous address."""
        try:
            for node in (self._test.node, *self._neighbors):
                path = resource_of("Node").object_path("", node, "proxy") + "/healthz"
                async with await self._test.cluster.client.raw("GET", path) as response:
                    await self._test.cluster.client.check(response)
        except (ApiError, TransportError) as error:
            raise NotYet(str(error)) from None

    async def _others(self, pod: Obj) -> list[str]:
        nodes = (await self._test.cluster.client.list("Node")).items
        return [name_of(node) for node in nodes if name_of(node) != (node_of(pod) or self._test.node)]

    async def _cordon(self, nodes: list[str], is_cordoned: bool) -> None:
        for node in nodes:
            await self._test.cluster.client.patch(
                "Node", node, {"spec": {"unschedulable": is_cordoned}}, type="merge"
            )
