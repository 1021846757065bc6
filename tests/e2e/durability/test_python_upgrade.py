"""A project with Python that ran on a release keeps working, from the control plane's storage and from its backup.

That release's own tools and firmware write the data, because a stored copy would contain a build of MicroPython.
"""

import json
import shutil
from contextlib import closing

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.python.cluster import ask, write
from tests.e2e.support.desk import CORE
from tests.e2e.support.projects import House
from tests.support.releases import release

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.both_control_planes, pytest.mark.timeout(3600)]
HEATER = 4
PUMP = 5
PROJECT = {
    "devices.yaml": """
        devices:
          heater: {driver: heater.py, pins: {pin: 4}}
          pump: {driver: switch, pins: {pin: 5}}
    """,
    "rules.yaml": """
        numbers: {setpoint: {max: 30, initial: 21}}
        flags: [holiday]
        rules:
        - {while: setpoint > 25, then: heater on}
        - {while: setpoint > 25, then: pump on}
        - {name: away, while: holiday, then: block pump}
    """,
    "heater.py": """
        from kube32 import driver
        from machine import Pin

        relay = Pin(driver.pin(), Pin.OUT)

        @driver.readings(on="bool")
        def read():
            return {"on": bool(relay.value())}

        @driver.action("set", on=bool)
        def switch(on):
            relay.value(on)
    """,
    "main.py": """
        from kube32 import route, state

        @route("/")
        def index(request):
            return {"saved": state.load()}

        @route("/save")
        def save(request):
            return {"durable": state.save("by the release")}
    """,
}
# 0.5.0 also stores programs by digest, a project's Secret, and Devices that two projects share.
SHED = {
    "devices.yaml": "devices: {pump: {driver: switch, pins: {pin: 5}}}",
    "secrets.yaml": "KEY: 'a secret'",
    "main.py": "from kube32 import env, route\nroute('/')(lambda request: [env('KEY')])",
}


def start(house, *options, **program):
    listen = ("--listen", f"127.0.0.1:{house.port}", "--no-ingress")
    flash = ["--enable-flash"] if house.cluster.control_plane_kind == "firmware" else []
    house.cluster.start("control", "--hardware", "devkit", *listen, *flash, *options, keeps=True, **program)


def check(house):
    assert ask(house.cluster, "heating") == {"saved": "by the release"}
    assert house.readings("setpoint") == {"value": 28}
    assert house.readings("holiday") == {"on": True}
    house.turns("control", HEATER, True)
    house.wait(f"{CORE}/services/pump/proxy/", lambda report: report.get("blocked_by") == "away")
    assert not house.is_high("control", PUMP)
    if "shed" in house.folders:
        assert ask(house.cluster, "shed") == ["a secret"]


@pytest.fixture(params=["a4a57663", "bf2ab460"])
def house(request, tmp_path, control_plane_kind):
    """The stopped cluster of a release, and its backup."""
    is_board = control_plane_kind == "firmware"
    old = release(request.param, with_firmware=is_board)
    with closing(SimCluster(tmp_path, control_plane_kind=control_plane_kind)) as cluster:
        found = House(cluster)
        found.port = own_port()
        if is_board:
            start(found, "--control-plane", program=old.k32node)
        else:
            start(found, program=old.sim)
        found.folders = {"heating": write(tmp_path / "heating", PROJECT)}
        if request.param == "bf2ab460":
            found.folders["shed"] = write(tmp_path / "shed", SHED)
        for folder in found.folders.values():
            cluster.run(str(old.cli), "deploy", folder)
        found.wait(f"{CORE}/services/heating/proxy/save", lambda response: response.get("durable"))
        found.act("holiday", action="set", on=True)
        found.act("setpoint", action="set", value=28)
        check(found)
        cluster.run(str(old.cli), "backup", "create", str(tmp_path / "cluster.backup"))
        assert cluster.processes["control"].stop() == 0
        yield found


def test_it_continues_and_is_adopted_by_its_folder(house):
    cli = house.cluster.cli
    start(house)
    check(house)
    for folder in house.folders.values():
        cli("deploy", folder)
    assert [item["name"] for item in json.loads(cli("projects", "-o", "json"))["items"]] == list(
        house.folders
    )
    check(house)
    if "shed" in house.folders:
        cli("remove", "shed", "--yes")  # the shared pump must stay
    house.act("holiday", action="set", on=False)
    house.turns("control", PUMP, True)
    house.act("setpoint", action="set", value=20)
    house.turns("control", HEATER, False)


def test_its_backup_restores(house, control_plane_kind):
    folder = house.cluster.folder
    shutil.rmtree(folder / "control")
    board = ["--control-plane", "devkit"] if control_plane_kind == "firmware" else []
    house.cluster.cli(
        "backup", "restore", str(folder / "cluster.backup"), "--data-dir", str(folder / "control"), *board
    )
    start(house)
    check(house)
