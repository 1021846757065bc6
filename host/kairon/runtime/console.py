"""A machine's serial line: live, as raw bytes over WebSocket for any number of viewers, and what it has printed."""

import asyncio
import os
from contextlib import suppress
from pathlib import Path

from aiohttp import WSMsgType, web

from kairon.runtime.errors import VmmFault
from kairon.runtime.held import Held

_BLOCK = 64 << 10
# A viewer who does not read loses the connection, not the others' time.
_MOST_WAITING = 4 << 20
_NEWS_S = 0.2


class _Line:
    """The one connection that QEMU takes, shared."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer
        self.viewers: set[web.WebSocketResponse] = set()
        self.task = asyncio.get_running_loop().create_task(self._pump())

    async def _pump(self) -> None:
        with suppress(OSError):
            while data := await self.reader.read(_BLOCK):
                for viewer in list(self.viewers):
                    await self._give(viewer, data)
        for viewer in list(self.viewers):
            await viewer.close()

    async def _give(self, viewer: web.WebSocketResponse, data: bytes) -> None:
        try:
            async with asyncio.timeout(5):
                await viewer.send_bytes(data)
        except OSError, TimeoutError, RuntimeError:
            self.viewers.discard(viewer)


class Consoles:
    """The serial lines that somebody looks at."""

    def __init__(self) -> None:
        self._lines: dict[str, _Line] = {}
        self._opening = asyncio.Lock()

    async def serve(self, request: web.Request, held: Held) -> web.WebSocketResponse:
        """Connects a viewer until one side ends."""
        line = await self._line(held)
        socket = web.WebSocketResponse(heartbeat=20, max_msg_size=_BLOCK)
        await socket.prepare(request)
        line.viewers.add(socket)
        try:
            async for message in socket:
                if message.type in (WSMsgType.BINARY, WSMsgType.TEXT):
                    data = message.data
                    line.writer.write(data.encode() if isinstance(data, str) else data)
                    await line.writer.drain()
        except ConnectionError:
            pass  # the machine has ended
        finally:
            line.viewers.discard(socket)
            if not line.viewers:
                self._lines.pop(held.record.id, None)
                line.task.cancel()
                line.writer.close()
        return socket

    async def _line(self, held: Held) -> _Line:
        identity = held.record.id
        async with self._opening:
            line = self._lines.get(identity)
            if line is None or line.task.done():
                try:
                    line = _Line(*await asyncio.open_unix_connection(held.folder / "serial.sock"))
                except OSError as error:
                    raise VmmFault(f"cannot connect to the serial console: {error.strerror}") from None
                self._lines[identity] = line
            return line


async def logs(request: web.Request, held: Held, lines: int, follow: bool) -> web.StreamResponse:
    """What the machine printed: all, or the last `lines`, and with `follow` what comes until it is deleted."""
    path = held.folder / "console.log"
    response = web.StreamResponse(headers={"Content-Type": "text/plain; charset=utf-8"})
    await response.prepare(request)
    position = await asyncio.to_thread(_start_of, path, lines)
    while True:
        data = await asyncio.to_thread(_read, path, position)
        position += len(data)
        if data:
            await response.write(data)
        elif not follow or held.gone:
            break
        else:
            await asyncio.sleep(_NEWS_S)
    await response.write_eof()
    return response


def _start_of(path: Path, lines: int) -> int:
    """Where the last `lines` lines begin; 0 for all."""
    if lines <= 0 or not path.exists():
        return 0
    with path.open("rb") as file:
        end = position = file.seek(0, os.SEEK_END)
        missing = lines + 1  # the last line's own end counts
        while position > 0:
            size = min(_BLOCK, position)
            position -= size
            file.seek(position)
            block = file.read(size)
            if position + size == end and not block.endswith(b"\n"):
                missing -= 1
            at = size
            while (at := block.rfind(b"\n", 0, at)) >= 0:
                missing -= 1
                if missing == 0:
                    return position + at + 1
    return 0


def _read(path: Path, position: int) -> bytes:
    try:
        with path.open("rb") as file:
            file.seek(position)
            return file.read(_BLOCK)
    except FileNotFoundError:
        return b""
