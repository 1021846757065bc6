"""What a namespace that is being deleted still waits for, as Kubernetes' conditions say it. Pure."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field

from kube32.contract import Resource, text
from kube32.contract.messages import NAMESPACE_CONDITIONS
from kube32.formats.times import now_rfc3339
from kube32.model.objects import Obj


@dataclass(slots=True)
class Remaining:
    """What is left in a namespace: objects by kind, their finalizers, and what could not be listed or deleted."""

    resources: Counter[str] = field(default_factory=Counter)
    finalizers: Counter[str] = field(default_factory=Counter)
    failures: list[str] = field(default_factory=list)
    discovery: str = ""

    def add(self, resource: Resource, objects: Iterable[Obj]) -> None:
        """Counts objects that are left."""
        for obj in objects:
            self.resources[f"{resource.plural}.{resource.group}"] += 1
            self.finalizers.update(obj["metadata"].get("finalizers") or ())

    @property
    def nothing(self) -> bool:
        """Whether the namespace is known to be empty."""
        return not self.resources and not self.failures and not self.discovery


def conditions(before: list[Obj], remaining: Remaining) -> list[Obj]:
    """Returns the namespace's conditions. One whose status is as before keeps its time."""
    causes = {
        "NamespaceDeletionDiscoveryFailure": f"1 failing: {remaining.discovery}"
        if remaining.discovery
        else "",
        "NamespaceDeletionContentFailure": _failures(remaining.failures),
        "NamespaceContentRemaining": _joined(
            text.namespace_remaining.resources(resource=name, count=count)
            for name, count in remaining.resources.items()
        ),
        "NamespaceFinalizersRemaining": _joined(
            text.namespace_remaining.finalizers(finalizer=name, count=count)
            for name, count in remaining.finalizers.items()
        ),
    }
    known = {str(c.get("type")): c for c in before}
    ours = [_condition(kind, causes.get(kind, ""), known.get(kind)) for kind in NAMESPACE_CONDITIONS]
    return [c for c in before if c.get("type") not in NAMESPACE_CONDITIONS] + ours


def _condition(kind: str, cause: str, before: Obj | None) -> Obj:
    status = "True" if cause else "False"
    reason, message = NAMESPACE_CONDITIONS[kind][status]
    made = {"type": kind, "status": status, "reason": reason, "message": message.format(cause=cause)}
    same = before is not None and before.get("status") == status
    since = before.get("lastTransitionTime") if before is not None and same else now_rfc3339()
    return {**made, "lastTransitionTime": since}


def _joined(parts: Iterable[str]) -> str:
    return ", ".join(sorted(parts))


def _failures(failures: list[str]) -> str:
    if not failures:
        return ""
    causes = ", ".join(failures)
    return text.namespace_remaining.failures(count=len(failures), causes=f"[{causes}]")
