"""The data that a control plane only passes on: the API's documents and the built-in drivers.

A chip's image leaves this data out and names its SHA-256 instead, so the image's signature covers it too. The file is
a WebAssembly module with a custom section, so that any control plane can store it as a Module before an update.
"""

import hashlib
from dataclasses import dataclass
from functools import cache

from kube32.contract import devices
from kube32.formats import leb128
from kube32_build.generate import delta, documents

# A control plane stores only a module that could be a pod. This one fails its start.
_SMALLEST_POD = '(module (memory 0) (func (export "k32_init") (result i32) i32.const 1))'
_CUSTOM_SECTION_ID = b"\x00"
_SECTION_NAME = b"kube32-data"


@dataclass(frozen=True, slots=True)
class ImageData:
    """The content of the file, and the offset of each piece in it."""

    content: bytes
    offsets: dict[bytes, int]

    @property
    def sha256(self) -> str:
        """The file's digest in hex."""
        return hashlib.sha256(self.content).hexdigest()

    def range_of(self, piece: bytes) -> str:
        """The C++ initializer of the piece's DataRange."""
        return f"{{{self.offsets[piece]}, {len(piece)}}}"


@cache
def driver_tree() -> list[tuple[str, int, bytes]]:
    """The built-in drivers, as `delta.encode_as_tree` returns them."""
    return delta.encode_as_tree({name: devices.driver_module(name) for name in devices.DRIVERS})


@cache
def build() -> ImageData:
    """Builds the file, which is the same for all boards."""
    from wasmtime import wat2wasm  # slow to import, and most commands render nothing

    segments = [segment for document in documents.of_kinds() for segment in document.segments]
    drivers = [encoded for _, _, encoded in driver_tree()]
    pieces = dict.fromkeys([documents.base(), *segments, *drivers])
    name = leb128.encode(len(_SECTION_NAME)) + _SECTION_NAME
    section_size = leb128.encode(len(name) + sum(map(len, pieces)))
    content = bytearray(wat2wasm(_SMALLEST_POD)) + _CUSTOM_SECTION_ID + section_size + name
    offsets = {}
    for piece in pieces:
        offsets[piece] = len(content)
        content += piece
    return ImageData(bytes(content), offsets)
