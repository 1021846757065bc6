"""The archives of compiled modules that the runtime imports from (firmware/modules/python/port/modules.c).

An archive has a header of 12 bytes: 9 bytes of a hash, a byte of flags, and the numbers of routes and of subscriptions
in the code. Each entry has the length of its name in one byte, the name, its packed and unpacked sizes in 16 bits, low
byte first, and a raw DEFLATE stream. A size of 0xFFFF continues in the next 16 bits, which are added to it. A zero ends
the list. The first entry may have a project's data files, which are not compressed. The last ones have no content: each
is named by the URL of a Device of the project, and has that Device's number as its unpacked size.
"""

import base64
import hashlib
import struct
import zlib
from collections.abc import Mapping
from dataclasses import dataclass
from functools import lru_cache

EXITS_AT_END = 1
"""The pod exits when the main program ends. Otherwise it keeps calling the handlers."""
SURVIVES_ERRORS = 2
"""The pod waits for another program instead of exiting."""
_MAPS_FILES, _HAS_SCREEN, _OWNS_SCREEN = 4, 8, 16  # as in port.h
_DATA = ".data"
_DATA_AT = 12 + 1 + len(_DATA) + 4
MODULE_BYTES = 0xFFFF
"""The most that one size field holds."""
PATH_BYTES = 90
START_LINE = "[python] starting program "
"""A pod logs it, with the identity, when it takes another program."""
_HASH_BYTES = 9
_HEADER_CHARS = 16
_ID_CHARS = 8
_CHUNK_BYTES = 48  # the runtime reads whole chunks
_MOST_DECLARATIONS = 0xFF
_MOST_DEVICES = 32  # the runtime has a bit for each


@dataclass(frozen=True, slots=True)
class _Start:
    """What the runtime needs while a program starts (starts.c). `devices` are those for which a first call waits."""

    routes: int = 0
    subscriptions: int = 0
    devices: tuple[str, ...] = ()


_NO_START = _Start()


@lru_cache(128)
def _deflated(code: bytes) -> bytes:
    return zlib.compress(code, 9, wbits=-15)


def _size_fields(size: int) -> bytes:
    full_fields, rest = divmod(size, MODULE_BYTES)
    return struct.pack("<H", MODULE_BYTES) * full_fields + struct.pack("<H", rest)


def _size_at(data: bytes, at: int) -> tuple[int, int]:
    """The size whose fields start there, and their end. Raises struct.error."""
    size, field = 0, MODULE_BYTES
    while field == MODULE_BYTES:
        (field,) = struct.unpack_from("<H", data, at)
        size += field
        at += 2
    return size, at


def _packed(modules: Mapping[str, bytes], flags: int, start: _Start = _NO_START) -> bytes:
    entries = b""
    for path, code in sorted(modules.items(), key=lambda item: item[0] != _DATA):
        name = (path if path == _DATA else path.removesuffix(".py") + ".mpy").encode()
        data = code if path == _DATA else _deflated(code)
        entries += bytes([len(name)]) + name + _size_fields(len(data)) + _size_fields(len(code)) + data
    for number, device in enumerate(start.devices[:_MOST_DEVICES]):
        url = f"http://{device}/".encode()
        entries += bytes([len(url)]) + url + struct.pack("<HH", 0, number)
    counts = (min(count, _MOST_DECLARATIONS) for count in (start.routes, start.subscriptions))
    return hashlib.sha256(entries).digest()[:_HASH_BYTES] + bytes([flags, *counts]) + entries + b"\0"


def library(modules: Mapping[str, bytes]) -> bytes:
    """An archive as bytes, without flags. `modules` has compiled code by the path of its source."""
    return _packed(modules, 0) + bytes(_CHUNK_BYTES)


def program(modules: Mapping[str, bytes], flags: int = 0, start: _Start = _NO_START) -> str:
    """The value of a pod's annotation. A pod restarts its program when the header changes."""
    packed = _packed(modules, flags, start)
    return base64.b64encode(packed + bytes(-len(packed) % 3)).decode()


def _entries_in(annotation: str) -> dict[str, bytes]:
    """A plain program's entries, by their names. Empty for any other text."""
    entries = {}
    try:
        data, at = base64.b64decode(annotation[_HEADER_CHARS:], validate=True), 0
        while length := data[at]:
            sizes_at = at + 1 + length
            packed_size, unpacked_at = _size_at(data, sizes_at)
            _, content_at = _size_at(data, unpacked_at)
            end = content_at + packed_size
            entries[data[at + 1 : sizes_at].decode()] = data[at:end]
            at = end
    except ValueError, IndexError, struct.error:
        return {}
    return entries if "main.mpy" in entries else {}


def names_in(annotation: str) -> list[str]:
    return list(_entries_in(annotation))


def data_in(annotation: str) -> bytes:
    """A plain program's data files, one after another."""
    return _entries_in(annotation).get(_DATA, b"")[1 + len(_DATA) + 4 :]


def module_in(annotation: str, name: str) -> bytes:
    """The code of one of a plain program's library modules. It is empty if that is missing or damaged."""
    packed = _entries_in(annotation).get(name, b"")[1 + len(name) + 4 :]
    try:
        return zlib.decompressobj(wbits=-15).decompress(packed, MODULE_BYTES)
    except zlib.error:
        return b""


def for_reload(annotation: str, salt: bytes) -> str:
    """The same program with another identity, which outlives its errors and its end, and erases the last error."""
    flags = flags_of(annotation) & ~EXITS_AT_END | SURVIVES_ERRORS
    if flags & _HAS_SCREEN:
        flags |= _OWNS_SCREEN
    counts = base64.b64decode(annotation[:_HEADER_CHARS])[_HASH_BYTES + 1 :]
    header = hashlib.sha256(salt).digest()[:_HASH_BYTES] + bytes([flags]) + counts
    return base64.b64encode(header).decode() + annotation[_HEADER_CHARS:]


def flags_of(annotation: str) -> int:
    """0 if the annotation is not a program."""
    try:
        return base64.b64decode(annotation[:_HEADER_CHARS])[_HASH_BYTES]
    except ValueError, IndexError:
        return 0


def id_of(annotation: str) -> str:
    """How the pod's log names a program."""
    return annotation[:_ID_CHARS]
