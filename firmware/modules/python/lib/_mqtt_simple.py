"""The module `umqtt.simple` for a program's own broker: MQTT 3.1.1 over a socket, with QoS 0 and 1."""

import socket
import struct

from micropython import const

# The first bytes of the packets.
_CONNECT = const(0x10)
_CONNACK = const(0x20)
_PUBLISH = const(0x30)
_PUBACK = const(0x40)
_SUBSCRIBE = const(0x82)
_SUBACK = const(0x90)
_UNSUBSCRIBE = const(0xA2)
_UNSUBACK = const(0xB0)
_PINGREQ = const(0xC0)
_PINGRESP = const(0xD0)
_DISCONNECT = const(0xE0)
_REFUSED = const(0x80)
_IOCTL_POLL = const(3)
_K32_NET_STREAM = const(0x20000)
_EAGAIN = const(11)
_ECONNRESET = const(104)
_ENOTCONN = const(107)


class MQTTException(Exception):
    """The broker has refused. The argument is its return code."""


def _field(text: str | bytes) -> bytes:
    data = bytes(memoryview(text))
    return struct.pack(">H", len(data)) + data


def _checked(qos: int) -> int:
    if qos not in (0, 1):
        raise ValueError("umqtt has only QoS 0 and 1")
    return qos


def _bounds(packet: bytes) -> tuple[int, int]:
    """Where its body starts and ends. While its header is incomplete, both lie one byte beyond what has arrived."""
    length = 0
    for at in range(1, len(packet)):
        length |= (packet[at] & 127) << 7 * (at - 1)
        if packet[at] < 128:
            return at + 1, at + 1 + length
    return len(packet) + 1, len(packet) + 1


