"""Gives a new pod the identity of its workload, from which Python derives `machine.unique_id` and the MAC address.

A pod requests it with an empty variable. The value stays in the pod's spec, so a migration keeps it.
"""

from kube32.contract import NAMES, resource_of
from kube32.model.objects import Obj, controller_of, name_of, namespace_of, spec_of, uid_of
from kube32.store import Store

_COUNT_FIELDS = {"Deployment": "replicas", "Job": "parallelism"}


def fill_identity(store: Store, pod: Obj) -> None:
    """Sets the variable in each container that has it without a value."""
    for container in spec_of(pod).get("containers") or ():
        for variable in container.get("env") or ():
            is_empty = not (variable.get("value") or variable.get("valueFrom"))
            if variable.get("name") == NAMES.variable_identity and is_empty:
                cluster = uid_of(_stored(store, "Namespace", "", "kube-system"))
                variable["value"] = f"{cluster}/{namespace_of(pod)}/{_holder_of(store, pod)}"


def _stored(store: Store, kind: str, namespace: str, name: str) -> Obj:
    entry = store.get(resource_of(kind).object_key(namespace, name))
    return {} if entry is None else entry.obj


def _holder_of(store: Store, pod: Obj) -> str:
    """Pods that run side by side must differ, so replicas are told apart by their names or their nodes."""
    reference = controller_of(pod) or {}
    kind, name = reference.get("kind", ""), reference.get("name", "")
    if kind == "DaemonSet":
        return f"{kind}/{name}/{_node_of_daemon(pod)}"
    if field := _COUNT_FIELDS.get(kind):
        owner = _stored(store, kind, namespace_of(pod), name)
        if spec_of(owner).get(field, 1) <= 1:
            return f"{kind}/{name}"
    return f"Pod/{name_of(pod)}"


def _node_of_daemon(pod: Obj) -> str:
    """The DaemonSet's controller names the node in the first term of the pod's affinity."""
    affinity = (spec_of(pod).get("affinity") or {}).get("nodeAffinity") or {}
    match affinity.get("requiredDuringSchedulingIgnoredDuringExecution"):
        case {"nodeSelectorTerms": [{"matchFields": [{"values": [str(node), *_]}, *_]}, *_]}:
            return node
    return ""
