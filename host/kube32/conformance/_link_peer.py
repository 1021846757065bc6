"""The scenario as the computer's end of the USB link, which sends and checks each frame itself."""

import asyncio
import struct
import time
from collections import deque
from collections.abc import Callable
from dataclasses import replace

from kube32.conformance.errors import Unmet
from kube32.conformance.session import Session
from kube32.formats.link_frames import LINK_LIMITS, TYPE, VERSION, Decoder, Frame

_NUMBERS = 256  # of sequence numbers


def hello() -> bytes:
    """The payload of a greeting."""
    return struct.pack("<BII", VERSION, LINK_LIMITS.fastest_baud, int(time.time()))


def u16(number: int) -> bytes:
    return struct.pack("<H", number)


class LinkPeer:
    """`frames` are those of the present session, and `lines` the console's text."""

    def __init__(self, s: Session, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.session = 0
        self.acknowledges = True
        self.frames: list[Frame] = []
        self.lines: list[str] = []
        self.write = writer.write
        self._s = s
        self._reader = reader
        self._decoder = Decoder()
        self._unread: deque[Frame | bytes] = deque()
        self._sequence = self._expected = 0

    async def greet(self) -> Frame:
        """Begins a new session, and returns the board's welcome."""
        self.session += 1
        self._sequence = self._expected = 0
        self.frames.clear()
        self.send(TYPE.hello, payload=hello())
        return await self.frame("the welcome", lambda frame: frame.type == TYPE.welcome)

    def next_frame(self, kind: int, stream: int = 0, payload: bytes = b"") -> Frame:
        """Takes a sequence number if the type has one, but sends nothing."""
        frame = Frame(kind, self.session, 0, self._sequence, self._expected, stream, payload)
        self._sequence = (self._sequence + frame.is_sequenced) % _NUMBERS
        return frame

    def send(self, kind: int, stream: int = 0, payload: bytes = b"") -> None:
        self.write(self.next_frame(kind, stream, payload).encode())

    async def frame(self, what: str, holds: Callable[[Frame], bool]) -> Frame:
        """Waits for the next frame of which `holds` is true."""
        seen = len(self.frames)
        await self._until(what, lambda: any(map(holds, self.frames[seen:])))
        return self.frames[-1]

    async def first(self, stream: int, *kinds: int) -> Frame:
        """The session's first frame of a stream that has one of these types."""

        def found() -> list[Frame]:
            return [frame for frame in self.frames if frame.stream == stream and frame.type in kinds]

        await self._until(f"a frame of stream {stream} with a type in {kinds}", lambda: bool(found()))
        return found()[0]

    async def ports_with(self, port: int) -> set[int]:
        """Waits until the board listens on a port, and returns all its ports."""

        def listed() -> set[int]:
            lists = [frame.payload for frame in self.frames if frame.type == TYPE.ports]
            return {number for (number,) in struct.iter_unpack("<H", lists[-1] if lists else b"")}

        await self._until(f"the port {port}", lambda: port in listed())
        return listed()

    async def line(self, text: str) -> None:
        """Waits until the console prints this line again."""
        seen = len(self.lines)
        await self._until(f"the line {text}", lambda: text in self.lines[seen:])

    async def facts(self, command: str) -> dict[str, str]:
        seen = len(self.lines)
        self.write(f"K32_CMD:{command}\r".encode())
        await self.line(f"K32_OK:{command}")
        prefix = f"K32_{command}:"
        rows = (line.removeprefix(prefix) for line in self.lines[seen:] if line.startswith(prefix))
        return dict(row.split("=", 1) for row in rows)

    async def connect(self, stream: int, port: int) -> bool:
        """Whether the board accepts the connection."""
        self.send(TYPE.open, stream, u16(port))
        response = await self.first(stream, TYPE.accept, TYPE.reset)
        return bool(response.type == TYPE.accept)

    def received(self, stream: int, kind: int = TYPE.data) -> bytes:
        """The payloads of a stream's frames of one type."""
        return b"".join(one.payload for one in self.frames if (one.stream, one.type) == (stream, kind))

    async def _until(self, what: str, holds: Callable[[], bool]) -> None:
        try:
            async with asyncio.timeout(self._s.settings.timeout_s):
                while not holds():
                    self._take(await self._read())
        except TimeoutError:
            last = [replace(frame, payload=frame.payload[:20]) for frame in self.frames[-3:]]
            raise Unmet(f"timed out waiting for {what}; last seen: {last}") from None

    async def _read(self) -> Frame | bytes:
        while not self._unread:
            data = await self._reader.read(4096)
            if not data:
                raise Unmet("the node has closed its console")
            self._unread.extend(self._decoder.feed(data))
        return self._unread.popleft()

    def _take(self, item: Frame | bytes) -> None:
        if isinstance(item, bytes):
            self.lines.append(item.decode(errors="replace"))
            return
        if item.session != self.session:
            return
        self.frames.append(item)
        is_next = item.is_sequenced and item.sequence == self._expected
        if is_next and self.acknowledges:
            self._expected = (self._expected + 1) % _NUMBERS
            self.send(TYPE.ack)
