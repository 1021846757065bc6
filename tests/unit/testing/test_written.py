"""A step that Python gives is read as one of a file, and the sweep can write it back."""

from datetime import timedelta
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kube32.console.errors import UserError
from kube32.console.findings import Place
from kube32.formats.duration import duration_ms
from kube32.formats.yaml_io.nodes import compose_all
from kube32.testing import plan, step, step_checks, written
from kube32.testing.action import Facts

PLACE = Place(Path("test_room.py"), 7)
SWITCH = {"metadata": {"name": "valve"}, "spec": {"driver": "switch"}}


@given(st.text(st.characters(codec="utf-8"), min_size=1).filter(lambda text: text != "<<"))
def test_any_text_survives_a_file(text):
    data = {"request": {"body": text, text: [text]}}
    (node,) = compose_all(written.line_of_yaml(data))
    assert written.data_of(node) == data


@given(st.integers(1, 366 * 86_400_000))
def test_a_duration_is_exact(length_ms):
    assert duration_ms(written.duration_text(length_ms)) == length_ms


@pytest.mark.parametrize("length", ["1m30s", 90, 90.0, timedelta(seconds=90)])
def test_a_duration_has_several_forms(length):
    assert step.from_data({"advance": written.duration(length)}, PLACE, Path()).action.ms == 90_000


def test_numbers_flags_and_bytes_are_read_as_a_file_has_them():
    read = step.from_data({"set": {"air": {"celsius": -0.5, "open": True}}}, PLACE, Path())
    assert read.title == "test_room.py:7 set air celsius=-0.5 air open=true"
    scripted = step.from_data({"i2c": {"address": 85, "replies": {b"\x04": b"\x10\x0e"}}}, PLACE, Path())
    assert scripted.data == {"i2c": {"address": "85", "replies": {"04": "10 0e"}}}


def test_another_type_is_refused():
    with pytest.raises(UserError, match=r"test_room\.py:7: .* no set"):
        step.from_data({"press": {"a"}}, PLACE, Path())


@pytest.mark.parametrize(
    ("data", "cause"),
    [
        ({"redeploy": "valv"}, "unknown Device; the project has valve"),
        ({"redeploy": "program"}, "needs a project with source code"),
        ({"redeploy": "rules"}, "the project has no rules"),
        ({"stop-board": "shad"}, "did you mean 'shed'"),
        ({"start-board": "shed"}, "needs stop-board: shed before it"),
        ({"advance": {"until": "1m"}}, "unknown field 'until'"),
    ],
)
def test_a_mistake_is_named(data, cause):
    with pytest.raises(UserError, match=cause):
        steps = plan.Plan("", 30, [], [step.from_data(data, PLACE, Path())])
        raise next(
            step_checks.problems(steps, Facts({"valve": SWITCH}, False, False, boards=["shed", "barn"]))
        )


def test_a_finding_belongs_to_the_project_above_its_folder(tmp_path):
    assert plan.project_of(tmp_path / plan.FINDINGS / "a.yaml") == tmp_path
