"""A part on a bus is off after its Device has left, whoever has deleted or moved it."""

import signal
from contextlib import closing

import pytest

from kube32.model.objects import is_true
from tests.conftest import SimCluster
from tests.e2e.python.cluster import write
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.projects import House
from tests.support.releases import latest

pytestmark = pytest.mark.both_control_planes
BOARD = ("--hardware", "devkit", "--sim-i2c", "miniscale")
# The red LED of a scale stands in for a relay.
PROJECT = {
    "devices.yaml": """
        devices:
          valve: {driver: valve.py, i2c: {address: 0x26, sda: 8, scl: 9}, config: {max-on-s: 600}}
    """,
    "valve.py": """
        from kube32 import driver

        i2c, address = driver.i2c()
        driver.output(lambda on: i2c.writeto_mem(address, 0x30, bytes([on])))
    """,
}
BROKEN = """
    from kube32 import driver

    levels = []

    @driver.output
    def switch(on):
        if True in levels:
            raise OSError("no reply")
        levels.append(on)
"""


def is_open(house, node):
    parts = house.send("GET", f"/api/v1/nodes/{node}/proxy/hardware")[1]["parts"]
    return parts["miniscale"]["values"]["led_r"]["value"] == 1


def open_valve(house, node):
    house.act("valve", action="set", on=True)
    assert is_open(house, node)


def test_a_move_and_a_removal_close_a_valve_or_warn(own_cluster, tmp_path):
    house, cli, folder = House(own_cluster), own_cluster.cli, write(tmp_path / "garden", PROJECT)
    own_cluster.control_plane("control", *BOARD)
    house.add_board("card", *BOARD[2:])
    cli("deploy", folder, "--node", "card")
    open_valve(house, "card")
    cli("deploy", folder, "--node", "control")
    assert not is_open(house, "card")

    open_valve(house, "control")
    assert "warning" not in cli("remove", folder, "--yes", code=None)
    assert not is_open(house, "control")

    cli("deploy", write(tmp_path / "garden", PROJECT | {"valve.py": BROKEN}), "--node", "card")
    house.act("valve", action="set", on=True)
    assert "warning: device/valve: it may still be on: " in cli("remove", folder, "--yes", code=None)
    assert not house.items(f"{CORE}/pods")


def test_another_address_closes_the_valve_at_the_old_one(own_cluster, tmp_path):
    house, cli = House(own_cluster), own_cluster.cli
    own_cluster.control_plane("control", *BOARD)
    devices = PROJECT["devices.yaml"].replace("max-on-s: 600", "restore: true")
    cli("deploy", write(tmp_path / "garden", PROJECT | {"devices.yaml": devices}))
    open_valve(house, "control")
    edited = write(tmp_path / "garden", PROJECT | {"devices.yaml": devices.replace("0x26", "0x27")})
    assert "which turns valve off" in cli("deploy", edited, code=None)
    assert not is_open(house, "control")


@pytest.mark.tier("nightly")
def test_a_node_that_is_away_holds_nothing_up_and_gets_the_off_when_it_returns(own_cluster, tmp_path):
    own_cluster.long_leases = False
    house, folder = House(own_cluster), write(tmp_path / "garden", PROJECT)
    own_cluster.control_plane()
    card = house.add_board("card", *BOARD[2:])
    own_cluster.cli("deploy", folder, "--node", "card")
    open_valve(house, "card")

    card.popen.send_signal(signal.SIGSTOP)
    try:
        said = own_cluster.cli("remove", folder, "--yes", code=None)
        assert "may run until node card reconnects, and its outputs may stay on" in said
        assert "has not confirmed" not in said
        assert not house.items(DEVICES)
        house.wait("/api/v1/nodes/card", lambda node: not is_true(node, "Ready"))
    finally:
        card.popen.send_signal(signal.SIGCONT)
    house.wait(f"{CORE}/pods", lambda pods: pods.get("items") == [])
    assert not is_open(house, "card")


@pytest.mark.tier("nightly")
def test_remove_closes_a_valve_with_a_control_plane_of_the_latest_release(tmp_path, control_plane_kind):
    is_board = control_plane_kind == "firmware"
    old, folder = latest(with_firmware=is_board), write(tmp_path / "garden", PROJECT)
    with closing(SimCluster(tmp_path, control_plane_kind=control_plane_kind)) as cluster:
        house = House(cluster)
        options = (*BOARD, "--listen", "127.0.0.1:0", *["--control-plane"] * is_board)
        cluster.start("control", *options, "--no-ingress", program=old.k32node if is_board else old.sim)
        cluster.run(str(old.cli), "deploy", folder)
        open_valve(house, "control")
        cluster.cli("remove", folder, "--yes")
        assert not is_open(house, "control")
