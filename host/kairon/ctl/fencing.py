"""kaironctl fence: a person says that a silent node is off, so that nobody has to fear a second copy of a machine."""

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.ctl.install import is_fresh
from kairon.ctl.machines import until
from kairon.ctl.migrations import follow
from kairon.kinds.machine import has_own_disk, machine_of, node_of, nodes_of, wanted
from kairon.kinds.tables import MACHINE, MIGRATION, NAMES, phase_of, words
from kube32.client.api import ApiError
from kube32.client.conditions import with_condition
from kube32.client.objects import Obj, is_deleting, is_true, key_of, metadata_of, name_of, status_of


async def fence(cluster: Cluster, name: str, reason: str, wait_s: float, discard_disk: bool = False) -> int:
    """Lets a machine start elsewhere, or where it was if the silent node was to take it over."""
    machine = await cluster.machine(name)
    node, migration = node_of(machine), await _migration(cluster, machine)
    source, target = nodes_of(migration) if migration else ("", "")
    power = str((migration and status_of(migration).get("powerState")) or wanted(machine))
    if is_true(machine, "NodeUnreachable") or (node and await _is_silent(cluster, node)):
        # A guest that was on its way may run at its target, and nowhere else.
        goes_on = migration is not None and phase_of(migration).holds_machine and node == source
        if has_own_disk(machine) and not (goes_on or discard_disk or is_deleting(machine)):
            raise CtlError(
                f"machine {name} has a local disk on node {node}. It would start elsewhere without "
                f"that data, and the disk would be deleted when node {node} returns. To accept "
                "that, add --discard-disk"
            )
        await _free(cluster, machine, target if goes_on else "", reason)
        return 0 if is_deleting(machine) else await until(cluster, name, power, wait_s)
    if migration is not None and phase_of(migration).name == "NeedsRecovery":
        if await _is_silent(cluster, target):
            return await _take_back(cluster, migration, wanted(machine), reason, wait_s)
        raise CtlError(
            f"nodes {source} and {target} are both reachable: use kaironctl recover {name_of(migration)} "
            "to resolve the migration. If a node was just powered off, retry after its Lease expires"
        )
    if not node:
        raise CtlError(f"machine {name} is not assigned to a node, so there is nothing to fence")
    raise CtlError(
        f"node {node} of machine {name} is reachable, so it cannot be fenced: "
        "halt or migrate the machine instead. If the node was just powered off, retry after its Lease expires"
    )


async def _migration(cluster: Cluster, machine: Obj) -> Obj | None:
    """The machine's migration that is under way."""
    for migration in (await cluster.client.list(MIGRATION, cluster.namespace)).items:
        if machine_of(migration) == key_of(machine) and phase_of(migration).active:
            return migration
    return None


async def _is_silent(cluster: Cluster, node: str) -> bool:
    try:
        lease = await cluster.client.get("Lease", f"{NAMES.lease_node_prefix}{node}", NAMES.system_namespace)
    except ApiError as error:
        if not error.is_not_found:
            raise
        return True
    return not is_fresh(lease)


async def _free(cluster: Cluster, machine: Obj, target: str, reason: str) -> None:
    """Takes the machine from its node: for `target`, or for any other."""
    name, node = name_of(machine), node_of(machine)
    rows = status_of(machine).get("conditions") or []
    kept = [row for row in rows if row["type"] not in ("NodeUnreachable", "Scheduled")]
    text = words("fenced", node=node, reason=reason)
    status = {
        **dict.fromkeys(("nodeName", "runtimeID", "guestIP", "guestIPs")),
        "phase": "Pending",
        "message": text,
        "conditions": with_condition(kept, "Fenced", "True", "Attested", text),
    }
    # The status first: a machine without a node, but with a runtime, would be placed and wait for its old disk.
    version = metadata_of(machine)["resourceVersion"]
    patch = {"metadata": {"resourceVersion": version}, "status": status}
    await cluster.client.patch(MACHINE, name, patch, cluster.namespace, subresource="status")
    free = {
        "metadata": {"labels": {NAMES.label_assigned_node: target or None}},
        "spec": {"nodeName": target or None},
    }
    await cluster.client.patch(MACHINE, name, free, cluster.namespace)
    print(f"machine {name}: {text}")
    if target:
        print(
            f"machine {name} was migrating to node {target}, and will resume there or boot there from its disk"
        )


async def _take_back(cluster: Cluster, migration: Obj, power: str, reason: str, wait_s: float) -> int:
    """The target of an undecided migration is off: returns the machine to the source, and waits for `power`."""
    source, target = nodes_of(migration)
    known = (status_of(migration).get("recovery") or {}).get("diagnosis") or "Unknown"
    recovery = {"action": "ForceAbort", "acknowledgedDiagnosis": known, "reason": reason}
    patch = {"metadata": {"annotations": {NAMES.ann_fenced_node: target}}, "spec": {"recovery": recovery}}
    await cluster.client.patch(MIGRATION, name_of(migration), patch, cluster.namespace)
    outcome = "boot from its disk on" if power == "Running" else "remain on"
    print(f"node {target} is fenced: the machine will {outcome} node {source}")
    await follow(cluster, name_of(migration), wait_s, decided=True)
    return await until(cluster, machine_of(migration)[1], power, wait_s)
