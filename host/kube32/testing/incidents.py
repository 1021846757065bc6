"""The exceptions and exits of a project's containers during a test, and which of them its steps expect.

They are judged when the test ends, because the step that expects one follows the step that causes it.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from kube32.contract import LIMITS, NAMES, text
from kube32.formats.times import unix_ns
from kube32.model.objects import Obj, name_of
from kube32.testing import logs
from kube32.testing.logs import Line

_RESET_CODE = 1  # of machine.reset()
_SUMMARY = re.compile(re.escape(NAMES.handler_failed_prefix) + r"(.+?):(\d+): (\w+)")
# How a traceback ends if the step `unplug` has failed the reading of a Python Device.
_UNPLUGGED = re.compile(r'File "kube32\._driver_simulation", line \d+, in _read\nOSError: .*ENODEV$')


@dataclass(frozen=True, slots=True)
class Period:
    """An interval of this computer's clock, which the nodes of a test share."""

    start_s: float
    end_s: float


@dataclass(slots=True)
class Incident:
    """A logged exception or, with `terminated`, the exit of a container.

    `terminated` is the container's state, which is empty while the control plane is stopped.
    """

    pod: Obj
    step: str
    unix_s: float
    lines: list[Line]
    terminated: Obj | None = None
    is_awaited: bool = False
    is_deliberate: bool = False
    """Whether the program has ended itself, as with machine.reset(), without a sign of a crash in its log."""

    @property
    def is_exit(self) -> bool:
        return self.terminated is not None

    @property
    def exit_code(self) -> int | None:
        return (self.terminated or {}).get("exitCode")

    @property
    def details(self) -> str:
        return "\n".join(line.text for line in self.lines) or (self.terminated or {}).get("message", "")

    def is_within(self, periods: Sequence[Period]) -> bool:
        """The time of an exit has only whole seconds."""
        margin_s = 1 if self.is_exit else 0
        return any(one.start_s - margin_s <= self.unix_s <= one.end_s + margin_s for one in periods)

    def is_summarized_by(self, line: Line) -> bool:
        """Whether a line is the runtime's summary of this handler's exception."""
        found = _SUMMARY.match(line.text)
        if not found or self.is_exit:
            return False
        file, number, kind = found.groups()
        return f'File "{file}", line {number},' in self.details and self.lines[-1].text.startswith(kind)

    def __str__(self) -> str:
        code = "" if self.exit_code is None else f" with code {self.exit_code}"
        event = f"exited{code}" if self.is_exit else "raised an exception"
        rows = [f"pod {name_of(self.pod)} {event}, noticed at {self.step}", self.details]
        if code and not self.lines:
            rows.append(f"if that is intended, add the step wait: {{exit: {self.exit_code}}}")
        return "\n".join(filter(None, rows))


