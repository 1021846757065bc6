"""The tables say what they must: every phase can be reached and left, every word is used, every name exists."""

import re
from pathlib import Path

import pytest

from kairon.kinds.tables import NAMES, TEXTS, _actions, definitions, moves, phases, read, ready_text

pytestmark = pytest.mark.tier("medium")


ROOT = Path(__file__).parents[3] / "host" / "kairon"
CODE = "\n".join(path.read_text() for path in ROOT.rglob("*.py"))
MOVING = ("MachineMigration", "MachineSnapshot", "MachineSnapshotRestore")


@pytest.mark.parametrize("kind", MOVING)
def test_every_phase_is_reached_and_has_a_way_out_or_is_the_end(kind: str) -> None:
    known, steps = phases(kind), moves(kind).values()
    first = next(iter(known))
    assert {step.before for step in steps} | {step.to for step in steps} <= set(known)
    assert {step.to for step in steps} | {first} == set(known)
    for name, phase in known.items():
        leaves = any(step.before == name and step.to != name for step in steps)
        assert leaves is not phase.terminal, name
        assert not (phase.terminal and (phase.active or phase.holds_machine or phase.cancellable)), name


def test_every_text_is_used_and_every_used_text_exists() -> None:
    in_tables = {step.text for kind in MOVING for step in moves(kind).values()}
    in_tables |= {ready_text(act.reason) for act in _actions().values() if act.reason}
    in_code = {name for name in TEXTS if f'"{name}"' in CODE}
    assert set(TEXTS) - in_tables - in_code == set()
    asked = set(re.findall(r'(?:words\(|TEXTS\[)\s*"(\w+)"', CODE))
    assert asked - set(TEXTS) == set()


def test_a_node_knows_what_to_do_in_every_state() -> None:
    states = {found for _, found in _actions()}
    for wanted in ("Running", "Paused", "Halted", "Stopped"):
        for found in states:
            act = _actions()[wanted, found]
            assert bool(act.call) is not bool(act.phase and act.reason), (wanted, found)
            assert not act.phase or act.phase in phases("Machine")


def test_definitions_have_the_names_that_the_code_asks_for() -> None:
    for definition in definitions():
        names = definition["spec"]["names"]
        assert definition["metadata"]["name"] == f"{names['plural']}.{NAMES.group}"
        assert f'_kind("{names["kind"]}", "{names["plural"]}")' in CODE
    assert {name for name in read("names.yaml") if f"NAMES.{name}" not in CODE} == set()


def test_every_alert_uses_metrics_that_exist_and_its_runbook_has_a_heading() -> None:
    families = read("metrics.yaml")["families"]
    for rule in read("alerts.yaml")["groups"][0]["rules"]:
        assert set(re.findall(r"kairon_\w+", rule["expr"])) <= set(families)
        page, _, heading = rule["annotations"]["runbook"].partition("#")
        assert heading == rule["alert"].lower()
        assert f"### {rule['alert']}\n" in (ROOT.parents[1] / page).read_text()
