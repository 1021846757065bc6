"""The frames of the USB link, and how they are told from console text. contract/link.yaml has the format."""

import re
import struct
import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from types import SimpleNamespace

from kube32.contract.data import load

_CONTRACT = load("link.yaml")
VERSION: int = _CONTRACT["version"]
TYPE = SimpleNamespace(**_CONTRACT["types"])
PURPOSE = SimpleNamespace(**_CONTRACT["purposes"])
LINK_LIMITS = SimpleNamespace(**_CONTRACT["limits"])
NAMES = SimpleNamespace(**_CONTRACT["names"])
DEFAULT_PORTS: dict[str, int] = _CONTRACT["default_ports"]

_START, _END, _ESCAPE = (bytes([_CONTRACT["marks"][name]]) for name in ("start", "end", "escape"))
_MASK: int = _CONTRACT["marks"]["mask"]
_HEADER = struct.Struct("<" + "".join({"u8": "B", "u16": "H"}[one["type"]] for one in _CONTRACT["header"]))
_CRC = struct.Struct("<I")
_TO_ESCAPE = re.compile(b"[" + re.escape(bytes(_CONTRACT["escaped"])) + b"]")
_ESCAPED = re.compile(_ESCAPE + b"(.)", re.DOTALL)
_SEPARATOR = re.compile(b"([" + _START + _END + b"\r\n])")
WHOLE_FRAME = re.compile(_START + b"[^" + _START + _END + b"]*" + _END)
_LARGEST_BODY = _HEADER.size + LINK_LIMITS.payload_bytes + _CRC.size
_LONGEST_LINE = 4096


@dataclass(frozen=True, slots=True)
class Frame:
    """The header's fields in their order, and the payload."""

    type: int
    session: int = 0
    round: int = 0
    sequence: int = 0
    ack: int = 0
    stream: int = 0
    payload: bytes = b""

    @property
    def is_sequenced(self) -> bool:
        """Whether it is repeated until it is acknowledged."""
        return bool(self.type >= TYPE.open)

    def encode(self) -> bytes:
        """The encoded bytes to send."""
        body = _HEADER.pack(self.type, self.session, self.round, self.sequence, self.ack, self.stream)
        body += self.payload
        body += _CRC.pack(zlib.crc32(body))
        return _START + _TO_ESCAPE.sub(lambda found: _ESCAPE + bytes([found[0][0] ^ _MASK]), body) + _END


class Decoder:
    """Splits what a board sends into intact frames and lines of text. A frame can interrupt a line."""

    def __init__(self) -> None:
        self._line = b""
        self._frame: bytes | None = None

    def drop_text(self) -> None:
        """Forgets an unfinished line. Bytes that were read at a wrong baud rate must not spoil the next one."""
        self._line = b""

    def feed(self, data: bytes) -> Iterator[Frame | bytes]:
        """Yields the frames and the lines that end in `data`. Lines have no line end, and are not empty."""
        for part in _SEPARATOR.split(data):
            if part == _START:
                self._frame = b""
            elif part == _END:
                if self._frame is None:  # the text was a frame whose start was lost
                    self._line = b""
                elif frame := _decode(self._frame):
                    yield frame
                self._frame = None
            elif part in (b"\r", b"\n"):
                line, self._line, self._frame = self._line, b"", None
                if line:
                    yield line
            elif self._frame is not None:
                self._frame = (self._frame + part)[: 2 * _LARGEST_BODY + 1]
            else:
                self._line = (self._line + part)[:_LONGEST_LINE]


def _decode(escaped: bytes) -> Frame | None:
    body = _ESCAPED.sub(lambda found: bytes([found[1][0] ^ _MASK]), escaped)
    if not _HEADER.size + _CRC.size <= len(body) <= _LARGEST_BODY:
        return None
    content, crc = body[: -_CRC.size], body[-_CRC.size :]
    if _CRC.pack(zlib.crc32(content)) != crc:
        return None
    kind, session, round_number, sequence, ack, stream = _HEADER.unpack_from(content)
    return Frame(kind, session, round_number, sequence, ack, stream, content[_HEADER.size :])
