"""The cluster of a test, as its steps see it."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, tzinfo
from functools import partial
from pathlib import Path

from kube32.client.api import ApiClient
from kube32.client.board import RemoteBoard
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.model.objects import Obj
from kube32.operations.board.pin_conditions import PinCondition
from kube32.operations.source_lines import SourceLines
from kube32.testing.cabled.stand_ins import StandIns
from kube32.testing.cluster import TemporaryCluster
from kube32.testing.history.pulses import Pulses
from kube32.testing.history.signals import Condition, signal_of
from kube32.testing.host_ports import Clients
from kube32.testing.incidents import Later
from kube32.testing.monitor import Monitor
from kube32.testing.never import Never
from kube32.testing.offline import Bypass
from kube32.testing.parts.attached import AttachedParts
from kube32.testing.rig import screen
from kube32.testing.rig.context import STARTS_S, Context
from kube32.testing.rig.devices import Devices
from kube32.testing.rig.inputs import Inputs
from kube32.testing.rig.messenger import Messenger
from kube32.testing.rig.models import Models
from kube32.testing.rig.own_logs import OwnLogs
from kube32.testing.rig.restarts import Restarts
from kube32.testing.rig.verdicts import Verdicts
from kube32.testing.rig.virtual import VirtualSteps
from kube32.testing.rig.workload import Workload, python_devices
from kube32.testing.socket_peers import SocketPeers
from kube32.testing.timing.virtual import VirtualTime


@dataclass
class Rig:
    """The workload `name`, if there is one, runs on the board `node`. `specs` has the Devices of all boards.

    With `has_rules`, the workload is the rules' pod. Screenshots are saved in `output`. `clock` steps are in `zone`.
    """

    cluster: Cluster
    nodes: TemporaryCluster
    node: str
    name: str
    timeout_s: float
    output: Path
    lines: SourceLines
    send: Callable[[Cluster], Awaitable[None]]
    """Deploys the projects."""
    specs: dict[str, Obj] = field(default_factory=dict)
    has_rules: bool = False
    zone: tzinfo = UTC
    shares_name: bool = False
    """Whether a Device has the name of the workload."""
    rules: dict[str, str] = field(default_factory=dict)
    homes: dict[str, str] = field(default_factory=dict)
    boards: Mapping[str, str] = field(default_factory=dict)
    host_ports: dict[str, int] = field(default_factory=dict)
    """These four are as in Subject."""
    neighbors: Sequence[str] = ()
    """The nodes of the boards beside `node`."""
    stand_ins: StandIns | None = None
    never: Sequence[Never] = ()
    is_strict: bool = True
    rules_use_clock: bool = False
    is_control_plane: bool = False
    """Whether the tested board is its own control plane."""

    def __post_init__(self) -> None:
        bypass = self._bypass = Bypass(self.cluster.client.transport)
        self.cluster = replace(self.cluster, client=ApiClient(bypass))
        record = self.record = self.nodes.record
        self.time = record.time
        record.namespace, record.built_in = self.cluster.namespace, self._built_in_pods()
        record.pins.name_pins(self.node, self.specs, self.homes)
        record.time.timeline.zone = self.zone
        self.monitor = Monitor(self.cluster, bypass, record, self.rules.values())
        drivers = [f"{name}-driver" for name in python_devices(self.specs)]
        self.logs = OwnLogs(record, self.monitor, self.lines, self.name, drivers, self.rules.values())
        self.verdicts = Verdicts(record, self.never, self.logs.includes_or_is_rules, is_strict=self.is_strict)
        test = Context(
            self.cluster,
            bypass,
            self.monitor,
            self.verdicts,
            self.nodes,
            self.node,
            self.name,
            self.specs,
            self.timeout_s,
            self.lines,
        )
        self.until, self.wait = test.until, test.wait
        self.board = RemoteBoard(self.cluster.client, self.node)
        self.peers = SocketPeers(lambda target, port: self.nodes._add_peer(target, port))
        self.clients = Clients(self.host_ports)
        self.workload = Workload(test, shares_name=self.shares_name)
        self.devices = Devices(test, self.homes)
        self.inputs = Inputs(test, self.devices, self.stand_ins)
        self.models = Models(self.time)
        self.mqtt = Messenger(test)
        self.restarts = Restarts(
            test,
            self.workload,
            self.inputs,
            self.clients,
            self.models,
            self.mqtt,
            self.neighbors,
            self.started,
        )
        self.pulses = Pulses(record)
        self.virtual = None
        if record.time.is_virtual:
            self.virtual = VirtualSteps(
                test, self.pulses, self.devices, self.rules.values(), self.output.name
            )
        self.parts = None
        if isinstance(self.time, VirtualTime):
            self.parts = AttachedParts(self.time, record, self.node)
        self.matched_calls: set[int] = set()
        """The numbers of the mocks' calls that have satisfied a wait."""
        self.has_deployed = False
        self.previous_start_s = self.start_s = self.time.unix_s()

    def _built_in_pods(self) -> set[str]:
        """Returns the pods that run none of the project's code."""
        python = python_devices(self.specs)
        pods = {f"{name}-driver" for name in self.specs.keys() - {self.name, *python}}
        if self.has_rules:
            pods.add(self.name)
        pods.update(self.rules.values())
        if self.shares_name and self.name not in python:
            pods.add(f"{self.name}-driver")
        return pods

    @property
    def is_control_plane_stopped(self) -> bool:
        return self._bypass.kubelet is not None

    def begin(self, title: str, later: Later) -> None:
        """Starts the step to which all that happens is attributed from now on. It and those after it expect `later`."""
        self.record.begin(title)
        self.verdicts.look_ahead(later)
        self.previous_start_s, self.start_s = self.start_s, self.time.unix_s()

    async def close(self) -> None:
        """Ends the streams, the sockets, and the connection to the kubelet if the control plane is still stopped."""
        self.models.close()
        if self.parts:
            self.parts.close()
        self.mqtt.close()
        self.peers.close()
        self.clients.close()
        await self.inputs.close()
        await self._bypass.close()

    async def started(self) -> Obj:
        """Waits for the Devices' first reports, and for a pod that is Ready or has completed. {} without a workload.

        While a board is off, it waits only for the Devices of the others, because the workload may need that board.
        """
        await self.inputs.tell_drivers()
        for name in self.specs.keys() - {self.name}:
            if not self.inputs.is_stopped(name):
                await self.until(partial(self.devices.first_report, name), STARTS_S)
        if self.inputs.has_stopped_board:
            return {}
        pod = await self.until(self.workload.running_pod, STARTS_S) if self.name else {}
        if self.has_rules:
            await self.until(partial(self.devices.rules_run, self.name), STARTS_S)
        for node in self.rules.keys() - {self.node}:
            await self.until(partial(self.devices.rules_run, self.rules[node]), STARTS_S)
        await self.mqtt.check_retained()
        self.has_deployed = True
        return pod

    async def sleep(self, seconds: float) -> None:
        """Lets time pass as a part of a step."""
        if self.virtual:
            await self.virtual.advance(round(seconds * 1000))
        else:
            await self.monitor.sleep(seconds)

    async def let_pass(self, seconds: float) -> None:
        """Lets time pass without a claim about it, so that no later step looks back into it."""
        await self.sleep(seconds)
        self.record.update()
        self.pulses.look_from_now()

    async def wait_for_signal(
        self, condition: Condition, check_present: Callable[[], Awaitable[None]], within_s: float
    ) -> None:
        """The record has each change, but not the level of an input, nor anything of a physical board."""
        awaited = self.pulses.follow(signal_of(self.record, condition))

        async def attempt() -> None:
            if not awaited.is_found():
                await check_present()

        with self.record.awaiting(awaited.signal.kind, awaited.is_found):
            await self.wait(attempt, within_s)
        self.record.update()
        self.pulses.accept(awaited)

    async def check_never_is_followed(self, *, is_final: bool) -> None:
        """Raises UserError for an entry of `never` that cannot fail, because the record lacks its signal."""
        if self.virtual is None:
            return
        for never in self.never:
            for condition in never.conditions:
                if problem := await self.virtual.why_unrecorded(condition, is_final=is_final):
                    raise UserError(f"{never.title}: {problem}", 1)

    async def why_unrecorded(self, pin: int) -> str:
        """Returns why the record cannot have changes of a GPIO of the tested board, or ""."""
        condition = PinCondition(pin, "high")
        if self.virtual is None:
            return ""
        try:
            unused = await self.virtual.why_unrecorded(condition, is_final=False)
            return unused or await self.virtual.why_unrecorded(condition, is_final=True)
        except UserError:
            return f"the board has no GPIO {pin}"

    async def last_pin_changes(self) -> list[str]:
        """For the report of a failure. Only a test in virtual time records them."""
        return await self.virtual.last_changes() if self.virtual else []

    async def save_screen(self, name: str) -> bytes:
        """Saves the screen once it has stopped changing, and returns its pixels."""
        return await screen.save(self.board, self.output, name)
