"""The reader of test.yaml, and the comparison of screenshots."""

import re
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.cli.errors import CliError
from kube32.cli.testing import plan, screenshots
from kube32.formats.hardware.screen import Screen


def read(folder, text):
    (folder / "test.yaml").write_text(text)
    return plan.read(folder / "test.yaml")


@pytest.mark.parametrize(
    ("step", "line", "cause"),
    [
        ("reqest: /", 3, "unknown step 'reqest'; the steps are request, "),
        ("reboot", 3, "unknown step 'reboot'"),
        ("request:\n      path: /\n      expect: hi", 5, "unknown field 'expect' in request"),
        ("request: /\n    contains: hi", 4, "unexpected field 'contains': indent it below request"),
        ("request: {path: /, path: /a}", 3, "duplicate field 'path'"),
        ("request: {contains: Hello, world}", 3, "unknown field 'world'"),
        ("request: /../../secrets", 3, 'path must start with "/"'),
        ("request: {status: ok}", 3, "status must be a number from 200 to 599"),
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
        ("restart\nstep: []", 4, "unknown field 'step' in test.yaml"),
        ("restart\nsetup: [{type: a}]", 4, "setup runs before the pod starts"),
        ("restart\ntimeout: 0", 4, "timeout must be a number"),
        ("restart\n\t- migrate", 4, ""),
    ],
)
def test_an_error_names_its_file_and_line(tmp_path, step, line, cause):
    with pytest.raises(CliError, match=rf"test\.yaml:{line}: .*{re.escape(cause)}"):
        read(tmp_path, f"steps:\n  - migrate\n  - {step}\n")


@pytest.mark.parametrize("text", ["", "steps: []", "timeout: 5", "- migrate"])
def test_a_file_without_steps_is_refused(tmp_path, text):
    with pytest.raises(CliError, match=r"test\.yaml:1: .*steps"):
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
