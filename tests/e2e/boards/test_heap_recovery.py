"""A worker that can no longer allocate a connection, long after its boot (firmware/node/heap_recovery.cpp)."""

import time
from contextlib import closing
from pathlib import Path

import pytest

from tests.conftest import SimCluster, node_program, own_port
from tests.e2e.support.cardputer import provision
from tests.e2e.support.clocks import compile_preload, make_clocks
from tests.e2e.support.flash_board import Board
from tests.e2e.support.large_modules import large

pytestmark = pytest.mark.tier("slow")

COUNTER = large(1000)
RESTART = "no memory for a connection to the control plane: saving the pods and restarting"
STEP_S = 10


def test_it_restarts_with_its_pods_but_not_while_its_control_plane_is_only_absent(tmp_path, monkeypatch):
    clocks, fault = make_clocks(tmp_path, "board"), tmp_path / "no-sockets"
    compile_preload(Path(__file__).with_name("no_sockets.c"), tmp_path / "no_sockets.so")
    control = ("control", "--listen", f"127.0.0.1:{own_port()}")
    program = node_program()
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster:
        control_plane = cluster.start(*control, keeps=True)
        provision(cluster, "board")
        with clocks.used(), monkeypatch.context() as patch:
            patch.setenv("LD_PRELOAD", f"{clocks.library}:{tmp_path / 'no_sockets.so'}")
            patch.setenv("KUBE32_TEST_NO_SOCKETS", str(fault))
            options = ("--worker", "--console", str(tmp_path / "board.tty"))
            worker = cluster.start("board", *options, program=program, keeps=True)
        board = Board(cluster, "board")
        board.run("counter", COUNTER)

        def has_restarted():
            clocks.advance(STEP_S)
            time.sleep(0.3)
            return RESTART in worker.log

        control_plane.stop()
        clocks.advance(4 * 3600)
        assert not any(has_restarted() for _ in range(300 // STEP_S))

        fault.touch()
        began_s = clocks.monotonic_ahead_s
        cluster.until("the worker restarts", has_restarted)
        assert clocks.monotonic_ahead_s - began_s >= 150
        cluster.until("it has booted again", lambda: not fault.exists())
        cluster.start(*control, keeps=True)
        board.serves("counter", COUNTER, 2)
