"""What --coverage refuses, and the tracefile that it writes."""

from collections import Counter
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.support.checking import write

from kube32.cli.command import app
from kube32.testing.coverage.report import FileCounts, Report

STEPS = "steps:\n- sleep: 1s\n"


def refusal(folder, *options):
    done = CliRunner().invoke(app, ["test", str(folder), *map(str, options)])
    assert done.exit_code == 2
    return done.output


@pytest.mark.parametrize(
    ("files", "cause"),
    [
        (
            {"devices.yaml": "devices:\n  lamp: {driver: switch, pins: {pin: 15}}\n"},
            "it has no program and no driver in Python",
        ),
        ({"main.zig": ""}, "its program is in Zig"),
        ({"Cargo.toml": ""}, "its program is in Rust"),
        ({"devices.yaml": "build: {module: app.wasm}\n"}, "its own build command or is prebuilt"),
    ],
)
def test_a_project_without_countable_code_is_refused(tmp_path, files, cause):
    write(tmp_path, files | {"test.yaml": STEPS})
    assert cause in refusal(tmp_path, "--coverage", tmp_path / "lcov.info")


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--no-simulator", "--board", "devkit"], "omit --no-simulator"),
        (["--profile"], "either --coverage or --profile"),
    ],
)
def test_options_that_contradict_coverage_are_refused(tmp_path, options, message):
    assert message in refusal(tmp_path, "--coverage", tmp_path / "lcov.info", *options)


def test_a_test_file_that_is_given_as_the_target_is_not_overwritten(tmp_path):
    write(tmp_path, {"main.py": "", "test.yaml": STEPS})
    assert "is not an LCOV file" in refusal(tmp_path, "--coverage", tmp_path / "test.yaml")
    assert (tmp_path / "test.yaml").read_text() == STEPS


def test_a_target_that_cannot_be_written_is_refused_before_the_tests(tmp_path):
    assert "cannot write the coverage to" in refusal(tmp_path, "--coverage", tmp_path)


def test_reports_add_up_and_keep_their_missed_lines(tmp_path):
    source = Path("/project/main.c")
    report = Report()
    for count in (0, 2, 3):
        report.add(
            Report({source: FileCounts(Counter({4: 0, 2: count}), Counter({(2, "f"): count, (4, "g"): 0}))})
        )
    report.write(tmp_path / "lcov.info")
    assert (tmp_path / "lcov.info").read_text().split() == [
        *("TN:", f"SF:{source}", "FN:2,f", "FN:4,g", "FNDA:5,f", "FNDA:0,g", "FNF:2", "FNH:1"),
        *("DA:2,5", "DA:4,0", "LF:2", "LH:1", "end_of_record"),
    ]
