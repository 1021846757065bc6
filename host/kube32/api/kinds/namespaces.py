"""Rules of namespaces: new objects need one that is not being deleted, and a deleted one is emptied first."""

from kube32.api.kinds.strategy import Strategy
from kube32.api.status import forbidden_because, not_found
from kube32.contract import NAMES, Resource, resource_of, text
from kube32.model.objects import Obj
from kube32.store import Store

_IMMORTAL = ("default", "kube-system", "kube-public", NAMES.lease_namespace)
_NAME_LABEL = "kubernetes.io/metadata.name"


def check_open(store: Store, resource: Resource, namespace: str, name: str) -> None:
    """Raises ApiFailure 404 if the namespace of a new object does not exist, 403 if it is being deleted."""
    kind = resource_of("Namespace")
    entry = store.get(kind.object_key("", namespace))
    if entry is None:
        raise not_found(kind, namespace)
    if entry.obj["metadata"].get("deletionTimestamp"):
        failure = forbidden_because(
            resource,
            name,
            text.admission.namespace_closed(name=namespace),
        )
        assert failure.details is not None
        failure.details["causes"] = [
            {
                "reason": "NamespaceTerminating",
                "message": text.admission.namespace_terminating(name=namespace),
                "field": "metadata.namespace",
            }
        ]
        raise failure


class NamespaceStrategy(Strategy):
    """Rules of Namespace.

    Deleting a namespace always deletes everything in it, so clients cannot choose what happens to dependents.
    """

    answers_deleted = True
    has_dependents = False

    def prepare_create(self, obj: Obj) -> None:
        """A new namespace is Active. The namespace controller removes its finalizer once the namespace is empty."""
        spec = obj.setdefault("spec", {})
        held = spec.get("finalizers") or []
        if NAMES.finalizer_namespace not in held:
            spec["finalizers"] = [*held, NAMES.finalizer_namespace]
        obj["status"] = {"phase": "Active"}

    def default(self, resource: Resource, obj: Obj) -> None:
        meta: Obj = obj.setdefault("metadata", {})
        if meta.get("name"):
            meta.setdefault("labels", {})[_NAME_LABEL] = meta["name"]
        spec: Obj = obj.setdefault("spec", {})
        if not meta.get("deletionTimestamp"):
            spec.setdefault("finalizers", [NAMES.finalizer_namespace])
        obj.setdefault("status", {}).setdefault("phase", "Active")

    def prepare_update(self, old: Obj, new: Obj, subresource: str) -> None:
        """Keeps spec.finalizers, which only the subresource /finalize may change."""
        if subresource == "finalize":
            return
        spec = {k: v for k, v in (new.get("spec") or {}).items() if k != "finalizers"}
        held = (old.get("spec") or {}).get("finalizers")
        if held:
            spec["finalizers"] = list(held)
        new["spec"] = spec
        self.default(resource_of("Namespace"), new)

    def check_delete(self, obj: Obj) -> None:
        name = obj["metadata"]["name"]
        if name in _IMMORTAL:
            raise forbidden_because(resource_of("Namespace"), name, text.admission.namespace_protected())

    def terminate(self, obj: Obj) -> None:
        obj["status"] = {**(obj.get("status") or {}), "phase": "Terminating"}
