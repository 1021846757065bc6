"""Runs the steps of a test against one cluster."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, tzinfo
from functools import partial
from http import HTTPStatus
from pathlib import Path

from kube32.client.api import ApiClient
from kube32.client.board import RemoteBoard
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.model.objects import Obj
from kube32.operations.source_lines import SourceLines
from kube32.testing.cabled.stand_ins import StandIns
from kube32.testing.cabled.stays import Stays
from kube32.testing.cluster import TemporaryCluster
from kube32.testing.device_steps import Click, Expect, Operate
from kube32.testing.history.pulses import Pulses
from kube32.testing.host_ports import Clients
from kube32.testing.incidents import Period
from kube32.testing.mock_calls import ExpectedCall
from kube32.testing.monitor import Monitor
from kube32.testing.never import Never
from kube32.testing.offline import Bypass
from kube32.testing.plan import Action, Disruption, Input, Measure, Request, Screenshot, Sleep, Step, Wait
from kube32.testing.socket_peers import SocketPeers
from kube32.testing.socket_steps import PeerReset, PeerScript, PeerSend, PeerWait, Send
from kube32.testing.steps import clocks, screen
from kube32.testing.steps.context import STARTS_S, Context
from kube32.testing.steps.devices import Devices
from kube32.testing.steps.disruptions import Disruptions
from kube32.testing.steps.inputs import Inputs
from kube32.testing.steps.own_logs import OwnLogs
from kube32.testing.steps.verdicts import Verdicts
from kube32.testing.steps.virtual import VirtualSteps
from kube32.testing.steps.waits import Waits
from kube32.testing.steps.workload import Response, Workload, python_devices
from kube32.testing.time_steps import Advance
from kube32.testing.world import Clock, Mock

_WITHOUT_EFFECT = Wait | Expect | ExpectedCall | PeerWait | Screenshot | Advance | Mock | PeerScript
"""The steps that do not act on the project by themselves."""

Observation = Response | bytes | None
"""What is compared between simulator and firmware: a response, or the pixels of a screenshot."""


@dataclass
class Steps:
    """The workload `name`, if there is one, and the `devices` run on the board `node`.

    With `has_rules`, the workload is the rules' pod. Screenshots are saved in `output`. `clock` steps are in `zone`.
    """

    cluster: Cluster
    nodes: TemporaryCluster
    node: str
    name: str
    timeout_s: float
    output: Path
    lines: SourceLines
    devices: dict[str, Obj] = field(default_factory=dict)
    has_rules: bool = False
    zone: tzinfo = UTC
    """Those of the current step."""
    _shares_name: bool = False
    """Whether a Device has the name of the workload."""
    _rules: dict[str, str] = field(default_factory=dict)
    _homes: dict[str, str] = field(default_factory=dict)
    """These two are as in Subject."""
    _neighbors: Sequence[str] = ()
    """The boards beside `node`."""
    _host_ports: dict[str, int] = field(default_factory=dict)
    """As in Subject."""
    stand_ins: StandIns | None = None
    never: Sequence[Never] = ()
    is_strict: bool = True
    rules_use_clock: bool = False

    def __post_init__(self) -> None:
        bypass = Bypass(self.cluster.client.transport)
        self.cluster = replace(self.cluster, client=ApiClient(bypass))
        built_in = {
            f"{name}-driver" for name in self.devices.keys() - {self.name, *python_devices(self.devices)}
        }
        if self.has_rules:
            built_in.add(self.name)
        built_in.update(self._rules.values())
        if self._shares_name and self.name not in python_devices(self.devices):
            built_in.add(f"{self.name}-driver")
        record = self._record = self.nodes.record
        record.namespace, record.built_in = self.cluster.namespace, built_in
        record.pins.name_pins(self.node, self.devices, self._homes)
        record.time.timeline.zone = self.zone
        self.monitor = Monitor(self.cluster, bypass, record, self._rules.values())
        drivers = [f"{name}-driver" for name in python_devices(self.devices)]
        self.logs = OwnLogs(record, self.monitor, self.lines, self.name, drivers, self._rules.values())
        self.verdicts = Verdicts(record, self.never, self.logs.includes_or_is_rules, is_strict=self.is_strict)
        test = self._test = Context(
            self.cluster,
            bypass,
            self.monitor,
            self.verdicts,
            self.nodes,
            self.node,
            self.name,
            self.devices,
            self.timeout_s,
            self.lines,
        )
        self._until = test.until
        self._board = RemoteBoard(self.cluster.client, self.node)
        self._peers = SocketPeers(lambda target, port: self.nodes._add_peer(target, port))
        self._clients = Clients(self._host_ports)
        self._workload = Workload(test, shares_name=self._shares_name)
        self._devices = Devices(test, self._homes)
        self._inputs = Inputs(test, self._devices, self.stand_ins)
        self._disruptions = Disruptions(
            test, self._workload, self._inputs, self._clients, self._neighbors, self.started
        )
        self._pulses = Pulses(record)
        self._waits = Waits(test, self._pulses, self._devices, self.logs)
        self._virtual = None
        if record.time.is_virtual:
            self._virtual = VirtualSteps(
                test, self._pulses, self._devices, self._rules.values(), self.output.name
            )
        self._has_deployed = False
        self._previous_start_s = self._start_s = self.nodes.time.unix_s()

    def begin(self, title: str, remaining: Sequence[Step]) -> None:
        """Starts the step to which all that happens is attributed from now on. It is the first of `remaining`."""
        self._record.begin(title)
        self.verdicts.look_ahead(remaining)
        self._previous_start_s, self._start_s = self._start_s, self.nodes.time.unix_s()

    async def run(self, step: Step) -> Observation:
        """Raises UserError or ApiError if the step fails."""
        if not isinstance(step.action, _WITHOUT_EFFECT):
            self._pulses.look_from_now()
        observation = await self._run(step.action, step.within_ms / 1000)
        match step.action:
            case Advance(_, None) | Sleep(_, None):
                self._record.update()
                self._pulses.look_from_now()
        return observation

    async def _run(self, action: Action, within_s: float = 0) -> Observation:
        match action:
            case Request():
                response = await self._until(lambda: self._workload.request(action))
                if action.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
                    start_s = self._previous_start_s if action.eventually else self._start_s
                    self._record.incidents.failing_requests.append(Period(start_s, self.nodes.time.unix_s()))
                return response if action.compare else None
            case Screenshot():
                pixels = await self._until(lambda: screen.take(self._board, self.output, action))
                return pixels if action.compare else None
            case Input():
                await self._inputs.apply(action)
            case Measure():
                for target, values in action.targets.items():
                    await self._inputs.change(target, values)
            case Wait() | Expect() | ExpectedCall():
                await self._waits.run(action, within_s)
            case Sleep(seconds, after):
                if after:
                    await self._run(after)
                await self._sleep(seconds)
            case Advance(length_ms, None):
                await self._sleep(length_ms / 1000)
            case Advance(length_ms, condition) if condition and self._virtual:
                await self._virtual.keep(condition, length_ms)
            case Advance(length_ms, condition) if condition:
                stays = Stays(self._board, self.devices, self.monitor, self._devices.expect)
                await stays.keep(condition, length_ms)
            case Click():
                await self._inputs.click(action)
            case Operate():
                await self._devices.operate(action)
            case Clock():
                if self.rules_use_clock and self._has_deployed:
                    clocks.check(action, self.nodes.date_s(), self.zone)
                self.nodes.set_clock(action, self.zone)
            case Mock():
                self.nodes.add_mock(action)
            case PeerScript():
                await self._peers.follow(action)
            case PeerWait():
                await self._test.wait(lambda: self._peers.use(action), within_s)
            case PeerSend() | PeerReset():
                await self._until(lambda: self._peers.use(action))
            case Send():
                await self._send(action)
            case Disruption():
                await self._disruptions.run(action)
        return None

    async def close(self) -> None:
        """Ends the streams, the sockets, and the connection to the kubelet if the control plane is still stopped."""
        self._peers.close()
        self._clients.close()
        await self._inputs.close()
        await self._test.bypass.close()

    async def started(self) -> Obj:
        """Waits for the Devices' first reports, and for a pod that is Ready or has completed. {} without a workload."""
        await self._inputs.tell_drivers()
        for name in self.devices.keys() - {self.name}:
            await self._until(partial(self._devices.first_report, name), STARTS_S)
        pod = await self._until(self._workload.running_pod, STARTS_S) if self.name else {}
        if self.has_rules:
            await self._until(partial(self._devices.rules_run, self.name), STARTS_S)
        for node in self._rules.keys() - {self.node}:
            await self._until(partial(self._devices.rules_run, self._rules[node]), STARTS_S)
        self._has_deployed = True
        return pod

    async def check_never_is_followed(self, *, is_final: bool) -> None:
        """Raises UserError for an entry of `never` that cannot fail, because the record lacks its signal."""
        if self._virtual is None:
            return
        for never in self.never:
            for condition in never.conditions:
                if problem := await self._virtual.why_unrecorded(condition, is_final=is_final):
                    raise UserError(f"{never.title}: {problem}", 1)

    async def last_pin_changes(self) -> list[str]:
        """For the report of a failure. Only a test in virtual time records them."""
        return await self._virtual.last_changes() if self._virtual else []

    async def plug_devices(self, node: str = "") -> None:
        """Connects the parts that the Devices describe, on the tested project's board or on another `node`."""
        await self._inputs.plug_devices(node)

    async def save_screen(self, name: str) -> bytes:
        """Saves the screen once it has stopped changing, and returns its pixels."""
        return await screen.save(self._board, self.output, name)

    async def _sleep(self, seconds: float) -> None:
        if self._virtual:
            await self._virtual.advance(round(seconds * 1000))
        else:
            await self.monitor.sleep(seconds)

    async def _send(self, step: Send) -> None:
        await self._until(self._workload.running_pod)  # the node opens the port when the container starts
        await self._until(lambda: self._clients.send(step))
        await self._until(lambda: self._clients.finish(step))
