"""The runtime's rules, with real packets. The VM is simulated: the test opens its tap and writes the frames."""

import asyncio
import fcntl
import io
import os
import socket
import struct
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from kairon.node.runtime import Runtime, RuntimeFault
from kairon.runtime.fake import Fake
from kairon.runtime.main import Daemon
from kairon.runtime.network import taps, tools
from kairon.runtime.network.uplink import Uplink
from tests.kairon.network.namespaces import SUBNET, ip, namespace, output
from tests.support.waiting import poll

GUEST, NEAR, FAR = "192.0.2.200", "192.0.2.1", "198.51.100.1"
TUNSETIFF, TAP_WITHOUT_HEADER = 0x400454CA, 0x1002


class Host:
    """A runtime with one machine, on a node that has the addresses NEAR and FAR."""

    async def start(self, root):
        self.daemon = Daemon(root, Fake(), uplink=Uplink.parse("eth0", SUBNET, []))
        await self.daemon.start()
        self.runtime = Runtime(f"http://127.0.0.1:{self.daemon.port}", root / "token")

    async def stop(self):
        await self.runtime.close()
        await self.daemon.stop()

    async def create(self, name, address=GUEST):
        network = {"mode": "tap", "tap": {"address": address}}
        return await self.runtime.create({"name": name, "kernel": "k", "network": network})

    async def apply(self, *policies):
        await self.runtime.post(
            self.vm, "network/policy", {"policies": [{"name": "p", **p} for p in policies]}
        )

    async def drops(self):
        rows = (await self.runtime.get(self.vm, "network/drop-reasons"))["items"]
        return {"audit " * row["audit"] + row["reason"]: row for row in rows}

    def send(self, address, port, source=GUEST, data=b"x", source_port=4000):
        """Sends a UDP datagram from the guest."""
        ends = socket.inet_aton(source) + socket.inet_aton(address)
        header = struct.pack("!BxH4xBB", 0x45, 28 + len(data), 64, socket.IPPROTO_UDP)
        checksum = -int.from_bytes(header + ends) % 0xFFFF
        udp = struct.pack("!HHH2x", source_port, port, 8 + len(data)) + data
        ethernet = bytes.fromhex(taps._GATEWAY_MAC.replace(":", "") + "525400000001 0800")
        self.tap.write(ethernet + header + checksum.to_bytes(2) + ends + udp)

    def delivers(self, address, port, source=GUEST):
        """The kernel processes a frame within the write, so there is nothing to wait for."""
        with listener(address, port) as peer:
            self.send(address, port, source)
            try:
                return peer.recv(9, socket.MSG_DONTWAIT) == b"x"
            except BlockingIOError:
                return False


def listener(address, port):
    peer = socket.socket(type=socket.SOCK_DGRAM)
    peer.bind((address, port))
    return peer


async def published(expected):
    def check():
        return (
            (GUEST in output("ip", "route"))
            == (GUEST in output("ip", "neighbour", "show", "proxy"))
            == expected
        )

    await asyncio.to_thread(poll, f"published is {expected}", check)


@pytest.fixture
async def host(tmp_path_factory, monkeypatch):
    # A thread stays in the namespace in which it started.
    with namespace(), ThreadPoolExecutor() as pool:
        monkeypatch.setattr(tools, "_PRIVILEGED", pool)
        ip("link add eth0 up type bridge", f"address add {NEAR}/24 dev eth0", f"address add {FAR} dev lo")
        host = Host()
        await host.start(tmp_path_factory.mktemp("n"))
        try:
            host.vm = await host.create("m")
            with io.FileIO("/dev/net/tun", "r+") as host.tap:
                fcntl.ioctl(
                    host.tap, TUNSETIFF, struct.pack("16sH22x", host.vm.tap_name.encode(), TAP_WITHOUT_HEADER)
                )
                await published(True)
                yield host
        finally:
            await host.stop()


LAN, DNS = (
    {"allow_cidrs": ["192.0.2.0/24", "192.0.2.1/25"]},
    {"allow_ports": ["udp/53", "udp/50-60", "udp/55-70", "tcp/99"]},
)
PROBES = [(NEAR, 53), (NEAR, 99), (FAR, 53), (FAR, 99)]


@pytest.mark.parametrize(
    ("policies", "delivered", "reasons"),
    [
        ([], "1111", {}),
        ([{"allow_icmp": True}], "0000", {"destination-not-allowed": 4}),
        ([LAN | DNS], "1000", {"port-not-allowed": 1, "destination-not-allowed": 2}),
        ([LAN, DNS], "1110", {"port-not-allowed": 1}),
        (
            [DNS, {"default_allow": True, "deny_cidrs": [FAR]}],
            "1000",
            {"port-not-allowed": 1, "denied-cidr": 2},
        ),
        ([LAN, {"deny_cidrs": ["0.0.0.0/0"]}], "0000", {"denied-cidr": 4}),
        ([LAN | {"audit": True}], "1111", {"audit destination-not-allowed": 2}),
        ([LAN, DNS | {"audit": True}], "1100", {"destination-not-allowed": 2}),
    ],
)
async def test_policies_decide_what_is_delivered(host, policies, delivered, reasons):
    assert all(host.delivers(*probe) for probe in PROBES)  # so they also apply to existing flows
    await host.apply(*policies)
    assert "".join(str(int(host.delivers(*probe))) for probe in PROBES) == delivered
    assert {reason: row["packets"] for reason, row in (await host.drops()).items()} == reasons


