"""The tools of `make conformance-coverage` and `make conformance-mutants`, without a firmware build."""

import asyncio
import shutil
import subprocess
from importlib import import_module
from itertools import count

import pytest
from tests.conftest import ROOT

SOURCE = """\
#include <stdio.h>

constexpr int bad_request = 400;
constexpr int twice(int n) { if (n) { return 2 * n; } return 0; }
int decide(int n) {
    const char *text = "if (n) {"; // if (n) {
    if (n < 0 ||
        n > 1'000) {
        return bad_request;
    }
    if (const int rest = n % 2) {
        return rest;
    }
    if (const char last = text[7]; last != '{') {
        return 7;
    }
    return twice(n);
}
int main() { printf("%d %d %d", decide(-2), decide(3), decide(4)); }
"""


@pytest.fixture
def measure(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "scripts")
    return lambda name: import_module(f"measure.{name}")


@pytest.mark.tier("slow")
@pytest.mark.skipif(not shutil.which("g++"), reason="needs g++")
def test_each_condition_is_counted_and_can_be_switched(measure, tmp_path):
    numbers = count()
    text, sites = measure("sites").instrument("a.cpp", SOURCE, lambda key: next(numbers))
    assert [(site.line, site.switch) for site in sites] == [(7, "0r"), (11, "1i"), (14, "2i")]
    assert text.count("\n") == SOURCE.count("\n")
    (tmp_path / "a.cpp").write_text(text)
    subprocess.run(["g++", "a.cpp", ROOT / "scripts/measure/sites.cpp"], cwd=tmp_path, check=True)
    counts = measure("sites").Counts(tmp_path / "counts")

    def run(mutants):
        variables = {"KUBE32_MUTANTS": mutants, "KUBE32_SITE_COUNTS": str(counts.path)}
        return subprocess.check_output([tmp_path / "a.out"], env=variables, text=True)

    assert run("") == "400 1 8"
    assert counts.take() == {0: (2, 1), 1: (1, 1), 2: (1, 0)}
    assert counts.take() == {}
    assert [run(mutants) for mutants in ("0r", "1i", "0r2i")] == ["-4 1 8", "400 6 0", "7 1 7"]


def test_added_coverage_follows_moved_lines_and_drops_edited_ones(measure):
    file = measure("lines").File
    now = file("new\na\nB\nc\nd", [1, 2, 3, 4, 5], [5], [1])
    now.add(file("a\nb\nc\nd", [1, 2, 3, 4], [1, 2, 3], [2]))
    assert (now.executed, now.outcomes) == ([2, 4, 5], [1, 2])
    assert list(measure("lines").summary({"a.cpp": now})) == ["a.cpp: 2 of 5: 1 3"]


def test_coverage_below_a_floor_fails_a_complete_run(measure, capsys):
    script = import_module("conformance_coverage")
    lines = list(range(100))
    paths = {part: f"{prefixes[-1]}a.cpp" for part, prefixes in measure("parts").PARTS.items()}
    files = {path: measure("lines").File("", lines, lines[:], []) for path in paths.values()}
    for part in ("mqtt", "usb-link"):
        files[paths[part]].executed = lines[: script.FLOORS[part]]
    assert script.report(files, is_complete=True) == 0
    for part in ("mqtt", "usb-link"):
        files[paths[part]].executed.pop()
    assert (script.report(files, is_complete=False), script.report(files, is_complete=True)) == (0, 1)
    assert "below the floor in mqtt, usb-link:" in capsys.readouterr().out


def test_every_prefix_of_a_part_names_source_files(measure):
    """Otherwise a renamed file would leave its part unnoticed."""
    source = ROOT / "firmware/src"
    paths = [path.relative_to(source).as_posix() for path in source.rglob("*.cpp")]
    for prefix in measure("parts").PREFIXES:
        assert any(path.startswith(prefix) for path in paths), prefix


async def test_only_a_repeated_report_of_a_sound_scenario_counts(measure):
    early, late, flaky, harmless, unreached = mutants = [
        measure("sites").Site(number, "a.cpp", number, "x", number == 4) for number in range(5)
    ]
    names = ["flaky", "first", "second", "broken", "third", "last"]
    reach = dict.fromkeys(range(5), (1, 0))
    traces = {name: measure("record").Trace(cost, reach, None) for cost, name in enumerate(names)}
    tried = []

    async def trial(active, scenarios, patience=1):
        for name in scenarios:
            await asyncio.sleep(0)
            tried.extend(active)
            fails = {"first": early in active, "last": late in active, "broken": True}
            if fails.get(name) or (name == "flaky" and flaky in active and patience == 1):
                return measure("trials").Report(name, "differs", list(active))
        return None

    search = measure("search").Search(mutants, traces, trial, print)
    await search.run(2)
    assert {mutant: found.scenario for mutant, found in search.reported.items()} == {
        early: "first",
        late: "last",
    }
    assert list(search.unusable) == ["broken"]
    assert harmless in tried and unreached not in tried
