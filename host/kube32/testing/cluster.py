"""The temporary cluster of a test, with its clock, its mocks and its faults."""

import asyncio
import base64
import ssl
import time
from dataclasses import asdict
from datetime import tzinfo
from typing import Self

import orjson

from kube32.client.http import HttpTransport
from kube32.contract import NAMES
from kube32.net import mock_log
from kube32.system import files, processes
from kube32.system.disk import write_atomic
from kube32.testing import mock_server
from kube32.testing.costs import Costs
from kube32.testing.history.record import Record
from kube32.testing.temporary import Temporary
from kube32.testing.timing.real import RealTime
from kube32.testing.world import Clock, Mock

NAME = "test"
WORKER = f"{NAME}-board"


class TemporaryCluster(Temporary):
    """An async context manager. `options` are those of `kube32-sim up`."""

    def __init__(self, *options: str) -> None:
        super().__init__("test", NAME, ["--no-ingress", *options])
        self.time = RealTime()
        self._names = [NAME]
        self._offset_s = 0.0
        self._has_date = True
        self._mocks: list[Mock] = []

    async def __aenter__(self) -> Self:
        await super().__aenter__()
        self._clock_file, self._mocks_file = self._folder / "clock.txt", self._folder / "mocks.json"
        self._environment["KUBE32_TEST_CLUSTER"] = "1"
        self._environment["KUBE32_POD_CLOCK"] = str(self._clock_file)
        self._environment["KUBE32_MOCKS"] = str(self._mocks_file)
        pin_file, self.time.hold_file = self._folder / "pins.txt", self._folder / "hold"
        self._environment["KUBE32_PIN_HISTORY"] = str(pin_file)
        self._environment["KUBE32_HOLD_PODS"] = str(self.time.hold_file)
        self.record = Record(pin_file, self.time)
        self.time.before_pause = self.record.note_stop
        return self

    async def add_worker(self, server: str, token: str, *options: str, name: str = WORKER) -> None:
        """Adds a simulator node as a process that outlives the control plane's. Raises UserError."""
        self._environment["KUBE32_TOKEN"] = token
        await self._run("join", server, "--name", name, "--", *options)
        del self._environment["KUBE32_TOKEN"]
        self._names.append(name)

    def set_clock(self, clock: Clock, zone: tzinfo) -> None:
        """Shifts the wall clock of all pods, also across restarts."""
        now_s = self._default_date_s()
        unix_s = clock.unix_s(now_s + self._offset_s, zone)
        self._has_date = bool(unix_s)
        self._offset_s = unix_s - now_s if unix_s else self._offset_s
        self._shift_date(round(1000 * (unix_s - now_s)))

    def date_s(self) -> float:
        """Returns the wall clock of the pods, or 0 while it is unset."""
        return self._default_date_s() + self._offset_s if self._has_date else 0

    def _default_date_s(self) -> float:
        return time.time()

    def _shift_date(self, shift_ms: int) -> None:
        write_atomic(self._clock_file, b"%d" % shift_ms, durable=False)

    def add_mock(self, mock: Mock) -> None:
        """Has the nodes respond in place of an outside host (kube32.egress.mocks)."""
        self._mocks.append(mock)
        rows = [asdict(each) | {"body": base64.b64encode(each.body).decode()} for each in self._mocks]
        write_atomic(self._mocks_file, orjson.dumps(rows), durable=False)

    def _add_peer(self, target: str, port: int) -> None:
        """Has the control plane send the sockets for HOST:PORT[/udp] to a port of this computer."""
        mock_log.add_peer(self._mocks_file, target, port)

    def mock_calls(self) -> list[mock_log.Call]:
        """The requests that mocked hosts have received, in order."""
        return mock_log.read(self._mocks_file)

    async def serve_mocks(self) -> asyncio.Server:
        """For a control plane that is a board's firmware. Call it before `start`, and close the server."""
        server = await mock_server.start(self._mocks_file)
        self._environment[mock_server.VARIABLE] = str(server.sockets[0].getsockname()[1])
        return server

    def count_costs(self, costs: Costs) -> None:
        """Has the simulator's nodes record what calls cost. Call it before `start`."""
        self._environment |= costs.environment(self._folder)

    def count_lines(self, variables: dict[str, str]) -> None:
        """Gives the simulator's nodes the result of `Measurement.prepare`. Call it before `start`."""
        self._environment |= variables

    def forbid_unmocked(self) -> None:
        """Has the nodes refuse calls of outside hosts that have no mock."""
        mock_log.forbid_unmocked(self._mocks_file)

    def unmocked_hosts(self) -> list[str]:
        """The outside hosts without a mock that pods have called or tried to call."""
        return mock_log.unmocked_hosts(self._mocks_file)

    async def stop_control_plane(self, node: str, address: str) -> HttpTransport:
        """Kills it. Returns a connection to the kubelet at `address`, with the control plane's certificate."""
        await self.cut(NAME)
        pki = self._folder / NAME / "pki"
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(pki / "ca.pem")
        context.load_cert_chain(pki / "apiserver-kubelet-client.pem")
        return HttpTransport(
            f"https://{address}", ssl_context=context, server_hostname=node + NAMES.node_server_suffix
        )

    async def cut(self, node: str) -> None:
        """Kills one node."""
        await asyncio.to_thread(self._kill, node)

    async def start_node(self, node: str) -> None:
        """Raises UserError."""
        await self._run("start", node)

    async def restart(self, *, power_cut: bool, outage_s: float = 0) -> None:
        """Stops all nodes, gracefully or with SIGKILL, and starts them again after the outage. Raises UserError."""
        if power_cut:
            await asyncio.to_thread(self._kill)
        else:
            for name in reversed(self._names):
                await self._stop(name)
        await asyncio.sleep(outage_s)
        for name in self._names:
            await self._run("start", name)

    async def _stop(self, name: str) -> None:
        await self._run("stop", name)

    def _kill(self, name: str = "*") -> None:
        for node, pid in self._running(name).items():
            self._signal(pid, processes.KILL)
            self._wait_for_exit(node)

    def _running(self, name: str = "*") -> dict[str, int]:
        """The process ID of each node that matches and runs."""
        found = {}
        for ready in sorted(self._folder.glob(f"{name}/ready.json")):
            with (ready.parent / "lock").open("rb") as lock:
                try:
                    files.lock(lock.fileno(), shared=True)
                except BlockingIOError:  # the node runs, so its process ID is current
                    found[ready.parent.name] = orjson.loads(ready.read_bytes())["pid"]
        return found

    def _signal(self, pid: int, number: int) -> None:
        processes.send_signal(pid, number)

    def _wait_for_exit(self, node: str) -> None:
        with (self._folder / node / "lock").open("rb") as lock:
            files.lock(lock.fileno(), shared=True, wait=True)
