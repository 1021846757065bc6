"""The fault matrix: a workload runs on the control plane's node and on a worker, and one of them has a fault."""

from abc import ABC, abstractmethod
from contextlib import AsyncExitStack
from functools import partial
from typing import Any

from kube32.conformance import fault_steps, pods
from kube32.conformance._conditions import Needs
from kube32.conformance.errors import Skipped
from kube32.conformance.fault_matrix import (
    BARE_POD,
    CELLS,
    CONTROL_PLANE,
    DEPLOYMENT,
    DEVICE,
    JOB,
    NO_CLOCK,
    RESTART,
    ROLES,
    WORKER,
    Cell,
)
from kube32.conformance.scenario import Scenario
from kube32.conformance.session import OCTETS, Session
from kube32.model.objects import Obj, is_true, name_of, status_of

_KILLED = 137
_DRIVER = "chip-temp"  # it drives no pin, so it is safe on any board


class _Workload(ABC):
    """Objects on one node, named after its role."""

    def __init__(self, s: Session, role: str, node: str) -> None:
        self.s, self.name, self.node = s, role, node
        # Without this, a worker that stops would hand its pods over.
        self.placement: Obj = {"nodeSelector": {"kubernetes.io/hostname": node}}

    @abstractmethod
    async def start(self) -> None:
        """Creates the objects."""

    @abstractmethod
    async def verify(self, *, restarted: bool, saved: bool) -> None:
        """`restarted`: its node was. `saved`: that node could save its pods first."""

    async def _service(self) -> None:
        await self.s.create(
            "Service", self.name, spec={"selector": {"app": self.name}, "ports": [{"port": 80}]}
        )

    async def _answer(self, path: str = "state") -> Any:
        read = partial(self.s.send, "GET", self.s.path("Service", self.name, f"proxy/{path}"))
        return (
            await self.s.until(f"Service {self.name} to respond", read, lambda response: response.code == 200)
        ).body

    async def _count(self) -> int:
        await self._answer()
        return (await pods.probe(self.s, self.name, kind="Service")).counter

    async def _pods(self, app: str) -> Any:
        return await self.s.items("Pod", f"?labelSelector=app={app}")

    def _record(self, what: str, found: Any, expected: Any) -> None:
        self.s.expect(f"{what} on the {self.name}", found, expected)
        self.s.observe(f"{what} on the {self.name}", found)


class _Deployment(_Workload):
    async def start(self) -> None:
        await pods.run_deployment(self.s, self.name, 1, **self.placement)
        await self._service()
        await self._count()
        self._names = list(map(name_of, await self._pods(self.name)))

    async def verify(self, *, restarted: bool, saved: bool) -> None:
        is_lost = restarted and not saved
        self._record("request count", await self._count(), 1 if is_lost else 2)
        await pods.rolled_out(self.s, self.name)
        found = await self._pods(self.name)
        self._record("the pod name is unchanged", list(map(name_of, found)) == self._names, True)
        if is_lost:
            await self.s.event(name_of(found[0]), "StateLost")


class _BarePod(_Workload):
    async def start(self) -> None:
        await pods.run_pod(self.s, self.name, nodeName="", restartPolicy="Never", **self.placement)
        await self._service()
        await self._count()

    async def verify(self, *, restarted: bool, saved: bool) -> None:
        if saved or not restarted:
            self._record("request count", await self._count(), 2)
            return
        pod = await pods.in_phase(self.s, "Pod", self.name, "Failed")
        self._record("the exit code", _exit_code(pod), _KILLED)
        await self.s.event(self.name, "StateLost")
        await self.s.wait(
            "Endpoints",
            self.name,
            "to be empty",
            lambda endpoints: not any(subset.get("addresses") for subset in endpoints.get("subsets") or ()),
        )


