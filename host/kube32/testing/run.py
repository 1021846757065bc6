"""Runs a test plan on the simulator and, if a board is given, on the firmware, and compares the two."""

import asyncio
import textwrap
import time
from collections.abc import Awaitable
from contextlib import closing, nullcontext, suppress
from dataclasses import dataclass, field, replace
from pathlib import Path

from kube32.boards import limits as boards_limits
from kube32.client import simulated_parts
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster, connected
from kube32.client.transport import TransportError
from kube32.conformance.runner import Result
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.contract.hardware import PARTS
from kube32.contract.mqtt import WORDS as MQTT
from kube32.model.objects import name_of
from kube32.operations.nodes.joining import invite
from kube32.operations.source_lines import SourceLines
from kube32.project.wanted import Wanted
from kube32.testing import outside, screenshots
from kube32.testing.cabled.board_test import BoardTest
from kube32.testing.cabled.cable import Cabling
from kube32.testing.cluster import NAME, WORKER, TemporaryCluster
from kube32.testing.costs import Costs
from kube32.testing.history import waveforms
from kube32.testing.history.comparison import first_difference
from kube32.testing.history.pins import PinHistory
from kube32.testing.plan import FAIL, START, STOP, Disruption, Input, Plan, Step, Wait
from kube32.testing.steps.runner import Observation, Steps
from kube32.testing.steps.workload import LOG_PREFIX
from kube32.testing.subject import Subject, _neighbor_nodes, read, subject_of
from kube32.testing.timing.meeting import Meeting
from kube32.testing.virtual_cluster import VirtualCluster

SIDES = ("simulator", "firmware")
_PHYSICAL = "board"  # the side that takes the firmware's place with --port
_FAILURES = (UserError, ApiError, TransportError, TimeoutError)
_LAST_INPUT_S = 0.3  # for the program to handle the input of the last step


@dataclass(frozen=True, slots=True)
class _Side:
    """A cluster: the options of `kube32-sim up`, and the name of its board, or "" for the one that they add."""

    name: str
    options: list[str]
    node: str
    worker_options: list[str] = field(default_factory=list)
    needs_mock_server: bool = False


