"""kaironctl create, get, delete, and the power states."""

import asyncio
import json
import sys
from collections.abc import Sequence
from dataclasses import dataclass

from kairon.ctl.cluster import Cluster, error_text
from kairon.ctl.errors import CtlError
from kairon.kinds import boot
from kairon.kinds.machine import (
    Impossible,
    cpus,
    has_guest,
    has_own_disk,
    memory_mib,
    node_of,
    ready_reason,
    specified_power,
)
from kairon.kinds.tables import (
    BUDGET,
    INSTANCE_TYPE,
    MACHINE,
    MIGRATION,
    NAMES,
    NETWORK_POLICY,
    POLICY,
    QUOTA,
    RESTORE,
    SNAPSHOT,
)
from kube32.client.api import ApiError
from kube32.client.objects import (
    Obj,
    Resource,
    condition,
    is_true,
    metadata_of,
    name_of,
    seconds_since,
    spec_of,
    status_of,
)

KINDS: dict[str, Resource] = {
    "machines": MACHINE,
    "migrations": MIGRATION,
    "snapshots": SNAPSHOT,
    "restores": RESTORE,
    "quotas": QUOTA,
    "budgets": BUDGET,
    "migrationpolicies": POLICY,
    "networkpolicies": NETWORK_POLICY,
    "instancetypes": INSTANCE_TYPE,
}
_COLUMNS: dict[str, tuple[tuple[str, str], ...]] = {
    "Machine": (
        ("NODE", "spec.nodeName"),
        ("PHASE", "status.phase"),
        ("CPU", "spec.resources.cpu"),
        ("MEMORY", "spec.resources.memory"),
        ("IP", "status.guestIP"),
        ("MESSAGE", "status.message"),
    ),
    "MachineMigration": (
        ("MACHINE", "spec.machineName"),
        ("STRATEGY", "status.effectiveStrategy"),
        ("SOURCE", "status.sourceNode"),
        ("TARGET", "status.targetNode"),
        ("PHASE", "status.phase"),
        ("MESSAGE", "status.message"),
    ),
    "MachineSnapshot": (
        ("MACHINE", "spec.machineName"),
        ("PHASE", "status.phase"),
        ("READY", "status.readyToUse"),
        ("MESSAGE", "status.message"),
    ),
    "MachineSnapshotRestore": (
        ("SNAPSHOT", "spec.snapshotName"),
        ("CLAIM", "status.restoredClaimName"),
        ("PHASE", "status.phase"),
        ("MESSAGE", "status.message"),
    ),
    "MachineQuota": (
        ("MACHINES", "status.usedMachines"),
        ("MAX", "spec.maxMachines"),
        ("CPUS", "status.usedTotalCpuCores"),
        ("MAX", "spec.maxTotalCpu"),
        ("MIB", "status.usedTotalMemoryMiB"),
        ("MAX", "spec.maxTotalMemory"),
    ),
    "MachineDisruptionBudget": (
        ("MIN", "spec.minAvailable"),
        ("MAXUNAVAILABLE", "spec.maxUnavailable"),
        ("HEALTHY", "status.currentHealthy"),
        ("ALLOWED", "status.disruptionsAllowed"),
    ),
    "MachineNetworkPolicy": (
        ("PHASE", "status.phase"),
        ("MACHINES", "status.observedMachines"),
        ("MESSAGE", "status.message"),
    ),
    "MigrationPolicy": (("MBPS", "spec.bandwidthMbps"), ("MAX", "spec.maxConcurrent")),
    "MachineInstanceType": (("CPU", "spec.cpu"), ("MEMORY", "spec.memory")),
}
# What a power state does to what the guest has written onto its own disk.
_KEEPS = {
    "Stopped": "",
    "Halted": "its local disk is kept",
    "Paused": "its memory is kept, and still counts against quotas and node capacity",
    "Running": "",
}


