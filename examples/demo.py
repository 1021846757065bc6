"""make demo: migrates a pod between simulator nodes, generates firmware, and compares its core with the simulator.

Drives separate node processes with the real kubectl and kube32-cli, and exits with 0 only if every check passes.
If k32node is built, or with --firmware, the last steps run the whole firmware as a worker and as a control plane.
"""

import argparse
import http.client
import itertools
import json
import os
import shlex
import shutil
import signal
import ssl
import subprocess
import sys
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml
from kube32_build.compile.build import build
from kube32_build.compile.core import core_variant

from kube32.contract import paths
from kube32.sim.clusters import process_of

sys.path.insert(0, str(Path(__file__).resolve().parent))
from demo_core import Core, CoreFailed

from kube32.client.temporary_node import TemporaryNode
from kube32.console.errors import UserError

ROOT = Path(__file__).resolve().parent.parent
BIN = Path(sys.executable).parent
PROXY = "/api/v1/namespaces/default/pods/counter/proxy"
START_S = 30.0
BOARD = paths.build_dir() / "native" / "k32node"
COMPUTED = ("count", "global", "mix")
CONFORMANCE = (
    "configmaps",
    "watch",
    "request-pod",
    "keeps-state",
    "rollback",
    "evictions",
    "workloads/deployment",
)


class DemoFailed(Exception):
    """A step that cannot be gone on from."""


def free_folder(wanted: Path) -> Path:
    """`wanted`, or the first of wanted-2, wanted-3 and so on that no cluster runs from: one that was kept goes on."""
    for number in itertools.count(2):
        if not any(process_of(lock.parent) is not None for lock in wanted.glob("*/lock")):
            return wanted
        wanted = wanted.with_name(f"{wanted.name.removesuffix(f'-{number - 1}')}-{number}")
    raise AssertionError("the count is infinite")


def say(text: str) -> None:
    """A heading, in bold on a terminal."""
    print(f"\n\033[1m{text}\033[0m" if sys.stdout.isatty() else f"\n== {text}", flush=True)


class Progress:
    """Shows the compiler's progress: in place on a terminal, otherwise as a line for every ten percent."""

    def __init__(self) -> None:
        self._shown = -1

    def __call__(self, percent: int) -> None:
        in_place = sys.stdout.isatty()
        percent -= 0 if in_place else percent % 10
        if percent > self._shown:
            self._shown = percent
            print(f"  {percent:3}%", end="\r" if in_place and percent < 100 else "\n", flush=True)


def shown(path: Path) -> str:
    """A path as a command that runs in the repository takes it."""
    return str(path.relative_to(ROOT) if path.is_relative_to(ROOT) else path)


@dataclass
class Access:
    """URL, CA and token of the admin kubeconfig, for the stream of requests."""

    host: str
    port: int
    token: str
    context: ssl.SSLContext

    @classmethod
    def read(cls, path: Path) -> "Access":
        """From a kubeconfig that kube32-sim wrote."""
        import base64

        config = yaml.safe_load(path.read_text())
        cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
        ca = base64.b64decode(cluster["certificate-authority-data"]).decode()
        host, port = cluster["server"].removeprefix("https://").rsplit(":", 1)
        return cls(host, int(port), user["token"], ssl.create_default_context(cadata=ca))

    def connect(self) -> http.client.HTTPSConnection:
        """A new connection."""
        return http.client.HTTPSConnection(self.host, self.port, context=self.context, timeout=20)

    def ask(self, connection: http.client.HTTPSConnection, path: str) -> tuple[int, dict[str, str], bytes]:
        """One GET through the API server's pod proxy."""
        connection.request("GET", PROXY + path, headers={"Authorization": f"Bearer {self.token}"})
        response = connection.getresponse()
        return response.status, dict(response.headers), response.read()

    def state(self) -> dict[str, Any]:
        """What the counter says of itself, without counting that."""
        connection = self.connect()
        found: dict[str, Any] = json.loads(self.ask(connection, "/state")[2])
        connection.close()
        return found


