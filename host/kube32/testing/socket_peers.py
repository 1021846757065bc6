"""The scripted servers that a test's pods reach in place of the hosts of their sockets."""

import asyncio
import socket
from collections.abc import Callable, Mapping

from kube32.model.destinations import Target
from kube32.net.mock_log import PEER_HOST
from kube32.system.sockets import bind_as_server
from kube32.testing import script as testing_script
from kube32.testing.channels import Connection, Datagrams
from kube32.testing.not_yet import NotYet
from kube32.testing.socket_scripts import PeerReset, PeerScript, PeerSend, PeerUse, PeerWait


def _first_request(replies: Mapping[bytes, bytes], received: bytes) -> tuple[bytes, int] | None:
    """The request that is complete first, and its end. So it does not matter how a stream was split."""
    ends = {request: received.index(request) + len(request) for request in replies if request in received}
    return min(ends.items(), key=lambda entry: entry[1], default=None)


def _unmet(wait: PeerWait, unmatched: bytes) -> NotYet:
    wanted = testing_script.show(wait.data, wait.is_text)
    other = testing_script.show(unmatched, wait.is_text) if unmatched else "nothing new"
    return NotYet(f"expected {wanted}, but {wait.target} has received {other}")


class _TcpPeer:
    """It keeps its port while it refuses, because a node may remember the address."""

    def __init__(self, script: PeerScript) -> None:
        self._script = script
        self._socket = socket.socket()
        bind_as_server(self._socket, (PEER_HOST, 0))
        self._port: int = self._socket.getsockname()[1]
        self._server: asyncio.Server | None = None
        self._connections: dict[Connection, bytes] = {}
        """Each with the bytes that may begin a request."""
        self._awaited = 0

    async def follow(self, script: PeerScript) -> int:
        self._script = script
        if script.refuses and self._server:
            self.close()
            self._socket = socket.socket()
            bind_as_server(self._socket, (PEER_HOST, self._port))
        elif not script.refuses and not self._server:
            loop = asyncio.get_running_loop()
            self._server = await loop.create_server(
                lambda: Connection(self._greet, self._reply), sock=self._socket
            )
        return self._port

    def use(self, step: PeerUse) -> None:
        match step:
            case PeerSend():
                self._open_connections()[-1].send(step.data)
            case PeerReset():
                for connection in self._open_connections():
                    connection.reset()
            case PeerWait(data=b""):
                if self._awaited == len(self._connections):
                    raise NotYet(f"{step.target} has no new connection")
                self._awaited += 1
            case PeerWait():
                if not any(connection.take(step.data) for connection in self._connections):
                    raise _unmet(step, b"".join(connection.unmatched for connection in self._connections))

    def close(self) -> None:
        server, self._server = self._server, None
        if server:
            server.close()
        self._socket.close()
        for connection in self._connections:
            connection.reset()

    def _open_connections(self) -> list[Connection]:
        if found := [connection for connection in self._connections if connection.is_open]:
            return found
        raise NotYet(f"{self._script.target} has no open connection")

    def _greet(self, connection: Connection) -> None:
        self._connections[connection] = b""
        connection.send(self._script.greeting)
        if self._script.closes and not self._script.replies:
            connection.close()

    def _reply(self, connection: Connection, data: bytes) -> None:
        replies = self._script.replies
        received = self._connections[connection] + data
        while found := _first_request(replies, received):
            request, end = found
            received = received[end:]
            connection.send(replies[request])
            if self._script.closes:
                connection.close()
        longest = max(map(len, replies), default=1)
        self._connections[connection] = received[-longest:]


class _UdpPeer:
    def __init__(self, script: PeerScript) -> None:
        self._script = script
        self._datagrams = Datagrams(on_data=self._reply)
        self._port = 0

    async def follow(self, script: PeerScript) -> int:
        self._script = script
        self._port = self._port or await self._datagrams.open(PEER_HOST)
        return self._port

    def use(self, step: PeerUse) -> None:
        if not self._datagrams.remote:
            raise NotYet(f"{step.target} has received no datagram")
        if isinstance(step, PeerSend):
            self._datagrams.send(step.data)
        elif isinstance(step, PeerWait) and not self._datagrams.take(step.data):
            if not step.data:
                raise NotYet(f"{step.target} has received no new datagram")
            raise _unmet(step, self._datagrams.unmatched)

    def close(self) -> None:
        self._datagrams.close()

    def _reply(self, data: bytes) -> None:
        if found := _first_request(self._script.replies, data):
            self._datagrams.send(self._script.replies[found[0]])


class SocketPeers:
    """`announce` gets each peer's address, and the port of PEER_HOST at which it listens."""

    def __init__(self, announce: Callable[[str, int], None]) -> None:
        self._announce = announce
        self._peers: dict[Target, _TcpPeer | _UdpPeer] = {}

    async def follow(self, script: PeerScript) -> None:
        """Starts a peer, or replaces its script."""
        target = script.target
        if target not in self._peers:
            self._peers[target] = _UdpPeer(script) if target.is_udp else _TcpPeer(script)
        port = await self._peers[target].follow(script)
        self._announce(str(target), port)

    async def use(self, step: PeerUse) -> None:
        """Raises NotYet until the pod has done what the step needs."""
        self._peers[step.target].use(step)

    def close(self) -> None:
        for peer in self._peers.values():
            peer.close()
