"""The work of `check` grows linearly with a file's size. A file over its limit is never parsed."""

import ast
import difflib
import sys
import time

import pytest
import yaml
from tests.support.checking import findings, write

from kube32.formats.spelling import nearest

LAMP = "devices:\n  lamp: {driver: switch, pins: {pin: 4}}\n"
DRIVER = "from kube32 import driver\n@driver.readings(v='V')\ndef read():\n    return {'v': 1}\n"
POD = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {containers: [{name: a}]}\n"


def lines(count, line):
    return "".join(line.replace("#", str(number)) + "\n" for number in range(count))


SHAPES = {
    "pins": lambda n: {"devices.yaml": "devices:\n a:\n  driver: switch\n  pins:\n" + lines(n, "   k#: x")},
    "settings": lambda n: {
        "devices.yaml": "devices:\n a:\n  driver: flag\n  config:\n" + lines(n, "   k#: 1")
    },
    "unused settings": lambda n: {
        "d.py": DRIVER,
        "devices.yaml": "devices:\n a:\n  driver: d.py\n  config:\n" + lines(n, "   k#: 1"),
    },
    "nodes": lambda n: {
        "devices.yaml": "devices:\n" + lines(n // 10, "  d#: {driver: flag, nodeName: n#}"),
        "test.yaml": "steps: [sleep: 1s]",
    },
    "displays": lambda n: {
        "devices.yaml": "devices:\n" + lines(n // 5, "  d#: {driver: ssd1306, nodeName: n#}")
    },
    "fields": lambda n: {"main.py": "", "pod.yaml": POD + lines(n, "field#: 1")},
    "names": lambda n: {"main.py": lines(n // 2, "name_# = nam_#")},
}


def lines_run(folder):
    """The lines of Python that `check` runs. Unlike a time, their number does not depend on the computer's load."""
    count, earlier = 0, sys.gettrace()

    def note(*_):
        nonlocal count
        count += 1
        return note

    sys.settrace(note)
    try:
        findings(folder)
    finally:
        sys.settrace(earlier)
    return count


@pytest.mark.tier("medium")
@pytest.mark.parametrize("shape", SHAPES)
def test_each_part_of_a_file_adds_the_same_work(tmp_path, shape):
    findings(write(tmp_path / "first", SHAPES[shape](10)))  # fills the caches
    small, middle, large = (lines_run(write(tmp_path / f"n{n}", SHAPES[shape](n))) for n in (100, 200, 400))
    assert large - middle < 2.15 * (middle - small)  # 2 if it is linear, and 4 if it is quadratic


@pytest.mark.parametrize(
    "files",
    [
        {"devices.yaml": "logo: " + "ab" * 120_000},
        {"devices.yaml": "]" + "driver: " * 30_000},
        {"devices.yaml": "]driver:" + " " * 240_000},
        {"devices.yaml": LAMP, "rules.yaml": "logo: " + "ab" * 16_000},
    ],
    ids=["word", "keys", "spaces", "rules"],
)
def test_no_regular_expression_starts_again_at_each_character(tmp_path, files):
    """Such work is not in lines of Python. Each case takes milliseconds, and from 8 s to minutes if it is quadratic."""
    folder = write(tmp_path / "app", files)
    start = time.process_time()
    assert findings(folder)
    assert time.process_time() - start < 4


def test_a_suggestion_compares_few_words_of_a_long_list(monkeypatch):
    compared, compare = [], difflib.get_close_matches
    monkeypatch.setattr(
        difflib, "get_close_matches", lambda *given: compared.extend(given[1]) or compare(*given)
    )
    known = [*(f"device-{number}" for number in range(1000)), "greenhouse", "thermostat"]
    assert [nearest(word, known) for word in ("greenhuose", "hermostat")] == ["greenhouse", "thermostat"]
    assert len(compared) <= 80


def test_a_time_zone_is_compared_with_all_others(tmp_path):
    (found,) = findings(write(tmp_path / "app", {"devices.yaml": LAMP + "timezone: Europa/Wien"}))
    assert found["message"].endswith("did you mean 'Europe/Vienna'?")


@pytest.mark.parametrize(
    ("name", "limit"),
    [
        ("devices.yaml", 256 << 10),
        ("rules.yaml", 32 << 10),
        ("secrets.yaml", 16 << 10),
        ("test.yaml", 1 << 20),
        ("pod.yaml", 16 << 20),
        ("main.py", 2 << 20),
    ],
)
def test_a_file_over_its_limit_is_refused_before_anything_parses_it(tmp_path, monkeypatch, name, limit):
    parsed = []
    for module in (yaml, ast):
        parse = module.parse
        monkeypatch.setattr(
            module,
            "parse",
            lambda text, *more, parse=parse, **named: parsed.append(text) or parse(text, *more, **named),
        )
    files = {"devices.yaml": LAMP, "main.py": "pass"} | {name: "too_large: 1\n#".ljust(limit + 1, "#")}
    found = findings(write(tmp_path / "app", files))
    assert [each["message"] for each in found] == [f"the file exceeds the limit of {limit} bytes"]
    assert parsed and not any(str(text).startswith("too_large") for text in parsed)
