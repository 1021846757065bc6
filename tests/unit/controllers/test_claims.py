"""PersistentVolumeClaims on node storage: bound with the first pod, kept while in use, gone with their pod."""

import asyncio
from typing import Any

import pytest
from tests.unit.controllers.peers import Cell, Obj, eventually

from kube32.client.api import ApiError
from kube32.contract import LIMITS, NAMES

pytestmark = pytest.mark.tier("medium")


async def claim(cell: Cell, name: str = "data", **spec: Any) -> Obj:
    body = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name, "namespace": "default"},
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1Mi"}},
            **spec,
        },
    }
    return await cell.client.create("PersistentVolumeClaim", body)


async def found(cell: Cell, name: str = "data") -> Obj | None:
    try:
        return await cell.client.get("PersistentVolumeClaim", name, "default")
    except ApiError as error:
        assert error.code == 404
        return None


async def bound(cell: Cell, name: str = "data") -> Obj:
    async def look() -> Obj | None:
        seen = await found(cell, name)
        return seen if seen and seen.get("status", {}).get("phase") == "Bound" else None

    result: Obj = await eventually(look)
    return result


def volume(claim_name: str = "data") -> list[Obj]:
    return [{"name": "v", "persistentVolumeClaim": {"claimName": claim_name}}]


async def without_storage(cell: Cell, *nodes: str) -> None:
    for node in nodes:
        patch = {"metadata": {"annotations": {NAMES.ann_storage: "false"}}}
        await cell.client.patch("Node", node, patch)


async def reason_of(cell: Cell, name: str) -> str:
    """Why a pod is not scheduled."""

    def look() -> str:
        conditions = cell.pod(name)["status"].get("conditions") or []
        scheduled = next((c for c in conditions if c["type"] == "PodScheduled"), {})
        return str(scheduled.get("message", ""))

    text: str = await cell.until(look)
    return text


async def test_a_claim_waits_for_its_first_pod_and_says_so(cell: Cell) -> None:
    await cell.start()
    await claim(cell)

    async def protected() -> bool:
        seen = await found(cell)
        return seen is not None and NAMES.finalizer_pvc in seen["metadata"].get("finalizers", [])

    await eventually(protected)

    async def told() -> Any:
        return await cell.reasons("data")

    assert await eventually(told) == [
        ("WaitForFirstConsumer", "waiting for first consumer to be created before binding")
    ]
    seen = await found(cell)
    assert seen is not None and seen["status"]["phase"] == "Pending"


async def test_a_claim_is_bound_to_the_node_of_its_first_pod_and_holds_later_pods_there(cell: Cell) -> None:
    await cell.start()
    await without_storage(cell, "a", "c")
    await claim(cell)
    await cell.add_pod("one", "", volumes=volume())
    await cell.until(lambda: cell.pod("one")["spec"].get("nodeName"))
    assert cell.pod("one")["spec"]["nodeName"] == "b"
    seen = await bound(cell)
    assert seen["metadata"]["annotations"][NAMES.ann_selected_node] == "b"
    assert seen["spec"]["volumeName"] == f"b-pvc-{seen['metadata']['uid']}"
    assert seen["spec"]["storageClassName"] == "kube32-node"
    assert seen["status"]["capacity"] == {"storage": "1Mi"}
    assert seen["status"]["accessModes"] == ["ReadWriteOnce"]
    for node in ("a", "c"):
        await cell.client.patch("Node", node, {"metadata": {"annotations": {NAMES.ann_storage: "true"}}})
    for number in range(4):
        await cell.add_pod(f"more{number}", "", volumes=volume())
        await cell.until(lambda number=number: cell.pod(f"more{number}")["spec"].get("nodeName"))
        assert cell.pod(f"more{number}")["spec"]["nodeName"] == "b"


async def test_two_pods_that_come_at_once_with_one_claim_go_to_one_node(cell: Cell) -> None:
    await claim(cell)
    names = [f"p{number}" for number in range(6)]
    for name in names:
        await cell.add_pod(name, "", volumes=volume())
    await cell.start()
    await cell.until(lambda: all(cell.pod(n)["spec"].get("nodeName") for n in names))
    assert len({cell.pod(n)["spec"]["nodeName"] for n in names}) == 1


