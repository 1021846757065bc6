"""A Cardputer that has joined before. Each TLS handshake pauses a chip's pods, so it makes few of them."""

import shutil
import time
from contextlib import closing

import pytest
import wasmtime

from tests.e2e.support.cardputer import boot, cardputer, facts, provision
from tests.e2e.support.clocks import make_clocks
from tests.e2e.support.credentials import Issuer
from tests.e2e.support.relay import RecordingRelay
from tests.wat import serves

TELLS_TIME = f"""(module (import "env" "k32_unix_time_ms" (func $now (result i64))) {serves(room=0x1000)}
  (func (export "k32_handle") (param i32 i32)
    (i64.store (i32.const 0) (call $now))
    (call $status (i32.const 200))
    (drop (call $write (i32.const 0) (i32.const 8)))))"""
CLIENT_HELLO = 1


def handshakes(relay):
    return sum(stream[:1] == b"\x16" and stream[5] == CLIENT_HELLO for stream in relay.streams)


@pytest.mark.both_control_planes
def test_a_boot_without_a_clock_takes_at_most_three_handshakes(own_cluster, tmp_path):
    api = Issuer(own_cluster, "--enable-flash")
    api.push("time", bytes(wasmtime.wat2wasm(TELLS_TIME)))
    clocks = make_clocks(tmp_path, "board", bits=32)
    with closing(RecordingRelay(("127.0.0.1", 0), ("127.0.0.1", own_cluster.access[1]))) as relay:
        provision(own_cluster, "board", api=f"https://127.0.0.1:{relay.port}")
        assert boot(own_cluster, "board", keeps=True).stop() == 0
        before = handshakes(relay)
        clocks.unset()
        with clocks.used():
            boot(own_cluster, "board", keeps=True)
        api.pod_of("time", "time", "board", memory="8Ki")
        api.ready("time")
        assert abs(int.from_bytes(api.ask("time"), "little") / 1000 - time.time()) < 600
        # The watch, and two connections for requests.
        assert 2 <= handshakes(relay) - before <= 3


def test_a_stored_ca_does_not_hide_that_another_cluster_has_the_address(own_cluster):
    api = Issuer(own_cluster)
    provision(own_cluster, "board")
    assert boot(own_cluster, "board", keeps=True).stop() == 0
    own_cluster.processes["control"].stop()
    shutil.rmtree(own_cluster.folder / "control")
    api.boot()
    console = str(own_cluster.folder / "board.tty")
    board = own_cluster.start(
        "board", "--worker", "--console", console, wait=False, keeps=True, program=cardputer()
    )
    own_cluster.until("a retry", lambda: "retrying" in board.log)
    assert facts(own_cluster, "board", "STATUS")["reason"] == "wrong-cluster"
