"""Checkpoint data: the K32S format, uploads and downloads, restores, and the snapshot pool."""

import asyncio
import hashlib
import struct
from contextlib import suppress
from dataclasses import replace
from typing import Any

from kube32.conformance import pods
from kube32.conformance._conditions import SMALL_PROFILE
from kube32.conformance.normalize import without
from kube32.conformance.raw import raw_status
from kube32.conformance.scenario import scenario
from kube32.conformance.session import DATA, OCTETS, Session, manifest
from kube32.conformance.tables import observe_table
from kube32.contract import K32S, NAMES
from kube32.formats import k32s
from kube32.model.footprint import ANY_NODE

_GOLDEN = DATA / "snapshots"


def _sealed(content: bytes) -> bytes:
    return content + hashlib.sha256(content).digest()


async def _round_trip(s: Session, name: str) -> None:
    data = (_GOLDEN / f"{name}.k32s").read_bytes()
    path = await pods.import_snapshot(s, name)
    stored = await s.compare(f"upload {name}", 200, "PUT", path, data, OCTETS, ignore=("managedFields",))
    facts = [
        stored["status"].get(key, 0) for key in ("sizeBytes", "snapshotSha256", "imageSha256", "podTimeMs")
    ]
    snapshot = k32s.decode(data, limits=ANY_NODE)
    s.expect(
        f"size, digests and pod time of {name}",
        facts,
        [len(data), data[-K32S.trailer_bytes :].hex(), snapshot.image_sha256.hex(), snapshot.pod_time_ms],
    )
    download = await s.send("GET", path)
    s.expect(f"the download of {name} equals the upload", download.data == data)
    s.observe(f"headers of {name}", [download.headers.get(header) for header in K32S.headers.values()])
    await s.delete("Checkpoint", name)
    await s.compare(f"{name} after its deletion", 404, "GET", await pods.import_snapshot(s, name))


@scenario()
async def golden_files(s: Session) -> None:
    for file in sorted(_GOLDEN.glob("*.k32s")):
        await _round_trip(s, file.stem)


@scenario()
async def damaged(s: Session) -> None:
    data = (_GOLDEN / "tables-and-globals.k32s").read_bytes()
    content, path = data[: -K32S.trailer_bytes], await pods.import_snapshot(s, "kept", data)
    for step, bad in {
        "magic": _sealed(b"NOPE" + content[4:]),
        "version": _sealed(content[:4] + b"\x09" + content[5:]),
        "flags": _sealed(content[:6] + b"\x01" + content[7:]),
        "trailer": content + bytes(K32S.trailer_bytes),
        "truncated": data[:-40],
        "extended": data + b"x",
        "empty": b"",
    }.items():
        await s.compare(step, 422, "PUT", path, bad, OCTETS)
    await s.compare("wrong content type", 415, "PUT", path, data)
    chunked = f"Content-Type: {K32S.content_type}\r\nTransfer-Encoding: chunked\r\n"
    s.expect(
        "HTTP status of an upload without Content-Length",
        await raw_status(s, f"PUT {path} HTTP/1.1", chunked),
        411,
    )
    whole = f"Content-Type: {K32S.content_type}\r\nContent-Length: {len(data)}\r\n"
    with suppress(TimeoutError):  # the client gives up in the middle of its upload
        await asyncio.wait_for(raw_status(s, f"PUT {path} HTTP/1.1", whole, data[:2000]), 0.5)
    await s.until(
        "an upload after a broken one", lambda: s.send("PUT", path, data, OCTETS), lambda got: got.code == 200
    )
    await s.compare("unknown Checkpoint", 404, "PUT", s.path("Checkpoint", "absent", "data"), data, OCTETS)
    s.expect("the stored snapshot is unchanged by refused uploads", (await s.send("GET", path)).data == data)


