"""A full Cardputer with a microSD card keeps its reserve when it boots on a bad link (docs/internals/memory.md).

The cluster runs in a network namespace, whose loopback device has the board's MTU and loses TCP segments.
"""

import os
import random
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager

import pytest
from kube32_build.tcp import SMALL_MTU

from kube32.contract import text
from tests import warm
from tests.conftest import SimCluster
from tests.e2e.support.cardputer import cardputer, provision
from tests.e2e.support.full_board import WIRING, FullBoard, has_never_been_short
from tests.e2e.support.large_modules import large
from tests.kairon.network.namespaces import ip, namespace

CUTS = int(os.environ.get("KUBE32_FULL_DEPLOYS", "8")) // 8
CARD_BYTES = 8192


@contextmanager
def losing(percent):
    """Drops an irregular but fixed set of each hundred segments."""
    lost = ", ".join(str(number) for number in random.Random(1).sample(range(100), percent))
    rule = f"meta l4proto tcp numgen inc mod 100 {{ {lost} }} drop"
    subprocess.run(
        ["nft", f"table ip loss {{ chain input {{ type filter hook input priority 0; {rule}; }}; }}"],
        check=True,
    )
    try:
        yield
    finally:
        subprocess.run(["nft", "delete table ip loss"], check=True)


@pytest.fixture
def board(tmp_path, monkeypatch, control_plane_kind):
    cardputer()
    monkeypatch.setattr(warm, "MAINS", {})  # its server is outside the namespace
    monkeypatch.setenv("KUBE32_CARD_HEAP_BYTES", str(CARD_BYTES))
    with namespace(), closing(SimCluster(tmp_path, control_plane_kind=control_plane_kind)) as cluster:
        ip(f"link set lo mtu {SMALL_MTU} gso_max_segs 1")
        ip("route change local 127.0.0.1 dev lo table local proto kernel scope host rto_min 600ms")  # as lwIP
        cluster.control_plane()
        found = FullBoard(cluster)
        provision(cluster, found.name)
        found.boot()
        found.deploy("app", large(20_000), "64Ki")
        for driver in WIRING:
            found.add_device(driver)
        found.toggle_relay()
        monkeypatch.setenv("KUBE32_CPU_SLOWDOWN", "20")
        yield found


def cut_power_with_a_late_router(board):
    board.process.stop(signal.SIGKILL)
    board.counts["app"] = 0
    log = board.process.folder / "log.txt"
    log.write_text("")
    with ThreadPoolExecutor() as background:
        with losing(100):
            booted = background.submit(board.boot)
            board.cluster.until(
                "the pods start offline",
                lambda: text.statuses.resumed_offline(node=board.name) in log.read_text(),
            )
        booted.result()
    board.check()


def has_recovered(board):
    for driver in WIRING:
        board.desk.has_health(driver, "Healthy")
    print(board.heap())
    has_never_been_short(board)


@pytest.mark.both_control_planes
def test_a_full_board_keeps_its_reserve_with_packet_loss_and_with_a_late_router(board):
    for _ in range(max(1, CUTS)):
        with losing(10):
            board.restart(signal.SIGKILL)
        has_recovered(board)
        cut_power_with_a_late_router(board)
        has_recovered(board)
