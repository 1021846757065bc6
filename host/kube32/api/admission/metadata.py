"""Metadata that only the server sets (uid, timestamps, generation), and what an update must not change."""

import secrets
import time
import uuid
from collections.abc import Callable

import orjson

from kube32.api.admission import problems
from kube32.api.status import Cause, bad_request, conflict, invalid
from kube32.contract import Resource, text
from kube32.formats.times import rfc3339, was_set
from kube32.model.objects import Obj

_SUFFIX = "bcdfghjklmnpqrstvwxz2456789"
_SUFFIX_LENGTH = 5
# The same number of attempts as kube-apiserver (RetryGenerateName).
_NAME_DRAWS = 8
_NAME_LENGTH = 63
_SERVER_OWNED = ("creationTimestamp", "generation", "deletionTimestamp", "deletionGracePeriodSeconds")
_WITHOUT_GENERATION = ("Node", "Namespace")
_KEEPS_STATUS = ("Node",)
_STATUS_ALONE = ("apiextensions.k8s.io", "kube32.io")
# Somebody's way to say "for ever" must not lead to a time that cannot be written.
_LONGEST_GRACE_S = 100 * 365 * 86400


def now() -> str | None:
    """The current time in RFC 3339, or None if the clock is not set: 1970 would show up as an age of decades."""
    return timestamp(time.time())


def timestamp(seconds: float) -> str | None:
    """Formats seconds since 1970 in RFC 3339. Returns None for times before the clock was set."""
    return rfc3339(seconds) if was_set(seconds) else None


def new_uid() -> str:
    return str(uuid.uuid4())


def has_status(resource: Resource) -> bool:
    """Whether clients write the status through its own subresource."""
    return "status" in resource.subresources


def has_generation(resource: Resource) -> bool:
    """Whether metadata.generation counts the changes of the spec."""
    return not resource.builtin or (has_status(resource) and resource.kind not in _WITHOUT_GENERATION)


def place(resource: Resource, metadata: Obj, namespace: str, name: str) -> None:
    """Sets namespace and name from the URL path. Raises ApiFailure 400 if the object contradicts the path."""
    if resource.namespaced:
        if metadata.get("namespace") not in (None, "", namespace):
            raise bad_request(text.admission.other_namespace())
        metadata["namespace"] = namespace
    else:
        # As in Kubernetes: charts and `kubectl -n` put a namespace on everything.
        metadata.pop("namespace", None)
    if name:
        if metadata.get("name") not in (None, "", name):
            raise bad_request(text.admission.other_name(found=metadata["name"], wanted=name))
        metadata["name"] = name


def prepare_create(
    resource: Resource, obj: Obj, namespace: str, is_taken: Callable[[str], bool] = lambda name: False
) -> None:
    """Prepares a client's object for creation: sets name, uid and creationTimestamp, drops fields clients may not set.

    If `is_taken` says that a generated name exists, another one is drawn. Raises ApiFailure 400 or 422 if the
    namespace differs from the path's, or if the object has no name.
    """
    metadata = obj["metadata"]
    place(resource, metadata, namespace, "")
    if metadata.get("resourceVersion"):
        raise bad_request(text.admission.version_on_create())
    if not metadata.get("name"):
        metadata["name"] = _generated(resource, metadata, is_taken)
    for field in (*_SERVER_OWNED, "selfLink", "resourceVersion"):
        metadata.pop(field, None)
    metadata["uid"] = new_uid()
    metadata["creationTimestamp"] = now()
    if has_generation(resource):
        metadata["generation"] = 1
    if has_status(resource) and resource.builtin not in _KEEPS_STATUS:
        obj.pop("status", None)


def _generated(resource: Resource, metadata: Obj, is_taken: Callable[[str], bool]) -> str:
    prefix = metadata.get("generateName") or ""
    if not prefix:
        raise invalid(
            resource,
            "",
            [
                Cause(
                    "metadata.name", "FieldValueRequired", "Required value: name or generateName is required"
                )
            ],
        )
    name = ""
    for _ in range(_NAME_DRAWS):
        suffix = "".join(secrets.choice(_SUFFIX) for _ in range(_SUFFIX_LENGTH))
        name = f"{prefix[: _NAME_LENGTH - _SUFFIX_LENGTH]}{suffix}"
        if not is_taken(name):
            break
    return name


def check_preconditions(resource: Resource, old: Obj, uid: str, version: str) -> None:
    """Raises ApiFailure 409 unless uid and resourceVersion match the stored object. "" matches any value."""
    current = old["metadata"]
    for wanted, found, what in (
        (uid, current["uid"], "UID"),
        (version, current["resourceVersion"], "ResourceVersion"),
    ):
        if wanted and wanted != found:
            why = text.admission.precondition(what=what, wanted=wanted, found=found)
            raise conflict(resource, current["name"], why)


