"""Handles GET and PUT of checkpoints/<name>/data: receives, checks and sends snapshots as streams.

Implements "Checkpoint objects and data" of the specification. The data is in the snapshot pool, not in the
object store.
"""

import asyncio
import logging
from collections.abc import AsyncIterator
from typing import Any
from urllib.parse import urlencode

from kube32.api.cluster import Cluster
from kube32.api.data.snapshot_files import SnapshotDamaged, SnapshotFacts, read_snapshot
from kube32.api.data.snapshot_pool import (
    Incoming,
    NoRoom,
    SnapshotTooLarge,
    StoredSnapshot,
    note_gone,
)
from kube32.api.http import BodyCut, Request, Response
from kube32.api.routes import RequestInfo
from kube32.api.status import (
    ApiFailure,
    bad_request,
    conflict,
    internal,
    method_not_allowed,
    not_found,
    object_details,
    too_large,
    unprocessable,
    unsupported_media,
)
from kube32.api.subresources.proxy import passed_on
from kube32.contract import K32S, KUBELET, Limits, resource_of, text
from kube32.formats.k32s import Reader, SnapshotRefused
from kube32.formats.times import rfc3339
from kube32.model.checkpoints import awaits, is_import, is_kept, is_open
from kube32.model.footprint import ANY_NODE, of_snapshot
from kube32.model.objects import (
    Obj,
    containers,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.store import Entry, NotFound
from kube32.system.disk import is_full

_LOG = logging.getLogger(__name__)


async def handle(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """GET returns the snapshot, if need be from the node that holds the pod frozen; without one 404, or 503 while a
    move may still bring it. PUT stores a snapshot and returns the Checkpoint.
    """
    key = resource_of("Checkpoint").object_key(info.namespace, info.name)
    entry = cluster.store.get(key)
    if entry is None:
        raise not_found(resource_of("Checkpoint"), info.name)
    if info.verb == "get":
        return await _answer(cluster, entry, info.name)
    if info.verb == "update":
        return await _receive(cluster, request, entry, info.name)
    raise method_not_allowed()


async def _answer(cluster: Cluster, entry: Entry, name: str) -> Response:
    snapshot = await _load(cluster, entry.key)
    if snapshot is None and is_open(entry.obj):
        if (passed := await _pass_on(cluster, entry.obj)) is not None:
            return passed
        message = text.answers.checkpoint_no_data_yet(name=name)
        raise ApiFailure(503, message, headers={"Retry-After": "1"})
    if snapshot is None:
        message = text.answers.checkpoint_no_data(name=name)
        raise ApiFailure(404, message, details=object_details(resource_of("Checkpoint"), name))
    headers = {
        "Content-Length": str(snapshot.size),
        K32S.headers["image_sha256"]: snapshot.facts.image_sha256,
        K32S.headers["snapshot_sha256"]: snapshot.facts.snapshot_sha256,
        K32S.headers["pod_time_ms"]: str(snapshot.facts.pod_time_ms),
    }
    return Response(200, _stream(snapshot), headers, K32S.content_type)


async def _pass_on(cluster: Cluster, checkpoint: Obj) -> Response | None:
    """Returns the snapshot straight from the pod's old node while the pod is on its way to another one: there may be no
    room for it here, or it was lost by a restart. None if that node does not give it now.
    """
    namespace, source = namespace_of(checkpoint), str(status_of(checkpoint).get("nodeName") or "")
    key = resource_of("Pod").object_key(namespace, str(spec_of(checkpoint).get("podName")))
    pod = cluster.store.get(key)
    if not source or pod is None or not awaits(pod.obj, checkpoint) or node_of(pod.obj) in ("", source):
        return None  # the pod may run
    endpoint, held = KUBELET["checkpoint"], {"checkpoint": name_of(checkpoint), "uid": uid_of(checkpoint)}
    query = endpoint.query(leave="frozen", timeoutMs=cluster.limits.pod_freeze_timeout_ms, **held)
    path = endpoint.path(namespace, name_of(pod.obj), str(containers(pod.obj)[0].get("name")))
    try:
        stream = await cluster.kubelets.request(source, "POST", path, query=urlencode(query))
    except ApiFailure:
        return None
    if stream.status != 200:
        await stream.aclose()
        return None
    return passed_on(stream)


async def _load(cluster: Cluster, key: str) -> StoredSnapshot | None:
    """Returns the snapshot with its bytes. One whose file is damaged is gone, and its Checkpoint says why.

    Raises ApiFailure 503 if the file cannot be read now.
    """
    while (snapshot := cluster.pool.get(key)) is not None and snapshot.file is not None:
        try:
            data = await asyncio.to_thread(read_snapshot, snapshot.file)
            return StoredSnapshot((data,), len(data), snapshot.facts)
        except SnapshotDamaged as damaged:
            if cluster.pool.get(key) is snapshot:  # else it was replaced meanwhile
                cluster.pool.forget(key)
                note_gone(cluster.store, key, str(damaged))
        except OSError as error:
            message = text.answers.data_unreadable(cause=error.strerror or error)
            raise ApiFailure(503, message, headers={"Retry-After": "1"}) from error
    return snapshot


async def _stream(snapshot: StoredSnapshot) -> AsyncIterator[bytes | memoryview]:
    for chunk in snapshot.chunks():
        yield chunk


async def _receive(cluster: Cluster, request: Request, entry: Entry, name: str) -> Response:
    check_octets(request, K32S.content_type)
    size = request.content_length
    if size is None:
        raise ApiFailure(411, text.answers.length_required(), reason="LengthRequired")
    incoming: Incoming | None = None
    try:
        incoming = cluster.pool.begin(entry.key, size)
        facts = await _read(request, incoming, size, ANY_NODE)
        await _keep(incoming, entry, facts)
        incoming.make_room()
        updated = _store(cluster, entry, incoming, facts, name)
    except NoRoom as error:
        raise ApiFailure(413, str(error), headers={"Retry-After": "1"}) from None
    except SnapshotTooLarge as error:
        raise too_large(cluster.limits.snapshot_pool_bytes, str(error)) from None
    except SnapshotRefused as refusal:
        raise unprocessable(str(refusal)) from None
    finally:
        if incoming is not None:
            incoming.abort()
    return Response(200, updated.value)


async def _keep(incoming: Incoming, entry: Entry, facts: SnapshotFacts) -> None:
    """Raises ApiFailure 507 if the disk is full, 500 if it cannot be written.

    The data of a move stay in memory then: it needs them for seconds, and the pod's old node has a copy.
    """
    try:
        await incoming.keep(uid_of(entry.obj), facts)
    except OSError as error:
        if is_open(entry.obj):
            _LOG.warning(
                "cannot write a migration's snapshot to disk, so it is kept only in memory: %s", error
            )
            return
        message = text.answers.data_not_written(cause=error.strerror or str(error))
        if is_full(error):
            raise ApiFailure(507, message, reason="InsufficientStorage") from error
        raise internal(message) from error


def _lasts(cluster: Cluster, incoming: Incoming) -> bool:
    """Whether the snapshot is there as long as its Checkpoint. Without a journal both go together."""
    return incoming.is_written or (cluster.pool.files is None and cluster.store.journal is None)


async def _read(request: Request, incoming: Incoming, size: int, limits: Limits) -> SnapshotFacts:
    """Reads the body into the pool and validates it at the same time."""
    reader = Reader(limits=limits, keep_memory=False)
    found = 0
    try:
        async for chunk in request.chunks():
            found += len(chunk)
            if found > size:
                break
            reader.feed(chunk)
            incoming.write(chunk)
    except BodyCut as error:
        raise bad_request(text.answers.body_incomplete(cause=error)) from None
    if found != size:
        raise bad_request(text.answers.body_length(found=found, expected=size))
    reader.finish()
    assert reader.header is not None
    header = reader.header
    return SnapshotFacts(
        reader.trailer.hex(),
        header.image_sha256.hex(),
        header.pod_time_ms,
        header.unix_time_ms,
        of_snapshot(reader),
    )


def _store(cluster: Cluster, entry: Entry, incoming: Incoming, facts: SnapshotFacts, name: str) -> Entry:
    """Updates the Checkpoint's status and stores the data, without giving up control in between.

    Raises ApiFailure 404 if the Checkpoint was deleted while its data arrived, 409 if it was replaced.
    """
    resource = resource_of("Checkpoint")

    def note(checkpoint: dict[str, Any]) -> dict[str, Any]:
        if checkpoint["metadata"].get("uid") != uid_of(entry.obj):
            raise conflict(resource, name, text.migration.data_replaced())
        status = checkpoint.get("status") or {}
        status.pop("dataGone", None)
        if is_import(checkpoint):
            taken = {"takenAt": rfc3339(facts.unix_time_ms / 1000)} if facts.unix_time_ms else {}
            status = {**status, **taken, "phase": "Saved"}
        lasts = {"dataLasts": _lasts(cluster, incoming)} if is_open(checkpoint) or is_kept(checkpoint) else {}
        checkpoint["status"] = {
            **status,
            **facts.status(incoming.size),
            **facts.footprint_over(status),
            **lasts,
        }
        return checkpoint

    try:
        # A pod may be frozen meanwhile: nobody waits until the facts are durable, only for the end of an import.
        updated = cluster.store.update(entry.key, note, agent=True)
    except NotFound:
        raise not_found(resource, name) from None
    incoming.commit(facts)
    current = cluster.store.get(entry.key)
    if current is None or uid_of(current.obj) != uid_of(entry.obj):  # another thread has just deleted it
        cluster.pool.forget(entry.key)
        raise not_found(resource, name)
    return updated


def check_octets(request: Request, *content_types: str) -> None:
    """Raises ApiFailure 415 if the Content-Type is not one of these."""
    given = request.headers.get("Content-Type")
    if given is not None and given.partition(";")[0].strip().lower() not in content_types:
        accepted = ", ".join(content_types)
        raise unsupported_media(
            f"the body of the request was in an unknown format - accepted media types include: {accepted}"
        )
