"""Limits the writes of a Kairon node agent to the objects of its node.

On Kubernetes, the ValidatingAdmissionPolicy in kairon/kinds/agent_policy.yaml has these rules. This server evaluates
no such policies, so the rules are built in. tests/unit/kairon/agent_rights.py checks both.
"""

from dataclasses import dataclass

from kube32.api.http import UserInfo
from kube32.api.routes import RequestInfo
from kube32.api.status import forbidden_because
from kube32.contract import NAMES
from kube32.model.objects import Obj, metadata_of, name_of, spec_of, status_of, uid_of
from kube32.store import Store

_GROUP = "kairon.zyvor.dev"
_NAMESPACE = "kairon-system"
_AGENT = "kairon-node"
_NODE = f"{_GROUP}/node"
_FINALIZERS = {
    "Machine": f"{_GROUP}/runtime-cleanup",
    "MachineMigration": f"{_GROUP}/transfer-cleanup",
    "PersistentVolumeClaim": f"{_GROUP}/disk-in-use",
}
_CONSUMED_ANNOTATIONS = (f"{_GROUP}/adopt-only", f"{_GROUP}/discard-disk")
_CLAIM_ANNOTATIONS = {
    f"{_GROUP}/disk-made-by",
    f"{_GROUP}/used-by",
    f"{_GROUP}/volume-first-node",
    "volume.kubernetes.io/selected-node",
}
_SENDING_PHASES = ("Starting", "Running", "NeedsRecovery")
_ADMITTED_FIELDS = {"sourceNode", "targetNode", "targetCpuSet", "machineUID", "vcpus", "memoryMiB"}


def token_extra(namespace: str, account: str, secret: str) -> dict[str, list[str]]:
    """Returns the node of an agent's token for the shared account `kairon`, as extra user information.

    Earlier releases issued such tokens, which never expire. Each is bound to a Secret that is named after its node.
    """
    if (namespace, account) == (_NAMESPACE, "kairon") and secret.startswith(f"{_AGENT}-"):
        return {_NODE: [secret.removeprefix(f"{_AGENT}-")]}
    return {}


def _node_of(user: UserInfo) -> str | None:
    """Returns the node of an agent, "" for an agent without one, and None for any other user."""
    account = f"{NAMES.user_account_prefix}{_NAMESPACE}:{_AGENT}"
    if user.name == account:
        return "".join(user.extra.get("authentication.kubernetes.io/node-name", ()))
    if user.name.startswith(f"{account}-"):
        return user.name.removeprefix(f"{account}-")
    return "".join(user.extra.get(_NODE, ())) or None


def _changed(old: Obj | None, new: Obj | None) -> set[str]:
    """Returns the keys that were added, changed or removed."""
    before, after = old or {}, new or {}
    return {key for key in before.keys() | after.keys() if before.get(key) != after.get(key)}


@dataclass(frozen=True, slots=True)
class _Write:
    """A create or an update by the agent of `node`. `old` is empty for a create."""

    node: str
    info: RequestInfo
    old: Obj
    new: Obj
    store: Store

    def changed(self, section: str) -> set[str]:
        """Returns the changed keys of the spec or the status."""
        return _changed(self.old.get(section), self.new.get(section))

    def changed_metadata(self, field: str) -> set[str]:
        """Returns the changed labels or annotations."""
        return _changed(metadata_of(self.old).get(field), metadata_of(self.new).get(field))


def _keeps_lifecycle(write: _Write, kind: str) -> bool:
    old, new = metadata_of(write.old), metadata_of(write.new)
    finalizers = set(old.get("finalizers") or ()) ^ set(new.get("finalizers") or ())
    keeps_owners = (old.get("ownerReferences") or []) == (new.get("ownerReferences") or [])
    return keeps_owners and finalizers <= {_FINALIZERS.get(kind)}


def _allows_node(write: _Write) -> bool:
    old_taints, new_taints = (spec_of(node).get("taints") or [] for node in (write.old, write.new))
    return (
        name_of(write.new) == write.node
        and write.changed("spec") <= {"taints"}
        and all(taint in new_taints for taint in old_taints)
        and not any("node-restriction.kubernetes.io/" in key for key in write.changed_metadata("labels"))
    )


