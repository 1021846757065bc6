"""The algorithm of server-side apply, after structured-merge-diff's merge.Updater, as pure functions.

They compute the new object and who owns its fields. Objects are passed without managedFields. `Scope` says
which fields a request can change: those of the object, or those of a subresource.
"""

from dataclasses import dataclass, replace
from functools import reduce

from kube32.api.apply import field_sets, merge, object_fields, reduced
from kube32.api.apply.field_sets import FieldSet
from kube32.api.apply.nodes import Node
from kube32.api.apply.owners import APPLY, UPDATE, Owner, Owners, capped
from kube32.model.objects import Obj

_NEVER = frozenset(("apiVersion", "kind"))
# Fields that the server sets have no owner.
_SERVERS = frozenset(
    f"f:{name}"
    for name in (
        "name",
        "namespace",
        "creationTimestamp",
        "selfLink",
        "uid",
        "clusterName",
        "generation",
        "managedFields",
        "resourceVersion",
    )
)
_METADATA = "f:metadata"


class Conflicts(Exception):
    """An apply would change fields that other managers own. `found` lists them by owner."""

    def __init__(self, found: list[tuple[Owner, FieldSet]]) -> None:
        super().__init__(f"conflicts with {len(found)} owners")
        self.found = found

    def without(self, allowed: FieldSet) -> "Conflicts":
        """Returns the conflicts that remain if the apply may take over the fields in `allowed`."""
        rest = ((owner, field_sets.difference(places, allowed)) for owner, places in self.found)
        return Conflicts([(owner, places) for owner, places in rest if places])


@dataclass(frozen=True, slots=True)
class Scope:
    """The top-level fields that a request can change: all except `without`, or just `only` for a status write."""

    only: str = ""
    without: str = ""

    def has(self, name: str) -> bool:
        """Whether the request can change this top-level field."""
        return name == self.only if self.only else name != self.without and name not in _NEVER

    def of(self, obj: Obj) -> Obj:
        """Returns the part of the object that the request can change."""
        return {name: value for name, value in obj.items() if self.has(name)}


@dataclass(frozen=True, slots=True)
class Writer:
    """The field manager that writes, and the time of the write (see Owner.time)."""

    manager: str
    api_version: str
    subresource: str
    time: str | None


def owned(places: FieldSet) -> FieldSet:
    """Removes the fields that never have an owner."""
    metadata = places.get(_METADATA)
    if metadata is None:
        return places
    kept = {key: place for key, place in metadata.items() if key not in _SERVERS and key != field_sets.SELF}
    made = {key: place for key, place in places.items() if key != _METADATA}
    if kept:
        made[_METADATA] = kept
    return field_sets.in_order(made)


def created(node: Node, obj: Obj, scope: Scope, writer: Writer, owners: Owners) -> Owners:
    """Returns the owners of a new object: its creator owns every field. Raises NotTyped."""
    taken = owned(object_fields.fresh(scope.of(obj), node))
    return _updated(owners, taken, {}, writer)


def updated(node: Node, old: Obj, new: Obj, scope: Scope, writer: Writer, owners: Owners) -> Owners:
    """Returns the owners after an update: the writer owns the fields that it changed. Raises NotTyped.

    Returns `owners` itself if no field that can have an owner has changed.
    """
    taken, removed = object_fields.compare(scope.of(old), scope.of(new), node)
    taken, removed = owned(taken), owned(removed)
    return _updated(owners, taken, removed, writer) if taken or removed else owners


def _updated(owners: Owners, taken: FieldSet, removed: FieldSet, writer: Writer) -> Owners:
    made = _without(owners, field_sets.union(taken, removed))
    if taken:
        me = Owner(writer.manager, UPDATE, writer.api_version, writer.subresource, writer.time, taken)
        before = owners.get(me.key)
        if before is not None:
            kept = field_sets.difference(before.fields, removed)
            me = replace(me, fields=field_sets.union(kept, taken))
        made[me.key] = me
    return capped(made)


def _without(owners: Owners, lost: FieldSet) -> Owners:
    made: Owners = {}
    for key, owner in owners.items():
        fields = field_sets.difference(owner.fields, lost)
        if fields:
            made[key] = owner if fields == owner.fields else replace(owner, fields=fields)
    return made


# --- apply ---


def apply(
    node: Node,
    live: Obj,
    config: Obj,
    scope: Scope,
    writer: Writer,
    owners: Owners,
    *,
    force: bool,
    is_reduced: bool = False,
) -> tuple[Obj, Owners]:
    """Applies `config` and returns the new object and its owners. Raises Conflicts, NotTyped.

    The returned object equals `live` if the apply changes nothing. `is_reduced`: see reduced.py.
    """
    config = scope.of(config)
    everything = object_fields.applied(config, node)
    mine = owned(everything)
    me = Owner(writer.manager, APPLY, writer.api_version, writer.subresource, writer.time, mine)
    before = owners.get(me.key)
    others = {key: owner for key, owner in owners.items() if key != me.key}
    new: Obj = merge.merge(live, config, node)
    if before is not None and before.fields:
        wanted = [everything, *(owner.fields for owner in others.values())]
        if is_reduced:
            new = reduced.pruned(new, before.fields, reduce(field_sets.union, wanted), node)
        else:
            new = _pruned(node, new, before.fields, wanted)
    taken, removed = object_fields.compare(live, new, node)
    taken, removed = owned(taken), owned(removed)
    if not force and taken:
        shared = (
            (owner, field_sets.intersection(owner.fields, taken)) for _, owner in sorted(others.items())
        )
        found = [(owner, places) for owner, places in shared if places]
        if found:
            raise Conflicts(found)
    made = _without(others, field_sets.union(taken, removed)) if taken or removed else dict(others)
    if before is not None and before.fields == mine and not taken and not removed:
        me = before
    made[me.key] = me
    return new, made


def _pruned(node: Node, merged: Obj, last: FieldSet, wanted: list[FieldSet]) -> Obj:
    """Removes from `merged` the fields that the manager applied last time (`last`) and that nobody wants any more.

    `wanted` holds the fields that this apply or other managers still own.
    """
    last = object_fields.named_as_members(last, node)
    there = _places(merged, node)
    kept = _places(_removed(node, merged, last), node)
    for places in wanted:
        kept = field_sets.union(kept, object_fields.named_as_members(places, node))
    pruned = _places(_removed(node, merged, field_sets.difference(there, kept)), node)
    gone = field_sets.intersection(field_sets.difference(there, pruned), last)
    return _removed(node, merged, gone)


def _places(obj: Obj, node: Node) -> FieldSet:
    return object_fields.named_as_members(object_fields.applied(obj, node), node)


def _removed(node: Node, obj: Obj, places: FieldSet) -> Obj:
    made = merge.remove(obj, places, node)
    return made if isinstance(made, dict) else {}
