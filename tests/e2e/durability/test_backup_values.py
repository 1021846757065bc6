"""Setpoints and totals on a control plane and its workers, through a backup and its restore."""

import json
import signal
import zipfile

import pytest

from tests.conftest import own_port
from tests.e2e.support.projects import House

pytestmark = pytest.mark.both_control_planes
NUMBERS = "numbers: {setpoint: {max: 30, initial: 21}}"


def as_released(source, target):
    """A backup without saved state, as 0.3.0 writes it."""
    with zipfile.ZipFile(source) as old, zipfile.ZipFile(target, "w") as new:
        for name in old.namelist():
            if name == "backup.json":
                manifest = json.loads(old.read(name))
                del manifest["savedStates"]
                new.writestr(name, json.dumps(manifest))
            elif not name.startswith("states/"):
                new.writestr(name, old.read(name))
    return str(target)


def test_values_are_restored_or_named(own_cluster, control_plane_kind, tmp_path):
    cluster, house, port = own_cluster, House(own_cluster), own_port()
    folder, backup = cluster.folder / "control", str(tmp_path / "home.backup")
    board = ("--control-plane", "devkit") * (control_plane_kind == "firmware")

    def start():
        options = ("--listen", f"127.0.0.1:{port}", "--hardware", "devkit", *["--enable-flash"] * bool(board))
        return cluster.start("control", *options, keeps=True)

    def restore(file, place, *options):
        return cluster.cli("backup", "restore", file, "--data-dir", str(place), *board, *options, code=None)

    def values():
        return house.readings("setpoint")["value"], house.readings("meter")["energy_kwh"]

    process, meter = start(), {"driver": "pulse-meter", "pins": {"pin": 7}}
    cluster.cli("deploy", house.write("energy", {"meter": meter}, NUMBERS))
    house.act("setpoint", action="set", value=30)
    house.act("meter", action="reset", total=12345)
    assert "Devices" not in cluster.cli("backup", "create", backup, code=None)
    assert "default/devices/meter, default/devices/setpoint" in cluster.cli("backup", "inspect", backup)
    house.act("meter", action="reset", total=12400)
    house.create("later", driver="number", nodeSelector={"kubernetes.io/hostname": "control"})
    house.act("later", action="set", value=7)
    process.stop()

    released = as_released(backup, tmp_path / "released.backup")
    assert "which are reset: default/meter, default/setpoint" in restore(released, tmp_path / "other")
    said = restore(released, folder, "--replace")
    assert "starts: default/devices/later" in said and "reset" not in said
    process = start()
    assert values() == (30, 12400)
    process.stop()

    folder.rename(tmp_path / "dead")
    assert "these Devices" not in restore(backup, folder)
    start()
    assert values() == (30, 12345)


def test_a_workers_total_outlasts_the_restore_of_a_backup_that_lacks_its_meter(
    own_cluster, control_plane_kind, tmp_path
):
    cluster, house, listen = own_cluster, House(own_cluster), ("--listen", f"127.0.0.1:{own_port()}")
    board = ("--control-plane", "devkit") * (control_plane_kind == "firmware")

    def start():
        cluster.start("control", *listen, *["--enable-flash"] * bool(board), keeps=True)

    def restore(name):
        cluster.processes["control"].stop()
        target = ("--data-dir", str(cluster.folder / "control"), "--replace")
        cluster.cli("backup", "restore", str(tmp_path / name), *target, *board)
        start()

    def has_state():
        status, _, body = cluster.http("GET", "/api/v1/nodes/card/proxy/savedStates")
        return b"devices/meter" in body if status == 200 else None

    start()
    house.add_board("card")
    cluster.cli("backup", "create", str(tmp_path / "older"))
    house.create("meter", driver="pulse-meter", pins={"pin": 7})
    house.readings("meter")
    house.act("meter", action="reset", total=777)
    assert has_state()
    cluster.cli("backup", "create", str(tmp_path / "right"))
    restore("older")
    cluster.until("the worker finds the meter deleted", lambda: has_state() is False)
    restore("right")
    assert house.readings("meter")["energy_kwh"] == 777


def test_a_dead_workers_values_reach_its_replacement(own_cluster, tmp_path):
    cluster, house, backup = own_cluster, House(own_cluster), str(tmp_path / "home.backup")
    cluster.control_plane("control")
    house.add_board("card")
    house.add_board("spare")
    lamp = {"driver": "switch", "pins": {"pin": 1}, "config": {"restore": True}}
    folder = house.write("heating", {"lamp": lamp}, NUMBERS)
    cluster.cli("deploy", folder, "--node", "card")
    house.act("setpoint", action="set", value=27)
    said = cluster.cli("backup", "create", backup, code=None)
    assert "these Devices restore is not included: default/lamp" in said and "these workers" not in said
    restore = ("backup", "restore-state", backup)
    assert "would overwrite the values" in cluster.cli(*restore, "card", "--node=card", code=1)
    assert "no saved state of node nowhere" in cluster.cli(*restore, "nowhere", "--node=spare", code=1)

    cluster.processes["card"].stop(signal.SIGKILL)
    said = cluster.cli("backup", "create", str(tmp_path / "later.backup"), code=None)
    assert "these workers is not included; repeat the backup while they are Ready: card" in said
    cluster.cli("node", "remove", "card", "--no-drain")
    assert "default/devices/setpoint restored on node spare" in cluster.cli(*restore, "card", "--node=spare")
    cluster.cli("deploy", folder, "--node", "spare", "--force")
    assert house.readings("setpoint")["value"] == 27
