"""A pod that is held for a Checkpoint goes on, comes back or goes away by what the API server says.

COUNTER answers three digits: calls, events, restores.
"""

import pytest
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench
from tests.unit.kubelet.held.holding import RESTORE_FROM, checkpoint, freeze, held, worker_of

from kube32.kubelet.held.handover import hand_over

TOPICS = {"kube32.io/event-topics": "news"}

# --- hold ---


async def test_a_held_pod_answers_like_any_frozen_pod_and_is_not_thawed(bench: Bench) -> None:
    node = await held(bench)
    reply = await node.ask("echo")
    assert (
        reply.status == 503
        and reply.headers["X-Kube32-Frozen"] == bench.cluster.pod("echo")["metadata"]["uid"]
    )
    reply = await node.thaw("echo")
    assert reply.status == 409
    assert reply.json == {
        "reason": "Held",
        "message": "pod default/echo is held for checkpoint move",
        "checkpoint": "move",
    }
    assert (await node.ask("echo")).status == 503


async def test_the_copy_outlives_the_pods_binding_and_gives_the_same_snapshot_to_whoever_asks(
    bench: Bench,
) -> None:
    node = await held(bench)
    first = await freeze(node)
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    await tools.until(lambda: worker_of(node).away)
    again = await freeze(node)
    assert again.status == 200 and again.body == first.body
    assert (await node.ask("echo")).headers["X-Kube32-Frozen"]


@pytest.mark.parametrize("query", ["?checkpoint=move", "?leave=frozen&uid=c-1", "?checkpoint=move&uid=c-1"])
async def test_a_hold_needs_both_names_and_leave_frozen(bench: Bench, query: str) -> None:
    node = await bench.node()
    await bench.running("echo")
    reply = await node.checkpoint("echo", query)
    assert reply.status == 400
    assert reply.json["message"] == "checkpoint and uid must be given together, and only with leave=frozen"


async def test_a_pod_is_held_for_one_checkpoint_until_that_is_over(bench: Bench) -> None:
    node = await held(bench)
    checkpoint(bench, name="later", uid="c-2")
    reply = await freeze(node, "later", "c-2")
    assert reply.status == 409 and reply.json["checkpoint"] == "move"
    checkpoint(bench, "Failed")
    assert (await freeze(node, "later", "c-2")).status == 200
    reply = await node.thaw("echo")
    assert reply.status == 409 and reply.json["checkpoint"] == "later"


# --- look ---


@pytest.mark.parametrize("phase", ["Failed", "Completed", "gone", "another"])
async def test_a_pod_goes_on_with_its_state_when_its_checkpoint_is_over(bench: Bench, phase: str) -> None:
    node = await held(bench)
    if phase == "gone":
        bench.cluster.remove("Checkpoint", "move", "default")
    elif phase == "another":
        checkpoint(bench, uid="c-9")
    else:
        checkpoint(bench, phase)
    reply = await node.thaw("echo")
    assert reply.status == 200 and reply.json == {"thawed": True}
    assert (await node.ask("echo")).body == b"200"
    assert (await node.thaw("echo")).status == 404


async def test_a_pod_goes_on_by_itself_when_nobody_says_that_the_move_has_failed(bench: Bench) -> None:
    bench.limits = bench.limits.replace(pod_held_look_ms=20)
    node = await held(bench)
    checkpoint(bench, "Failed")
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"200"
    # The request to freeze comes again, long after its move.
    assert (await freeze(node)).status == 200
    await tools.until(lambda: worker_of(node).hold is None)
    assert (await node.ask("echo")).body == b"300"


@pytest.mark.parametrize("path", ["checkpoints/move", "pods/echo"])
@pytest.mark.parametrize("answer", [429, 503, "none", "lost"])
async def test_a_look_without_a_clear_answer_changes_nothing(
    bench: Bench, path: str, answer: int | str
) -> None:
    node = await held(bench)
    checkpoint(bench, "Failed")
    bench.cluster.script("GET", path, answer)
    reply = await node.thaw("echo")
    assert reply.status == 503 and reply.json["reason"] == "ServiceUnavailable"
    assert worker_of(node).hold is not None
    assert (await node.thaw("echo")).status == 200


