"""Normalization and comparison hide what differs between any two clusters, and nothing else."""

from uuid import UUID
from xml.etree import ElementTree

import pytest

from kube32.conformance import report
from kube32.conformance.compare import Difference, accepted_reason, differences
from kube32.conformance.normalize import Normalizer, without_numbers
from kube32.conformance.runner import Result, compare_sessions
from kube32.conformance.samples import SAMPLES, variations
from kube32.conformance.scenario import all_scenarios
from kube32.conformance.scenarios.kubectl import DOCUMENTED
from kube32.conformance.session import DATA, Response, Session, Settings, manifest
from kube32.conformance.side import Side
from kube32.contract import RESOURCES, STORED, paths

A, B, C = (str(UUID(int=number)) for number in range(3))


def differing(tested, reference):
    left, right = Normalizer("run-1")(tested), Normalizer("run-1")(reference)
    return [found.path for found in differences("step", left, right, {"board": "sim"})]


@pytest.mark.parametrize(
    ("tested", "reference"),
    [
        ({"uid": A, "owner": A}, {"owner": B, "uid": B}),
        (
            {"name": "a-x1", "generateName": "a-", "z": "pod a-x1"},
            {"name": "a-y2", "generateName": "a-", "z": "pod a-y2"},
        ),
        ({"resourceVersion": "1", "nodePort": 30001}, {"resourceVersion": "9", "nodePort": 30002}),
        ("10.0.0.1 at 2026-01-01T00:00:00Z", "10.0.0.2 at 2027-01-01T00:00:01Z"),
        (
            {"managedFields": [{"manager": "a"}, {"manager": "b"}]},
            {"managedFields": [{"manager": "b"}, {"manager": "a"}]},
        ),
        ("node board is a board.", "node sim is a board."),
        (
            {"conditions": [{"type": "Ready"}, {"type": "kube32.io/NativeCode", "reason": "Compiling"}]},
            {"conditions": [{"type": "Ready"}]},
        ),
    ],
)
def test_incidental_values_are_alike(tested, reference):
    assert differing(tested, reference) == []


@pytest.mark.parametrize(
    ("tested", "reference", "path"),
    [
        ({"owner": A, "uid": A}, {"owner": B, "uid": C}, ".uid"),
        ({"resourceVersion": "1"}, {"resourceVersion": 1}, ".resourceVersion"),
        ({"a": None}, {}, ".a"),
        ([True], [1], "[0]"),
        ([1], [1, 1], ""),
        ({"conditions": [{"type": "kube32.io/Other"}]}, {"conditions": []}, ".conditions"),
        ("2001-02-03T04:05:06Z", "2001-02-03T03:05:06Z", ""),
        ("node board", "node other", ""),
        ({"code": 200, "body": "a"}, {"code": 404, "body": "b"}, ".code"),
    ],
)
def test_other_values_differ(tested, reference, path):
    assert differing(tested, reference) == [path]


def test_numbers_in_names_are_kept():
    assert (
        without_numbers("k32_init on node-2 took 1.5 s, 7 bytes") == "k32_init on node-2 took <n>, <n> bytes"
    )


@pytest.mark.parametrize("age", ["3s", "2m39s", "12m", "3h5m"])
def test_a_checkpoint_of_any_age_gives_the_same_message(age):
    assert without_numbers(f"from checkpoint copy, {age} old") == "from checkpoint copy, <n> old"


def test_an_accepted_difference_covers_only_the_listed_response():
    assert "YAML" in accepted_reason("api/optional-features", Difference("YAML request", "", "415", "201"))
    assert not accepted_reason("api/optional-features", Difference("YAML request", "", "500", "201"))
    assert not accepted_reason("api/bodies", Difference("YAML request", "", "415", "201"))


def test_a_response_cannot_break_the_report_or_control_the_terminal():
    result = Result("a/b", problems=["<&\x00\x1b[2J\ud800"])
    assert ElementTree.fromstring(report.junit([result])).find(".//failure").text == r"<&\x00\x1b[2J\ud800"
    assert "\x1b" not in report.verdict(result)


def test_variations_depend_only_on_the_seed():
    pod = manifest("Pod", "a", **SAMPLES["Pod"])
    assert list(variations(pod, 20, "a")) == list(variations(pod, 20, "a")) != list(variations(pod, 20, "b"))


def test_the_data_is_complete():
    assert set(SAMPLES) == {
        r.kind for r in RESOURCES if r.storage == STORED and "board" in r.profiles and not r.form
    }
    assert set(DOCUMENTED) == {file.stem for file in (DATA / "manifests" / "documented").iterdir()}
    assert len({one.name for one in all_scenarios()}) == len(all_scenarios())
    for file in (DATA / "snapshots").iterdir():
        assert file.read_bytes() == (paths.ROOT / "tests/contract/golden" / file.name).read_bytes()


@pytest.mark.parametrize(
    ("optional", "values", "problems"), [(True, [1], 0), (True, [1, 2], 1), (False, [1], 1)]
)
def test_only_an_optional_observation_may_be_missing(tmp_path, optional, values, problems):
    settings, result = Settings("run-1", tmp_path, 1, False), Result("a/b")
    sessions = [Session(Side(label, None, None, None), settings, "n") for label in "ab"]
    for session, value in zip(sessions, values, strict=False):
        session.observe("step", value, optional=optional)
    compare_sessions(*sessions, result)
    assert len(result.problems) == problems


@pytest.mark.parametrize("is_built_in", [True, False])
def test_a_missing_header_differs_only_in_a_built_in_scenario(tmp_path, is_built_in):
    settings, result = Settings("run-1", tmp_path, 1, False), Result("a/b")
    sessions = [Session(Side(label, None, None, None), settings, "n") for label in "ab"]
    for session, headers in zip(sessions, ({"X-Kube32-Not-Delivered": "true"}, {}), strict=True):
        session.compares_headers = is_built_in
        session.observe_response("step", 503, Response(503, headers, [], b""))
    compare_sessions(*sessions, result)
    assert bool(result.problems) == is_built_in
