"""The reader of test.yaml, and the comparison of screenshots."""

import re
from datetime import UTC, datetime
from xml.etree import ElementTree
from zoneinfo import ZoneInfo

import pytest
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.console.errors import UserError
from kube32.model.hardware.screen import Screen
from kube32.testing import plan, screenshots, step_checks
from kube32.testing.action import Facts


def read(folder, text):
    (folder / "test.yaml").write_text(text)
    return plan.read(folder / "test.yaml")


@pytest.mark.parametrize(
    ("step", "line", "cause"),
    [
        ("reqest: /", 3, "unknown step 'reqest'; did you mean 'request'?"),
        ("reboot", 3, "unknown step 'reboot'"),
        ("devine: 1h", 3, "did you mean 'device'?"),
        ("hibernate: 1h", 3, "he steps are request, "),
        ("advance: 40", 3, "advance must be a duration from 1ms to 366d"),
        ("advance: 367d", 3, "advance must be a duration from 1ms to 366d"),
        ("advance: 2days", 3, "advance must be a duration"),
        ("advance: 1h\nunmocked: call", 4, "a real host does not follow the clock"),
        ("advance: 1h\nsetup: [{advance: 1s}]", 4, "setup runs before the pod starts"),
        ("stays: {pin: 4=low}", 3, "stays needs one condition and a duration"),
        ("stays: {pin: 4=low, reading: a.on == true, for: 1s}", 3, "stays needs one condition"),
        ("stays: {pin: {15: low}, for: 1s}", 3, "write the pin's condition as 15=low"),
        ("stays: {text: hi, for: 1s}", 3, "unknown field 'text' in stays"),
        ("stays: {pin: 4=101%, for: 1s}", 3, "or a duty such as PIN=27%"),
        ("stays: {reading: pump, for: 1s}", 3, "reading must be a comparison"),
        ("request:\n      path: /\n      expect: hi", 5, "unknown field 'expect' in request"),
        ("request: /\n    contains: hi", 4, "unexpected field 'contains': indent it below request"),
        ("request: {path: /, path: /a}", 3, "duplicate field 'path'"),
        ("request: {contains: Hello, world}", 3, "unexpected 'world'; inside braces, quote"),
        ("request: /../../secrets", 3, 'path must start with "/"'),
        ("request: {status: ok}", 3, "status must be a whole number from 200 to 599"),
        ("request: {eventually: 5}", 3, "eventually must be true or false"),
        ("request: {headers: {Authorization: x}}", 3, "only the headers Content-Type and"),
        ("migrate: desk", 3, "migrate takes no value"),
        ("type: # 1", 3, "type needs a value"),
        ("type: é", 3, "the keyboard has no key for 'é'"),
        ("press: [Up, Home]", 3, "'Home' is not a key"),
        ("press: Meta+a", 3, "'Meta+a' is not a key"),
        ("pin: {0: on}", 3, "pin must map GPIO numbers to low, high or open"),
        ("set: {bme688: {temperature_c: '21,5'}}", 3, "temperature_c: '21,5' is not a number"),
        ("plug: missing.yaml", 3, "missing.yaml: No such file"),
        ("wait: {text: a, led: ff0000}", 3, "wait takes one condition"),
        ("wait: {led: red}", 3, "'red' is not a color"),
        ("screenshot: ../a.png", 3, "screenshot needs a name without a folder"),
        ("screenshot: {name: a.png, matches: test.yaml}", 3, "is not a screenshot"),
        ("screenshot: a.png\n  - screenshot: a.png", 4, "an earlier screenshot is also named a.png"),
        ("sleep: 2", 3, "sleep must be a duration"),
        ("clock: 25:00", 3, "clock must be a time such as"),
        ("clock: 1999-01-01 06:00", 3, "the year must be from"),
        ("mock: {url: http://lamp/}", 3, "mock needs the url of an outside host"),
        ("mock: {url: 'http://a.example:x/'}", 3, "mock needs the url of an outside host"),
        ("mock: {url: https://a.example, file: none.json}", 3, "none.json: No such file"),
        ("mock: {url: https://a.example, headers: {a b: c}}", 3, "is not the name of a header"),
        ('mock: {url: https://a.example, headers: {A: "b\\r\\nC: d"}}', 3, "A must be one line"),
        ("mock: {url: https://a.example, headers: {content-length: 1}}", 3, "the node controls it"),
        (f"mock: {{url: https://a.example, headers: {{A: {'b' * 4096}}}}}", 3, "at most 4096 bytes"),
        ('mock: {url: https://a.example, reason: "a\\nb"}', 3, "reason must be one line"),
        ("device: valve", 3, "device takes a name and an action"),
        ("device: valve on for ever", 3, "device takes a name and an action"),
        ("wait: {reading: air.temperature_c}", 3, "reading must be a comparison"),
        ("wait: {reading: air.temperature_c > warm}", 3, "> needs a number"),
        ("pulse: {pin: 4, width: 1s}", 3, '"width" must be shorter than "every"'),
        ("start-control-plane", 3, "needs stop-control-plane before it"),
        ("stop-control-plane\n  - power-cut", 4, "power-cut needs start-control-plane before it"),
        ("restart\nstep: []", 4, "unknown field 'step' in test.yaml"),
        ("restart\nsetup: [{type: a}]", 4, "setup runs before the pod starts"),
        ("restart\ntimeout: 0", 4, "timeout must be a number"),
        ("restart\n\t- migrate", 4, ""),
    ],
)
def test_an_error_names_its_file_and_line(tmp_path, step, line, cause):
    with pytest.raises(UserError, match=rf"test\.yaml:{line}: .*{re.escape(cause)}"):
        steps = read(tmp_path, f"steps:\n  - migrate\n  - {step}\n")
        raise next(step_checks.problems(steps, Facts({}, has_code=True, has_rules=False)))


