"""Keeps what the replaced backup has and the new one lacks, because that file may hold the last copy.

A value is given up only if its owner has been deleted, or if it has reached a node that could be read.
"""

import time
from collections.abc import Collection, Iterator

import orjson

from kube32.backup import credentials, states, volumes
from kube32.backup.model import Backup, BackupError, listed, shown
from kube32.formats.duration import human
from kube32.formats.times import rfc3339
from kube32.model.objects import Obj
from kube32.model.output_levels import PinLevel
from kube32.model.state_records import StateRecord


def check_same_cluster(new: Backup, earlier: Backup, file: str) -> None:
    """Raises BackupError if the earlier file is the backup of another cluster."""
    if credentials.ca_certificate(new.credentials) != credentials.ca_certificate(earlier.credentials):
        raise BackupError(
            f"{file} is the backup of another cluster ({earlier.source.name}, made at "
            f"{rfc3339(earlier.source.created)}): choose another name, or delete that file first"
        )


def rejoined_nodes(new: Backup, earlier: Backup) -> list[str]:
    """Returns the workers that have joined again since `earlier` read their values, as an erased board does.

    Their workloads may have saved new values that began at their defaults, so no single value shows the loss.
    """
    before, now = earlier.credentials["nodes"], new.credentials["nodes"]
    found = []
    for node in sorted(now):
        has_files = any(volume.sizes for volume in earlier.volumes.get(node, {}).values())
        has_values = has_files or earlier.states.get(node) or earlier.levels.get(node)
        if has_values and before.get(node) != now[node]:
            found.append(node)
    return found


def lost_modules(new: Backup, earlier: Backup) -> list[str]:
    """Returns the digests of the modules that the new objects name, and that only the earlier backup has."""
    lacking = sorted(earlier.module_sizes.keys() - new.module_sizes.keys())
    objects = orjson.dumps(new.objects) if lacking else b""
    return [digest for digest in lacking if digest.encode() in objects]


def carry_over(new: Backup, earlier: Backup, unread: Collection[str]) -> None:
    """Adds the earlier backup's values to `new`. `unread` has the nodes that could not be read completely."""
    # These lists are complete before `new` changes, so that no carried value supersedes another.
    records = list(_lost_states(new, earlier, unread))
    levels = list(_lost_levels(new, earlier, unread))
    folders = list(_lost_volumes(new, earlier, unread))

    def note(node: str, label: str) -> None:
        read_ms = earlier.carried.get(node, {}).get(label, earlier.source.created_ms)
        new.carried.setdefault(node, {})[label] = read_ms

    for node in unread:
        if node in earlier.states:
            new.states.setdefault(node, [])
        if node in earlier.levels:
            new.levels.setdefault(node, [])
    for node, record in records:
        new.states.setdefault(node, []).append(record)
        note(node, record.workload.path)
    for node, level, owner in levels:
        new.levels.setdefault(node, []).append(level)
        note(node, f"the level of {shown(owner)}")
    for node, name, claim in folders:
        new.volumes.setdefault(node, {})[name] = earlier.volumes[node][name]
        note(node, f"the files of PVC {shown(claim)}")


def _lost_states(new: Backup, earlier: Backup, unread: Collection[str]) -> Iterator[tuple[str, StateRecord]]:
    before, now = ({one.path: one.uid for one in states.workloads(backup)} for backup in (earlier, new))
    fresh = [record for records in new.states.values() for record in records]
    for node, records in earlier.states.items():
        present = {record.workload.path for record in new.states.get(node, ())}
        for record in records:
            path = record.workload.path
            if path not in now or path in present:
                continue
            # A project that was removed with its values and deployed again has saved nothing yet.
            was_deleted = node in new.states and before.get(path) != now[path]
            if node in unread or not (was_deleted or any(_supersedes(other, record) for other in fresh)):
                yield node, record


def _supersedes(other: StateRecord, record: StateRecord) -> bool:
    """A copy gets a higher generation. A workload that has started without its state has not."""
    is_copy = other.generation > record.generation or other.value == record.value
    return other.workload.path == record.workload.path and is_copy


def _lost_levels(
    new: Backup, earlier: Backup, unread: Collection[str]
) -> Iterator[tuple[str, PinLevel, Obj]]:
    owners = new.by_uid()
    fresh = {level.holder for levels in new.levels.values() for level in levels}
    for node, levels in earlier.levels.items():
        present = {level.pin for level in new.levels.get(node, ())}
        for level in levels:
            is_lost = level.holder in owners and level.pin not in present
            if is_lost and (node in unread or level.holder not in fresh):
                yield node, level, owners[level.holder]


def _lost_volumes(new: Backup, earlier: Backup, unread: Collection[str]) -> Iterator[tuple[str, str, Obj]]:
    claims, erased = volumes.claims(new), rejoined_nodes(new, earlier)
    for node, stored in earlier.volumes.items():
        # A program that starts on an erased node creates its volume again, so an empty one counts as lost there.
        present = {
            name for name, volume in new.volumes.get(node, {}).items() if volume.sizes or node not in erased
        }
        for name in (stored.keys() & claims.keys()) - present:
            if stored[name].sizes and (node in unread or node == volumes.holder_of(claims[name])):
                yield node, name, claims[name]


def ages(backup: Backup, nodes: Collection[str] | None = None) -> list[str]:
    """Returns lines that name the carried values with their age, for all nodes or only for these."""
    lines = []
    for node, times in sorted(backup.carried.items()):
        for read_ms in sorted(set(times.values())) if nodes is None or node in nodes else ():
            labels = listed(label for label in times if times[label] == read_ms)
            age = human(max(0.0, time.time() - read_ms / 1000))
            lines.append(
                f"these values of node {node} are kept from the backup of {rfc3339(read_ms / 1000)}, "
                f"{age} ago: {labels}"
            )
    return lines
