"""`vm.json`, what the daemon knows of a machine for good: written before it acts, read when it starts again."""

import hashlib
import json
import uuid
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Literal

from pydantic import BaseModel, Field, ValidationError

from kairon.kinds import files
from kairon.runtime.errors import RuntimeFault
from kairon.runtime.request import Limits, Strict, VmRequest, wrong

PROOF_PREFIX = ".kairon-"
FILE = "vm.json"
# QEMU allows 31 characters in the name of a block node, five of which are our prefix.
_LONGEST_KEY = 26


class Disk(Strict):
    """A drive as the guest sees it. `kind`: own (in the machine's folder, on an image), volume, seed or nvram
    (UEFI variables). `base`: the image's SHA-256, with a suffix if it was converted.
    """

    name: str
    kind: Literal["own", "volume", "seed", "nvram"]
    path: str
    format: Literal["qcow2", "raw"]
    size: int = 0
    base: str = ""
    # Fixed when the machine is created, because its hardware must not change.
    serial: str = ""

    @property
    def is_iscsi(self) -> bool:
        """Whether `path` is iscsi://PORTAL/TARGET/LUN, which QEMU opens itself."""
        return self.path.startswith("iscsi://")


class Hardware(Strict):
    """What must be the same on both ends of a live migration."""

    backend: str
    accelerator: str = ""
    machine_type: str = ""
    cpu_model: str = ""
    # Chosen at each boot. An empty list is left out, because runtimes of 0.9.0 refuse a machine with this field.
    cpu_controls: list[str] = Field(default_factory=list, exclude_if=lambda names: not names)
    uuid: str
    mac: str
    vcpus: int
    memory_mib: int
    # Beside it, where QEMU computes itself (runtime/qemu/command.py says why).
    odd_kib: int = 0
    plugged_vcpus: int = 0
    plugged_memory_mib: list[int] = Field(default_factory=list)
    disks: list[Disk] = Field(default_factory=list)

    def key(self, disk: Disk) -> str:
        """What names a disk in QEMU and in file names: its own name, unless that is too long or taken."""
        is_taken = disk.kind == "volume" and any(
            d.name == disk.name and d.kind != "volume" for d in self.disks
        )
        return (
            abbreviated(disk.name, _LONGEST_KEY) if is_taken or len(disk.name) > _LONGEST_KEY else disk.name
        )


class Plugged(Strict):
    """The hot-plugged hardware that a saved state contains."""

    vcpus: int
    dimms: int


class Options(Strict):
    """How a guest is sent."""

    mode: Literal["", "pre-copy", "post-copy"] = ""
    bandwidthMbps: int = 0
    maxDowntimeMs: int = 0
    multifdChannels: int = 0


class Hold(Strict):
    """The live migration that has the machine: nobody else may start, resume or delete it."""

    session: str
    role: Literal["source", "destination"]
    peer: str
    transfer: str = ""
    endpoint: str = ""
    options: Options = Options()


class Addressing(Strict):
    """The IP configuration of a guest on a tap. `address` includes the prefix length."""

    address: str
    gateway: str
    dns: list[str]


class Machine(BaseModel):
    """One machine. `wanted` is what the last caller asked for; `creating` until it has started once."""

    id: str
    created_at: str
    request: VmRequest
    hardware: Hardware
    wanted: Literal["creating", "running", "paused", "stopped"] = "creating"
    pid: int = 0
    started: int = 0
    limits: Limits = Limits()
    network_quiesced: bool = False
    # Whether the guest's network is disconnected. None after a live migration, which brings that state along.
    link_down: bool | None = False
    addressing: Addressing | None = None
    # From before the guest's agent is asked to freeze them until it has thawed them.
    files_frozen: bool = False
    error: str = ""
    hold: Hold | None = None
    # The live migration that brought it here and was committed.
    arrived: Hold | None = None
    # A pool member or the guest of a template build. It does not outlive the daemon.
    unclaimed: bool = False
    # Why the last stop had to cut the guest's power.
    forced_off: str = ""
    # What was wrong with its image when it was created.
    warning: str = ""
    # By tag. A state without an entry is restored with all of the machine's hardware.
    saved_hardware: dict[str, Plugged] = Field(default_factory=dict)

    @property
    def tap_name(self) -> str:
        """The name of its tap and its nftables table, "" if it has none."""
        return f"kairon{uuid.UUID(self.id).hex[:9]}" if self.request.network.tap else ""

    @property
    def guest_ip(self) -> str | None:
        """The address that DHCP offers to the guest."""
        network = self.request.network
        return network.tap.address if network.tap else "10.0.2.15" if network.mode == "user" else None

    @property
    def static_network(self) -> bool:
        """Whether the seed disk configures the network."""
        return self.request.network.tap is not None and self.request.network.tap.static

    def proofs(self) -> dict[str, Path]:
        """For each volume a file beside its disk, by which the target of a live migration sees that it is the same."""
        volumes = [disk for disk in self.hardware.disks if disk.kind == "volume" and not disk.is_iscsi]
        key = self.hardware.key
        return {
            disk.name: Path(disk.path).with_name(f"{PROOF_PREFIX}{self.id}-{key(disk)}") for disk in volumes
        }

    def remove_proofs(self) -> None:
        """After a migration, however it ended."""
        for path in self.proofs().values():
            with suppress(OSError):
                path.unlink()

    def write(self, folder: Path) -> None:
        """Makes it durable. Raises OSError."""
        files.write(folder / FILE, self.model_dump_json(indent=2).encode() + b"\n")


def new(request: VmRequest, backend: str) -> Machine:
    """A machine with a new id; what the VMM chooses is still open."""
    identity = str(uuid.uuid4())
    mac = request.network.mac or mac_of(request.name)
    hardware = Hardware(
        backend=backend,
        uuid=request.uuid or identity,
        mac=mac,
        vcpus=request.vcpus,
        memory_mib=request.memory_mib,
    )
    return Machine(id=identity, created_at=now(), request=request, hardware=hardware)


def abbreviated(name: str, length: int) -> str:
    """The start of a name and eight digits of its SHA-256, in at most `length` characters."""
    return f"{name[: length - 9]}-{hashlib.sha256(name.encode()).hexdigest()[:8]}"


def now() -> str:
    """The time, for `created_at`."""
    return datetime.now(UTC).isoformat(timespec="seconds").replace("+00:00", "Z")


def mac_of(name: str) -> str:
    """The same address for the same machine each time it is made, in QEMU's range."""
    return "52:54:00:" + ":".join(f"{byte:02x}" for byte in hashlib.sha256(name.encode()).digest()[:3])


def read(folder: Path) -> Machine:
    """Raises RuntimeFault if the file is not what `write` wrote."""
    try:
        return Machine.model_validate_json((folder / FILE).read_bytes())
    except ValidationError as error:
        raise RuntimeFault(f"{folder / FILE}: {wrong(error)}") from None
    except OSError as error:
        raise RuntimeFault(f"{folder / FILE}: {error.strerror}") from None


def as_json(value: BaseModel) -> Any:
    """Plain values, as they go over HTTP."""
    return json.loads(value.model_dump_json())
