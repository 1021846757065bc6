"""A board's outputs through a crash, a hang and a missing router. They are read at the pins of its chip model."""

import signal

import pytest

from kube32.contract.limits import CONSTANTS
from tests.e2e.support.wired_devkit import DEVICES, FAN, HEATER, IDLE, LAMP, STRIP, VALVE, Board
from tests.patience import PATIENCE_S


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
