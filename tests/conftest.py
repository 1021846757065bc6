"""Fixtures: real kube32-sim processes, the real kubectl, and what the examples hold."""

import base64
import gc
import http.client
import itertools
import json
import os
import signal
import socket
import ssl
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
import wasmtime
import yaml
from hypothesis import HealthCheck, settings

from kube32.client.quick_import import collect_seldom
from kube32.client.temporary_node import TemporaryNode
from tests import leases, warm
from tests.lane import examples
from tests.patience import PATIENCE, PATIENCE_S
from tests.support.builds import build
from tests.support.connections import IdleConnections
from tests.support.waiting import poll

ROOT = Path(__file__).resolve().parents[1]
BIN = Path(sys.executable).parent
pytest.register_assert_rewrite("tests.plugins")  # some import others
pytest_plugins = [
    "tests.plugins.budget",
    "tests.plugins.compile_once",
    "tests.plugins.control_planes",
    "tests.plugins.cpu_time",
    "tests.plugins.order",
    "tests.plugins.share",
    "tests.plugins.skips",
    "tests.plugins.tiers",
    "tests.plugins.trust_store",
    "tests.plugins.user_settings",
]
# Such as build/native/k32node: then clusters have nodes of both kinds.
OTHER_PROGRAM = os.environ.get("KUBE32_NODE_PROGRAM", "")
os.environ["KUBE32_REPOSITORY"] = ""  # setup must not look for a release at the clone's remote

# The same examples in every run, so that a test that fails was broken by what changed; `make fuzz` looks for new ones.
# How long an example takes says more about the machine than about the code.
_SLOW = [HealthCheck.too_slow, HealthCheck.function_scoped_fixture]
settings.register_profile(
    "steady", max_examples=examples(100), derandomize=True, deadline=None, suppress_health_check=_SLOW
)
settings.register_profile("search", settings.get_profile("steady"), derandomize=False, print_blob=True)
settings.load_profile("steady")


def pytest_configure():
    """Test files get the same permissions under any umask: some are read by a process of another user."""
    os.umask(0o022)
    collect_seldom()  # as our commands do


def pytest_collection_finish():
    """A full garbage collection over all collected tests would stall a test's event loop past its timeouts."""
    gc.collect()
    gc.freeze()


def _worker_ports() -> Iterator[int]:
    """This worker's share of the ports below the NodePort and ephemeral ranges, in rotation."""
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    count = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
    size = 20_000 // count
    first = 10_000 + worker % count * size
    # The offset keeps simultaneous runs on one machine apart.
    return itertools.islice(itertools.cycle(range(first, first + size)), os.getpid() * 211 % size, None)


_PORTS = _worker_ports()


def own_port() -> int:
    """A free port that no outgoing connection is given meanwhile: who starts again finds it free again."""
    for port in itertools.islice(_PORTS, 100):
        with socket.socket() as probe, suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port
    raise RuntimeError("no port is free")


def node_program() -> Path:
    """The firmware as a Linux program."""
    return Path(OTHER_PROGRAM or build("native", target="k32node") / "k32node").absolute()


@dataclass
class Process:
    """One kube32-sim: its ready file's facts, its log, its end."""

    name: str
    folder: Path
    popen: subprocess.Popen[bytes] | warm.Process
    facts: dict[str, Any] = field(default_factory=dict)

    @property
    def log(self) -> str:
        """What it printed so far."""
        return (self.folder / "log.txt").read_text()

    def stop(self, number: signal.Signals = signal.SIGTERM, timeout_s: float = PATIENCE_S) -> int:
        """Signals it and returns its exit code."""
        if self.popen.poll() is None:
            self.popen.send_signal(number)
        return self.popen.wait(timeout_s)


