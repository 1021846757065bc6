"""Live migration between two daemons on real QEMU, as the node agents ask for it."""

import http.client
import itertools
import os
import signal
import socket
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace

import pytest

from tests.conftest import own_port
from tests.kairon.conftest import Pair
from tests.kairon.daemons import answers, count
from tests.kairon.transfers import begin, commit, end, send
from tests.support.waiting import poll


class Client(threading.Thread):
    """Asks without a pause, first one node, then the other, as soon as that one answers."""

    def __init__(self, pair: Pair) -> None:
        super().__init__(daemon=True)
        self._nodes = [pair.source.address, pair.target.address]
        self._port = pair.port
        self.seen: list[tuple[str, list[int]]] = []
        self._go_on = True

    def run(self) -> None:
        """Until `close`."""
        while self._go_on:
            for node in self._nodes:
                with suppress(OSError, http.client.HTTPException):
                    if found := count(node, self._port, 0.5):
                        self.seen.append((node, found))

    def close(self) -> list[list[int]]:
        """What it was told, in that order."""
        self._go_on = False
        self.join()
        return [found for _, found in self.seen]


def test_a_guest_moves_while_it_is_asked(pair: Pair) -> None:
    identity = pair.run()
    client = Client(pair)
    client.start()
    poll("it is asked", lambda: len(client.seen) > 2)
    state = send(pair, identity)
    assert state["phase"] == "completed", state
    commit(pair)
    poll("it answers there", lambda: client.seen[-1][0] == pair.target.address)
    told = client.close()
    assert all(a[0] < b[0] and a[1] <= b[1] and a[2] <= b[2] for a, b in itertools.pairwise(told)), told
    # Nobody but the migration may touch what is left here.
    assert "error" in pair.source.ask("POST", f"/vms/{identity}/resume", expected=409)
    pair.source.ask("DELETE", f"/vms/{identity}?session=kmm-1", expected=204)


@contextmanager
def interrupted(pair: Pair, port: int) -> Iterator[None]:
    """Packets keep the kernel of a guest busy that has this port, wherever it is, and wake none of its processes."""
    ends = threading.Event()

    def send_packets() -> None:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            while not ends.wait(0.002):
                for node in (pair.source, pair.target) * 10:
                    with suppress(OSError):  # of the node that does not have it
                        sender.sendto(bytes(200), (node.address, port))

    thread = threading.Thread(target=send_packets)
    thread.start()
    try:
        yield
    finally:
        ends.set()
        thread.join()


@pytest.mark.tier("nightly")
def test_what_a_kernel_writes_while_it_is_sent_arrives(pair: Pair) -> None:
    """It hardly may stand still, so its memory goes in many passes. Where a write is lost it crashes."""
    port = own_port()
    identity, way = pair.run({"host_port": port, "guest_port": 9, "protocol": "udp"}), pair
    before = answers(pair.source.address, pair.port)
    for _ in range(3):
        with interrupted(pair, port):  # on a busy host, the guest has no time for a request meanwhile
            state = end(way, begin(way, identity, maxDowntimeMs=2, bandwidthMbps=1600))
            assert state["phase"] == "completed", state
            commit(way)
            way.source.ask("DELETE", f"/vms/{identity}?session=kmm-1", expected=204)
        after = answers(way.target.address, way.port)
        assert after[0] > before[0] and after[1] > before[1], "it has booted"
        identity, before = way.target.machine()["id"], after
        way = replace(way, source=way.target, target=way.source)


def test_a_guest_moves_on_while_the_daemon_of_its_node_is_killed(pair: Pair) -> None:
    identity = pair.run()
    path = begin(pair, identity, bandwidthMbps=200)
    poll("it is on its way", lambda: pair.source.adapter("GET", path)["ramTransferred"] > 0)
    pair.source.kill()
    pair.source.start()
    assert end(pair, path)["phase"] == "completed"
    pair.target.kill()
    pair.target.start()
    commit(pair)
    assert answers(pair.target.address, pair.port)


