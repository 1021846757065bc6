"""Records the owners of objects. Projects share an object that they list identically."""

from kube32.contract import NAMES
from kube32.model.objects import Obj, annotation, labels_of
from kube32.model.projects import SHARED_WITH, owners_of


def label(obj: Obj, project: str) -> Obj:
    """Makes an object part of a project, unless that is "". Returns it."""
    if project:
        obj["metadata"]["labels"] = {**labels_of(obj), NAMES.label_project: project}
    return obj


def other_owners(obj: Obj, project: str) -> list[str]:
    """Empty for the project "": what is deployed by itself may change any project's object."""
    return [owner for owner in owners_of(obj) if project and owner != project]


def claim(manifest: Obj, before: Obj, project: str, *, force: bool) -> None:
    """Adds the project to the owners of the stored object `before`. With `force`, it replaces them."""
    owners = [] if force else owners_of(before)
    if project and project not in owners:
        owners.append(project)
    label(manifest, owners[0] if owners else "")
    # An apply does not remove an annotation that `leave` has written, so it is emptied instead.
    if owners[1:] or annotation(before, SHARED_WITH) is not None:
        manifest["metadata"].setdefault("annotations", {})[SHARED_WITH] = ",".join(owners[1:])