@dataclass
class SimCluster:
    """kube32-sim processes below one folder, and clients for them."""

    folder: Path
    processes: dict[str, Process] = field(default_factory=dict)
    workers: dict[str, int] = field(default_factory=dict)
    long_leases: bool = field(default_factory=leases.long_by_default)
    control_plane_kind: str = os.environ.get("KUBE32_CONTROL_PLANE") or "simulator"
    control_plane_name: str = "control"
    cold: bool = False
    _idle: IdleConnections = field(default_factory=IdleConnections, init=False, repr=False)

    def start(
        self,
        name: str,
        *arguments: str,
        wait: bool = True,
        timeout_s: float = PATIENCE_S,
        keeps: bool = False,
        program: Path = BIN / "kube32-sim",
    ) -> Process:
        """Starts kube32-sim --name NAME and waits until it is Ready. Only if it `keeps` or has --enable-flash it comes
        again as it was: most tests need that as little as the time for it.
        """
        if "--worker" not in arguments and program.name in ("kube32-sim", "k32node"):
            if name == "control" or not self.kubeconfig.exists():
                self.control_plane_name = name
            if self.control_plane_kind == "firmware" and program.name == "kube32-sim":
                program, arguments = node_program(), ("--control-plane", *arguments)
        folder = TemporaryNode(self.folder / name)
        command = [str(program), *folder.prepare()]
        if not keeps and "--enable-flash" not in arguments:
            command.append("--ephemeral")
        started = warm.start([*command, *arguments], folder.log_file, self.long_leases, self.cold)
        process = Process(name, folder.path, started)
        self.processes[name] = process
        if wait:
            facts = folder.wait(lambda: started.poll() is None, timeout_s)
            assert facts is not None, f"{name} did not start:\n{process.log}"
            process.facts = facts
        return process

    def control_plane(self, name: str = "control", *arguments: str, keeps: bool = False) -> Process:
        """A control plane on a free port."""
        return self.start(name, "--listen", f"127.0.0.1:{own_port()}", *arguments, keeps=keeps)

    def worker(self, name: str, *arguments: str) -> Process:
        """A worker of the control plane: kube32-sim, or for each second name KUBE32_NODE_PROGRAM."""
        kubeconfig = self.kubeconfig.with_name("worker.kubeconfig")
        self.workers.setdefault(name, len(self.workers))
        options = {word for word in arguments if word.startswith("--")}
        program = BIN / "kube32-sim"
        if OTHER_PROGRAM and self.workers[name] % 2 and options <= {"--label", "--memory", "--pod-port"}:
            program = Path(OTHER_PROGRAM).absolute()
        return self.start(name, "--worker", "--kubeconfig", str(kubeconfig), *arguments, program=program)

    def board(self, name: str, *arguments: str, keeps: bool = False) -> Process:
        """A worker with the firmware of the boards, which joins by worker.kubeconfig unless --join is given."""
        if "--join" not in arguments:
            arguments = ("--kubeconfig", str(self.kubeconfig.with_name("worker.kubeconfig")), *arguments)
        return self.start(name, "--worker", *arguments, program=node_program(), keeps=keeps)

    @property
    def kubeconfig(self) -> Path:
        """The admin's kubeconfig."""
        return self.folder / self.control_plane_name / "kubeconfig"

    @property
    def environment(self) -> dict[str, str]:
        """For commands that find the cluster by KUBECONFIG; kubectl's cache stays in the folder."""
        home = self.folder / "home"
        home.mkdir(exist_ok=True)
        path = f"{BIN}{os.pathsep}{os.environ.get('PATH', '')}"
        # One cache per test file: kubectl's discovery still lists the CRDs that another file has deleted.
        test_file = os.environ.get("PYTEST_CURRENT_TEST", "").partition("::")[0]
        return {
            **os.environ,
            "KUBECACHEDIR": str(home / "cache" / test_file.replace("/", "-")),
            "KUBECONFIG": str(self.kubeconfig),
            "HOME": str(home),
            "PATH": path,
            "COLUMNS": "200",
        }

    def run(
        self, *command: str, code: int | None = 0, stdin: str | None = None, timeout_s: float = 2 * PATIENCE_S
    ) -> str:
        """Runs a command; its stdout (and stderr, when another code than 0 is expected). `code` None: any."""
        if Path(command[0]).name in ("kubectl", "helm") and not any("--kubeconfig" in w for w in command):
            assert self.kubeconfig.exists(), "without a kubeconfig the client would use localhost:8080"
        done = warm.run(command, self.environment, ROOT, stdin, timeout_s)
        assert code is None or done.returncode == code, (
            f"{' '.join(command)}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
        )
        return done.stdout if code == 0 else done.stdout + done.stderr

    def kubectl(self, *arguments: str, **options: Any) -> str:
        """Runs the real kubectl."""
        return self.run(str(BIN / "kubectl"), *arguments, **options)

    def cli(self, *arguments: str, **options: Any) -> str:
        """Runs kube32-cli."""
        return self.run(str(BIN / "kube32-cli"), *arguments, **options)

    def get(self, *arguments: str) -> Any:
        """`kubectl get ... -o json`, parsed."""
        return json.loads(self.kubectl("get", *arguments, "-o", "json"))

    @cached_property
    def access(self) -> tuple[str, int, str, ssl.SSLContext]:
        """Host, port, admin token and TLS context of the API server."""
        config = yaml.safe_load(self.kubeconfig.read_text())
        cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
        url = urlsplit(cluster["server"])
        ca = base64.b64decode(cluster["certificate-authority-data"]).decode()
        return str(url.hostname), int(url.port or 443), user["token"], ssl.create_default_context(cadata=ca)

    def http(
        self,
        method: str,
        path: str,
        body: bytes | None = None,
        headers: dict[str, str] | None = None,
        token: str | None = None,
        timeout_s: float = PATIENCE_S,
    ) -> tuple[int, dict[str, str], bytes]:
        """One request as it is, with the admin's token ("" for none): status, headers, body."""
        host, port, admin, context = self.access
        token = admin if token is None else token
        pid = self._simulator_pid()
        server = (pid, host, port, context, timeout_s)
        connection = self._idle.take(server)
        connection = connection or http.client.HTTPSConnection(host, port, context=context, timeout=timeout_s)
        with ExitStack() as cleanup:
            cleanup.callback(connection.close)
            authorization = {"Authorization": f"Bearer {token}"} if token else {}
            connection.request(method, path, body, {**authorization, **(headers or {})})
            response = connection.getresponse()
            answer = response.status, dict(response.headers), response.read()
            if pid and (response.status < 300 or body is None):  # a refused body may be left unread
                cleanup.pop_all()
                self._idle.keep(server, connection)
            return answer

    def _simulator_pid(self) -> int | None:
        """Of the control plane. None for the firmware, whose few connections must not be held idle."""
        process = self.processes.get(self.control_plane_name)
        return process.popen.pid if process and Path(process.popen.args[0]).name == "kube32-sim" else None

    def deploy_wat(self, tmp_path: Path, name: str, wat: str, *arguments: str, ready: bool = True) -> None:
        """Assembles a module and deploys it as pod `name`."""
        file = tmp_path / f"{name}.wasm"
        file.write_bytes(wasmtime.wat2wasm(wat))
        self.cli("deploy", str(file), "--name", name, *arguments)
        if ready:
            self.kubectl("wait", "--for=condition=Ready", f"pod/{name}", PATIENCE)

    def until(self, what: str, check: Callable[[], Any], timeout_s: float = PATIENCE_S) -> Any:
        """Waits until `check` gives something true and returns it."""
        return poll(what, check, timeout_s)

    def close(self) -> None:
        """Ends every process; one that does not end is killed and is a failure.

        One after the other, the control plane first: a worker that can ask nobody to take its pods does not wait.
        """
        self._idle.close()
        stuck = []
        for process in self.processes.values():
            try:
                process.stop()
            except subprocess.TimeoutExpired:
                process.popen.kill()
                stuck.append(process.name)
        assert not stuck, f"had to be killed: {stuck}"
        if OTHER_PROGRAM:  # perhaps one that is built with sanitizers
            said = {process.name: process.log for process in self.processes.values()}
            assert not any("Sanitizer" in log or "runtime error:" in log for log in said.values()), said