class _Job(_Workload):
    """One Job runs until it is told to end. Another ends by itself, usually during the fault."""

    async def start(self) -> None:
        await self._create(self.name, "gated")

    async def start_short_job(self) -> None:
        await self._create(f"{self.name}-short", "sleeping")

    async def _create(self, name: str, module: str) -> None:
        template = await pods.template(self.s, name, module, restartPolicy="Never", **self.placement)
        await self.s.create("Job", name, spec={"template": template})
        await self.s.wait(
            "Job", name, "to start", lambda job: job["status"].get("ready") or job["status"]["succeeded"]
        )

    async def verify(self, *, restarted: bool, saved: bool) -> None:
        short = await self._complete(f"{self.name}-short")
        self._record("succeeded pods of the short Job", short.get("succeeded"), 1)
        status = await self._complete(self.name)
        # A pod with an entry point cannot be saved.
        self._record(
            "succeeded and failed pods of the Job",
            [status["succeeded"], status.get("failed", 0)],
            [1, restarted],
        )
        codes = sorted(map(_exit_code, await self._pods(self.name)))
        is_evicted = saved and self.name == WORKER
        self._record("the exit codes", codes, [0, _KILLED] if restarted and not is_evicted else [0])

    async def _complete(self, name: str) -> Obj:
        async def read() -> Any:
            if name == self.name:  # repeatedly, because a replacement pod may start later
                gate = self.s.path("Node", self.node, f"proxy/events/{self.s.namespace}/gate")
                await self.s.send("POST", gate, b"1", OCTETS)
            return await self.s.get("Job", name)

        return status_of(
            await self.s.until(f"Job {name} to complete", read, lambda job: is_true(job, "Complete"))
        )


class _Device(_Workload):
    async def start(self) -> None:
        s = self.s
        if not next(node.hardware for node in s.side.nodes if node.name == self.node):
            raise Skipped(f"node {self.node} has no hardware")
        await s.create("Device", self.name, spec={"driver": _DRIVER, "nodeName": self.node})
        await self._answer("")

    async def verify(self, *, restarted: bool, saved: bool) -> None:
        reading = await self._answer("")
        self._record(
            "status and fields of the reading",
            [reading["ok"], sorted(reading["readings"])],
            [True, ["temperature_c"]],
        )
        await pods.in_phase(self.s, "Device", self.name, "Running")


def _exit_code(pod: Obj) -> int:
    return int(pod["status"]["containerStatuses"][0]["state"]["terminated"]["exitCode"])


_WORKLOADS: dict[str, type[_Workload]] = {
    DEPLOYMENT: _Deployment,
    JOB: _Job,
    BARE_POD: _BarePod,
    DEVICE: _Device,
}


async def _run(cell: Cell, s: Session) -> None:
    control_plane = s.side.nodes[0].name
    if control_plane not in s.nodes:
        raise Skipped(f"the control plane's node {control_plane} is not schedulable")
    worker = next(name for name in s.nodes if name != control_plane)
    places = zip(ROLES, (control_plane, worker), strict=True)
    workloads = [_WORKLOADS[cell.workload](s, role, node) for role, node in places]
    for workload in workloads:
        await workload.start()
    for workload in workloads:
        if isinstance(workload, _Job):
            await workload.start_short_job()

    async with AsyncExitStack() as undo:
        victim = control_plane if cell.role == CONTROL_PLANE else worker
        restarted = await fault_steps.cause(s, cell.fault, victim, undo)
        if cell.fault == NO_CLOCK:
            await fault_steps.nodes_stay_ready(s)
        await fault_steps.status_is_true(s)
        for workload in workloads:
            await workload.verify(restarted=workload.node in restarted, saved=cell.fault == RESTART)
        await pods.run_pod(s, "new", nodeName="", nodeSelector={"kubernetes.io/hostname": victim})
    await fault_steps.status_is_true(s)


SCENARIOS = [
    Scenario(
        cell.name,
        partial(_run, cell),
        nodes=2,
        only_if=Needs("--fault", lambda side: side.inject is not None),
        fault=True,
    )
    for cell in CELLS
]
