"""A TCP link between two processes that a test cuts without a word: nothing passes and nobody is told."""

import asyncio
import threading
from collections.abc import Coroutine
from contextlib import suppress
from typing import Any

from tests.patience import PATIENCE_S

# Record types of TLS 1.2. An alert is usually close_notify.
_TLS_ALERT, _TLS_APPLICATION_DATA = 21, 23


class Link:
    """Listens on `port` and passes bytes to 127.0.0.1:`target`, on a thread of its own."""

    def __init__(self, target: int) -> None:
        self.port = 0
        self.connections = 0
        # How long each piece of data is on its way.
        self.delay_s = 0.0
        self._resets = False
        self.has_held = threading.Event()
        self._is_holding = self._was_reset = False
        self._is_abandoned = threading.Event()
        self._released = asyncio.Event()
        self._has_response = threading.Event()
        self._held_client: asyncio.StreamWriter | None = None
        self._answered: set[asyncio.StreamWriter] = set()  # clients whose server has sent last
        self._stalled: set[asyncio.StreamWriter] = set()
        self._resumed = asyncio.Event()
        self._target = target
        self._loop = asyncio.new_event_loop()
        self._open = asyncio.Event()
        self._ready = threading.Event()
        self._dead: set[asyncio.Task[None]] = set()
        self._pumps: set[asyncio.Task[None]] = set()
        self._writers: set[asyncio.StreamWriter] = set()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()
        assert self._ready.wait(PATIENCE_S)

    def _run(self) -> None:
        asyncio.set_event_loop(self._loop)
        self._loop.run_until_complete(self._serve())

    async def _serve(self) -> None:
        self._open.set()
        self._stopped = asyncio.Event()
        server = await asyncio.start_server(self._accept, "127.0.0.1", 0)
        self.port = server.sockets[0].getsockname()[1]
        self._ready.set()
        await self._stopped.wait()
        server.close()
        for task in self._pumps:
            task.cancel()
        await asyncio.gather(*self._pumps, return_exceptions=True)
        for writer in self._writers:
            writer.transport.abort()
        await asyncio.gather(*(writer.wait_closed() for writer in self._writers), return_exceptions=True)

    async def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections += 1
        await self._open.wait()
        try:
            there, back = await asyncio.open_connection("127.0.0.1", self._target)
        except OSError:
            writer.transport.abort()
            return
        self._writers |= {back, writer}
        for source, sink, client in ((reader, back, writer), (there, writer, None)):
            task = self._loop.create_task(self._pump(source, sink, client))
            self._pumps.add(task)
            task.add_done_callback(self._pumps.discard)

    async def _pump(
        self, source: asyncio.StreamReader, sink: asyncio.StreamWriter, client: asyncio.StreamWriter | None
    ) -> None:
        """`client` is given if `source` comes from it."""
        me = asyncio.current_task()
        with suppress(OSError):
            while data := await source.read(65536):
                if client is not None:
                    self._answered.discard(client)
                    self._stalled.discard(client)
                elif sink in self._stalled:
                    await self._resumed.wait()
                else:
                    self._answered.add(sink)
                if self._is_holding and client is not None and data[0] == _TLS_APPLICATION_DATA:
                    await self._hold(data, source, sink, client)
                if sink is self._held_client:
                    self._has_response.set()
                    return
                await self._open.wait()
                if self.delay_s:
                    await asyncio.sleep(self.delay_s)
                if me in self._dead:
                    if self._resets and client is not None:
                        client.transport.abort()
                    await self._stopped.wait()
                sink.write(data)
                await sink.drain()
        if sink is self._held_client:  # the server has closed the connection, which also ends the request
            self._has_response.set()
        if me in self._dead:
            await self._stopped.wait()
        sink.close()
        self._writers.discard(sink)
        self._answered.discard(sink)

    async def _hold(
        self,
        data: bytes,
        source: asyncio.StreamReader,
        sink: asyncio.StreamWriter,
        client: asyncio.StreamWriter,
    ) -> None:
        """Collects the rest of the request. The server never learns that its client has left."""
        self._is_holding, self._held_client = False, client
        self.has_held.set()
        pieces = [data]

        async def collect() -> None:
            try:
                while piece := await source.read(65536):
                    if piece[0] != _TLS_ALERT:
                        pieces.append(piece)
            except ConnectionResetError:
                self._was_reset = True
            self._is_abandoned.set()

        collecting = self._loop.create_task(collect())
        try:
            await self._released.wait()
        finally:
            collecting.cancel()
        sink.write(b"".join(pieces))
        await self._stopped.wait()

    def hold_next(self) -> None:
        """The next request is delayed until `release`, even if its client resets the connection.

        Other requests pass, and so do the TLS records that open or close a connection.
        """

        async def hold_next() -> None:
            self.has_held.clear()
            self._is_abandoned.clear()
            self._has_response.clear()
            self._released.clear()
            self._is_holding, self._was_reset = True, False

        self._do(hold_next())

    def await_reset(self) -> None:
        """Waits until the client of the held request has reset its connection."""
        assert self._is_abandoned.wait(PATIENCE_S), "the held request was not abandoned"
        assert self._was_reset, "the connection was closed without a reset"

    def release(self) -> None:
        """Delivers the held request, and waits for the server's response, which the client does not get."""
        self._loop.call_soon_threadsafe(self._released.set)
        assert self._has_response.wait(PATIENCE_S), "the server did not respond to the held request"
        if self._held_client is not None:
            self._loop.call_soon_threadsafe(self._held_client.transport.abort)

    def _do(self, work: Coroutine[Any, Any, None]) -> None:
        asyncio.run_coroutine_threadsafe(work, self._loop).result(10)

    def cut(self) -> None:
        """Nothing passes any more, in neither direction; what is sent meanwhile waits, as for a packet that is
        sent again and again.
        """

        async def cut() -> None:
            self._open.clear()

        self._do(cut())

    def mend(self) -> None:
        """Everything goes on."""

        async def mend() -> None:
            self._open.set()

        self._do(mend())

    def stall_streams(self) -> None:
        """Delays the data of open watches until `resume_streams`. Responses to other requests pass."""

        async def stall() -> None:
            self._resumed.clear()
            self._stalled = set(self._answered)

        self._do(stall())

    def resume_streams(self) -> None:
        self._loop.call_soon_threadsafe(self._resumed.set)

    def forget(self, *, resets: bool = False) -> None:
        """The existing connections never pass a byte again; new ones work. They are never closed, unless the link
        `resets` one when its client sends, as a restarted router may.
        """

        async def forget() -> None:
            self._resets = resets
            self._dead |= self._pumps
            self._open.set()

        self._do(forget())

    def reset(self) -> None:
        """Closes all connections at both ends, including forgotten ones."""

        async def reset() -> None:
            for writer in self._writers:
                writer.transport.abort()

        self._do(reset())

    def close(self) -> None:
        """Ends the link."""
        self._loop.call_soon_threadsafe(self._stopped.set)
        self._thread.join(PATIENCE_S)
        self._loop.close()