async def test_a_claim_that_nobody_creates_is_made_for_the_pod_that_names_it(cell: Cell) -> None:
    await cell.start(LIMITS.replace(claim_wait_ms=50))
    await cell.add_pod("one", "", volumes=volume("notes"))
    await cell.until(lambda: cell.pod("one")["spec"].get("nodeName"))
    made = await bound(cell, "notes")
    assert made["metadata"]["annotations"][NAMES.ann_made_for] == "one"
    assert [reason for reason, _ in await cell.reasons("one")] == ["Scheduled"], "it waited without a word"
    await cell.add_pod("two", "", volumes=volume("notes"))
    await cell.until(lambda: cell.pod("two")["spec"].get("nodeName"))
    assert cell.pod("two")["spec"]["nodeName"] == cell.pod("one")["spec"]["nodeName"]
    # Its manifest may come later, and ask for less.
    wanted = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    changed = await cell.client.patch("PersistentVolumeClaim", "notes", {"spec": wanted}, "default")
    assert changed["spec"]["accessModes"] == ["ReadWriteOnce"]


async def test_a_pod_whose_claim_cannot_be_made_says_so_and_goes_on_when_it_comes(cell: Cell) -> None:
    async def refuse(method: str, path: str) -> None:
        if method == "POST" and path.endswith("/persistentvolumeclaims"):
            raise ApiError(500, "InternalError", "no room")

    cell.transport.before = refuse
    await cell.start()
    await cell.add_pod("p", "", volumes=volume("later"))
    expected = '0/3 nodes are available: persistentvolumeclaim "later" not found.'
    assert await reason_of(cell, "p") == expected
    await claim(cell, "later")
    await cell.until(lambda: cell.pod("p")["spec"].get("nodeName"))


async def test_a_pod_cannot_leave_the_node_of_its_claim(cell: Cell) -> None:
    await cell.start()
    await claim(cell)
    await cell.add_pod("one", "a", volumes=volume())
    await bound(cell)
    await cell.client.patch("Node", "a", {"spec": {"unschedulable": True}})
    await cell.add_pod("two", "", volumes=volume())
    assert await reason_of(cell, "two") == (
        "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) had volume node affinity conflict."
    )


async def test_a_claim_of_another_class_is_not_bound_and_the_pod_waits(cell: Cell) -> None:
    await cell.start()
    await claim(cell, storageClassName="fast")
    await cell.add_pod("p", "", volumes=volume())
    expected = "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims."
    assert await reason_of(cell, "p") == expected

    async def told() -> Any:
        return await cell.reasons("data")

    ((reason, message),) = await eventually(told)
    assert reason == "ProvisioningFailed" and 'storageclass.storage.k8s.io "fast" not found' in message
    # A class of that name that is ours helps, and may keep the data.
    kind = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast"}}
    ours = {"provisioner": NAMES.storage_provisioner, "reclaimPolicy": "Retain"}
    await cell.client.create("StorageClass", {**kind, **ours})
    await cell.until(lambda: cell.pod("p")["spec"].get("nodeName"))
    assert (await bound(cell))["spec"]["storageClassName"] == "fast"
    await cell.client.delete("Pod", "p", "default", grace_s=0)
    await cell.client.delete("PersistentVolumeClaim", "data", "default")

    async def gone() -> bool:
        return await found(cell) is None

    await eventually(gone)
    assert cell.kubelets.removed_claims == []


async def test_a_claim_in_use_is_kept_until_its_last_pod_has_gone(cell: Cell) -> None:
    await cell.start()
    await claim(cell)
    await cell.add_pod("p", "a", volumes=volume())
    await bound(cell)
    marked = await cell.client.delete("PersistentVolumeClaim", "data", "default")
    assert marked["metadata"]["deletionTimestamp"]
    await cell.add_pod("late", "", volumes=volume())
    expected = '0/3 nodes are available: persistentvolumeclaim "data" is being deleted.'
    assert await reason_of(cell, "late") == expected
    await asyncio.sleep(0.2)
    assert await found(cell) is not None
    assert ("ClaimInUse", "The PVC will be deleted when these pods have terminated: p") in await cell.reasons(
        "data"
    )
    await cell.client.delete("Pod", "p", "default", grace_s=0)

    async def gone() -> bool:
        return await found(cell) is None

    await eventually(gone)