@dataclass(slots=True)
class Incidents:
    """`step` is the title of the current step. `matched` are the lines that have satisfied a wait.

    The periods are those of requests that expect a server error, of steps that stop or migrate pods,
    and of restarts until the simulated parts are connected again.
    """

    step: str = ""
    matched: set[Line] = field(default_factory=set)
    failing_requests: list[Period] = field(default_factory=list)
    disruptions: list[Period] = field(default_factory=list)
    without_parts: list[Period] = field(default_factory=list)
    _exits: dict[str, Incident] = field(default_factory=dict)
    _tracebacks: dict[Line, Incident] = field(default_factory=dict)
    _summaries: dict[tuple[str, str], Incident] = field(default_factory=dict)
    _limits: dict[Line, str] = field(default_factory=dict)
    _taken_limits: set[str] = field(default_factory=set)

    def add_log(self, pod: Obj, lines: Sequence[Line]) -> None:
        """Records the exceptions and exceeded limits in a log that are not known yet."""
        for found in logs.tracebacks(lines):
            self._tracebacks.setdefault(found[0], Incident(pod, self.step, found[0].unix_us / 1e6, found))
        for line in lines:
            if summary := _SUMMARY.match(line.text):
                incident = Incident(pod, self.step, line.unix_us / 1e6, [line])
                self._summaries.setdefault((name_of(pod), summary[0]), incident)
            elif line.text.startswith(NAMES.limit_prefix):
                self._limits.setdefault(
                    line, f"pod {name_of(pod)}: {line.text.removeprefix(NAMES.limit_prefix)}"
                )

    def take_exceeded_limits(self) -> list[str]:
        """The limits that nodes have logged since the last call."""
        new = [
            message for message in dict.fromkeys(self._limits.values()) if message not in self._taken_limits
        ]
        self._taken_limits.update(new)
        return new

    def knows_exit(self, run: str) -> bool:
        """Whether the terminated state of the container with this ID is recorded."""
        return run in self._exits and bool(self._exits[run].terminated)

    def add_exit(self, pod: Obj, run: str, terminated: Obj, log: Sequence[Line]) -> None:
        """Records the exit of the container with the ID `run`, or adds its state to the record."""
        self.add_log(pod, log)
        incident = self._exits.setdefault(run, Incident(pod, self.step, 0, logs.cause_of_exit(log)))
        incident.terminated = terminated
        has_crashed = bool(incident.lines) or any(logs.tracebacks(log))
        incident.is_deliberate = incident.exit_code in (0, _RESET_CODE) and not has_crashed
        incident.unix_s = (unix_ns(terminated.get("finishedAt") or "") or 0) / 1e9

    def expect_exception(self, wanted: str) -> bool:
        """Marks the first exception that contains the text and has not been awaited. False if there is none."""
        return _mark_first(one for one in self._exceptions() if wanted in one.details)

    def expect_exit(self, code: int) -> bool:
        """As `expect_exception`, for an exit."""
        return _mark_first(one for one in self._own_exits() if one.exit_code == code)

    def unexpected(self) -> list[Incident]:
        """The exits, and then the other exceptions, that no step expects."""
        exits = list(self._own_exits())
        fatal = {line for one in exits for line in one.lines}
        exceptions = [one for one in self._exceptions() if one.lines[0] not in fatal]
        return [one for one in (*exits, *exceptions) if not self._is_expected(one)]

    def _exceptions(self) -> Iterator[Incident]:
        """A summary stands in for a traceback that a busy log has lost."""
        yield from self._tracebacks.values()
        for summary in self._summaries.values():
            if not any(one.is_summarized_by(summary.lines[0]) for one in self._tracebacks.values()):
                yield summary

    def _own_exits(self) -> Iterator[Incident]:
        """Those that the test has not caused itself. A node may report a lost container after the step."""
        for one in self._exits.values():
            is_lost = (one.terminated or {}).get("message") == text.statuses.lost()
            is_stopped = one.exit_code in (0, LIMITS.pod_exit_killed) and one.is_within(self.disruptions)
            if not (is_stopped or (is_lost and self.disruptions)):
                yield one

    def _is_expected(self, incident: Incident) -> bool:
        logged = (*self._tracebacks.values(), *self._summaries.values())
        awaited = self.matched | {one.lines[0] for one in logged if one.is_awaited}
        is_named = any(line in incident.lines or incident.is_summarized_by(line) for line in awaited)
        # A request can cause a trap, but the exception of a handler never ends a Python program.
        is_main_program = incident.is_exit and any(logs.tracebacks(incident.lines))
        is_requested = incident.is_within(self.failing_requests) and not is_main_program
        is_unplugged = not incident.is_exit and bool(_UNPLUGGED.search(incident.details))
        return incident.is_awaited or is_named or is_requested or is_unplugged


def _mark_first(incidents: Iterator[Incident]) -> bool:
    for incident in incidents:
        if not incident.is_awaited:
            incident.is_awaited = True
            return True
    return False
