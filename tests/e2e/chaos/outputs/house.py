"""Three nodes in their own network namespaces, on one fake clock, with a broker."""

import http.client
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
from contextlib import closing, suppress
from pathlib import Path

from kube32.backup import archive, survivors
from kube32.contract import NAMES
from tests.conftest import BIN, SimCluster, node_program
from tests.devices.drivers import serial_level
from tests.e2e.chaos.outputs.broker import Broker
from tests.e2e.chaos.outputs.network import Network, is_retransmitting, listening_ports
from tests.e2e.support.chip import Chip
from tests.e2e.support.clocks import Clocks, compile_preload
from tests.patience import PATIENCE_S
from tests.support.waiting import poll

CONTROL, BOARD, LAPTOP = NODES = ("control", "board", "laptop")
WORKERS = (BOARD, LAPTOP)
INGRESS_PORT = 8080
SERIAL_RELAY = "serial relay"
UNREACHABLE = (OSError, http.client.HTTPException)
# A folder with another version of the sources, whose simulator and CLI are tested instead.
SOURCES = os.environ.get("KUBE32_CHAOS_SOURCES")
# Another k32node for the worker `board`, such as a build with a Cardputer's heap.
BOARD_PROGRAM = os.environ.get("KUBE32_CHAOS_BOARD")


