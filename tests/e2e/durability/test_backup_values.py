"""Setpoints, totals, levels and files on a control plane and its workers, through a backup and its restore."""

import json
import signal
import zipfile
from pathlib import Path

import pytest

from tests.conftest import own_port
from tests.e2e.support.desk import CORE
from tests.e2e.support.projects import House

pytestmark = pytest.mark.both_control_planes
NUMBERS = "numbers: {setpoint: {max: 30, initial: 21}}"
LIGHT = {"driver": "light", "pins": {"pin": 1}, "config": {"restore": True}}
RELAY = {"driver": "relay.py", "pins": {"pin": 2}, "config": {"restore": True}}
RELAY_DRIVER = """
from kube32 import driver
from machine import Pin

pin = Pin(driver.pin("pin"), Pin.OUT)


@driver.output
def relay(on):
    pin.value(on)
"""
PROGRAM = """
import os
from kube32 import route


@route("/", methods=("POST",))
def store(request):
    os.mkdir("empty")
    for name, text in (("settings.json", "{}"), ("logs/K\u00fcche 1.csv", "1,2\\n" * 300)):
        with open(name, "w") as file:
            file.write(text)
    return {}


@route("/")
def show(request):
    return {"names": os.listdir(), "texts": [open(name).read() for name in ("settings.json", "logs/K\u00fcche 1.csv")]}
"""
FILES = {"names": ["empty", "logs", "settings.json"], "texts": ["{}", "1,2\n" * 300]}
PROXY = "/api/v1/namespaces/default/services/heating/proxy/"


def deploy_heating(house, node):
    """Deploys a project with every kind of value, and gives each a value that differs from its initial one."""
    settings = json.dumps({"storage": True, "devices": {"lamp": LIGHT, "relay": RELAY}})
    folder = house.write("heating", settings, NUMBERS)
    Path(folder, "relay.py").write_text(RELAY_DRIVER)
    Path(folder, "main.py").write_text(PROGRAM, encoding="utf-8")
    house.cluster.cli("deploy", folder, "--node", node)
    house.act("setpoint", action="set", value=27)
    house.act("lamp", action="set", on=True, brightness_pct=40)
    house.act("relay", action="set", on=True)
    assert house.send("POST", PROXY, {})[0] == 200
    return folder


def assert_heating(house, *, is_on):
    assert house.readings("setpoint")["value"] == 27
    assert house.readings("lamp") == {"on": is_on, "brightness_pct": 40}
    assert house.readings("relay")["on"] is is_on
    assert house.wait(PROXY, lambda found: "names" in found) == FILES


def as_released(source, target):
    """A backup without saved state, as 0.3.0 writes it."""
    with zipfile.ZipFile(source) as old, zipfile.ZipFile(target, "w") as new:
        for name in old.namelist():
            if name == "backup.json":
                manifest = json.loads(old.read(name))
                del manifest["savedStates"], manifest["values"]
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

    def has_meter(endpoint):
        status, _, body = cluster.http("GET", f"/api/v1/nodes/card/proxy/{endpoint}")
        return b"meter" in body if status == 200 else None

    start()
    house.add_board("card")
    cluster.cli("backup", "create", str(tmp_path / "older"))
    house.create("meter", driver="pulse-meter", pins={"pin": 7})
    house.readings("meter")
    house.act("meter", action="reset", total=777)
    assert has_meter("savedStates") and has_meter("pods")
    cluster.cli("backup", "create", str(tmp_path / "right"))
    restore("older")
    cluster.until("the worker finds the meter deleted", lambda: has_meter("pods") is False)
    restore("right")
    assert house.readings("meter")["energy_kwh"] == 777


def test_a_new_control_plane_has_the_files_and_levels_of_the_old(own_cluster, control_plane_kind, tmp_path):
    cluster, house, backup = own_cluster, House(own_cluster), str(tmp_path / "home.backup")
    board, folder = (
        ("--control-plane", "devkit") * (control_plane_kind == "firmware"),
        cluster.folder / "control",
    )
    options = (
        "--listen",
        f"127.0.0.1:{own_port()}",
        "--hardware",
        "devkit",
        *["--enable-flash"] * bool(board),
    )

    def restore(*more):
        said = cluster.cli("backup", "restore", backup, "--data-dir", str(folder), *board, *more, code=None)
        cluster.start("control", *options, keeps=True)
        return said

    cluster.start("control", *options, keeps=True)
    deploy_heating(house, "control")
    assert "not included: default/lamp" not in cluster.cli("backup", "create", backup, code=None)
    assert "files     2 of PVC default/heating" in cluster.cli("backup", "inspect", backup)

    cluster.processes["control"].stop()
    folder.rename(tmp_path / "dead")
    assert "start off" not in restore("--outputs-on")
    assert_heating(house, is_on=True)

    cluster.processes["control"].stop()
    assert "start off, because --outputs-on is not given: default/lamp, default/relay" in restore("--replace")
    assert_heating(house, is_on=False)


