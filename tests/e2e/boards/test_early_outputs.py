"""A control plane's Devices and rules after a power cut, while its Wi-Fi is still connecting."""

import http.client
import re
import signal
from contextlib import closing

from kube32.contract import text
from tests.e2e.support.desk import CORE
from tests.e2e.support.desk import DEVICES as DEVICES_PATH
from tests.e2e.support.wired_devkit import DEVICES, FAN, HEATER, IDLE, LAMP, RULES, VALVE, Board
from tests.patience import PATIENCE_S

EARLY = "starting Devices and rules without waiting for the network"
RELAY = """import time
from kube32 import driver

print("began", time.time_ns())


@driver.outputs("coil")
def switch(index, on):
    pass
"""
OFFLINE = text.statuses.resumed_offline(node="card")


def _cut_power(board):
    board.process.stop(signal.SIGKILL)
    board.chip.lose_power()
    board.chip.stall_access_point()


def _deploy(board, **files):
    project = board.cluster.folder / "house"
    for name, content in files.items():
        (project / f"{name}.yaml").write_text(content)
    board.cluster.cli("deploy", str(project), "--node", "card")
    board.await_stored_routes()


def _served_pods(board):
    """The pod port lists them if a request names none."""
    with closing(http.client.HTTPConnection("127.0.0.1", board.port, timeout=PATIENCE_S)) as connection:
        connection.request("GET", "/")
        return connection.getresponse().read().decode()


def _restarts(board):
    statuses = {pod["metadata"]["name"]: pod["status"]["containerStatuses"][0] for pod in board.pods()}
    return {name: status["restartCount"] for name, status in statuses.items() if status["ready"]}


def test_devices_and_rules_start_before_the_network_and_programs_after_it(own_cluster):
    board = Board(own_cluster, "control plane")
    own_cluster.cli("push", "examples/events/events.wasm")
    spec = {"nodeName": "card", "containers": [{"name": "a", "image": "wasm://events"}]}
    board.desk.send("POST", f"{CORE}/pods", {"metadata": {"name": "program"}, "spec": spec})
    board.desk.wait(f"{CORE}/pods/program", lambda pod: pod["status"]["phase"] == "Running")
    board.await_stored_routes()
    before = _restarts(board)
    _cut_power(board)
    board.boot()
    board.await_pins(IDLE)
    board.send("fan", on=True)
    served = _served_pods(board)
    assert "default/heater-driver" in served and "default/program" not in served
    assert EARLY in board.process.log and OFFLINE not in board.process.log

    def has_restarted_each_once():
        assert board.chip.pins() == IDLE | {FAN: 1}
        is_ready = (board.process.folder / "ready.json").exists()
        return is_ready and _restarts(board) == {name: count + 1 for name, count in before.items()}

    board.chip.set_access_point(True)
    own_cluster.until("all pods are Ready", has_restarted_each_once)


def test_after_a_crash_the_outputs_wait_for_the_network(own_cluster):
    board = Board(own_cluster, "control plane")
    board.crash()
    board.chip.stall_access_point()
    earlier = len(board.process.log)
    board.boot()
    own_cluster.until("the node waits", lambda: text.board.no_network() in board.process.log[earlier:])
    assert board.chip.pins() == {} and EARLY not in board.process.log
    board.chip.set_access_point(True)
    board.await_pins(IDLE)


def test_a_device_that_is_being_deleted_does_not_start_early(own_cluster):
    board = Board(own_cluster, "control plane")
    own_cluster.kubectl(
        "patch", "device/valve", "--type=merge", "-p", '{"metadata":{"finalizers":["a.io/b"]}}'
    )
    board.desk.send("DELETE", f"{DEVICES_PATH}/valve")
    _cut_power(board)
    board.boot()
    board.await_pins({HEATER: 1, LAMP: 1, FAN: 0})
    board.send("fan", on=True)
    assert VALVE not in board.chip.pins() and OFFLINE not in board.process.log


def test_rules_with_a_schedule_wait_for_the_clock_instead_of_their_failsafe(own_cluster):
    board = Board(own_cluster, "control plane")
    period = "between 00:00 and 12:00 and between 13:00 and 14:00"
    never = f"- {{while: {period}, then: valve on without limit, failsafe: on}}\n"
    _deploy(board, devices=f"timezone: UTC\n{DEVICES}", rules=RULES + never)
    _cut_power(board)
    board.clocks.unset()
    board.boot()
    board.await_pins(IDLE | {HEATER: 0})
    for is_on in (True, False):
        board.send("fan", on=is_on)
    assert board.chip.pins() == IDLE | {HEATER: 0}

    def has_rules():
        assert board.chip.pins()[VALVE] == 0
        return board.chip.pins() == IDLE

    board.clocks.set(wall_ahead_s=0)
    own_cluster.until("the rules act", has_rules)
    assert OFFLINE not in board.process.log


def test_a_python_driver_that_rules_need_starts_before_the_others(own_cluster):
    board = Board(own_cluster, "control plane")
    (own_cluster.folder / "house" / "relay.py").write_text(RELAY)
    relays = "  a-spare: {driver: relay.py}\n  z-needed: {driver: relay.py}\n"
    _deploy(board, devices=DEVICES + relays, rules=RULES + "- {while: demand > 3, then: z-needed.coil on}\n")
    before = _restarts(board)
    _cut_power(board)
    board.chip.set_access_point(True)
    board.boot()
    board.await_ready()
    restarted = {name: count + 1 for name, count in before.items()}
    own_cluster.until("all pods are Ready", lambda: _restarts(board) == restarted)

    def began(device):
        return int(re.findall(r"began (\d+)", own_cluster.kubectl("logs", f"{device}-driver"))[-1])

    assert EARLY in board.process.log
    assert began("z-needed") < began("a-spare")
