"""Readers of Kubernetes objects, which are plain JSON dicts. A part that is missing reads as an empty one."""

from typing import Any

from kube32.contract import NAMES

Obj = dict[str, Any]
Key = tuple[str, str]
_FINISHED = ("Succeeded", "Failed")


def metadata_of(obj: Obj) -> Obj:
    """metadata, {} if missing."""
    return obj.get("metadata") or {}


def spec_of(obj: Obj) -> Obj:
    """spec, {} if missing."""
    return obj.get("spec") or {}


def status_of(obj: Obj) -> Obj:
    """status, {} if missing."""
    return obj.get("status") or {}


def name_of(obj: Obj) -> str:
    """metadata.name, which every stored object has: KeyError without one."""
    return str(obj["metadata"]["name"])


def namespace_of(obj: Obj) -> str:
    """metadata.namespace, "" for an object of a cluster-scoped kind."""
    return str(metadata_of(obj).get("namespace") or "")


def key_of(obj: Obj) -> Key:
    """(namespace, name), which tells the objects of one kind apart. The namespace is "" if the kind has none."""
    meta = obj["metadata"]
    return meta.get("namespace") or "", meta["name"]


def uid_of(obj: Obj) -> str:
    """metadata.uid, "" if missing."""
    return str(metadata_of(obj).get("uid") or "")


def version_of(obj: Obj) -> int:
    """metadata.resourceVersion as a number, 0 if it is missing or not a number."""
    version = str(metadata_of(obj).get("resourceVersion", ""))
    return int(version) if version.isdecimal() else 0


def labels_of(obj: Obj) -> dict[str, str]:
    """metadata.labels, {} if missing."""
    return metadata_of(obj).get("labels") or {}


def annotation(obj: Obj, name: str) -> str | None:
    """The value of an annotation, None if missing."""
    value = (metadata_of(obj).get("annotations") or {}).get(name)
    return None if value is None else str(value)


def former_uids(obj: Obj) -> list[str]:
    """The uids that a pod had before it moved, the latest first."""
    return [uid for uid in (annotation(obj, NAMES.ann_former_uids) or "").split(",") if uid]


def is_deleting(obj: Obj) -> bool:
    """Whether the object was deleted and waits for its finalizers or its grace period."""
    return bool(metadata_of(obj).get("deletionTimestamp"))


def controller_of(obj: Obj) -> Obj | None:
    """The owner reference of the object's controller, None if it has none."""
    references = metadata_of(obj).get("ownerReferences") or []
    return next((r for r in references if r.get("controller")), None)


def condition(obj: Obj, kind: str) -> Obj | None:
    """The condition of a type, None if missing."""
    return next((c for c in status_of(obj).get("conditions") or [] if c.get("type") == kind), None)


def is_true(obj: Obj, kind: str) -> bool:
    """Whether the object has the condition and its status is True."""
    found = condition(obj, kind)
    return found is not None and found.get("status") == "True"


# --- pods ---


def is_finished(pod: Obj) -> bool:
    """Whether the pod's containers have ended for good."""
    return status_of(pod).get("phase") in _FINISHED


def node_of(pod: Obj) -> str:
    """The node that the pod is bound to, "" before it is bound."""
    return str(spec_of(pod).get("nodeName") or "")


def container_id(pod: Obj) -> str:
    """The id of the pod's last started container; "" until one has started under this uid."""
    ids = (str(status.get("containerID") or "") for status in status_of(pod).get("containerStatuses") or ())
    return next(filter(None, ids), "")


def has_started(pod: Obj) -> bool:
    """Whether a container of the pod has started under this uid. Then no other copy of its state counts."""
    return bool(container_id(pod))


def containers(pod: Obj, *, init: bool = False) -> list[Obj]:
    """The pod's containers; with `init` the init containers too, in front."""
    spec = spec_of(pod)
    return [*((spec.get("initContainers") or []) if init else []), *(spec.get("containers") or [])]