async def test_invalid_addresses_are_dropped_without_a_policy(host):
    assert not host.delivers(NEAR, 53, source="192.0.2.201")
    assert not host.delivers("127.0.0.1", 53)
    recent = (await host.drops())["invalid-address"]["recent"]
    assert {"peer": NEAR, "protocol": "udp", "port": 53, "packets": 1} in recent
    stats = await host.runtime.get(host.vm, "network/stats")
    assert stats["egress"]["packets"] == stats["dropped"]["packets"] == 2
    assert not output("ip", "-6", "address", "show", host.vm.tap_name)


async def test_dhcp_passes_any_policy_and_counts_no_drop(host):
    await host.apply({"deny_cidrs": ["0.0.0.0/0"]})
    discover = b"\1\1\6".ljust(236, b"\0") + bytes([99, 130, 83, 99, 53, 1, 1, 255])
    host.send("255.255.255.255", 67, "0.0.0.0", discover, 68)
    os.set_blocking(host.tap.fileno(), False)
    offer = await asyncio.to_thread(poll, "an offer", lambda: host.tap.read(1500))
    assert socket.inet_ntoa(offer[58:62]) == GUEST
    assert not await host.drops()


async def test_a_full_list_of_recent_peers_does_not_let_packets_through(host):
    await host.apply({})
    assert not any(host.delivers(NEAR, port) for port in range(1000, 1300))
    row = (await host.drops())["destination-not-allowed"]
    assert (row["packets"], len(row["recent"])) == (300, 256)


@pytest.mark.parametrize("limit", ["max_egress_pps", "max_egress_mbps"])
async def test_rate_limits(host, limit):
    await host.apply({"default_allow": True, limit: 1}, {"default_allow": True, limit: 100_000})
    assert host.delivers(NEAR, 53)
    for _ in range(5000):
        host.send(NEAR, 53, data=bytes(1400))
    assert (await host.drops()).keys() == {"rate-limit"}


async def test_quiesce_keeps_connections_and_defers_new_ones(host):
    await asyncio.to_thread(Path("/proc/sys/net/netfilter/nf_conntrack_udp_timeout").write_text, "3600")

    def connect(port):
        with listener(NEAR, port) as peer:
            peer.sendto(b"x", (GUEST, 4000))
        return host.delivers(NEAR, port)

    await host.runtime.post(host.vm, "network/migration/quiesce")
    assert connect(1)  # without a policy, no reply depends on connection tracking
    await host.apply({})
    assert connect(1)
    with pytest.raises(PermissionError):
        connect(2)
    exported = await host.runtime.get(host.vm, "network/migration/export")
    await host.runtime.post(host.vm, "network/migration/resume")
    assert connect(2)
    await host.runtime.post(host.vm, "network/migration/restore", exported)
    assert host.delivers(NEAR, 1) and not host.delivers(NEAR, 2)


async def test_text_never_becomes_a_rule(host):
    text = '1 } accept; }; }\nflush ruleset\n"'
    await host.apply({"name": text})
    for bad in (
        {"allow_cidrs": [f"10.0.0.0/{text}"]},
        {"deny_cidrs": [text]},
        {"allow_ports": [f"tcp/{text}"]},
        {"max_egress_pps": text},
    ):
        with pytest.raises(RuntimeFault, match=f"policies.0.{next(iter(bad))}"):
            await host.apply(bad)
    for address, cause in ((text, "tap.address"), (NEAR, "not a guest address"), (GUEST, "another machine")):
        with pytest.raises(RuntimeFault, match=cause):
            await host.create("other", address)
    assert "flush" not in output("nft", "list", "ruleset") and not host.delivers(NEAR, 53)
    assert (await host.runtime.get(host.vm, "network/effective"))["policies"][0]["name"] == text
    await published(True)


async def test_rules_return_after_a_flush_without_waiting_for_the_next_check(host, monkeypatch):
    await host.apply(LAN)
    await host.stop()
    monkeypatch.setattr(taps, "_REPAIR_S", 1e6)
    await host.start(host.daemon.root)
    output("nft", "flush", "ruleset")
    await asyncio.to_thread(poll, "the rules are back", lambda: not host.delivers(FAR, 53))


async def test_rules_outlive_the_runtime_and_a_firewall_reload_but_not_the_machine(host, monkeypatch):
    await host.apply(LAN)
    await host.stop()
    assert host.delivers(NEAR, 53) and not host.delivers(FAR, 53)
    monkeypatch.setattr(taps, "_REPAIR_S", 0.1)
    await host.start(host.daemon.root)
    assert (await host.drops())["destination-not-allowed"]["packets"] == 1
    output("nft", "delete", "table", "inet", host.vm.tap_name)
    ip("link set eth0 down", "link set eth0 up")
    await asyncio.to_thread(poll, "the rules are back", lambda: not host.delivers(FAR, 53))
    await published(True)
    for verb, runs in (("pause", False), ("resume", True), ("stop", False), ("start", True)):
        await host.runtime.power(host.vm, verb)
        await published(runs)
    await host.runtime.delete(host.vm)
    await published(False)
    assert "kairon" not in output("ip", "link") + output("nft", "list", "ruleset")


def test_only_the_network_tools_inherit_the_capability():
    program = """
import asyncio, subprocess
from kairon.runtime.network import tools
show = ("grep", "CapAmb", "/proc/self/status")
tools.drop_ambient_capabilities()
print(asyncio.run(tools.run(*show)), subprocess.check_output(show, text=True))
"""
    flags = [f"--{kind}-caps=+net_admin,+net_raw" for kind in ("inh", "ambient")]
    with namespace():
        masks = output("setpriv", *flags, sys.executable, "-c", program).split()[1::2]
    assert [int(mask, 16) for mask in masks] == [1 << 12, 0]
