"""The test suite's wait for a condition."""

import pytest
from tests.support.waiting import poll


def test_a_wait_continues_while_an_object_lacks_the_field():
    states = iter([{"spec": {"nodeName": "lost"}}, {"spec": {}}, {"spec": {"nodeName": "other"}}])
    assert poll("another node", lambda: next(states)["spec"]["nodeName"] != "lost")
    assert next(states, None) is None


def test_a_field_that_never_appears_fails_the_wait_and_is_named():
    with pytest.raises(AssertionError, match="not within 0 s: a node") as failure:
        poll("a node", lambda: {}["nodeName"], timeout_s=0)
    assert repr(failure.value.__cause__) == "KeyError('nodeName')"


def test_a_failed_assertion_ends_the_wait():
    calls = []

    def check():
        calls.append(1)
        raise AssertionError("the migration failed")

    with pytest.raises(AssertionError, match="the migration failed"):
        poll("the migration", check)
    assert calls == [1]