class MQTTClient:
    def __init__(
        self,
        client_id: str | bytes,
        server: str = "",
        port: int = 0,
        user: str | None = None,
        password: str | None = None,
        keepalive: int = 0,
        ssl: object = None,
        ssl_params: dict | None = None,
    ) -> None:
        """`ssl` is an SSLContext, or True for `ssl.wrap_socket` with the `ssl_params`."""
        if not server:
            raise ValueError("name the broker, or add 'broker: cluster' to devices.yaml")
        self.client_id, self.server, self.port = client_id, server, port or (8883 if ssl else 1883)
        self.user, self.pswd, self.keepalive = user, password, keepalive
        self.ssl, self.ssl_params = ssl, ssl_params or {}
        self.sock = self.cb = self._timeout = None
        self._received = b""  # a part of the next packet, which outlasts a timeout
        self.pid, self._will, self._will_flags, self._awaited = 0, b"", 0, {}

    def set_callback(self, f: object) -> None:
        self.cb = f

    def set_last_will(self, topic: str | bytes, msg: str | bytes, retain: bool = False, qos: int = 0) -> None:
        self._will, self._will_flags = _field(topic) + _field(msg), 4 | qos << 3 | bool(retain) << 5

    def connect(self, clean_session: bool = True, timeout: float | None = None) -> int:
        """Returns 1 if the broker has kept a session."""
        if self.sock:
            self.sock.close()
        self.sock, self._timeout = socket.socket(), timeout
        self._received = b""
        try:
            self.sock.settimeout(timeout)
            self.sock.connect(socket.getaddrinfo(self.server, self.port)[0][-1])
            if self.ssl is True:
                self.sock = __import__("ssl").wrap_socket(self.sock, **self.ssl_params)
            elif self.ssl:
                self.sock = self.ssl.wrap_socket(self.sock, server_hostname=self.server)
            return self._greet(clean_session)
        except Exception:
            self.sock.close()
            raise

    def _greet(self, clean_session: bool) -> int:
        flags, payload = bool(clean_session) << 1 | self._will_flags, _field(self.client_id) + self._will
        if self.user:
            flags, payload = flags | 0x80, payload + _field(self.user)
            if self.pswd is not None:
                flags, payload = flags | 0x40, payload + _field(self.pswd)
        self._send(_CONNECT, b"\0\4MQTT\4" + struct.pack(">BH", flags, self.keepalive) + payload)
        response = self.sock.read(4)
        if len(response or b"") < 4:
            raise OSError(_ECONNRESET)
        kind, _, has_session, code = response
        if kind != _CONNACK or code:
            raise MQTTException(code if kind == _CONNACK else "the server is not an MQTT broker")
        return has_session & 1

    def disconnect(self) -> None:
        try:
            self._send(_DISCONNECT, b"")
        finally:
            if self.sock:
                self.sock.close()

    def ping(self) -> None:
        self._send(_PINGREQ, b"")

    def publish(self, topic: str | bytes, msg: str | bytes, retain: bool = False, qos: int = 0) -> None:
        """With QoS 1, it returns when the broker has acknowledged the message."""
        kind, data = _PUBLISH | _checked(qos) << 1 | bool(retain), bytes(memoryview(msg))
        if qos:
            self._request(kind, _field(topic), data)
        else:
            self._send(kind, _field(topic) + data)

    def subscribe(self, topic: str | bytes, qos: int = 0) -> None:
        assert self.cb, "call set_callback first"
        if self._request(_SUBSCRIBE, b"", _field(topic) + bytes([_checked(qos)]))[0] == _REFUSED:
            raise MQTTException(_REFUSED)

    def unsubscribe(self, topic: str | bytes) -> None:
        self._request(_UNSUBSCRIBE, b"", _field(topic))

    def wait_msg(self) -> int | None:
        """Handles one packet, and returns its first byte. That of a ping's response is None."""
        if not self._awaited:  # a message may never come, so no migration waits for it
            self._connected().ioctl(_IOCTL_POLL, _K32_NET_STREAM)
        return self._handle(self._receive())

    def check_msg(self) -> int | None:
        """The same if a whole packet has arrived."""
        self._connected().setblocking(False)
        try:
            packet = self._receive()
        finally:
            self.sock.settimeout(self._timeout)
        return self._handle(packet)

    def _connected(self) -> socket.socket:
        if not self.sock:
            raise OSError(_ENOTCONN)
        return self.sock

    def _send(self, kind: int, body: bytes) -> None:
        """One write, so that the packet of a callback cannot come between its parts."""
        header, length = bytearray([kind]), len(body)
        while length > 127:
            header.append(length & 127 | 128)
            length >>= 7
        header.append(length)
        try:
            self._connected().sendall(header + body)
        except OSError as error:
            if (
                self.sock and error.errno != _EAGAIN
            ):  # the broker would take the next packet for this one's rest
                self.sock.close()
            raise

    def _receive(self) -> bytes:
        """The next packet. It is empty if the socket does not block, and the packet is incomplete."""
        while len(self._received) < (end := _bounds(self._received)[1]):
            try:
                part = self._connected().recv(end - len(self._received))
            except OSError as error:
                if error.errno == _EAGAIN:
                    return b""
                raise
            if not part:
                raise OSError(_ECONNRESET)
            self._received += part
        packet = self._received
        self._received = packet[end:]  # not empty only if a callback has also read meanwhile
        return packet[:end] if self._received else packet

    def _request(self, kind: int, before: bytes, after: bytes) -> bytes:
        """Sends a packet with an identifier between its two parts. Returns the rest of the acknowledgement."""
        self.pid = self.pid % 0xFFFF + 1
        identifier = struct.pack(">H", self.pid)
        self._awaited[identifier] = None
        try:
            self._send(kind, before + identifier + after)
            while self._awaited[identifier] is None:
                MQTTClient.wait_msg(self)
            return self._awaited[identifier]
        finally:
            del self._awaited[identifier]

    def _handle(self, packet: bytes) -> int | None:
        if not packet:
            return None
        kind, start = packet[0], _bounds(packet)[0]
        head = packet[start : start + 2]
        if kind & 0xF0 == _PUBLISH:
            end = start + 2 + (head[0] << 8 | head[1])
            identifier = packet[end : end + 2] if kind & 6 else b""
            self.cb(packet[start + 2 : end], packet[end + len(identifier) :])
            if identifier:
                self._send(_PUBACK, identifier)
        elif kind in (_PUBACK, _SUBACK, _UNSUBACK) and head in self._awaited:
            self._awaited[head] = packet[start + 2 :]
        return None if kind == _PINGRESP else kind