@scenario()
async def status_subresource(s: Session) -> None:
    path, labels = s.path("Checkpoint", "a"), {"labels": {NAMES.label_trigger: "import"}}
    obj = manifest("Checkpoint", "a", metadata=labels, spec={"podName": "a"}, status={"message": "create"})
    await s.compare("create without spec.podName", 422, "POST", s.path("Checkpoint"), {**obj, "spec": {}})
    created = await s.compare("create", 201, "POST", s.path("Checkpoint"), obj)
    s.expect("default action", created["spec"]["action"], "Save")
    patched = await s.compare("patch", 200, "PATCH", path, {"status": {"message": "patch"}})
    s.expect(
        "status.message after a create and a patch of the main resource",
        [o.get("status", {}).get("message") for o in (created, patched)],
        [None, None],
    )
    change = {"spec": {"podName": "b"}, "status": {"message": "status"}}
    found = await s.compare("patch the status", 200, "PATCH", f"{path}/status", change)
    s.expect(
        "spec.podName and status.message after a status patch",
        (found["spec"]["podName"], found["status"]["message"]),
        ("a", "status"),
    )


async def _saved_probe(s: Session) -> k32s.Snapshot:
    await pods.run_pod(s, "probe")
    await pods.probe(s, "probe")
    await pods.checkpoint(s, "saved", "probe", "Saved")
    return k32s.decode((await s.send("GET", s.path("Checkpoint", "saved", "data"))).data, limits=ANY_NODE)


@scenario(on_node=True)
async def save_and_restore(s: Session) -> None:
    snapshot = await _saved_probe(s)
    await pods.observe_event(s, "probe", "Checkpointed")
    cells = await observe_table(s, "Checkpoint", "saved", "Size", "Message")
    s.expect(
        "Pod, Action and Phase columns",
        [cells[title] for title in ("Pod", "Action", "Phase")],
        ["probe", "Save", "Saved"],
    )
    s.expect("request count of the original pod", (await pods.probe(s, "probe")).counter, 2)

    edited = replace(snapshot, pod_time_ms=10**9, events=[k32s.HeldEvent("news", b"held")])
    await pods.import_snapshot(s, "copy", _with_unknown_section(k32s.encode(edited)))
    await pods.run_pod(s, "copy", {NAMES.ann_restore_from: "copy", NAMES.ann_topics: "news"})
    state = await pods.probe(s, "copy")
    s.expect(
        "counts of requests, inits, restores and events",
        (state.counter, state.inits, state.restores, state.events),
        (2, 1, 1, 1),
    )
    s.expect("the pod's clock resumes from the snapshot's time", state.time_ms >= edited.pod_time_ms)
    s.expect("restore count when the held event is delivered", state.restores_at_last_event, 1)
    await pods.observe_event(s, "copy", "Restored")


@scenario(on_node=True)
async def settings_from_the_spec(s: Session) -> None:
    """A restored pod has the environment, topics, tick interval and limit of its own spec, and new randomness."""
    await pods.run_pod(
        s,
        "probe",
        {NAMES.ann_topics: "old", NAMES.ann_tick_interval: "1h"},
        container={"env": [{"name": "SETTING", "value": "old."}]},
    )
    await pods.checkpoint(s, "saved", "probe", "Saved")
    original = await pods.probe(s, "probe", "environment")
    await pods.run_pod(
        s,
        "copy",
        {NAMES.ann_restore_from: "saved", NAMES.ann_topics: "new", NAMES.ann_tick_interval: "100ms"},
        memory="8Ki",
        container={"env": [{"name": "SETTING", "value": "new."}]},
    )
    copy = await pods.probe(s, "copy", "environment")
    s.expect(
        "settings of the original and the copy, and the copy's restore count",
        (original.setting, copy.setting, copy.restores),
        (b"old.", b"new.", 1),
    )
    s.expect("the original and the copy get different random numbers", original.random != copy.random)
    for topic in ("old", "new"):
        path = s.path("Node", s.nodes[0], f"proxy/events/{s.namespace}/{topic}")
        await s.call("POST", path, topic.encode(), OCTETS)
    copy = await s.until(
        "the copy to run ticks and receive an event",
        lambda: pods.probe(s, "copy", "state"),
        lambda state: state.ticks > original.ticks + 2 and state.last_event == ord("n"),
    )
    s.expect("number of events that the copy received", copy.events, 1)
    s.expect("memory size of the copy in bytes", (await pods.snapshot(s, "copy")).memory_bytes, 8192)


