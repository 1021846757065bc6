"""A project that ran on 0.3.0 keeps its rules and values, from the control plane's storage and from its backup.

releases/cc1eeec1-project.tar.gz has a folder for each control plane, written by that commit's tools and firmware:
`deploy heating` on the control plane's own node, the setpoint at 27.5, the lamp on, the meter's total at 12345,
`kube32-cli backup create` and a SIGTERM. Kubeconfigs and compiled code are left out. The keys in the archive belong to
no real cluster. Never regenerate it.
"""

import json
import shutil
import subprocess
from contextlib import closing
from pathlib import Path

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.support.desk import CORE
from tests.e2e.support.projects import House

pytestmark = pytest.mark.both_control_planes
ARCHIVE = Path(__file__).parent / "releases/cc1eeec1-project.tar.gz"
BOILER, LAMP = 4, 5


@pytest.fixture
def house(tmp_path, control_plane_kind):
    command = ["tar", "xf", ARCHIVE, "--strip-components=1", control_plane_kind]
    subprocess.run(command, cwd=tmp_path, check=True)
    with closing(SimCluster(tmp_path, control_plane_kind=control_plane_kind)) as cluster:
        yield House(cluster)


def start(house, *options):
    cluster = house.cluster
    listen = ("--listen", f"127.0.0.1:{own_port()}", "--no-ingress")
    cluster.start("control", "--hardware", "devkit", *listen, *options, keeps=True)
    objects = cluster.get("pods,cm,modules,devices,nodes")["items"]
    uids = {f"{o['kind']}/{o['metadata']['name']}": o["metadata"]["uid"] for o in objects}
    assert json.loads((cluster.folder / "uids.json").read_text()).items() <= uids.items()


def check_the_rule(house):
    house.wait(f"{CORE}/pods/rules/proxy/", lambda status: status.get("ready"))
    for value, is_on in ((20, False), (27.5, True)):
        house.act("setpoint", action="set", value=value)
        house.turns("control", BOILER, is_on)


def check_the_values(house):
    assert house.readings("setpoint") == {"value": 27.5}
    assert house.readings("meter")["energy_kwh"] == 12345
    house.turns("control", LAMP, True)
    house.turns("control", BOILER, True)


def test_it_continues_and_is_adopted_by_its_folder(house):
    cli, folder = house.cluster.cli, str(house.cluster.folder / "heating")
    start(house, "--enable-flash")
    check_the_values(house)
    check_the_rule(house)
    assert "'boiler on without limit'" in house.refusal("deploy", folder)
    rules = Path(folder, "rules.yaml")
    rules.write_text(rules.read_text().replace("boiler on", "boiler on without limit"))
    cli("deploy", folder)
    assert [item["name"] for item in json.loads(cli("projects", "-o", "json"))["items"]] == ["heating"]
    check_the_values(house)
    check_the_rule(house)


def test_its_backup_restores_and_names_the_values_that_it_lacks(house, control_plane_kind):
    cluster = house.cluster
    shutil.rmtree(cluster.folder / "control")
    target = ("--data-dir", str(cluster.folder / "control"))
    board = ("--control-plane", "devkit") * (control_plane_kind == "firmware")
    said = cluster.cli(
        "backup", "restore", str(cluster.folder / "cluster.backup"), *target, *board, code=None
    )
    assert "which are reset: default/meter, default/setpoint" in said
    start(house, *["--enable-flash"] * bool(board))
    assert house.readings("setpoint") == {"value": 21}
    check_the_rule(house)
