"""Which exceptions, exits and mock calls the steps of a test account for."""

import pytest

from kube32.contract import text
from kube32.formats import yaml_io
from kube32.net.mock_log import Call
from kube32.testing import logs
from kube32.testing.incidents import Incidents, Period
from kube32.testing.steps.waits import mock as mock_calls

POD = "app"
TIME = "1970-01-01T00:01:40Z"
NOW, EARLIER = [Period(99, 101)], [Period(10, 20)]
TRACEBACK = ("Traceback (most recent call last):", '  File "main.py", line 7, in tick', "OSError: no reading")
SUMMARY = "[python] a handler failed: main.py:7: OSError: no reading (count 1, last 0 s ago)"
TRAP = ("[kube32] exit code 134: wasm trap: unreachable in k32_handle",)


def log(*texts):
    return logs.parse("".join(f"{TIME} {line}\n" for line in texts).encode())


@pytest.mark.parametrize(
    ("code", "message", "lines", "periods", "fails"),
    [
        (134, "", TRAP, {"failing_requests": NOW}, False),
        (134, "", TRAP, {"failing_requests": EARLIER}, True),
        (1, "", TRACEBACK, {"failing_requests": NOW}, True),
        (1, "", TRACEBACK, {"disruptions": NOW}, True),
        (0, "", (), {"disruptions": NOW}, False),
        (0, "", (), {"disruptions": EARLIER}, True),
        (137, text.statuses.lost(), (), {"disruptions": EARLIER}, False),
        (137, text.statuses.lost(), (), {}, True),
    ],
)
def test_a_step_accounts_only_for_the_exits_that_it_can_cause(code, message, lines, periods, fails):
    incidents = Incidents(**periods)
    incidents.add_exit(POD, "run", {"exitCode": code, "message": message, "finishedAt": TIME}, log(*lines))
    assert [one.exit_code for one in incidents.unexpected()] == [code] * fails


@pytest.mark.parametrize(("wanted", "count"), [("ding", 1), ("no reading", 0), ("line 7", 0)])
def test_a_log_wait_expects_only_the_exception_whose_line_it_matches(wanted, count):
    lines = log("ding", SUMMARY, *TRACEBACK)
    incidents = Incidents(matched={next(logs.matches(lines, wanted))})
    for _ in range(2):
        incidents.add_log(POD, lines)
    assert len(incidents.unexpected()) == count


def test_a_summary_stands_in_for_a_lost_traceback_and_satisfies_one_wait():
    incidents = Incidents()
    incidents.add_log(POD, log(SUMMARY))
    assert [one.details for one in incidents.unexpected()] == [SUMMARY]
    assert [incidents.expect_exception("OSError") for _ in range(2)] == [True, False]
    incidents.add_log(POD, log(SUMMARY, *TRACEBACK))
    assert incidents.unexpected() == []


def test_equal_lines_of_one_instant_are_distinct_and_a_text_may_span_lines():
    lines = log("a", "a", "b")
    assert len(set(logs.matches(lines, "a"))) == 2
    assert list(logs.matches(lines, "a\nb\n")) == [lines[1]]


@pytest.mark.parametrize(
    ("step", "matches"),
    [
        ("https://a.example/x", True),
        ("https://a.example/x?other", False),
        ("https://b.example/x", False),
        ("{url: https://a.example/x, method: post, contains: [wet, floor], headers: {Title: Leak}}", True),
        ("{url: https://a.example/x, method: GET}", False),
        ("{url: https://a.example/x, contains: [wet, roof]}", False),
        ("{url: https://a.example/x, headers: {Title: Fire}}", False),
    ],
)
def test_a_wait_for_a_mock_checks_each_field(step, matches):
    _, expected = mock_calls.read(yaml_io.compose(step))
    assert expected.matches(Call("POST", "https://a.example/x?q", {"title": "Leak"}, "wet floor")) == matches


@pytest.mark.parametrize(
    ("code", "lines", "is_deliberate"),
    [
        (0, (), True),
        (1, ("bye",), True),
        (1, (*TRACEBACK, "line 2"), False),
        (134, TRAP, False),
        (137, (), False),
    ],
)
def test_a_crash_is_not_a_deliberate_restart(code, lines, is_deliberate):
    incidents = Incidents()
    incidents.add_exit(POD, "run", {"exitCode": code, "finishedAt": TIME}, log(*lines))
    assert incidents.unexpected()[0].is_deliberate == is_deliberate
