"""Decodes, defaults, validates and converts the objects of custom kinds.

Versions of an object differ only in apiVersion. Objects are stored in the storage version. Reads in another
version, or after the definition has changed, prune and default the object with the current schemas.
"""

from collections.abc import Iterator
from typing import Any

import orjson

from kube32.api.admission.fields import duplicates, refused, unknown_mode
from kube32.api.admission.meta import check_metadata
from kube32.api.admission.problems import Problems
from kube32.api.custom import pruning
from kube32.api.custom.regex import TooMuchWork
from kube32.api.custom.resource import CustomResource
from kube32.api.custom.validation import DUPLICATE, Check, Fault, Path, unchanged
from kube32.api.schema import schemas
from kube32.api.status import Cause, dump, invalid, too_large
from kube32.contract import Limits, text
from kube32.model.objects import Obj
from kube32.store import Entry

_MODES = ("", "Ignore", "Strict", "Warn")
_MAX_INT32 = 2**31 - 1


def check_fields(
    resource: CustomResource, obj: Obj, limits: Limits, mode: str, raw: bytes | None = None
) -> list[str]:
    """Drops unknown fields in place and returns the warnings.

    Works like admission.fields.check_fields. Raises ApiFailure 400, 413 or 422.
    """
    if mode not in _MODES:
        raise unknown_mode(mode)
    _check_size(resource, obj, limits)
    try:
        unknown = [f"metadata.{path}" for path in schemas.decode("ObjectMeta", obj["metadata"])]
    except schemas.FieldTypeError as error:
        raise refused(resource.kind, resource.version, str(error)) from None
    unknown += pruning.prune(resource.node, obj)
    if mode == "Ignore":
        return []
    found = [f'unknown field "{path}"' for path in unknown]
    if raw is not None:
        found += [f'duplicate field "{path}"' for path in duplicates(raw)]
    if found and mode == "Strict":
        raise refused(resource.kind, resource.version, f"strict decoding error: {', '.join(found)}")
    return found


def _check_size(resource: CustomResource, obj: Obj, limits: Limits) -> None:
    """Refuses objects that are too large to store before the expensive validation of every value."""
    most = limits.custom_object_bytes
    size = len(dump(obj))
    if size > most:
        raise too_large(most, text.custom.object_size(plural=resource.plural, size=size, limit=most))


def default(resource: CustomResource, obj: Obj, limits: Limits) -> None:
    """Sets default values, in place. Raises ApiFailure 413 if they make the object too large."""
    try:
        pruning.fill(resource.node, obj, limits.custom_object_bytes)
    except pruning.TooMuchDefaulted:
        most = limits.custom_object_bytes
        raise too_large(most, text.custom.defaults_size(plural=resource.plural, limit=most)) from None


def validate_create(resource: CustomResource, obj: Obj, limits: Limits) -> None:
    """Validates a new object against its schema. Raises ApiFailure 422."""
    _raise(resource, obj, [f.cause() for f in _faults(resource, obj, limits)], limits)


def validate_update(resource: CustomResource, old: Obj, new: Obj, limits: Limits) -> None:
    """Validates a changed object. Errors in unchanged parts are ignored, and duplicates in an object that had some:
    its schema may have changed. Raises ApiFailure 422.
    """
    faults = [f for f in _faults(resource, new, limits) if not unchanged(old, new, f.path)]
    if any(f.type == DUPLICATE for f in faults) and any(
        f.type == DUPLICATE for f in _faults(resource, old, limits)
    ):
        faults = [f for f in faults if f.type != DUPLICATE]
    _raise(resource, new, [f.cause() for f in faults], limits)


def _faults(resource: CustomResource, obj: Obj, limits: Limits) -> list[Fault]:
    check = Check([limits.custom_validation_steps])
    try:
        check.value(resource.node, obj, None)
    except TooMuchWork:
        said = text.custom.validation_steps(limit=limits.custom_validation_steps)
        check.faults = [Fault(None, "FieldValueInvalid", f'Invalid value: "": {said}', whole=True)]
    return check.faults + list(_scale_faults(resource, obj))


def _scale_faults(resource: CustomResource, obj: Obj) -> Iterator[Fault]:
    """Yields what is wrong with numbers of replicas: a Scale has to be able to show them."""
    if resource.scale is None:
        return
    for where in (resource.scale.spec_replicas, resource.scale.status_replicas):
        value: Any = obj
        path: Path | None = None
        for name in where.removeprefix(".").split("."):
            value = value.get(name) if isinstance(value, dict) else None
            path = (path, name)
        if isinstance(value, int) and not 0 <= value <= _MAX_INT32:
            said = (
                "should be a non-negative integer"
                if value < 0
                else f"should be less than or equal to {_MAX_INT32}"
            )
            yield Fault(path, "FieldValueInvalid", f"Invalid value: {value}: {said}")


def _raise(resource: CustomResource, obj: Obj, causes: list[Cause], limits: Limits) -> None:
    problems = Problems(limits)
    check_metadata(resource, obj, problems)
    causes = problems.causes + causes
    if causes:
        shown = causes[: limits.custom_faults_shown]
        raise invalid(resource, (obj.get("metadata") or {}).get("name", ""), shown)


def to_stored(resource: CustomResource, obj: Obj) -> Obj:
    """Converts an object to its storage version."""
    if resource.is_stored_version:
        return obj
    return {**obj, "apiVersion": f"{resource.group}/{resource.storage_version}"}


def present(resource: CustomResource, entry: Entry, limits: Limits) -> Entry:
    """Converts a stored object to this version, with the current schema."""
    if resource.is_stored_version and entry.revision > resource.since:
        return entry
    known: Entry | None = resource.seen.get(entry.key)
    if known is not None and known.revision == entry.revision:
        return known
    made = _presented(resource, entry, limits)
    if len(resource.seen) >= limits.custom_converted_objects:
        resource.seen.clear()
    resource.seen[entry.key] = made
    return made


def _presented(resource: CustomResource, entry: Entry, limits: Limits) -> Entry:
    obj = orjson.loads(entry.value)
    obj["apiVersion"], obj["kind"] = resource.api_version, resource.kind
    try:
        pruning.prune(resource.storage_node, obj)
        pruning.fill(resource.storage_node, obj, limits.custom_object_bytes)
        if not resource.is_stored_version:
            pruning.prune(resource.node, obj)
    except pruning.TooMuchDefaulted, RecursionError:
        obj = {**orjson.loads(entry.value), "apiVersion": resource.api_version}
    value = orjson.dumps(obj)
    return entry if value == entry.value else Entry(entry.key, value, entry.revision, obj)
