"""A devkit with four outputs and a rule, whose pins are read at its chip model."""

import http.client
import json
import signal
from contextlib import closing, suppress

import pytest

from kube32.contract import LIMITS, NAMES
from tests.conftest import node_program, own_port
from tests.e2e.support.chip import Chip
from tests.e2e.support.clocks import make_clocks
from tests.e2e.support.desk import CORE, Desk
from tests.patience import PATIENCE, PATIENCE_S

VALVE, HEATER, LAMP, FAN = 4, 5, 6, 7
DEVICES = f"""devices:
  valve: {{driver: switch, pins: {{pin: {VALVE}}}, config: {{max-on-s: 20}}}}
  heater: {{driver: switch, pins: {{pin: {HEATER}}}}}
  lamp: {{driver: light, pins: {{pin: {LAMP}}}, config: {{active: low, brightness-pct: 50}}}}
  fan: {{driver: switch, pins: {{pin: {FAN}}}}}
"""
STRIP = "  shelf: {driver: strip, pins: {pin: 15}, config: {pixels: 8}}\n"
RULES = """numbers:
  demand: {min: 0, max: 10, initial: 5}
rules:
- {while: demand > 3, then: heater on}
"""
IDLE = {VALVE: 0, HEATER: 1, LAMP: 1, FAN: 0}


class Board:
    """A devkit with the project above, as a whole cluster or as a worker."""

    def __init__(self, cluster, role):
        self.cluster, self.desk = cluster, Desk(cluster)
        self.chip, self.clocks = Chip(cluster.folder / "chip"), make_clocks(cluster.folder, "card")
        self.port = own_port()
        self.arguments = ["--hardware", "devkit", "--pod-port", str(self.port)]
        if role == "worker":
            cluster.control_plane()
            self.arguments += [
                "--worker",
                "--kubeconfig",
                str(cluster.kubeconfig.with_name("worker.kubeconfig")),
            ]
        else:
            self.arguments += ["--control-plane", "--no-ingress", "--listen", f"127.0.0.1:{own_port()}"]
        self.boot()
        self.await_ready()
        (project := cluster.folder / "house").mkdir()
        (project / "devices.yaml").write_text(DEVICES)
        (project / "rules.yaml").write_text(RULES)
        cluster.cli("deploy", str(project), "--node", "card")
        self.await_pins(IDLE)
        self.await_stored_routes()

    def boot(self):
        with self.clocks.used(), pytest.MonkeyPatch.context() as patch:
            patch.setenv("KUBE32_CHIP", str(self.chip.file))
            self.process = self.cluster.start(
                "card", *self.arguments, program=node_program(), keeps=True, wait=False
            )

    def await_ready(self):
        self.cluster.until("the node is Ready", (self.process.folder / "ready.json").exists)

    def await_pins(self, levels):
        self.cluster.until(f"the pins are {levels}", lambda: self.chip.pins() == levels)

    def crash(self):
        self.process.stop(signal.SIGKILL)
        self.chip.crash()

    def send(self, device, **members):
        """Sends a command at the board's own port, until it is executed."""

        def is_executed():
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_S)
            with closing(connection), suppress(ConnectionError):
                body = json.dumps({"action": "set", **members})
                connection.request("POST", "/", body, {NAMES.header_pod: f"default/{device}-driver"})
                return connection.getresponse().status == 200

        self.cluster.until(f"{device} executes a command", is_executed)

    def pods(self):
        with suppress(OSError):
            return self.desk.send("GET", f"{CORE}/pods")[1].get("items")

    def await_stored_routes(self):
        """A clock step makes the node store its routes."""
        self.cluster.kubectl("wait", "--for=condition=Ready", "pods", "--all", PATIENCE)
        self.clocks.advance(LIMITS.node_port_retry_ms / 1000)
        for _ in range(2):
            self.send("fan", on=False)