@dataclass(frozen=True, slots=True)
class NewMachine:
    """The options of `create`."""

    image: str
    cpu: str
    memory: str
    claims: Sequence[str] = ()
    kernel: str = ""
    backend: str = ""
    node: str = ""
    instance_type: str = ""
    forwards: Sequence[str] = ()
    hostname: str = ""
    user: str = ""
    keys: Sequence[str] = ()
    packages: Sequence[str] = ()
    commands: Sequence[str] = ()
    labels: Sequence[str] = ()
    guest_agent: bool = False
    pinned: bool = False
    tap: bool = False
    sandbox: bool = False
    template: str = ""
    http_ports: Sequence[int] = ()
    egress: bool = False
    cpu_model: str = ""
    # Which of `cpu` and `memory` override the instance type.
    overrides: Sequence[str] = ()
    disk_size: str = ""
    firmware: str = ""


def _kept(obj: Obj) -> Obj:
    return {key: value for key, value in obj.items() if value not in (None, "", [], {}, False)}


def _forward(text: str) -> Obj:
    """Reads HOSTPORT:GUESTPORT[/udp]."""
    ports, _, protocol = text.partition("/")
    host, colon, guest = ports.partition(":")
    if not colon or not host.isdecimal() or not guest.isdecimal() or protocol not in ("", "tcp", "udp"):
        raise CtlError(f"--forward {text}: expected HOSTPORT:GUESTPORT, such as 8080:80 or 5353:53/udp", 2)
    return {"hostPort": int(host), "guestPort": int(guest), "protocol": protocol or "tcp"}


def _image(text: str) -> Obj:
    """Reads PATH, NAME or URL#sha256:DIGEST."""
    place, _, digest = text.partition("#")
    if place.startswith(("http://", "https://")):
        if not digest:
            raise CtlError(f"--image {text}: a URL requires a digest: URL#sha256:...", 2)
        return {"source": {"httpURL": place}, "digest": digest}
    return _kept({"path": place, "digest": digest})


def _volumes(claims: Sequence[str]) -> list[Obj]:
    for claim in claims:
        if claims.count(claim) > 1:
            raise CtlError(f"--claim {claim} is given twice", 2)
    return [
        {"name": f"disk-{number}" if number > 1 else "disk", "claimName": claim}
        for number, claim in enumerate(claims, 1)
    ]


def manifest(name: str, namespace: str, new: NewMachine) -> Obj:
    """Returns the Machine that the options describe. Raises CtlError."""
    cloud_init = {
        "hostname": new.hostname,
        "user": new.user,
        "sshAuthorizedKeys": list(new.keys),
        "packages": list(new.packages),
        "runCmd": list(new.commands),
    }
    labels = dict(label.partition("=")[::2] for label in new.labels)
    resources = {"cpu": new.cpu, "memory": new.memory, "cpuPinning": new.pinned}
    if new.instance_type:
        resources = {key: resources[key] for key in (*new.overrides, "cpuPinning")}
    spec = {
        "image": _image(new.image) | _kept({"diskSize": new.disk_size}) if new.image else None,
        "instanceTypeName": new.instance_type,
        "resources": _kept(resources),
        "runtime": _kept(
            {
                "kernel": new.kernel,
                "backend": new.backend,
                "cpuModel": new.cpu_model,
                "firmware": new.firmware,
            }
        ),
        "network": _kept(
            {"mode": "tap" if new.tap else "", "forwards": [_forward(text) for text in new.forwards]}
        ),
        "cloudInit": _kept(cloud_init),
        "volumes": _volumes(new.claims),
        "guestAgent": _kept({"enabled": new.guest_agent or bool(new.template)}),
        "nodeName": new.node,
    }
    spec = _kept(spec)
    sandbox = _kept(
        {"templateName": new.template, "httpProxyPorts": list(new.http_ports), "egress": new.egress}
    )
    if sandbox or new.sandbox:
        if not (new.kernel or new.template):
            raise CtlError(
                "a sandbox needs --kernel or --template (--http-port and --egress imply --sandbox)", 2
            )
        spec["sandbox"] = sandbox
    elif not (new.image or new.kernel or new.claims):
        raise CtlError("nothing to boot from: pass --image, --kernel or --claim", 2)
    if new.disk_size and not new.image:
        raise CtlError("--disk-size needs --image; a PVC has the size of its request", 2)
    if new.tap and new.forwards:
        raise CtlError(
            "--forward needs --network user: with --network tap, connect to the guest's own IP address", 2
        )
    machine = {
        "apiVersion": MACHINE.api_version,
        "kind": MACHINE.kind,
        "metadata": {"name": name, "namespace": namespace, **({"labels": labels} if labels else {})},
        "spec": spec,
    }
    try:
        boot.disk_size_mib(machine)
        for key, check in (("cpu", cpus), ("memory", memory_mib)):
            if resources.get(key) or not (new.template or new.instance_type):
                check(machine)
    except Impossible as error:
        raise CtlError(str(error), 2) from None
    return machine


