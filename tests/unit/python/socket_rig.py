"""A pod whose socket functions reach scripted peers."""

import socket
from dataclasses import dataclass, field

from tests.unit.python.rig import AGAIN, Pod

UDP = 0x10000
PERM, INVAL, MFILE, CONNRESET = -1, -22, -24, -104


@dataclass
class Peer:
    """`incoming` has the parts that the pod can read. On a stream, an empty one is the end."""

    address: tuple
    incoming: list = field(default_factory=list)
    sent: list = field(default_factory=list)
    is_udp: bool = False
    ready_ms: int = 0
    window: int = 1 << 20
    error: int = 0
    tls: tuple | None = None
    is_closed: bool = False

    @property
    def received(self):
        return b"".join(self.sent)


class SocketPod(Pod):
    """A connection or a handshake takes 20 ms. Each outgoing socket gets `greeting`."""

    def __init__(self, sources, ports=(80,), most=3, greeting=(), **options):
        self.waiting = {port: [] for port in ports}
        self.most, self.greeting = most, greeting
        self.sockets, self.peers, self.used = {}, [], set()
        super().__init__(sources, **options)

    def arrive(self, port, *parts, source=40000):
        peer = Peer(("192.0.2.7", source), list(parts), is_udp=bool(port & UDP))
        self.waiting[port].append(peer)
        return peer

    def _add(self, number, peer):
        assert number and number not in self.used
        self.used.add(number)
        self.sockets[number] = peer
        self.peers.append(peer)
        return 0

    def k32_net_connect(self, number, host, length, port, flags):
        if len(self.sockets) == self.most:
            return MFILE
        address = self.text(host, length), port
        peer = Peer(address, list(self.greeting), is_udp=flags == UDP, ready_ms=self.now_ms + 20)
        return self._add(number, peer)

    def k32_net_accept(self, number, port, flags, out, capacity):
        if flags & ~UDP:  # it has no TLS reports
            return INVAL
        if not self.waiting[port | flags]:
            return AGAIN
        if len(self.sockets) == self.most:
            return MFILE
        peer = self.waiting[port | flags].pop(0)
        self.write(out, socket.inet_aton(peer.address[0]) + peer.address[1].to_bytes(2))
        return self._add(number, peer)

    def k32_net_status(self, number, port):
        if not number:
            if port not in self.waiting:
                return PERM
            return int(bool(self.waiting[port]) and len(self.sockets) < self.most)
        if not (peer := self.sockets.get(number)):
            return CONNRESET
        if self.now_ms < peer.ready_ms:
            return 0
        return peer.error or bool(peer.incoming) | 4 * bool(peer.window)

    def _refusal(self, number, bit):
        status = self.k32_net_status(number, 0)
        return status if status < 0 else AGAIN * (not status & bit)

    def k32_net_send(self, number, data, length):
        if error := self._refusal(number, 4):
            return error
        peer = self.sockets[number]
        count = min(length, peer.window, 1024)
        peer.window -= count
        peer.sent.append(self.read(data, count))
        return count

    def k32_net_recv(self, number, out, capacity):
        if error := self._refusal(number, 1):
            return error
        peer = self.sockets[number]
        part = peer.incoming.pop(0)
        if not peer.is_udp and (part[capacity:] or not part):
            peer.incoming.insert(0, part[capacity:])
        self.write(out, part[:capacity])
        return len(part[:capacity])

    def k32_net_tls(self, number, name, name_length, roots, roots_length, flags):
        peer = self.sockets[number]
        peer.tls = self.text(name, name_length), self.read(roots, roots_length), flags
        peer.ready_ms = self.now_ms + 20
        return 0

    def k32_net_close(self, number):
        if not (peer := self.sockets.pop(number, None)):
            return CONNRESET
        peer.is_closed = True
        return 0
