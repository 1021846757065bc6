"""Controllers decide by the causes that nodes report, whatever the messages say."""

import asyncio

import pytest
from tests.unit.controllers.evicting import evict, evictions, told
from tests.unit.controllers.migrating import saved, start, until
from tests.unit.controllers.peers import (
    Stream,
    eventually,
    json_answer,
    no_memory,
    restore_error,
    restore_from,
    running,
    snapshot_bytes,
)

from kube32.model.objects import has_started, node_of
from kube32.operations.migration.checkpoints import was_not_stored

pytestmark = pytest.mark.tier("medium")


def with_cause(status, cause):
    return status | {
        "conditions": [{"type": "PodReadyToStartContainers", "status": "False", "reason": cause}]
    }


def refusals(cell, *responses):
    """Node a sends these, and then the snapshot."""
    left = list(responses)
    cell.kubelets.nodes["a"].on_checkpoint = lambda: left.pop(0) if left else Stream(200, snapshot_bytes())


@pytest.mark.parametrize(
    ("cause", "message", "outcome"),
    [
        ("MemoryLimitExceeded", "reworded", (False, {"b", "c"})),
        ("NodeLimitExceeded", "reworded", (False, {"b", "c"})),
        ("RestoreTrapped", "reworded", (True, {"b", "c"})),
        ("InvalidSnapshot", "call stack exhausted", (True, {"b"})),
    ],
)
async def test_the_cause_of_a_failed_restore_decides_whether_the_state_is_kept(cell, cause, message, outcome):
    tried = set()

    def status(pod):
        if not restore_from(pod):
            return running(pod)
        tried.add(node_of(pod))
        return with_cause(restore_error(pod, message), cause)

    await saved(cell)
    for node in "bc":
        cell.kubelets.nodes[node].on_pod = status
    cell.silent.add("a")
    await asyncio.sleep(60)
    has_restarted = has_started(cell.pod("kept")) and not restore_from(cell.pod("kept"))
    assert (has_restarted, tried) == outcome


async def test_a_migration_rolls_back_at_once_if_its_target_misses_an_input(cell):
    def waits(pod):
        status = no_memory(pod)
        status["containerStatuses"][0]["state"] = {
            "waiting": {"reason": "CreateContainerConfigError", "message": "reworded"}
        }
        return with_cause(status, "InputMissing")

    await cell.add_pod()
    await start(cell)
    cell.kubelets.nodes["b"].on_pod = waits
    await cell.checkpoint(action="Move", target={"nodeName": "b"})
    assert "reworded; the pod went back to a" in (await cell.finish())["status"]["message"]


async def test_a_drain_does_not_delete_a_pod_whose_state_is_too_large(cell):
    await cell.keep_alive("a", "b", "c")
    before = await cell.add_pod()
    refusals(cell, json_answer(409, reason="NotMovable", blockers=["reworded"], cause="StateTooLarge"))
    await cell.start()
    await evict(cell)
    assert "reworded" in await eventually(lambda: told(cell, "EvictionBlocked"))
    assert cell.pod() == before


@pytest.mark.parametrize(
    ("code", "body", "count", "checkpoints"),
    [
        (409, {"reason": "NotMovable", "blockers": ["reworded"], "cause": "NotRunning"}, 1, 1),
        (503, {"reason": "ServiceUnavailable", "message": "reworded", "cause": "NodeOutOfMemory"}, 3, 2),
    ],
    ids=["starting", "out of memory"],
)
async def test_an_evicted_pod_keeps_its_state_after_a_passing_refusal(cell, code, body, count, checkpoints):
    await cell.keep_alive("a", "b", "c")
    await cell.add_pod()
    refusals(cell, *(json_answer(code, **body) for _ in range(count)))
    await start(cell)
    await evict(cell)
    await until(cell, lambda: node_of(cell.pod()) != "a" and restore_from(cell.pod()))
    assert len(await evictions(cell)) == checkpoints


async def test_a_snapshot_that_cannot_be_stored_has_a_reason(cell):
    await cell.add_pod()
    refusals(cell, Stream(200, b"no snapshot" * 20))
    await start(cell)
    await cell.checkpoint()
    status = (await cell.finish())["status"]
    assert status["reason"] == "NotStored"
    assert was_not_stored(status | {"message": "reworded"})
