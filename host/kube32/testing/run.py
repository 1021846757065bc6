"""Runs a test plan on the simulator and, if a board is given, on the firmware, and compares the two."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import closing, nullcontext
from dataclasses import dataclass, field, replace

from kube32.boards import limits as boards_limits
from kube32.client.cluster import Cluster, connected
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.contract.hardware import PARTS
from kube32.contract.mqtt import WORDS as MQTT
from kube32.model.objects import name_of
from kube32.operations.nodes.joining import invite
from kube32.operations.source_lines import SourceLines
from kube32.project import manifests
from kube32.project.wanted import Wanted
from kube32.testing import outside, screenshots
from kube32.testing.action import Facts
from kube32.testing.cabled.board_test import BoardTest
from kube32.testing.cabled.cable import Cabling
from kube32.testing.cluster import NAME, WORKER, TemporaryCluster
from kube32.testing.costs import Costs
from kube32.testing.coverage.measurement import Measurement
from kube32.testing.history.comparison import first_difference
from kube32.testing.history.pins import PinHistory
from kube32.testing.history.record import Record
from kube32.testing.plan import FAIL, Plan
from kube32.testing.reporting import Reporter
from kube32.testing.rig.messenger import granted_topics
from kube32.testing.rig.rig import Rig
from kube32.testing.session import PHYSICAL, Session
from kube32.testing.steps.plug import Plug
from kube32.testing.subject import Subject, _neighbor_nodes, read, subject_of
from kube32.testing.suite import TestFile
from kube32.testing.timing.meeting import Meeting
from kube32.testing.virtual_cluster import VirtualCluster

SIDES = ("simulator", "firmware")


@dataclass(frozen=True, slots=True)
class _Side:
    """A cluster: the options of `kube32-sim up`, and the name of its board, or "" for the one that they add."""

    name: str
    options: list[str]
    node: str
    worker_options: list[str] = field(default_factory=list)
    needs_mock_server: bool = False
    is_one_process: bool = False
    """Whether all its nodes stop and start together, so that it cannot lose one."""


@dataclass(slots=True)
class Run:
    """The run of one test file. `board_note` explains a default board in the report of a failed deployment."""

    plan: Plan
    test: TestFile
    lines: SourceLines
    reporter: Reporter
    board_note: str = ""
    findings: Findings = field(default_factory=Findings)
    no_simulator: bool = False
    costs: Costs = field(default_factory=Costs)
    script: Callable[[Session], Awaitable[None]] = Session.follow_plan
    """Drives the session of each cluster."""
    saves_files: bool = True
    loses_no_node: bool = False
    """Whether the nodes may lengthen their heartbeats even if they run in several processes."""
    sessions: dict[str, Session] = field(default_factory=dict)
    """Those that have begun, by their side."""
    subject: Subject | None = None
    facts: Facts | None = None
    """`check` sets these two."""
    _projects: list[Wanted] = field(default_factory=list)
    _pins: list[str] = field(default_factory=list)
    """The options that give a simulated node the project's board."""
    _histories: dict[str, PinHistory] = field(default_factory=dict)
    _physical: BoardTest | None = None
    _coverage: dict[str, str] = field(default_factory=dict)
    """The variables with which the simulator counts lines."""

    def check(self) -> Subject:
        """Reads the projects. Raises UserError if they are faulty, or if a step cannot apply to them."""
        self._projects = read(self.test.project, self.plan)
        self.subject = subject_of(self._projects, NAME, self.lines)
        self.facts = self.subject.check(self.plan)
        return self.subject

    def measure(self, coverage: Measurement, *, sanitize: bool) -> None:
        """Has the simulator count the project's lines. Call it after `check`. Raises UserError."""
        self._coverage = coverage.prepare(self.test.project, self._projects[-1], sanitize=sanitize)

    async def everywhere(
        self, board: str, hardware: str, is_alone: bool = False, cabling: Cabling | None = None
    ) -> None:
        """With `is_alone`, the board is its own control plane, and with `cabling` a physical one.

        Raises UserError if a cluster does not start.
        """
        subject = self.subject or self.check()
        self.costs.choose_board(hardware or self.plan.hardware)
        pins = self._pins = ["--hardware", hardware] if hardware else []
        second = ["--nodes", "2"] if subject.has_code else []
        is_worker = self.plan.stops_control_plane
        if not is_alone:  # the simulated board takes the role whose limits apply
            limits = _limits_of(hardware, is_worker=False)
            has_two_roles = limits is not None and limits.is_control_plane
            is_worker |= self.plan.is_worker or (bool(board) and has_two_roles)
        has_one_board = not (self.plan.neighbors or subject.boards)
        if is_worker:
            sides = [_Side("simulator", [], WORKER, pins)]
        else:
            sides = [_Side("simulator", [*second, *pins], NAME, is_one_process=has_one_board)]
        if cabling:
            cable = cabling.cable_for(board, self.test.output)
            self._physical = BoardTest(cable, cabling.allowed_pins, self.plan, subject, is_alone=is_alone)
        elif is_alone:
            needs_mocks = outside.needs_mocks(self.plan, subject._projects)
            second *= self.plan.migrates
            sides.append(
                _Side(
                    "firmware",
                    ["--control-plane", board, "--chip-heap", *second],
                    NAME,
                    needs_mock_server=needs_mocks,
                    is_one_process=has_one_board and not second,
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
            await self.on_physical(self._physical)
            self._compare(PHYSICAL)
        elif len(sides) == len(SIDES):
            self._compare(SIDES[1])
        if len(self._histories) == len(SIDES):
            self._compare_pins()

    async def _on(self, side: _Side, meeting: Meeting) -> None:
        is_virtual = self.plan.has_virtual_time
        nodes = VirtualCluster(meeting, *side.options) if is_virtual else TemporaryCluster(*side.options)
        async with nodes:
            if isinstance(nodes, VirtualCluster) and (side.is_one_process or self.loses_no_node):
                nodes.declare_steady()
            await nodes.time.run(lambda: self._start(nodes, side))
            if self.saves_files:
                self._save(nodes.record, side.name)
            if is_virtual:
                self._histories[side.name] = nodes.record.pins

    def _save(self, record: Record, side: str) -> None:
        record.update()
        files = self.test.files_of(side)
        files.save(record)
        if side in self.reporter.failed_sides:
            history = f", and the pin history in {files.vcd.name} and {files.svg.name}"
            print(f"{side:10} The log is in {files.log}{history * record.time.is_virtual}", flush=True)

    async def on_physical(self, board: BoardTest) -> None:
        """It follows the simulator's run, which shows the pins that the project needs."""
        self._physical = board
        if not board.has_consent:
            self.reporter.tell(PHYSICAL, "deploy", skipped="the simulator has not deployed the project")
            return
        self._projects = board.with_stand_ins(self._projects)
        try:
            async with await board.flash() as nodes:
                await self._start(nodes, _Side(PHYSICAL, [], board.cable.node))
                self._save(nodes.record, PHYSICAL)
        except UserError as error:  # kube32-build has further exit codes
            raise UserError(str(error)) from None
        finally:
            if problems := await board.cable.problems():
                self.reporter.tell(PHYSICAL, "end of the test", problems)

    async def _start(self, nodes: TemporaryCluster, side: _Side) -> None:
        if side.name == SIDES[0]:
            nodes.count_costs(self.costs)
            nodes.count_lines(self._coverage)
        if self.plan.unmocked == FAIL:
            nodes.forbid_unmocked()
        with closing(await nodes.serve_mocks()) if side.needs_mock_server else nullcontext():
            await nodes.start()
            await connected(
                replace(nodes.target, findings=self.findings), lambda cluster: self._in(cluster, nodes, side)
            )

    async def _in(self, cluster: Cluster, nodes: TemporaryCluster, side: _Side) -> None:
        cluster = await cluster.checked()
        # Nodes then take MQTT messages, also if the test gives the bridge no broker to connect to.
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
        physical = self._physical if side.name == PHYSICAL else None
        rig = Rig(
            replace(cluster, namespace=subject.namespace),
            nodes,
            node,
            subject.name,
            self.plan.timeout_s,
            self.test.output / side.name,
            self.lines,
            subject.send,
            subject.devices,
            has_rules=bool(subject.name) and not subject.has_code,
            zone=subject.zone,
            shares_name=subject._shares_name,
            rules=subject._rules,
            homes=subject._homes,
            boards=subject.board_names,
            host_ports=subject._host_ports,
            neighbors=boards,
            stand_ins=physical.stand_ins if physical else None,
            never=() if side.name == PHYSICAL else self.plan.never,
            is_strict=self.plan.strict,
            rules_use_clock=subject.rules_use_clock,
            is_control_plane=physical.is_alone if physical else node == NAME,
        )
        by_device = subject.devices.keys() - PARTS.keys()
        try:
            async with nodes.time.starting():
                # A test that plugs parts itself may rely on their absence before that.
                if not subject.has_code and not self.plan.first(
                    lambda action: (
                        isinstance(action, Plug) and action.is_plugged and action.part not in by_device
                    )
                ):
                    await rig.inputs.plug_devices()
                for name in boards:
                    await rig.inputs.plug_devices(name)
                if not (physical and physical.is_alone):
                    await rig.mqtt.start(self._mqtt_topics())
            session = Session(
                self.plan,
                subject,
                rig,
                side.name,
                self.reporter,
                self.costs,
                self._physical,
                self.board_note,
            )
            self.sessions[side.name] = session
            await self.script(session)
        finally:
            await rig.close()

    def _mqtt_topics(self) -> list[str]:
        """Returns the topics of the steps and the pods' grants, or [] if the test is known to have no MQTT step."""
        topics = [topic for step in (*self.plan.setup, *self.plan.steps) if (topic := step.action.mqtt_topic)]
        if not (topics or self.plan.is_open):
            return []
        pods = (manifests.pod_of(obj) for wanted in self._projects for obj in wanted.objects)
        return [*topics, *granted_topics(filter(None, pods))]

    def _compare(self, other: str) -> None:
        journals = [
            self.sessions[side].journal if side in self.sessions else [] for side in (SIDES[0], other)
        ]
        for ours, theirs in zip(*journals, strict=False):
            step, simulator, firmware = ours.step, ours.observation, theirs.observation
            if simulator is None or firmware is None or not step.action.is_compared:
                continue
            result = self.reporter.new("comparison", step)
            if isinstance(simulator, bytes) and isinstance(firmware, bytes):
                if found := screenshots.difference(simulator, firmware):
                    result.problems = [
                        f"the simulator and firmware screenshots in {self.test.output} do not match: {found}"
                    ]
            elif simulator != firmware:
                result.problems = [
                    "the responses differ",
                    f"simulator: {simulator!s}",
                    f"{other + ':':10} {firmware!s}",
                ]
            self.reporter.add(result, step)

    def _compare_pins(self) -> None:
        histories = (self._histories[side] for side in SIDES)
        self.reporter.tell("comparison", "pin history", first_difference(*histories))


def _limits_of(hardware: str, *, is_worker: bool) -> boards_limits.BoardLimits | None:
    try:
        return boards_limits.named(hardware, is_worker=is_worker)
    except UserError:  # the simulator reports it
        return None
