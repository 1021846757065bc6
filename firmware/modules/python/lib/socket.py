"""MicroPython's socket module, for IPv4. A blocking call suspends the main program."""

import io

import _net
from micropython import const

# One statement for each, because a tuple of constants would stay on the heap.
AF_INET = 2
AF_INET6 = 10
SOCK_STREAM = 1
SOCK_DGRAM = 2
SOCK_RAW = 3
IPPROTO_IP = 0
IPPROTO_TCP = 6
IPPROTO_UDP = 17
SOL_SOCKET = 0xFFF
SO_REUSEADDR = 4
SO_BROADCAST = 0x20
SO_BINDTODEVICE = 0x100B
TCP_NODELAY = 1
IP_ADD_MEMBERSHIP = 3

_USES_SECURE_LINK = const(0)
_SO_CALLBACK = const(20)
_READABLE = const(1)
_WRITABLE = const(4)
_HUNG_UP = const(16)
_INVALID = const(32)
_IOCTL_POLL = const(3)
_IOCTL_CLOSE = const(4)
_EBADF = const(9)
_EAGAIN = const(11)
_EINVAL = const(22)
_EOPNOTSUPP = const(95)
_EISCONN = const(106)
_ENOTCONN = const(107)
_ETIMEDOUT = const(110)
_EINPROGRESS = const(115)
_LINE_BYTES = const(128)  # `readline` reads ahead by this much
_PART_BYTES = const(1024)
_MOST_BYTES = const(4096)  # of one `recv`


def getaddrinfo(
    host: str, port: int | str, af: int = 0, type: int = 0, proto: int = 0, flags: int = 0
) -> list[tuple[int, int, int, str, tuple[str, int]]]:
    """The address has the name itself, which the cluster resolves in `connect`."""
    host = str(host or "0.0.0.0", "utf-8")
    return [(AF_INET, type or SOCK_STREAM, proto, host, (host, int(port)))]


