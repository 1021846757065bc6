"""Refuses writes beyond what a control plane on a board holds (kube32-sim --cluster-limits).

Only growth is refused, so a data directory that already holds more stays usable.
"""

import orjson

from kube32.api.call import Call
from kube32.api.status import forbidden_because
from kube32.contract import STORED, text
from kube32.formats.checkpoints import is_periodic
from kube32.formats.objects import Obj, key_of, name_of, spec_of


def check(call: Call, old: Obj | None, new: Obj) -> None:
    """Raises ApiFailure 403, which names the limit."""
    if call.cluster.has_board_limits and (reason := _exceeded(call, old, new)):
        raise forbidden_because(call.resource, name_of(new), reason)


def _exceeded(call: Call, old: Obj | None, new: Obj) -> str:
    limits, store, resource = call.cluster.limits, call.store, call.resource
    if resource.builtin == "Lease":
        limit = limits.cluster_volatile_bytes // 2
        growth = len(orjson.dumps(new)) - (len(orjson.dumps(old)) if old else 0)
        if call.agent or growth <= 0:
            return ""
        used = sum(len(entry.value) for entry in store.scan(resource.prefix)[0])
        return text.capacity.exceeded(limit=limit, what="bytes of leases") if used + growth > limit else ""
    if resource.builtin == "Service" and _node_ports(new) - _node_ports(old or {}):
        others = (entry.obj for entry in store.scan(resource.prefix)[0] if key_of(entry.obj) != key_of(new))
        if len(_node_ports(new).union(*map(_node_ports, others))) > limits.cluster_node_ports:
            return text.admission.node_port_limit(limit=limits.cluster_node_ports)
    if old is not None or resource.builtin == "Event":
        return ""
    if resource.builtin == "Checkpoint" and call.agent and is_periodic(new):
        return ""  # it replaces an older one, and a refusal would leave the pod unprotected
    most = {"Node": limits.cluster_nodes, "Pod": limits.cluster_pods}.get(resource.builtin)
    if most is not None and store.count(resource.prefix) >= most:
        return text.capacity.exceeded(limit=most, what=resource.plural)
    durable = (r for r in call.cluster.catalog.resources if r.storage == STORED and r.persist != "never")
    if sum(store.count(r.prefix) for r in durable) >= limits.cluster_objects:
        return text.capacity.exceeded(limit=limits.cluster_objects, what="objects")
    return ""


def _node_ports(service: Obj) -> set[int]:
    return {port["nodePort"] for port in spec_of(service).get("ports") or () if port.get("nodePort")}
