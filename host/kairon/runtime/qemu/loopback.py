"""Keeps a guest in mode `user` from its node's loopback interface.

libslirp sends to the loopback interface whatever a guest addresses to it or to the gateway, and QEMU has no option
against that. So the guest's frames reach libslirp through a pair of datagram sockets, where a classic BPF filter drops
them. That needs no privileges and no process besides QEMU, and it is no part of the state that migrates.
"""

import ctypes
import socket
import struct
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from ipaddress import IPv4Address, IPv6Address
from typing import NamedTuple

from kairon.runtime.errors import NotOffered
from kairon.runtime.records import Machine

_SO_ATTACH_FILTER = 26
# Operations of classic BPF, from linux/bpf_common.h. The indexed loads count from the end of the IPv4 header.
_WORD, _HALF, _BYTE, _INDEXED_HALF, _INDEXED_BYTE = 0x20, 0x28, 0x30, 0x48, 0x50
_INDEX_BY_HEADER_LENGTH, _AND, _JUMP_IF_EQUAL, _RETURN = 0xB1, 0x54, 0x15, 0x06
_DROP, _PASS = 0, 0xFFFFFFFF
# Where the IP header begins in a frame.
_IP = 14
_GATEWAY = "10.0.2.2"


class _Field(NamedTuple):
    """Matches if the masked field has one of the values. A frame that is too short for the field is dropped."""

    load: int
    offset: int
    values: tuple[int, ...]
    mask: int = 0xFFFFFFFF


type _Rule = tuple[int, list[_Field]]
type _Instruction = tuple[int, int, int, int]


def _ipv4_to(address: str, mask: int = 0xFFFFFFFF) -> list[_Field]:
    return [_Field(_HALF, 12, (0x0800,)), _Field(_WORD, _IP + 16, (int(IPv4Address(address)),), mask)]


def _ipv4_from(address: str) -> list[_Field]:
    return [_Field(_HALF, 12, (0x0800,)), _Field(_WORD, _IP + 12, (int(IPv4Address(address)),))]


def _ipv6_to(address: str, words: int) -> list[_Field]:
    prefix = struct.unpack("!4I", IPv6Address(address).packed)[:words]
    fields = [_Field(_WORD, _IP + 24 + 4 * number, (word,)) for number, word in enumerate(prefix)]
    return [_Field(_HALF, 12, (0x86DD,)), *fields]


def _rules(has_udp_replies: bool) -> Iterator[_Rule]:
    """The first rule that matches decides. The addresses are QEMU's defaults."""
    gateway, broadcast = _ipv4_to(_GATEWAY), _ipv4_to("255.255.255.255")
    icmp, tcp, udp = (_Field(_BYTE, _IP + 9, (protocol,)) for protocol in (1, 6, 17))
    unfragmented = _Field(_HALF, _IP + 6, (0,), 0x3FFF)
    first_fragment = _Field(_HALF, _IP + 6, (0,), 0x1FFF)
    dhcp = [udp, unfragmented, _Field(_INDEXED_HALF, _IP + 2, (67,))]
    yield _DROP, _ipv4_from(_GATEWAY)  # udp_replies.py would take such a frame for a client's request
    yield _DROP, _ipv4_to("127.0.0.0", 0xFF000000)
    yield _DROP, _ipv4_to("0.0.0.0", 0xFF000000)
    yield _PASS, broadcast + dhcp
    yield _DROP, broadcast
    yield _PASS, gateway + dhcp
    yield _PASS, [*gateway, icmp]  # libslirp answers it itself
    # A forwarded port's clients on the loopback interface have the gateway's address, so only a bare SYN is dropped.
    no_bare_syn = _Field(_INDEXED_BYTE, _IP + 13, (0x00, 0x10, 0x12), 0x12)
    yield _PASS, [*gateway, tcp, unfragmented, no_bare_syn]
    if has_udp_replies:
        # The first fragment has the ports, and udp_replies.py decides on it.
        yield _DROP, [*gateway, first_fragment]
        yield _PASS, [*gateway, udp]  # later fragments cannot change the ports
    yield _DROP, gateway
    yield _DROP, _ipv6_to("::", 1)  # also ::1, and IPv4 addresses that are mapped to IPv6
    yield _PASS, [*_ipv6_to("::", 0), _Field(_BYTE, _IP + 6, (socket.IPPROTO_ICMPV6,))]
    yield _PASS, _ipv6_to("fec0::3", 4)  # libslirp forwards only DNS there
    yield _DROP, _ipv6_to("fec0::", 2)
    yield _DROP, _ipv6_to("ff02::1", 4)
    yield _PASS, []


