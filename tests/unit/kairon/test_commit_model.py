"""The protocol of the commit keeps its promise in every order of events, and needs each of its rules."""

import pytest
from tests.unit.kairon.commit_model import SHORTCUTS, explore, stuck

pytestmark = pytest.mark.tier("medium")


def test_never_two_guests_and_never_none_without_a_phase_that_says_so() -> None:
    after, wrong = explore()
    assert not wrong, " > ".join(wrong)
    assert not stuck(after)
    assert len(after) > 100


@pytest.mark.parametrize("shortcut", SHORTCUTS)
def test_each_rule_is_needed(shortcut: str) -> None:
    assert explore(shortcut)[1], f"nothing goes wrong although {SHORTCUTS[shortcut]}"