@dataclass
class Stream:
    """Requests to the counter, one after the other, until stopped."""

    access: Access
    counts: list[int] = field(default_factory=list)
    refused: int = 0
    retry_after: set[str] = field(default_factory=set)
    others: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        connection = self.access.connect()
        while not self._stop.is_set():
            try:
                status, headers, body = self.access.ask(connection, "/")
            except (OSError, http.client.HTTPException) as error:
                self.others.append(repr(error))
                connection.close()
                connection = self.access.connect()
                continue
            if status == 200:
                self.counts.append(json.loads(body)["count"])
            elif status == 503:
                self.refused += 1
                self.retry_after.add(headers.get("Retry-After", "none"))
            else:
                self.others.append(f"{status} {body[:80]!r}")
            time.sleep(0.002)
        connection.close()

    def stop(self) -> None:
        """Ends the stream and waits for its last answer."""
        self._stop.set()
        self._thread.join(30)


class Demo:
    """The cluster's processes, the checks, and the commands shown."""

    def __init__(self, state: Path) -> None:
        self.state = state
        self.processes: list[subprocess.Popen[bytes]] = []
        self.failed: list[str] = []
        self.environment = {
            **os.environ,
            "KUBECONFIG": str(state / "control" / "kubeconfig"),
            "COLUMNS": "160",
        }
        self.environment["PATH"] = f"{BIN}{os.pathsep}{self.environment.get('PATH', '')}"

    @property
    def worker(self) -> list[str]:
        """The options of all nodes that join."""
        return ["--worker", "--kubeconfig", str(self.state / "control" / "worker.kubeconfig")]

    def check(self, what: str, fine: bool) -> None:
        """Prints and counts one check."""
        print(f"  {'ok    ' if fine else 'FAILED'} {what}", flush=True)
        if not fine:
            self.failed.append(what)

    def start(self, name: str, *arguments: str, program: Path = BIN / "kube32-sim") -> dict[str, Any]:
        """Starts one node and waits for its ready file."""
        folder = TemporaryNode(self.state / name)
        command = [str(program), *folder.prepare(), *arguments]
        with folder.log_file.open("wb") as log:
            process = subprocess.Popen(command, stdout=log, stderr=log, start_new_session=True)
        self.processes.append(process)
        if (facts := folder.wait(lambda: process.poll() is None, START_S)) is None:
            raise DemoFailed(f"{name} did not start:\n{folder.log()}")
        return facts

    def run(self, *command: str, expect: int = 0, show: bool = True) -> str:
        """Runs one command, shown with what it printed."""
        if show:
            print(f"$ {' '.join(command)}", flush=True)
        done = subprocess.run(
            command, env=self.environment, cwd=ROOT, capture_output=True, text=True, timeout=300
        )
        output = done.stdout + done.stderr
        if show:
            print(output.rstrip(), flush=True)
        if done.returncode != expect:
            raise DemoFailed(f"exit code {done.returncode}, expected {expect}: {' '.join(command)}\n{output}")
        return output

    def stop(self) -> None:
        """Ends every process, the control plane first: workers then do not wait for their pods."""
        for process in self.processes:
            if process.poll() is None:
                process.send_signal(signal.SIGTERM)
            try:
                process.wait(20)
            except subprocess.TimeoutExpired:
                process.kill()
                self.failed.append("a process had to be killed")

    def cluster(self) -> None:
        """Control plane and two workers."""
        say("1. The simulator: a control plane and two workers, each in its own process")
        begun = time.monotonic()
        facts = self.start("control", "--listen", "127.0.0.1:0")
        print(f"control plane at {facts['url']}, Ready after {(time.monotonic() - begun) * 1000:.0f} ms")
        self.start("node-a", *self.worker, "--resource", "hardware.kube32.io/led=1")
        self.start("node-b", *self.worker)
        nodes = self.run("kubectl", "get", "nodes")
        self.check("three nodes are Ready", nodes.count(" Ready ") == 3)

    def deploy(self, access: Access) -> dict[str, Any]:
        """The counter on node-a."""
        say("A pod compiled from C (examples/counter) on node-a")
        wasm = "examples/counter/counter.wasm"
        options = ["--node", "node-a", "--tick", "200ms", "--memory", "64Ki"]
        self.run("kube32-cli", "deploy", wasm, "--name", "counter", *options)
        self.run("kubectl", "wait", "--for=condition=Ready", "pod/counter", "--timeout=20s")
        for request in range(3):
            self.run("kubectl", "get", "--raw", f"{PROXY}/", show=request == 0)
        before = access.state()
        self.check("the count is 3 after three requests", before["count"] == 3)
        return before

    def move(self, access: Access, before: dict[str, Any]) -> None:
        """The counter to node-b, under a steady stream of requests."""
        say("The pod migrates to node-b while requests keep coming")
        stream = Stream(access)
        time.sleep(0.5)
        self.run("kube32-cli", "move", "counter", "--to", "node-b")
        time.sleep(0.5)
        stream.stop()
        after = access.state()
        answered = len(stream.counts)
        print(
            f"{answered} requests succeeded, {stream.refused} got 503 during the downtime, {len(stream.others)} failed"
        )
        print(f"before: {json.dumps(before)}\nafter:  {json.dumps(after)}")
        expected = list(range(4, 4 + answered))
        self.check(
            "every successful request was counted once, in order, across the migration",
            stream.counts == expected,
        )
        self.check("no other request failed", not stream.others or print(stream.others[:3]) is not None)
        self.check("each 503 had Retry-After: 1", stream.retry_after <= {"1"})
        self.check("the counter resumed from its value", after["count"] == 3 + answered)
        self.check("the mutable global was preserved", after["global"] == before["global"] + answered)
        self.check("the pod's clock continued", after["time_ms"] > before["time_ms"])
        self.check("the channel kept its handle", after["channel"] == before["channel"] > 0)
        self.check("k32_restored ran once", after["restored"] == before["restored"] + 1)
        self.check("k32_restored reseeded the random state", after["seed"] != before["seed"])
        node = self.run("kubectl", "get", "pod", "counter", "-o", "jsonpath={.spec.nodeName}", show=False)
        self.check("the pod runs on node-b", node == "node-b")

    def visit_board(self, access: Access, firmware: Path) -> None:
        """The counter to a node with the firmware of the boards and back."""
        self.start("board", *self.worker, program=firmware)
        self.run("kubectl", "get", "nodes", "-o", "wide")
        before = access.state()
        for node in ("board", "node-b"):
            self.run("kube32-cli", "move", "counter", "--to", node)
            self.run("kubectl", "get", "--raw", f"{PROXY}/")
        after = access.state()
        self.check("the count survived both migrations", after["count"] == before["count"] + 2)

    def refuse(self) -> None:
        """A pod that must not move, and why."""
        say("A refused migration reports every blocker, and the pod keeps running")
        self.run("kube32-cli", "push", "examples/entry/entry.wasm", show=False)
        self.run("kubectl", "apply", "-f", "examples/demo-entry.yaml", show=False)
        self.run("kubectl", "wait", "--for=condition=Ready", "pod/entry", "--timeout=20s", show=False)
        output = self.run("kube32-cli", "move", "entry", "--to", "node-b", expect=1)
        for blocker in ("grant hardware.kube32.io/led", "entry point _start runs on its own thread"):
            self.check(f'blocker "{blocker}" is named', blocker in output)
        phase = self.run(
            "kubectl", "get", "pod", "entry", "-o", "jsonpath={.status.phase} {.spec.nodeName}", show=False
        )
        self.check("the refused pod still runs on node-a", phase == "Running node-a")

    def tell(self) -> None:
        """What the cluster says of it afterwards."""
        table = self.run("kubectl", "get", "checkpoints", "-o", "wide", show=False)
        self.check(
            "both Completed and Failed checkpoints are listed", "Completed" in table and "Failed" in table
        )
        events = self.run("kubectl", "get", "events", "--sort-by=.lastTimestamp", show=False)
        self.check("Moved and MoveFailed are among the events", "Moved " in events and "MoveFailed" in events)

    def generate(self) -> None:
        """The devkit's ESP-IDF project and its flash layout."""
        say("2. The toolchain: the devkit's ESP-IDF project is generated from templates")
        project = paths.build_dir() / "demo-devkit"
        self.run("kube32-build", "render", "board", "devkit", "-o", shown(project))
        table = self.run("kube32-build", "partitions", shown(project / "partitions.csv"))
        rows = [line.split() for line in table.lower().splitlines()]
        self.check("the journal is at 0x6A0000", any({"journal", "0x6a0000"} <= {*row} for row in rows))
        print(
            "To flash a connected devkit, with .venv activated: kube32-build build devkit && kube32-build flash devkit"
        )

    def exchange_snapshots(self, core: Core) -> None:
        """Both sides continue the counter from one snapshot, and the simulator resumes from the core's."""
        taken = self.state / "counter.k32s"
        returned = self.state / "from-core.k32s"
        self.run("kube32-cli", "checkpoint", "counter", "-o", shown(taken))
        in_core = core.resume(ROOT / "examples/counter/counter.wasm", taken, returned)
        in_simulator = self.counter_state("counter", "/")
        computed = {name: in_core[name] for name in COMPUTED}
        print(f"next request, simulator: {json.dumps(in_simulator)}")
        print(f"next request, core:      {json.dumps(computed)}")
        self.check("the core restored the K32S snapshot and computed the same", computed == in_simulator)
        self.run("kube32-cli", "restore", shown(returned), "--node", "node-a")
        resumed = self.counter_state("from-core", "/state")
        self.check("the simulator resumed from the core's snapshot", resumed == computed)

    def counter_state(self, pod: str, path: str) -> dict[str, int]:
        """The part of a counter's response that does not depend on time or chance."""
        url = f"/api/v1/namespaces/default/pods/{pod}/proxy{path}"
        response = json.loads(self.run("kubectl", "get", "--raw", url, show=False))
        return {name: response[name] for name in COMPUTED}

    def exchange_journals(self, core: Core) -> None:
        """Both sides read a copy of the cluster's journal, before and after the core writes to it."""
        journal = self.state / "journal.img"
        control_plane = self.processes[0]
        control_plane.send_signal(signal.SIGSTOP)  # so that the copy is of one moment
        try:
            shutil.copy(self.state / "control/kube32/store/journal.img", journal)
        finally:
            control_plane.send_signal(signal.SIGCONT)
        stored = self.journal_objects(journal)
        is_same = "/registry/pods/default/counter" in stored and core.objects(journal) == stored
        self.check(f"the core read the same {len(stored)} objects from the simulator's journal", is_same)
        key = "/registry/configmaps/default/from-core"
        added = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "from-core"}}
        core.put(journal, key, added)
        is_extended = self.journal_objects(journal) == stored | {key: added}
        self.check("the simulator read them again, with the ConfigMap that the core wrote", is_extended)

    def journal_objects(self, journal: Path) -> dict[str, Any]:
        """The current objects that the simulator's reader finds, by key."""
        output = self.run(
            "kube32-cli", "journal", "dump", "--live", "--show-secrets", str(journal), show=False
        )
        records = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
        return {record["key"]: record["value"] for record in records}

    def compare_core(self, built: Future[Path]) -> None:
        """Waits for the compiler, and exchanges both formats with the core."""
        say("3. The comparison: the firmware's C++ core and the simulator exchange their state")
        if not built.done():
            print(
                "Compiling the core, which make test reuses. The first time takes about a minute.", flush=True
            )
        core = Core(built.result() / "k32core", self.state)
        self.exchange_snapshots(core)
        self.exchange_journals(core)

    def firmware_control_plane(self, firmware: Path) -> None:
        """A cluster whose control plane is the firmware: a migration, a power cut and conformance scenarios."""
        say("A second cluster: the firmware is the control plane, with a devkit's limits")
        options = ("--control-plane", "--enable-flash", "--no-ingress", "--listen")
        facts = self.start("control", *options, "127.0.0.1:0", program=firmware)
        access = Access.read(self.state / "control" / "kubeconfig")
        self.start("laptop", *self.worker)
        self.run("kubectl", "get", "nodes", "-o", "wide")
        self.run(
            "kube32-cli", "deploy", "examples/counter/counter.wasm", "--node", "control", "--memory", "64Ki"
        )
        self.run("kubectl", "wait", "--for=condition=Ready", "pod/counter", "--timeout=20s")
        self.run("kubectl", "get", "--raw", f"{PROXY}/")
        self.run("kube32-cli", "move", "counter", "--to", "laptop")

        say("The control plane loses power (SIGKILL) and boots from its flash image")
        self.processes[0].kill()
        self.processes[0].wait()
        self.start("control", *options, facts["url"].removeprefix("https://"), program=firmware)
        self.processes[0] = self.processes.pop()
        self.run("kubectl", "get", "pods", "-o", "wide")
        self.run("kubectl", "get", "--raw", f"{PROXY}/")
        self.check(
            "the counter kept its state through the migration and the power cut", access.state()["count"] == 2
        )

        say("The firmware is compared with the simulator (make conformance runs all scenarios)")
        self.run("kube32-cli", "conformance", "--strict", *(f"--only={name}" for name in CONFORMANCE))

    def run_firmware(self, access: Access) -> None:
        """The whole firmware as a Linux process: as a worker, and as the control plane of a second cluster."""
        say("The counter migrates to a firmware node and back")
        print("Compiling the firmware. The first time takes a few minutes.", flush=True)
        firmware = build("native", "release", "k32node", Progress()) / "k32node"
        self.visit_board(access, firmware)
        second = Demo(self.state / "firmware")
        try:
            second.firmware_control_plane(firmware)
        finally:
            second.stop()
            self.failed += second.failed

    def play(self, with_firmware: bool = False) -> None:
        """All steps. The core compiles during the first two."""
        variant = "release" if with_firmware else core_variant()
        with ThreadPoolExecutor(1) as compiler:
            built = compiler.submit(build, "native", variant, "k32core")
            self.cluster()
            access = Access.read(self.state / "control" / "kubeconfig")
            before = self.deploy(access)
            self.move(access, before)
            self.refuse()
            self.tell()
            self.generate()
            self.compare_core(built)
        if with_firmware:
            self.run_firmware(access)
        else:
            print("\nTo run the whole firmware as a node too (needs g++ and mbedTLS): make demo FIRMWARE=1")


