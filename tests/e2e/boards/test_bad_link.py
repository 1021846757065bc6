"""A full Cardputer with a microSD card keeps its reserve when it boots on a bad link (docs/internals/memory.md).

The cluster runs in a network namespace, whose loopback device has the board's MTU and loses TCP segments.
"""

import os
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest

from kube32.contract import text
from tests.e2e.support.bad_link import cluster_on_a_small_link, losing
from tests.e2e.support.cardputer import provision
from tests.e2e.support.full_board import WIRING, FullBoard, has_never_been_short
from tests.e2e.support.large_modules import large

CUTS = int(os.environ.get("KUBE32_FULL_DEPLOYS", "8")) // 8


@pytest.fixture
def board(tmp_path, monkeypatch, control_plane_kind):
    with cluster_on_a_small_link(tmp_path, monkeypatch, control_plane_kind) as cluster:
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
