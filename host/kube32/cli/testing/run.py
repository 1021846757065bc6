"""Runs a test plan on the simulator and, if a board is given, on the firmware, and compares the two."""

import asyncio
import textwrap
import time
from collections.abc import Awaitable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path

from kube32.cli.cluster import Cluster, connected
from kube32.cli.errors import CliError
from kube32.cli.nodes import invite
from kube32.cli.source_lines import SourceLines
from kube32.cli.testing import _board_memory, screenshots
from kube32.cli.testing.cluster import NAME, WORKER, TemporaryCluster
from kube32.cli.testing.plan import START, STOP, Disruption, Input, Plan, Wait
from kube32.cli.testing.steps import Observation, Steps
from kube32.cli.testing.subject import Subject, subject_of
from kube32.cli.testing.world import Mock
from kube32.client.api import ApiError
from kube32.client.transport import TransportError
from kube32.conformance.runner import Result
from kube32.contract.hardware import PARTS
from kube32.formats.objects import name_of

SIDES = ("simulator", "firmware")
_FAILURES = (CliError, ApiError, TransportError, TimeoutError)


@dataclass(frozen=True, slots=True)
class _Side:
    """A cluster: the options of `kube32-sim up`, and the name of its board, or "" for the one that they add."""

    name: str
    options: list[str]
    node: str
    worker_options: list[str] = field(default_factory=list)


@dataclass(slots=True)
class Run:
    """One run of `kube32-cli test`. `results` grows as steps finish, so an interrupted run has a report too."""

    plan: Plan
    folder: Path
    output: Path
    lines: SourceLines
    results: list[Result]
    _seen: dict[str, dict[int, Observation]] = field(default_factory=dict)

    async def everywhere(self, board: str, hardware: str, is_alone: bool = False) -> None:
        """With `is_alone`, the board is its own control plane. Raises CliError if a cluster does not start."""
        subject = subject_of(self.folder, NAME, self.lines)  # fails before a cluster starts
        subject.check(self.plan)
        if subject.python_bytes:
            _board_memory.check(subject.python_bytes, hardware, self.folder)
        pins = ["--hardware", hardware] if hardware else []
        second = ["--nodes", "2"] if subject.has_code else []
        is_worker = self.plan.first(lambda action: action == Disruption(STOP)) is not None
        sides = [
            _Side("simulator", [], WORKER, pins) if is_worker else _Side("simulator", [*second, *pins], NAME)
        ]
        if is_alone:
            if mock := self.plan.first(lambda action: isinstance(action, Mock)):
                raise CliError(f"{mock.title}: a board's control plane has no mocks; use --board instead")
            second *= self.plan.first(lambda action: action == Disruption("migrate")) is not None
            sides.append(_Side("firmware", ["--control-plane", board, "--chip-heap", *second], NAME))
        elif board:
            sides.append(_Side("firmware", ["--board", board], ""))
        try:
            async with asyncio.TaskGroup() as group:
                for side in sides:
                    group.create_task(self._on(side))
        except ExceptionGroup as errors:
            raise errors.exceptions[0] from None
        if board:
            self._compare()

    async def _on(self, side: _Side) -> None:
        async with TemporaryCluster(*side.options) as nodes:
            await nodes.start()
            await connected(nodes.target, lambda cluster: self._in(cluster, nodes, side))

    async def _in(self, cluster: Cluster, nodes: TemporaryCluster, side: _Side) -> None:
        if side.node == WORKER:
            await nodes.add_worker(
                cluster.server, (await invite(cluster, WORKER))["token"], *side.worker_options
            )
        names = [name_of(node) for node in (await cluster.client.list("Node")).items]
        node = side.node or next(name for name in names if name != NAME)
        subject = subject_of(self.folder, node, self.lines)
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
        )
        by_device = subject.devices.keys() - PARTS.keys()
        try:
            # A test that plugs parts itself may rely on their absence before that.
            if not subject.has_code and not self.plan.first(
                lambda action: isinstance(action, Input) and action.plugs and action.part not in by_device
            ):
                await steps.plug_devices()
            await self._through(steps, subject, side.name)
        finally:
            await steps.close()

    async def _through(self, steps: Steps, subject: Subject, side: str) -> None:
        seen = self._seen[side] = {}
        has_failed = False
        for number, step in enumerate([*self.plan.setup, None, *self.plan.steps], -len(self.plan.setup) - 1):
            result = Result(f"{side}/{step.title if step else 'deploy'}")
            if has_failed:
                result.skipped = "an earlier step failed"
                self.results.append(result)
                continue
            if step and steps.node == NAME and step.action in (Disruption(STOP), Disruption(START)):
                result.skipped = "the board is its own control plane"
                self._report(result)
                continue
            begun = time.monotonic()
            try:
                work: Awaitable[Observation] = steps.run(step.action) if step else _deploy(steps, subject)
                seen[number] = await work
            except _FAILURES as error:
                has_failed = True
                result.problems = [getattr(error, "message", "") or str(error) or "timed out"]
                if step and isinstance(step.action, Wait) and step.action.kind == "text":
                    with suppress(*_FAILURES):
                        await steps.save_screen("failure.png")
                        result.problems.append(f"the screen is saved as {steps.output / 'failure.png'}")
                result.problems += await steps.log_tail()
            result.seconds = time.monotonic() - begun
            self._report(result)

    def _compare(self) -> None:
        for number, step in enumerate(self.plan.steps):
            simulator, firmware = (self._seen[side].get(number) for side in SIDES)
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
                    f"firmware:  {firmware!s}",
                ]
            self._report(result)

    def _report(self, result: Result) -> None:
        self.results.append(result)
        side, _, title = result.name.partition("/")
        verdict = "FAILED" if result.problems else "skip" if result.skipped else "ok"
        print(f"{side:10} {verdict:6} {title}{result.skipped and f': {result.skipped}'}", flush=True)
        if result.problems:
            print(textwrap.indent("\n".join(result.problems), "    "), flush=True)


def summary(results: list[Result]) -> str:
    """The totals."""
    failed, skipped = sum(bool(r.problems) for r in results), sum(bool(r.skipped) for r in results)
    return f"{len(results) - failed - skipped} passed, {failed} failed, {skipped} skipped"


async def _deploy(steps: Steps, subject: Subject) -> None:
    await subject.send(steps.cluster)
    await steps.started()
