"""Readers of a Machine: what it wants, where it is, and its name at the runtime."""

import math

from kairon.kinds import naming, upgrade
from kairon.kinds.tables import NAMES, phase_of, words
from kube32.client.objects import (
    Key,
    Obj,
    annotation,
    condition,
    key_of,
    namespace_of,
    spec_of,
    status_of,
    to_int,
    to_millis,
)

_MIB = 1024 * 1024
_OFF = ("Stopped", "Halted")


class Impossible(ValueError):
    """What a Machine asks for cannot be. str() says why, for people."""


def specified_power(machine: Obj) -> str:
    """The power state in the spec."""
    return str(spec_of(machine).get("powerState") or "Running")


def discards_disk(obj: Obj) -> bool:
    """Whether a Machine or MachineMigration has the consent to delete the local disk."""
    return annotation(obj, NAMES.ann_discard_disk) == "true"


def wanted(machine: Obj) -> str:
    """The power state to reach. A stop that would delete a local disk without consent is only a halt."""
    power = specified_power(machine)
    is_carried = annotation(machine, NAMES.ann_keep_variables) is not None
    return "Halted" if power == "Stopped" and has_own_disk(machine) and not is_carried else power


def wants_power(machine: Obj) -> bool:
    """Whether the machine is to use CPUs and memory: Running and Paused ones do."""
    return wanted(machine) not in _OFF


def has_own_disk(machine: Obj) -> bool:
    """Whether the machine has a local disk, and nobody has stopped it with the consent to delete that.

    Its node reports the disk, because the image may have been taken out of the spec since then.
    """
    if specified_power(machine) == "Stopped" and discards_disk(machine):
        return False
    return bool(status_of(machine).get("runtimeID") and upgrade.vm_status(machine)["ownDisk"])


def node_of(machine: Obj) -> str:
    """The node that the machine is assigned to, "" for none."""
    return str(spec_of(machine).get("nodeName") or "")


def backend_of(machine: Obj) -> str:
    """The kind of hypervisor, "auto" if the node may choose."""
    return str((spec_of(machine).get("runtime") or {}).get("backend") or "auto")


def specified_cpu_model(machine: Obj) -> str:
    """The CPU model that the spec names, "" for none."""
    return str((spec_of(machine).get("runtime") or {}).get("cpuModel") or "")


def cpu_model(machine: Obj, *, recreated: bool = False) -> str:
    """The CPU model of the existing VM, or of one `recreated` from the spec. "" leaves the choice to the node."""
    last = str(status_of(machine).get("cpuModel") or "")
    if holder_of(machine) and not recreated:
        return last
    return specified_cpu_model(machine) or ("" if template_of(machine) else last)


def lost_cpu_features(source: Obj, target: Obj, model: str) -> list[str]:
    """The features that a guest would lose between two nodes, by their capabilities. Empty unless both report them."""
    ours, theirs = ((offers.get("missingCpuFeatures") or {}).get(model) for offers in (source, target))
    return [] if ours is None else [feature for feature in theirs or () if feature not in ours]


def is_sandbox(machine: Obj) -> bool:
    """Whether spec.sandbox is set, even if it is empty."""
    return spec_of(machine).get("sandbox") is not None


def template_of(machine: Obj) -> str:
    """The template that a sandbox is copied from, "" for none."""
    return str((spec_of(machine).get("sandbox") or {}).get("templateName") or "")


def _resources(machine: Obj) -> Obj:
    return spec_of(machine).get("resources") or {}


def cpus(machine: Obj, field: str = "cpu") -> int:
    """Virtual CPUs, rounded up. Raises Impossible."""
    value = str(_resources(machine).get(field) or "")
    if not value:
        raise Impossible(words("no_resources"))
    try:
        count = math.ceil(to_millis(value) / 1000)
    except ValueError:
        count = 0
    if count < 1:
        raise Impossible(words("bad_quantity", field=f"spec.resources.{field}", value=value, example="2"))
    return count


def memory_mib(machine: Obj, field: str = "memory") -> int:
    """Memory in MiB, rounded up. Raises Impossible."""
    value = str(_resources(machine).get(field) or "")
    if not value:
        raise Impossible(words("no_resources"))
    try:
        size = math.ceil(to_int(value) / _MIB)
    except ValueError:
        size = 0
    if size < 1:
        raise Impossible(words("bad_quantity", field=f"spec.resources.{field}", value=value, example="512Mi"))
    return size


def refusal_of(machine: Obj) -> str:
    """Why the controller does not admit the machine's spec, "" if it has not refused it."""
    scheduled = condition(machine, "Scheduled") or {}
    refused = wants_power(machine) and scheduled.get("status") == "False"
    return str(scheduled.get("message") or "") if refused else ""


def requested_size(machine: Obj) -> tuple[int, int]:
    """vCPUs and MiB once the spec is applied. An existing VM never shrinks. Raises Impossible."""
    return _at_least_applied(machine, cpus(machine), memory_mib(machine))


