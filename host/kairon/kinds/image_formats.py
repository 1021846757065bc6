"""Recognizes the format of a disk image by its first bytes, because a download has no file name extension."""

from pathlib import Path

# Each is also the name of its program and of that program's Debian package, except for xz.
COMPRESSED = ("xz", "gzip", "zstd", "bzip2")
# By qemu-img's names; vpc is VHD.
CONVERTIBLE = ("vmdk", "vhdx", "vdi", "vpc")
ARCHIVES = ("tar", "zip", "7z", "rar")
VMDK_DESCRIPTOR = "VMDK descriptor"

_SECTOR = 512
# The format, the offset and the bytes there. The first match counts.
_SIGNATURES = (
    ("qcow2", 0, b"QFI\xfb"),
    ("xz", 0, b"\xfd7zXZ\0"),
    ("gzip", 0, b"\x1f\x8b\x08"),
    ("zstd", 0, b"\x28\xb5\x2f\xfd"),
    ("zstd", 0, b"\x50\x2a\x4d\x18"),  # pzstd starts with a skippable frame
    ("bzip2", 4, b"1AY&SY"),
    ("vmdk", 0, b"KDMV"),
    (VMDK_DESCRIPTOR, 0, b"# Disk DescriptorFile"),
    ("vhdx", 0, b"vhdxfile"),
    ("vdi", 64, b"\x7f\x10\xda\xbe"),
    ("vpc", 0, b"conectix"),
    ("qed", 0, b"QED\0"),
    ("lz4", 0, b"\x04\x22\x4d\x18"),
    ("tar", 257, b"ustar"),
    ("zip", 0, b"PK\x03\x04"),
    ("7z", 0, b"7z\xbc\xaf\x27\x1c"),
    ("rar", 0, b"Rar!\x1a\x07"),
)
_VMDK_CAPACITY = slice(12, 20)


def format_of(image: Path) -> str:
    """Returns "raw" for a file without a known signature. Raises OSError."""
    with image.open("rb") as file:
        head = file.read(_SECTOR)
    found = next((name for name, offset, magic in _SIGNATURES if head.startswith(magic, offset)), "raw")
    if found == "vmdk" and not any(head[_VMDK_CAPACITY]):
        # QEMU would open the files that its embedded descriptor names.
        return VMDK_DESCRIPTOR
    return found