@dataclass(slots=True)
class Run:
    """One run of `kube32-cli test`. `results` grows as steps finish, so an interrupted run has a report too."""

    plan: Plan
    folder: Path
    output: Path
    lines: SourceLines
    results: list[Result]
    findings: Findings = field(default_factory=Findings)
    junit: Path | None = None
    no_simulator: bool = False
    costs: Costs = field(default_factory=Costs)
    _projects: list[Wanted] = field(default_factory=list)
    _pins: list[str] = field(default_factory=list)
    """The options that give a simulated node the project's board."""
    _seen: dict[str, dict[int, Observation]] = field(default_factory=dict)
    _histories: dict[str, PinHistory] = field(default_factory=dict)
    _reported_hosts: set[tuple[str, str]] = field(default_factory=set)
    _physical: BoardTest | None = None

    async def everywhere(
        self, board: str, hardware: str, is_alone: bool = False, cabling: Cabling | None = None
    ) -> None:
        """With `is_alone`, the board is its own control plane, and with `cabling` a physical one.

        Raises UserError if a cluster does not start.
        """
        self._projects = read(self.folder, self.plan)
        subject = subject_of(self._projects, NAME, self.lines)  # fails before a cluster starts
        subject.check(self.plan)
        self.costs.choose_board(hardware or self.plan.hardware)
        pins = self._pins = ["--hardware", hardware] if hardware else []
        second = ["--nodes", "2"] if subject.has_code else []
        is_worker = self.plan.first(lambda action: action == Disruption(STOP)) is not None
        if not is_alone:  # the simulated board takes the role whose limits apply
            limits = _limits_of(hardware, is_worker=False)
            has_two_roles = limits is not None and limits.is_control_plane
            is_worker |= self.plan.is_worker or (bool(board) and has_two_roles)
        sides = [
            _Side("simulator", [], WORKER, pins) if is_worker else _Side("simulator", [*second, *pins], NAME)
        ]
        if cabling:
            cable = cabling.cable_for(board, self.output)
            self._physical = BoardTest(cable, cabling.allowed_pins, self.plan, subject, is_alone=is_alone)
        elif is_alone:
            needs_mocks = outside.needs_mocks(self.plan, subject._projects)
            second *= self.plan.first(lambda action: action == Disruption("migrate")) is not None
            sides.append(
                _Side(
                    "firmware",
                    ["--control-plane", board, "--chip-heap", *second],
                    NAME,
                    needs_mock_server=needs_mocks,
                )
            )
        elif board:
            sides.append(_Side("firmware", ["--board", board], ""))
        if self.no_simulator:
            del sides[0]
        meeting = Meeting(len(sides))
        try:
            async with asyncio.TaskGroup() as group:
                for side in sides:
                    group.create_task(self._on(side, meeting))
        except ExceptionGroup as errors:
            raise errors.exceptions[0] from None
        if self._physical:
            await self._on_physical(self._physical)
        elif len(sides) == len(SIDES):
            self._compare(SIDES[1])
        if len(self._histories) == len(SIDES):
            self._compare_pins()

    async def _on(self, side: _Side, meeting: Meeting) -> None:
        is_virtual = self.plan.has_virtual_time
        nodes = VirtualCluster(meeting, *side.options) if is_virtual else TemporaryCluster(*side.options)
        async with nodes:
            await nodes.time.run(lambda: self._start(nodes, side))
            if isinstance(nodes, VirtualCluster):
                history = self._histories[side.name] = nodes.history()
                stem = waveforms.stem_for(side.name, self.output, self.junit)
                waveforms.save(history, stem)
                if any(result.problems for result in self.results):
                    print(f"{side.name:10} The pin history is in {stem}.vcd and {stem.name}.svg", flush=True)

    async def _on_physical(self, board: BoardTest) -> None:
        """It follows the simulator's run, which shows the pins that the project needs."""
        if not board.has_consent:
            self._report(Result(f"{_PHYSICAL}/deploy", skipped="the simulator has not deployed the project"))
            return
        self._projects = board.with_stand_ins(self._projects)
        try:
            async with await board.flash() as nodes:
                await self._start(nodes, _Side(_PHYSICAL, [], board.cable.node))
        except UserError as error:  # kube32-build has further exit codes
            raise UserError(str(error)) from None
        finally:
            if problems := await board.cable.problems():
                self._report(Result(f"{_PHYSICAL}/end of the test", problems=problems))
        self._compare(_PHYSICAL)

    async def _start(self, nodes: TemporaryCluster, side: _Side) -> None:
        if side.name == SIDES[0]:
            nodes.count_costs(self.costs)
        if self.plan.unmocked == FAIL:
            nodes.forbid_unmocked()
        with closing(await nodes.serve_mocks()) if side.needs_mock_server else nullcontext():
            await nodes.start()
            await connected(
                replace(nodes.target, findings=self.findings), lambda cluster: self._in(cluster, nodes, side)
            )

    async def _in(self, cluster: Cluster, nodes: TemporaryCluster, side: _Side) -> None:
        cluster = await cluster.checked()
        # Nodes then take MQTT messages, although the bridge has no address to connect to.
        broker = {"namespace": MQTT["secret_namespace"], "name": MQTT["secret_name"]}
        await cluster.client.create("Secret", {"apiVersion": "v1", "kind": "Secret", "metadata": broker})
        if side.node == WORKER:
            await nodes.add_worker(
                cluster.server, (await invite(cluster, WORKER))["token"], *side.worker_options
            )
        names = [name_of(node) for node in (await cluster.client.list("Node")).items]
        node = side.node or next(name for name in names if name != NAME)
        boards = _neighbor_nodes(self.plan)
        for name, neighbor in zip(boards, self.plan.neighbors, strict=True):
            pins = ["--hardware", neighbor.hardware] if neighbor.hardware else []
            await nodes.add_worker(cluster.server, (await invite(cluster, name))["token"], *pins, name=name)
        subject = subject_of(self._projects, node, self.lines, strict=self.plan.strict)
        for name in subject.boards:
            token = (await invite(cluster, name))["token"]
            await nodes.add_worker(cluster.server, token, *self._pins, name=name)
        boards += subject.boards
        steps = Steps(
            replace(cluster, namespace=subject.namespace),
            nodes,
            node,
            subject.name,
            self.plan.timeout_s,
            self.output / side.name,
            self.lines,
            subject.devices,
            has_rules=bool(subject.name) and not subject.has_code,
            zone=subject.zone,
            _shares_name=subject._shares_name,
            _rules=subject._rules,
            _homes=subject._homes,
            _neighbors=boards,
            _host_ports=subject._host_ports,
            stand_ins=self._physical.stand_ins if self._physical and side.name == _PHYSICAL else None,
        )
        by_device = subject.devices.keys() - PARTS.keys()
        try:
            async with nodes.time.starting():
                # A test that plugs parts itself may rely on their absence before that.
                if not subject.has_code and not self.plan.first(
                    lambda action: isinstance(action, Input) and action.plugs and action.part not in by_device
                ):
                    await steps.plug_devices()
                for name in boards:
                    await steps.plug_devices(name)
            await self._through(steps, subject, side.name)
        finally:
            await steps.close()

    async def _through(self, steps: Steps, subject: Subject, side: str) -> None:
        seen = self._seen[side] = {}
        has_failed = False
        physical = self._physical if side == _PHYSICAL else None
        for number, step in enumerate([*self.plan.setup, None, *self.plan.steps], -len(self.plan.setup) - 1):
            title = step.title if step else "deploy"
            result = Result(f"{side}/{title}")
            if has_failed:
                result.skipped = "an earlier step failed"
                self.results.append(result)
                continue
            if step and steps.node == NAME and step.action in (Disruption(STOP), Disruption(START)):
                result.skipped = "the board is its own control plane"
                self._report(result)
                await steps.nodes.time.align(after_start=True)
                continue
            if step and physical and step.is_simulator_only:
                result.skipped = "it is simulator-only"
                self._report(result)
                continue
            begun = time.monotonic()
            steps.begin(title)
            result.warnings = [] if step else subject.warnings
            try:
                work: Awaitable[Observation] = steps.run(step.action) if step else _deploy(steps, subject)
                seen[number] = await steps.nodes.time.step(_finish(steps, work, step))
                self._add_exceeded_limits(steps, result)
                self._add_unmocked_calls(steps, result)
            except _FAILURES as error:
                has_failed = True
                result.problems = [getattr(error, "message", "") or str(error) or "timed out"]
                if step and isinstance(step.action, Wait) and step.action.kind == "text":
                    with suppress(*_FAILURES):
                        await steps.save_screen("failure.png")
                        result.problems.append(f"the screen is saved as {steps.output / 'failure.png'}")
                result.problems += await steps.last_pin_changes()
                if steps.nodes.time.fault is None:  # otherwise a node has ended
                    result.problems += await steps.log_tail()
                    await self._add_incidents(steps, result)
            result.warnings = [*result.warnings, *self.costs.collect(side, step)]
            if physical:
                has_failed |= await physical.add_to(result, is_deploy=step is None)
            result.seconds = time.monotonic() - begun
            self._report(result)
            if self._physical and not (step or physical or has_failed):
                await self._physical.check_pins(steps.cluster, steps.node)
        if not has_failed:
            await asyncio.sleep(_LAST_INPUT_S)
            result = Result(f"{side}/exceptions and restarts")
            await self._add_incidents(steps, result)
            result.warnings += self.costs.collect(side)
            if result.problems or result.warnings:
                self._report(result)

    def _add_exceeded_limits(self, steps: Steps, result: Result) -> None:
        messages = result.problems if self.plan.strict else result.warnings
        messages.extend(steps.monitor.incidents.take_exceeded_limits())

    def _add_unmocked_calls(self, steps: Steps, result: Result) -> None:
        side = result.name.partition("/")[0]
        for host in steps.nodes.unmocked_hosts() if self.plan.unmocked == FAIL else ():
            if (side, host) not in self._reported_hosts:
                self._reported_hosts.add((side, host))
                result.problems.append(outside.problem_with(host))

    async def _add_incidents(self, steps: Steps, result: Result) -> None:
        """An unexpected crash is a failure. An exception or a deliberate restart is one only in a strict test."""
        try:
            await steps.monitor.settle()
        except _FAILURES as error:
            result.problems.append(f"cannot check the pods for crashes: {str(error) or 'timed out'}")
        self._add_exceeded_limits(steps, result)
        self._add_unmocked_calls(steps, result)
        incidents = steps.monitor.incidents
        for incident in incidents.unexpected():
            message = self.lines.translate(str(incident), incident.pod)
            repeated = {LOG_PREFIX + line for line in message.splitlines()}
            result.problems = [problem for problem in result.problems if problem not in repeated]
            if incident.is_within(incidents.without_parts):
                result.warnings.append(f"before the simulated parts were connected again, {message}")
            elif self.plan.strict or (incident.is_exit and not incident.is_deliberate):
                result.problems.append(message)
            else:
                result.warnings.append(message)

    def _compare(self, other: str) -> None:
        for number, step in enumerate(self.plan.steps):
            simulator, firmware = (self._seen[side].get(number) for side in (SIDES[0], other))
            if simulator is None or firmware is None:
                continue
            result = Result(f"comparison/{step.title}")
            if isinstance(simulator, bytes) and isinstance(firmware, bytes):
                if found := screenshots.difference(simulator, firmware):
                    result.problems = [
                        f"the simulator and firmware screenshots in {self.output} do not match: {found}"
                    ]
            elif simulator != firmware:
                result.problems = [
                    "the responses differ",
                    f"simulator: {simulator!s}",
                    f"{other + ':':10} {firmware!s}",
                ]
            self._report(result)

    def _compare_pins(self) -> None:
        histories = (self._histories[side] for side in SIDES)
        self._report(Result("comparison/pin history", problems=first_difference(*histories)))

    def _report(self, result: Result) -> None:
        self.results.append(result)
        side, _, title = result.name.partition("/")
        passed = "warn" if result.warnings else "ok"
        verdict = "FAILED" if result.problems else "skip" if result.skipped else passed
        messages = (*result.problems, *(f"warning: {warning}" for warning in result.warnings))
        lines = [f"{side:10} {verdict:6} {title}{result.skipped and f': {result.skipped}'}"]
        lines += [textwrap.indent(message, "    ") for message in messages]
        print(
            "".join(f"{line}\n" for line in lines), end="", flush=True
        )  # at once: each side may have a thread


