"""Binding and the one-write replacement of a move."""

from typing import Any

import pytest
from tests.support import objects
from tests.unit.api.server import Api

pytestmark = pytest.mark.tier("medium")


CORE = "/api/v1/namespaces/default"


def binding(node: str, name: str = "p", **metadata: Any) -> dict[str, Any]:
    return {"metadata": {"name": name, **metadata}, "target": {"kind": "Node", "name": node}}


@pytest.mark.parametrize("path", [f"{CORE}/pods/p/binding", f"{CORE}/bindings"])
async def test_a_binding_sets_the_node_once(api: Api, path: str) -> None:
    await api.create(f"{CORE}/pods", objects.pod("p"))
    answer = await api.send("POST", path, binding("n1", annotations={"a": "b"}))
    assert (answer.status, answer.json["status"]) == (201, "Success")
    pod = (await api.get(f"{CORE}/pods/p")).json
    assert pod["spec"]["nodeName"] == "n1"
    assert pod["metadata"]["annotations"]["a"] == "b"
    assert [c["status"] for c in pod["status"]["conditions"] if c["type"] == "PodScheduled"] == ["True"]
    again = await api.send("POST", path, binding("n2"))
    assert again.status == 409
    assert again.message.endswith('pod p is already assigned to node "n1"')


async def test_a_binding_of_another_uid_or_without_a_node_is_refused(api: Api) -> None:
    await api.create(f"{CORE}/pods", objects.pod("p"))
    assert (await api.send("POST", f"{CORE}/pods/p/binding", binding("n1", uid="x"))).status == 409
    assert (await api.send("POST", f"{CORE}/pods/p/binding", binding(""))).status == 422
    assert (await api.send("POST", f"{CORE}/pods/q/binding", binding("n1", "q"))).status == 404


CHECKPOINTS = "/apis/kube32.io/v1/namespaces/default/checkpoints"


async def moving_pod(api: Api) -> Any:
    await api.create(CHECKPOINTS, {"metadata": {"name": "c"}, "spec": {"podName": "p", "action": "Move"}})
    metadata = {
        "labels": {"app": "echo"},
        "annotations": {"keep": "1", "drop": "1"},
        "finalizers": ["kube32.io/x"],
        "ownerReferences": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "d", "uid": "u"}],
    }
    await api.create(f"{CORE}/pods", objects.pod("p", metadata=metadata))
    await api.create(f"{CORE}/pods/p/binding", binding("n1"))
    status = {"phase": "Running", "podIP": "1.2.3.4", "conditions": [{"type": "Ready", "status": "True"}]}
    return (await api.patch(f"{CORE}/pods/p/status", {"status": status})).json


def replacement(pod: Any, node: str, **more: Any) -> dict[str, Any]:
    metadata = pod["metadata"]
    return {
        "apiVersion": "kube32.io/v1",
        "kind": "PodReplacement",
        "preconditions": {"uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"]},
        "nodeName": node,
        "annotations": {"kube32.io/restore-from": "c", "drop": None},
        **more,
    }


async def test_a_replacement_is_one_write_with_a_new_uid_and_everything_else_kept(api: Api) -> None:
    old = await moving_pod(api)
    before = api.server.cluster.store.revision
    frames = await api.watch(f"{CORE}/pods?watch=true&resourceVersion={before}")
    new = await api.create(f"{CORE}/pods/p/replacement", replacement(old, "n2"))
    assert api.server.cluster.store.revision == before + 1 == int(new["metadata"]["resourceVersion"])
    assert new["metadata"]["uid"] != old["metadata"]["uid"]
    for kept in ("name", "namespace", "labels", "finalizers", "ownerReferences"):
        assert new["metadata"][kept] == old["metadata"][kept]
    kept = {"keep": "1", "kube32.io/former-uids": old["metadata"]["uid"], "kube32.io/restore-from": "c"}
    assert new["metadata"]["annotations"] == kept
    assert new["spec"] == {**old["spec"], "nodeName": "n2"}
    assert new["status"]["phase"] == "Pending"
    assert "podIP" not in new["status"]
    assert [c["type"] for c in new["status"]["conditions"]] == ["PodScheduled"]
    frame = await frames.next()
    assert (frame["type"], frame["object"]) == ("MODIFIED", new)
    await frames.close()