class House:
    """`board` is the firmware and `laptop` the simulator.

    It does not start commands through tests/warm.py, whose server is in another network namespace.
    """

    def __init__(self, folder, control_plane_kind):
        self.folder, self.is_firmware = folder, control_plane_kind == "firmware"
        self.network, self.broker = Network(NODES), Broker(folder)
        self.clocks = Clocks(folder / "clocks64.so", folder / "clocks")
        self.clocks.set()
        self.processes = {}
        firmware_nodes = (CONTROL, BOARD) if self.is_firmware else (BOARD,)
        self.chips = {node: Chip(folder / f"{node}.chip") for node in firmware_nodes}
        self.cluster = SimCluster(folder)
        self._environment = self.cluster.environment | ({"PYTHONPATH": f"{SOURCES}/host"} if SOURCES else {})
        self._api, self._kubelets, self._kubelet_context = None, {}, None

    def start(self):
        self.broker.start()
        self.power_on(CONTROL)
        self.await_ready(CONTROL)
        for node in WORKERS:
            self.power_on(node)
        for node in WORKERS:
            self.await_ready(node)
        with archive.opened(self.create_backup()) as backup:
            self._kubelet_context = survivors.api_server_context(backup.credentials)

    def close(self):
        for node in list(self.processes):
            self.power_off(node)
        self.broker.stop()

    # --- processes ---

    def power_on(self, node):
        folder, address = self.folder / node, self.network.addresses[node]
        folder.mkdir(exist_ok=True)
        (folder / "ready.json").unlink(missing_ok=True)
        hardware = "cardputer" if node == BOARD else "devkit"
        words = [*self._program(node), "--name", node, "--data-dir", folder, "--hardware", hardware]
        words += ["--ready-file", folder / "ready.json", "--ingress", f"{address}:{INGRESS_PORT}"]
        if node == CONTROL:
            words += ["--listen", f"{address}:6443"]
        else:
            words += ["--worker", "--kubeconfig", self.folder / CONTROL / "worker.kubeconfig"]
        variables = [f"LD_PRELOAD={self._preload(words[0])}", f"KUBE32_TEST_CLOCKS={self.clocks.file}"]
        variables += [f"KUBE32_CHIP={self.chips[node].file}"] if node in self.chips else []
        command = [*self.network.plug(node), "setpriv", "--pdeathsig=KILL", "env", *variables, *words]
        with (self.folder / f"{node}.txt").open("ab") as log:
            self.processes[node] = subprocess.Popen(command, stdout=log, stderr=log, env=self._environment)

    def _program(self, node):
        if node == BOARD:
            return [BOARD_PROGRAM] if BOARD_PROGRAM else [node_program(), "--profile", "board"]
        if node == CONTROL and self.is_firmware:
            return [node_program(), "--control-plane", "--psram", "8Mi"]
        return [sys.executable, "-P", "-m", "kube32.sim"]

    def _preload(self, program):
        with Path(program).open("rb") as file:
            bits = 32 * file.read(5)[4]  # the ELF class
        library = self.folder / f"clocks{bits}.so"
        compile_preload(Path(__file__).with_name("timed_waits.c"), library, bits)
        return library

    def await_ready(self, node):
        def is_ready():
            assert self.processes[node].poll() is None, f"{node} has exited"
            return (self.folder / node / "ready.json").exists()

        poll(f"{node} is Ready", is_ready)

    def power_off(self, node, *, is_graceful=False):
        if is_graceful:
            self.processes[node].send_signal(signal.SIGTERM)
            self.processes[node].wait(PATIENCE_S)
        self.halt(node)
        if node in self.chips:
            self.chips[node].lose_power()

    def halt(self, node):
        """Ends the node's program and its connections. A chip's pins keep their levels."""
        process = self.processes.pop(node)
        self.network.unplug(node)
        process.kill()
        process.wait()
        self._disconnect(node)

    def erase(self, node):
        shutil.rmtree(self.folder / node)

    def is_retransmitting(self):
        return any(is_retransmitting(process.pid) for process in self.processes.values())

    def cli(self, *words):
        command = [BIN / "kube32-cli", *words]
        done = subprocess.run(
            command, env=self._environment, capture_output=True, text=True, timeout=2 * PATIENCE_S
        )
        assert done.returncode == 0, f"{shlex.join(map(str, command))}\n{done.stdout}{done.stderr}"
        return done.stdout + done.stderr

    def create_backup(self):
        file = str(self.folder / "cluster.backup")
        self.cli("backup", "create", file)
        return file

    # --- requests ---

    def api_connection(self, timeout_s):
        """A new connection, and the headers for its requests."""
        host, port, token, context = self.cluster.access
        connection = http.client.HTTPSConnection(host, port, context=context, timeout=timeout_s)
        return connection, {"Authorization": f"Bearer {token}"}

    def api(self, method, path, body=None, timeout_s=30):
        """The status and the JSON of the response. The status is 0 without one."""
        if CONTROL not in self.processes:
            return 0, {}
        self._api = self._api or self.api_connection(timeout_s)
        connection, headers = self._api
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        return _exchange(connection, method, path, body, headers | {"Content-Type": kind})

    def must(self, method, path, body=None):
        """Repeats a request until the API server responds. It must succeed."""
        status, answer = poll(path, lambda: (got := self.api(method, path, body))[0] and got)
        assert status < 300, f"{method} {path}: {status} {answer}"
        return answer

    def outputs(self, node):
        """The level of each output pin and of SERIAL_RELAY, or None if the node does not respond.

        A worker is asked directly, so that its pins are also seen while the control plane cannot reach it.
        """
        if node == CONTROL:
            status, board = self.api("GET", f"/api/v1/nodes/{node}/proxy/hardware")
        elif connection := self._kubelet(node):
            status, board = _exchange(connection, "GET", "/hardware", None, {})
        else:
            return None
        if status != 200:
            self._disconnect(node)
            return None
        levels = {pin["pin"]: pin["level"] for pin in board["pins"] if pin["mode"] == "output"}
        return levels | {SERIAL_RELAY: serial_level(bytes.fromhex(board.get("uart", {}).get("1", "")))}

    def _kubelet(self, node):
        if node in self.processes and node not in self._kubelets:
            for port in listening_ports(self.processes[node].pid) - {INGRESS_PORT}:
                address = self.network.addresses[node], port
                self._kubelets[node] = _KubeletConnection(node, address, self._kubelet_context)
        return self._kubelets.get(node)

    def _disconnect(self, node):
        if node == CONTROL and self._api:
            self._api[0].close()
        if connection := self._kubelets.pop(node, None):
            connection.close()

    def await_turn(self, node):
        """Returns when the node has processed what it had received, such as the end of a connection."""
        for _ in range(2):
            poll(f"{node} responds", lambda: self.outputs(node) is not None)


class _KubeletConnection(http.client.HTTPConnection):
    def __init__(self, node, address, context):
        super().__init__(*address, timeout=30)
        self._name, self._context = node + NAMES.node_server_suffix, context

    def connect(self):
        super().connect()
        with closing(self.sock):
            self.sock = self._context.wrap_socket(self.sock, server_hostname=self._name)


def _exchange(connection, method, path, body, headers):
    """Tries a GET twice, because the server may have closed an idle connection."""
    for _ in range(1 + (method == "GET")):
        with suppress(*UNREACHABLE):
            connection.request(method, path, body and json.dumps(body), headers)
            response = connection.getresponse()
            data = response.read()
            return response.status, json.loads(data) if data.startswith(b"{") else {}
        connection.close()
    return 0, {}
