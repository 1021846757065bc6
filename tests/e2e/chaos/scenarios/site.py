"""A cluster of devkits that record their pin changes, and the clients of its API."""

import http.client
import json
import select
import threading
import time
from contextlib import closing, contextmanager, suppress

import pytest

from kube32.hardware.history import VARIABLE
from tests.conftest import SimCluster, node_program, own_port
from tests.patience import PATIENCE_S
from tests.support.pin_history import PinChanges
from tests.support.waiting import poll

# The rules give up a call after 2 s, and then apply their failsafes.
_STALL_S = 1.7
_PROBE_S = 0.5


class NoResponseError(Exception):
    """A request may or may not have been carried out."""


class Client:
    """One connection to the API server, for one thread at a time."""

    def __init__(self, cluster):
        host, port, token, context = cluster.access
        self._connection = http.client.HTTPSConnection(host, port, context=context, timeout=PATIENCE_S)
        self._headers = {"Authorization": f"Bearer {token}"}

    def close(self):
        self._connection.close()

    def send(self, method, path, body=None):
        """The status and the JSON of the response. It waits while a board's API server is full."""
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        return poll(path, lambda: (got := self._exchange(method, path, data))[0] != 429 and got)

    def get(self, path):
        """The JSON of a successful response, or else {}."""
        with suppress(NoResponseError):
            status, answer = self.send("GET", path)
            return answer if status == 200 else {}
        return {}

    def _exchange(self, method, path, data):
        connection = self._connection
        if connection.sock and select.select([connection.sock], [], [], 0)[0]:  # closed by the server
            connection.close()
        try:
            connection.request(method, path, data, self._headers)
            response = connection.getresponse()
            answer = response.read()
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            raise NoResponseError(f"{method} {path}: {error!r}") from error
        return response.status, json.loads(answer) if answer.startswith(b"{") else {}


class Site:
    """The first node is the control plane. `stalls` has the periods in which a node was found to be too slow."""

    def __init__(self, folder, kind, nodes, *, long_leases):
        self.folder, self.is_firmware, self.nodes = folder, kind == "firmware", nodes
        self.cluster = SimCluster(folder, long_leases=long_leases, control_plane_kind="simulator")
        (folder / "pins.txt").touch()
        self.pins = PinChanges(folder / "pins.txt")
        self.stalls = []
        self._port = own_port()

    def close(self):
        for process in self.cluster.processes.values():
            process.popen.kill()
            process.popen.wait()

    def power_on(self, nodes):
        """Returns when they are Ready. At the first start, the workers need the control plane's kubeconfig."""
        for node in sorted(nodes, key=self.nodes.index):
            self._start(node, wait=not self.cluster.processes)
        for node in nodes:
            process = self.cluster.processes[node]

            def is_ready(process=process):
                assert process.popen.poll() is None, process.log
                return (process.folder / "ready.json").exists()

            poll(f"{node} is Ready", is_ready)

    def cut_power(self, nodes):
        for node in nodes:
            self.pins.cut_power(node, self.cluster.processes[node].popen)

    def _start(self, node, *, wait):
        if node == self.nodes[0]:
            role = ["--listen", f"127.0.0.1:{self._port}", "--no-ingress"]
            role += ["--control-plane", "--psram", "8Mi"] if self.is_firmware else []
        else:
            role = ["--worker", "--kubeconfig", str(self.cluster.kubeconfig.with_name("worker.kubeconfig"))]
            role += ["--profile", "board-psram"] if self.is_firmware else []
        program = {"program": node_program()} if self.is_firmware else {}
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv(VARIABLE, str(self.pins.file))
            self.cluster.start(node, "--hardware", "devkit-octal", *role, keeps=True, wait=wait, **program)

    @contextmanager
    def watching_for_stalls(self):
        done = threading.Event()
        thread = threading.Thread(target=self._probe, args=[done])
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def _probe(self, done):
        """A round begins with its pause, so that it also notices when this whole computer is stalled."""
        with closing(Client(self.cluster)) as client:
            while not done.is_set():
                began_s = time.monotonic()
                done.wait(_PROBE_S)
                for node in self.nodes:
                    client.get(f"/api/v1/nodes/{node}/proxy/healthz")
                if time.monotonic() - began_s > _STALL_S:
                    self.stalls.append((began_s, time.monotonic()))