def main() -> int:
    """Exit code 0 only if each step was as it should be."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--state",
        type=Path,
        default=ROOT / "build" / "demo",
        help="directory for the cluster state (default: build/demo); an earlier demo in it is deleted",
    )
    parser.add_argument("--keep", action="store_true", help="leave the cluster running")
    parser.add_argument("--firmware", action="store_true", help="also build and run the whole firmware")
    options = parser.parse_args()
    state = free_folder(options.state.resolve())
    marker = state / ".kube32-demo"
    if state.exists() and any(state.iterdir()) and not marker.exists():
        print(
            f"{state} is not empty and is not from an earlier demo; choose another --state", file=sys.stderr
        )
        return 2
    shutil.rmtree(state, ignore_errors=True)
    state.mkdir(parents=True)
    marker.touch()
    demo = Demo(state)
    begun = time.monotonic()
    try:
        demo.play(options.firmware or BOARD.exists())
    except (UserError, CoreFailed, DemoFailed) as error:
        demo.failed.append(str(error))
        print(f"\n{error}", file=sys.stderr)
    except KeyboardInterrupt:
        demo.failed.append("interrupted")
    finally:
        if options.keep and not demo.failed:
            pids = " ".join(str(p.pid) for p in demo.processes)
            kubeconfig = shlex.quote(demo.environment["KUBECONFIG"])
            print(f"\nThe cluster is still running. To use it:\n  export KUBECONFIG={kubeconfig}")
            print(f"  export PATH={shlex.quote(str(BIN))}:$PATH\nTo stop it:\n  kill {pids}")
        else:
            demo.stop()
            if not demo.failed:
                shutil.rmtree(state)
    verdict = f"{len(demo.failed)} step(s) failed" if demo.failed else "all checks passed"
    print(f"\n{verdict}, {time.monotonic() - begun:.1f} s")
    return 1 if demo.failed else 0


if __name__ == "__main__":
    raise SystemExit(main())
