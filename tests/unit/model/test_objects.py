"""Readers of Kubernetes objects: what a missing part reads as, and what tells objects apart."""

import pytest

from kube32.model.objects import (
    Obj,
    annotation,
    containers,
    is_deleting,
    is_finished,
    is_true,
    key_of,
    labels_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
    version_of,
)

POD: Obj = {
    "metadata": {
        "name": "echo",
        "namespace": "lab",
        "uid": "u1",
        "resourceVersion": "17",
        "labels": {"app": "echo"},
        "annotations": {"kube32.io/tick-interval": "1s"},
    },
    "spec": {"nodeName": "one", "initContainers": [{"name": "first"}], "containers": [{"name": "echo"}]},
    "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]},
}


def test_an_object_is_known_by_its_namespace_and_name() -> None:
    assert key_of(POD) == ("lab", "echo")


@pytest.mark.parametrize("metadata", [{"name": "one"}, {"name": "one", "namespace": ""}])
def test_an_object_without_a_namespace_is_not_taken_for_one_of_the_namespace_default(metadata: Obj) -> None:
    assert key_of({"kind": "Node", "metadata": metadata}) == ("", "one")


def test_what_an_object_says_is_read() -> None:
    assert (uid_of(POD), version_of(POD), labels_of(POD)) == ("u1", 17, {"app": "echo"})
    assert annotation(POD, "kube32.io/tick-interval") == "1s"
    assert node_of(POD) == "one" and is_true(POD, "Ready")
    assert [c["name"] for c in containers(POD)] == ["echo"]
    assert [c["name"] for c in containers(POD, init=True)] == ["first", "echo"]


@pytest.mark.parametrize("pod", [{}, {"metadata": None, "spec": None, "status": None}])
def test_missing_parts_read_as_empty_ones(pod: Obj) -> None:
    assert spec_of(pod) == status_of(pod) == labels_of(pod) == {}
    assert (uid_of(pod), version_of(pod), node_of(pod), containers(pod)) == ("", 0, "", [])
    assert annotation(pod, "a") is None
    assert not (is_deleting(pod) or is_finished(pod) or is_true(pod, "Ready"))
