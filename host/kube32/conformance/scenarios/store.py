"""The object store as clients see it: versions, lists, watches and durability."""

import asyncio
from functools import partial
from typing import Any
from urllib.parse import quote

from kube32.conformance import nodes, pods
from kube32.conformance._conditions import SMALL_PROFILE, Needs
from kube32.conformance.errors import Unmet
from kube32.conformance.normalize import without_numbers
from kube32.conformance.samples import sample
from kube32.conformance.scenario import scenario
from kube32.conformance.session import TABLE, Session, manifest
from kube32.contract import NAMES
from kube32.model.objects import is_true, name_of, node_of, version_of


@scenario()
async def versions(s: Session) -> None:
    first, other = await s.create("Secret", "a"), await s.create("ConfigMap", "b")
    changed = await s.patch("Secret", "a", stringData={"a": "1"})
    s.expect(
        "resource versions increase across kinds", version_of(first) < version_of(other) < version_of(changed)
    )
    same = await s.patch("Secret", "a", stringData={"a": "1"})
    s.expect("resource version after a no-op write", version_of(same), version_of(changed))
    path = s.path("Secret", "a")
    await s.compare("update with a stale resource version", 409, "PUT", path, first)
    last = await s.compare("update without a resource version", 200, "PUT", path, manifest("Secret", "a"))
    await s.delete("Secret", "a")
    s.expect(
        "a deletion increases the resource version",
        version_of(await s.call("GET", s.path("Secret"))) > version_of(last),
    )


@scenario()
async def concurrent_writes(s: Session) -> None:
    await s.create("ConfigMap", "shared")
    written = await asyncio.gather(*(s.patch("ConfigMap", "shared", data={key: key}) for key in "abcd"))
    s.expect("number of distinct resource versions", len({version_of(obj) for obj in written}), 4)
    found = await s.compare("result", 200, "GET", s.path("ConfigMap", "shared"))
    s.expect("keys", sorted(found["data"]), list("abcd"))


@scenario()
async def lists(s: Session) -> None:
    """A list covers exactly one namespace, even if its name is a prefix of another."""
    await s.create("Namespace", f"{s.namespace}-b")
    await s.call("POST", f"/api/v1/namespaces/{s.namespace}-b/secrets", manifest("Secret", "elsewhere"))
    for name in ("b", "ab", "a"):
        await s.create("Secret", name)
    first = await s.compare("first page", 200, "GET", f"{s.path('Secret')}?limit=2")
    path = f"{s.path('Secret')}?limit=2&continue={quote(first['metadata']['continue'])}"
    rest = await s.compare("last page", 200, "GET", path)
    s.expect("names", [name_of(item) for item in first["items"] + rest["items"]], ["a", "ab", "b"])
    await s.compare(
        "all namespaces", 200, "GET", f"/api/v1/secrets?fieldSelector=metadata.namespace={s.namespace}-b"
    )


@scenario()
async def object_size(s: Session) -> None:
    most = s.side.limits.store_value_bytes
    # Unlike the data of a ConfigMap, this field has no limit of its own.
    large = manifest("ServiceAccount", "large", secrets=[{"name": "x" * most}])
    await s.compare(
        "object above the size limit", 413, "POST", s.path("ServiceAccount"), large, ignore=("message",)
    )
    await s.create("ConfigMap", "fits", data={"a": "x" * 60_000})
    s.expect(
        "length of the stored ConfigMap value", len((await s.get("ConfigMap", "fits"))["data"]["a"]), 60_000
    )


async def _next_events(s: Session, step: str, events: Any, *types: str) -> list[Any]:
    found = [await anext(events) for _ in types]
    s.expect(step, tuple(event["type"] for event in found), types)
    s.observe(step, found)
    return found


@scenario()
async def watch(s: Session) -> None:
    path = f"{s.path('Secret')}?watch=1"
    first = await s.create("Secret", "a")
    async with s.watch(path) as events, s.watch(f"{path}&labelSelector=tier") as selected:
        await _next_events(s, "current objects", events, "ADDED")
        await s.patch("Secret", "a", metadata={"labels": {"tier": "web"}})
        await s.patch("Secret", "a", metadata={"labels": None})
        await s.delete("Secret", "a")
        seen = await _next_events(s, "changes", events, "MODIFIED", "MODIFIED", "DELETED")
        order = [version_of(event["object"]) for event in seen]
        s.expect("order of the events' resource versions", order, sorted(set(order)))
        await _next_events(
            s, "an object starts and stops matching the selector", selected, "ADDED", "DELETED"
        )
    async with s.watch(f"{path}&resourceVersion={version_of(first)}") as events:
        await _next_events(s, "replay", events, "MODIFIED", "MODIFIED", "DELETED")
    last = await s.create("Secret", "b")
    initial = "sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
    async with s.watch(f"{path}&{initial}") as events:
        _, end = await _next_events(s, "initial events", events, "ADDED", "BOOKMARK")
        s.expect("bookmark", end["object"]["metadata"]["annotations"], {"k8s.io/initial-events-end": "true"})
        s.expect("the bookmark is not older than the objects", version_of(end["object"]) >= version_of(last))
    async with s.watch(f"{path}&resourceVersion=0&timeoutSeconds=1", TABLE) as events:
        kinds = [event["object"]["kind"] async for event in events]
        s.expect("object kinds received by a Table watch until its timeout", kinds, ["Table"])


