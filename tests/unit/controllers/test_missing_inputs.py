"""A migration whose target could not read the pod's configuration again is refused before the freeze."""

import asyncio

import pytest
from tests.unit.controllers.evicting import cordon, evict, is_gone, told
from tests.unit.controllers.migrating import node_of, start, until
from tests.unit.controllers.peers import eventually, no_memory, restore_from

from kube32.client.api import ApiError
from kube32.contract import text

pytestmark = pytest.mark.tier("medium")


MOUNT = {"volumeMounts": [{"name": "v", "mountPath": "/v"}]}
ITEMS = [{"key": "k", "path": "k"}]


def variable(**source):
    return {"env": [{"name": "K", "valueFrom": source}]}


# The kind that the pod refers to, the container's fields, and the volume.
REFERENCES = {
    "configMap": ("ConfigMap", MOUNT, {"configMap": {"name": "big"}}),
    "secret": ("Secret", MOUNT, {"secret": {"secretName": "big"}}),
    "projected": ("Secret", MOUNT, {"projected": {"sources": [{"secret": {"name": "big", "items": ITEMS}}]}}),
    "envFrom": ("ConfigMap", {"envFrom": [{"configMapRef": {"name": "big"}}]}, None),
    "env": ("Secret", variable(secretKeyRef={"name": "big", "key": "k"}), None),
}


async def run_pod(cell, fields, volume, config_bytes=0):
    """A pod on a. Its node reports `config_bytes` 0 if the snapshot omits the configuration."""
    volumes = {"volumes": [{"name": "v", **volume}]} if volume else {}
    pod = await cell.add_pod(containers=[{"name": "main", "image": "wasm://m", **fields}], **volumes)
    cell.kubelets.nodes["a"].reports["footprint"] = {"memoryBytes": 1024, "configBytes": config_bytes}
    await start(cell)
    return pod


async def create(cell, kind, key="k"):
    await cell.client.create(kind, {"metadata": {"name": "big"}, "data": {key: "AAAA"}}, "default")


def was_frozen(cell):
    return any(call.startswith("checkpoint") for call in cell.kubelets.nodes["a"].calls)


@pytest.mark.parametrize("reference", REFERENCES)
async def test_a_move_and_its_dry_run_name_the_missing_object(cell, reference):
    kind, fields, volume = REFERENCES[reference]
    await run_pod(cell, fields, volume)
    for action in ("Check", "Move"):
        await cell.checkpoint(action.lower(), action=action)
        status = (await cell.finish(action.lower()))["status"]
        assert status["phase"] == "Failed"
        assert status["blockers"] == [text.migration.object_missing(kind=kind, name="big")]
    assert status["reason"] == "InputMissing"
    assert not was_frozen(cell)
    await create(cell, kind)
    assert (await cell.move())["status"]["phase"] == "Completed"


@pytest.mark.parametrize("reference", ["projected", "env"])
async def test_a_missing_key_is_named(cell, reference):
    kind, fields, volume = REFERENCES[reference]
    await create(cell, kind, "other")
    await run_pod(cell, fields, volume)
    blockers = (await cell.move())["status"]["blockers"]
    assert blockers == [text.migration.key_missing(kind=kind, name="big", key="k")]


@pytest.mark.parametrize(
    ("fields", "volume", "config_bytes"),
    [
        (MOUNT, {"configMap": {"name": "big"}}, 100),
        (MOUNT, {"configMap": {"name": "big", "optional": True}}, 0),
        ({}, {"configMap": {"name": "big"}}, 0),
    ],
    ids=["in the snapshot", "optional", "not mounted"],
)
async def test_an_object_that_the_target_does_not_need_may_be_missing(cell, fields, volume, config_bytes):
    await run_pod(cell, fields, volume, config_bytes)
    await evict(cell)
    await until(cell, lambda: node_of(cell, "echo") in ("b", "c"))


async def test_a_pod_can_still_be_saved(cell):
    await run_pod(cell, *REFERENCES["configMap"][1:])
    await cell.checkpoint()
    assert (await cell.finish())["status"]["phase"] == "Saved"


@pytest.mark.parametrize("cordoned", ["a", "abc"])
async def test_a_drain_waits_with_the_reason_until_the_object_exists(cell, cordoned):
    await run_pod(cell, *REFERENCES["configMap"][1:])
    await cordon(cell, *cordoned)
    for options in ({"dryRun": ["All"]}, {}):
        with pytest.raises(ApiError, match="ConfigMap big does not exist") as refused:
            await evict(cell, **options)
        assert refused.value.code == 429
    assert not was_frozen(cell)
    await create(cell, "ConfigMap")
    await evict(cell)
    await until(cell, lambda: node_of(cell, "echo") != "a")


async def test_an_object_that_is_deleted_after_the_eviction_does_not_cost_the_pod(cell):
    await create(cell, "ConfigMap")
    await run_pod(cell, *REFERENCES["configMap"][1:])
    cell.kubelets.nodes["a"].before_answer = lambda: asyncio.sleep(5)
    await cell.checkpoint()  # the eviction's migration waits behind it
    await cordon(cell, "a")
    await evict(cell)
    await cell.client.delete("ConfigMap", "big", "default")
    assert "ConfigMap big does not exist" in await eventually(lambda: told(cell, "EvictionBlocked"))
    assert not is_gone(cell) and "deletionTimestamp" not in cell.pod()["metadata"]


@pytest.mark.parametrize("reason", [text.reasons.container_creating(), text.reasons.config_error()])
async def test_a_move_rolls_back_at_once_if_its_target_misses_an_object(cell, reason):
    def waits(pod):
        status = no_memory(pod)
        waiting = {"reason": reason, "message": text.statuses.configmap_missing(name="big")}
        status["containerStatuses"][0]["state"] = {"waiting": waiting}
        status["conditions"] = [
            {"type": "PodReadyToStartContainers", "status": "False", "reason": "InputMissing"}
        ]
        return status

    await cell.add_pod()
    await start(cell)
    cell.kubelets.nodes["b"].on_pod = waits
    begun = asyncio.get_running_loop().time()
    await cell.checkpoint(action="Move", target={"nodeName": "b"})
    await until(cell, lambda: node_of(cell, "echo") == "a" and restore_from(cell.pod()))
    assert asyncio.get_running_loop().time() - begun < 1  # on the fake clock
    assert 'configmap "big" not found; the pod went back to a' in (await cell.finish())["status"]["message"]


async def test_a_projected_token_needs_its_service_account(cell):
    await cell.client.create("ServiceAccount", {"metadata": {"name": "robot"}}, "default")
    volumes = [{"name": "v", "projected": {"sources": [{"serviceAccountToken": {"path": "token"}}]}}]
    container = {"name": "main", "image": "wasm://m", **MOUNT}
    await cell.add_pod(containers=[container], volumes=volumes, serviceAccountName="robot")
    await start(cell)
    await cell.client.delete("ServiceAccount", "robot", "default")
    blockers = (await cell.move())["status"]["blockers"]
    assert blockers == [text.migration.object_missing(kind="ServiceAccount", name="robot")]
    with pytest.raises(ApiError, match="ServiceAccount robot"):
        await evict(cell)
