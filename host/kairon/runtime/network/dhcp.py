"""Answers DHCP on one tap with the machine's fixed address.

The lease is infinite, so there is no lease database to store or migrate, and no renewal that needs the runtime.
"""

import asyncio
import socket
from contextlib import suppress
from ipaddress import IPv4Address, IPv4Interface

from kairon.runtime.records import Addressing

_COOKIE = bytes([99, 130, 83, 99])
_OPTIONS_AT = 240
_MINIMUM_BYTES = 300
_MASK, _ROUTER, _DNS, _REQUESTED, _LEASE, _TYPE, _SERVER, _END = 1, 3, 6, 50, 51, 53, 54, 255
_DISCOVER, _OFFER, _REQUEST, _ACK, _NAK = b"\1", b"\2", b"\3", b"\5", b"\6"


def _options(packet: bytes) -> dict[int, bytes]:
    found, at = {}, _OPTIONS_AT
    while at + 1 < len(packet) and packet[at] != _END:
        if packet[at]:
            found[packet[at]] = packet[at + 2 : at + 2 + packet[at + 1]]
            at += 1 + packet[at + 1]
        at += 1
    return found


def reply(packet: bytes, addressing: Addressing) -> bytes:
    """Returns the response to a client's message (RFC 2131), b"" for none."""
    asked = _options(packet)
    if (
        packet[:1] != b"\1"
        or packet[236:_OPTIONS_AT] != _COOKIE
        or asked.get(_TYPE) not in (_DISCOVER, _REQUEST)
    ):
        return b""
    own, gateway = IPv4Interface(addressing.address), IPv4Address(addressing.gateway).packed
    if asked[_TYPE] == _REQUEST and asked.get(_REQUESTED, packet[12:16]) != own.packed:
        address, options = bytes(4), {_TYPE: _NAK, _SERVER: gateway}
    else:
        address = own.packed
        options = {
            _TYPE: _OFFER if asked[_TYPE] == _DISCOVER else _ACK,
            _SERVER: gateway,
            _LEASE: b"\xff" * 4,
            _MASK: own.netmask.packed,
            _ROUTER: gateway,
            _DNS: b"".join(IPv4Address(server).packed for server in addressing.dns),
        }
    # Hardware type, transaction ID, flags and the client's addresses are echoed.
    header = b"\2" + packet[1:16] + address + bytes(8) + packet[28:44] + bytes(192) + _COOKIE
    encoded = b"".join(bytes([code, len(value)]) + value for code, value in options.items() if value)
    return (header + encoded + bytes([_END])).ljust(_MINIMUM_BYTES, b"\0")


class Responder:
    """Listens until it is closed. Raises OSError."""

    def __init__(self, device: str, addressing: Addressing) -> None:
        self._addressing = addressing
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        try:
            self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
            self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, device.encode())
            self._socket.bind(("255.255.255.255", 67))
        except OSError:
            self._socket.close()
            raise
        asyncio.get_running_loop().add_reader(self._socket, self._respond)

    def _respond(self) -> None:
        with suppress(OSError):  # the client retries
            if response := reply(self._socket.recv(1500), self._addressing):
                self._socket.sendto(response, ("255.255.255.255", 68))

    def close(self) -> None:
        """Stops listening."""
        asyncio.get_running_loop().remove_reader(self._socket)
        self._socket.close()