def test_a_guest_whose_target_dies_before_the_commit_goes_on_where_it_was(pair: Pair) -> None:
    identity = pair.run()
    before = answers(pair.source.address, pair.port)
    path = begin(pair, identity)
    assert end(pair, path)["phase"] == "completed"
    os.kill(pair.target.machine()["pid"], signal.SIGKILL)
    pair.source.adapter("POST", f"{path}/abort")
    assert answers(pair.source.address, pair.port)[1] >= before[1]


def test_a_machine_with_another_memory_does_not_take_the_guest(pair: Pair) -> None:
    identity = pair.run()
    before = answers(pair.source.address, pair.port)
    path = begin(pair, identity, memory_mib=256)
    poll("it gives up", lambda: pair.target.adapter("GET", "/destination/kmm-1")["status"] == "failed")
    assert "mismatch" in pair.target.machine()["error"]
    pair.source.adapter("POST", f"{path}/abort")
    assert answers(pair.source.address, pair.port)[1] >= before[1]


def test_a_target_with_another_name_is_not_sent_anything(pair: Pair) -> None:
    identity = pair.run()
    before = answers(pair.source.address, pair.port)
    state = send(pair, identity, target="node-x")
    assert state["phase"] == "failed" and "node-x" in state["message"], state
    pair.source.adapter("POST", "/source/kmm-1/any/abort")
    assert answers(pair.source.address, pair.port)[0] > before[0]


def test_a_disk_that_the_target_does_not_see_is_copied_while_it_is_written(pair: Pair) -> None:
    """All of it, since its image is missing there. The memory goes over several connections meanwhile."""
    image = pair.folder / "images" / "empty.img"
    image.write_bytes(bytes(32 << 20))
    identity = pair.source.ask("POST", "/vms", pair.body(image="empty.img", volumes=[]), 201)["id"]
    poll("it writes", lambda: answers(pair.source.address, pair.port)[2] > 2)
    before = answers(pair.source.address, pair.port)
    image.unlink()  # the guest has it open
    assert end(pair, begin(pair, identity, multifdChannels=2))["phase"] == "completed"
    commit(pair)
    pair.source.ask("DELETE", f"/vms/{identity}?session=kmm-1", expected=204)
    after = answers(pair.target.address, pair.port)
    assert after[0] > before[0] and after[2] >= before[2]
    poll("it writes there", lambda: answers(pair.target.address, pair.port)[2] > after[2])


@pytest.mark.tier("nightly")
def test_a_paused_guest_moves_without_running(pair: Pair) -> None:
    """There and back again, so that it leaves both as one that was made there and as one that came."""
    identity = pair.run()
    before = answers(pair.source.address, pair.port)
    pair.source.ask("POST", f"/vms/{identity}/pause")
    for way in (pair, replace(pair, source=pair.target, target=pair.source)):
        assert send(way, identity)["phase"] == "completed"
        commit(way)
        way.source.ask("DELETE", f"/vms/{identity}?session=kmm-1", expected=204)
        identity = way.target.machine()["id"]
        assert way.target.machine()["status"] == "paused"
    pair.source.ask("POST", f"/vms/{identity}/resume")
    after = answers(pair.source.address, pair.port)
    assert after[0] > before[0] and after[1] >= before[1] and after[2] >= before[2]


def test_the_disk_of_a_machine_that_is_off_moves_without_the_guest_being_started(pair: Pair) -> None:
    (pair.folder / "images" / "off.img").write_bytes(bytes(32 << 20))
    identity = pair.source.ask("POST", "/vms", pair.body(image="off.img", volumes=[]), 201)["id"]
    poll("it writes", lambda: answers(pair.source.address, pair.port)[2] > 2)
    kept = answers(pair.source.address, pair.port)[2]
    pair.source.ask("POST", f"/vms/{identity}/stop")
    assert send(pair, identity)["phase"] == "completed"
    commit(pair)
    pair.source.ask("DELETE", f"/vms/{identity}?session=kmm-1", expected=204)
    machine = pair.target.machine()
    assert (machine["status"], machine["pid"]) == ("stopped", None)
    pair.target.ask("POST", f"/vms/{machine['id']}/start")
    assert answers(pair.target.address, pair.port)[2] >= kept