async def test_a_copy_is_dropped_when_its_pod_runs_elsewhere(bench: Bench) -> None:
    node = await held(bench)
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    assert (await node.thaw("echo")).status == 409
    checkpoint(bench, "Completed")
    assert (await node.thaw("echo")).status == 404
    await tools.until(lambda: node.kubelet.registry.worker("default", "echo") is None)
    assert (await node.ask("echo")).status == 404


@pytest.mark.parametrize("phase", ["Moving", "Failed"])
async def test_another_pod_of_the_name_starts_like_any_other_and_the_copy_goes(
    bench: Bench, phase: str
) -> None:
    node = await held(bench)
    checkpoint(bench, phase)
    bench.cluster.replace_pod("echo", "one")
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"100"


async def test_a_pod_that_is_deleted_while_it_is_held_ends(bench: Bench) -> None:
    node = await held(bench)
    pod = bench.cluster.pod("echo")
    pod["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    bench.cluster.put("Pod", pod, "default")
    await tools.until(lambda: ("default", "echo") not in bench.cluster.objects["Pod"])
    await tools.until(lambda: node.kubelet.registry.worker("default", "echo") is None)


async def test_facts_from_before_a_pause_are_read_anew(bench: Bench, monkeypatch: pytest.MonkeyPatch) -> None:
    node = await held(bench)
    checkpoint(bench, "Failed")
    held_pods = node.kubelet._held
    times = iter([1.0, 3601.0])
    clock = held_pods._clock
    monkeypatch.setattr(held_pods, "_clock", lambda: next(times, None) or clock())
    assert (await node.thaw("echo")).status == 503
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"200"


# --- undo: the pod comes back, and its copy goes on ---


async def test_a_pod_that_comes_back_goes_on_from_its_copy_without_a_restore(bench: Bench) -> None:
    node = await held(bench)
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    await tools.until(lambda: worker_of(node).away)
    pod = bench.cluster.replace_pod("echo", "one")
    await bench.until_ready("echo")
    await tools.until(lambda: worker_of(node).hold is None)
    assert (await node.ask("echo")).body == b"200"
    assert ("GET", "checkpoints/move/data") not in bench.cluster.requests
    uid = pod["metadata"]["uid"]
    assert tools.status(bench.cluster.pod("echo"))["containerID"] == f"wasm://{uid}/main/0"
    # It moves again like any other, and its files are still removed with it.
    checkpoint(bench, name="second", uid="c-2")
    assert (await freeze(node, "second", "c-2")).status == 200


@pytest.mark.parametrize("answer", [429, 500, 503, "none", "lost"])
async def test_a_copy_serves_only_when_its_start_is_answered(bench: Bench, answer: int | str) -> None:
    node = await held(bench)
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    await tools.until(lambda: worker_of(node).away)
    left = bench.cluster.script("PATCH", "pods/echo/status", answer, answer)
    bench.cluster.replace_pod("echo", "one")
    await tools.until(lambda: len(left) < 2)
    assert (await node.ask("echo")).status == 503 or not left
    await tools.until(lambda: worker_of(node).hold is None)
    assert not left and (await node.ask("echo")).body in (b"200", b"300")


async def test_a_deadline_that_passes_while_the_pod_is_away_does_not_end_its_copy(bench: Bench) -> None:
    node = await held(bench, spec={"activeDeadlineSeconds": 3600})
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    await tools.until(lambda: worker_of(node).away)
    worker_of(node)._on_deadline()
    await tools.pause(0.05)
    bench.cluster.replace_pod("echo", "one")
    await tools.until(lambda: worker_of(node).hold is None)
    assert (await node.ask("echo")).body == b"200"


@pytest.mark.parametrize("answer", [403, 404, 409])
async def test_a_copy_whose_pod_was_taken_away_again_stays_held(bench: Bench, answer: int) -> None:
    node = await held(bench)
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    await tools.until(lambda: worker_of(node).away)
    left = bench.cluster.script("PATCH", "pods/echo/status", answer)
    bench.cluster.replace_pod("echo", "one")
    await tools.until(lambda: not left)
    bench.cluster.replace_pod("echo", "two")
    await tools.until(lambda: worker_of(node).away)
    assert worker_of(node).hold is not None and (await node.ask("echo")).status == 503
    bench.cluster.replace_pod("echo", "one")
    await tools.until(lambda: worker_of(node).hold is None)
    assert (await node.ask("echo")).body == b"200"


async def test_a_pod_that_came_back_keeps_its_files_over_a_restart_of_its_container(bench: Bench) -> None:
    mount = {"volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}]}
    node = await held(bench, container=mount, spec={"volumes": [{"name": "tmp", "emptyDir": {}}]})
    before = worker_of(node).context.directory / "volumes" / "tmp" / "note"
    before.write_text("kept")
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    await tools.until(lambda: worker_of(node).away)
    bench.cluster.replace_pod("echo", "one")
    await tools.until(lambda: worker_of(node).hold is None)
    after = worker_of(node).context.directory / "volumes" / "tmp" / "note"
    assert after != before and after.read_text() == "kept"
    bench.cluster.remove("Pod", "echo", "default")
    await tools.until(lambda: not before.exists() and not after.parent.parent.parent.exists())


# --- events ---


async def test_late_events_reach_the_pod_once_and_before_those_that_came_to_its_new_node(
    bench: Bench,
) -> None:
    one, two = await held(bench, annotations=TOPICS), await bench.node("two")
    nodes = {"one": one, "two": two}

    def publish(namespace: str, topic: str, payload: bytes, pod: str) -> int:
        node = nodes[bench.cluster.pod(pod)["spec"]["nodeName"]]
        return int(node.kubelet.registry.deliver(namespace, topic, payload, pod))

    bench.cluster.on_publish = publish
    bench.cluster.data["Checkpoint", "move"] = (await freeze(one)).body
    assert one.kubelet.registry.deliver("default", "news", b"late") == 1
    left = bench.cluster.script("PATCH", "pods/echo/status", *[503] * 3)
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    await tools.until(lambda: [p for p in bench.cluster.published if p[2:] == (b"late", "echo")])
    # The copy takes no more events: they go to the new node.
    assert one.kubelet.registry.deliver("default", "news", b"newer") == 0
    await tools.until(lambda: two.kubelet.registry.worker("default", "echo") is not None)
    assert two.kubelet.registry.deliver("default", "news", b"newer") == 1
    await tools.until(lambda: not left)
    await tools.until(lambda: not worker_of(two).restoring)
    checkpoint(bench, "Completed")
    assert (await one.thaw("echo")).status == 404
    await tools.until(lambda: one.kubelet.registry.worker("default", "echo") is None)
    assert (await two.ask("echo")).body == b"221"
    assert len([p for p in bench.cluster.published if p[3]]) == 1


async def test_events_of_a_pod_that_comes_back_are_neither_lost_nor_doubled(bench: Bench) -> None:
    one, two = await held(bench, annotations=TOPICS), await bench.node("two")
    nodes, delivered = {"one": one, "two": two}, []

    def publish(namespace: str, topic: str, payload: bytes, pod: str) -> int:
        node = nodes[bench.cluster.pod(pod)["spec"]["nodeName"]]
        taken = node.kubelet.registry.deliver(namespace, topic, payload, pod)
        delivered.extend([payload] * taken)
        return taken

    bench.cluster.on_publish = publish
    assert one.kubelet.registry.deliver("default", "news", b"late") == 1
    # The data do not come, so the target only waits.
    bench.cluster.script("GET", "checkpoints/move/data", *[503] * 100)
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    await tools.until(lambda: [p for p in bench.cluster.published if p[2:] == (b"late", "echo")])
    await tools.until(lambda: two.kubelet.registry.deliver("default", "news", b"newer"))
    bench.cluster.replace_pod("echo", "one")
    await tools.until(lambda: worker_of(one).hold is None)
    # The first attempt may come before node one knows that the pod is back.
    await tools.until(lambda: b"newer" in delivered)
    thread = worker_of(one).containers[0].thread
    await tools.until(lambda: not len(thread._backlog.events) and thread.running_call is None)
    assert (await one.ask("echo")).body == b"220"


async def test_a_pod_that_comes_back_is_not_sent_the_late_events_that_it_has_kept(bench: Bench) -> None:
    one = await held(bench, annotations=TOPICS)
    assert one.kubelet.registry.deliver("default", "news", b"late") == 1
    worker, attempts = worker_of(one), []

    def refuse_and_come_back(*event: object) -> int:
        attempts.append(event)
        worker.go_on()
        return 0

    bench.cluster.on_publish = refuse_and_come_back
    worker.away = True
    await hand_over(one.kubelet._client, worker)
    assert len(attempts) == 1
