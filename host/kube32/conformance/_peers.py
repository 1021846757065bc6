"""TCP and UDP servers on this computer, as the peers of a pod's sockets. They end with the scenario."""

import asyncio
import socket
import ssl
from typing import cast

from kube32.conformance.outside import own_address
from kube32.conformance.session import Session
from kube32.system.sockets import NO_LINGER

Link = tuple[asyncio.StreamReader, asyncio.StreamWriter]


class TcpPeer:
    """The scenario reads and writes each connection itself."""

    def __init__(self, s: Session) -> None:
        self.port = 0
        self.links: asyncio.Queue[Link] = asyncio.Queue()
        self._s = s

    def add(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._s.cleanup.callback(writer.transport.abort)
        self.links.put_nowait((reader, writer))

    async def accept(self) -> Link:
        return await asyncio.wait_for(self.links.get(), self._s.settings.timeout_s)


class UdpPeer(asyncio.DatagramProtocol):
    def __init__(self, s: Session) -> None:
        self.port = 0
        self._s = s
        self._received: asyncio.Queue[tuple[bytes, tuple[str, int]]] = asyncio.Queue()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.send = cast(asyncio.DatagramTransport, transport).sendto
        self.port = transport.get_extra_info("sockname")[1]
        self._s.cleanup.callback(transport.close)

    def datagram_received(self, data: bytes, addr: tuple[str, int]) -> None:
        self._received.put_nowait((data, addr))

    async def receive(self) -> tuple[bytes, tuple[str, int]]:
        return await asyncio.wait_for(self._received.get(), self._s.settings.timeout_s)


async def tcp(s: Session, pair: tuple[str, str] | None = None) -> TcpPeer:
    """With TLS if `pair` is a certificate and its key."""
    peer = TcpPeer(s)
    context = None
    if pair:
        file = s.folder / "peer.pem"
        file.write_text("".join(pair), encoding="ascii")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(file)
    # Small buffers, so that a peer that does not read soon stops its sender.
    server = await asyncio.start_server(peer.add, own_address(s), 0, ssl=context, limit=4096)
    server.sockets[0].setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
    s.cleanup.callback(server.close)
    peer.port = server.sockets[0].getsockname()[1]
    return peer


async def udp(s: Session) -> UdpPeer:
    loop = asyncio.get_running_loop()
    _, peer = await loop.create_datagram_endpoint(lambda: UdpPeer(s), local_addr=(own_address(s), 0))
    return peer


def reset(writer: asyncio.StreamWriter) -> None:
    """Ends a connection with a TCP reset."""
    writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, NO_LINGER)
    writer.transport.abort()
