"""What a machine is made from: the body of POST /v1/vms, with FluxVM's names. What is not known is refused by name."""

from ipaddress import IPv4Address
from typing import Annotated, Any, Literal, TypeVar

from pydantic import (
    AfterValidator,
    BaseModel,
    ConfigDict,
    Field,
    ValidationError,
    model_validator,
)

from kairon.kinds.network_values import canonical_cidr, canonical_ports
from kairon.runtime.errors import BadRequest

Name = Annotated[str, Field(pattern=r"^[A-Za-z0-9][A-Za-z0-9._-]*$", max_length=253)]
ShortName = Annotated[Name, Field(max_length=63)]
Port = Annotated[int, Field(ge=1, le=65535)]
Address = Annotated[str, AfterValidator(lambda text: str(IPv4Address(text)))]
Cidr = Annotated[str, AfterValidator(canonical_cidr)]
M = TypeVar("M", bound=BaseModel)
# A century: the end of a much longer life is no date.
_LONGEST_LIFE_S = 100 * 365 * 24 * 3600


class Strict(BaseModel):
    """Refuses fields that it does not know, and numbers as text."""

    model_config = ConfigDict(extra="forbid", strict=True)


class Forward(Strict):
    """A port of the node that leads to one of the guest."""

    host_port: Port
    guest_port: Port
    protocol: Literal["tcp", "udp"] = "tcp"


class Policy(Strict):
    """Egress rules. A limit of 0 is none."""

    name: str
    audit: bool = False
    default_allow: bool = False
    allow_cidrs: list[Cidr] = []
    deny_cidrs: list[Cidr] = []
    allow_ports: list[Annotated[str, AfterValidator(canonical_ports)]] = []
    allow_icmp: bool = False
    max_egress_mbps: Annotated[int, Field(ge=0, le=100_000)] = 0
    max_egress_pps: Annotated[int, Field(ge=0, le=100_000_000)] = 0

    @property
    def restricts(self) -> bool:
        """Whether traffic needs an allow rule."""
        return bool(self.allow_cidrs or self.allow_ports or not self.default_allow)


class Tap(Strict):
    """The settings of mode tap. With `static`, cloud-init configures the address."""

    address: Address
    static: bool = False
    policies: list[Policy] = []


class Network(Strict):
    """The machine's network card; `mac` empty: made from the machine's name."""

    mode: Literal["user", "tap", "macvtap"] = "user"
    mac: Annotated[str, Field(pattern=r"^([0-9a-f]{2}(:[0-9a-f]{2}){5})?$")] = ""
    forwards: list[Forward] = []
    tap: Tap | None = None

    @model_validator(mode="after")
    def _fits(self) -> "Network":
        if self.tap is not None and (self.mode != "tap" or self.forwards):
            raise ValueError("the field tap requires mode tap, and cannot be combined with forwards")
        return self


class WriteFile(Strict):
    """A file that the guest writes at its first start."""

    path: Annotated[str, Field(min_length=1)]
    content: str
    permissions: str = ""


class CloudInit(Strict):
    """What the guest sets up at its first start."""

    hostname: str = ""
    user: str = ""
    ssh_authorized_keys: list[str] = []
    packages: list[str] = []
    run_cmd: list[str] = []
    write_files: list[WriteFile] = []


class Agent(Strict):
    """The channel for the QEMU guest agent."""

    enabled: bool = False


class Chap(Strict):
    """The login to an iSCSI target."""

    user: Annotated[str, Field(min_length=1)]
    password: Annotated[str, Field(min_length=1, repr=False)]


class Volume(Strict):
    """A disk that lies elsewhere and outlives the machine. Its format is never guessed: a guest can write what looks
    like another one.
    """

    name: Name
    path: Annotated[str, Field(min_length=1)]
    format: Literal["raw", "qcow2"] = "raw"
    # Stored for the agent: the PVC and the driver of a PersistentVolume.
    claim: str = ""
    driver: str = ""
    chap: Chap | None = None
    # QEMU derives one from the machine's UUID if it is None.
    initiator_name: Annotated[str, Field(pattern=r"^[!-~]+$", max_length=223)] | None = None

    @model_validator(mode="after")
    def _fits(self) -> "Volume":
        for field in ("chap", "initiator_name"):
            if getattr(self, field) is not None and not self.path.startswith("iscsi://"):
                raise ValueError(f"{field} requires an iscsi:// path")
        return self


class Limits(Strict):
    """What the host allows the machine to use."""

    cpu_quota_percent: Annotated[int, Field(ge=1)] | None = None
    memory_max_bytes: Annotated[int, Field(ge=1)] | None = None
    io_weight: Annotated[int, Field(ge=1, le=10000)] | None = None
    pids_max: Annotated[int, Field(ge=1)] | None = None


