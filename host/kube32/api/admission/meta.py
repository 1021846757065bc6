"""Validates metadata: names, labels, annotations, finalizers, owner references."""

from typing import Any

from kube32.api.admission import names
from kube32.api.admission.problems import Problems
from kube32.contract import Resource, text
from kube32.contract.admission import LISTS
from kube32.contract.rbac import GROUP as RBAC

_STANDARD_FINALIZERS = LISTS["standard_finalizers"]
# Kinds whose names are DNS labels.
_NAMED = {"Namespace": names.label, "Service": names.service, "Device": names.service}


def check_metadata(resource: Resource, obj: dict[str, Any], problems: Problems) -> None:
    """Checks all metadata of an object."""
    meta: dict[str, Any] = obj.get("metadata") or {}
    _check_name(resource, meta.get("name", ""), problems)
    check_labels(meta.get("labels") or {}, "metadata.labels", problems)
    check_annotation_keys(meta.get("annotations") or {}, "metadata.annotations", problems)
    _check_owners(meta.get("ownerReferences") or [], problems)
    for index, finalizer in enumerate(meta.get("finalizers") or ()):
        path = f"metadata.finalizers[{index}]"
        broken = names.qualified_name(finalizer)
        # Only the server's own kinds insist on a prefix: operators write "finalizer" and the like on theirs.
        if not broken and resource.builtin and "/" not in finalizer and finalizer not in _STANDARD_FINALIZERS:
            broken = [text.validation.finalizer()]
        problems.invalids(path, finalizer, broken)


def _check_owners(references: list[dict[str, Any]], problems: Problems) -> None:
    """Allows at most one controller, and no Event as owner: garbage collection could not handle either."""
    path = "metadata.ownerReferences"
    controllers = [str(r.get("name", "")) for r in references if r.get("controller")]
    if len(controllers) > 1:
        why = text.validation.owner_controllers(first=controllers[0], second=controllers[1])
        problems.invalids(path, references, [why])
    for index, reference in enumerate(references):
        if (reference.get("apiVersion"), reference.get("kind")) == ("v1", "Event"):
            problems.invalids(f"{path}[{index}]", "/v1, Kind=Event", [text.validation.owner_banned()])


def _check_name(resource: Resource, name: str, problems: Problems) -> None:
    if not name:
        problems.required("metadata.name", text.validation.name_required())
        return
    if resource.group == RBAC:
        problems.invalids("metadata.name", name, names.path_segment(name))
        return
    problems.invalids("metadata.name", name, _NAMED.get(resource.builtin, names.subdomain)(name))


def check_labels(labels: dict[str, str], path: str, problems: Problems) -> None:
    """Checks the keys and values of labels, or of an equality-based selector."""
    for key, value in labels.items():
        problems.invalids(path, key, names.qualified_name(key))
        problems.invalids(path, value, names.label_value(value))


def check_annotation_keys(annotations: dict[str, str], path: str, problems: Problems) -> None:
    """Checks annotation keys and the total size of all annotations."""
    size = 0
    for key, value in annotations.items():
        size += len(key) + len(value)
        problems.invalids(path, key, names.qualified_name(key.lower()))
    if size > problems.limits.annotations_bytes:
        problems.too_long(path, problems.limits.annotations_bytes)
