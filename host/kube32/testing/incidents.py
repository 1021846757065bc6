"""The exceptions and exits of a project's containers during a test, and which of them its steps expect.

The step that expects one follows the step that causes it, so an early verdict must allow for the later steps.
"""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace

from kube32.contract import LIMITS, NAMES, text
from kube32.formats.times import unix_ns
from kube32.model.objects import Obj
from kube32.testing import logs
from kube32.testing.logs import Line

_PRECEDING_LINES = 10
_MOST_REPEATS = 100  # of one exception, after which further ones are not kept
_RESET_CODE = 1  # of machine.reset()
_SUMMARY = re.compile(re.escape(NAMES.handler_failed_prefix) + r"(.+?):(\d+): (\w+)")
# How a traceback ends if the step `unplug` has failed the reading of a Python Device.
_UNPLUGGED = re.compile(r'File "kube32\._driver_simulation", line \d+, in _read\nOSError: .*ENODEV$')


@dataclass(frozen=True, slots=True)
class Period:
    """An interval of this computer's clock, which the nodes of a test share."""

    start_s: float
    end_s: float


@dataclass(frozen=True, slots=True)
class Later:
    """What the `wait` steps that have not ended yet are waiting for."""

    exits: Sequence[int] = ()
    exceptions: Sequence[str] = ()
    log_texts: Sequence[str] = ()
    is_next_any: bool = False
    """Whether the next step may expect any incident of the present one."""

    @classmethod
    def of(cls, steps: Sequence[Later]) -> Later:
        """Joins what each step expects, from the present one on."""
        return cls(
            [code for step in steps for code in step.exits],
            [text for step in steps for text in step.exceptions],
            [text for step in steps for text in step.log_texts],
            any(step.is_next_any for step in steps[1:2]),
        )


@dataclass(slots=True)
class Incident:
    """A logged exception or, with `terminated`, the exit of a container.

    `terminated` is the container's state, which is empty while the control plane is stopped.
    `preceding` are the pod's last lines before it, without those of other exceptions.
    """

    pod: str
    step: str
    unix_s: float
    lines: list[Line]
    preceding: list[Line]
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

    def describe(self, pod: str, when: str) -> str:
        """`pod` is the name to show. `when` is its exact time, or "" if only the step is known."""
        code = "" if self.exit_code is None else f" with code {self.exit_code}"
        event = f"pod {pod} exited{code}" if self.is_exit else f"pod {pod} raised an exception"
        head = f"at {when}, {event}, during {self.step}" if when else f"{event}, noticed at {self.step}"
        rows = [head, *(logs.PREFIX + line.text for line in self.preceding), self.details]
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
    _repeats: Counter[tuple[str, ...]] = field(default_factory=Counter)
    _limits: dict[str, None] = field(default_factory=dict)
    _taken_limits: set[str] = field(default_factory=set)

    @property
    def count(self) -> int:
        """It grows with each new exit and exception."""
        return len(self._exits) + len(self._tracebacks) + len(self._summaries)

    def add_log(self, pod: str, lines: Sequence[Line]) -> None:
        """Records the exceptions and exceeded limits in a log that are not known yet."""
        for found in logs.tracebacks(lines):
            origin = (pod, *(line.text for line in found[1:-1]), found[-1].text.partition(":")[0])
            if found[0] not in self._tracebacks and self._repeats[origin] < _MOST_REPEATS:
                self._repeats[origin] += 1
                self._tracebacks[found[0]] = self._logged(pod, found, lines)
        for line in lines:
            if (summary := _SUMMARY.match(line.text)) and (pod, summary[0]) not in self._summaries:
                self._summaries[pod, summary[0]] = self._logged(pod, [line], lines)
            elif line.text.startswith(NAMES.limit_prefix):
                self._limits[f"pod {pod}: {line.text.removeprefix(NAMES.limit_prefix)}"] = None

    def _logged(self, pod: str, own: list[Line], log: Sequence[Line]) -> Incident:
        return Incident(pod, self.step, own[0].unix_us / 1e6, own, _preceding(own, log))

    def take_exceeded_limits(self) -> list[str]:
        """The limits that nodes have logged since the last call."""
        new = [message for message in self._limits if message not in self._taken_limits]
        self._taken_limits.update(new)
        return new

    def knows_exit(self, run: str) -> bool:
        """Whether the terminated state of the container with this ID is recorded."""
        return run in self._exits and bool(self._exits[run].terminated)

    def add_exit(self, pod: str, run: str, terminated: Obj, log: Sequence[Line], unix_s: float = 0) -> None:
        """Records the exit of the container with the ID `run`, or adds its state to the record.

        Without `unix_s`, its time is that of the state.
        """
        self.add_log(pod, log)
        cause = logs.cause_of_exit(log)
        incident = self._exits.setdefault(run, Incident(pod, self.step, 0, cause, _preceding(cause, log)))
        incident.terminated = terminated
        has_crashed = bool(incident.lines) or any(logs.tracebacks(log))
        incident.is_deliberate = incident.exit_code in (0, _RESET_CODE) and not has_crashed
        incident.unix_s = unix_s or (unix_ns(terminated.get("finishedAt") or "") or 0) / 1e9

    def expect_exception(self, wanted: str) -> bool:
        """Marks the first exception that contains the text and has not been awaited. False if there is none."""
        return _mark_first(one for one in self._exceptions() if wanted in one.details)

    def expect_exit(self, code: int) -> bool:
        """As `expect_exception`, for an exit. A deliberate one comes first, so that it cannot excuse a crash."""
        exits = [one for one in self._own_exits() if one.exit_code == code]
        return _mark_first(iter(sorted(exits, key=lambda one: not one.is_deliberate)))

    def unexpected(self, later: Later | None = None) -> list[Incident]:
        """The exits, and then the other exceptions, that no step has expected, and that none of `later` can."""
        if later:
            return self._after(later).unexpected()
        exits = list(self._own_exits())
        fatal = {line for one in exits for line in one.lines}
        exceptions = [one for one in self._exceptions() if one.lines[0] not in fatal]
        return [one for one in (*exits, *exceptions) if not self._is_expected(one)]

    def _after(self, later: Later) -> Incidents:
        """Returns a copy in which the later steps have claimed what they can."""
        trial = replace(
            self,
            matched=set(self.matched),
            _exits={key: replace(one) for key, one in self._exits.items()},
            _tracebacks={key: replace(one) for key, one in self._tracebacks.items()},
            _summaries={key: replace(one) for key, one in self._summaries.items()},
        )
        for code in later.exits:
            trial.expect_exit(code)
        for wanted in later.exceptions:
            trial.expect_exception(wanted)
        all_incidents = (*self._exits.values(), *self._tracebacks.values(), *self._summaries.values())
        for wanted in later.log_texts:
            found = (line for one in all_incidents for line in logs.matches(one.lines, wanted))
            unmatched = next((line for line in found if line not in trial.matched), None)
            trial.matched.update([unmatched] if unmatched else [])
        return trial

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


def _preceding(own: Sequence[Line], log: Sequence[Line]) -> list[Line]:
    earlier = log[: log.index(own[0])] if own else log
    exceptions = {line for found in logs.tracebacks(earlier) for line in found}
    plain = [line for line in earlier if line not in exceptions and not _SUMMARY.match(line.text)]
    return plain[-_PRECEDING_LINES:]


def _mark_first(incidents: Iterator[Incident]) -> bool:
    for incident in incidents:
        if not incident.is_awaited:
            incident.is_awaited = True
            return True
    return False
