"""What says that a node and its agent are there: Leases, and the Node itself where no kubelet makes one."""

import asyncio
import logging
import os
import platform
import secrets
import time
from pathlib import Path

from kairon.kinds import files
from kairon.kinds.tables import NAMES
from kube32.client.api import ApiClient, ApiError
from kube32.client.conditions import with_condition
from kube32.client.objects import (
    Obj,
    annotation,
    is_true,
    metadata_of,
    now_rfc3339,
    rfc3339_micro,
    seconds_since,
    spec_of,
    status_of,
)

_LOG = logging.getLogger(__name__)
_NODE_LEASES = "kube-node-lease"
_NODE_LEASE_S = 5.0
_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


async def take_name(client: ApiClient, node: str, state: Path) -> str:
    """Returns what tells this computer from others, once no other one has the node: both would run its machines."""
    state.mkdir(parents=True, exist_ok=True, mode=0o700)
    file = state / "instance"
    if not file.exists():
        files.write(file, secrets.token_hex(16).encode())
    own = file.read_text(encoding="ascii")
    while True:
        try:
            if await _takes(client, node, own):
                return own
            _LOG.error(
                "another host is already registered as node %s: choose a different --name; "
                "if this host has a new --root or --state directory, wait for its previous Lease to expire",
                node,
            )
        except ApiError as error:
            if error.is_outdated:  # somebody else was quicker
                continue
            _LOG.warning("cannot reserve the node name %s for this host; retrying: %s", node, error)
        except OSError as error:
            _LOG.warning(
                "cannot reserve the node name %s for this host; retrying: %s", node, files.why(error)
            )
        await asyncio.sleep(_NODE_LEASE_S)


async def _takes(client: ApiClient, node: str, own: str) -> bool:
    """Writes into a Lease that the node is this computer's, unless it is another one's.

    Of several that start at once, as after a power cut, the API server lets one write. Raises ApiError for the others.
    """
    for prefix in (NAMES.lease_node_prefix, NAMES.lease_name_prefix):
        lease = await _found(client, "Lease", f"{prefix}{node}", NAMES.system_namespace)
        if lease is not None and annotation(lease, NAMES.ann_instance) not in (None, own):
            age_s = seconds_since(spec_of(lease).get("renewTime"))
            if age_s is not None and age_s < NAMES.agent_lease_s:
                return False
    name = f"{NAMES.lease_name_prefix}{node}"
    body: Obj = {"metadata": {"name": name, "annotations": {NAMES.ann_instance: own}}, "spec": _renewed(name)}
    if lease is None:
        body |= {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease"}
        await client.create("Lease", body, NAMES.system_namespace)
    else:
        body["metadata"]["resourceVersion"] = metadata_of(lease)["resourceVersion"]
        await client.patch("Lease", name, body, NAMES.system_namespace)
    return True


async def is_present(client: ApiClient, node: str) -> bool:
    """Whether a node's agent has renewed its Lease lately, as far as the clocks agree."""
    lease = await _found(client, "Lease", f"{NAMES.lease_node_prefix}{node}", NAMES.system_namespace)
    age_s = None if lease is None else seconds_since(spec_of(lease).get("renewTime"))
    return age_s is not None and age_s < NAMES.agent_lease_s


async def keep_lease(
    client: ApiClient, namespace: str, name: str, told: dict[str, str], every_s: float
) -> None:
    """Renews a Lease for ever. `told` are its annotations."""
    while True:
        try:
            await _renew(client, namespace, name, told)
        except (ApiError, OSError) as error:
            _LOG.warning("cannot renew Lease %s, will retry: %s", name, str(error) or type(error).__name__)
        await asyncio.sleep(every_s)


async def _renew(client: ApiClient, namespace: str, name: str, told: dict[str, str]) -> None:
    patch = {"metadata": {"annotations": told}, "spec": _renewed(name)}
    await _write(client, "Lease", name, namespace, patch)


def _renewed(name: str) -> Obj:
    return {
        "holderIdentity": name,
        "leaseDurationSeconds": NAMES.agent_lease_s,
        "renewTime": rfc3339_micro(time.time_ns()),
    }


async def keep_node(client: ApiClient, name: str, address: str, labels: dict[str, str], size: Obj) -> None:
    """Makes the Node of a machine without a kubelet, and does for ever what a kubelet does: it renews the node's Lease,
    and says that the node is ready when somebody thinks otherwise.
    """
    # The agent may have been started anew with another size, address or label.
    is_told = False
    while True:
        try:
            # In this order: who is silent is not believed to be ready.
            await _renew(client, _NODE_LEASES, name, {})
            node = await _found(client, "Node", name)
            if not is_told or node is None or not is_true(node, "Ready"):
                await _register(client, name, address, labels, size)
                is_told = True
        except (ApiError, OSError) as error:
            _LOG.warning(
                "cannot register node %s or renew its Lease; retrying: %s",
                name,
                str(error) or type(error).__name__,
            )
        await asyncio.sleep(_NODE_LEASE_S)


async def _found(client: ApiClient, kind: str, name: str, namespace: str = "") -> Obj | None:
    try:
        return await client.get(kind, name, namespace)
    except ApiError as error:
        if error.is_not_found:
            return None
        raise


async def _register(client: ApiClient, name: str, address: str, labels: dict[str, str], size: Obj) -> None:
    architecture = _ARCHITECTURES.get(platform.machine(), platform.machine())
    own = {
        "kubernetes.io/arch": architecture,
        "kubernetes.io/hostname": name,
        "kubernetes.io/os": "linux",
        NAMES.label_capable: "true",
    }
    node = await _write(client, "Node", name, "", {"metadata": {"labels": own | labels}})
    taint = {"key": NAMES.taint_vm_only, "value": "true", "effect": "NoSchedule"}
    taints = spec_of(node).get("taints") or []
    if not any(known.get("key") == taint["key"] for known in taints):
        await client.patch("Node", name, {"spec": {"taints": [*taints, taint]}})
    rows = status_of(node).get("conditions") or []
    rows = with_condition(rows, "Ready", "True", "AgentReady", "kairon-node is running")
    now = {"lastHeartbeatTime": now_rfc3339()}
    status = {
        "addresses": [{"type": "InternalIP", "address": address}, {"type": "Hostname", "address": name}],
        "capacity": size,
        "allocatable": size,
        "conditions": [row | now if row["type"] == "Ready" else row for row in rows],
        "nodeInfo": {
            "architecture": architecture,
            "operatingSystem": "linux",
            "kernelVersion": platform.release(),
        },
    }
    await client.patch("Node", name, {"status": status}, subresource="status")


def own_size() -> Obj:
    """Returns CPUs and memory of this computer, as quantities."""
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") // 1024
    return {"cpu": str(os.cpu_count() or 1), "memory": f"{memory}Ki", "pods": "0"}


async def _write(client: ApiClient, kind: str, name: str, namespace: str, patch: Obj) -> Obj:
    """Patches an object, or makes it if it is missing."""
    try:
        return await client.patch(kind, name, patch, namespace)
    except ApiError as error:
        if not error.is_not_found:
            raise
    meta = {**patch.get("metadata", {}), "name": name, **({"namespace": namespace} if namespace else {})}
    version = "coordination.k8s.io/v1" if kind == "Lease" else "v1"
    return await client.create(
        kind, {**patch, "apiVersion": version, "kind": kind, "metadata": meta}, namespace
    )
