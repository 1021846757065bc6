"""The steps that every create, update and delete of a stored object goes through."""

from collections.abc import Callable

import orjson

from kube32.api.admission import metadata, mistakes, no_effect, protections
from kube32.api.apply import managed
from kube32.api.call import Call, is_dry_run, unstored
from kube32.api.kinds import (
    namespaces,
)
from kube32.api.schema.zeros import keep_zeros
from kube32.api.status import (
    ApiFailure,
    already_exists,
    bad_request,
    conflict,
    not_found,
    too_large,
)
from kube32.api.verbs import capacity
from kube32.contract import Resource, text
from kube32.model.objects import Obj
from kube32.store import (
    AlreadyExists,
    Conflict,
    Entry,
    NotEncodable,
    NotFound,
    StorageFull,
    TooLarge,
)

# --- changes ---


def write(resource: Resource, name: str, action: Callable[[], Entry]) -> Entry:
    """Runs a write to the store. Converts its errors to ApiFailure 400, 404, 409 or 413."""
    try:
        return action()
    except Conflict:
        raise conflict(resource, name) from None
    except AlreadyExists:
        raise already_exists(resource, name) from None
    except NotFound:
        raise not_found(resource, name) from None
    except TooLarge as error:
        raise too_large(
            error.limit,
            text.requests.object_too_large(plural=resource.plural, name=name, cause=error.message),
        ) from None
    except NotEncodable as error:
        raise bad_request(error.message) from None


def put(call: Call, current: Entry, new: Obj) -> Entry:
    """Stores `new` if `current` is still the stored version. Raises ApiFailure 400, 404, 409 or 413."""
    return write(
        call.resource,
        current.key.rpartition("/")[2],
        lambda: _put(call, current.key, new, current.revision),
    )


def _put(call: Call, key: str, obj: Obj, version: int) -> Entry:
    stored = call.strategy.stored(call.resource, obj)
    try:
        entry = call.store.put(key, stored, expected_version=version, agent=call.agent)
    except (TooLarge, StorageFull) as error:
        leaving = bool(stored["metadata"].get("deletionTimestamp"))
        if isinstance(error, StorageFull) and not leaving:
            raise
        if not managed.give_up(stored, whatever=leaving):
            raise
        entry = call.store.put(key, stored, expected_version=version, agent=call.agent)
    return call.strategy.shown(call.resource, entry)


def _tried(call: Call, key: str, obj: Obj, version: int) -> Entry:
    """Returns what a dry run would have stored. Raises what it would have raised."""
    stored = call.strategy.stored(call.resource, obj)
    try:
        call.store.check(key, stored, agent=call.agent)
    except TooLarge:
        if not managed.give_up(stored):
            raise
        call.store.check(key, stored, agent=call.agent)
    return unstored(key, obj, version)


def remove(call: Call, current: Entry) -> Entry:
    """Deletes `current` if it is still the stored version. Raises ApiFailure 404 or 409."""
    return write(
        call.resource,
        current.key.rpartition("/")[2],
        lambda: call.store.delete(current.key, expected_version=current.revision, agent=call.agent),
    )


def create(call: Call, obj: Obj, server_annotations: dict[str, str] | None = None) -> Entry:
    """Validates and stores a new object. Raises ApiFailure 400, 403, 404, 405, 409, 413 or 422.

    `server_annotations` are added after validation, which rejects them from clients.
    """
    resource, namespace, strategy = call.resource, call.info.namespace, call.strategy
    dry_run = is_dry_run(call)
    strategy.check_open(resource)
    metadata.prepare_create(
        resource,
        obj,
        namespace,
        lambda name: call.store.get(resource.object_key(namespace, name)) is not None,
    )
    name = obj["metadata"]["name"]
    if resource.namespaced:
        namespaces.check_open(call.store, resource, namespace, name)
    strategy.prepare_create(obj)
    strategy.default(resource, obj)
    managed.track_create(call, obj)
    strategy.complete(resource, obj)
    call.warnings.extend(strategy.validate_create(resource, obj))
    _check_unsupported(call, None, obj)
    if server_annotations:
        obj["metadata"].setdefault("annotations", {}).update(server_annotations)
    strategy.allocate(obj)
    call.cluster.access.admit(call.user, call.info, None, obj)
    capacity.check(call, None, obj)
    key = resource.object_key(namespace, name)
    if dry_run:
        if call.store.get(key) is not None:
            raise already_exists(resource, name)
        return write(resource, name, lambda: _tried(call, key, obj, 0))
    return write(resource, name, lambda: _put(call, key, obj, 0))


def _check_unsupported(call: Call, old: Obj | None, new: Obj) -> None:
    """Refuses the unenforced protections and the mistakes that this write adds, and warns of fields without effect.

    Nodes and controllers are exempt: they read no warnings, and only copy what is already stored.
    """
    if call.resource.builtin and not call.agent and not call.info.subresource:
        protections.refuse_unenforced(call.resource, old, new, call.limits)
        mistakes.refuse_mistakes(call.resource, old, new, call.limits)
        known = [] if old is None else no_effect.warnings(call.resource, old)
        call.warnings.extend(said for said in no_effect.warnings(call.resource, new) if said not in known)


def replace(call: Call, current: Entry, new: Obj) -> Entry:
    """Validates `new` and stores it in place of `current`.

    If the object is being deleted and this update removed its last finalizer, it is deleted. Raises ApiFailure
    400, 403, 404, 409, 413 or 422.
    """
    resource, strategy, old = call.resource, call.strategy, current.obj
    dry_run = is_dry_run(call)
    metadata.prepare_update(resource, old, new)
    if not resource.builtin:  # Defaults of custom kinds go into what was sent, not into what is kept.
        strategy.default(resource, new)
    if call.info.subresource == "status":
        new = metadata.with_status_of(resource, new, orjson.loads(current.value))
    elif metadata.has_status(resource):
        metadata.keep_status(new, old)
    if resource.builtin:
        if call.info.verb == "update" and not call.info.subresource:
            keep_zeros(resource.schema_name, old, new)
        strategy.default(resource, new)
    strategy.prepare_update(old, new, call.info.subresource)
    call.warnings.extend(strategy.keep(old, new))
    managed.track_update(call, old, new)
    call.warnings.extend(strategy.validate_update(resource, old, new))
    _check_unsupported(call, old, new)
    strategy.allocate(new, old)
    metadata.count_generation(resource, old, new)
    call.cluster.access.admit(call.user, call.info, old, new)
    capacity.check(call, old, new)
    if dry_run:
        return write(
            resource, new["metadata"]["name"], lambda: _tried(call, current.key, new, current.revision)
        )
    if metadata.is_finished(new):
        return remove(call, current)
    return put(call, current, new)


def retry(call: Call, make: Callable[[Entry], Obj]) -> Entry:
    """Replaces the object in the URL path with the result of `make`. Retries if another write came first.

    If the client sent a resourceVersion itself, there is no retry. Raises the same as `replace`.
    """
    while True:
        current = call.existing()
        try:
            return replace(call, current, make(current))
        except ApiFailure as failure:
            if not overtaken(call, current, failure):
                raise


def overtaken(call: Call, current: Entry, failure: ApiFailure) -> bool:
    """Whether a write based on `current` failed only because another write came first, so that a retry makes sense."""
    if failure.code != 409:
        return False
    stored = call.store.get(current.key)
    return stored is not None and stored.revision != current.revision
