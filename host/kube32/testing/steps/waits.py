"""The `wait` steps. Each has its own deadline `within_s`, or else with 0 the test's timeout."""

from collections.abc import Awaitable, Callable

from kube32.client.board import RemoteBoard
from kube32.operations.board import actions
from kube32.operations.board.pin_conditions import PinCondition
from kube32.system.virtual_time.protocol import Kind
from kube32.testing.device_steps import Expect
from kube32.testing.history.log import Search
from kube32.testing.history.pulses import Pulses
from kube32.testing.history.signals import Condition, signal_of
from kube32.testing.logs import Line
from kube32.testing.mock_calls import ExpectedCall
from kube32.testing.not_yet import NotYet
from kube32.testing.plan import Wait
from kube32.testing.steps.context import Context
from kube32.testing.steps.devices import Devices
from kube32.testing.steps.own_logs import OwnLogs

_SHOWN_CALLS = 5


class Waits:
    """Its methods raise UserError or ApiError if the step fails."""

    def __init__(self, test: Context, pulses: Pulses, devices: Devices, logs: OwnLogs) -> None:
        self._test = test
        self._record = test.nodes.record
        self._pulses = pulses
        self._devices = devices
        self._logs = logs
        self._board = RemoteBoard(test.cluster.client, test.node)
        self._matched_calls: set[int] = set()

    async def run(self, action: Wait | Expect | ExpectedCall, within_s: float) -> None:
        match action:
            case Wait("log", wanted):
                await self._for_log(wanted, within_s)
            case Wait("pin", written):
                await self._for_signal(
                    PinCondition.parse(written), lambda: self._check_pin(written), within_s
                )
            case Expect():
                await self._for_signal(action, lambda: self._devices.expect(action), within_s)
            case ExpectedCall():
                await self._test.wait(lambda: self._match_call(action), within_s)
            case Wait():
                await self._test.wait(lambda: self._check(action), within_s)

    async def _for_signal(
        self, condition: Condition, check_present: Callable[[], Awaitable[None]], within_s: float
    ) -> None:
        """The record has each change, but not the level of an input, nor anything of a physical board."""
        awaited = self._pulses.follow(signal_of(self._record, condition))

        async def attempt() -> None:
            if not awaited.is_found():
                await check_present()

        with self._record.awaiting(awaited.signal.kind, awaited.is_found):
            await self._test.wait(attempt, within_s)
        self._record.update()
        self._pulses.accept(awaited)

    async def _check_pin(self, written: str) -> None:
        condition, board = PinCondition.parse(written), await self._board.state()
        if not condition.holds_in(board):
            raise NotYet(f"expected pin {written!r}, but it is {condition.found_in(board)}")

    async def _for_log(self, wanted: str, within_s: float) -> None:
        """Each line satisfies one wait."""
        search, matched = (
            Search(self._record.log, wanted, self._logs.includes),
            self._record.incidents.matched,
        )
        problem = f"expected log {wanted!r}"
        found: Line | None = None

        def is_found() -> bool:
            nonlocal found, problem
            for line in () if found else search.further_matches():
                if line not in matched:
                    found = line
                    break
                problem = f"the log has {wanted!r} only in lines that earlier steps have matched"
            return found is not None

        async def attempt() -> Line:
            await self._test.monitor.poll()
            is_found()
            if found is None:
                raise NotYet(problem)
            return found

        with self._record.awaiting(Kind.LINE, lambda: self._test.monitor.has_unknown_pods or is_found()):
            matched.add(await self._test.wait(attempt, within_s))

    async def _match_call(self, expected: ExpectedCall) -> None:
        """Each call satisfies one wait."""
        others = []
        for number, call in enumerate(self._test.nodes.mock_calls()):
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
            holds = self._record.incidents.expect_exception(wait.value)
        elif wait.kind == "exit":
            holds = self._record.incidents.expect_exit(int(wait.value))
        else:
            holds = await actions.holds(self._board, await self._board.state(), wait.kind, wait.value)
        if not holds:
            raise NotYet(f"expected {wait.kind} {wait.value!r}")
