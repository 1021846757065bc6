"""What the runtime is asked for when a Machine is made: the spec in the runtime's words."""

from dataclasses import dataclass
from typing import Any

from kairon.kinds import boot, disks
from kairon.kinds.machine import (
    Impossible,
    backend_of,
    cores,
    cpus,
    is_sandbox,
    memory_mib,
    runtime_name,
    specified_cpu_model,
    template_of,
)
from kairon.kinds.network import address_of, wants_tap
from kairon.kinds.tables import words
from kube32.client.objects import Obj, spec_of, uid_of

# Fields of the spec that only other runtimes offer. A machine that needs one is refused, not run without it.
_NOT_OFFERED = (
    ("security", "secureBoot"),
    ("security", "tpm"),
    ("network", "netns"),
    ("network", "ciliumAttach"),
    ("network", "bridge"),
    ("network", "parent"),
    ("network", "tapName"),
    ("serviceFabric", "services"),
)
_NO_EFFECT_IN_USER_MODE = ("staticNetwork", "dataplaneMode", "podUID", "macvtapMode")
_CLOUD_INIT = {
    "hostname": "hostname",
    "user": "user",
    "sshAuthorizedKeys": "ssh_authorized_keys",
    "packages": "packages",
    "runCmd": "run_cmd",
    "writeFiles": "write_files",
}


def _kept(body: Obj) -> Obj:
    """Leaves out what is not said, so that the runtime's defaults hold."""
    return {key: value for key, value in body.items() if value not in (None, "", [], {})}


@dataclass(frozen=True, slots=True)
class Parts:
    """What the node has found for a machine: files, PCI addresses, network policies and its CPU model."""

    image: str = ""
    kernel: str = ""
    volumes: tuple[Obj, ...] = ()
    devices: tuple[str, ...] = ()
    policies: tuple[Obj, ...] = ()
    cpu_model: str = ""
    uefi_variables: str = ""


def request_for(machine: Obj, parts: Parts) -> Obj:
    """Returns the body that creates the machine. Raises Impossible if the spec cannot be carried out."""
    spec = spec_of(machine)
    for part, field in _NOT_OFFERED:
        if (spec.get(part) or {}).get(field):
            raise Impossible(words("not_offered", field=f"spec.{part}.{field}"))
    if not (parts.image or parts.kernel or parts.volumes or is_sandbox(machine)):
        raise Impossible(words("no_disk"))
    resources = spec.get("resources") or {}
    backend = backend_of(machine)
    has_uefi = boot.firmware(machine) == boot.UEFI
    pinned = ",".join(str(core) for core in cores(machine))
    return _kept(
        {
            "name": runtime_name(machine),
            "uuid": uid_of(machine),
            "tenant": spec.get("tenant"),
            "backend": "" if backend == "auto" else backend,
            "image": parts.image,
            "disk_size_mib": boot.disk_size_mib(machine) or None,
            "firmware": boot.firmware(machine),
            "uefi_variables": parts.uefi_variables if has_uefi else None,
            "kernel": parts.kernel,
            "cpu_model": parts.cpu_model,
            "vcpus": cpus(machine),
            "memory_mib": memory_mib(machine),
            "max_vcpus": cpus(machine, "maxCpu") if resources.get("maxCpu") else None,
            "max_memory_mib": memory_mib(machine, "maxMemory") if resources.get("maxMemory") else None,
            "cpuset": pinned or resources.get("cpuSet"),
            "numa_node": resources.get("numaNode"),
            "hugepages": resources.get("hugepages") or None,
            "network": _network(spec.get("network") or {}) | _tap(machine, parts),
            "cloud_init": _cloud_init(spec.get("cloudInit") or {}),
            "qga": {"enabled": True} if (spec.get("guestAgent") or {}).get("enabled") else None,
            "agent": {"enabled": True} if (spec.get("guestAgent") or {}).get("console") else None,
            "volumes": list(parts.volumes),
            "vfio_devices": list(parts.devices),
            "sandbox": _sandbox(machine),
        }
    )


def _network(network: Obj) -> Obj:
    forwards: list[Any] = [
        {"host_port": f["hostPort"], "guest_port": f["guestPort"], "protocol": f.get("protocol", "tcp")}
        for f in network.get("forwards") or []
    ]
    mac = str(network.get("mac") or "").lower()
    return _kept({"mode": network.get("mode", "user"), "mac": mac, "forwards": forwards})