@scenario(on_node=True)
async def container_and_footprint(s: Session) -> None:
    async def save() -> Any:
        await s.delete("Checkpoint", "main")
        await s.create("Checkpoint", "main", spec={"podName": "probe", "containerName": "main"})
        return (await pods.in_phase(s, "Checkpoint", "main", "Saved"))["status"]

    await pods.run_pod(s, "probe")
    await pods.checkpoint(s, "other", "probe", "Failed", containerName="other")
    status = await s.until("a Checkpoint with status.footprint.moduleBytes", save, pods.has_live_footprint)
    s.observe("footprint", status["footprint"])


def _with_unknown_section(data: bytes) -> bytes:
    content, count_at = bytearray(data[: -K32S.trailer_bytes]), K32S.header.size - 4
    struct.pack_into("<I", content, count_at, struct.unpack_from("<I", content, count_at)[0] + 1)
    return _sealed(bytes(content) + K32S.section_header.pack(99, 1) + b"x")


@scenario(on_node=True)
async def failed_restores(s: Session) -> None:
    """The pod fails with RestoreError, and is then replaced by one that starts afresh."""
    snapshot = await _saved_probe(s)
    first, *others = snapshot.globals
    for name, unfit in {
        "other-module": replace(snapshot, image_sha256=bytes(32)),
        "more-memory": replace(snapshot, memory_bytes=8192, memory=bytes(8192)),
        "other-globals": replace(snapshot, globals=snapshot.globals[:1]),
        "global-type": replace(snapshot, globals=[replace(first, type="i64"), *others]),
        "other-tables": replace(snapshot, tables=[]),
        "table-entry": replace(snapshot, tables=[k32s.Table(0, [1000])]),
        "no-data": None,
    }.items():
        await pods.import_snapshot(s, name, k32s.encode(unfit) if unfit else None)
        async with s.watch(f"{s.path('Pod')}?watch=1&fieldSelector=metadata.name={name}") as events:
            await pods.create_pod(s, name, {NAMES.ann_restore_from: name})
            while (status := (await anext(events))["object"]["status"])["phase"] == "Pending":
                pass
        ended = status["containerStatuses"][0]["state"]["terminated"]
        s.expect(name, (status["phase"], ended["reason"]), ("Failed", "RestoreError"))
        s.expect(
            f"{name}: the message reports a failed restore",
            ended["message"].startswith("cannot restore the snapshot: "),
        )
        s.observe(name, without(ended, "containerID", "startedAt"))
        await pods.ready(s, name)
        state = await pods.probe(s, name)
        s.expect(f"{name}: request count and restore count", (state.counter, state.restores), (1, 0))
        await pods.observe_event(s, name, "MoveFailed")
        await s.delete("Pod", name)
        await s.delete("Checkpoint", name)


def _blank(pages: int) -> bytes:
    size = pages * K32S.page_bytes
    return k32s.encode(k32s.Snapshot(bytes(32), size, pages, 0, 0, bytes(size)))


@scenario(disruptive=True, only_if=SMALL_PROFILE)
async def full_pool(s: Session) -> None:
    pages = s.side.limits.snapshot_pool_bytes // K32S.page_bytes
    stored = [await pods.import_snapshot(s, f"quarter-{number}", _blank(pages // 4)) for number in range(4)]
    await s.compare(
        "upload larger than the snapshot pool",
        413,
        "PUT",
        await pods.import_snapshot(s, "large"),
        _blank(pages),
        OCTETS,
    )
    s.expect(
        "HTTP status of each snapshot's download, oldest first",
        [(await s.send("GET", path)).code for path in stored],
        [404, 200, 200, 200],
    )
    dropped = await s.wait(
        "Checkpoint", "quarter-0", "to report dataGone", lambda obj: obj["status"]["dataGone"]
    )
    s.observe("dataGone", dropped["status"]["dataGone"])