def summary(results: list[Result]) -> str:
    """The totals."""
    failed, skipped = sum(bool(r.problems) for r in results), sum(bool(r.skipped) for r in results)
    totals = f"{len(results) - failed - skipped} passed, {failed} failed, {skipped} skipped"
    if warnings := sum(len(result.warnings) for result in results):
        totals += f", {warnings} warning{'s' * (warnings != 1)}"
    return totals


def _limits_of(hardware: str, *, is_worker: bool) -> boards_limits.BoardLimits | None:
    try:
        return boards_limits.named(hardware, is_worker=is_worker)
    except UserError:  # the simulator reports it
        return None


async def _finish(steps: Steps, work: Awaitable[Observation], step: Step | None) -> Observation:
    observation = await work
    await steps.monitor.poll()
    await steps.nodes.time.align(after_start=step is None or isinstance(step.action, Disruption))
    return observation


async def _deploy(steps: Steps, subject: Subject) -> None:
    parts = [part for device in subject.devices.values() for part in simulated_parts.parts_of(device)]
    if subject.has_code and parts:  # those that `deploy` plugs would not return after a power cut
        await steps.plug_devices()
    if steps.stand_ins:
        await steps.stand_ins.upload(steps.cluster)
    await subject.send(steps.cluster)
    await steps.started()
