"""Which modules the pods of a workload run: those that its images named when the template was new.

The digests stand in the status of Deployments (by revision), DaemonSets and Jobs. So a module that is pushed later
changes no pod, also not those that replace others or are added, and a rollback brings the module of its time back.
"""

from collections.abc import Iterator

from kube32.api.admission.modules import ModuleLookup, digest_to_note, template_of
from kube32.contract import resource_of
from kube32.model.objects import (
    Obj,
    containers,
    controller_of,
    labels_of,
    namespace_of,
    status_of,
    uid_of,
)
from kube32.model.template_hash import template_hash
from kube32.store import Store

WORKLOADS = ("Deployment", "DaemonSet", "Job")
_HASH_LABEL = "pod-template-hash"


def note_modules(new: Obj, old: Obj | None, modules: ModuleLookup) -> None:
    """Writes the digests into the status of a DaemonSet or Job, in place. Another template gets today's modules."""
    same = old is not None and template_of(old) == template_of(new)
    known = status_of(old).get("modules") if old is not None and same else None
    _note(new.setdefault("status", {}), template_of(new), known, modules)


def note_revisions(deployment: Obj, modules: ModuleLookup) -> None:
    """Writes the digests into the revisions of a Deployment's status that have none yet, in place."""
    rows = status_of(deployment).get("history") or []
    current = template_hash(template_of(deployment)) if rows else ""
    for row in rows:
        template = template_of(deployment) if row.get("hash") == current else row.get("template") or {}
        _note(row, template, row.get("modules"), modules)


def _note(row: Obj, template: Obj, known: dict[str, str] | None, modules: ModuleLookup) -> None:
    """Keeps the digests that are `known`, and looks up those of images that named no module until now."""
    found = dict(known or {})
    for container in containers(template, init=True):
        image = str(container.get("image", ""))
        if image not in found and (digest := digest_to_note(template, image, modules)):
            found[image] = digest
    if found:
        row["modules"] = found
    else:
        row.pop("modules", None)


def modules_of_owner(pod: Obj, store: Store) -> dict[str, str]:
    """The digests by image that the controller of a new pod has noted for it, {} if there is none."""
    owner = controller_of(pod) or {}
    if owner.get("kind") not in WORKLOADS:
        return {}
    entry = store.get(resource_of(owner["kind"]).object_key(namespace_of(pod), str(owner.get("name"))))
    if entry is None or uid_of(entry.obj) != owner.get("uid"):
        return {}
    hash_ = labels_of(pod).get(_HASH_LABEL)
    found: dict[str, str] = {}
    for row in _rows(entry.obj):
        if row.get("hash") in (None, hash_):
            found |= row.get("modules") or {}
    return found


def noted_digests(workload: Obj) -> Iterator[str]:
    """All digests in a workload's status."""
    for row in _rows(workload):
        yield from (row.get("modules") or {}).values()


def _rows(workload: Obj) -> list[Obj]:
    """What has digests in a workload's status: the status itself, or its revisions."""
    status = status_of(workload)
    return [status, *(status.get("history") or [])]
