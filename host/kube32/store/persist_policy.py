"""Which changes are journalled, and how soon (specification, "Persistence journal").

The class follows from the resource, from what changed and from who writes: nodes and controllers work from
what is stored, so a second of their writes may be lost and is made again; what is not made again is durable
before the answer.
"""

from enum import IntEnum
from typing import Any

from kube32.contract import NAMES, RESOURCES
from kube32.model.objects import Obj, annotation, has_started
from kube32.store.entry import Entry
from kube32.store.ring import resource_of_key


class Persist(IntEnum):
    """When a change reaches the journal: never, within minutes, within a second, before the answer."""

    NEVER = 0
    HEARTBEAT = 1
    CONTROLLER = 2
    DURABLE = 3


_CLASSES = {name.name.lower(): name for name in Persist}
# What is not made again by itself once it is lost, wherever it stands in a stored object.
# (Owner references: an orphan that still names its owner, which is gone, would be collected.)
_KEPT_METADATA = ("uid", "finalizers", "deletionTimestamp", "ownerReferences")
_NODE_METADATA = ("labels", "annotations")
# Where a node is reached.
_NODE_PLACE = ("addresses", "daemonEndpoints")
# How far a Checkpoint is, and on which nodes.
_CHECKPOINT_FACTS = ("phase", "nodeName", "targetNode")


class PersistPolicy:
    """Which class a write has, by the contract's rules for its resource.

    `keeps_periodic`: the data of periodic checkpoints outlive the control plane, so these are journalled as others.
    """

    def __init__(self, *, keeps_periodic: bool = False) -> None:
        self._keeps_periodic = keeps_periodic
        self._rules = {
            resource.prefix: (
                _CLASSES[resource.persist],
                _CLASSES[resource.persist_status or "controller"],
                resource.builtin,
            )
            for resource in RESOURCES
        }
        # Custom kinds: theirs are not in the contract.
        self._custom = (Persist.DURABLE, Persist.CONTROLLER, "")

    def classify(self, key: str, old: Entry | None, new: Entry | None, agent: bool) -> Persist:
        """Returns the class of a write from `old` (None: it creates) to `new` (None: it deletes). `agent`: a
        node or a controller writes.
        """
        write, status, kind = self._rules.get(resource_of_key(key), self._custom)
        if write == Persist.NEVER:
            return write
        periodic = kind == "Checkpoint" and all(_is_periodic(e.obj) for e in (old, new) if e)
        if periodic and new is not None and not self._keeps_periodic:
            # Its data lives in memory: after a restart there is nothing to restore from. One that became
            # periodic is in the journal, so that change and any deletion are told; the journal writes
            # nothing for what it does not have.
            return Persist.NEVER
        if not agent:
            return write
        if old is None or new is None:
            # Pods are bound to a Node durably: it must not be missing where they are there.
            return Persist.DURABLE if kind == "Node" else Persist.CONTROLLER
        return _of_agent(kind, old.obj, new.obj, status)


def _of_agent(kind: str, old: Obj, new: Obj, status: Persist) -> Persist:
    """Returns the class of an update by a node or a controller."""
    before, after = old["metadata"], new["metadata"]
    if any(before.get(name) != after.get(name) for name in _KEPT_METADATA):
        return Persist.DURABLE
    old_spec, new_spec = old.get("spec") or {}, new.get("spec") or {}
    if kind == "Pod" and old_spec.get("nodeName") != new_spec.get("nodeName"):
        return Persist.DURABLE
    if (
        kind == "Pod"
        and annotation(new, NAMES.ann_restore_from)
        and has_started(new)
        and not has_started(old)
    ):
        # From now on every other copy of the pod's state is superseded.
        return Persist.DURABLE
    if kind == "Pod" and annotation(old, NAMES.ann_guards) != annotation(new, NAMES.ann_guards):
        # After a power cut, a driver starts before the controller could write them again.
        return Persist.DURABLE
    if kind == "Checkpoint" and _facts(old) != _facts(new):
        return Persist.DURABLE
    if kind == "Node" and (
        any(before.get(name) != after.get(name) for name in _NODE_METADATA)
        or old_spec != new_spec
        or _ready(old) != _ready(new)
        or any(
            (old.get("status") or {}).get(name) != (new.get("status") or {}).get(name) for name in _NODE_PLACE
        )
    ):
        return Persist.CONTROLLER
    if _is_status_write(old, new, before, after):
        return status
    return Persist.CONTROLLER


def _is_status_write(old: Obj, new: Obj, before: Obj, after: Obj) -> bool:
    """Whether only the status differs, apart from what every write changes."""
    return all(
        old.get(name) == new.get(name)
        for name in old.keys() | new.keys()
        if name not in ("status", "metadata")
    ) and all(
        before.get(name) == after.get(name)
        for name in before.keys() | after.keys()
        if name not in ("resourceVersion", "managedFields")
    )


def _is_periodic(checkpoint: Obj) -> bool:
    labels = checkpoint["metadata"].get("labels") or {}
    return bool(labels.get(NAMES.label_trigger) == "periodic")


def _facts(checkpoint: Obj) -> list[Any]:
    status = checkpoint.get("status") or {}
    return [status.get(name) for name in _CHECKPOINT_FACTS]


def _ready(node: Obj) -> Any:
    conditions = (node.get("status") or {}).get("conditions") or []
    return next((c.get("status") for c in conditions if c.get("type") == "Ready"), None)