def _allows_lease(write: _Write) -> bool:
    return (write.info.namespace, name_of(write.new)) in (
        (_NAMESPACE, f"{_AGENT}-{write.node}"),
        (_NAMESPACE, f"kairon-name-{write.node}"),
        (NAMES.lease_namespace, write.node),
    )


def _allows_event(write: _Write) -> bool:
    return all(event.get("reportingInstance") == write.node for event in (write.old, write.new) if event)


def _allows_machine(write: _Write) -> bool:
    is_assigned = spec_of(write.old).get("nodeName") == write.node
    if write.info.subresource == "status":
        # The node that a Machine has left reports that its copy is gone.
        releases = write.changed("status") <= {"runtimeID"} and not status_of(write.new).get("runtimeID")
        return is_assigned or (releases and status_of(write.old).get("nodeName") == write.node)
    kept = metadata_of(write.new).get("annotations") or {}
    consumes_only = all(
        key not in kept and (key.startswith(f"{_GROUP}/ticket") or key in _CONSUMED_ANNOTATIONS)
        for key in write.changed_metadata("annotations") - {f"{_GROUP}/quiesce-status"}
    )
    return (
        is_assigned
        and consumes_only
        and write.changed("spec") <= {"nodeName"}
        and write.changed_metadata("labels") <= {f"{_GROUP}/assigned-node"}
    )


def _allows_migration(write: _Write) -> bool:
    before, reported = status_of(write.old), write.changed("status")
    edited = write.changed("spec") | write.changed_metadata("labels") | write.changed_metadata("annotations")
    return (
        before.get("sourceNode") == write.node
        and not edited
        and (not reported or before.get("phase") in _SENDING_PHASES)
        and not reported & _ADMITTED_FIELDS
    )


def _allows_claim(write: _Write) -> bool:
    is_file = spec_of(write.new).get("volumeName") == f"kairon-file-{uid_of(write.new)}"
    machines, _ = write.store.scan(f"/registry/{_GROUP}/machines/{write.info.namespace}/")
    own = (spec_of(entry.obj) for entry in machines if spec_of(entry.obj).get("nodeName") == write.node)
    claims = {volume.get("claimName") for spec in own for volume in spec.get("volumes") or ()}
    return (
        bool(write.old)
        and name_of(write.new) in claims
        and write.changed("spec") <= ({"volumeName"} if is_file else set())
        and write.changed_metadata("annotations") <= _CLAIM_ANNOTATIONS
        and not write.changed_metadata("labels")
    )


_RULES = {
    ("", "Node"): (_allows_node, "may only register its own Node and report its state"),
    ("coordination.k8s.io", "Lease"): (_allows_lease, "may write only the Leases of its own node"),
    ("", "Event"): (_allows_event, "may write only the Events of its own node"),
    (_GROUP, "Machine"): (
        _allows_machine,
        "may only report on the Machines of its own node, and hand them over",
    ),
    (_GROUP, "MachineMigration"): (
        _allows_migration,
        "may only report on the live migrations that its own node is sending",
    ),
    ("", "PersistentVolumeClaim"): (_allows_claim, "may only mark the PVCs of its own node's Machines"),
}


def admit(user: UserInfo, info: RequestInfo, old: Obj | None, new: Obj | None, store: Store) -> None:
    """Raises ApiFailure 403 if `user` is an agent that may not make this write. `new` is None for a delete."""
    node, resource = _node_of(user), info.resource
    if node is None or resource is None:
        return
    allows, limit = _RULES.get((resource.group, resource.kind), (None, ""))
    write = _Write(node, info, old or {}, new or {}, store)
    if not node:
        why = "the token of a Kairon agent must be bound to a pod or to a node"
    elif allows is None or new is None:
        why = f"a Kairon agent may not {info.verb} {resource.plural}"
    elif not _keeps_lifecycle(write, resource.kind):
        why = "a Kairon agent may change no owner references, and only its own finalizers"
    elif not allows(write):
        why = f"a Kairon agent {limit} (this credential is for node {node})"
    else:
        return
    raise forbidden_because(resource, name_of(new or old or {}), why)
