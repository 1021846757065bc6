"""The hand-over (docs/internals/moves.md) loses nothing in any order of steps and deaths, and needs each of its rules.

This is the part that takes seconds; `make model` walks all faults together.
"""

import pytest

from tests.model.machine import FAULTS, Machine
from tests.model.rules import RULES
from tests.model.walk import walk

LOST = "a pod on its way loses its state, with one death at most"
TWICE = "two instances serve at the same time"
# What happens first without a rule.
FAILURES = dict.fromkeys(RULES, LOST) | {
    "ask-source": "the state is lost",
    "look": "no good end can be reached from here",
    "order": TWICE,
    "anew": TWICE,
    "gc-waits": "the pod on its way is deleted with its Node",
    "fence": TWICE,
    "resume-unguarded": TWICE,
}


def test_no_order_of_steps_and_deaths_loses_a_pods_state() -> None:
    machine = Machine(faults={"deaths", "late", "offline"})
    result = walk(machine)
    assert not result.broken, "\n".join(result.way)
    assert result.states > 50_000
    # These are the cases that the page names.
    assert machine.losses == {
        "the node dies that runs the pod, or that it is still bound to",
        "source and control plane both die before the pod has started",
    }


def test_a_pod_that_waits_for_a_node_keeps_its_state_though_its_source_drops_the_copy() -> None:
    """If snapshots outlive the control plane, no single death costs a pod on its way anything."""
    machine = Machine(faults={"deaths"}, durable=True)
    result = walk(machine)
    assert not result.broken, "\n".join(result.way)
    assert machine.losses == {"the node dies that runs the pod, or that it is still bound to"}


def test_a_state_that_the_control_plane_has_no_room_for_is_lost_with_its_source_alone() -> None:
    machine = Machine(faults={"deaths", "full"})
    result = walk(machine)
    assert not result.broken, "\n".join(result.way)
    assert "source and control plane both die before the pod has started" in machine.losses


@pytest.mark.parametrize("rule", RULES)
def test_without_any_of_its_rules_the_hand_over_fails(rule: str) -> None:
    # What is stuck is only found when all states are known: the fewer the better.
    faults = {"late"} if rule == "look" else FAULTS
    if rule in ("resume-unheld", "resume-started"):  # they decide for pods without periodic checkpoints
        faults = {"deaths", "offline"}
    result = walk(Machine({rule}, faults))
    assert result.broken == FAILURES[rule], "\n".join(result.way)


@pytest.mark.parametrize(
    ("rules", "faults"),
    [
        ({"keep", "ask-source"}, {"deaths"}),
        ({"keep", "ask-source", "open-until-run"}, set()),
        ({"keep", "ask-source", "gc-waits"}, {"nodes"}),
    ],
    ids=["the control plane restarts", "the Checkpoint is deleted", "the target's Node is deleted"],
)
def test_the_machine_finds_the_losses_that_led_to_these_rules(rules: set[str], faults: set[str]) -> None:
    assert walk(Machine(rules, faults)).broken
