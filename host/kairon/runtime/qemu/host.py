"""What this host gives to QEMU: the program, its machine types, the node's address and certificates."""

import functools
import logging
import os
import re
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from kairon.kinds import files
from kairon.runtime.errors import NotOffered, RuntimeFault
from kairon.runtime.qemu import probe

_LOG = logging.getLogger(__name__)
PROGRAM = "qemu-system-x86_64"
# The group ffdhe2048 of RFC 7919. TLS 1.3 does not use it here, but without one QEMU computes its own for many seconds.
_GROUP = b"""\
-----BEGIN DH PARAMETERS-----
MIIBCAKCAQEA//////////+t+FRYortKmq/cViAnPTzx2LnFg84tNpWp4TZBFGQz
+8yTnc4kmz75fS/jY2MMddj2gbICrsRhetPfHtXV/WVhJDP1H18GbtCFY2VVPe0a
87VXE15/V8k1mE8McODmi3fipona8+/och3xWKE2rec1MKzKT0g6eXq8CrGCsyT7
YdEIqUuyyOP7uWrat2DX9GgdT0Kj3jlN9K5W7edjcrsZCwenyO4KbXCeAvzhzffi
7MA0BM0oNC9hkXL+nOmFg/+OTxIy7vKBg8P+OxtMb61zO7X8vC7CIAXFjvGDfRaD
ssbzSibBsu/6iGtCOGEoXJf//////////wIBAg==
-----END DH PARAMETERS-----
"""
# Both are x86-64-v2. Never `host`: the other end of a live migration may be another processor.
_PROCESSORS = {"tcg": "x86-64-v2", "kvm": "Nehalem"}
# That of the oldest supported QEMU, so that a new machine can migrate to any node.
COMMON_MACHINE_TYPE = "pc-i440fx-7.2"


@dataclass(frozen=True, slots=True)
class Certificates:
    """The node's certificate, its key, and the authority that all nodes of a cluster trust."""

    authority: Path
    certificate: Path
    key: Path

    def lay_out(self, folder: Path) -> Path:
        """Puts them where QEMU looks for them: anew each time, since they are renewed. Raises RuntimeFault."""
        folder.mkdir(mode=0o700, exist_ok=True)
        try:
            files.write(folder / "ca-cert.pem", self.authority.read_bytes())
            files.write(folder / "dh-params.pem", _GROUP)
            for end in ("server", "client"):
                files.write(folder / f"{end}-cert.pem", self.certificate.read_bytes())
                files.write(folder / f"{end}-key.pem", self.key.read_bytes())
        except OSError as error:
            raise RuntimeFault(f"cannot prepare the certificates for live migration: {error}") from None
        return folder


@dataclass(frozen=True, slots=True)
class Host:
    """One node. `address`: where the node's ports for guests and incoming migrations are. `ports`: the first and the
    last one for migrations, if not any.
    """

    address: str = "127.0.0.1"
    images: Path = Path("/var/lib/kairon/images")
    certificates: Certificates | None = None
    accelerator: str = ""
    ports: tuple[int, int] = (0, 0)
    # Of new machines; COMMON_MACHINE_TYPE if empty.
    machine_type: str = ""
    # Of an image after its conversion.
    max_image_gib: int = 64

    def image(self, name: str) -> Path:
        """A file below the node's folder of images. Raises NotOffered for any other."""
        root = self.images.resolve()
        path = (root / name).resolve()
        if not path.is_relative_to(root):
            if Path(os.path.normpath(root / name)).is_relative_to(root):
                raise NotOffered(
                    f"{name} is a symbolic link to {path}, outside the image directory {root}: copy "
                    "the file into the directory"
                )
            raise NotOffered(
                f"{name} is outside the image directory {root}: copy the file there and use its relative path"
            )
        if not path.is_file():
            raise NotOffered(f"image file {path} not found on this node: copy it there, or correct the name")
        return path


def why_not_kvm() -> str:
    """Why guests must be emulated, or "" if a test guest runs with KVM. The reason is logged."""
    if os.access("/dev/kvm", os.R_OK | os.W_OK):
        reason = probe.failure(PROGRAM, "kvm", processor("kvm"))
    elif Path("/dev/kvm").exists():
        reason = "the runtime's user may not open /dev/kvm: add it to the group kvm"
    else:
        reason = (
            "/dev/kvm does not exist: enable virtualization in the firmware, and load kvm_intel or kvm_amd"
        )
    if reason:
        _LOG.warning("KVM is unusable, so guests are emulated (override with --accelerator): %s", reason)
    return reason


@functools.cache
def cpu_vendor() -> str:
    """Such as GenuineIntel. With KVM a guest sees it, whatever its CPU model."""
    found = re.search(r"^vendor_id\s*: (.+)", Path("/proc/cpuinfo").read_text(encoding="utf-8"), re.MULTILINE)
    return found[1].strip() if found else ""


def processor(accelerated_by: str) -> str:
    """The CPU model of a new machine that names none."""
    return _PROCESSORS[accelerated_by]


@functools.cache
def machine_types() -> tuple[str, ...]:
    """All types that this QEMU knows, the newest PC first. Raises NotOffered without QEMU."""
    if shutil.which(PROGRAM) is None:
        raise NotOffered(
            f"{PROGRAM} is not installed on this node (Debian, Ubuntu: apt install qemu-system-x86)"
        )
    done = subprocess.run([PROGRAM, "-M", "help"], capture_output=True, text=True, check=False, timeout=60)
    newest = re.search(r"^pc .*alias of (\S+)\)", done.stdout, re.MULTILINE)
    if newest is None:
        raise NotOffered(f"{PROGRAM} -M help lists no pc machine type: {done.stderr.strip()}")
    types = re.findall(r"^(pc-(?:i440fx|q35)-\S+)", done.stdout, re.MULTILINE)
    return (newest[1], *(name for name in types if name != newest[1]))


@functools.cache
def emulated_tsc_khz() -> int:
    """The TSC frequency of an emulated guest. On x86 it is the host's, which is half its BogoMIPS."""
    found = re.search(
        r"^bogomips\s*: ([0-9.]+)", Path("/proc/cpuinfo").read_text(encoding="utf-8"), re.MULTILINE
    )
    return round(float(found[1]) * 500) if found else 1_000_000
