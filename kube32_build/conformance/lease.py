"""Renews a board's test lease on its console (docs/reference/console.md). The methods block.

It has a thread of its own, so that a busy event loop cannot make the lease expire.
"""

import threading
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass

from kube32.console.errors import UserError
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32_build.conformance import cable
from kube32_build.device import identity
from kube32_build.device.console import Answer
from kube32_build.device.errors import Exit
from kube32_build.device.ports import Port

_RENEW_S = 1.0
_ANSWER_S = 2.0
_POLL_S = 0.2
_STOPPED = "stopped"


@dataclass(frozen=True, slots=True)
class _Clock:
    """The wall clock of pods at a time of `time.monotonic`."""

    unix_s: float
    set_at_s: float

    def now_ms(self) -> int:
        return round(1000 * (self.unix_s + time.monotonic() - self.set_at_s)) if self.unix_s else 0


class Lease:
    """`timeout_s` is how long the board may take to respond. The methods raise UserError if it does not."""

    def __init__(self, port: Port, timeout_s: float) -> None:
        self.has_expired = False
        self.unexpected_restarts = 0
        self._port = port
        self._timeout_s = timeout_s
        self._lock = threading.RLock()  # for the console, and for everything below
        self._open = ExitStack()
        self._console: identity.Connection | None = None
        self._renewals = 0
        self._clock: _Clock | None = None
        self._is_clock_due = self._awaits_restart = False
        self._is_ending = threading.Event()
        self._thread = threading.Thread(target=self._keep, daemon=True)

    def begin(self) -> None:
        self._renew_until("it has not taken the test's lease", lambda: self._renewals > 0)
        self._thread.start()

    def set_clock(self, unix_s: float) -> None:
        with self._lock:
            self._clock, self._is_clock_due = _Clock(unix_s, time.monotonic()), True
        self._renew_until("it has not taken the time", lambda: not self._is_clock_due)

    def reboot(self) -> None:
        """Has the board restart gracefully. The lease is renewed while it saves its pods."""
        with self._lock:
            self._awaits_restart = True
            answer = self._ask("REBOOT")  # the chip's own USB port may be gone before it responds
        if answer is not None and answer.refused:
            raise UserError(f"the board rejected {answer.text}", Exit.BOARD)
        self.await_restart()

    def reset(self) -> None:
        """Resets the board through the cable."""
        with self._lock:
            self.expect_restart()
            identity.reset(self._port)
        self.await_restart()

    def expect_restart(self) -> None:
        with self._lock:
            self._awaits_restart = True
            self._close()

    def await_restart(self) -> None:
        self._renew_until("it has not restarted", lambda: not self._awaits_restart)

    def end(self) -> list[str]:
        """Returns when the board has stopped its pods: the drivers whose outputs may still be on."""
        self._is_ending.set()
        if self._thread.is_alive():
            self._thread.join()
        deadline_s = time.monotonic() + min(self._timeout_s, 3 * HARDWARE_LIMITS.test_lease_ms / 1000)
        with self._open:
            while time.monotonic() < deadline_s:
                answer = self._ask("LEASE:end")
                if answer is not None and answer.facts.get("state") == _STOPPED:
                    return answer.facts.get("failed", "").split()
                time.sleep(_POLL_S)
        raise UserError("the board has not confirmed that its outputs are off", Exit.NOT_SEEN)

    def _keep(self) -> None:
        while not self._is_ending.wait(_RENEW_S):
            self._renew()

    def _renew_until(self, problem: str, is_done: Callable[[], bool]) -> None:
        deadline_s = time.monotonic() + self._timeout_s
        while True:
            self._renew()
            if is_done():
                return
            if time.monotonic() > deadline_s:
                raise UserError(
                    f"the board at {self._port.path} timed out after {self._timeout_s:g} s (--wait): {problem}",
                    Exit.NOT_SEEN,
                )
            time.sleep(_POLL_S)

    def _renew(self) -> None:
        """The first renewal after a restart starts the pods, so it carries their clock."""
        with self._lock:
            before = self._renewals
            if (count := self._send_renewal()) is None:
                return
            if count <= before:  # a second response tells a restart from a digit that the port has lost
                if (count := self._send_renewal()) is None:
                    return
                if count <= before + 1:
                    self.unexpected_restarts += not self._awaits_restart
                    self._is_clock_due = not self._awaits_restart
                    self._awaits_restart = False
            self._renewals = count

    def _send_renewal(self) -> int | None:
        """Returns the number of renewals since the board's boot, or None if it has not taken this one."""
        sends_clock = self._is_clock_due or self._awaits_restart
        answer = self._ask(f"LEASE:{self._clock.now_ms() if self._clock and sends_clock else ''}")
        if answer is None or not answer.facts.get("renewals", "").isdecimal():
            return None
        self._is_clock_due = False
        if answer.facts.get("state") in ("stopping", _STOPPED):
            self.has_expired = True
            return None
        return int(answer.facts["renewals"])

    def _ask(self, command: str) -> Answer | None:
        """The port is opened again after each failure, because it may have vanished or been lent."""
        with suppress(UserError):
            self._console = self._console or self._open.enter_context(cable.connection(self._port))
            if (answer := self._console.ask(command, _ANSWER_S)) is not None:
                return answer
        self._close()
        return None

    def _close(self) -> None:
        self._console = None
        self._open.close()
