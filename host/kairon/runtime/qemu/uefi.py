"""UEFI with OVMF. A machine's variables are a small qcow2 disk, so that saved states and migrations include them."""

import base64
import uuid
import zlib
from pathlib import Path

from kairon.runtime import disks
from kairon.runtime.errors import BadRequest, NotOffered, disk_faults
from kairon.runtime.records import Disk

FILE = "uefi.qcow2"
# Debian's and Ubuntu's build for 4 MiB of flash. Both ends of a migration need the same size.
_CODE = Path("/usr/share/OVMF/OVMF_CODE_4M.fd")
_VARIABLES = _CODE.with_name("OVMF_VARS_4M.fd")
_SECTOR = 512
_GPT_SECTORS = 34
_BOOT_CODE_BYTES = 440
_SYSTEM_PARTITION = uuid.UUID("c12a7328-f81f-11d2-ba4b-00a0c93ec93b").bytes_le
_MBR_TYPES = slice(450, 510, 16)
_MBR_SYSTEM_PARTITION = 0xEF
_BOOT_SIGNATURE = b"\x55\xaa"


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


async def new_variables(folder: Path, exported: str = "") -> Disk:
    """The variable store of a new machine, which is empty or a result of `export`. Raises RuntimeFault."""
    code()
    path, draft = folder / FILE, folder / "variables.part"
    with disk_faults(folder):
        draft.write_bytes(_decoded(exported) if exported else _VARIABLES.read_bytes())
    # The Machine's copy is deleted once the VM exists, and by default qemu-img does not sync.
    await disks._img("convert", "-t", "writeback", "-f", "raw", "-O", "qcow2", str(draft), str(path))
    draft.unlink()
    path.chmod(0o600)
    return Disk(name="uefi", kind="nvram", path=str(path), format="qcow2", size=_VARIABLES.stat().st_size)


async def export(variables: Disk) -> str:
    """A store that is not in use, compressed with zlib and in base64. Raises RuntimeFault."""
    content = await _read(variables, variables.size)
    return base64.b64encode(zlib.compress(content)).decode()


def _decoded(exported: str) -> bytes:
    size = _VARIABLES.stat().st_size
    stream = zlib.decompressobj()
    try:
        content = stream.decompress(base64.b64decode(exported), size + 1)
    except ValueError, zlib.error:
        content = b""
    if len(content) != size or not stream.eof:
        raise BadRequest(
            f"the UEFI variables are damaged, or do not have the {size} bytes of this node's OVMF: "
            "migrate the machine back, or discard them with kaironctl stop --discard-disk"
        )
    return content


async def _read(disk: Disk, size: int) -> bytes:
    file = Path(disk.path).with_name("head.part")
    await disks._img("dd", "-f", disk.format, f"bs={size}", "count=1", f"if={disk.path}", f"of={file}")
    content = file.read_bytes()
    file.unlink()
    return content


async def partition_tables(disk: Disk) -> bytes:
    """The first sectors of a local disk, with its MBR and GPT."""
    return await _read(disk, _GPT_SECTORS * _SECTOR)


def is_required(tables: bytes) -> bool:
    """Whether a disk has an EFI system partition and no boot code for a BIOS."""
    return _has_system_partition(tables) and not any(tables[:_BOOT_CODE_BYTES])


def may_boot(tables: bytes) -> bool:
    """Whether a disk has a boot signature or an EFI system partition."""
    return _has_signature(tables) or _has_system_partition(tables)


def _has_signature(tables: bytes) -> bool:
    return tables.startswith(_BOOT_SIGNATURE, _SECTOR - len(_BOOT_SIGNATURE))


def _has_system_partition(tables: bytes) -> bool:
    if tables.startswith(b"EFI PART", _SECTOR):
        return _SYSTEM_PARTITION in tables
    return _has_signature(tables) and _MBR_SYSTEM_PARTITION in tables[_MBR_TYPES]
