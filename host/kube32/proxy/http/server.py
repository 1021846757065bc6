"""A listening socket and the connections of its clients."""

import asyncio

from kube32.contract import Limits
from kube32.proxy.http.connection import Answer, Connection
from kube32.proxy.http.reader import BodyRoom
from kube32.system.sockets import check_no_overlap

_SHUTDOWN_S = 1.0
_LOOK_S = 1.0


class HttpServer:
    """Serves HTTP/1.1 at host:port. `answer` gets each request, in the order of its connection."""

    def __init__(self, host: str, port: int, answer: Answer, limits: Limits) -> None:
        self.host = host
        self.port = port
        self._answer = answer
        self._limits = limits
        self._room = BodyRoom(limits.ingress_body_bytes)
        self._connections: dict[Connection, None] = {}
        self._server: asyncio.Server | None = None
        self._looking: asyncio.TimerHandle | None = None
        self._look_s = min(_LOOK_S, limits.api_read_stall_ms / 4000, limits.stream_write_stall_ms / 4000)

    @property
    def crowded(self) -> bool:
        """Whether more clients are here than the limit allows."""
        return len(self._connections) > self._limits.ingress_connections

    async def start(self) -> None:
        """Listens. Raises OSError if the address is taken. If `port` was 0, it is the chosen one afterwards."""
        loop = asyncio.get_running_loop()
        check_no_overlap(self.host, self.port)
        self._server = await loop.create_server(self._connect, self.host, self.port, backlog=128)
        self.port = self._server.sockets[0].getsockname()[1]

    async def stop(self) -> None:
        """Closes all connections. Requests that are being answered have a moment for that."""
        if self._server is None:
            return
        self._server.close()
        self._server = None
        serving = [task for connection in list(self._connections) if (task := connection.close()) is not None]
        if serving:
            _, late = await asyncio.wait(serving, timeout=_SHUTDOWN_S)
            for task in late:
                task.cancel()
            await asyncio.gather(*late, return_exceptions=True)
        if not self._connections and self._looking is not None:
            self._looking.cancel()

    def _connect(self) -> Connection:
        if self._looking is None:
            self._look_later()
        return Connection(self._answer, self._limits, self._room, self._connections)

    def _look_later(self) -> None:
        self._looking = asyncio.get_running_loop().call_later(self._look_s, self._look)

    def _look(self) -> None:
        """One timer for all connections, and none while there is no client: to set one for each request costs more."""
        self._looking = None
        now = asyncio.get_running_loop().time()
        for connection in list(self._connections):
            if self._server is None:  # it came while the server stopped
                connection.close()
            connection.look(now)
        if self._connections:
            self._look_later()
