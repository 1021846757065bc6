"""A board's outputs through a crash, a hang and a missing router. They are read at the pins of its chip model."""

import http.client
import json
import signal
from contextlib import closing, suppress

import pytest

from kube32.contract import LIMITS, NAMES
from kube32.contract.limits import CONSTANTS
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


def _container(pod):
    return pod["status"].get("containerStatuses", [{}])[0]


def _waits_for_safe_boot(pod):
    return _container(pod).get("state", {}).get("waiting", {}).get("reason") == "SafeBoot"


def test_a_safe_boot_without_a_router_turns_a_strip_off(own_cluster):
    board = Board(own_cluster, "worker")
    project = own_cluster.folder / "house"
    (project / "devices.yaml").write_text(DEVICES + STRIP)
    own_cluster.cli("deploy", str(project), "--node", "card")
    for _ in range(CONSTANTS.board_crashes - 1):
        board.crash()
        board.boot()
        board.await_ready()
    board.send("shelf", on=True)
    board.crash()
    # The strip's model needs the network. The node deletes this file after the black frame.
    in_use = board.process.folder / "outputs/strips"
    assert in_use.exists()

    board.chip.set_access_point(False)
    board.boot()
    own_cluster.until("the strip is dark", lambda: not in_use.exists())


@pytest.mark.parametrize("role", ["control plane", "worker"])
def test_a_safe_boot_releases_the_pins_and_shows_that_no_pod_runs(own_cluster, role):
    board = Board(own_cluster, role)
    for _ in range(CONSTANTS.board_crashes - 1):
        board.crash()
        board.boot()
        board.await_ready()
        board.send("valve", on=False)
    board.send("valve", on=True)
    board.send("lamp", on=True)
    board.await_pins(IDLE | {VALVE: 1, LAMP: "pwm"})
    board.crash()
    assert board.chip.pins()[VALVE] == 1, "a crash resets only the CPUs"

    board.boot()
    board.await_pins({})
    board.clocks.advance(CONSTANTS.board_settled_ms / 1000)  # the radio starts
    own_cluster.until(
        "all pods wait", lambda: (pods := board.pods()) and all(map(_waits_for_safe_boot, pods))
    )
    listed = own_cluster.kubectl("get", "pods")
    assert "SafeBoot" in listed and "Running" not in listed
    own_cluster.until("no Device runs", lambda: "Running" not in own_cluster.kubectl("get", "devices"))
    assert board.chip.pins() == {}
    if role == "control plane":  # a worker's line comes from the chip's own start
        assert "it is in safe mode" in board.process.log

    # The safe boot ends by itself. Its routes name no Ready driver, and the rules must work offline all the same.
    board.chip.set_access_point(False)
    board.clocks.advance(CONSTANTS.board_safe_ms / 1000)
    board.await_pins(IDLE)


def test_time_limits_end_while_the_node_hangs(own_cluster):
    board = Board(own_cluster, "control plane")
    board.send("valve", on=True)
    board.send("lamp", on=True, for_s=20)
    board.send("fan", on=True)
    board.chip.hang()
    assert board.chip.pins() == {VALVE: 1, HEATER: 1, LAMP: "pwm", FAN: 1}
    board.clocks.advance(20)
    board.await_pins(IDLE | {FAN: 1})
    assert board.process.popen.poll() is None, "the outputs did not wait for the reset"

    board.chip.end_hang()  # it was only busy
    board.send("lamp", on=True)
    assert board.chip.pins() == IDLE | {FAN: 1, LAMP: "pwm"}

    board.chip.hang()
    board.clocks.advance(CONSTANTS.board_stuck_ms / 1000)
    board.process.popen.wait(PATIENCE_S)
    assert "the node's task is stuck" in board.process.log
    board.boot()
    board.await_pins(IDLE)


def test_a_control_plane_runs_its_devices_and_rules_without_a_network(own_cluster):
    board = Board(own_cluster, "control plane")
    uids = {pod["metadata"]["uid"] for pod in board.pods()}
    board.process.stop(signal.SIGKILL)
    board.chip.lose_power()
    board.chip.set_access_point(False)
    board.boot()
    board.await_pins(IDLE)
    board.send("demand", value=1)
    board.await_pins(IDLE | {HEATER: 0})
    board.send("demand", value=9)
    board.send("fan", on=True)
    board.await_pins(IDLE | {FAN: 1})
    assert board.pods() is None, "the API server needs an address"

    def is_ready():
        assert board.chip.pins() == IDLE | {FAN: 1}
        pods = board.pods() if (board.process.folder / "ready.json").exists() else None
        return pods and all(_container(pod).get("ready") for pod in pods) and pods

    board.chip.set_access_point(True)
    assert {pod["metadata"]["uid"] for pod in own_cluster.until("the pods are Ready", is_ready)} == uids
    own_cluster.cli("devices", "set", "demand", "2")
    board.await_pins(IDLE | {FAN: 1, HEATER: 0})