def _check_version(resource: Resource, old: Obj, version: str) -> None:
    """Raises ApiFailure 409 if the object has changed since the client read it, 422 for a malformed version."""
    current = old["metadata"]
    if version in ("", "0", current["resourceVersion"]):
        return
    if version.isascii() and version.isdigit():
        raise conflict(resource, current["name"])
    said = text.admission.invalid(value=problems.shown(version), detail=text.admission.version_form())
    raise invalid(resource, current["name"], [Cause("metadata.resourceVersion", "FieldValueInvalid", said)])


def prepare_update(resource: Resource, old: Obj, new: Obj) -> None:
    """Prepares `new` to replace `old`: keeps server-owned fields, checks preconditions and finalizers.

    Raises ApiFailure 400, 409 or 422.
    """
    metadata, before = new["metadata"], old["metadata"]
    place(resource, metadata, before.get("namespace", ""), before["name"])
    check_preconditions(resource, old, metadata.get("uid") or "", "")
    _check_version(resource, old, metadata.get("resourceVersion") or "")
    for field in _SERVER_OWNED:
        metadata.pop(field, None)
        if field in before:
            metadata[field] = before[field]
    metadata.pop("selfLink", None)
    metadata["uid"] = before["uid"]
    metadata["resourceVersion"] = before["resourceVersion"]
    _check_finalizers(resource, before, metadata)


def count_generation(resource: Resource, old: Obj, new: Obj) -> None:
    """Increases metadata.generation if anything outside metadata and status has changed."""
    without = ("metadata", "status") if has_status(resource) else ("metadata",)
    if has_generation(resource) and _without(old, without) != _without(new, without):
        new["metadata"]["generation"] = int(old["metadata"].get("generation") or 0) + 1


def _without(obj: Obj, fields: tuple[str, ...]) -> Obj:
    return {k: v for k, v in obj.items() if k not in fields}


def _check_finalizers(resource: Resource, before: Obj, metadata: Obj) -> None:
    if not before.get("deletionTimestamp"):
        return
    known = before.get("finalizers") or ()
    added = [f for f in metadata.get("finalizers") or () if f not in known]
    if added:
        shown = ", ".join(f'"{f}"' for f in added)
        raise invalid(
            resource,
            before["name"],
            [
                Cause(
                    "metadata.finalizers",
                    "FieldValueForbidden",
                    text.admission.forbidden(detail=text.admission.new_finalizers(added=shown)),
                )
            ],
        )


def with_status_of(resource: Resource, new: Obj, old: Obj) -> Obj:
    """Returns `old` with the status of `new`. Like in Kubernetes, a write to /status of its own kinds may change
    labels and annotations too, but for the labels of Deployments.
    """
    changed = {k: v for k, v in old.items() if k != "status"}
    if resource.builtin and resource.group not in _STATUS_ALONE:
        for part in ("annotations",) if resource.kind == "Deployment" else ("labels", "annotations"):
            changed["metadata"].pop(part, None)
            if new["metadata"].get(part):
                changed["metadata"][part] = new["metadata"][part]
    if new.get("status") is not None:
        changed["status"] = new["status"]
    return changed


def keep_status(new: Obj, old: Obj) -> None:
    """Copies the status of `old` into `new`: a write to the main object does not change the status."""
    new.pop("status", None)
    if "status" in old:
        new["status"] = orjson.loads(orjson.dumps(old["status"]))


def mark_deleted(resource: Resource, obj: Obj, grace_s: int) -> None:
    """Sets deletionTimestamp to `grace_s` seconds from now. A repeated deletion can only shorten the grace period."""
    metadata, grace_s = obj["metadata"], min(grace_s, _LONGEST_GRACE_S)
    earlier = metadata.get("deletionGracePeriodSeconds")
    if metadata.get("deletionTimestamp") and (earlier is None or earlier <= grace_s):
        return
    metadata["deletionTimestamp"] = timestamp(time.time() + grace_s) or "1970-01-01T00:00:00Z"
    metadata["deletionGracePeriodSeconds"] = grace_s
    if has_generation(resource):
        metadata["generation"] = int(metadata.get("generation") or 0) + 1


def is_finished(obj: Obj) -> bool:
    """Whether an object that is being deleted can be removed: no finalizers and no grace period are left."""
    metadata = obj["metadata"]
    if not metadata.get("deletionTimestamp") or metadata.get("finalizers"):
        return False
    if (
        obj.get("kind") == "Namespace"
        and obj.get("apiVersion") == "v1"
        and (obj.get("spec") or {}).get("finalizers")
    ):
        return False
    return not metadata.get("deletionGracePeriodSeconds")
