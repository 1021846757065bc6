"""Who evicts a pod by name again means the pod that was there when it was refused."""

from typing import Any

import pytest

from kube32.api.nodes.refused_evictions import RefusedEvictions

pytestmark = pytest.mark.tier("medium")


def pod(uid: str, node: str) -> dict[str, Any]:
    return {"metadata": {"name": "web", "namespace": "default", "uid": uid}, "spec": {"nodeName": node}}


def test_a_pod_that_has_moved_is_another_once_and_for_a_minute() -> None:
    now = [0.0]
    refused = RefusedEvictions(lambda: now[0])
    refused.note("anna", pod("1", "a"))
    assert not refused.meant_another("ben", pod("2", "b"))
    assert refused.meant_another("anna", pod("2", "b"))
    assert not refused.meant_another("anna", pod("2", "b"))
    refused.note("anna", pod("1", "a"))
    now[0] = 61.0
    assert not refused.meant_another("anna", pod("2", "b"))


def test_a_pod_that_is_still_there_is_meant() -> None:
    refused = RefusedEvictions()
    refused.note("anna", pod("1", "a"))
    assert not refused.meant_another("anna", pod("1", "a"))
    refused.note("anna", pod("1", "a"))
    assert not refused.meant_another("anna", pod("3", "a")), "its owner has started another there"


def test_refusals_do_not_pile_up() -> None:
    refused = RefusedEvictions()
    for number in range(2000):
        refused.note(f"user-{number}", pod("1", "a"))
    assert len(refused._meant) == 1000
