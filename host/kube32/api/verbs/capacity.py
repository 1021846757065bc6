"""Refuses writes beyond what a control plane on a board holds (kube32-sim --cluster-limits).

Only growth is refused, so a data directory that already holds more stays usable. Finished pods are deleted
before a new pod is refused.
"""

import orjson

from kube32.api.call import Call, is_dry_run
from kube32.api.status import forbidden_because
from kube32.contract import NAMES, STORED, text
from kube32.model.checkpoints import is_periodic
from kube32.model.objects import (
    Obj,
    annotation,
    controller_of,
    is_deleting,
    is_finished,
    key_of,
    metadata_of,
    name_of,
    spec_of,
)


def check(call: Call, old: Obj | None, new: Obj) -> None:
    """Raises ApiFailure 403, which names the limit."""
    if not call.cluster.has_board_limits:
        return
    limits, store, resource = call.cluster.limits, call.store, call.resource
    if old is None and store.get(resource.object_key(*key_of(new))) is not None:
        return  # the write fails with 409
    if resource.builtin == "Service" and _node_ports(new) - _node_ports(old or {}):
        others = (entry.obj for entry in store.scan(resource.prefix)[0] if key_of(entry.obj) != key_of(new))
        if len(_node_ports(new).union(*map(_node_ports, others))) > limits.cluster_node_ports:
            why = text.admission.node_port_limit(limit=limits.cluster_node_ports)
            raise forbidden_because(resource, name_of(new), why)
    if why := _exceeded(call, old, new):
        raise forbidden_because(resource, name_of(new), why).with_cause(text.causes.capacity_exceeded())


def _exceeded(call: Call, old: Obj | None, new: Obj) -> str:
    limits, store, resource = call.cluster.limits, call.store, call.resource
    if resource.builtin == "Lease":
        limit = limits.cluster_volatile_bytes // 2
        growth = len(orjson.dumps(new)) - (len(orjson.dumps(old)) if old else 0)
        if call.agent or growth <= 0:
            return ""
        used = sum(len(entry.value) for entry in store.scan(resource.prefix)[0])
        return text.capacity.exceeded(limit=limit, what="bytes of leases") if used + growth > limit else ""
    if old is not None or resource.builtin == "Event":
        return ""
    if resource.builtin == "Checkpoint" and call.agent and is_periodic(new):
        return ""  # it replaces an older one, and a refusal would leave the pod unprotected
    most = {"Node": limits.cluster_nodes, "Pod": limits.cluster_pods}.get(resource.builtin)
    of_kind = 0 if most is None else store.count(resource.prefix) + 1 - most
    durable = (r for r in call.cluster.catalog.resources if r.storage == STORED and r.persist != "never")
    excess = max(of_kind, sum(store.count(r.prefix) for r in durable) + 1 - limits.cluster_objects)
    if excess <= 0 or (resource.builtin == "Pod" and _collect_pods(call, new, excess)):
        return ""
    if of_kind > 0:
        return text.capacity.exceeded(limit=most, what=resource.plural)
    return text.capacity.exceeded(limit=limits.cluster_objects, what="objects")


def _collect_pods(call: Call, new: Obj, count: int) -> bool:
    """Deletes the `count` pods that finished first. Returns False, and deletes none, if there are fewer."""
    finished = [entry for entry in call.store.scan(call.resource.prefix)[0] if _is_collectable(entry.obj)]
    if len(finished) < count:
        return False
    for entry in sorted(finished, key=lambda entry: entry.revision)[:count]:
        if not is_dry_run(call):
            call.store.delete(entry.key, expected_version=entry.revision, agent=call.agent)
            call.warnings.append(text.capacity.pod_collected(pod="/".join(key_of(entry.obj))))
    return True


def _is_collectable(pod: Obj) -> bool:
    """Not if its Job has yet to count it, if its restore will be retried, or if it marks a DaemonSet's back-off."""
    return (
        is_finished(pod)
        and not is_deleting(pod)
        and not metadata_of(pod).get("finalizers")
        and annotation(pod, NAMES.ann_restore_from) is None
        and (controller_of(pod) or {}).get("kind") != "DaemonSet"
    )


def _node_ports(service: Obj) -> set[int]:
    return {port["nodePort"] for port in spec_of(service).get("ports") or () if port.get("nodePort")}