class socket(io.IOBase):
    """A TCP or UDP socket. It is closed when it is collected."""

    def __init__(self, af: int = 2, type: int = 1, proto: int = 0) -> None:
        self._link = None  # a Link, a Listener or Datagrams; False once it is closed
        self._wait_ms = -1
        self._ahead = b""
        self._bound = 0
        self._tls = None  # the context and the server's name, if it was wrapped before `connect`
        self._is_udp = type == SOCK_DGRAM
        if af != AF_INET or type not in (SOCK_STREAM, SOCK_DGRAM):
            raise OSError(_EOPNOTSUPP, "a pod has only TCP and UDP over IPv4")
        if self._is_udp:
            from _datagrams import Datagrams

            self._link = Datagrams()

    def _linked(self) -> _net.Link:
        if not self._link:
            raise OSError(_ENOTCONN if self._link is None else _EBADF)
        return self._link

    def settimeout(self, value: float | None) -> None:
        """In seconds. None blocks, and 0 does not wait."""
        self._wait_ms = -1 if value is None else int(value * 1000)

    def setblocking(self, flag: bool) -> None:
        """The same as a timeout of None or 0."""
        self._wait_ms = -1 if flag else 0

    def setsockopt(self, level: int, option: int, value: object) -> None:
        """Option 20 sets a function that gets the socket while it is readable. Multicast is refused."""
        if (level, option) == (IPPROTO_IP, IP_ADD_MEMBERSHIP):
            raise OSError(_EOPNOTSUPP, "a pod has no multicast")
        if option == _SO_CALLBACK:
            from _socket_events import watch

            watch(self, value)

    def bind(self, address: tuple[str, int]) -> None:
        """Only the port counts."""
        self._bound = getaddrinfo(*address)[0][-1][1]
        if self._is_udp:
            self._linked().bind(self._bound)

    def listen(self, backlog: int = 2) -> None:
        """The port must be that of the pod's Service, or one in `listen` of devices.yaml."""
        from _listener import Listener

        if self._tls:
            raise OSError(_EOPNOTSUPP, "a pod's TLS is for TCP clients")
        if self._link is None:
            self._link = Listener(self._bound)
        elif not isinstance(self._linked(), Listener):
            raise OSError(_EOPNOTSUPP)

    def accept(self) -> tuple["socket", tuple[str, int]]:
        """A request from the Service has the address ("0.0.0.0", 0)."""
        if _USES_SECURE_LINK and hasattr(self._link, "settle"):
            raise OSError(_EINVAL)
        if self._is_udp or isinstance(self._linked(), _net.Link):
            raise OSError(_EINVAL)
        client = socket()
        while not client._link:
            _net.check(_net.wait(self._ready, _READABLE, self._wait_ms))
            client._link = self._linked().accept()
        return client, client._link.address

    def connect(self, address: tuple[str, int]) -> None:
        """The destination must be in `connect` of devices.yaml, unless it is a constant."""
        address = getaddrinfo(*address)[0][-1]
        if self._is_udp:
            self._linked().default = address
            return
        if self._link is not None:
            is_connected = _net.check(self._linked().poll(0))
            raise OSError(_EISCONN if is_connected else _EINPROGRESS)
        link = _net.Link()
        link.connect(address, 0)
        self._link = link
        if self._tls:
            context, name = self._tls
            try:
                context.wrap_socket(self, False, False, name)
            except Exception:
                self.close()  # or it would send plain text
                raise
            if _USES_SECURE_LINK:
                link = self._link
        if not self._wait_ms:
            raise OSError(_EINPROGRESS)
        if result := _net.wait(link.poll, _WRITABLE, self._wait_ms):
            link.close()
            self._link = None
            _net.check(-_ETIMEDOUT if result == -_EAGAIN else result)

    def _take(self, size: int, data: bytes = b"") -> bytes | None:
        """Up to `size` bytes, or None for EAGAIN. After an error, the next read starts with the bytes in `data`."""
        if self._ahead or not size:
            data, self._ahead = self._ahead[:size], self._ahead[size:]
            return data
        if hasattr(self._link, "owner"):  # a Listener
            raise OSError(_ENOTCONN)
        result = _net.wait(self._ready, _READABLE, self._wait_ms)
        if not result:
            buffer = bytearray(min(size, _MOST_BYTES))
            result = self._linked().recv(buffer)
        if result == -_EAGAIN:
            return None
        if result < 0:
            self._ahead = bytes(data)
        _net.check(result)
        return bytes(memoryview(buffer)[:result])

    def recv(self, bufsize: int) -> bytes:
        """What has arrived, or b"" at the end."""
        data = self._take(bufsize)
        if data is None:
            raise OSError(_EAGAIN)
        return data

    def recvfrom(self, bufsize: int) -> tuple[bytes, tuple[str, int]]:
        """As `recv`, with the sender."""
        return self.recv(bufsize), self._linked().address

    def read(self, size: int | None = -1) -> bytes | None:
        """Waits for `size` bytes, or for the end. Without blocking, it returns what has arrived, or None."""
        left = -1 if size is None else size
        data = b""
        while part := self._take(left if 0 <= left < _PART_BYTES else _PART_BYTES, data):
            data += part
            left -= len(part)
        return data or part

    def readinto(self, buf: bytearray, nbytes: int = -1) -> int | None:
        """As `read`. Returns the count."""
        view, count = _net.bytes_of(buf), 0
        size = nbytes if 0 <= nbytes < len(view) else len(view)
        while part := self._take(min(size - count, _PART_BYTES), view[:count]):
            view[count : count + len(part)] = part
            count += len(part)
        return None if part is None and not count else count

    def readline(self, size: int = -1) -> bytes | None:
        """As `read`, but it also stops after a newline."""
        line = b""
        while part := self._take(size if 0 <= size < _LINE_BYTES else _LINE_BYTES, line):
            if end := part.find(b"\n") + 1:
                self._ahead = part[end:] + self._ahead
                return line + part[:end]
            line += part
            size -= len(part)
        return line or part

    def write(self, buf: bytes | str, *part: int) -> int | None:
        """Without blocking, it returns how much fitted, or None. `part` is a length, or an offset and one."""
        view, count = _net.bytes_of(buf), 0
        if part:
            view = view[sum(part[:-1]) : sum(part)]
        if _USES_SECURE_LINK:
            may_postpone = not self._wait_ms and hasattr(self._link, "postpones")
            if may_postpone and self._link.postpones():
                return None
        while count < len(view):
            result = self._linked().send(view[count:])
            if result == -_EAGAIN:
                result = _net.wait(self._ready, _WRITABLE, self._wait_ms)
            if result == -_EAGAIN:
                return count or None
            count += _net.check(result)
        return count

    def send(self, data: bytes | str) -> int:
        """As `write`, but it raises EAGAIN instead of returning None."""
        count = socket.write(self, data)
        if count is None:
            raise OSError(_EAGAIN)
        return count

    def sendall(self, data: bytes | str) -> None:
        """As `send`, but a part raises ETIMEDOUT."""
        if self.send(data) < len(_net.bytes_of(data)):
            raise OSError(_ETIMEDOUT)

    def sendto(self, data: bytes | str, address: tuple[str, int]) -> int:
        """Sends a datagram of up to 1,024 bytes."""
        if not self._is_udp:
            return self.send(data)
        address = getaddrinfo(*address)[0][-1]
        return _net.check(self._linked().send(memoryview(data), address))

    def makefile(self, mode: str = "rb", buffering: int = 0) -> "socket":
        """The socket itself."""
        return self

    def fileno(self) -> int:
        """A number that no other socket has, or -1 once it is closed."""
        return -1 if self._link is False else id(self)

    def close(self) -> None:
        """The node still sends what it has taken."""
        link, self._link, self._ahead = self._link, False, b""
        if link:
            link.close()

    def _ready(self, mask: int) -> int:
        return self._linked().poll(mask)

    def ioctl(self, request: int, mask: int) -> int:
        """For `select`. A socket that has failed is ready, so that the next call raises its error."""
        if request == _IOCTL_CLOSE:
            self.close()
        if request != _IOCTL_POLL:
            return 0
        if not self._link:
            return mask & _WRITABLE | _HUNG_UP if self._link is None else _INVALID
        status = self._link.poll(mask)
        if status < 0:
            status = _READABLE | _WRITABLE | _HUNG_UP
        return mask & (status | bool(self._ahead))