@pytest.fixture(scope="session")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SimCluster]:
    """A control plane with two workers, for all tests that do not break it. node-a has resources to grant."""
    yield from _cluster(tmp_path_factory.mktemp("cluster"))


@pytest.fixture(scope="session")
def small_cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SimCluster]:
    """The same with the specification's numbers, for tests that go to the limits of watches and objects."""
    yield from _cluster(tmp_path_factory.mktemp("small"), "--profile", "sim")


def _cluster(folder: Path, *arguments: str) -> Iterator[SimCluster]:
    found = SimCluster(folder, long_leases=True)
    try:
        found.control_plane("control", *arguments)
        storage = found.folder / "storage"
        storage.mkdir()
        grants = ["--resource", "hardware.kube32.io/led=4", "--resource", "esp32.io/gpio=4", "--i2c", "2"]
        capabilities = ["--capability", "DISPLAY", "--capability", "SD"]
        found.worker(
            "node-a", *grants, *capabilities, "--storage", str(storage), "--label", "zone=a", *arguments
        )
        found.worker("node-b", "--label", "zone=b", *arguments)
        yield found
    finally:
        found.close()


@pytest.fixture
def own_cluster(tmp_path: Path, control_plane_kind: str) -> Iterator[SimCluster]:
    """An empty cluster folder for a test that starts and breaks processes of its own."""
    found = SimCluster(tmp_path, control_plane_kind=control_plane_kind)
    try:
        yield found
    finally:
        found.close()
