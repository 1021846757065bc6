"""The steps of a test in virtual time that advance the clock or read the pin history."""

import asyncio
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress

from kube32.client.board import RemoteBoard
from kube32.console.errors import UserError
from kube32.contract.outputs import reason_text
from kube32.formats.duration import human
from kube32.model.devices import parse_report, problem_of, readings_of
from kube32.operations.board.pin_conditions import PinCondition, duty_text
from kube32.operations.devices import readings_text
from kube32.system.virtual_time.protocol import DEVICE_TOPICS, events_in
from kube32.testing.device_steps import Expect
from kube32.testing.history.pins import TESTED, Change, Pin
from kube32.testing.history.reasons import Logged, last_changes
from kube32.testing.monitor import FAILURES
from kube32.testing.not_yet import NotYet
from kube32.testing.steps.context import Context
from kube32.testing.steps.devices import Devices
from kube32.testing.virtual_cluster import VirtualCluster

_FIRST_STRIDE_MS, _LONGEST_STRIDE_MS = 1000, 64_000
_PROGRESS_S = 5


class VirtualSteps:
    """`rules` are the names of the rules' pods. `side` names the cluster in the lines of progress."""

    def __init__(
        self, test: Context, nodes: VirtualCluster, devices: Devices, rules: Iterable[str], side: str
    ) -> None:
        self._test = test
        self._nodes = nodes
        self._time = nodes.time
        self._devices = devices
        self._rules = list(rules)
        self._side = side
        self._board = RemoteBoard(test.cluster.client, test.node)

    def begin(self, title: str) -> None:
        self._nodes.history().step = title

    async def advance(self, length_ms: int) -> None:
        await self._advance(length_ms, lambda: None)

    async def keep(self, condition: PinCondition | Expect, length_ms: int) -> None:
        """Advances, and raises UserError unless the condition holds throughout."""
        if isinstance(condition, PinCondition):
            await self._keep_pin(condition, length_ms)
        else:
            await self._keep_reading(condition, length_ms)

    async def wait_for_pin(self, written: str) -> None:
        """It also finds a state that lasted only between two of its looks."""
        condition = PinCondition.parse(written)
        new_changes = self._follow(condition)

        async def look() -> None:
            has_passed = any(condition.holds_for(change.duty) for change in new_changes())
            if not (has_passed or condition.holds_in(board := await self._board.state())):
                raise NotYet(f"expected pin {written!r}, but it is {condition.found_in(board)}")

        await self._test.until(look)

    async def last_changes(self) -> list[str]:
        """The last changes of all pins, with their reasons."""
        history, log, reasons = self._nodes.history(), [], {}
        for pod in self._rules if self._time.fault is None else ():
            with suppress(*FAILURES):
                lines = await self._test.monitor.log({"metadata": {"name": pod}}) or []
                log += [Logged(self._time.test_ms_of(line.unix_us // 1000), line.text) for line in lines]
        for name in filter(None, map(history.device_of, history.changes)) if self._time.fault is None else ():
            with suppress(NotYet, UserError, *FAILURES):
                reasons[name] = reason_text(await self._devices.report(name))
        return last_changes(history, log, reasons)

    def _follow(self, condition: PinCondition) -> Callable[[], list[Change]]:
        """Returns a function that gives the pin's changes since its last call."""
        pin = Pin(TESTED, condition.pin)
        seen = len(self._nodes.history().changes.get(pin, ()))

        def new_changes() -> list[Change]:
            nonlocal seen
            new = self._nodes.history().changes.get(pin, [])[seen:]
            seen += len(new)
            return new

        return new_changes

    async def _keep_pin(self, condition: PinCondition, length_ms: int) -> None:
        condition.state_in(await self._board.state())
        history, pin = self._nodes.history(), Pin(TESTED, condition.pin)
        new_changes, begun_ms = self._follow(condition), self._time.test_ms

        def check(changes: list[Change]) -> None:
            for at_ms, duty, _ in changes:
                if not condition.holds_for(duty):
                    raise self._broken(at_ms, begun_ms, f"{history.title(pin)} is {duty_text(duty)}")

        check([Change(begun_ms, history.duty_of(pin))])
        await self._advance(length_ms, lambda: check(new_changes()))

    async def _keep_reading(self, expect: Expect, length_ms: int) -> None:
        """A driver publishes each measurement and each change of an output."""
        begun_ms = self._time.test_ms
        trailers: list[bytes] = []

        def check() -> None:
            events = list(events_in(b"".join(trailers)))
            trailers.clear()
            for event in events:
                is_own = (event.namespace, event.topic) == (namespace, DEVICE_TOPICS + expect.device)
                if is_own and (problem := _problem_with(expect, event.payload)):
                    raise self._broken(self._time.timeline.test_ms(event.at_ms), begun_ms, problem)

        namespace = self._test.cluster.namespace
        await self._check_reading(expect, begun_ms)
        with self._collecting(trailers):
            await self._advance(length_ms, check)
        await self._check_reading(expect, begun_ms)

    async def _check_reading(self, expect: Expect, begun_ms: int) -> None:
        try:
            await self._devices.expect(expect)
        except NotYet as unmet:
            raise self._broken(self._time.test_ms, begun_ms, str(unmet)) from None

    @contextmanager
    def _collecting(self, trailers: list[bytes]) -> Iterator[None]:
        self._time.conductor.on_events = trailers.append
        try:
            yield
        finally:
            self._time.conductor.on_events = None

    def _broken(self, at_ms: int, begun_ms: int, problem: str) -> UserError:
        after = f"after {(at_ms - begun_ms) / 1000:.10g} s" if at_ms > begun_ms else "from the start"
        return UserError(f"{after}, at {self._time.timeline.label(at_ms)}: {problem}", 1)

    async def _advance(self, length_ms: int, check: Callable[[], None]) -> None:
        """It stops often at first, so that a failed check ends the step soon after its cause."""
        clock, stride_ms = self._time, _FIRST_STRIDE_MS
        end_ms, told_s = clock.test_ms + length_ms, time.monotonic()
        while (left_ms := end_ms - clock.test_ms) > 0:
            with suppress(TimeoutError):
                async with asyncio.timeout(min(left_ms, stride_ms) / 1000):
                    await clock.has_logged.wait()
            check()
            if clock.has_logged.is_set():
                clock.has_logged.clear()
                await self._test.monitor.poll()
            stride_ms = min(2 * stride_ms, _LONGEST_STRIDE_MS)
            if time.monotonic() - told_s >= _PROGRESS_S:
                told_s = time.monotonic()
                self._tell_progress(length_ms - (end_ms - clock.test_ms), length_ms)
        check()

    def _tell_progress(self, done_ms: int, length_ms: int) -> None:
        done = f"{human(done_ms / 1000)} of {human(length_ms / 1000)}"
        print(f"{self._side:10} {100 * done_ms // length_ms:3}%   {done}", file=sys.stderr, flush=True)


def _problem_with(expect: Expect, payload: bytes) -> str:
    report = parse_report(payload)
    if report.get("more"):
        return f"device {expect.device} has too many readings for an event, so stays cannot follow them"
    if report and not report["ok"]:
        return f"device {expect.device}: {problem_of(report)}"
    if report and not expect.holds(readings := readings_of(report)):
        return f"device {expect.device} has {readings_text(readings)}"
    return ""
