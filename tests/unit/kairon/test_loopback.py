"""The filter between a guest and libslirp, with the kernel's own BPF. No frame leaves the pair of sockets."""

import os
import select
import struct
from ipaddress import ip_address

import pytest

from kairon.runtime.qemu import loopback, udp_replies
from kairon.runtime.records import new
from kairon.runtime.request import VmRequest, read

ICMP, TCP, UDP, ICMPV6 = 1, 6, 17, 58
SYN, RST, ACK = 0x02, 0x04, 0x10
MORE_FRAGMENTS, DO_NOT_FRAGMENT = 0x2000, 0x4000
FORWARDED = 5353


def frame(to, protocol, *, port=8080, source=40000, flags=SYN, fragment=DO_NOT_FRAGMENT, options=b""):
    address = ip_address(to)
    segment = struct.pack("!HH9xB6x", source, port, flags)
    if address.version == 6:
        return bytes(12) + struct.pack("!HB5xB17x", 0x86DD, 0x60, protocol) + address.packed + segment
    header = struct.pack("!HB5xHxB6x", 0x0800, 0x45 + len(options) // 4, fragment, protocol)
    return bytes(12) + header + address.packed + options + segment


def passes(data, node="127.0.0.1", udp_ports=(FORWARDED,)):
    forwards = [{"host_port": port, "guest_port": port, "protocol": "udp"} for port in udp_ports]
    request = read(VmRequest, {"name": "web", "kernel": "vmlinuz", "network": {"forwards": forwards}})
    with loopback.filtered_link(new(request, "qemu"), node) as (guest_end, host_end):
        os.write(guest_end, data)
        return bool(select.select([host_end], [], [], 0)[0]) and os.read(host_end, 1000) == data


@pytest.mark.parametrize("protocol", [TCP, UDP])
def test_only_addresses_that_lead_to_the_loopback_interface_are_dropped(protocol):
    local = ["10.0.2.2", "127.0.0.1", "127.32.4.5", "0.0.0.0", "255.255.255.255"]
    local += ["::1", "::", "::ffff:127.0.0.1", "fec0::2", "fec0::7:3", "ff02::1"]
    others = ["10.0.2.3", "192.0.2.7", "128.0.0.1", "fec0::3", "2001:db8::1", "ff02::1:2"]
    assert [address for address in local + others if passes(frame(address, protocol))] == others


def test_the_guest_can_configure_its_network():
    assert passes(bytes(12) + b"\x08\x06" + bytes(28))  # ARP
    assert passes(frame("255.255.255.255", UDP, port=67)) and passes(frame("10.0.2.2", UDP, port=67))
    assert passes(frame("10.0.2.2", ICMP)) and passes(frame("fec0::2", ICMPV6))


def test_forwarded_tcp_connections_are_answered():
    assert all(passes(frame("10.0.2.2", TCP, flags=flags)) for flags in (SYN | ACK, ACK, RST))


def test_options_and_fragments_hide_no_connection():
    assert not passes(frame("10.0.2.2", TCP, options=bytes([ACK]) * 40))
    for fragment in (MORE_FRAGMENTS, 1):
        assert not passes(frame("10.0.2.2", TCP, flags=ACK, fragment=fragment))
    assert not passes(frame("10.0.2.2", UDP, port=67, fragment=MORE_FRAGMENTS))


def test_no_udp_header_for_the_loopback_interface_passes_the_filter():
    assert not passes(frame("10.0.2.2", UDP, source=FORWARDED, port=40000))
    assert not passes(frame("10.0.2.2", UDP, source=FORWARDED, port=40000, fragment=MORE_FRAGMENTS))
    rest = frame("10.0.2.2", UDP, fragment=185)
    assert passes(rest) and not passes(rest, node="192.0.2.7") and not passes(rest, udp_ports=())


def test_a_guest_cannot_forge_the_request_of_a_client():
    request = frame("10.0.2.15", UDP, source=40000, port=FORWARDED)
    assert passes(request) and not passes(request[:26] + ip_address("10.0.2.2").packed + request[30:])


def test_a_forwarded_udp_port_may_reply_only_to_its_recent_clients():
    def may_reply(source, port):
        return clients.expect(frame("10.0.2.2", UDP, source=source, port=port, options=bytes(4)))

    now = 0
    clients = udp_replies.Clients({FORWARDED, 53}, lambda: now)
    clients.note(frame("10.0.2.15", UDP, source=40000, port=FORWARDED))
    clients.note(frame("10.0.2.15", UDP, source=40000, port=7))
    now = udp_replies.CLIENT_TIMEOUT_S
    assert may_reply(FORWARDED, 40000)
    assert not any((may_reply(FORWARDED, 40001), may_reply(53, 40000), may_reply(7, 40000)))
    now += 1
    assert not may_reply(FORWARDED, 40000)
