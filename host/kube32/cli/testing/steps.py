"""Runs the steps of a test against one cluster."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, tzinfo
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import TypeVar

import orjson

from kube32.cli import board_actions, checkpoints, rollout
from kube32.cli.cluster import Cluster
from kube32.cli.device_actions import _operate
from kube32.cli.devices import readings_text
from kube32.cli.errors import CliError
from kube32.cli.projects import _simulation
from kube32.cli.source_lines import SourceLines
from kube32.cli.testing import _logs, screenshots
from kube32.cli.testing._host_ports import Clients
from kube32.cli.testing._incidents import Period
from kube32.cli.testing._mock_calls import ExpectedCall
from kube32.cli.testing._monitor import Monitor
from kube32.cli.testing._not_yet import NotYet as NotYet
from kube32.cli.testing._socket_peers import SocketPeers
from kube32.cli.testing._socket_steps import PeerReset, PeerScript, PeerSend, PeerWait, Send
from kube32.cli.testing._streams import Streams
from kube32.cli.testing.cluster import TemporaryCluster
from kube32.cli.testing.device_steps import Click, Expect, Operate
from kube32.cli.testing.offline import Bypass
from kube32.cli.testing.plan import (
    START,
    STOP,
    Action,
    Disruption,
    Input,
    Measure,
    Request,
    Screenshot,
    Sleep,
    Wait,
)
from kube32.cli.testing.world import Clock, Mock
from kube32.client import simulated_parts
from kube32.client.api import ApiClient, ApiError
from kube32.client.board import RemoteBoard
from kube32.client.devices import RemoteDevice
from kube32.client.transport import TransportError
from kube32.contract import resource_of, text
from kube32.contract.devices import NO_READING, setting_key
from kube32.contract.hardware import PARTS
from kube32.formats.devices import problem_of, readings_of
from kube32.formats.disk import write_atomic
from kube32.formats.objects import (
    Obj,
    containers,
    controller_of,
    is_deleting,
    is_true,
    name_of,
    node_of,
    spec_of,
    status_of,
)

_POLL_S = 0.05
_SETTLE_S = 0.2  # a screen that is unchanged for this long is complete
_SETTLE_READS = 10
_CLICK_S = 0.3  # of each half of a click on a pin, which a pod must poll and debounce
_LOG_LINES = 20
_NEW_LINE_S = 1  # how long a test that is not strict waits before it accepts a matched log line again
_SHOWN_CALLS = 5
_SHOWN_BYTES = 400
# Responses of the API server and of a node to a request that has not reached the pod.
_UNDELIVERED = (b'"kind":"Status"', b'{"error":"unavailable"')
_STARTS_S = 120  # added to the timeout of steps that start nodes
T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class Response:
    """What a request returned."""

    status: int
    content_type: str
    body: bytes

    def __str__(self) -> str:
        shown = self.body[:_SHOWN_BYTES].decode(errors="replace")
        return f"{self.status} ({self.content_type}) {shown!r}{'...' * (len(self.body) > _SHOWN_BYTES)}"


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
    strict: bool = False
    warnings: list[str] = field(default_factory=list)
    """Those of the current step."""
    _shares_name: bool = False
    """Whether a Device has the name of the workload."""
    _rules: dict[str, str] = field(default_factory=dict)
    _homes: dict[str, str] = field(default_factory=dict)
    """These two are as in Subject."""
    _neighbors: Sequence[str] = ()
    """The boards of the other projects."""
    _host_ports: dict[str, int] = field(default_factory=dict)
    """As in Subject."""

    def __post_init__(self) -> None:
        self._bypass = Bypass(self.cluster.client.transport)
        self.cluster = replace(self.cluster, client=ApiClient(self._bypass))
        self._last_pod: Obj = {}
        self._board = RemoteBoard(self.cluster.client, self.node)
        self._wiring: list[Input] = []
        self._scripted_ports: set[int] = set()
        self._streams = Streams(self._board)
        self._peers = SocketPeers(lambda target, port: self.nodes._add_peer(target, port))
        self._clients = Clients(self._host_ports)
        # What is told to Python drivers, by Device, and how many of these the running drivers have got.
        self._simulated: list[tuple[str, Input]] = []
        self._told = 0
        self._has_started = False
        self._matched_calls: set[int] = set()
        self._previous_start_s = self._start_s = time.time()
        built_in = {f"{name}-driver" for name in self.devices.keys() - {self.name, *self._python_devices()}}
        if self.has_rules:
            built_in.add(self.name)
        built_in.update(self._rules.values())
        self.monitor = Monitor(self.cluster, self._bypass, built_in)
        self._incidents = self.monitor.incidents

    def begin(self, title: str) -> None:
        """Starts the step to which warnings, exceptions and exits are attributed from now on."""
        self.warnings = []
        self._incidents.step = title
        self._previous_start_s, self._start_s = self._start_s, time.time()

    async def run(self, action: Action) -> Observation:
        """Raises CliError or ApiError if the step fails."""
        match action:
            case Request():
                response = await self._until(lambda: self._request(action))
                if action.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
                    start_s = self._previous_start_s if action.eventually else self._start_s
                    self._incidents.failing_requests.append(Period(start_s, time.time()))
                return response if action.compare else None
            case Screenshot():
                pixels = await self._until(lambda: self._screenshot(action))
                return pixels if action.compare else None
            case Input(part=name) if name in self.devices and not (action.plugs and name in PARTS):
                await self._change(name, partial(_simulation.connect, is_plugged=action.plugs))
            case Input():
                self._scripted_ports.add(action.port)
                if action.disconnects:
                    self._scripted_ports.remove(action.port)
                if not await self._streams.take(action):
                    await self._until(lambda: self._input(action))
                    self._wiring += [action] * action.is_wiring
            case Measure():
                for target, values in action.targets.items():
                    await self._change(target, partial(_simulation.measure, values=values))
            case Wait("log", wanted):
                await self._until(partial(self._match_log, wanted, time.monotonic() + _NEW_LINE_S))
            case ExpectedCall():
                await self._until(lambda: self._match_call(action))
            case Wait():
                await self._until(lambda: self._check(action))
            case Sleep(seconds, after):
                if after:
                    await self.run(after)
                await self.monitor.sleep(seconds)
            case Click():
                await self._click(action)
            case Operate():
                await self._operate(action)
            case Expect():
                await self._until(lambda: self._expect(action))
            case Clock():
                self.nodes.set_clock(action, self.zone)
            case Mock():
                self.nodes.add_mock(action)
            case PeerScript():
                await self._peers.follow(action)
            case PeerSend() | PeerReset() | PeerWait():
                await self._until(lambda: self._peers.use(action))
            case Send():
                await self._send(action)
            case Disruption(kind) if kind == STOP:
                await self._stop_control_plane()
            case Disruption(kind) if kind == START:
                await self.nodes.start_control_plane()
                await self._bypass.close()
                await self._until(self._reach_board, _STARTS_S)
            case Disruption(kind):
                await self._disrupt(kind)
        return None

    async def close(self) -> None:
        """Ends the streams, the sockets, and the connection to the kubelet if the control plane is still stopped."""
        self._peers.close()
        self._clients.close()
        await self._streams.close()
        await self._bypass.close()

    async def started(self) -> Obj:
        """Waits for the Devices' first reports, and for a pod that is Ready or has completed. {} without a workload."""
        self._has_started = True
        await self._tell_drivers()
        for name in self.devices.keys() - {self.name}:
            await self._until(partial(self._first_report, name), _STARTS_S)
        pod = await self._until(self._running_pod, _STARTS_S) if self.name else {}
        if self.has_rules:
            await self._until(partial(self._rules_run, self.name), _STARTS_S)
        for node in self._rules.keys() - {self.node}:
            await self._until(partial(self._rules_run, self._rules[node]), _STARTS_S)
        return pod

    async def log_tail(self) -> list[str]:
        """The last lines of the logs of the pod, the Python drivers and the rules, for the report of a failure."""
        lines = []
        with suppress(NotYet, ApiError, TransportError, TimeoutError):
            lines += [
                f"log: {self.lines.translate(line.text, pod)}"
                for pod in await self._logging_pods()
                for line in (await self._log(pod))[-_LOG_LINES:]
            ]
        for name in sorted(set(self._rules.values()) - {self.name}):
            with suppress(ApiError, TransportError, TimeoutError):
                log = await self._log({"metadata": {"name": name}})
                lines += [f"log of {name}: {line.text}" for line in log[-_LOG_LINES:]]
        return lines

    async def _until(self, attempt: Callable[[], Awaitable[T]], extra_s: float = 0) -> T:
        cause, timeout_s = "no response", self.timeout_s + extra_s
        try:
            async with asyncio.timeout(timeout_s):
                while True:
                    try:
                        return await attempt()
                    except NotYet as unmet:
                        cause = str(unmet)
                    await self.monitor.poll_if_due()
                    await asyncio.sleep(_POLL_S)
        except TimeoutError:
            raise CliError(f"timed out after {timeout_s:g} s: {cause}", 1) from None

    async def _pod(self) -> Obj:
        """The workload's pod; of several, the first by name that has not failed."""
        if self._bypass.kubelet and self._last_pod:
            return self._last_pod
        pods = (await self.cluster.client.list("Pod", self.cluster.namespace)).items
        ours = [
            pod
            for pod in pods
            if self.name in (name_of(pod), (controller_of(pod) or {}).get("name")) and not is_deleting(pod)
        ]
        if self._shares_name:
            ours = [pod for pod in ours if name_of(pod) != f"{self.name}-driver"]
        if not ours:
            raise NotYet(f"{self.name} has no pod")
        return min(ours, key=lambda pod: (status_of(pod).get("phase") == "Failed", name_of(pod)))

    async def _running_pod(self) -> Obj:
        pod = await self._pod()
        if is_true(pod, "Ready") or status_of(pod).get("phase") == "Succeeded":
            return pod
        causes = [self.lines.translate(words, pod) for _, words in rollout.troubles_of(pod)]
        cause = "; ".join(causes) or status_of(pod).get("message") or "the pod is not Ready"
        if status_of(pod).get("phase") == "Failed":
            raise CliError(cause, 1)
        raise NotYet(cause)

    def _path(self, pod: Obj, subresource: str) -> str:
        return resource_of("Pod").object_path(self.cluster.namespace, name_of(pod), subresource)

    async def _log(self, pod: Obj) -> list[_logs.Line]:
        """The log of the previous container, if there was one, and of the current one."""
        previous = await self.monitor.log(pod, previous="true") or []
        current = await self.monitor.log(pod) or []
        return list(dict.fromkeys(previous + current))

    async def _request(self, request: Request) -> Response:
        """A request that has reached the pod is repeated only with `eventually`, since it may change state."""
        pod = await self._running_pod()
        path = self._path(pod, "proxy") + request.path
        async with await self.cluster.client.raw(
            request.method, path, headers=dict(request.headers), body=request.body, timeout_s=None
        ) as sent:
            response = Response(sent.status, sent.headers.get("Content-Type", ""), await sent.read())
        if response.status >= 400 and any(mark in response.body[:80] for mark in _UNDELIVERED):
            raise NotYet(f"the request did not reach the pod: {response}")
        missing = [repr(part) for part in request.contains if part.encode() not in response.body]
        if response.status == request.status and not missing:
            return response
        expected = " with ".join([f"status {request.status}", *([" and ".join(missing)] * bool(missing))])
        problem = f"expected {expected}, got {response}"
        raise NotYet(problem) if request.eventually else CliError(problem, 1)

    async def _send(self, step: Send) -> None:
        await self._until(self._running_pod)  # the node opens the port when the container starts
        await self._until(lambda: self._clients.send(step))
        await self._until(lambda: self._clients.finish(step))

    async def _change(self, target: str, change: Callable[..., Awaitable[None]]) -> None:
        """A change for a Python Device waits until its driver runs."""
        board = self._board_of(target)
        action = Input(lambda _: change(self.cluster, board, target, devices=self.devices))
        if not await _simulation.is_python_device(board, target, self.devices):
            await self.run(action)
            return
        if self._bypass.kubelet:
            raise CliError(f"the Python Device {target} cannot be simulated without the control plane", 1)
        self._simulated.append((target, action))
        if self._has_started:
            await self._tell_drivers()

    def _board_of(self, name: str) -> RemoteBoard:
        """That of a Device. Anything else is on the tested project's board."""
        if name not in self._homes:
            return self._board
        if self._bypass.kubelet:
            raise CliError(
                f"{name} is on another board, which a test reaches only through the control plane", 1
            )
        return RemoteBoard(self.cluster.client, self._homes[name])

    async def _tell_drivers(self) -> None:
        for name, action in self._simulated[self._told :]:
            await self._until(partial(self._report, name), _STARTS_S)
            await action.apply(self._board)
        self._told = len(self._simulated)

    async def plug_devices(self, node: str = "") -> None:
        """Connects the parts that the Devices describe, on the tested project's board or on another `node`."""
        devices = [device for name, device in self.devices.items() if self._homes.get(name, "") == node]

        async def apply(board: RemoteBoard) -> None:
            await simulated_parts.plug(RemoteBoard(self.cluster.client, node) if node else board, devices)

        await self.run(Input(apply, connects=True))

    async def _input(self, action: Input) -> None:
        try:
            await action.apply(self._board)
        except ApiError as error:
            # A released k32node sends no cause, so its message tells.
            if error.has_cause(text.causes.no_listener()) or error.message == text.hardware.no_listener():
                raise NotYet(error.message) from None
            raise

    def _python_devices(self) -> list[str]:
        return [name for name, device in self.devices.items() if "python" in spec_of(device)]

    async def _logging_pods(self) -> list[Obj]:
        """The workload's pod or that of the rules, and the drivers that are written in Python."""
        names = [name for name in self._python_devices() if name != self.name or self._shares_name]
        drivers = [{"metadata": {"name": f"{name}-driver"}} for name in names]
        return [await self._pod(), *drivers] if self.name else drivers

    async def _match_log(self, wanted: str, reuse_at_s: float) -> None:
        """Each line satisfies one wait. Unless the test is strict, a matched one is accepted with a warning."""
        found = [
            line for pod in await self._logging_pods() for line in _logs.matches(await self._log(pod), wanted)
        ]
        if not found:
            raise NotYet(f"expected log {wanted!r}")
        if new := next((line for line in found if line not in self._incidents.matched), None):
            self._incidents.matched.add(new)
            return
        problem = f"the log has {wanted!r} only in lines that earlier steps have matched"
        can_wait = time.monotonic() < reuse_at_s and self.timeout_s > 2 * _NEW_LINE_S
        if self.strict or can_wait:
            raise NotYet(problem)
        self.warnings.append(f"{problem}; with strict: true, this step waits for a new line")

    async def _match_call(self, expected: ExpectedCall) -> None:
        """Each call satisfies one wait."""
        others = []
        for number, call in enumerate(self.nodes.mock_calls()):
            if number in self._matched_calls:
                continue
            if expected.matches(call):
                self._matched_calls.add(number)
                return
            others.append(f"received: {expected.describe(call)}")
        raise NotYet(
            "\n".join(["the mock has received no new request that matches", *others[-_SHOWN_CALLS:]])
        )

    async def _check(self, wait: Wait) -> None:
        if wait.kind == "exception":
            holds = self._incidents.expect_exception(wait.value)
        elif wait.kind == "exit":
            holds = self._incidents.expect_exit(int(wait.value))
        else:
            holds = await board_actions.holds(self._board, await self._board.state(), wait.kind, wait.value)
        if not holds:
            raise NotYet(f"expected {wait.kind} {wait.value!r}")

    def _device(self, name: str) -> RemoteDevice:
        name, _, output = name.partition(".")
        self._board_of(name)  # raises if it is out of reach
        device: Obj = {"metadata": {"namespace": self.cluster.namespace, "name": name}}
        if self._bypass.kubelet:  # the driver cannot be looked up without the control plane
            device["status"] = {"podName": f"{name}-driver"}
        return RemoteDevice(self.cluster.client, device, output)

    async def _report(self, name: str) -> Obj:
        try:
            return await self._device(name).report()
        except (ApiError, TransportError) as error:
            device = None if self._bypass.kubelet else await self.cluster.found("Device", name)
            raise NotYet(f"device {name}: {status_of(device or {}).get('message') or error}") from None

    async def _first_report(self, name: str) -> None:
        """An error counts too, since a test may leave a part unplugged. A later step may send the first bytes."""
        is_waiting = (await self._report(name)).get("error") == NO_READING
        if is_waiting and not self._only_listens(name):
            raise NotYet(f"device {name}: {NO_READING}")

    def _only_listens(self, name: str) -> bool:
        """Whether a Device waits for a serial part that the setup has not scripted."""
        uart = spec_of(self.devices[name]).get("uart")
        return uart is not None and uart.get("port", 1) not in self._scripted_ports

    async def _readings(self, name: str) -> Obj:
        if not (report := await self._report(name))["ok"]:
            raise NotYet(f"device {name}: {problem_of(report)}")
        return readings_of(report)

    async def _rules_run(self, name: str) -> None:
        """The rules must have seen each healthy Device, or they would miss its first change."""
        path = self._path({"metadata": {"name": name}}, "proxy") + "/"
        async with await self.cluster.client.raw("GET", path) as response:
            body = await response.read()
        if response.status != 200 or not (state := orjson.loads(body))["ready"]:
            raise NotYet("the rules have not started")
        for device in state["unavailable"]:
            if (await self._report(device))["ok"]:
                raise NotYet(f"the rules have no reading of {device}")

    async def _expect(self, expect: Expect) -> None:
        if not expect.holds(readings := await self._readings(expect.device)):
            raise NotYet(f"device {expect.device} has {readings_text(readings)}")

    async def _operate(self, step: Operate) -> None:
        device = self._device(step.device.partition(".")[0])
        try:
            await _operate(device, step.device, [step.word, *step.members])
        except CliError as error:
            raise CliError(str(error), 1) from None

    async def _click(self, click: Click) -> None:
        """A Device's pin is held until its driver has noticed, however busy this computer is."""
        if not click.device:
            for level in ("low", "open"):
                await board_actions.drive_pin(self._board, click.pin, level)
                await asyncio.sleep(_CLICK_S)
            return
        spec = spec_of(self.devices[click.device])
        config = {setting_key(key): value for key, value in (spec.get("config") or {}).items()}
        active, inactive = ("high", "low") if config.get("active") == "high" else ("low", "high")
        for level in (active, inactive if config.get("pull") == "none" else "open"):
            before = await self._until(partial(self._readings, click.device))
            await board_actions.drive_pin(self._board_of(click.device), spec["pins"]["pin"], level)
            await self._until(partial(self._changed, click.device, before))

    async def _changed(self, name: str, before: Obj) -> None:
        if await self._readings(name) == before:
            raise NotYet(f"device {name} did not notice the click: it still has {readings_text(before)}")

    async def save_screen(self, name: str) -> bytes:
        """Saves the screen once it has stopped changing, and returns its pixels."""
        state = await self._board.state()
        screen = await self._board.screen(state)
        for _ in range(_SETTLE_READS):
            await asyncio.sleep(_SETTLE_S)
            before, screen = screen, await self._board.screen(state)
            if before.pixels == screen.pixels:
                break
        png = screen.png()
        try:
            self.output.mkdir(parents=True, exist_ok=True)
            write_atomic(self.output / name, png, mode=0o644, durable=False)
        except OSError as error:
            raise CliError(f"{self.output / name}: {error.strerror}") from None
        return screenshots.pixels_of(png)

    async def _screenshot(self, shot: Screenshot) -> bytes:
        pixels = await self.save_screen(shot.name)
        if shot.expected is not None and (found := screenshots.difference(pixels, shot.expected)):
            raise NotYet(f"{self.output / shot.name} does not match the reference: {found}")
        return pixels

    async def _others(self, pod: Obj) -> list[str]:
        nodes = (await self.cluster.client.list("Node")).items
        return [name_of(node) for node in nodes if name_of(node) != (node_of(pod) or self.node)]

    async def _disrupt(self, kind: str) -> None:
        await self.monitor.settle()
        start_s = time.time()
        try:
            if kind == "migrate":
                await self._until(self._migrate)
            else:
                await self._restart(power_cut=kind == "power-cut")
        finally:
            self._incidents.disruptions.append(Period(start_s, time.time()))

    async def _migrate(self) -> None:
        pod = await self._running_pod()
        target = next(node for node in await self._others(pod) if node not in self._neighbors)
        # A board that the pod has just left reports memory pressure until its next status update.
        if taints := spec_of(await self.cluster.client.get("Node", target)).get("taints"):
            raise NotYet(f"node {target} has the taint {taints[0]['key']}")
        move = checkpoints.manifest(name_of(pod), "Move", {"nodeName": target})
        status = status_of(await checkpoints.run_checkpoint(self.cluster, move, lambda _: None))
        if status["phase"] != "Completed":
            raise CliError(checkpoints.failure("the migration failed", status), 1)

    async def _restart(self, *, power_cut: bool) -> None:
        """The other node is cordoned meanwhile, because a node that shuts down would migrate the pod to it."""
        others = await self._others(await self.started())
        await self._cordon(others, True)
        stopped_s = time.time()
        await self.nodes.restart(power_cut=power_cut)
        self._clients.close()
        await self._until(self._reach_board, _STARTS_S)
        for action in self._wiring:
            await action.apply(self._board)
        if any(action.plugs or action.connects for action in self._wiring):
            self._incidents.without_parts.append(Period(stopped_s, time.time()))
        self._told = 0
        await self.started()
        await self._cordon(others, False)

    async def _stop_control_plane(self) -> None:
        self._last_pod = await self.started()
        await self.monitor.poll()
        if self._last_pod and node_of(self._last_pod) != self.node:
            raise CliError("the pod has left the board; migrate it back before this step", 1)
        status = status_of(await self.cluster.client.get("Node", self.node))
        host = next(row["address"] for row in status["addresses"] if row["type"] == "InternalIP")
        port = status["daemonEndpoints"]["kubeletEndpoint"]["Port"]
        self._bypass.container = next((row["name"] for row in containers(self._last_pod)), "")
        self._bypass.kubelet = await self.nodes.stop_control_plane(self.node, f"{host}:{port}")

    async def _reach_board(self) -> None:
        """The API server may still have a node's previous address."""
        try:
            for node in (self.node, *self._neighbors):
                path = resource_of("Node").object_path("", node, "proxy") + "/healthz"
                async with await self.cluster.client.raw("GET", path) as response:
                    await self.cluster.client.check(response)
        except (ApiError, TransportError) as error:
            raise NotYet(str(error)) from None

    async def _cordon(self, nodes: list[str], is_cordoned: bool) -> None:
        for node in nodes:
            await self.cluster.client.patch(
                "Node", node, {"spec": {"unschedulable": is_cordoned}}, type="merge"
            )