async def _expired(s: Session, step: str, kind: str, version: int, cause: str = "too old") -> None:
    async with s.watch(f"{s.path(kind)}?watch=1&resourceVersion={version}") as events:
        event = await anext(events)
        status = event["object"]
        s.expect(step, (event["type"], status.get("code"), status.get("reason")), ("ERROR", 410, "Expired"))
        s.expect(f"{step}: cause", status["message"].partition(" resource version")[0], cause)
        s.observe(step, {**status, "message": without_numbers(status["message"])})
        s.expect(f"{step}: next event", await anext(events, None), None)


@scenario()
async def watch_from_the_future(s: Session) -> None:
    await _expired(s, "watch", "Secret", 2**62, "Too large")
    await s.compare("list", 504, "GET", f"{s.path('Secret')}?resourceVersion={2**62}", ignore=("message",))


@scenario(
    "Deployment",
    pods=3,
    only_if=Needs(
        "a control plane with a larger profile than board", lambda side: side.limits.profile != "board"
    ),
)
async def watch_after_a_rollout(s: Session) -> None:
    """The history holds the creation and one rollout of a small Deployment."""
    await pods.image(s)
    start = version_of(await s.call("GET", s.path("Deployment")))
    await pods.run_deployment(s, "web", 2)
    await s.patch("Deployment", "web", spec={"template": {"metadata": {"labels": {"version": "2"}}}})
    last, types = version_of(await pods.rolled_out(s, "web")), []
    async with s.watch(f"{s.path('Deployment')}?watch=1&resourceVersion={start}") as events:
        async for event in events:
            types.append(event["type"])
            if event["type"] == "ERROR" or version_of(event["object"]) == last:
                break
    s.expect("replayed events", (types[0], set(types[1:])), ("ADDED", {"MODIFIED"}))


@scenario(only_if=SMALL_PROFILE)
async def watch_history(s: Session) -> None:
    """Uses Leases, which cause no flash wear."""
    count = s.side.limits.watch_ring_events + 2
    quiet = await s.create("Secret", "quiet")
    created = [await s.create("Lease", f"lease-{number}") for number in range(count)]
    await _expired(s, "watch from an expired resource version", "Lease", version_of(created[0]))
    async with s.watch(f"{s.path('Lease')}?watch=1") as events:
        await _next_events(s, "initial events that exceed the watch buffer", events, *["ADDED"] * count)
    async with s.watch(f"{s.path('Secret')}?watch=1&resourceVersion={version_of(quiet)}") as events:
        await s.delete("Secret", "quiet")
        await _next_events(s, "watch of a kind with no evicted events", events, "DELETED")

    async def replay() -> bool:
        """Repeated if the writes of nodes displace the events first."""
        written = [
            version_of(await s.patch("Lease", "lease-0", spec={"leaseTransitions": number}))
            for number in range(s.side.limits.watch_stream_buffer_events + 2)
        ]
        async with s.watch(f"{s.path('Lease')}?watch=1&resourceVersion={written[0]}") as events:
            for version in written[1:]:
                event = await anext(events, None)
                if event is None or event["type"] == "ERROR":
                    return False
                s.expect("resource version of a replayed event", version_of(event["object"]), version)
        return True

    await s.until("a replay of events that exceed the watch buffer", replay)


@scenario()
async def periodic_bookmark(s: Session) -> None:
    path = f"{s.path('Secret')}?watch=1"
    async with s.watch(path) as plain, s.watch(f"{path}&allowWatchBookmarks=true") as events:
        (bookmark,) = await _next_events(s, "idle watch", events, "BOOKMARK")
        await s.create("Secret", "a")
        await _next_events(s, "watch without allowWatchBookmarks", plain, "ADDED")
    async with s.watch(f"{path}&resourceVersion={version_of(bookmark['object'])}") as events:
        await _next_events(s, "watch resumed from the bookmark", events, "ADDED")


