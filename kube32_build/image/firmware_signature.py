"""Reads the signature sector that espsecure appends to a firmware image (Secure Boot v2, RSA-3072).

Only nodes verify signatures. The host checks that an image has one where it needs one.
"""

import hashlib
import re
import zlib

SIGNED_UPDATES = "signed-updates"
"""The component with which a chip's image verifies OTA updates."""

_SECTOR_BYTES = 4096
_MAGIC_AND_VERSION = b"\xe7\x02"
_KEY, _MODULUS, _CRC = slice(36, 812), slice(36, 420), slice(1196, 1200)
_CHIP_MAGIC = b"\xe9"
_VERIFIES = re.compile(rb"K32_IMAGE:board=[\w-]+;components=([\w-]+,)*%b[,;]" % SIGNED_UPDATES.encode())


def _sector(content: bytes) -> bytes:
    """The last sector if it begins with an intact signature block, else b""."""
    sector = content[-_SECTOR_BYTES:]
    is_intact = (
        len(content) > _SECTOR_BYTES
        and len(content) % _SECTOR_BYTES == 0
        and sector.startswith(_MAGIC_AND_VERSION)
        and zlib.crc32(sector[: _CRC.start]) == int.from_bytes(sector[_CRC], "little")
    )
    return sector if is_intact else b""


def key_digest(content: bytes) -> str:
    """The SHA-256 by which nodes name the key that signed an image; "" if it is unsigned."""
    sector = _sector(content)
    return hashlib.sha256(sector[_KEY]).hexdigest() if sector else ""


def modulus(content: bytes) -> int:
    """The RSA modulus of the key that signed an image; 0 if it is unsigned."""
    return int.from_bytes(_sector(content)[_MODULUS], "little")


def without_signature(content: bytes) -> bytes:
    """The image without its signature sector, if it has one."""
    return content[: len(content) - len(_sector(content))]


def can_verify(content: bytes) -> bool:
    """Whether an image, once signed, verifies the updates that follow it."""
    return _VERIFIES.search(content) is not None


def missing_signature(content: bytes) -> str:
    """Why a chip would abort at boot with this image, to follow the image's name; "" if it would not."""
    if content.startswith(_CHIP_MAGIC) and can_verify(content) and not _sector(content):
        return "was built for signed updates and cannot boot unsigned: use kube32-build with --signing-key"
    return ""
