"""Updates metadata.managedFields for all writes except applies: create, update, patch, status, scale.

Status writes of nodes and the control plane are not tracked: they are frequent, and nobody else writes these
fields. Binding and deletion do not change owners, as in Kubernetes. Profiles without server-side apply keep no
managedFields; with the reduced apply of boards, other writes leave them as they are.
"""

from collections.abc import Callable
from typing import Any

import orjson

from kube32.api.admission import metadata
from kube32.api.apply import engine, nodes, options, owners
from kube32.api.apply.engine import Scope, Writer
from kube32.api.apply.object_fields import NotTyped
from kube32.api.apply.owners import APPLY, Owners
from kube32.api.call import Call
from kube32.contract import NAMES, Limits, Resource, offers
from kube32.model.objects import Obj

_FIELD = "managedFields"
_UNTRACKED = (NAMES.user_node_prefix, NAMES.user_controller_prefix)


def is_offered(limits: Limits) -> bool:
    """Whether the cluster's profile supports server-side apply and managedFields."""
    return offers(limits.profile, "server_side_apply")


def tracks_updates(limits: Limits) -> bool:
    """Whether writes other than applies own fields too."""
    return offers(limits.profile, "update_managers")


def scope_of(resource: Resource, subresource: str) -> Scope:
    """Returns the fields that a write to the object, or to this subresource, can change."""
    if subresource == "status":
        return Scope(only="status")
    if subresource == "scale":
        return Scope(only="spec")
    return Scope(without="status" if "status" in resource.subresources else "")


def writer_of(call: Call, manager: str) -> Writer:
    """Describes the request as a writer, for engine.py."""
    return Writer(manager, call.resource.api_version, call.info.subresource, metadata.now())


def track_create(call: Call, obj: Obj) -> None:
    """Sets the managedFields of a new object. Raises ApiFailure 422 for an invalid field manager."""
    meta = obj["metadata"]
    given = meta.pop(_FIELD, None)
    if not is_offered(call.limits):
        return
    if call.applied is not None:
        _set(meta, call.applied)
        return
    if not tracks_updates(call.limits):
        return
    scope, writer = scope_of(call.resource, call.info.subresource), writer_of(call, options.manager_of(call))
    before = (_given(given, call.limits) if given else None) or {}
    node = nodes.of(call.resource, call.cluster.catalog)
    after = _tracked(lambda: engine.created(node, obj, scope, writer, before))
    if after:
        _set(meta, owners.entries_of(after))


def track_update(call: Call, old: Obj, new: Obj) -> None:
    """Sets the managedFields of an object that replaces `old`. Raises ApiFailure 422 for an invalid field manager."""
    meta = new["metadata"]
    given = meta.pop(_FIELD, None)
    if not is_offered(call.limits):
        return
    if call.applied is not None:
        _set(meta, call.applied)
        return
    subresource, stored = call.info.subresource, old["metadata"].get(_FIELD) or []
    if not tracks_updates(call.limits):
        _set(meta, stored)
        return
    manager = options.manager_of(call)
    if subresource == "status" and call.user.name.startswith(_UNTRACKED):
        _set(meta, stored)
        return
    entries, before = _base(stored, None if subresource else given, call.limits)
    if not entries:
        return
    node = nodes.of(call.resource, call.cluster.catalog)
    writer, scope = writer_of(call, manager), scope_of(call.resource, subresource)
    after = _tracked(lambda: engine.updated(node, old, new, scope, writer, before))
    _set(meta, entries if after is None or after is before else owners.entries_of(after))


def _set(meta: Obj, entries: list[Obj]) -> None:
    if entries:
        meta[_FIELD] = entries


def _base(stored: list[Obj], given: Any, limits: Limits) -> tuple[list[Obj], Owners]:
    """Returns the managedFields entries that a write starts from, and their owners.

    As in Kubernetes, the entries in the client's object count if they are valid and not empty. An empty
    list, or a single empty entry, switches tracking off.
    """
    if given in ([{}], []):
        return [], {}
    if given and given != stored:
        read = _given(given, limits)
        if read:
            return owners.entries_of(read), read
    return stored, owners.stored(stored) if stored else {}


def _given(entries: Any, limits: Limits) -> Owners | None:
    """Reads the entries in a client's object. Returns None if they are malformed or too large to store."""
    try:
        if len(orjson.dumps(entries)) > limits.store_value_bytes:
            return None
        return owners.given(entries)
    except ValueError, TypeError, RecursionError:
        return None


def _tracked(track: Callable[[], Owners]) -> Owners | None:
    """Calls `track`.

    Returns None for objects that cannot be tracked, such as lists with duplicates; only apply refuses them.
    """
    try:
        return track()
    except NotTyped, TypeError, RecursionError:
        return None


def give_up(obj: Obj, *, whatever: bool = False) -> bool:
    """Drops managedFields of an object that is too large to store with them. Returns whether it did.

    What somebody has applied stays his, because an apply must not forget what it owns; but for an object that is
    being deleted (`whatever`).
    """
    entries = obj["metadata"].get(_FIELD) or []
    kept = [] if whatever else [entry for entry in entries if entry["operation"] == APPLY]
    if len(kept) == len(entries):
        return False
    del obj["metadata"][_FIELD]
    _set(obj["metadata"], kept)
    return True