@scenario(power_cycle=True)
async def power_loss(s: Session) -> None:
    finished = []
    for module, phase in (("job", "Succeeded"), ("failing", "Failed")):
        await pods.create_pod(s, module, module=module, restartPolicy="Never")
        finished.append(await pods.in_phase(s, "Pod", module, phase))
    has_cooldown = s.settings.disruptive and len(s.nodes) > 1
    if has_cooldown:
        await _start_cooldown(s)
    placed = {f"probe-{index}": node for index, node in enumerate(s.nodes[:2])}
    for name, node in placed.items():
        await pods.run_pod(s, name, nodeName=node)
        await pods.probe(s, name)
    await pods.checkpoint(s, "saved", "probe-0", "Saved")
    await asyncio.sleep(
        2 * s.side.limits.journal_controller_flush_ms / 1000
    )  # what controller writes are promised
    volatile = [await s.call("POST", s.path(kind), sample(s, kind)) for kind in ("Lease", "Event")]
    await s.create("Secret", "deleted")
    await s.create("Secret", "kept")
    await s.call("POST", f"{s.path('Secret')}?dryRun=All", manifest("Secret", "dry-run"))
    await s.create("ConfigMap", "updated")
    updated = await s.call(
        "PUT", s.path("ConfigMap", "updated"), manifest("ConfigMap", "updated", data={"a": "1"})
    )
    await s.delete("Secret", "deleted")
    kept = await s.patch("Secret", "kept", stringData={"last": "write"})
    unjournaled = await s.patch("Lease", "sample", spec={"holderIdentity": "last"})

    await _power_cycle(s)

    s.expect("patched Secret after the power loss", await s.get("Secret", "kept"), kept)
    s.expect("updated ConfigMap after the power loss", await s.get("ConfigMap", "updated"), updated)
    for name in ("deleted", "dry-run"):
        await s.compare(name, 404, "GET", s.path("Secret", name))
    for obj in volatile:
        await s.compare(obj["kind"], 404, "GET", s.path(obj["kind"], name_of(obj)))
    s.expect(
        "resource versions increase across the power loss",
        version_of(await s.create("Secret", "new")) > version_of(unjournaled),
    )
    await _expired(s, "watch from a resource version before the power loss", "Secret", version_of(kept))
    await s.get("Checkpoint", "saved")
    data = await s.send("GET", s.path("Checkpoint", "saved", "data"))
    s.expect(
        "HTTP status of the snapshot's download", data.code, 200 if s.side.limits.profile == "laptop" else 404
    )
    await _check_pods(s, placed)
    for pod in finished:
        s.expect(f"finished pod {name_of(pod)}", (await s.get("Pod", name_of(pod)))["status"], pod["status"])
    if has_cooldown:
        await _migrate_to_faster(s, *s.nodes[:2])


async def _start_cooldown(s: Session) -> None:
    """Leaves a pod on the second node that may not migrate automatically for ten minutes, or until a restart."""
    for name in s.nodes[:2]:
        await nodes.restore_afterwards(s, name)
    s.undo_with("DELETE", s.path("Pod"))
    await pods.run_pod(
        s,
        "swift",
        {NAMES.ann_migration: "Auto", NAMES.ann_placement: "fastest"},
        affinity=pods.on_nodes(*s.nodes[:2]),
    )
    await _migrate_to_faster(s, s.nodes[1], s.nodes[0])
    await pods.triggered(s, "placement", "Completed")


async def _migrate_to_faster(s: Session, fast: str, slow: str) -> None:
    async def read() -> Any:  # a kubelet that reconnects reports its measured speed again
        await nodes.set_speed(s, slow, 1)
        await nodes.set_speed(s, fast, 2)
        return await s.get("Pod", "swift")

    await s.until(
        "a migration to the faster node", read, lambda pod: node_of(pod) == fast and is_true(pod, "Ready")
    )


async def _power_cycle(s: Session) -> None:
    async def responds(path: str, code: int) -> bool:
        try:
            return (await s.send("GET", path)).code == code
        except Unmet:
            return False

    is_ready = partial(responds, "/readyz", 200)
    assert s.side.power_cycle is not None
    s.cleanup.push_async_callback(s.until, "the control plane to be ready", is_ready)
    await s.side.power_cycle()
    await s.side.client.transport.renew()
    await s.until(
        "a restart of the control plane, which discards Leases",
        partial(responds, s.path("Lease", "sample"), 404),
    )
    await s.until("the control plane to be ready", is_ready)


async def _check_pods(s: Session, placed: dict[str, str]) -> None:
    """Pods on the control plane's node start afresh; those on workers keep their state."""
    for name, node in placed.items():
        read = partial(s.send, "GET", s.path("Pod", name, "proxy/state"))
        await s.until(f"pod {name} to respond", read, lambda response: response.code == 200)
        await s.wait("Node", node, "to be Ready", lambda obj: is_true(obj, "Ready"))
        expected = 1 if node == s.side.nodes[0].name else 2
        s.expect(f"request count of pod {name}", (await pods.probe(s, name)).counter, expected)
