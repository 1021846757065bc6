"""A MachineSnapshot: the guest freezes its file systems, each volume gets a VolumeSnapshot, the guest goes on.

The guest goes on only once the storage says that it has taken what was there (creationTime), and in any case after a
minute. `quiesced` is what it says at its thaw: whether it was frozen until then. If not, the snapshot fails.
A machine that is paused or off is copied as it is, and must stay so. A machine's snapshots take turns.
"""

import asyncio
import hashlib
import json
import re
from collections.abc import AsyncIterator

from kairon.controller.snapshot_sources import omission_note, source_of, why_unusable
from kairon.controller.view import View
from kairon.kinds.machine import (
    attached_volumes,
    has_guest_agent,
    has_own_disk,
    machine_of,
    may_write,
    wanted,
)
from kairon.kinds.tables import NAMES, SNAPSHOT, TEXTS, VOLUME_SNAPSHOT, move, moved, phase_of, words
from kube32.client.api import ApiError
from kube32.client.finalizers import add_finalizer, remove_finalizer
from kube32.client.objects import (
    Key,
    Obj,
    annotation,
    is_deleting,
    key_of,
    labels_of,
    metadata_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
    uid_of,
)

_LOOK_S = 0.5
_LONGEST_NAME = 63
# A CSI snapshot controller retries after an error, and clears it on success.
_ERROR_TIMEOUT_S = 300.0


def volume_snapshot_name(snapshot: str, volume: str) -> str:
    """Returns the name of a volume's VolumeSnapshot. Two volumes of a machine never have the same."""
    whole = f"{snapshot}-{volume}"
    plain = re.sub(r"[^a-z0-9-]+", "-", whole.lower()).strip("-")
    if plain == whole and len(plain) <= _LONGEST_NAME:
        return plain
    # What was cut or replaced may be all in which it differs from another one's.
    end = hashlib.sha256(whole.encode()).hexdigest()[:8]
    return f"{plain[: _LONGEST_NAME - 9]}-{end}".lstrip("-")


def _label(name: str) -> str:
    """Names may be longer than the values of labels."""
    return name[:_LONGEST_NAME].rstrip("-.")


class Failed(Exception):
    """The snapshot cannot be taken. str() says why."""


