"""Finds the differences between the observations of two clusters, and which of them are accepted."""

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from itertools import takewhile
from operator import eq
from pathlib import Path
from typing import Any

from kube32.formats import yaml_io

ACCEPTED = Path(__file__).parent / "data" / "accepted.yaml"
_ABSENT = "<absent>"
_WORD = re.compile(r"([\w-]+(?:\.[\w-]+)*)")
_SHOWN_CHARS = 400


@dataclass(frozen=True, slots=True)
class Difference:
    """`path` leads to the value within the observation of `step`. The values are JSON."""

    step: str
    path: str
    tested: str
    reference: str

    def __str__(self) -> str:
        alike = sum(takewhile(bool, map(eq, self.tested, self.reference)))
        start = max(0, alike - _SHOWN_CHARS // 2)
        tested, reference = _excerpt(self.tested, start), _excerpt(self.reference, start)
        where = f"{self.step}: {self.path}" if self.path else self.step
        return f"{where}\n  tested:    {tested}\n  reference: {reference}"


def _excerpt(text: str, start: int) -> str:
    end = start + _SHOWN_CHARS
    return "..." * (start > 0) + text[start:end] + "..." * (len(text) > end)


def differences(step: str, tested: Any, reference: Any, nodes: Mapping[str, str]) -> Iterator[Difference]:
    """`nodes` maps each tested node to the reference's node with the same role."""

    def walk(path: str, left: Any, right: Any) -> Iterator[Difference]:
        if isinstance(left, dict) and isinstance(right, dict):
            if not path and left.get("code") != right.get("code"):  # the rest of the response follows from it
                yield Difference(step, ".code", _outcome(left), _outcome(right))
                return
            for key in sorted(left.keys() | right.keys()):
                yield from walk(f"{path}.{key}", left.get(key, _ABSENT), right.get(key, _ABSENT))
        elif isinstance(left, list) and isinstance(right, list) and len(left) == len(right):
            for index, pair in enumerate(zip(left, right, strict=True)):
                yield from walk(f"{path}[{index}]", *pair)
        elif not _same(left, right, nodes):
            yield Difference(step, path, json.dumps(left, default=repr), json.dumps(right, default=repr))

    return walk("", tested, reference)


def _outcome(response: Mapping[str, Any]) -> str:
    body = response.get("body")
    return (
        f"{response.get('code')} {json.dumps(body.get('message', body) if isinstance(body, dict) else body)}"
    )


def _same(left: Any, right: Any, nodes: Mapping[str, str]) -> bool:
    if type(left) is not type(right):
        return False
    if left == right or not isinstance(left, str):
        return bool(left == right)
    # Word by word, because a node's name may also be an ordinary word of the message.
    ours, theirs = _WORD.split(left), _WORD.split(right)
    return len(ours) == len(theirs) and all(b in (a, nodes.get(a)) for a, b in zip(ours, theirs, strict=True))


@cache
def accepted_rules() -> list[dict[str, str]]:
    """The entries of accepted.yaml."""
    rules: list[dict[str, str]] = yaml_io.load(ACCEPTED.read_text(encoding="utf-8"))
    return rules


def accepted_reason(scenario: str, difference: Difference) -> str:
    """Why the firmware (tested) may differ from the simulator (reference) in this way; "" if it may not."""
    facts = {
        "scenario": scenario,
        "step": difference.step,
        "path": difference.path,
        "firmware": difference.tested,
        "simulator": difference.reference,
    }
    for rule in accepted_rules():
        if all(re.search(pattern, facts[key]) for key, pattern in rule.items() if key != "reason"):
            return rule["reason"]
    return ""