@pytest.mark.parametrize("text", ["", "steps: []", "timeout: 5", "- migrate"])
def test_a_file_without_steps_is_refused(tmp_path, text):
    with pytest.raises(UserError, match=r"test\.yaml:1: .*steps"):
        read(tmp_path, text)


def test_text_stays_as_it_is_written(tmp_path):
    request, wait = read(
        tmp_path, "steps: [{request: {contains: [1.50, 007, no]}}, {wait: {text: null}}]"
    ).steps
    assert (request.action.contains, wait.action.value) == (("1.50", "007", "no"), "null")


def test_an_invalid_file_is_an_error_in_the_junit_report(tmp_path):
    (tmp_path / "test.yaml").write_text("steps: [jump]")
    report = tmp_path / "build/test/report.xml"
    done = CliRunner().invoke(app, ["test", str(tmp_path), "--junit", str(report)])
    assert done.exit_code == 2
    assert "test.yaml:1: unknown step" in ElementTree.parse(report).find(".//error").get("message")


def test_screenshots_are_compared_by_their_pixels():
    screen = Screen(240, 135)
    black = screenshots.pixels_of(screen.png())
    screen.fill(238, 132, 9, 9, 1)
    assert screenshots.difference(black, screenshots.pixels_of(screen.png())) == "6 pixels differ"
    assert screenshots.difference(black, screenshots.pixels_of(screen.png(2))) == "the sizes differ"


@pytest.mark.parametrize(
    ("condition", "value", "holds"),
    [
        ("== 21.5", 21.54, True),
        ("== 21.50", 21.54, False),
        ("> 21.5", 21.54, True),
        ("!= 0", 0, False),
        ("== true", True, True),
        ("== true", 1, False),
        ("== 1", True, False),
        ("> 0", None, False),
        ('== "0042"', "0042", True),
        ("== null", None, True),
    ],
)
def test_a_reading_is_compared_as_it_is_written(tmp_path, condition, value, holds):
    (step,) = read(tmp_path, f"steps:\n- wait:\n    reading: a.b {condition}").steps
    assert step.action.condition.holds({"b": value}) == holds
    assert not step.action.condition.holds({"c": value})


@pytest.mark.parametrize(
    ("written", "utc"),
    [
        ("06:00", "2027-01-02 05:00:00"),  # it is already past midnight in Berlin
        ("2027-06-02 05:59:58", "2027-06-02 03:59:58"),
        ("2027-06-02T05:59-04:00", "2027-06-02 09:59:00"),
        ("unset", "1970-01-01 00:00:00"),
    ],
)
def test_the_clock_is_set_in_the_zone_of_the_rules(tmp_path, written, utc):
    (step,) = read(tmp_path, f"steps:\n- clock: {written}").steps
    now = datetime(2027, 1, 1, 23, 30, tzinfo=UTC).timestamp()
    assert str(
        datetime.fromtimestamp(step.action.clock.unix_s(now, ZoneInfo("Europe/Berlin")), UTC)
    ).startswith(utc)


@pytest.mark.parametrize(
    ("step", "cause"),
    [
        ("click: lwan", "unknown Device; the project has lawn, "),
        ("click: lawn", "click needs a GPIO number, or a Device with the driver button"),
        ("wait: {reading: lawn.onn == true}", "lawn has no reading 'onn'; did you mean 'on'?"),
        ("stays: {reading: lawn.level < 5, for: 1h}", "lawn has no reading 'level'; choose from on"),
        ("migrate", "this step needs a project with source code"),
    ],
)
def test_a_step_that_cannot_apply_is_refused_before_a_cluster_starts(tmp_path, step, cause):
    assert CliRunner().invoke(app, ["new", str(tmp_path), "--template", "sprinkler"]).exit_code == 0
    (tmp_path / "test.yaml").write_text(f"steps:\n- {step}")
    done = CliRunner().invoke(app, ["test", str(tmp_path), "--control-plane", "devkit"])
    assert done.exit_code == 2 and "test.yaml:2: " in done.output and cause in done.output
