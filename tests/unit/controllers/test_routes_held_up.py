"""For which pods requests wait, told by pods and by EndpointSlices that come later."""

from typing import Any

import pytest

from kube32.contract import NAMES
from kube32.controllers.routes.held_up import HeldUp

pytestmark = pytest.mark.tier("medium")


RESTORES = {"annotations": {NAMES.ann_restore_from: "move"}}


def pod(uid: str, ready: str = "False", reason: str = "", **metadata: Any) -> dict[str, Any]:
    condition = {"type": "Ready", "status": ready, "reason": reason}
    named = {"name": "a", "namespace": "default", "uid": uid, **metadata}
    return {"metadata": named, "status": {"conditions": [condition]}}


def slices(uid: str, ready: bool = True) -> list[dict[str, Any]]:
    return [{"endpoints": [{"conditions": {"ready": ready}, "targetRef": {"kind": "Pod", "uid": uid}}]}]


def test_requests_wait_from_the_freeze_until_the_replacement_has_its_endpoint() -> None:
    """Whichever of the two watches is behind."""
    held_up = HeldUp()
    assert held_up.see("ADDED", pod("1", "True"))
    assert not held_up.see("MODIFIED", pod("1", "True"))
    steps = [
        # The slices know already that it does not answer.
        (pod("1", "True"), slices("1", ready=False)),
        (pod("1", reason="Frozen"), slices("1", ready=False)),
        (pod("1", reason="Frozen"), slices("1")),
        (pod("2", **RESTORES), []),
        (pod("2", "True", **RESTORES), slices("1")),
        (pod("2", "True"), []),
    ]
    for now, known in steps:
        held_up.see("MODIFIED", now)
        assert [*held_up.pods, *held_up.unlisted(known)][:1] == [now]
    assert [*held_up.pods, *held_up.unlisted(slices("2"))] == []


def test_nobody_waits_for_a_pod_that_only_starts_or_is_gone() -> None:
    held_up = HeldUp()
    assert not held_up.see("ADDED", pod("1"))
    assert held_up.see("MODIFIED", pod("1", reason="Frozen"))
    assert held_up.see("DELETED", pod("1", reason="Frozen"))
    assert not held_up.see("ADDED", pod("1", **RESTORES, deletionTimestamp="now"))
    assert [*held_up.pods, *held_up.unlisted([])] == []
