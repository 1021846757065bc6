"""A cluster of devkits that record their pin changes, and the clients of its API."""

import json
from contextlib import suppress

import pytest

from kube32.client.http import HttpTransport
from kube32.client.transport import TransportError
from kube32.hardware.history import VARIABLE
from kube32.system import virtual_time
from tests.conftest import SimCluster, node_program, own_port
from tests.e2e.chaos.scenarios.clock import Clock
from tests.patience import PATIENCE_S
from tests.support.pin_history import PinChanges


class NoResponseError(Exception):
    """A request may or may not have been carried out."""


class Client:
    """One connection to the API server, for one thread at a time."""

    def __init__(self, site):
        host, port, token, context = site.cluster.access
        self._clock = site.clock
        self._transport = HttpTransport(f"https://{host}:{port}", ssl_context=context, token=token)

    def close(self):
        self._clock.wait(self._transport.close())

    def send(self, method, path, body=None):
        """The status and the JSON of the response. It waits while a board's API server is full."""
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        status, answer = self._clock.poll(
            path, lambda: (got := self.exchange(method, path, data))[0] != 429 and got
        )
        return status, json.loads(answer) if answer.startswith(b"{") else {}

    def get(self, path):
        """The JSON of a successful response, or else {}."""
        with suppress(NoResponseError):
            status, answer = self.send("GET", path)
            return answer if status == 200 else {}
        return {}

    def exchange(self, method, path, data=None):
        """The status and the body of the response."""

        headers = {"Content-Type": "application/merge-patch+json"} if method == "PATCH" else {}

        async def exchange():
            sending = self._transport.send(method, path, headers=headers, body=data, timeout_s=PATIENCE_S)
            async with await sending as response:
                return response.status, await response.read()

        try:
            return self._clock.wait(exchange())
        except (TransportError, TimeoutError) as error:
            raise NoResponseError(f"{method} {path}: {error!r}") from error


class Site:
    """The first node is the control plane. All run in virtual time."""

    def __init__(self, folder, kind, nodes):
        self.folder, self.is_firmware, self.nodes = folder, kind == "firmware", nodes
        self.cluster = SimCluster(folder, control_plane_kind="simulator", cold=True)
        (folder / "pins.txt").touch()
        self.pins = PinChanges(folder / "pins.txt")
        self.clock = Clock()
        self._port = own_port()

    def close(self):
        self.clock.close()
        for process in self.cluster.processes.values():
            process.popen.kill()
            process.popen.wait()

    def cli(self, *words, **options):
        return self.clock.command(lambda: self.cluster.cli(*words, **options))

    def power_on(self, nodes):
        """Returns when they are Ready. At the first start, the workers need the control plane's kubeconfig."""
        nodes = sorted(nodes, key=self.nodes.index)
        if not self.cluster.processes and nodes[1:]:
            self.power_on([nodes.pop(0)])
        joins = self.clock.conductor.joins + len(nodes)
        for node in nodes:
            self._start(node)
        self.clock.admit(joins)
        for node in nodes:
            process = self.cluster.processes[node]

            def is_ready(process=process):
                assert process.popen.poll() is None, process.log
                return (process.folder / "ready.json").exists()

            self.clock.poll(f"{node} is Ready", is_ready)

    def cut_power(self, nodes):
        for node in nodes:
            process = self.cluster.processes[node].popen
            self.clock.conductor.expect_exit(process.pid)
            self.pins.cut_power(node, process, self.clock.now)

    def _start(self, node):
        if node == self.nodes[0]:
            role = ["--listen", f"127.0.0.1:{self._port}", "--no-ingress"]
            role += ["--control-plane", "--psram", "8Mi"] if self.is_firmware else []
        else:
            role = ["--worker", "--kubeconfig", str(self.cluster.kubeconfig.with_name("worker.kubeconfig"))]
            role += ["--profile", "board-psram"] if self.is_firmware else []
        program = {"program": node_program()} if self.is_firmware else {}
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv(VARIABLE, str(self.pins.file))
            patch.setenv(virtual_time.VARIABLE, self.clock.conductor.address)
            self.cluster.start(node, "--hardware", "devkit-octal", *role, keeps=True, wait=False, **program)
