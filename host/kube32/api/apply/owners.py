"""The entries of metadata.managedFields: which manager wrote how, and which fields it owns.

There is one Apply entry for each manager and subresource. Update entries are also separate for each API
version.
"""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Any

from kube32.api.apply import field_sets
from kube32.api.apply.field_sets import FieldSet
from kube32.contract import CONSTANTS
from kube32.formats.times import unix_ns

APPLY, UPDATE = "Apply", "Update"
BEFORE_FIRST_APPLY = "before-first-apply"
ANCIENT = "ancient-changes"
_FIELDS_V1 = "FieldsV1"
Key = tuple[str, str, str, str]
Owners = dict[Key, "Owner"]


@dataclass(frozen=True, slots=True)
class Owner:
    """One entry of managedFields. `time` is in RFC 3339, or None if the clock was not set."""

    manager: str
    operation: str
    api_version: str
    subresource: str
    time: str | None
    fields: FieldSet

    @property
    def key(self) -> Key:
        """Identifies the entry: a second write with the same key updates it."""
        version = "" if self.operation == APPLY else self.api_version
        return (self.operation, self.manager, version, self.subresource)

    def entry(self) -> dict[str, Any]:
        """Returns the entry in the format of managedFields."""
        made: dict[str, Any] = {
            "manager": self.manager,
            "operation": self.operation,
            "apiVersion": self.api_version,
        }
        if self.time:
            made["time"] = self.time
        made["fieldsType"] = _FIELDS_V1
        made["fieldsV1"] = self.fields
        if self.subresource:
            made["subresource"] = self.subresource
        return made

    def __str__(self) -> str:
        """Names the owner as Kubernetes does in conflict messages."""
        text = f'"{self.manager}"'
        if self.subresource:
            text += f' with subresource "{self.subresource}"'
        return text if self.operation == APPLY else f"{text} using {self.api_version}"


def stored(entries: Iterable[dict[str, Any]]) -> Owners:
    """Reads the entries of a stored object. `entries_of` wrote them, so they need no checks."""
    made = (
        Owner(
            entry["manager"],
            entry["operation"],
            entry["apiVersion"],
            entry.get("subresource", ""),
            entry.get("time"),
            entry["fieldsV1"],
        )
        for entry in entries
    )
    return {owner.key: owner for owner in made}


def given(entries: object) -> Owners:
    """Reads the entries that a client sent. Raises ValueError if Kubernetes would refuse them."""
    if not isinstance(entries, list):
        raise ValueError("managedFields is not a list")
    made: Owners = {}
    for entry in entries:
        owner = _given(entry)
        if owner.fields:
            made[owner.key] = owner
    return made


def _given(entry: object) -> Owner:
    if not isinstance(entry, dict):
        raise ValueError("an entry of managedFields is not an object")
    manager, version, subresource = (entry.get(k) or "" for k in ("manager", "apiVersion", "subresource"))
    if entry.get("operation") not in (APPLY, UPDATE):
        raise ValueError("operation must be `Apply` or `Update`")
    if not version or entry.get("fieldsType") != _FIELDS_V1:
        raise ValueError("an entry of managedFields must have an apiVersion and the fieldsType FieldsV1")
    if not all(
        isinstance(text, str) and len(text) <= CONSTANTS.field_manager_bytes
        for text in (manager, subresource)
    ):
        raise ValueError("manager or subresource is not a valid name")
    if not isinstance(version, str) or len(version) > CONSTANTS.field_manager_bytes:
        raise ValueError("apiVersion is not a valid version")
    time = entry.get("time")
    if time is not None and unix_ns(time) is None:
        raise ValueError("time must be in RFC 3339 format")
    fields = field_sets.read(entry.get("fieldsV1") or {})
    return Owner(manager, entry["operation"], version, subresource, time, fields)


def entries_of(owners: Owners) -> list[dict[str, Any]]:
    """Returns the entries to store, in Kubernetes' order and without owners of no fields."""
    kept = [owner for owner in owners.values() if owner.fields]
    kept.sort(key=lambda o: (o.operation, o.time or "", o.manager, o.api_version, o.subresource))
    return [owner.entry() for owner in kept]


def capped(owners: Owners) -> Owners:
    """Merges the oldest Update entries into "ancient-changes" if there are more than `managed_update_managers`."""
    limit = CONSTANTS.managed_update_managers
    updates = [owner for owner in owners.values() if owner.operation == UPDATE and owner.fields]
    if len(updates) <= limit:
        return owners
    made = dict(owners)
    updates.sort(key=lambda o: (o.time or "", o.key))
    first: dict[str, Owner] = {}
    count = len(updates)
    for owner in updates:
        if count <= limit:
            break
        bucket = Owner(ANCIENT, UPDATE, owner.api_version, "", owner.time, owner.fields)
        older = first.get(owner.api_version)
        if older is None:
            first[owner.api_version] = owner
            continue
        before = made.pop(older.key)
        del made[owner.key]
        merged = replace(bucket, fields=field_sets.union(before.fields, owner.fields))
        made[bucket.key] = first[owner.api_version] = merged
        count -= 1
    return made