class Sandbox(Strict):
    """Makes the machine a microVM. Without `egress` it cannot open connections."""

    template: str = ""
    egress: bool = False


class VmRequest(Strict):
    """The whole body. `image` is copied on write, `volumes` are written themselves; the first disk boots."""

    name: Name
    tenant: str = ""
    # The firmware UUID; random if empty.
    uuid: Annotated[str, Field(pattern=r"^([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})?$")] = ""
    backend: Literal["auto", "qemu", "cloud-hypervisor", "firecracker", "flux-vm"] = "auto"
    image: str = ""
    kernel: str = ""
    vcpus: Annotated[int, Field(ge=1, le=255)] = 1
    memory_mib: Annotated[int, Field(ge=16, le=16 << 20)] = 512
    max_vcpus: Annotated[int, Field(ge=1, le=255)] | None = None
    max_memory_mib: Annotated[int, Field(ge=16, le=16 << 20)] | None = None
    cpuset: str = ""
    numa_node: Annotated[int, Field(ge=0)] | None = None
    hugepages: bool = False
    network: Network = Network()
    cloud_init: CloudInit | None = None
    qga: Agent = Agent()
    # A second agent, on a virtio-serial port of its own.
    agent: Agent = Agent()
    volumes: list[Volume] = []
    vfio_devices: list[str] = []
    ttl_seconds: Annotated[int, Field(ge=0, le=_LONGEST_LIFE_S)] = 0
    sandbox: Sandbox | None = None
    # The node's default if empty.
    cpu_model: str = ""
    # That of the image if 0.
    disk_size_mib: Annotated[int, Field(ge=0, le=64 << 20)] = 0
    # Chosen by the image's partitions if empty.
    firmware: Literal["", "bios", "uefi"] = ""
    # From GET uefi-variables of an earlier VM. They only fill the new store, so no record or response has them.
    uefi_variables: str = Field(default="", exclude=True, repr=False)

    @property
    def template(self) -> str:
        """The name of the template that the machine is copied from, if any."""
        return self.sandbox.template if self.sandbox else ""

    @model_validator(mode="after")
    def _fits_a_microvm(self) -> "VmRequest":
        if self.sandbox is None:
            return self
        if not (self.kernel or self.template):
            raise ValueError("a sandbox needs a kernel or a template")
        for feature, given in (
            ("PCI devices", self.vfio_devices),
            ("UEFI", self.firmware == "uefi"),
            ("another disk size than its template", self.template and self.disk_size_mib),
            ("CPU hotplug (a maximum CPU count)", self.max_vcpus),
            ("memory hotplug (a maximum memory size)", self.max_memory_mib),
            (f"network mode {self.network.mode}", self.network.mode != "user"),
        ):
            if given:
                raise ValueError(f"a sandbox cannot have {feature}")
        return self

    @model_validator(mode="after")
    def _fits(self) -> "VmRequest":
        if self.max_vcpus is not None and self.max_vcpus < self.vcpus:
            raise ValueError(
                f"max_vcpus {self.max_vcpus} is less than vcpus {self.vcpus}: raise it (spec.resources.maxCpu)"
            )
        if self.max_memory_mib is not None and self.max_memory_mib < self.memory_mib:
            raise ValueError(
                f"max_memory_mib {self.max_memory_mib} is less than memory_mib {self.memory_mib}: "
                "raise it (spec.resources.maxMemory)"
            )
        if self.disk_size_mib and not self.image:
            raise ValueError("disk_size_mib (spec.image.diskSize) requires an image")
        if self.uefi_variables and self.firmware != "uefi":
            raise ValueError("uefi_variables requires the firmware uefi")
        if not (self.image or self.kernel or self.volumes or self.template):
            raise ValueError("nothing to boot from: image, kernel or volumes is required")
        return self


def read(model: type[M], body: Any) -> M:
    """The body as `model`. Raises BadRequest, which names each field that is wrong."""
    try:
        return model.model_validate(body)
    except ValidationError as error:
        raise BadRequest(wrong(error)) from None


def wrong(error: ValidationError) -> str:
    """Such as `network.forwards.0.host_port: Input should be less than or equal to 65535 (70000)`."""
    found = []
    for one in error.errors():
        where = ".".join(str(part) for part in one["loc"])
        text = (
            "unknown field" if one["type"] == "extra_forbidden" else one["msg"].removeprefix("Value error, ")
        )
        given = f" ({one['input']!r})" if isinstance(one["input"], str | int | float | bool) else ""
        found.append(f"{where}: {text}{given}" if where else text)
    return "; ".join(found)
