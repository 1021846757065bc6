"""Each bench of `make bench` works, and has the figures that docs/internals/performance.md speaks of."""

import os
import shutil
from contextlib import suppress
from itertools import product
from pathlib import Path

import pytest
from kube32_build.rigs.kubernetes import program
from kube32_build.system_packages import MissingPackages

from bench import cost
from tests.bench.shortened import FIGURES, outcome, run
from tests.e2e.support.cardputer import cardputer
from tests.unit.build.sized_program import built  # noqa: F401


def names(*parts: tuple[str, ...]) -> list[str]:
    """Every combination, one word of each part."""
    return [" ".join(words) for words in product(*parts)]


def test_snapshot() -> None:
    found = outcome("snapshot")
    found.has(*names(("capture", "restore", "new instance"), ("64 KiB", "1 MiB", "16 MiB")))
    coding = ("SHA-256", "K32S write", "K32S read and check", "K32S read into memory")
    found.has(*names(coding, ("1 MiB", "16 MiB")))
    found.has("call of an empty export", "host call k32_time_ms", "k32_handle of examples/echo")


@pytest.mark.tier("nightly")
def test_python() -> None:
    outcome("python").has_or_skips(
        "valgrind", "calls", "edge whose handler counts", "geomean, other programs", "size of the runtime"
    )


@pytest.mark.tier("nightly")
def test_move() -> None:
    chart = FIGURES / "move.svg"
    chart.unlink(missing_ok=True)
    whats = ("freeze to Running", "frozen for a snapshot", "Checkpoint created to Completed")
    outcome("move").has(*names(whats, ("64 KiB,", "1 MiB,", "8 MiB,"), ("median", "p90", "max")))
    assert "frozen for a snapshot" in chart.read_text()


@pytest.mark.tier("nightly")
def test_api() -> None:
    found = outcome("api")
    found.has("start to serving, empty directory", "start to a Ready node")
    found.has(
        "GET of a ConfigMap", "GET to empty handler, 1 connection", "GET to empty handler, 16 connections"
    )
    found.has("GET, 16 connections, to a handler that answers as many bytes")
    found.has("LIST of", "LIST to a handler that answers as many bytes", "POST to its watch event")
    found.has("POST of ConfigMaps of 1 KB, 1 writer", "POST of ConfigMaps of 1 KB, 16 writers")
    if Path("/proc").exists():
        found.has("resident memory, idle", "resident memory, 20 pods stored")


@pytest.mark.tier("nightly")
def test_requests() -> None:
    found = outcome("requests")
    sides = ("examples/echo", "1 MiB streamed")
    found.has(*names(sides, ("to aiohttp,",), ("1 connection", "16 connections")))
    found.has("k32_http_call between two pods of a node", "k32_http_call between pods of two nodes")


@pytest.mark.tier("nightly")
def test_viewers() -> None:
    sides = ("kube32-sim", "k32node")
    outcome("viewers").has(*names(("reading to viewer,",), ("1 connected,", "8 connected,"), sides))


@pytest.fixture(scope="module")
def journal():
    folders = os.get_exec_path()
    with suppress(MissingPackages):  # then only the comparison with etcd is skipped
        folders.append(str(Path(program("etcd")).parent))
    return outcome("journal", PATH=os.pathsep.join(folders))


@pytest.mark.tier("nightly")
def test_journal(journal) -> None:
    found = journal
    found.has("store, 1 writer", "store, threads, 32 writers", "store, tasks, 32 writers")
    found.has("HTTP, 1 writer", "HTTP, 32 writers", "HTTP, not durable, 32 writers")
    found.has("recovery of a full 4 MiB journal")
    found.has("bytes programmed for each accepted", "most worn sector to the mean")
    found.has_or_skips("SQLite", "store to sqlite, 1 writer", "store to sqlite, 32 writers each")


@pytest.mark.tier("nightly")
def test_journal_against_etcd(journal):
    journal.has_or_skips("etcd", "store to etcd, 32 writers", "HTTP to etcd, 32 writers")


@pytest.mark.tier("nightly")
def test_scale() -> None:
    found = outcome("scale")
    found.has("pods let through and bound", "pods started", "POST of a pod to its Ready")
    found.has("Deployment to its endpoints", "rolling update")


@pytest.mark.tier("nightly")
def test_start() -> None:
    found = outcome("start")
    found.has(
        "kube32-sim up", "until a pod that was deployed then answers", "processor time", "resident memory"
    )


@pytest.mark.tier("nightly")
def test_board() -> None:
    found = outcome("board")
    sides = ("k32node", "kube32-sim")
    found.has(*names(("start to Ready,", "resident memory with 3 pods,", "requests to a pod,"), sides))
    found.has("freeze to Running, to the board", "freeze to Running, to the simulator")
    found.has(*names(("requests through its NodePort,", "resident memory after the load,"), sides))
    found.has("NodePort rate, k32node / kube32-sim", "downtime, to k32node / to kube32-sim")


@pytest.mark.tier("nightly")
def test_mqtt() -> None:
    outcome("mqtt").has(*names(("button to broker,", "command to pin,"), ("kube32-sim", "k32node")))


@pytest.mark.tier("nightly")
def test_rules():
    cardputer()
    outcome("rules").has("32 rules, of the pod budget", "edit in effect", zero="outputs and timers disturbed")


