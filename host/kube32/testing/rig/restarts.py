"""Stops and starts the nodes of a test: all of them, one board, or the control plane."""

from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager

from kube32.client.api import ApiError
from kube32.client.transport import TransportError
from kube32.console.errors import UserError
from kube32.contract import resource_of
from kube32.model.objects import Obj, containers, name_of, node_of, status_of
from kube32.model.rule_sets import rules_of
from kube32.testing.cluster import NAME
from kube32.testing.history.pins import TESTED
from kube32.testing.host_ports import Clients
from kube32.testing.incidents import Period
from kube32.testing.not_yet import NotYet
from kube32.testing.rig.context import STARTS_S, Context
from kube32.testing.rig.inputs import Inputs
from kube32.testing.rig.messenger import Messenger
from kube32.testing.rig.models import Models
from kube32.testing.rig.workload import Workload

BOOT_MS = 30_000
"""The virtual time that one node takes to start."""


class Restarts:
    """`neighbors` are the boards beside the tested one. `started` waits until the project runs, and returns its pod."""

    def __init__(
        self,
        test: Context,
        workload: Workload,
        inputs: Inputs,
        clients: Clients,
        models: Models,
        mqtt: Messenger,
        neighbors: Sequence[str],
        started: Callable[[], Awaitable[Obj]],
    ) -> None:
        self._test = test
        self._time = test.nodes.time
        self._workload = workload
        self._inputs = inputs
        self._clients = clients
        self._models = models
        self._mqtt = mqtt
        self._neighbors = neighbors
        self._started = started

    @asynccontextmanager
    async def disrupting(self) -> AsyncIterator[None]:
        """A pod that stops meanwhile has not crashed."""
        await self._test.monitor.settle()
        start_s = self._time.unix_s()
        try:
            yield
        finally:
            self._test.nodes.record.incidents.disruptions.append(Period(start_s, self._time.unix_s()))

    async def restart_all(self, *, power_cut: bool, outage_ms: int = 0) -> None:
        """The other node is cordoned meanwhile, because a node that shuts down would migrate the pod to it."""
        async with self.disrupting():
            others = await self.nodes_beside(await self._started())
            await self._cordon(others, True)
            stopped_s = self._time.unix_s()
            async with self._mqtt.restarting(), self._models.lock, self._time.starting(outage_ms):
                await self._test.nodes.restart(power_cut=power_cut, outage_s=outage_ms / 1000)
                self._clients.close()
                await self._test.until(self._reach_boards, STARTS_S)
                await self._mqtt.until_connected()
                await self._inputs.restore()
                await self._models.catch_up(self._time.test_ms + outage_ms)
            if self._inputs.has_parts and self._inputs.is_physical:
                self._test.nodes.record.incidents.without_parts.append(Period(stopped_s, self._time.unix_s()))
            if await self._started() and not self._time.is_virtual:  # there, starts have fixed times
                await self._test.until(self._workload.confirm_start, STARTS_S)
            await self._cordon(others, False)

    async def stop_board(self, node: str) -> None:
        """Cuts the power of one board. The test's time continues, because the others keep running."""
        test = self._test
        async with self.disrupting(), self._models.lock:
            await self._inputs.note_stop(node)
            test.nodes.record.note_stop_of(
                TESTED if node == test.node else node, self._inputs.devices_on(node)
            )
            await test.nodes.cut(node)

    async def start_board(self, node: str) -> None:
        async with self._time.taking(BOOT_MS, holds_pods=True), self._models.lock:
            await self._test.nodes.start_node(node)
            if node == self._test.node:
                self._clients.close()
            await self._test.until(lambda: self._reach(node), STARTS_S)
            await self._inputs.restore(node)
        await self._started()

    async def stop_control_plane(self) -> None:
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

    async def start_control_plane(self) -> None:
        async with self._time.taking(BOOT_MS):
            await self._test.nodes.start_node(NAME)
        await self._test.bypass.close()
        await self._test.until(self._reach_boards, STARTS_S)
        await self._mqtt.check_retained()

    async def nodes_beside(self, pod: Obj) -> list[str]:
        """Returns all nodes but that of the pod, or without one the tested board."""
        nodes = (await self._test.cluster.client.list("Node")).items
        return [name_of(node) for node in nodes if name_of(node) != (node_of(pod) or self._test.node)]

    async def _reach_boards(self) -> None:
        for node in (self._test.node, *self._neighbors):
            await self._reach(node)

    async def _reach(self, node: str) -> None:
        """The API server may still have a node's previous address."""
        path = resource_of("Node").object_path("", node, "proxy") + "/healthz"
        try:
            async with await self._test.cluster.client.raw("GET", path) as response:
                await self._test.cluster.client.check(response)
        except (ApiError, TransportError) as error:
            raise NotYet(str(error)) from None

    async def _cordon(self, nodes: list[str], is_cordoned: bool) -> None:
        for node in nodes:
            await self._test.cluster.client.patch(
                "Node", node, {"spec": {"unschedulable": is_cordoned}}, type="merge"
            )