async def test_a_replacement_moves_the_pod_between_the_watches_of_its_nodes(api: Api) -> None:
    old = await moving_pod(api)
    since = api.server.cluster.store.revision
    source, target = [
        await api.watch(
            f"/api/v1/pods?watch=true&resourceVersion={since}&fieldSelector=spec.nodeName%3D{node}"
        )
        for node in ("n1", "n2")
    ]
    new = await api.create(f"{CORE}/pods/p/replacement", replacement(old, "n2"))
    gone, come = await source.next(), await target.next()
    assert gone["type"] == "DELETED"
    assert gone["object"]["metadata"]["uid"] == old["metadata"]["uid"]
    assert gone["object"]["metadata"]["resourceVersion"] == new["metadata"]["resourceVersion"]
    assert (come["type"], come["object"]) == ("ADDED", new)
    await source.close()
    await target.close()


async def test_a_replacement_can_leave_the_node_to_the_scheduler(api: Api) -> None:
    old = await moving_pod(api)
    new = await api.create(f"{CORE}/pods/p/replacement", replacement(old, ""))
    assert "nodeName" not in new["spec"]
    assert "conditions" not in new["status"]


@pytest.mark.parametrize("field", ["uid", "resourceVersion"])
async def test_a_replacement_of_another_state_is_a_conflict(api: Api, field: str) -> None:
    old = await moving_pod(api)
    body = replacement(old, "n2")
    body["preconditions"][field] = "1"
    answer = await api.send("POST", f"{CORE}/pods/p/replacement", body)
    assert (answer.status, answer.json["reason"]) == (409, "Conflict")
    assert (await api.get(f"{CORE}/pods/p")).json == old


async def started(api: Api, container: str) -> Any:
    """The pod, once its node has reported a container."""
    status = {"phase": "Running", "containerStatuses": [{"name": "main", "containerID": container}]}
    return (await api.patch(f"{CORE}/pods/p/status", {"status": status})).json


async def test_a_pod_is_replaced_only_in_the_run_that_was_seen(api: Api) -> None:
    await moving_pod(api)
    pod = await started(api, "wasm://1/main/1")
    for seen in ("", "wasm://1/main/0"):
        body = replacement(pod, "n2", preconditions={"uid": pod["metadata"]["uid"], "containerID": seen})
        answer = await api.send("POST", f"{CORE}/pods/p/replacement", body)
        assert answer.status == 409
        assert "containerID of the pod: wasm://1/main/1" in answer.message
    seen = {"uid": pod["metadata"]["uid"], "containerID": "wasm://1/main/1"}
    new = await api.create(f"{CORE}/pods/p/replacement", replacement(pod, "n2", preconditions=seen))
    # The new one has not started, and can be replaced as such: that is how a move is undone.
    back = {"uid": new["metadata"]["uid"], "containerID": ""}
    await api.create(f"{CORE}/pods/p/replacement", replacement(new, "n1", preconditions=back))


async def test_changes_of_a_pods_metadata_do_not_stop_its_replacement_and_stay(api: Api) -> None:
    old = await moving_pod(api)
    await api.patch(f"{CORE}/pods/p", {"metadata": {"labels": {"new": "yes"}}})
    body = replacement(old, "n2", preconditions={"uid": old["metadata"]["uid"], "containerID": ""})
    new = await api.create(f"{CORE}/pods/p/replacement", body)
    assert new["metadata"]["labels"] == {"app": "echo", "new": "yes"}


@pytest.mark.parametrize("phase", ["Completed", "Failed"])
async def test_a_replacement_that_comes_after_the_end_of_its_move_changes_nothing(
    api: Api, phase: str
) -> None:
    old = await moving_pod(api)
    await api.patch(f"{CHECKPOINTS}/c/status", {"status": {"phase": phase}})
    answer = await api.send("POST", f"{CORE}/pods/p/replacement", replacement(old, "n2"))
    assert answer.status == 409
    assert f"checkpoint c, from which the new pod would be restored, is {phase}" in answer.message
    body = replacement(old, "n2", annotations={"kube32.io/restore-from": "nobody"})
    assert "does not exist" in (await api.send("POST", f"{CORE}/pods/p/replacement", body)).message
    assert (await api.get(f"{CORE}/pods/p")).json == old