def test_a_restore_returns_a_removed_project_to_its_worker_with_its_outputs_off(
    own_cluster, control_plane_kind, tmp_path
):
    cluster, house, backup = own_cluster, House(own_cluster), str(tmp_path / "home.backup")
    board = ("--control-plane", "devkit") * (control_plane_kind == "firmware")
    options = ("--listen", f"127.0.0.1:{own_port()}", *["--enable-flash"] * bool(board))
    cluster.start("control", *options, keeps=True)
    house.add_board("card", "--pods", "8")
    deploy_heating(house, "card")
    house.create("freezer", driver="switch", pins={"pin": 4}, config={"restore": True})
    house.readings("freezer")
    house.act("freezer", action="set", on=True)
    cluster.cli("backup", "create", backup)
    cluster.cli("remove", "heating", "--yes")
    cluster.kubectl("delete", "pvc", "--all")
    cluster.until("its pods are gone", lambda: list(house.items(f"{CORE}/pods")) == ["freezer-driver"])

    cluster.processes["control"].stop()
    target = ("--data-dir", str(cluster.folder / "control"), "--replace", *board)
    said = cluster.cli("backup", "restore", backup, *target, code=None)
    assert "are restored on worker card" in said and "is not given: default/lamp" in said
    assert "freezer" not in said
    cluster.start("control", *options, keeps=True)
    assert_heating(house, is_on=False)
    assert house.readings("freezer")["on"] is True


def test_a_dead_workers_values_outlast_nightly_backups_and_reach_its_replacement(own_cluster, tmp_path):
    cluster, house, backup = own_cluster, House(own_cluster), str(tmp_path / "home.backup")
    cluster.control_plane("control")
    house.add_board("card", "--pods", "8")
    house.add_board("spare", "--pods", "8")
    folder = deploy_heating(house, "card")
    assert "warning" not in cluster.cli("backup", "create", backup, code=None)
    restore = ("backup", "restore-state", backup)
    assert "would overwrite the values" in cluster.cli(*restore, "card", "--node=card", code=1)
    assert "no values of node nowhere" in cluster.cli(*restore, "nowhere", "--node=spare", code=1)

    cluster.processes["card"].stop(signal.SIGKILL)
    said = cluster.cli("backup", "create", str(tmp_path / "first.backup"), code=3)
    assert "node card could not be read" in said and "the files of these PVCs are not included" in said
    said = cluster.cli("backup", "create", backup, code=3)
    assert "these values of node card are kept from the backup of" in said and "not included" not in said
    cluster.cli("node", "remove", "card", "--no-drain")
    cluster.cli("backup", "create", backup)

    said = cluster.cli(*restore, "card", "--node=spare", code=None)
    assert "default/devices/setpoint restored on node spare" in said and "with 2 files" in said
    assert "is not given: default/lamp, default/relay" in said
    cluster.cli("deploy", folder, "--node", "spare", "--lose-values")
    assert_heating(house, is_on=False)
    assert "warning" not in cluster.cli("backup", "create", backup, code=None)


def test_an_erased_worker_that_returns_under_its_name_does_not_cost_the_last_backup_of_its_values(
    own_cluster, tmp_path
):
    cluster, house, backup = own_cluster, House(own_cluster), tmp_path / "home.backup"
    cluster.control_plane("control")
    erased = house.add_board("card", "--pods", "8")
    folder = deploy_heating(house, "card")
    cluster.cli("backup", "create", str(backup))
    last = backup.read_bytes()

    erased.stop(signal.SIGKILL)
    cluster.cli("node", "remove", "card", "--no-drain")
    house.add_board("card", "--pods", "8")
    cluster.cli("deploy", folder, "--node", "card", "--lose-values", "--lose-files")
    house.act("setpoint", action="set", value=15)
    said = cluster.cli("backup", "create", str(backup), code=3)
    (kept,) = tmp_path.glob("home.backup.*")
    assert kept.read_bytes() == last
    assert "node card has joined again" in said and str(kept) in said
    assert "2 of PVC default/heating" in cluster.cli("backup", "inspect", str(backup))
    cluster.cli("backup", "create", str(backup))
    assert [*tmp_path.glob("home.backup.*")] == [kept]

    # The Devices keep running, so only the stopped program gets its files.
    cluster.kubectl("scale", "deployment/heating", "--replicas=0")
    house.wait(f"{CORE}/pods?labelSelector=app%3Dheating", lambda found: not found["items"])
    said = cluster.cli("backup", "restore-state", str(kept), "card", "--node=card", code=3)
    assert "with 2 files" in said and "default/devices/setpoint" in said
    assert house.readings("setpoint")["value"] == 15
    cluster.kubectl("scale", "deployment/heating", "--replicas=1")
    assert house.wait(PROXY, lambda found: "names" in found) == FILES