async def create(cluster: Cluster, name: str, new: NewMachine, wait_s: float) -> int:
    """Makes a machine, and waits until it runs."""
    body = manifest(name, cluster.namespace, new)
    if new.instance_type and (overrides := body["spec"].get("resources")):
        # The controller would skip the type if both sizes are set, and prefer the CRD's defaults to it.
        found = await cluster.client.find(INSTANCE_TYPE, new.instance_type, cluster.namespace)
        body["spec"]["resources"] = spec_of(found or {}) | overrides
    for claim in new.claims:
        await cluster.get("PersistentVolumeClaim", claim)
    if new.node:
        await cluster.check_node(new.node)
    try:
        await cluster.client.create(MACHINE, body, cluster.namespace)
    except ApiError as error:
        if error.is_not_found:
            raise CtlError(
                "either the namespace does not exist (see kubectl get namespaces) "
                "or Kairon's CRDs are not installed (run kaironctl install)"
            ) from None
        raise
    print(f"machine {name} created", flush=True)
    return await until(cluster, name, "Running", wait_s)


async def until(cluster: Cluster, name: str, power: str, wait_s: float) -> int:
    """Waits for a power state, and prints what the machine says of itself meanwhile. Returns 1 if it never comes."""
    before = await cluster.machine(name)
    # That its node is silent is said again: it is why nothing will happen.
    told = "" if is_true(before, "NodeUnreachable") else _says(before)
    is_printed = False
    try:
        async with asyncio.timeout(wait_s or None):
            while wait_s:
                machine = await cluster.machine(name)
                status = status_of(machine)
                current = status.get("observedGeneration") == metadata_of(machine).get("generation")
                if current and status.get("phase") == power:
                    print(f"machine {name} is {power.lower()} on node {node_of(machine)}")
                    if ready_reason(machine) == "ForcedOff":
                        print(f"kaironctl: warning: {_says(machine)}", file=sys.stderr)
                    return 0
                text = _says(machine)
                if text and text != told:
                    print(f"machine {name}: {text}", flush=True)
                    told, is_printed = text, True
                await asyncio.sleep(0.2)
    except TimeoutError:
        why = f": {told or 'run kaironctl doctor to find the cause'}"
        if power == "Halted" and is_printed:
            why = ""  # the previous line has the cause
        print(f"machine {name} is not {power.lower()} after {wait_s:g} s{why}", file=sys.stderr)
        return 1
    return 0


def _says(machine: Obj) -> str:
    """What an object says of itself, or of a machine's silent node."""
    if is_true(machine, "NodeUnreachable"):
        return str((condition(machine, "NodeUnreachable") or {}).get("message"))
    return str(status_of(machine).get("message") or "")


def power_patch(power: str, discard_disk: bool) -> Obj:
    """The patch of a Machine that sets its power state. Without `discard_disk`, it withdraws an unused consent."""
    consent = {NAMES.ann_discard_disk: "true" if discard_disk else None}
    return {"metadata": {"annotations": consent}, "spec": {"powerState": power}}