@pytest.mark.tier("nightly")
def test_virtual_time():
    cardputer()
    figures = outcome("virtual-time").document["results"]  # short runs differ by less than their noise
    assert [figure["what"] for figure in figures] == [
        "thermostat, a day on k32node",
        "thermostat, a day with a devkit's heap",
        "thermostat, an hour on the simulator",
    ]


@pytest.mark.tier("nightly")
def test_idle():
    figures = outcome("idle").document["results"]
    assert [figure["what"] for figure in figures] == ["simulator", "k32node"]


@pytest.mark.tier("nightly")
def test_page():
    outcome("page").has_or_skips(
        "valgrind", "size of the first load", "instructions of a refresh", "setpoint to pin"
    )


@pytest.mark.tier("nightly")
def test_alone() -> None:
    outcome("alone").has(*names(("button to relay,",), ("kube32-sim", "k32node")))


@pytest.mark.tier("nightly")
def test_hardware() -> None:
    outcome("hardware").has("key to pixel, kube32-sim", "key to pixel, k32node", "edge to handler, k32node")


@pytest.mark.tier("nightly")
def test_link() -> None:
    cardputer()
    outcome("link").has("downtime, TLS / plaintext", "whole migration, TLS / plaintext")


@pytest.mark.tier("nightly")
def test_dev() -> None:
    outcome("dev").has("save to pixel, median")


@pytest.mark.tier("nightly")
def test_control_plane() -> None:
    found = outcome("control-plane")
    rates, costs = ("GET, 1 connection,", "durable PUT, 1 writer,"), ("start time,", "resident memory,")
    found.has(*names((*rates, *costs), ("k32node", "kube32-sim")))
    ratios = [*names(rates, ("k32node / kube-apiserver",)), *names(costs, ("kube-apiserver / k32node",))]
    found.has_or_skips("kube-apiserver", *ratios)


@pytest.mark.tier("nightly")
def test_instructions() -> None:
    found = outcome("instructions")
    found.has_or_skips(
        "valgrind", "TLS handshake", "idle minute", "migration, in total", "migration, without TLS"
    )


@pytest.mark.tier("nightly")
def test_growth():
    found = outcome("growth")
    found.has("bare pods, control", "pods of a Deployment with a Service, worker")
    found.has_or_skips("valgrind", "keys with PUT", "keys with server-side apply", "labels with a strategic")


@pytest.mark.tier("nightly")
def test_watches() -> None:
    outcome("watches").has("change to its event", "resident memory")


@pytest.mark.tier("nightly")
def test_machines() -> None:
    found = outcome("machines")
    found.has(
        "4 machines asked for", "2 cold moves asked for", "reconciles a second", "resident memory, controller"
    )


@pytest.mark.tier("nightly")
def test_interpreter() -> None:
    found = outcome("interpreter")
    found.has("interp-mops", "snapshot of 32 KiB", "load of counter.wasm")
    found.has("c_device", "geomean_to_wasmtime", "translated bytes")
    found.has_or_skips("Xtensa", "geomean on Xtensa", "text of the interpreter", "text of all three")
    found.has_or_skips("Xtensa", "c_device as native code", "c_device as native C")


@pytest.mark.tier("nightly")
def test_operations() -> None:
    outcome("operations").has_or_skips("Xtensa", "i64.shl", "memory.copy of 12", zero="slower as native code")


def test_a_program_that_fails_is_a_sentence_and_the_other_benches_run(tmp_path: Path) -> None:
    etcd = tmp_path / "etcd"
    etcd.write_text("#!/bin/sh\necho 'no room on the disk' >&2\nexit 3\n")
    etcd.chmod(0o755)
    done = run("journal", "snapshot", PATH=f"{tmp_path}{os.pathsep}{os.environ['PATH']}")
    assert done.returncode == 1
    assert done.stderr == "bench journal failed: etcd failed with exit code 3: no room on the disk\n"
    assert "k32_handle of examples/echo" in done.stdout


@pytest.mark.tier("nightly")
def test_firmware(built, tmp_path):  # noqa: F811
    """A built board is measured, and the others are left out by name."""
    shutil.copytree(built, tmp_path / "firmware" / "devkit" / "build")
    found = outcome("firmware", KUBE32_BUILD_DIR=str(tmp_path))
    found.has("image, devkit", "static RAM inside the chip, devkit")
    assert found.document["boards"]["devkit"]["image"] == 60_000
    assert "no figures of cardputer: nothing is built" in found.printed


@pytest.mark.tier("nightly")
def test_fleet():
    for name in ("kube-apiserver", "docker-registry"):
        program(name)
    outcome("fleet").has("growth of time", "growth of memory", "binding to Running", "heartbeats")


@pytest.mark.tier("nightly")
def test_memory():
    cardputer()
    outcome("memory").has("one Device, median", "free heap when full")


@pytest.mark.tier("nightly")
def test_cost_charges_only_cache_misses_for_a_slow_flash():
    assert cost.with_real_flash("cardputer", 100, 200) == 150
    assert cost.with_real_flash("devkit", 200, 300) == pytest.approx(150 + 145, abs=1)
    assert cost.with_real_flash("cardputer", 200, 300) == pytest.approx(150 + 435, abs=1)


def test_cost():
    outcome("cost").has("kalman on devkit", "largest error on devkit", "largest error on cardputer")