def _compiled(verdict: int, fields: list[_Field]) -> list[_Instruction]:
    """Built from the end, because a field that does not match jumps past the rest of its rule."""
    code: list[_Instruction] = [(_RETURN, 0, 0, verdict)]
    for field in reversed(fields):
        comparisons = [(_JUMP_IF_EQUAL, 0, len(code), field.values[0])]
        for value in field.values[1:]:
            comparisons.insert(0, (_JUMP_IF_EQUAL, len(comparisons), 0, value))
        code = [(field.load, 0, 0, field.offset), (_AND, 0, 0, field.mask), *comparisons, *code]
    return code


def _attach_filter(receiver: socket.socket, rules: Iterable[_Rule]) -> None:
    code: list[_Instruction] = [(_INDEX_BY_HEADER_LENGTH, 0, 0, _IP)]
    for verdict, fields in rules:
        code += _compiled(verdict, fields)
    program = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *one) for one in code))
    description = struct.pack("HP", len(code), ctypes.addressof(program))
    try:
        receiver.setsockopt(socket.SOL_SOCKET, _SO_ATTACH_FILTER, description)
    except OSError as error:
        raise NotOffered(
            f"the kernel refuses the filter that keeps the guest from the loopback interface ({error.strerror}): "
            "use --network tap"
        ) from None


def pass_only_gateway_udp(receiver: socket.socket, *, from_gateway: bool) -> None:
    """Drops every frame but those with a UDP header that come from the gateway, or go to it. Raises NotOffered."""
    fields = _ipv4_from(_GATEWAY) if from_gateway else _ipv4_to(_GATEWAY)
    fields += [_Field(_BYTE, _IP + 9, (socket.IPPROTO_UDP,)), _Field(_HALF, _IP + 6, (0,), 0x1FFF)]
    has_ports = _Field(_INDEXED_HALF, _IP + 2, (0,), 0)
    _attach_filter(receiver, [(_PASS, [*fields, has_ports]), (_DROP, [])])


def udp_reply_ports(machine: Machine, address: str) -> set[int]:
    """Returns the guest's forwarded UDP ports, if a node with this address has clients on its loopback interface."""
    if not (address.startswith("127.") or address == "0.0.0.0"):
        return set()
    return {one.guest_port for one in machine.request.network.forwards if one.protocol == "udp"}


@contextmanager
def filtered_link(machine: Machine, address: str) -> Iterator[tuple[int, ...]]:
    """The descriptors of the guest's end and of libslirp's, on a node with this address. Raises NotOffered.

    There are none for a tap, or for a sandbox that cannot open any connection.
    """
    request = machine.request
    if machine.tap_name or (request.sandbox and not request.sandbox.egress):
        yield ()
        return
    has_udp_replies = bool(udp_reply_ports(machine, address))
    guest_end, host_end = socket.socketpair(socket.AF_UNIX, socket.SOCK_DGRAM)
    with guest_end, host_end:
        _attach_filter(host_end, _rules(has_udp_replies))
        if has_udp_replies:
            # The hub floods each relayed reply, which must not return to the relay.
            _attach_filter(guest_end, [(_DROP, _ipv4_to(_GATEWAY)), (_PASS, [])])
        yield guest_end.fileno(), host_end.fileno()
