"""One-shot multicast DNS queries (RFC 6762, section 5.1) for a board's IPv4 address.

The system resolver is not used: it may lack mDNS, or have cached the address that the board just lost.
"""

import os
import secrets
import socket
import struct
import time
from contextlib import suppress

VARIABLE = "KUBE32_MDNS"
_GROUP = "224.0.0.251:5353"
_HEADER = struct.Struct("!6H")
_RECORD = struct.Struct("!HHIH")
_RESPONSE = 0x8000
_AUTHORITATIVE = 0x0400
_POINTER = 0xC0
_FIRST_NAME = bytes([_POINTER, _HEADER.size])
_TTL_S = 10
_TYPE_A = _CLASS_IN = 1
_ATTEMPTS = 4
_ATTEMPT_S = 0.5


def host_of(node: str) -> str:
    """The name that a control plane board answers for; as in firmware/node/network.cpp."""
    return node[:32].replace(".", "-").rstrip("-") + ".local"


def group_address() -> tuple[str, int]:
    """Where queries are sent. Raises OSError."""
    group, _, port = os.environ.get(VARIABLE, _GROUP).partition(":")
    if not (port.isdecimal() and int(port) < 1 << 16):
        raise OSError(f"{VARIABLE} must have the form ADDRESS:PORT")
    return group, int(port)


def _question(host: str) -> bytes:
    labels = b"".join(bytes([len(label)]) + label for label in host.encode().split(b"."))
    return labels + struct.pack("!xHH", _TYPE_A, _CLASS_IN)


def response_to(query: bytes, host: str, address: str) -> bytes:
    """The response to a one-shot query for the address of `host`, as boards send it; empty for any other packet."""
    question = _question(host)
    if query[2:].lower() != _HEADER.pack(0, 0, 1, 0, 0, 0)[2:] + question:
        return b""
    header = _HEADER.pack(int.from_bytes(query[:2]), _RESPONSE | _AUTHORITATIVE, 1, 1, 0, 0)
    record = _FIRST_NAME + _RECORD.pack(_TYPE_A, _CLASS_IN, _TTL_S, 4) + socket.inet_aton(address)
    return header + question + record


def look_up(host: str) -> list[str]:
    """The addresses of all devices that answer for a name. They are not authenticated. Raises OSError."""
    group = group_address()
    query = _HEADER.pack(secrets.randbits(16), 0, 1, 0, 0, 0) + _question(host)
    found: set[str] = set()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        for _ in range(_ATTEMPTS):
            for interface in _interfaces():
                with suppress(OSError):  # an interface may be down, or lack multicast
                    udp.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton(interface))
                    udp.sendto(query, group)
            deadline = time.monotonic() + _ATTEMPT_S
            while (left := deadline - time.monotonic()) > 0:
                udp.settimeout(left)
                with suppress(TimeoutError, ConnectionError):
                    found.update(addresses_in(udp.recv(1500), query))
            if found:
                break
    return sorted(found)


def _interfaces() -> list[str]:
    import ifaddr

    return [ip.ip for adapter in ifaddr.get_adapters() for ip in adapter.ips if isinstance(ip.ip, str)]


def addresses_in(response: bytes, query: bytes) -> list[str]:
    """The A records of a response to the query; none if it is malformed or answers another."""
    found = []
    try:
        _, flags, questions, answers, _, _ = _HEADER.unpack_from(response)
        if response[:2] != query[:2] or not flags & _RESPONSE:
            return []
        at = _HEADER.size
        for _ in range(questions):
            at = _skip_name(response, at) + 4
        for _ in range(answers):
            at = _skip_name(response, at)
            kind, _, _, size = _RECORD.unpack_from(response, at)
            at += _RECORD.size + size
            if kind == _TYPE_A:
                found.append(socket.inet_ntoa(response[at - size : at]))
    except struct.error, IndexError, OSError:
        return []
    return found


def _skip_name(packet: bytes, at: int) -> int:
    while 0 < packet[at] < _POINTER:
        at += 1 + packet[at]
    return at + (2 if packet[at] else 1)
