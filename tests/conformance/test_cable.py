"""kube32-build conformance, with k32node behind the model of a serial port.

Covers kube32_build/conformance.
"""

import shutil
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.conformance import cabled
from tests.conformance.support import processes_in
from tests.conftest import BIN, SimCluster, own_port
from tests.patience import PATIENCE_S
from tests.support.ports import bus

WAITS = """\
import asyncio, pathlib
from kube32.conformance import pods
from kube32.conformance.helpers import scenario

HERE = pathlib.Path(__file__).parent

@scenario()
async def for_the_test(s):
    await pods.run_pod(s, "probe", nodeName="conformance-board")
    if s.side.label == "tested":
        (HERE / "waiting").touch()
        while not (HERE / "continue").exists():
            await asyncio.sleep(0.2)
"""
CRASH = "LoadProhibited; build ab01020304050607; backtrace 0x42000002 0x42000001"
pytestmark = pytest.mark.tier("nightly")


@dataclass
class Bench:
    cluster: SimCluster
    usb: bus.Bus
    folder: Path

    def plug(self, kind):
        self.kind = kind
        self.board, self.cable, self.image = cabled.plug(self.usb, self.folder, kind)

    def command(self, *words, digest=""):
        options = (
            f"--from={self.image}",
            f"--port={self.cable.by_path}",
            f"--junit={self.folder / 'report.xml'}",
        )
        return [
            *cabled.command("kube32_build.main", digest),
            "conformance",
            self.kind,
            *options,
            f"--wait={PATIENCE_S}",
            *words,
        ]

    def start(self, *words, **options):
        merged = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        return subprocess.Popen(self.command(*words, **options), env=self.cluster.environment, **merged)

    def finish(self, process, code):
        output = process.communicate(timeout=10 * PATIENCE_S)[0]
        assert process.returncode == code and "Traceback" not in output, output
        return output

    def run(self, *words, code=0, **options):
        return self.finish(self.start(*words, **options), code)

    def start_waiting(self, *words):
        """Returns once a scenario has a pod on the board. It ends when the file `continue` exists."""
        (self.folder / "mine").mkdir()
        (self.folder / "mine/waits.py").write_text(WAITS)
        process = self.start(f"--scenarios={self.folder / 'mine'}", *words)
        is_waiting = (self.folder / "mine/waiting").exists
        self.cluster.until(
            "the scenario waits", lambda: is_waiting() or process.poll() is not None, 5 * PATIENCE_S
        )
        assert is_waiting(), process.communicate()[0]
        return process

    def report(self):
        return ElementTree.parse(self.folder / "report.xml")

    def assert_nothing_is_left(self):
        assert not processes_in(self.folder / "kube32")
        assert not list(self.folder.glob("kube32/.conformance/run-*"))
        assert not self.cluster.kubeconfig.exists() and not (self.folder / "kube32/.links").exists()


@pytest.fixture
def bench(own_cluster, monkeypatch):
    monkeypatch.setenv("KUBE32_HOME", str(own_cluster.folder / "kube32"))
    with bus.running(own_cluster.folder / "dev", monkeypatch) as usb:
        yield Bench(own_cluster, usb, own_cluster.folder)
        own_cluster.run(str(BIN / "kube32-build"), "link", "stop", code=None)


@pytest.mark.parametrize(("kind", "resets"), [("devkit", 3), ("cardputer", 2)])
def test_a_board_is_tested_across_resets_and_again(bench, kind, resets):
    bench.plug(kind)
    output = bench.run("--strict", "--only=reset", "--only=files/claim")
    assert f"{resets + 1} matching, 0 different" in output and "power" not in output
    assert "Pods ran on it in 2 scenarios: files/claim, reset/saved-value" in output
    assert "--- start" in (bench.folder / "report-console.log").read_text()
    bench.assert_nothing_is_left()
    assert "1 matching" in bench.run("--strict", "--only=node/request-pod")


@pytest.mark.parametrize("kind", ["devkit", "cardputer"])
def test_a_killed_run_leaves_no_process_and_spoils_no_later_one(bench, kind):
    bench.plug(kind)
    killed = bench.start_waiting()
    killed.send_signal(signal.SIGKILL)
    bench.finish(killed, -signal.SIGKILL)
    bench.cluster.until("its processes end", lambda: not processes_in(bench.folder / "kube32"))
    assert "1 matching" in bench.run("--strict", "--only=node/request-pod")
    bench.assert_nothing_is_left()


def test_a_crash_fails_its_scenario_and_is_kept(bench):
    bench.plug("cardputer")
    process = bench.start_waiting()
    (bench.folder / "board/settings/crash").write_text(CRASH)
    (bench.folder / "board/settings/crash_is_new").write_text("true")
    with bench.usb.lock:
        bench.board.start()
    (bench.folder / "mine/continue").touch()
    assert "node conformance-board restarted unexpectedly" in bench.finish(process, 1)
    case = bench.report().find(".//testcase[@name='waits/for-the-test']")
    assert CRASH in case.find("failure").text and "the link is up" in case.find("system-out").text
    assert CRASH in (bench.folder / "report-crashes.txt").read_text()


def test_a_board_that_goes_silent_ends_the_run(bench):
    bench.plug("cardputer")
    process = bench.start_waiting("--timeout=30")
    with bench.usb.lock:
        bench.board.kube32._process.send_signal(signal.SIGSTOP)
    assert "node conformance-board of the tested cluster was lost" in bench.finish(process, 2)
    assert "conformance-board" in bench.report().find(".//error").get("message")
    bench.assert_nothing_is_left()


def test_another_build_and_a_missing_board_give_no_verdict(bench):
    bench.plug("cardputer")
    assert "node conformance-board runs another build" in bench.run("--quick", digest="0" * 64, code=2)
    bench.cable.unplug()
    assert bench.cable.by_path in bench.run("--quick", code=2)
    assert bench.cable.by_path in bench.report().find(".//error").get("message")


def test_a_board_of_another_cluster_is_flashed_only_if_it_is_taken(bench):
    bench.plug("cardputer")
    with bench.usb.lock:
        bench.board.flash[0] = bench.board.flash[0x20000] = 0xE9
        bench.board.flash[0x8000:0x8002] = b"\xaa\x50"
        settings = bench.folder / "board/settings"
        settings.mkdir(parents=True)
        (settings / "api").write_text(f"https://127.0.0.1:{own_port()}")
        (settings / "token").write_text("a" * 64 + "." + "b" * 32)
        bench.board.start()
    output = bench.run("--quick", code=2)
    assert "belongs to a cluster, as node tiny" in output and "--take" in output
    assert bench.board.downloads == 0
    shutil.rmtree(settings)  # k32node keeps in files what a chip has in its flash
    bench.board.flash[-1] = 0
    assert "1 matching" in bench.run("--take", "--only=node/status")
    assert bench.board.flash[-1] == 0xFF
