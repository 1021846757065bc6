"""Whether a runtime can run a machine or receive it live, by the capabilities that its agent reports."""

from kairon.controller.nodes import Refusal
from kairon.kinds import boot, cpu_controls, window
from kairon.kinds.machine import attached_volumes, backend_of, cpu_model, lost_cpu_features
from kube32.client.objects import Obj, status_of


def takes_live(source: Obj, target: Obj, machine: Obj) -> bool:
    """Whether both offer live migration for the machine's backend, by a transport that both have."""
    backend = backend_of(machine)
    ours, theirs = (_row(offers, backend) for offers in (source, target))
    if ours is None or theirs is None:
        return False
    if ours.get("requiresSharedStorage") and not attached_volumes(machine):
        return False
    return bool(set(ours.get("transports") or ()) & set(theirs.get("transports") or ()))


def missing_hardware(target: Obj, machine: Obj, source: Obj) -> str:
    """What the target lacks of the VM's virtual hardware, "" if nothing. Unreported values are left to the target."""
    machine_type, accelerator = (status_of(machine).get(field) for field in ("machineType", "accelerator"))
    if machine_type and machine_type not in target.get("machineTypes", [machine_type]):
        return f"machine type {machine_type}"
    if accelerator and accelerator != target.get("accelerator", accelerator):
        return f"accelerator {accelerator}"
    if status_of(machine).get("phase") == "Halted":
        return ""  # only its disks are sent
    vendor = status_of(machine).get("cpuVendor")
    if vendor and vendor != target.get("cpuVendor", vendor):
        return f"a running guest of CPU vendor {vendor}"
    if lost := lost_cpu_features(source, target, cpu_model(machine)):
        return f"{', '.join(lost)} of CPU model {cpu_model(machine)}"
    if lost := cpu_controls.missing(status_of(machine), target):
        return f"the guest's speculation controls {', '.join(lost)}"
    return ""


def cpu_refusal(target: Obj, machine: Obj, *, recreated: bool = False) -> Refusal | None:
    """Refuses a node that lacks the machine's firmware or CPU model.

    A node that reports no models decides on the model itself.
    """
    if missing := boot.missing_feature(target, machine, recreated=recreated):
        return "placement_hardware", (("missing", missing),)
    model = cpu_model(machine, recreated=recreated)
    if model and model not in target.get("cpuModels", [model]):
        return "placement_hardware", (("missing", f"CPU model {model}"),)
    return None


def version_refusal(node: str, offers: Obj) -> Refusal | None:
    """Refuses a node outside the version window."""
    why = window.problem(node, offers)
    return ("placement_version", (("why", why),)) if why else None


def _row(offers: Obj, backend: str) -> Obj | None:
    rows = offers.get("migration") or []
    return next((r for r in rows if r.get("live") and backend in ("auto", r.get("backend"))), None)