class Snapshots:
    """Looks at one snapshot at a time."""

    def __init__(self, view: View) -> None:
        self._view = view
        self._written = view.written_snapshots
        # When each began to wait for its guest, by our own clock.
        self._asked: dict[str, float] = {}
        self._first_error: dict[str, float] = {}

    async def reconcile(self, key: Key) -> float | None:
        """Does the next step. Returns in how many seconds to look again, None if news will tell."""
        seen = self._view.watches["MachineSnapshot"].items.get(key)
        if seen is None:
            return None
        snapshot = self._written.newest(seen)
        machine = self._view.machine_for(snapshot)
        if is_deleting(snapshot) or phase_of(snapshot).terminal:
            return await self._release(snapshot, machine)
        try:
            if machine is None:
                raise Failed(words("why_no_machine", machine=machine_of(snapshot)[1]))
            if not (status_of(snapshot).get("volumeSnapshots") or attached_volumes(machine)):
                raise Failed(words("why_no_volumes", machine=name_of(machine)))
            step = {"Freezing": self._freeze, "Thawing": self._thaw}.get(phase_of(snapshot).name, self._wait)
            return await step(snapshot, machine)
        except Failed as error:
            await self._go(self._written.newest(snapshot), "failed", {"quiesced": False}, why=str(error))
            return 0

    async def _go(self, snapshot: Obj, event: str, status: Obj | None = None, **values: object) -> Obj:
        text = TEXTS[move(SNAPSHOT.kind, phase_of(snapshot).name, event).text]
        if text.reason:
            self._view.events.record(snapshot, text, **values)
        fresh = {**moved(snapshot, event, **values), **(status or {})}
        if machine := self._view.machine_for(snapshot):
            fresh["machineUID"] = uid_of(machine)
        return await self._written.change_status(snapshot, fresh)

    async def _wait(self, snapshot: Obj, machine: Obj) -> float | None:
        """Begins, or waits until all volumes are ready to use."""
        if not status_of(snapshot).get("volumeSnapshots"):
            if note := self._obstacle(machine):
                await self._go(snapshot, "waiting", ready=0, all=len(attached_volumes(machine)), note=note)
                return _LOOK_S
            snapshot = await self._check_local_disk(snapshot, machine)
            if has_guest_agent(machine) and status_of(machine).get("phase") == "Running":
                return await self._ask(snapshot, machine)
            self._check_at_rest(snapshot, machine)
            rows = await self._take(snapshot, machine)
            began = {"quiesced": False, "machineGeneration": metadata_of(machine).get("generation")}
            snapshot = await self._tell(snapshot, rows, began)
        rows = await self._take(snapshot, machine)
        if not status_of(snapshot).get("quiesced"):
            self._check_at_rest(snapshot, self._view.machine_for(snapshot) or machine)
        if not all(row["readyToUse"] for row in rows):
            await self._tell(snapshot, rows, {})
            return _LOOK_S
        status = {"volumeSnapshots": [_shown(row) for row in rows], "readyToUse": True}
        await self._go(snapshot, "ready", status, note=omission_note(snapshot))
        return None

    async def _check_local_disk(self, snapshot: Obj, machine: Obj) -> Obj:
        """Records in the status that the local disk is omitted. Raises Failed if the spec does not accept that."""
        if not has_own_disk(machine):
            return snapshot
        if not spec_of(snapshot).get("withoutLocalDisk"):
            raise Failed(words("why_local_disk", machine=name_of(machine)))
        return await self._written.change_status(snapshot, {**status_of(snapshot), "localDiskOmitted": True})

    def _check_at_rest(self, snapshot: Obj, machine: Obj) -> None:
        """Raises Failed if a guest can write to the disks, or may have been started since the copy began."""
        claims = _claims(machine)
        for other in self._view.machines():
            if may_write(other) and claims & _claims(other):
                raise Failed(words("why_writing", machine=name_of(other)))
        if status_of(snapshot).get("machineGeneration") not in (None, metadata_of(machine).get("generation")):
            raise Failed(words("why_writing", machine=name_of(machine)))

    def _obstacle(self, machine: Obj) -> str:
        """Why the snapshot cannot begin yet: a guest that migrates, shuts down or pauses cannot be frozen."""
        if migration := self._view.migration_of(machine):
            return words("note_migrating", migration=name_of(migration))
        return words("note_shutting_down") if may_write(machine) and wanted(machine) != "Running" else ""

    async def _tell(self, snapshot: Obj, rows: list[Obj], more: Obj) -> Obj:
        ready = sum(row["readyToUse"] for row in rows)
        status = {"volumeSnapshots": [_shown(row) for row in rows], "readyToUse": False, **more}
        return await self._go(snapshot, "waiting", status, ready=ready, all=len(rows), note=_errors(rows))

    async def _ask(self, snapshot: Obj, machine: Obj) -> float | None:
        """Asks the machine's node to freeze the guest, unless it is busy with another snapshot."""
        if self._is_busy(snapshot, machine):
            return _LOOK_S
        snapshot = await add_finalizer(self._written, snapshot, NAMES.finalizer_quiesce)
        await self._mark(machine, _request_of(snapshot))
        self._asked[uid_of(snapshot)] = self._now()
        await self._go(snapshot, "freeze")
        return _LOOK_S

    async def _freeze(self, snapshot: Obj, machine: Obj) -> float | None:
        """Takes the snapshots while the guest is paused. Raises Failed if it does not."""
        answer = annotation(machine, NAMES.ann_quiesce_status)
        frozen = answer == _request_of(snapshot)
        asked = self._asked.setdefault(uid_of(snapshot), self._now())
        if not frozen and answer is None and self._now() - asked < NAMES.freeze_within_s:
            return _LOOK_S
        if not frozen:
            raise Failed(words("why_not_frozen"))
        rows = await self._take(snapshot, machine)
        if not all(row["taken"] for row in rows):
            message = words("snapshot_freezing") + _errors(rows)
            await self._written.change_status(snapshot, {**status_of(snapshot), "message": message})
            return _LOOK_S
        await self._mark(machine, None)
        await self._go(snapshot, "taken", {"volumeSnapshots": [_shown(r) for r in rows], "quiesced": True})
        return _LOOK_S

    async def _thaw(self, snapshot: Obj, machine: Obj) -> float | None:
        answer, ours = annotation(machine, NAMES.ann_quiesce_status), _request_of(snapshot)
        if answer == ours:
            return _LOOK_S
        if answer == f"{NAMES.quiesce_expired}{ours}" or not status_of(snapshot).get("quiesced"):
            raise Failed(words("why_not_frozen"))
        rows = await self._take(snapshot, machine)
        ready = sum(row["readyToUse"] for row in rows)
        await self._go(snapshot, "thawed", ready=ready, all=len(rows), note="")
        return 0

    async def _release(self, snapshot: Obj, machine: Obj | None) -> float | None:
        """The snapshot is over: its guest must go on before it may be deleted."""
        self._asked.pop(uid_of(snapshot), None)
        self._first_error.pop(uid_of(snapshot), None)
        if NAMES.finalizer_quiesce not in (metadata_of(snapshot).get("finalizers") or ()):
            return None
        if machine is not None and self._is_ours(snapshot, machine):
            is_expired = (annotation(machine, NAMES.ann_quiesce_status) or "").startswith(
                NAMES.quiesce_expired
            )
            if is_expired or annotation(machine, NAMES.ann_quiesce_request):
                await self._mark(machine, None)
            return _LOOK_S
        await remove_finalizer(self._written, snapshot, NAMES.finalizer_quiesce)
        return None

    @staticmethod
    def _is_ours(snapshot: Obj, machine: Obj) -> bool:
        return _request_of(snapshot) in _marks(machine)

    def _is_busy(self, snapshot: Obj, machine: Obj) -> bool:
        """Whether another snapshot has the guest. What was left by one that is gone does not count."""
        marks = _marks(machine)
        return any(
            _request_of(other) in marks and not phase_of(other).terminal
            for other in self._view.watches["MachineSnapshot"].items.values()
            if machine_of(other) == key_of(machine) and uid_of(other) != uid_of(snapshot)
        )

    async def _mark(self, machine: Obj, request: str | None) -> None:
        """Writes or removes the request, and what was answered to a former one."""
        marks: Obj = {NAMES.ann_quiesce_request: request}
        answer = annotation(machine, NAMES.ann_quiesce_status) or ""
        if request or answer.startswith(NAMES.quiesce_expired):
            marks[NAMES.ann_quiesce_status] = None
        await self._view.written_machines.change(machine, {"metadata": {"annotations": marks}})

    async def _take(self, snapshot: Obj, machine: Obj) -> list[Obj]:
        """Returns a row for each VolumeSnapshot. Raises Failed."""
        rows = []
        async for volume, found in self._volume_snapshots(snapshot, machine):
            status = status_of(found)
            if why := why_unusable(self._view, found):
                raise Failed(why)
            rows.append(
                {
                    "volumeName": volume,
                    "volumeSnapshotName": name_of(found),
                    "volumeSnapshotUID": uid_of(found),
                    "readyToUse": bool(status.get("readyToUse")),
                    "error": self._retried_error(snapshot, found),
                    "taken": bool(status.get("creationTime") or status.get("readyToUse")),
                }
            )
        return rows

    async def _volume_snapshots(self, snapshot: Obj, machine: Obj) -> AsyncIterator[tuple[str, Obj]]:
        """Yields them by volume name. They are created for the attached disks, and fixed once the status lists them."""
        if not (listed := status_of(snapshot).get("volumeSnapshots")):
            for volume in attached_volumes(machine):
                name = volume_snapshot_name(name_of(snapshot), volume["name"])
                yield volume["name"], await self._one(snapshot, machine, name, str(volume["claimName"]))
        for row in listed or ():
            name = row["volumeSnapshotName"]
            found = await self._view.client.find(VOLUME_SNAPSHOT, name, namespace_of(snapshot))
            if found is None or labels_of(found).get(NAMES.label_snapshot_uid) != uid_of(snapshot):
                raise Failed(words("why_saved_gone", name=name))
            yield row["volumeName"], found

    def _retried_error(self, snapshot: Obj, volume: Obj) -> str:
        """Returns the error of a VolumeSnapshot, if any. Raises Failed if it is final or has lasted too long."""
        error = (status_of(volume).get("error") or {}).get("message")
        if not error or status_of(volume).get("readyToUse"):
            return ""
        message = f"VolumeSnapshot {name_of(volume)}: {error}"
        since = self._first_error.setdefault(uid_of(snapshot), self._now())
        if error.startswith(NAMES.storage_error_prefix) or self._now() - since > _ERROR_TIMEOUT_S:
            raise Failed(message)
        return message

    async def _one(self, snapshot: Obj, machine: Obj, name: str, claim: str) -> Obj:
        client, space = self._view.client, namespace_of(snapshot)
        labels = {
            NAMES.label_machine: _label(name_of(machine)),
            NAMES.label_snapshot: _label(name_of(snapshot)),
            NAMES.label_snapshot_uid: uid_of(snapshot),
        }
        spec: Obj = {"source": {"persistentVolumeClaimName": claim}}
        if chosen := spec_of(snapshot).get("volumeSnapshotClassName"):
            spec["volumeSnapshotClassName"] = chosen
        body: Obj = {
            "apiVersion": VOLUME_SNAPSHOT.api_version,
            "kind": VOLUME_SNAPSHOT.kind,
            "metadata": {"name": name, "namespace": space, "labels": labels},
            "spec": spec,
        }
        try:
            found = await client.get(VOLUME_SNAPSHOT, name, space)
            source = (spec_of(found).get("source") or {}).get("persistentVolumeClaimName")
            owner = labels_of(found).get(NAMES.label_snapshot_uid)
            if (owner, source) != (uid_of(snapshot), claim):
                raise Failed(words("why_saved_before", name=name))
            return found
        except ApiError as error:
            if not error.is_not_found:
                raise
        body["metadata"]["annotations"] = {NAMES.ann_source_claim: json.dumps(source_of(self._view, body))}
        try:
            return await client.create(VOLUME_SNAPSHOT, body, space)
        except ApiError as error:
            if error.is_not_found:
                raise Failed(words("why_no_storage")) from None
            if error.is_conflict or error.is_temporary:
                raise
            raise Failed(error.message) from None

    @staticmethod
    def _now() -> float:
        return asyncio.get_running_loop().time()


def _request_of(snapshot: Obj) -> str:
    return f"{name_of(snapshot)}@{metadata_of(snapshot).get('creationTimestamp', '')}"


def _shown(row: Obj) -> Obj:
    return {key: value for key, value in row.items() if key not in ("taken", "error")}


def _errors(rows: list[Obj]) -> str:
    return "".join(words("note_retrying", error=row["error"]) for row in rows if row["error"])


def _marks(machine: Obj) -> set[str]:
    """The requests that a machine's annotations make or answer."""
    names = (NAMES.ann_quiesce_request, NAMES.ann_quiesce_status)
    return {(annotation(machine, name) or "").removeprefix(NAMES.quiesce_expired) for name in names}


def _claims(machine: Obj) -> set[Key]:
    return {(namespace_of(machine), volume["claimName"]) for volume in attached_volumes(machine)}
