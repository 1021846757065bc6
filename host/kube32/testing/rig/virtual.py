"""The steps of a test in virtual time that advance the clock."""

import sys
import time
from collections.abc import Callable, Iterable
from contextlib import suppress

from kube32.client.board import RemoteBoard
from kube32.console.errors import UserError
from kube32.contract.outputs import reason_text
from kube32.formats.duration import human
from kube32.model.objects import Obj
from kube32.operations.board.pin_conditions import PinCondition
from kube32.testing.history.pulses import Pulses
from kube32.testing.history.reasons import Logged, last_changes
from kube32.testing.history.signals import Condition, Signal, signal_of
from kube32.testing.monitor import FAILURES
from kube32.testing.not_yet import NotYet
from kube32.testing.rig.context import Context
from kube32.testing.rig.devices import Devices

_FIRST_STRIDE_MS, _LONGEST_STRIDE_MS = 1000, 64_000
_PROGRESS_S = 5
_INPUT_MODES = ("input", "pull-up", "pull-down")


def _is_input(state: Obj) -> bool:
    """Whether a pin's entry in the state of a board is that of a pod's input."""
    return bool(state.get("owners")) and state.get("mode") in _INPUT_MODES


class VirtualSteps:
    """`rules` are the names of the rules' pods. `side` names the cluster in the lines of progress."""

    def __init__(
        self, test: Context, pulses: Pulses, devices: Devices, rules: Iterable[str], side: str
    ) -> None:
        self._test = test
        self._record = test.nodes.record
        self._time = test.nodes.time
        self._pulses = pulses
        self._devices = devices
        self._rules = list(rules)
        self._side = side
        self._board = RemoteBoard(test.cluster.client, test.node)

    async def advance(self, length_ms: int) -> None:
        await self._advance(length_ms, lambda: None)

    async def keep(self, condition: Condition, length_ms: int) -> None:
        """Advances, and raises UserError unless the condition holds throughout, and has had no pulse just before."""
        signal, begun_ms = signal_of(self._record, condition), self._time.test_ms
        await self._check_present(condition, signal, begun_ms)
        self._record.update()
        if (index := self._pulses.unexpected(signal)) is not None:
            raise self._earlier_pulse(signal, index)
        seen = len(signal)

        def check() -> None:
            nonlocal seen
            for state in signal.since(seen):
                if not state.holds:
                    raise self._broken(state.at_ms, begun_ms, signal.describe(seen))
                seen += 1

        await self._advance(length_ms, check)
        await self._check_present(condition, signal, begun_ms)
        check()

    async def last_changes(self) -> list[str]:
        """Returns the last changes of all pins, with their reasons."""
        self._record.update()
        pins, reasons = self._record.pins, {}
        lines = [line for pod in self._rules for line in self._record.log.tail(pod)]
        log = [Logged(self._time.test_ms_of(line.unix_us / 1e6), line.text) for line in lines]
        for name in filter(None, map(pins.device_of, pins.changes)) if self._time.fault is None else ():
            with suppress(NotYet, UserError, *FAILURES):
                reasons[name] = reason_text(await self._devices.report(name))
        return last_changes(pins, log, reasons)

    async def why_unrecorded(self, condition: Condition, *, is_final: bool) -> str:
        """Returns why the record has nothing that a condition could match, or "". Raises UserError for an unknown pin.

        Unless the test has ended, which `is_final` says, only an unused pin counts.
        """
        if isinstance(condition, PinCondition):
            state = condition.state_in(await self._board.state())
            if len(signal_of(self._record, condition)) > 0:
                return ""
            if not (is_final or state.get("owners")):
                return f"nothing in the project uses GPIO {condition.pin}"
            is_input = is_final and _is_input(state)
            return f"GPIO {condition.pin} is an input; use the reading of its Device" if is_input else ""
        reports = (change.readings or {} for change in self._record.readings.changes[condition.device])
        values = (readings[condition.reading] for readings in reports if condition.reading in readings)
        if not is_final or any(map(condition.fits, values)):
            return ""
        return f"device {condition.device} has published no {condition.reading} that compares with {condition.value}"

    async def _check_present(self, condition: Condition, signal: Signal, begun_ms: int) -> None:
        """The record has no level of an input, and no reading of a driver that publishes nothing."""
        try:
            if isinstance(condition, PinCondition):
                await self._check_pin(condition, signal)
            else:
                await self._devices.expect(condition)
        except NotYet as unmet:
            raise self._broken(self._time.test_ms, begun_ms, str(unmet)) from None

    async def _check_pin(self, condition: PinCondition, signal: Signal) -> None:
        board = await self._board.state()
        if not _is_input(condition.state_in(board)):
            if not signal.before(len(signal)).holds:
                raise NotYet(signal.describe(len(signal) - 1))
        elif not condition.holds_in(board):
            raise NotYet(f"the input GPIO {condition.pin} is {condition.found_in(board)}")

    def _broken(self, at_ms: int, begun_ms: int, problem: str) -> UserError:
        after = f"after {(at_ms - begun_ms) / 1000:.10g} s" if at_ms > begun_ms else "from the start"
        return UserError(f"{after}, at {self._time.timeline.label(at_ms)}: {problem}", 1)

    def _earlier_pulse(self, signal: Signal, index: int) -> UserError:
        when = self._time.timeline.label(next(signal.since(index)).at_ms)
        advice = "if that is intended, add a wait for it or an advance before this step"
        return UserError(
            f"just before this step, at {when}: {signal.describe(index)} for a moment\n{advice}", 1
        )

    async def _advance(self, length_ms: int, check: Callable[[], None]) -> None:
        """It stops often at first, so that a failed check ends the step soon after its cause."""
        clock, stride_ms = self._time, _FIRST_STRIDE_MS
        end_ms, told_s = clock.test_ms + length_ms, time.monotonic()
        self._test.verdicts.check()
        while (left_ms := end_ms - clock.test_ms) > 0:
            await self._record.rest(min(left_ms, stride_ms) / 1000)
            check()
            await self._test.monitor.poll()
            self._test.verdicts.check()
            stride_ms = min(2 * stride_ms, _LONGEST_STRIDE_MS)
            if time.monotonic() - told_s >= _PROGRESS_S:
                told_s = time.monotonic()
                self._tell_progress(length_ms - (end_ms - clock.test_ms), length_ms)

    def _tell_progress(self, done_ms: int, length_ms: int) -> None:
        done = f"{human(done_ms / 1000)} of {human(length_ms / 1000)}"
        print(f"{self._side:10} {100 * done_ms // length_ms:3}%   {done}", file=sys.stderr, flush=True)
