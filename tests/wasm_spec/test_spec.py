"""All assertions of our feature set hold on the interpreter; each that was not made has a reason in
build/wasm-spec/skipped.json.
"""

import json
from collections import Counter
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest

from tests.contract.firmware import emulated, script
from tests.wasm_spec import suite
from tests.wasm_spec.judge import Script, Verdict

NAMES = suite.names()
pytestmark = suite.skips()


@cache
def judged(name: str) -> Verdict:
    """The verdict on one script, natively."""
    todo = Script(suite.commands(name))
    with TemporaryDirectory() as place:
        return todo.judge(script(todo.lines, Path(place)))


@pytest.mark.parametrize("name", NAMES or ["none"])
def test_the_assertions_of_our_feature_set_hold(name: str) -> None:
    assert judged(name).failed == []


def test_nearly_all_of_the_suite_is_in_our_feature_set() -> None:
    held: Counter[str] = Counter()
    skipped: dict[str, dict[str, int]] = {}
    for name in NAMES:
        held.update(judged(name).held)
        for reason, count in judged(name).skipped.items():
            skipped.setdefault(reason, {})[name] = count
    facts: dict[str, Any] = {
        "held": dict(held),
        "skipped": {
            reason: {"count": sum(files.values()), "files": files} for reason, files in skipped.items()
        },
    }
    (suite.CONVERTED / "skipped.json").write_text(json.dumps(facts, indent=1), encoding="utf-8")
    for reason, entry in sorted(facts["skipped"].items(), key=lambda item: -item[1]["count"]):
        print(f"{entry['count']:5} {reason}")
    assert held["assert_return"] >= 20_000
    assert sum(held.values()) >= 24_000


def test_the_emulated_xtensa_gives_the_same_answers(tmp_path: Path) -> None:
    """The whole suite, with the memory that a board may have."""
    different: list[str] = []
    count = 0
    for name in NAMES:
        lines = Script(suite.commands(name), " memory=4194304").lines
        natively = script(lines, tmp_path)
        done = emulated("script", tmp_path / "script.txt")
        answers = done.stdout.decode().splitlines()
        assert len(answers) == len(lines), f"{name}: ended after {len(answers)} commands: {done.stderr!r}"
        count += len(lines)
        different += [
            f"{name}: {line}: {there}, natively {here}"
            for line, here, there in zip(lines, natively, answers, strict=True)
            if here != there
        ]
    assert different == []
    assert count >= 24_000