async def test_a_claim_whose_node_is_away_says_what_holds_it_and_goes_with_the_node(cell: Cell) -> None:
    await cell.start()
    await claim(cell)
    await cell.add_pod("p", "a", volumes=volume())
    await bound(cell)
    await cell.client.delete("Pod", "p", "default", grace_s=0)
    cell.kubelets.nodes["a"].reachable = False
    await cell.client.delete("PersistentVolumeClaim", "data", "default")

    async def told() -> bool:
        return any(
            "will be deleted when node a and its storage are available again" in message
            for _, message in await cell.reasons("data")
        )

    await eventually(told)
    assert await found(cell) is not None
    await cell.client.delete("Node", "a")
    del cell.kubelets.nodes["a"]

    async def gone() -> bool:
        return await found(cell) is None

    await eventually(gone)


async def test_a_claim_that_nobody_uses_goes_at_once(cell: Cell) -> None:
    await cell.start()
    await claim(cell)
    await asyncio.sleep(0.1)
    await cell.client.delete("PersistentVolumeClaim", "data", "default")

    async def gone() -> bool:
        return await found(cell) is None

    await eventually(gone)


async def test_an_ephemeral_volume_has_a_claim_that_goes_with_its_pod(cell: Cell) -> None:
    await cell.start()
    template = {
        "metadata": {"labels": {"of": "p"}},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}},
    }
    await cell.add_pod("p", "", volumes=[{"name": "v", "ephemeral": {"volumeClaimTemplate": template}}])
    await cell.until(lambda: cell.pod("p")["spec"].get("nodeName"))
    seen = await bound(cell, "p-v")
    assert seen["metadata"]["labels"] == {"of": "p"}
    assert seen["metadata"]["ownerReferences"][0]["uid"] == cell.pod("p")["metadata"]["uid"]
    await cell.client.delete("Pod", "p", "default", grace_s=0)

    async def gone() -> bool:
        return await found(cell, "p-v") is None

    await eventually(gone)


async def with_flash_storage(cell: Cell, *nodes: str) -> None:
    annotations = {NAMES.ann_storage: "true", NAMES.ann_flash_storage: str(LIMITS.flash_storage_bytes)}
    for node in nodes:
        await cell.client.patch("Node", node, {"metadata": {"annotations": annotations}})


async def test_flash_storage_is_the_last_choice_for_a_claim(cell: Cell) -> None:
    await with_flash_storage(cell, "a", "b")
    await cell.start()
    for name in ("one", "two"):
        await claim(cell, name)
        await cell.add_pod(name, "", volumes=volume(name))
        assert (await bound(cell, name))["metadata"]["annotations"][NAMES.ann_selected_node] == "c"


async def test_a_claim_shows_no_more_than_the_flash_of_its_node_holds(cell: Cell) -> None:
    async def shows(size: str) -> bool:
        return bool((await bound(cell))["status"]["capacity"] == {"storage": size})

    await with_flash_storage(cell, "a")
    await without_storage(cell, "b", "c")
    await cell.start()
    await claim(cell)
    await cell.add_pod("one", "", volumes=volume())
    await eventually(lambda: shows("184Ki"))
    moved = {"metadata": {"annotations": {NAMES.ann_selected_node: "b"}}}
    await cell.client.patch("Node", "b", {"metadata": {"annotations": {NAMES.ann_storage: "true"}}})
    await cell.client.patch("PersistentVolumeClaim", "data", moved, "default")
    await eventually(lambda: shows("1Mi"))
    await with_flash_storage(cell, "b")
    await eventually(lambda: shows("184Ki"))


async def test_a_claim_that_names_its_node_is_bound_before_any_pod(cell: Cell) -> None:
    await cell.start()
    await claim(cell)
    selected = {"metadata": {"annotations": {NAMES.ann_selected_node: "b"}}}
    await cell.client.patch("PersistentVolumeClaim", "data", selected, "default")
    seen = await bound(cell)
    assert seen["spec"]["volumeName"] == f"b-pvc-{seen['metadata']['uid']}"
