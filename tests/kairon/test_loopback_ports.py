"""Forwarded UDP ports and the sandbox proxy, on QEMU's real network stack. The test plays the guest's network card."""

import asyncio
import shutil
import socket
import struct
import subprocess
from contextlib import asynccontextmanager, closing
from ipaddress import ip_address

import pytest
from kube32_build.system_packages import MissingPackages

from kairon.runtime import records
from kairon.runtime.errors import VmmFault
from kairon.runtime.qemu import command, loopback, microvm, udp_replies
from kairon.runtime.qemu.host import PROGRAM, Host
from kairon.runtime.qemu.monitor import Monitor
from kairon.runtime.request import VmRequest, read
from tests.conftest import own_port
from tests.patience import PATIENCE_S

pytestmark = pytest.mark.tier("slow")

MAC = bytes.fromhex("525400123456")
GUEST, GATEWAY = (ip_address(one).packed for one in ("10.0.2.15", "10.0.2.2"))
FORWARDED = 5353


def datagram(source_port, port, payload, source=GUEST, to=GATEWAY):
    header = struct.pack("!BBHIBBH4s4s", 0x45, 0, 28 + len(payload), 0, 64, socket.IPPROTO_UDP, 0, source, to)
    checksum = -sum(struct.unpack("!10H", header)) % 0xFFFF
    header = header[:10] + struct.pack("!H", checksum) + header[12:]
    udp = struct.pack("!4H", source_port, port, 8 + len(payload), 0)
    return b"\xff" * 6 + MAC + b"\x08\x00" + header + udp + payload


async def receive(receiver):
    async with asyncio.timeout(PATIENCE_S):
        return await asyncio.get_running_loop().sock_recv(receiver, 1 << 16)


def has_data(receiver):
    try:
        return bool(receiver.recv(1, socket.MSG_PEEK))
    except BlockingIOError:
        return False


@asynccontextmanager
async def network(folder, backends, descriptors=()):
    """Yields the card on hub 1, whose address libslirp has learnt, and the monitor."""
    if shutil.which(PROGRAM) is None:
        raise MissingPackages(["qemu-system-x86"])
    card, card_end = socket.socketpair(socket.AF_UNIX, socket.SOCK_DGRAM)
    card.setblocking(False)
    listener = socket.create_server(str(folder / "qmp"), family=socket.AF_UNIX)
    words = [PROGRAM, "-M", "none", "-nodefaults", "-display", "none", "-mon", "chardev=qmp,mode=control"]
    words += ["-chardev", f"socket,id=qmp,fd={listener.fileno()},server=on,wait=off"]
    for backend in (*backends, f"socket,id=card,fd={card_end.fileno()}", "hubport,id=c,hubid=1,netdev=card"):
        words += ["-netdev", backend]
    monitor, inherited = Monitor("test", lambda event, data: None), (card_end.fileno(), listener.fileno())
    with card, card_end, listener, subprocess.Popen(words, pass_fds=(*descriptors, *inherited)) as qemu:  # noqa: ASYNC220
        try:
            await monitor.connect(folder / "qmp", PATIENCE_S)
            arp = bytes.fromhex("0806 0001 0800 0604 0001") + MAC + GUEST + bytes(6) + GATEWAY
            card.send(b"\xff" * 6 + MAC + arp)
            await receive(card)
            yield card, monitor
        finally:
            await monitor.close()
            qemu.kill()


def udp_socket():
    found = socket.socket(type=socket.SOCK_DGRAM)
    found.bind(("127.0.0.1", 0))
    found.setblocking(False)
    return found


async def test_a_forwarded_udp_port_reaches_its_client_and_no_other_local_port(tmp_path_factory):
    folder, port = tmp_path_factory.mktemp("u"), own_port()
    forwards = [{"host_port": port, "guest_port": FORWARDED, "protocol": "udp"}]
    request = read(VmRequest, {"name": "web", "kernel": "vmlinuz", "network": {"forwards": forwards}})
    machine = records.new(request, "qemu")
    with udp_socket() as client, udp_socket() as other, loopback.filtered_link(machine, "127.0.0.1") as link:
        backends = command._network_backends(machine, folder, Host(), link)
        async with network(folder, backends, link) as (card, _):
            for _ in ("first runtime", "restarted runtime"):
                relay = asyncio.create_task(udp_replies.relay(folder, {FORWARDED}))
                await asyncio.sleep(0)
                client.sendto(b"request", ("127.0.0.1", port))
                assert b"request" in await receive(card)
                card.send(datagram(other.getsockname()[1], FORWARDED, b"forged", GATEWAY, GUEST))
                card.send(datagram(FORWARDED, other.getsockname()[1], b"stray"))
                for number in range(50):
                    card.send(datagram(FORWARDED, client.getsockname()[1], b"reply %d" % number))
                    assert await receive(client) == b"reply %d" % number
                assert not has_data(other) and not has_data(client) and not has_data(card)
                relay.cancel()
                await asyncio.wait([relay])


SANDBOX = ("user,id=net0,restrict=on", "hubport,id=n,hubid=1,netdev=net0")


async def assert_the_proxy_connects(card, monitor):
    _, writer = await microvm.connect(monitor, 80)
    with closing(writer):
        expected = struct.pack("!HH", writer.get_extra_info("sockname")[1], 80)
        while (await receive(card))[34:38] != expected:
            pass


@pytest.mark.parametrize("recovers", [False, pytest.param(True, marks=pytest.mark.tier("nightly"))])
@pytest.mark.timeout(600)
async def test_another_process_does_not_reach_a_sandbox_through_the_proxys_port(
    tmp_path_factory, monkeypatch, recovers
):
    """The recovery takes 75 s, in which nothing computes."""
    loop, cleaning = asyncio.get_running_loop(), asyncio.Event()
    connect, clean_up = loop.sock_connect, microvm.close_forwards

    async def after_an_intruder(own, address):
        intruder.connect(address)
        await connect(own, address)

    async def noted_clean_up(monitor):
        cleaning.set()
        await clean_up(monitor)

    async with network(tmp_path_factory.mktemp("p"), SANDBOX) as (card, monitor):
        with socket.socket() as intruder:
            with monkeypatch.context() as patched:
                patched.setattr(loop, "sock_connect", after_an_intruder)
                patched.setattr(microvm, "close_forwards", noted_clean_up)
                attempt = asyncio.create_task(microvm.connect(monitor, 80))
                await asyncio.wait_for(cleaning.wait(), PATIENCE_S)
            await monitor.ask("query-status")
            assert not attempt.done() and not has_data(card)
            if not recovers:
                attempt.cancel()
                await asyncio.wait([attempt])
                return
            with pytest.raises(VmmFault, match="another process"):
                await attempt
            assert intruder.recv(1) == b""
        await assert_the_proxy_connects(card, monitor)


async def test_the_proxy_connects_repeatedly_and_leaves_no_listener(tmp_path_factory):
    async with network(tmp_path_factory.mktemp("p"), SANDBOX) as (card, monitor):
        for _ in range(3):
            await assert_the_proxy_connects(card, monitor)
        assert not await microvm._proxy_sockets(monitor, "HOST_FORWARD")