async def test_a_move_is_not_over_while_its_pod_is_on_its_way(api: Api) -> None:
    old = await moving_pod(api)
    await api.patch(f"{CHECKPOINTS}/c/status", {"status": {"phase": "Saving"}})
    await api.create(f"{CORE}/pods/p/replacement", replacement(old, "n2"))
    for phase in ("Completed", "Failed"):
        answer = await api.patch(f"{CHECKPOINTS}/c/status", {"status": {"phase": phase}})
        assert answer.status == 409
        assert "pod p is still migrating; the migration completes when it has started" in answer.message
    await started(api, "wasm://2/main/0")
    assert (await api.patch(f"{CHECKPOINTS}/c/status", {"status": {"phase": "Completed"}})).status == 200


async def test_an_old_manifest_does_not_take_its_state_from_a_pod_that_moves(api: Api) -> None:
    old = await moving_pod(api)
    await api.create(f"{CORE}/pods/p/replacement", replacement(old, "n2"))
    pod = (await api.get(f"{CORE}/pods/p")).json
    del pod["metadata"]["annotations"], pod["metadata"]["resourceVersion"]
    answer = await api.send("PUT", f"{CORE}/pods/p", pod)
    assert answer.json["metadata"]["annotations"]["kube32.io/restore-from"] == "c"
    assert "was kept: the pod is migrating with the state" in answer.headers["Warning"]
    await started(api, "wasm://2/main/0")
    answer = await api.send("PUT", f"{CORE}/pods/p", pod)
    assert "kube32.io/restore-from" not in (answer.json["metadata"].get("annotations") or {})


async def test_a_phase_never_goes_back(api: Api) -> None:
    await api.create(CHECKPOINTS, {"metadata": {"name": "c"}, "spec": {"podName": "p", "action": "Move"}})
    refused = ["Pending"]
    for phase in ("Saving", "Moving", "Failed"):
        assert (await api.patch(f"{CHECKPOINTS}/c/status", {"status": {"phase": phase}})).status == 200
        for other in (*refused, *(["Completed"] if phase == "Failed" else [])):
            answer = await api.patch(f"{CHECKPOINTS}/c/status", {"status": {"phase": other}})
            assert answer.status == 409
            assert f"status.phase cannot change from {phase} to {other}" in answer.message
        refused.append(phase)


async def test_a_move_that_is_deleted_stays_until_its_controller_lets_it_go(api: Api) -> None:
    for name, action in (("move", "Move"), ("save", "Save")):
        await api.create(
            CHECKPOINTS, {"metadata": {"name": name}, "spec": {"podName": "p", "action": action}}
        )
        await api.send("DELETE", f"{CHECKPOINTS}/{name}")
    assert (await api.get(f"{CHECKPOINTS}/move")).json["metadata"]["deletionTimestamp"]
    assert (await api.get(f"{CHECKPOINTS}/save")).status == 404


async def test_a_pod_that_is_being_deleted_is_not_replaced(api: Api) -> None:
    await moving_pod(api)
    marked = (await api.send("DELETE", f"{CORE}/pods/p")).json
    answer = await api.send("POST", f"{CORE}/pods/p/replacement", replacement(marked, "n2"))
    assert answer.status == 409
    assert "is being deleted" in answer.message


@pytest.mark.parametrize(
    "change",
    [
        {"node": "n2"},
        {"nodeName": 5},
        {"annotations": {"a": 1}},
        {"annotations": []},
        {"preconditions": {"uuid": "x"}},
        {"preconditions": []},
        {"kind": "Pod"},
    ],
)
async def test_a_replacement_with_a_mistake_changes_nothing(api: Api, change: Any) -> None:
    old = await moving_pod(api)
    answer = await api.send("POST", f"{CORE}/pods/p/replacement", {**replacement(old, "n2"), **change})
    assert answer.status == 400
    assert (await api.get(f"{CORE}/pods/p")).json == old
