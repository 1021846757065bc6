"""Decides whether the names of a CustomResourceDefinition are free, and sets its conditions accordingly."""

from collections.abc import Iterable

from kube32.api.admission import metadata
from kube32.api.custom.definitions import APPROVAL, is_protected
from kube32.contract import text
from kube32.model.objects import Obj

FINALIZER = "customresourcecleanup.apiextensions.k8s.io"
_RESOURCE_NAMES, _KINDS = ("plural", "singular", "shortNames"), ("kind", "listKind")


def is_established(definition: Obj) -> bool:
    """Whether the API server serves the kind."""
    return is_true(definition, "Established")


def is_true(definition: Obj, kind: str) -> bool:
    """Whether the condition of this type is True."""
    conditions = (definition.get("status") or {}).get("conditions") or ()
    return any(c.get("type") == kind and c.get("status") == "True" for c in conditions)


def accepted_status(definition: Obj, others: Iterable[Obj]) -> Obj:
    """Returns the new status of a definition.

    `others` are the other definitions; only those in the same group can conflict. Names that were accepted
    before stay accepted.
    """
    spec = definition["spec"]
    status: Obj = dict(definition.get("status") or {})
    names, before = spec["names"], dict(status.get("acceptedNames") or {})
    taken = _taken(others, spec["group"])
    accepted, problem = _accept(names, before, taken)
    status["acceptedNames"] = accepted
    conditions = [dict(c) for c in status.get("conditions") or ()]
    if problem:
        _set(conditions, "NamesAccepted", "False", *problem)
    else:
        _set(conditions, "NamesAccepted", "True", "NoConflicts", text.custom.no_conflicts())
    if not problem:
        _set(
            conditions, "Established", "True", "InitialNamesAccepted", text.custom.names_accepted(), keep=True
        )
    elif not is_established(definition):
        _set(conditions, "Established", "False", "NotAccepted", text.custom.names_not_accepted())
    if is_protected(spec["group"]):
        _approval(definition, conditions)
    status["conditions"] = conditions
    status.setdefault("storedVersions", [])
    return status


def _approval(definition: Obj, conditions: list[Obj]) -> None:
    url = (definition["metadata"].get("annotations") or {}).get(APPROVAL) or ""
    kind = "KubernetesAPIApprovalPolicyConformant"
    if url.startswith("unapproved"):
        _set(conditions, kind, "False", "UnapprovedAnnotation", text.custom.unapproved(url=url))
    else:
        _set(conditions, kind, "True", "ApprovedAnnotation", text.custom.approved(url=url))


def hold(definition: Obj) -> None:
    """Adds a finalizer, so that the definition stays until all its objects are deleted."""
    finalizers = definition["metadata"].setdefault("finalizers", [])
    if FINALIZER not in finalizers:
        finalizers.append(FINALIZER)


def terminating(definition: Obj) -> Obj:
    """Returns the status of a definition whose objects are being deleted."""
    status: Obj = dict(definition.get("status") or {})
    conditions = [dict(c) for c in status.get("conditions") or ()]
    _set(conditions, "Terminating", "True", "InstanceDeletionInProgress", text.custom.terminating())
    status["conditions"] = conditions
    return status


def _taken(others: Iterable[Obj], group: str) -> tuple[set[str], set[str]]:
    """Returns the resource names and the kinds that other definitions in the group occupy."""
    resources: set[str] = set()
    kinds: set[str] = set()
    for other in others:
        if other["spec"]["group"] == group:
            accepted = (other.get("status") or {}).get("acceptedNames") or {}
            resources.update(n for n in (accepted.get("plural"), accepted.get("singular")) if n)
            resources.update(accepted.get("shortNames") or ())
            kinds.update(accepted[k] for k in _KINDS if accepted.get(k))
    return resources, kinds


def _accept(names: Obj, before: Obj, taken: tuple[set[str], set[str]]) -> tuple[Obj, tuple[str, str] | None]:
    """Returns the accepted names, and the reason and message of the first conflict if there is one."""
    accepted = dict(before)
    accepted.setdefault("plural", "")
    accepted.setdefault("kind", "")
    problem: tuple[str, str] | None = None
    for field in (*_RESOURCE_NAMES, *_KINDS):
        wanted = names.get(field)
        pool = taken[0] if field in _RESOURCE_NAMES else taken[1]
        conflict = next((n for n in (wanted if isinstance(wanted, list) else [wanted]) if n in pool), None)
        if conflict is not None:
            reason = f"{field[0].upper()}{field[1:]}Conflict"
            problem = problem or (reason, text.custom.name_in_use(name=conflict))
        elif wanted:
            accepted[field] = wanted
        else:
            accepted.pop(field, None)
    if names.get("categories"):
        accepted["categories"] = names["categories"]
    else:
        accepted.pop("categories", None)
    return accepted, problem


def _set(
    conditions: list[Obj], kind: str, status: str, reason: str, message: str, *, keep: bool = False
) -> None:
    """Sets a condition.

    lastTransitionTime changes only if the status changes. With `keep`, a condition that already has this status
    is not changed at all.
    """
    found = next((c for c in conditions if c.get("type") == kind), None)
    if found is None:
        found = {"type": kind}
        conditions.append(found)
    elif keep and found.get("status") == status:
        return
    if found.get("status") != status:
        found["lastTransitionTime"] = metadata.now()
    found.update(status=status, reason=reason, message=message)
