"""A client of an event stream."""

import asyncio
import socket
from contextlib import suppress
from typing import Self

_SMALL_BYTES = 1024


class Viewer:
    """It reads only when it is asked to. `head` has the response's status line and headers."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, head: str) -> None:
        self._reader = reader
        self._writer = writer
        self._unread = b""
        self.head = head

    @classmethod
    async def open(cls, address: str, port: int, path: str, host: str = "", *, is_slow: bool = False) -> Self:
        """If the status is 200, it waits for the first comment. A slow viewer has the smallest buffers."""
        connection = socket.socket()
        try:
            connection.setblocking(False)
            if is_slow:
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _SMALL_BYTES)
                with suppress(OSError, AttributeError):  # Linux sizes the sender's buffer by it
                    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, _SMALL_BYTES // 2)
            await asyncio.get_running_loop().sock_connect(connection, (address, port))
            reader, writer = await asyncio.open_connection(sock=connection, limit=_SMALL_BYTES)
        except BaseException:
            connection.close()
            raise
        try:
            writer.write(f"GET {path} HTTP/1.1\r\nHost: {host or address}\r\n\r\n".encode())
            viewer = cls(reader, writer, (await reader.readuntil(b"\r\n\r\n")).decode())
            while viewer.status == 200 and not viewer._has_comment() and await viewer._read_chunk():
                continue
        except BaseException:
            writer.transport.abort()
            raise
        return viewer

    @property
    def status(self) -> int:
        """That of the response."""
        return int(self.head.split()[1])

    def _has_comment(self) -> bool:
        return b":" in self._unread.split(b"\n\n")[:-1]

    async def _read_chunk(self) -> bool:
        try:
            size = int(await self._reader.readuntil(b"\r\n"), 16)
            self._unread += (await self._reader.readexactly(size + 2))[:-2]
        except OSError, asyncio.IncompleteReadError:
            return False
        return size > 0

    async def block(self) -> bytes | None:
        """The lines of the next event or comment. None at the end of the stream."""
        while b"\n\n" not in self._unread:
            if not await self._read_chunk():
                return None
        found, _, self._unread = self._unread.partition(b"\n\n")
        return found

    async def event(self) -> bytes | None:
        """As `block`, without the comments."""
        while (found := await self.block()) == b":":
            continue
        return found

    async def rest(self) -> list[bytes]:
        """The events until the stream ends."""
        events = []
        while (found := await self.event()) is not None:
            events.append(found)
        return events

    def close(self) -> None:
        """Resets the connection."""
        self._writer.transport.abort()


def data_of(event: bytes) -> bytes:
    """The payload, as a browser's EventSource joins it."""
    return b"\n".join(line[6:] for line in event.split(b"\n") if line.startswith(b"data: "))
