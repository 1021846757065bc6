"""A project's several test files, the names of their results, their default board, and the newer fields."""

import re
from datetime import UTC

import pytest
from tests.support.checking import write

from kube32.console.errors import UserError
from kube32.contract import paths
from kube32.testing import plan, step_checks, suite
from kube32.testing.action import Facts
from kube32.testing.boards import default_board
from kube32.testing.reporting import Reporter
from kube32.testing.steps import clock

DEVICES = "devices: {valve: {driver: switch, pins: {pin: 15}}}"
VALVE = {"metadata": {"name": "valve"}, "spec": {"driver": "switch"}}
STEPS = "steps: [restart]"


def read(folder, text):
    return plan.read(write(folder, {"test.yaml": text}) / "test.yaml")


@pytest.fixture
def project(tmp_path):
    others = {"tests/part.yaml": "address: 0x44", "tests/unit.c": "", "tests/.draft.yaml": STEPS}
    tests = {"test.yaml": STEPS, "tests/hot.yaml": STEPS, "tests/cold.yml": "stpes: []\nsetup: []"}
    return write(tmp_path, {"devices.yaml": DEVICES, **tests, **others})


@pytest.mark.parametrize(
    ("given", "names"),
    [
        ([""], ["test.yaml", "tests/cold.yml", "tests/hot.yaml"]),
        (["tests"], ["tests/cold.yml", "tests/hot.yaml"]),
        (["tests/hot.yaml", "test.yaml", "tests/hot.yaml"], ["tests/hot.yaml", "test.yaml"]),
    ],
)
def test_the_files_of_a_project_are_found(project, given, names):
    found = suite.find([project / path for path in given], None)
    assert [test.name for test in found] == names
    assert {test.project for test in found} == {project}
    assert len({test.files_of("simulator").log for test in found}) == len(names)


def test_a_file_is_found_from_within_its_folder(project, monkeypatch):
    monkeypatch.chdir(project / "tests")
    (test,) = suite.find([project.with_segments("hot.yaml")], None)
    assert (test.project.resolve(), test.name) == (project, "tests/hot.yaml")


def test_a_missing_file_and_a_second_project_are_named(project):
    (missing,) = suite.find([project / "tests/warm.yaml"], None)
    with pytest.raises(UserError, match=r"warm\.yaml does not exist"):
        plan.read(missing.path)
    with pytest.raises(UserError, match="different projects"):
        suite.find([project, write(project / "other", {"test.yaml": STEPS})], None)


def test_a_project_in_the_folder_tests_is_its_own(project):
    write(project, {"tests/devices.yaml": DEVICES})
    assert suite.of_project(project) == [project / "test.yaml"]


def test_a_result_keeps_its_name_when_a_line_is_inserted(tmp_path):
    def names(text):
        steps = read(tmp_path, text).steps
        reporter = Reporter(suite.TestFile(tmp_path / "test.yaml"), steps, [])
        return [reporter.new("simulator", step).name for step in steps]

    before = names("steps:\n- restart\n- restart")
    assert before == ["simulator/test.yaml restart", "simulator/test.yaml restart (2)"]
    assert names("# a comment\nsteps:\n- migrate\n- restart\n- restart")[1:] == before


@pytest.mark.parametrize(
    ("capabilities", "board"),
    [("", "devkit"), ("LED", "devkit"), ("DISPLAY", "cardputer"), ("KEYBOARD", "cardputer")],
)
def test_only_a_program_with_a_screen_or_keys_gets_a_cardputer(tmp_path, capabilities, board):
    container = f"{{name: app, image: app, securityContext: {{capabilities: {{add: [{capabilities}]}}}}}}"
    pod = f"apiVersion: v1\nkind: Pod\nmetadata: {{name: app}}\nspec: {{containers: [{container}]}}"
    assert default_board(write(tmp_path, {"main.c": "", "pod.yaml": pod})) == board


@pytest.mark.parametrize(
    "text",
    [
        "steps: [wait: {pin: 15=high, within: 2d}]",
        "steps: [power-cut: 2h]",
        "steps: [restart]\nnever: [log: fault]",
    ],
)
def test_a_deadline_an_outage_and_never_need_virtual_time(tmp_path, text):
    assert read(tmp_path, text).has_virtual_time


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("steps: [wait: {within: 1h}]", "wait needs a condition beside within"),
        ("steps: [wait: {log: a, within: 400d}]", "within must be a duration from 1ms to 366d"),
        ("steps: [power-cut: long]", "the length of a power-cut must be a duration"),
        ("steps: [restart: 2h]", "restart takes no value"),
        ("steps: [clock: -2]", "a shift such as -2m"),
        ("steps: [set: {air: {c: {from: 0, to: 9}}}]", "c takes one value; for a ramp"),
        ("steps: [mock: {url: 'http://a.example', unreachable: true, status: 500}]", "so omit status"),
        ("steps: [restart]\nnever: [for: 1h]", "needs pins and readings, or only a log text"),
        ("steps: [restart]\nnever: [{log: a, pin: 1=low}]", "needs pins and readings, or only a log text"),
        ("steps: [restart]\nnever: [pin: 15]", "is not PIN=0 or PIN=1"),
    ],
)
def test_a_mistake_in_a_field_is_named_with_its_line(tmp_path, text, problem):
    with pytest.raises(UserError, match=rf"test\.yaml:{text.count(chr(10)) + 1}: .*{re.escape(problem)}"):
        read(tmp_path, text)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("steps: [restart]\nnever: [reading: pump.on == true]", "unknown Device"),
        ("steps: [restart]\nnever: [reading: valve.on == 1]", "on is true or false, and never 1"),
        ("steps: [set: {air: {c: 1}}]\nnever: [pin: 15=high]", "the test ends before a sensor has read this"),
        (
            "steps: [pulse: {pin: 4, wait: false}, stays: {pin: 4=high, for: 1s}]",
            "a pulse step drives this input",
        ),
    ],
)
def test_a_condition_that_a_test_could_not_follow_is_refused(tmp_path, text, problem):
    (error,) = step_checks.problems(
        read(tmp_path, text), Facts({"valve": VALVE}, has_code=True, has_rules=False)
    )
    assert problem in str(error)


@pytest.mark.parametrize(
    ("written", "is_refused"),
    [("05:59", True), ("06:01:59", True), ("06:02:00", False), ("05:56:59", False), ("-3m", False)],
)
def test_a_clock_step_that_the_rules_would_take_for_a_correction_is_refused(tmp_path, written, is_refused):
    now_s = 20_000 * 86_400 + 6 * 3600 + 150
    (step,) = read(tmp_path, f"steps: [clock: '{written}']").steps
    if is_refused:
        with pytest.raises(UserError, match="do not repeat those times"):
            clock.check(step.action.clock, now_s, UTC)
    else:
        clock.check(step.action.clock, now_s, UTC)


def test_the_runner_knows_the_greatest_correction_of_the_rules():
    source = (paths.ROOT / "firmware/modules/rules/clock.h").read_text()
    assert f"MAX_STEP_MINUTES = {clock.CORRECTION_MINUTES}," in source
