"""The archives of compiled modules that the runtime imports from (firmware/modules/python/port/modules.c).

An archive has a header of 12 bytes: 9 bytes of a hash, a byte of flags, and 2 zeros. Each entry has the length of
its name in one byte, the name, its packed and unpacked sizes in 16 bits, low byte first, and a raw DEFLATE stream.
A zero ends the list.
"""

import base64
import hashlib
import struct
import zlib
from collections.abc import Mapping
from functools import lru_cache

EXITS_AT_END = 1
"""The pod exits when the main program ends. Otherwise it keeps calling the handlers."""
SURVIVES_ERRORS = 2
"""The pod waits for another program instead of exiting."""
MODULE_BYTES = 0xFFFF
PATH_BYTES = 90
START_LINE = "[python] starting program "
"""A pod logs it, with the identity, when it takes another program."""
_HASH_BYTES = 9
_HEADER_CHARS = 16
_ID_CHARS = 8
_CHUNK_BYTES = 48  # the runtime reads whole chunks


@lru_cache(128)
def _deflated(code: bytes) -> bytes:
    return zlib.compress(code, 9, wbits=-15)


def _packed(modules: Mapping[str, bytes], flags: int) -> bytes:
    entries = b""
    for path, code in modules.items():
        name, data = path.removesuffix(".py").encode() + b".mpy", _deflated(code)
        entries += bytes([len(name)]) + name + struct.pack("<HH", len(data), len(code)) + data
    return hashlib.sha256(entries).digest()[:_HASH_BYTES] + bytes([flags, 0, 0]) + entries + b"\0"


def library(modules: Mapping[str, bytes]) -> bytes:
    """An archive as bytes, without flags. `modules` has compiled code by the path of its source."""
    return _packed(modules, 0) + bytes(_CHUNK_BYTES)


def program(modules: Mapping[str, bytes], flags: int = 0) -> str:
    """The value of a pod's annotation. A pod restarts its program when the header changes."""
    packed = _packed(modules, flags)
    return base64.b64encode(packed + bytes(-len(packed) % 3)).decode()


def _names_in(annotation: str) -> list[str]:
    """The names of a plain program's entries. Empty for any other text."""
    names = []
    try:
        data, at = base64.b64decode(annotation[_HEADER_CHARS:], validate=True), 0
        while length := data[at]:
            names.append(data[at + 1 : at + 1 + length].decode())
            at += 1 + length
            at += 4 + struct.unpack_from("<H", data, at)[0]
    except (ValueError, IndexError, struct.error):
        return []
    return names if "main.mpy" in names else []


def for_reload(annotation: str, salt: bytes) -> str:
    """The same program with another identity, and with SURVIVES_ERRORS as its only flag."""
    header = hashlib.sha256(salt).digest()[:_HASH_BYTES] + bytes([SURVIVES_ERRORS, 0, 0])
    return base64.b64encode(header).decode() + annotation[_HEADER_CHARS:]


def flags_of(annotation: str) -> int:
    """0 if the annotation is not a program."""
    try:
        return base64.b64decode(annotation[:_HEADER_CHARS])[_HASH_BYTES]
    except (ValueError, IndexError):
        return 0


def id_of(annotation: str) -> str:
    """How the pod's log names a program."""
    return annotation[:_ID_CHARS]