async def set_power(
    cluster: Cluster, name: str, power: str, wait_s: float, discard_disk: bool = False
) -> int:
    """Asks for a power state. Stopping a machine that has a local disk needs `discard_disk`."""
    machine = await cluster.machine(name)
    if power == "Stopped" and has_own_disk(machine) and not discard_disk:
        raise CtlError(
            f"stopping machine {name} deletes its local disk: use kaironctl halt {name} to keep the disk, "
            "or add --discard-disk to accept its loss",
            status=409,
        )
    if power == "Paused" and not has_guest(machine):
        raise CtlError(f"machine {name} is not running: run kaironctl start {name} before you pause it")
    if power == "Halted" and not status_of(machine).get("runtimeID"):
        raise CtlError(
            f"machine {name} is stopped or has not started yet, so it has no local disk to keep: "
            f"use kaironctl stop {name}"
        )
    # Only a node removes a consent, which must not be left for a later disk.
    discard_disk = discard_disk and bool(node_of(machine))
    if specified_power(machine) != power or discard_disk:
        machine = await cluster.client.patch(
            MACHINE, name, power_patch(power, discard_disk), cluster.namespace
        )
        if _KEEPS[power] and (power != "Halted" or has_own_disk(machine)):
            print(f"machine {name}: {_KEEPS[power]}")
    return await until(cluster, name, power, wait_s)


async def delete(cluster: Cluster, names: Sequence[str]) -> int:
    """Deletes machines with their own disks; claims stay. Returns 1 if one of them could not be deleted."""
    failed = 0
    for name in names:
        try:
            await cluster.machine(name)
            await cluster.client.delete(MACHINE, name, cluster.namespace)
        except (CtlError, ApiError) as error:
            print(f"kaironctl: {error_text(error)}", file=sys.stderr)
            failed = 1
        else:
            print(f"machine {name} is being deleted; its PVCs are kept")
    return failed


async def get(cluster: Cluster, what: str, name: str, everywhere: bool, as_json: bool) -> None:
    """Lists objects of a kind, or shows one. A word that is no kind is the name of a machine."""
    if what and what not in KINDS and f"{what}s" not in KINDS:
        what, name = "machines", what
    kind = KINDS.get(what or "machines") or KINDS[f"{what}s"]
    if name:
        items = [await cluster.get(kind, name)]
    else:
        try:
            items = (await cluster.client.list(kind, "" if everywhere else cluster.namespace)).items
        except ApiError as error:
            if error.is_not_found:
                raise CtlError("Kairon's CRDs are not installed: run kaironctl install") from None
            raise
    if as_json:
        print(json.dumps(items[0] if name else items, indent=2))
        return
    if not items:
        print(f"no {kind.plural} in {'the cluster' if everywhere else f'namespace {cluster.namespace}'}")
        return
    columns = _COLUMNS[kind.kind]
    table = [["NAMESPACE"] * everywhere + ["NAME", *(title for title, _ in columns), "AGE"]]
    for item in items:
        cells = [_cell(item, path) for _, path in columns]
        space = [str(metadata_of(item)["namespace"])] * everywhere
        table.append([*space, name_of(item), *cells, _age(item)])
    print_table(table)


def _cell(item: Obj, path: str) -> str:
    if path == "status.message":
        return _says(item)
    value: object = item
    for part in path.split("."):
        value = value.get(part) if isinstance(value, dict) else None
    return "" if value is None else str(value)


def _age(item: Obj) -> str:
    seconds = int(seconds_since(metadata_of(item).get("creationTimestamp")) or 0)
    for size, unit in ((86400, "d"), (3600, "h"), (60, "m")):
        if seconds >= 2 * size:
            return f"{seconds // size}{unit}"
    return f"{max(0, seconds)}s"


def print_table(table: list[list[str]]) -> None:
    """Prints rows in columns; the first one has the titles."""
    widths = [max(len(row[at]) for row in table) for at in range(len(table[0]))]
    for row in table:
        print("   ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip())
