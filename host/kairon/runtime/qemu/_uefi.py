"""UEFI with OVMF. A machine's variables are a small qcow2 disk, so that saved states and migrations include them."""

import uuid
from pathlib import Path

from kairon.runtime import disks
from kairon.runtime.errors import NotOffered
from kairon.runtime.records import Disk

FILE = "uefi.qcow2"
# Debian's and Ubuntu's build for 4 MiB of flash. Both ends of a migration need the same size.
_CODE = Path("/usr/share/OVMF/OVMF_CODE_4M.fd")
_VARIABLES = _CODE.with_name("OVMF_VARS_4M.fd")
_SECTOR = 512
_GPT_SECTORS = 34
_BOOT_CODE_BYTES = 440
_SYSTEM_PARTITION = uuid.UUID("c12a7328-f81f-11d2-ba4b-00a0c93ec93b").bytes_le


def is_installed() -> bool:
    """Whether this node has the firmware."""
    return _CODE.is_file() and _VARIABLES.is_file()


def code() -> Path:
    """The firmware. Raises NotOffered."""
    if not is_installed():
        raise NotOffered(
            f"the machine needs UEFI, but this node lacks {_CODE} (Debian, Ubuntu: apt install ovmf)"
        )
    return _CODE


async def new_variables(folder: Path) -> Disk:
    """The variable store of a new machine. Raises RuntimeFault."""
    code()
    path = folder / FILE
    await disks._img("convert", "-f", "raw", "-O", "qcow2", str(_VARIABLES), str(path))
    path.chmod(0o600)
    return Disk(name="uefi", kind="nvram", path=str(path), format="qcow2", size=_VARIABLES.stat().st_size)


async def is_required(disk: Disk) -> bool:
    """Whether a local disk has an EFI system partition and no boot code for a BIOS."""
    file = Path(disk.path).with_name("partitions.part")
    await disks._img("dd", "-f", disk.format, f"count={_GPT_SECTORS}", f"if={disk.path}", f"of={file}")
    head = file.read_bytes()
    file.unlink()
    has_gpt = head.startswith(b"EFI PART", _SECTOR)
    return has_gpt and _SYSTEM_PARTITION in head and not any(head[:_BOOT_CODE_BYTES])