def _sandbox(machine: Obj) -> Obj | None:
    if not is_sandbox(machine):
        return None
    return {"template": template_of(machine), "egress": bool(spec_of(machine)["sandbox"].get("egress"))}


def ineffective_fields(machine: Obj) -> list[str]:
    """The network fields that are set, and have no effect in mode user."""
    network = {} if wants_tap(machine) else spec_of(machine).get("network") or {}
    return [f"spec.network.{field}" for field in _NO_EFFECT_IN_USER_MODE if network.get(field)]


def _tap(machine: Obj, parts: Parts) -> Obj:
    network = spec_of(machine).get("network") or {}
    if not wants_tap(machine):
        return {}
    if network.get("forwards"):
        raise Impossible(words("forwards_need_user_mode"))
    if (dataplane := network.get("dataplaneMode", "legacy")) != "legacy":
        unsupported = words("not_offered", field=f"spec.network.dataplaneMode {dataplane}")
        raise Impossible(f"{unsupported}, or set it to legacy")
    for field in ("podUID", "macvtapMode"):
        if network.get(field):
            raise Impossible(words("not_offered", field=f"spec.network.{field}"))
    if not (address := address_of(machine)):
        raise Impossible(words("tap_no_address"))
    return {
        "tap": {
            "address": address,
            "static": bool(network.get("staticNetwork")),
            "policies": list(parts.policies),
        }
    }


def _cloud_init(spec: Obj) -> Obj:
    return _kept({theirs: spec.get(ours) for ours, theirs in _CLOUD_INIT.items()})


def host_limits(limits: Obj) -> Obj:
    """Returns spec.resources.limits as the runtime takes them."""
    names = {
        "cpuQuotaPercent": "cpu_quota_percent",
        "memoryMaxBytes": "memory_max_bytes",
        "ioWeight": "io_weight",
        "pidsMax": "pids_max",
    }
    return _kept({theirs: limits.get(ours) for ours, theirs in names.items()})


def _disk_size(machine: Obj) -> int | None:
    """None for an invalid size, which must not fail a machine that already runs."""
    try:
        return boot.disk_size_mib(machine)
    except Impossible:
        return None


def changed_since(machine: Obj, request: Obj, cpu_model: str = "") -> list[str]:
    """Returns the fields of the spec that count only when a machine is made, and have changed since then."""
    spec = spec_of(machine)
    now, then = _network(spec.get("network") or {}), request.get("network") or {}
    has_image = request.get("image") or ""
    image = (spec.get("image") or {"path": None if template_of(machine) else ""}).get("path")
    claims = [(one["name"], one["claimName"]) for one in spec.get("volumes") or []]
    has_claims = [(one["name"], disks.claim_in(one)) for one in request.get("volumes") or []]
    pairs = {
        "spec.volumes": (claims, has_claims),
        "spec.image": (has_image if image is None else image, has_image),
        "spec.image.diskSize": (_disk_size(machine), request.get("disk_size_mib") or 0),
        "spec.runtime.firmware": (boot.firmware(machine), request.get("firmware") or ""),
        "spec.runtime.cpuModel": (specified_cpu_model(machine) or cpu_model, cpu_model),
        "spec.network.mode": (now["mode"], then.get("mode", "user")),
        "spec.network.staticNetwork": (
            wants_tap(machine) and bool((spec.get("network") or {}).get("staticNetwork")),
            bool((then.get("tap") or {}).get("static")),
        ),
        "spec.network.forwards": (now.get("forwards") or [], then.get("forwards") or []),
        "spec.sandbox": (_sandbox(machine), request.get("sandbox")),
        "spec.cloudInit": (_cloud_init(spec.get("cloudInit") or {}), _kept(request.get("cloud_init") or {})),
    }
    if not template_of(machine):  # a template determines the agent channels of its sandboxes
        agents = spec.get("guestAgent") or {}
        pairs["spec.guestAgent"] = (
            [bool(agents.get(name)) for name in ("enabled", "console")],
            [bool((request.get(name) or {}).get("enabled")) for name in ("qga", "agent")],
        )
    return [field for field, (wanted, has) in pairs.items() if wanted != has]
