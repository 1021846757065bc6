"""kaironctl migrate, cancel-migration, recover and evacuate."""

import asyncio
import sys

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.kinds import boot
from kairon.kinds.machine import holder_of, is_cancellable, machine_of
from kairon.kinds.tables import MACHINE, MIGRATION, NAMES, phase_of, words
from kube32.client.api import ApiError
from kube32.client.objects import Key, Obj, key_of, name_of, status_of


async def migrate(
    cluster: Cluster, machine: str, spec: Obj, wait_s: float, discard_disk: bool = False
) -> int:
    """Moves a machine to another node, and tells how it goes."""
    found = await cluster.machine(machine)
    if spec.get("targetNode"):
        await cluster.check_node(spec["targetNode"])
    is_cold = spec.get("strategy") == "cold"
    if discard_disk and not is_cold:
        raise CtlError("--discard-disk needs --strategy cold: a live migration transfers the disk", 2)
    if is_cold and boot.cold_migration_loses_disk(found) and not discard_disk:
        raise CtlError(
            f"a cold migration deletes the local disk of machine {machine}: omit --strategy cold to "
            "transfer the disk in a live migration, or add --discard-disk to accept its loss",
            status=409,
        )
    metadata: Obj = {"generateName": f"{machine}-", "namespace": cluster.namespace}
    if discard_disk:
        metadata["annotations"] = {NAMES.ann_discard_disk: "true"}
    body = {
        "apiVersion": MIGRATION.api_version,
        "kind": MIGRATION.kind,
        "metadata": metadata,
        "spec": {"machineName": machine, **{key: value for key, value in spec.items() if value}},
    }
    made = await cluster.client.create(MIGRATION, body, cluster.namespace)
    print(f"migration {name_of(made)} created")
    return await follow(cluster, name_of(made), wait_s)


async def follow(cluster: Cluster, name: str, wait_s: float, decided: bool = False) -> int:
    """Prints each phase of a migration. Returns 0 if it succeeds. One that waits for a person who has not `decided`
    ends it.
    """
    told = ""
    try:
        async with asyncio.timeout(wait_s or None):
            while wait_s:
                migration = await cluster.get(MIGRATION, name)
                phase, message = phase_of(migration), str(status_of(migration).get("message") or "")
                if message and message != told:
                    print(f"{phase.name}: {message}")
                    told = message
                if phase.terminal:
                    return 0 if phase.name == "Succeeded" else 1
                if phase.name == "NeedsRecovery" and not decided:
                    return 1
                await asyncio.sleep(0.2)
    except TimeoutError:
        print(
            f"the migration is still in progress or blocked: see kaironctl get migrations {name}",
            file=sys.stderr,
        )
        return 1
    return 0


async def cancel(cluster: Cluster, name: str) -> None:
    """Cancels a migration, as long as that counts."""
    migration = await cluster.get(MIGRATION, name)
    if phase_of(migration).name in ("Pending", "Blocked"):
        await cluster.client.delete(MIGRATION, name, cluster.namespace)
        print(f"migration {name} had not started, and was deleted")
        return
    if not is_cancellable(migration):
        raise CtlError(
            f"cannot cancel migration {name} in phase {phase_of(migration).name}: "
            "once started, only a live migration in phase Starting or Running can be cancelled",
            status=409,
        )
    await cluster.client.patch(MIGRATION, name, {"spec": {"cancel": True}}, cluster.namespace)
    print(
        f"migration {name} is being cancelled; the machine remains on its source node "
        "unless the switchover has already begun"
    )


async def recover(cluster: Cluster, name: str, action: str, diagnosis: str, reason: str) -> int:
    """Shows what is known of a migration that needs a person, and passes on the decision."""
    migration = await cluster.get(MIGRATION, name)
    if phase_of(migration).name != "NeedsRecovery":
        raise CtlError(
            f"migration {name} is in phase {phase_of(migration).name}: "
            "only a migration in phase NeedsRecovery can be recovered",
            status=409,
        )
    known = status_of(migration).get("recovery") or {}
    source, target = (status_of(migration).get(field) for field in ("sourceNode", "targetNode"))
    print(f"machine    {machine_of(migration)[1]}")
    print(f"source     {source}: runtime status {known.get('sourceRuntimeStatus') or 'unknown'}")
    says = known.get("destinationRuntimeStatus") or "unknown"
    print(
        f"target     {target}: runtime status {says}, journal phase "
        f"{known.get('destinationSessionPhase') or 'unknown'}"
    )
    print(f"diagnosis  {known.get('diagnosis') or 'Unknown'} ({known.get('diagnosedAt') or 'pending'})")
    if not action:
        print("to recover, run this again with --action, --diagnosis (as above) and --reason")
        print(f"if one of the nodes is powered off: kaironctl fence {machine_of(migration)[1]} --reason TEXT")
        return 0
    if not diagnosis or not reason.strip():
        raise CtlError("--action requires --reason and --diagnosis (the diagnosis printed above)", 2)
    if diagnosis != (known.get("diagnosis") or "Unknown"):
        raise CtlError(
            f"--diagnosis {diagnosis} does not match the current diagnosis, "
            f"{known.get('diagnosis') or 'Unknown'}: check that --action still applies, "
            "then retry with the current diagnosis",
            status=409,
        )
    recovery = {"action": action, "acknowledgedDiagnosis": diagnosis, "reason": reason}
    await cluster.client.patch(MIGRATION, name, {"spec": {"recovery": recovery}}, cluster.namespace)
    print(
        f"recovery action {action} was requested; node {source} will apply it or report why it cannot: "
        "see kaironctl get migrations"
    )
    return 0


async def evacuate(cluster: Cluster, node: str, wait_s: float) -> int:
    """Cordons a node and has its machines moved away, as their budgets allow."""
    patch = {"spec": {"unschedulable": True}}
    try:
        await cluster.client.patch("Node", node, patch)
    except ApiError as error:
        if error.is_not_found:
            raise CtlError(f"node {node} not found: see kubectl get nodes", status=404) from None
        raise
    print(
        f"node {node} is cordoned and being evacuated; to stop that, run kubectl uncordon {node} "
        "(migrations that have already started continue)"
    )
    left = -1
    told: set[Key] = set()
    try:
        async with asyncio.timeout(wait_s or None):
            while wait_s:
                machines = (await cluster.client.list(MACHINE)).items
                there = {key_of(machine) for machine in machines if holder_of(machine) == node}
                if len(there) != left:
                    left = len(there)
                    print(f"{left} machine{'s' * (left != 1)} remaining on node {node}")
                migrations = (await cluster.client.list(MIGRATION)).items
                if not left:
                    return 0
                for migration in migrations:
                    machine = machine_of(migration)
                    if phase_of(migration).name == "Blocked" and machine in there - told:
                        told.add(machine)
                        why = status_of(migration).get("message")
                        print(words("evacuation_blocked", machine="/".join(machine), node=node, why=why))
                await asyncio.sleep(0.5)
    except TimeoutError:
        print(
            "the evacuation is still in progress: see kaironctl get migrations -A; if a machine has no "
            "migration, a disruption budget may be delaying it: see kaironctl get budgets -A",
            file=sys.stderr,
        )
        return 1
    return 0