def charged_size(machine: Obj) -> tuple[int, int]:
    """vCPUs and MiB that count against quota and capacity. Refused growth does not. Raises Impossible."""
    if refusal_of(machine) and status_of(machine).get("appliedVCPUs"):
        return _at_least_applied(machine, 0, 0)
    return requested_size(machine)


def _at_least_applied(machine: Obj, vcpus: int, mib: int) -> tuple[int, int]:
    status = status_of(machine)
    return max(vcpus, status.get("appliedVCPUs") or 0), max(mib, status.get("appliedMemoryMiB") or 0)


def runtime_name(machine: Obj) -> str:
    """The machine's name at every runtime."""
    return naming.runtime_name(*key_of(machine))


def adopts_only(machine: Obj) -> bool:
    """Whether the node may take over a machine that is there, and never make one."""
    return annotation(machine, NAMES.ann_adopt_only) == "true"


def holder_of(machine: Obj) -> str:
    """Returns the node that had the machine last and has not said that its copy is gone, "" if there is none."""
    status = status_of(machine)
    return str(status.get("nodeName") or "") if status.get("runtimeID") else ""


def copy_elsewhere(machine: Obj, node: str) -> str:
    """The same if that is another node."""
    last = holder_of(machine)
    return last if last != node else ""


def claims_of(machine: Obj) -> list[Key]:
    """The claims that the spec names."""
    return [(namespace_of(machine), str(one["claimName"])) for one in spec_of(machine).get("volumes") or []]


def attached_volumes(machine: Obj) -> list[Obj]:
    """The volumes of the existing VM, in the form of spec.volumes. Without a VM, those of the spec."""
    source = upgrade.vm_status(machine) if holder_of(machine) else spec_of(machine)
    return list(source.get("volumes") or [])


def has_edited_volumes(machine: Obj) -> bool:
    """Whether a stop and start would attach other disks, or boot from another one."""
    return [one["claimName"] for one in attached_volumes(machine)] != [name for _, name in claims_of(machine)]


def pending_edits(machine: Obj) -> list[str]:
    """The edited fields that a stop and start would apply.

    The node reports them. Those that decide the placement are also compared here, since its report may be late.
    """
    found = set(status_of(machine).get("pendingChanges") or ()) - {"spec.volumes", "spec.runtime.cpuModel"}
    if has_edited_volumes(machine):
        found.add("spec.volumes")
    if cpu_model(machine) and specified_cpu_model(machine) not in ("", cpu_model(machine)):
        found.add("spec.runtime.cpuModel")
    return sorted(found)


def ready_reason(machine: Obj) -> str:
    """The reason of the condition Ready, such as Stalled or ForcedOff."""
    return str((condition(machine, "Ready") or {}).get("reason") or "")


def has_guest(machine: Obj) -> bool:
    """Whether its node last reported a guest with memory, and so perhaps with unsynced writes."""
    return status_of(machine).get("phase") in ("Running", "Paused") or ready_reason(machine) == "Stalled"


def may_write(machine: Obj) -> bool:
    """Whether the machine's guest may be writing to its disks."""
    rests = status_of(machine).get("phase") in ("Paused", "Halted") and wanted(machine) != "Running"
    return bool(holder_of(machine)) and not rests


def has_guest_agent(machine: Obj) -> bool:
    """Whether the spec enables the agent that freezes the guest's file systems."""
    return bool((spec_of(machine).get("guestAgent") or {}).get("enabled"))


def has_disk_of(machine: Obj, claim: Key) -> bool:
    """Whether the machine has the claim's disk, or is just being made with it.

    Its node says which disks it has: the spec may name others since then.
    """
    status = status_of(machine)
    if holder_of(machine):
        made_with = [(namespace_of(machine), name) for name in status.get("claims") or []]
        return claim in [*made_with, *claims_of(machine)]
    passed = condition(machine, "Scheduled") or {}
    starts = wants_power(machine) and passed.get("status") == "True" and status.get("phase") != "Error"
    return starts and claim in claims_of(machine)


def cores(machine: Obj) -> list[int]:
    """The cores that the machine has for itself."""
    return list(_resources(machine).get("allocatedCpuSet") or [])


def machine_of(migration: Obj) -> tuple[str, str]:
    """Namespace and name of the machine that a migration or snapshot is about."""
    return namespace_of(migration), str(spec_of(migration).get("machineName") or "")


def nodes_of(migration: Obj) -> tuple[str, str]:
    """The source and the target of a migration, "" where not yet chosen."""
    status = status_of(migration)
    return str(status.get("sourceNode") or ""), str(status.get("targetNode") or "")


def is_live(migration: Obj) -> bool:
    """Whether the machine runs on while it moves."""
    return status_of(migration).get("effectiveStrategy") == "live"


def is_cancellable(migration: Obj) -> bool:
    """Whether spec.cancel still counts."""
    return is_live(migration) and phase_of(migration).cancellable
