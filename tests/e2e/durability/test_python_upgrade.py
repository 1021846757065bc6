"""A project with Python that ran on a release keeps working, from the control plane's storage and from its backup.

releases/COMMIT-python.tar.xz has a folder for each control plane, from `python` in record_projects.py (0.4.0, 0.5.0 and
0.9.0). The setpoint was at 28, the flag `holiday` blocked the pump, and the program had saved a text. Then came
`kube32-cli backup create` and a SIGTERM. 0.4.0 lacks the second project, `shed`. Never regenerate them.
"""

import json
import shutil
from contextlib import closing

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.durability.projects import HEATER, HEATING_PUMP, check_heating, options_of, projects_of
from tests.e2e.durability.stored import put_runtime_back, unpack
from tests.e2e.support.projects import House

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.both_control_planes, pytest.mark.timeout(3600)]


def start(house):
    listen = ("--listen", f"127.0.0.1:{own_port()}", "--no-ingress")
    house.cluster.start("control", *listen, *options_of(house.cluster), keeps=True)


@pytest.fixture(params=["a4a57663", "bf2ab460", "147d37c5"])
def house(request, tmp_path, control_plane_kind):
    """The stopped cluster of a release, and its backup."""
    unpack(f"{request.param}-python", tmp_path, control_plane_kind)
    put_runtime_back(request.param, tmp_path)
    with closing(SimCluster(tmp_path, control_plane_kind=control_plane_kind)) as cluster:
        yield House(cluster)


def test_it_continues_and_is_adopted_by_its_folder(house):
    cli = house.cluster.cli
    start(house)
    check_heating(house)
    for name in projects_of(house):
        cli("deploy", str(house.cluster.folder / name))
    assert [item["name"] for item in json.loads(cli("projects", "-o", "json"))["items"]] == projects_of(house)
    check_heating(house)
    if "shed" in projects_of(house):
        cli("remove", "shed", "--yes")  # the shared pump must stay
    house.act("holiday", action="set", on=False)
    house.turns("control", HEATING_PUMP, True)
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
    check_heating(house)
