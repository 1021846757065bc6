"""What the dashboard shows: one row for each object, and the reason for each list that the user may not read."""

import asyncio
from collections.abc import Callable
from http import HTTPStatus

from kairon.ctl.cluster import Cluster, error_text
from kairon.kinds.machine import attached_volumes, has_own_disk, is_cancellable, is_sandbox, node_of
from kairon.kinds.network import address_of
from kairon.kinds.tables import MACHINE, MIGRATION, NAMES, NETWORK_POLICY, SNAPSHOT, phase_of
from kube32.client.api import ApiError
from kube32.client.objects import (
    Obj,
    Resource,
    is_true,
    metadata_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
)


def _machine(machine: Obj) -> Obj:
    spec = spec_of(machine)
    resources = spec.get("resources") or {}
    return {
        "node": node_of(machine),
        "size": f"{resources.get('cpu', '?')} CPU, {resources.get('memory', '?')}",
        "sandbox": is_sandbox(machine),
        "address": address_of(machine),
        "localDisk": has_own_disk(machine),
        "volumes": bool(attached_volumes(machine)),
    }


def _migration(migration: Obj) -> Obj:
    status, phase = status_of(migration), phase_of(migration).name
    total = status.get("ramTotal")
    return {
        "machine": spec_of(migration)["machineName"],
        "route": " → ".join(status.get(field) or "?" for field in ("sourceNode", "targetNode")),
        "progress": 1 if phase == "Succeeded" else 1 - status.get("ramRemaining", 0) / total if total else 0,
        "cancellable": phase in ("Pending", "Blocked") or is_cancellable(migration),
        "recovery": status.get("recovery") or {},
    }


def _node(node: Obj) -> Obj:
    offered = status_of(node).get("allocatable") or {}
    return {
        "phase": "Ready" if is_true(node, "Ready") else "NotReady",
        "cordoned": bool(spec_of(node).get("unschedulable")),
        "size": f"{offered.get('cpu', '?')} CPU, {offered.get('memory', '?')}",
    }


def _snapshot(snapshot: Obj) -> Obj:
    return {
        "machine": spec_of(snapshot)["machineName"],
        "created": metadata_of(snapshot)["creationTimestamp"],
    }


_LISTS: dict[str, tuple[Resource | str, Callable[[Obj], Obj]]] = {
    "machines": (MACHINE, _machine),
    "migrations": (MIGRATION, _migration),
    "snapshots": (SNAPSHOT, _snapshot),
    "policies": (NETWORK_POLICY, lambda policy: {"machine": spec_of(policy).get("machineName")}),
    "nodes": ("Node", _node),
}


async def _list(cluster: Cluster, everywhere: bool, kind: Resource | str, row: Callable[[Obj], Obj]) -> Obj:
    selector = f"{NAMES.label_capable}=true" if kind == "Node" else ""
    try:
        found = await cluster.client.list(
            kind, "" if everywhere else cluster.namespace, label_selector=selector
        )
    except ApiError as error:
        if error.code == HTTPStatus.UNAUTHORIZED:
            raise
        if everywhere and error.code == HTTPStatus.FORBIDDEN:
            return await _list(cluster, False, kind, row)
        return {
            "rows": [],
            "error": "Kairon's CRDs are not installed. Run kaironctl install first."
            if error.is_not_found
            else error_text(error),
        }
    if kind in (MIGRATION, SNAPSHOT):
        found.items.sort(key=lambda obj: metadata_of(obj)["creationTimestamp"], reverse=True)
    rows = [
        {
            "name": name_of(obj),
            "namespace": namespace_of(obj),
            "phase": status_of(obj).get("phase") or "Pending",
            "message": status_of(obj).get("message") or "",
            **row(obj),
        }
        for obj in found.items
    ]
    return {"rows": rows, "error": ""}


async def overview(cluster: Cluster, everywhere: bool) -> Obj:
    """Returns the lists: of all namespaces if `everywhere` and the user may, else of the cluster's."""
    lists = await asyncio.gather(*(_list(cluster, everywhere, *entry) for entry in _LISTS.values()))
    return dict(zip(_LISTS, lists, strict=True))
