"""Reads the stream of POST /apis/kube32.io/v1/backup, and describes what a backup lacks."""

import asyncio
import hashlib
import re
import time
from collections.abc import AsyncIterator

from kube32.backup import archive, carrying, credentials, levels, states, volumes
from kube32.backup.model import Backup, BackupError, Source, is_driver, listed, shown
from kube32.contract import RESOURCES, STORED
from kube32.model.checkpoints import has_data, is_backup, is_open, is_periodic
from kube32.model.devices import home_of
from kube32.model.objects import Obj, has_started, is_finished, name_of, node_of, status_of

SILENCE_S = 60.0
_HEAD = re.compile(rb"(\d{1,4}) (\d{1,9})\n")
_MOST_HEAD_BYTES = 15
_VOLATILE = tuple({r.prefix for r in RESOURCES if r.storage != STORED or r.persist == "never"})


class _Records:
    """Splits the stream into names and contents."""

    def __init__(self, chunks: AsyncIterator[bytes]) -> None:
        self._chunks = chunks
        self._buffer = bytearray()

    async def next(self) -> tuple[str, bytes]:
        while (head := _HEAD.match(bytes(self._buffer[:_MOST_HEAD_BYTES]))) is None:
            if len(self._buffer) >= _MOST_HEAD_BYTES:
                raise BackupError("the response is not a backup stream")
            await self._receive()
        if int(head[2]) > archive.MOST_MODULE_BYTES:
            raise BackupError("the response is not a backup stream")
        start = head.end() + int(head[1])
        end = start + int(head[2])
        while len(self._buffer) < end:
            await self._receive()
        record = self._buffer[head.end() : start].decode(errors="replace"), bytes(self._buffer[start:end])
        del self._buffer[:end]
        return record

    async def _receive(self) -> None:
        try:
            async with asyncio.timeout(SILENCE_S):
                self._buffer += await anext(self._chunks)
        except TimeoutError:
            raise BackupError(f"the control plane sent no backup data for {SILENCE_S:g} s") from None
        except StopAsyncIteration, ConnectionError:
            raise BackupError("the connection ended before the backup was complete") from None


async def read(chunks: AsyncIterator[bytes], server: str, writer: archive.Writer) -> Backup:
    """Gives the modules to `writer`, and returns the rest. Raises BackupError, or OSError of the file."""
    created_ms = time.time_ns() // 1_000_000
    records = _Records(chunks)
    name, data = await records.next()
    if name != "cluster":
        raise BackupError("the response is not a backup stream")
    facts = archive.parsed(data, "the description of the cluster")
    source = _source(facts, server, created_ms)
    secrets = credentials.normalized(facts.get("credentials") or {})
    objects = {}
    while (record := await records.next())[0] != "end":
        name, data = record
        if archive.DIGEST.fullmatch(name):
            if hashlib.sha256(data).hexdigest() == name:  # `omissions` reports one that is damaged
                writer.add_module(name, data)
        elif name.startswith("/registry/") and not name.startswith(_VOLATILE):
            obj = archive.checked_object(name, archive.parsed(data, name))
            if not (obj.get("kind") == "Checkpoint" and is_periodic(obj)):
                objects[name] = obj
    return Backup(source, secrets, objects, writer.module_sizes, lambda _: b"")


def _source(facts: Obj, server: str, created_ms: int) -> Source:
    port = str(facts.get("plain")).rpartition(":")[2]
    more = {
        "server": server,
        "created": created_ms // 1000,
        "createdMs": created_ms,
        "mdnsName": facts.get("mdns"),
    }
    return archive.source_of({**facts, **more, "plainPort": int(port) if port.isdecimal() else 0})


def omissions(backup: Backup) -> list[str]:
    """What a user may expect of this backup and will not find in it."""
    modules, checkpoints, devices, pods = (
        backup.of_kind(kind).values() for kind in ("Module", "Checkpoint", "Device", "Pod")
    )
    found = {
        "these modules have no data; push them again": [
            module for module in modules if status_of(module).get("sha256") not in backup.module_sizes
        ],
        "the snapshots of these Checkpoints are not included": [
            one for one in checkpoints if is_backup(one) and has_data(one)
        ],
        "these migrations were in progress; repeat the backup when they have finished": [
            *filter(is_open, checkpoints)
        ],
        "the files of these PVCs are not included": volumes.lacking(backup),
        "some files of these PVCs are not included": [
            claim
            for name, claim in volumes.claims(backup).items()
            if any(stored[name].omitted for stored in backup.volumes.values() if name in stored)
        ],
        "the saved state of these workers is not included; repeat the backup while they are Ready": [
            node for node in backup.workers if name_of(node) not in backup.states
        ],
        "the on or off state that these Devices restore is not included": [
            device
            for device in devices
            if levels.has_restore(device) and home_of(device) and home_of(device) not in backup.levels
        ],
        "these pods run on the control plane, and their memory is not included": [
            pod
            for pod in pods
            if node_of(pod) in backup.source.own_nodes
            and has_started(pod)
            and not is_finished(pod)
            and not is_driver(pod)
        ],
    }
    lines = [f"{what}: {listed(map(shown, objects))}" for what, objects in found.items() if objects]
    if lost := states.missing(backup):
        lines.append(
            "the values of these Devices are not included; update the control plane, and back it up again: "
            + ", ".join(lost)
        )
    return lines + carrying.ages(backup)
