"""A script of the suite as commands for k32core, and what to think of the answers."""

from collections import Counter
from dataclasses import dataclass, field
from typing import Any

from tests.contract.firmware import word

# Beginning of the suite's text of a trap -> the contract's.
_TRAPS = {
    "undefined element": "out of bounds table access",
    "uninitialized": "indirect call to an empty table entry",
    "indirect call type mismatch": "indirect call with the wrong function type",
}
_REFUSALS = {"assert_invalid", "assert_malformed"}
_NANS = {"f32": (0x7FC00000, 0x7FFFFFFF), "f64": (0x7FF8000000000000, 0x7FFFFFFFFFFFFFFF)}


@dataclass
class Verdict:
    """How many assertions held, what failed, and why others were not made."""

    held: Counter[str] = field(default_factory=Counter)
    skipped: Counter[str] = field(default_factory=Counter)
    failed: list[str] = field(default_factory=list)


@dataclass
class _Step:
    line: str
    command: dict[str, Any]


class Script:
    """One .wast file. `lines` go to k32core; `judge` takes its answers.

    A session has one module at a time. What speaks of another one than the last is skipped, by reason; so is
    what is left after a module that our feature set or our limits refuse, with the refusal as reason.
    """

    def __init__(self, commands: list[dict[str, Any]], options: str = "") -> None:
        self._options = options
        self._steps: list[_Step] = []
        self._skipped: Counter[str] = Counter()
        self._current: str | None = None
        self._touched = False
        for command in commands:
            self._add(command)

    @property
    def lines(self) -> list[str]:
        """One command for each answer."""
        return [step.line for step in self._steps]

    def _add(self, command: dict[str, Any]) -> None:
        kind = command["type"]
        if kind == "module":
            self._current = command.get("name")
            self._step(f"module {word(command['filename'])}{self._options}", command)
        elif "filename" in command:
            if command.get("module_type") == "text":
                self._skipped["the module is text"] += 1
            else:
                self._step(f"probe {word(command['filename'])}{self._options}", command)
        elif "action" in command:
            self._action(command)
        else:
            self._skipped[f"{kind} between modules"] += 1

    def _action(self, command: dict[str, Any]) -> None:
        action = command["action"]
        if action.get("module") not in (None, self._current):
            self._skipped["an action of an earlier module"] += 1
        elif any(
            value["type"] == "externref" for value in [*action.get("args", []), *command.get("expected", [])]
        ):
            self._skipped["uses externref"] += 1
        elif action["type"] == "get":
            self._step(f"get {word(action['field'])}", command)
        else:
            arguments = [_bits(value) for value in action["args"]]
            self._step(" ".join(["call", word(action["field"]), *arguments]), command)

    def _step(self, line: str, command: dict[str, Any]) -> None:
        self._steps.append(_Step(line, command))

    def judge(self, answers: list[str]) -> Verdict:
        """Compares each answer with what the suite expects."""
        verdict = Verdict(skipped=Counter(self._skipped))
        refusal: str | None = None
        for step, answer in zip(self._steps, answers, strict=True):
            kind = step.command["type"]
            if kind == "module":
                refusal, self._touched = (None if answer == "ok" else answer), False
                if refusal is not None:
                    verdict.skipped[_reason(refusal)] += 1
                    if not _is_ours(refusal):
                        verdict.failed.append(f"{step.command['line']}: {step.line}: {answer}")
                continue
            if kind == "action":
                continue
            if refusal is not None and "filename" not in step.command:
                verdict.skipped[_reason(refusal)] += 1
                continue
            if self._touched and "filename" not in step.command:
                verdict.skipped["a module that we refuse would have changed this one"] += 1
                continue
            self._compare(step, answer, verdict)
        return verdict

    def _compare(self, step: _Step, answer: str, verdict: Verdict) -> None:
        kind, command = step.command["type"], step.command
        if kind in _REFUSALS:
            good = answer.startswith("refused ")
        elif kind == "assert_unlinkable":
            good = answer != "ok"
        elif "filename" in command:
            if answer.startswith("refused ") and _is_ours(answer):
                verdict.skipped[_reason(answer)] += 1
                self._touched = True
                return
            good = answer.startswith("trap ") and answer[5:] == _trap(command["text"])
        elif kind == "assert_return":
            found = answer.split(" ")
            good = found[0] == "values" and _all_match(command["expected"], found[1:])
        else:
            good = answer == f"trap {_trap(command['text'])}"
        if good:
            verdict.held[kind] += 1
        else:
            wanted = command.get("expected", command.get("text"))
            verdict.failed.append(f"{command['line']}: {step.line}: {answer}, expected {wanted}")


def _is_ours(refusal: str) -> bool:
    """Whether a valid module is refused for what we do not offer, by our own words for it."""
    return any(
        text in refusal
        for text in (
            "only functions of env and WASI preview 1 can be imported",
            "which Kube32 does not support",
            "the memory limit",
        )
    )


def _reason(refusal: str) -> str:
    for text in ("imports memory", "imports table", "imports global"):
        if text in refusal:
            return f"the module {text[:7]} a {text[8:]}"
    if "only functions of env" in refusal:
        return "the module imports functions of other modules"
    if "the memory limit" in refusal:
        return "the module needs more memory than it may have"
    return f"the module {refusal.removeprefix('refused ')}"


def _trap(text: str) -> str:
    return next((ours for theirs, ours in _TRAPS.items() if text.startswith(theirs)), text)


def _bits(value: dict[str, Any]) -> str:
    """A value as a command has it."""
    kind, number = value["type"], value["value"]
    if kind == "funcref":
        return f"funcref:{number}"
    return f"{kind}:{int(number):0{8 if kind.endswith('32') else 16}x}"


def _all_match(expected: list[dict[str, Any]], found: list[str]) -> bool:
    return len(expected) == len(found) and all(map(_matches, expected, found))


def _matches(expected: dict[str, Any], found: str) -> bool:
    """Our arithmetic NaNs are canonical and positive, which both patterns of the suite allow."""
    kind, value = expected["type"], expected.get("value")
    if value == "nan:canonical":
        return found == f"{kind}:{_NANS[kind][0]:x}"
    if value == "nan:arithmetic":
        bits = int(found.split(":")[1], 16)
        return found.startswith(f"{kind}:") and bits & _NANS[kind][0] == _NANS[kind][0]
    if kind == "funcref" and value != "null":
        return found.startswith("funcref:") and found != "funcref:null"
    return _bits(expected) == found
