"""A UDP socket. The node has one socket for each of its peers."""

import _net
from micropython import const

_UDP = const(0x10000)
_READABLE = const(1)
_WRITABLE = const(4)
_EAGAIN = const(11)
_EMFILE = const(24)
_ENOTCONN = const(107)


class Datagrams:
    def __init__(self) -> None:
        self.links = []  # the least recently used is first
        self.port = 0
        self.default = None  # the address from `connect`
        self.address = None  # of the last sender
        self.next = _net.Link()

    def bind(self, port: int) -> None:
        """A client may bind an undeclared port, because it gets its replies without one."""
        if port and _net.status(port | _UDP) >= 0:
            self.port = port

    def remove(self, link: _net.Link) -> None:
        self.links.remove(link)
        if link.id in _net.spare:
            _net.spare.remove(link.id)

    def append(self, link: _net.Link) -> None:
        self.links.append(link)
        if link.is_accepted:
            _net.spare.append(link.id)

    def discard(self, link: _net.Link) -> None:
        self.remove(link)
        link.close()

    def accept(self) -> _net.Link | None:
        link = self.next
        if link.accept(self.port, _UDP):
            return None
        self.next = _net.Link()
        link.is_accepted = True
        self.append(link)
        return link

    def find(self, mask: int = 0) -> _net.Link | None:
        """A peer that has a datagram or an error. A new peer replaces an old one only if all have been read."""
        if self.port and _net.status(self.port | _UDP):  # so that a busy peer keeps no other waiting
            self.accept()
        for link in self.links[:]:
            status = link.poll(mask)
            if status < 0 and link.is_accepted:  # it was recycled, or the pod was restored
                self.discard(link)
            elif status < 0 or status & _READABLE:
                return link
        return self.accept() if self.port else None

    def poll(self, mask: int) -> int:
        is_readable = mask != _WRITABLE and self.find(mask)
        return _WRITABLE | _READABLE if is_readable else _WRITABLE

    def recv(self, buffer: bytearray) -> int:
        link = self.find()
        if not link:
            return -_EAGAIN
        result = link.recv(buffer)
        self.address = link.address
        self.remove(link)
        if result < 0:
            link.close()
        else:
            self.append(link)
        return result

    def connect(self, address: tuple[str, int]) -> _net.Link:
        """Returns the peer's socket, and opens one if needed."""
        for link in self.links[:]:
            if link.address == address:
                if link.poll(0) >= 0:
                    return link
                self.discard(link)
        link = _net.Link()
        link.is_accepted = False
        try:
            link.connect(address, _UDP)
        except OSError as error:
            if error.errno != _EMFILE or not self.links:
                raise
            self.discard(self.links[0])
            link.connect(address, _UDP)
        self.append(link)
        return link

    def send(self, data: memoryview, address: tuple[str, int] | None = None) -> int:
        """Even a non-blocking socket waits for a new peer's approval, because programs never repeat a datagram."""
        address = address or self.default
        if not address:
            return -_ENOTCONN
        link = self.connect(address)
        if result := _net.wait(link.poll, _WRITABLE, -1):
            self.discard(link)
            return result
        return link.send(data)

    def close(self) -> None:
        while self.links:
            self.discard(self.links[0])
