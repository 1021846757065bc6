"""What a deploy says about a project's files and figures, and what it keeps quiet about."""

import asyncio
import json
import re
from pathlib import Path

import pytest
from click.testing import _NamedTextIOWrapper

from kube32.client.cluster import Target, connected
from kube32.ui import facts, usage
from tests.e2e.support.desk import CORE
from tests.e2e.support.full_devkit import full_devkit
from tests.e2e.support.projects import switch

pytestmark = pytest.mark.both_control_planes
PROGRAM = """
from kube32 import Device, route

@route("/")
def index(request):
    return open("day.json").read()

@route("/save")
def save(request):
    with open("day.json", "w") as file:
        file.write("70")
    return str(Device("lamp%d" % len(request.query)).read())
"""


@pytest.fixture
def devkit(tmp_path, control_plane_kind):
    with full_devkit(tmp_path, control_plane_kind) as found:
        yield found


def write(devkit, code=PROGRAM, day="80"):
    devices = {"storage": True, "files": ["day.json"], "devices": {"lamp0": switch(4), "lamp1": switch(5)}}
    folder = Path(devkit.write("tank", json.dumps(devices), "rules: [{while: lamp0.on, then: lamp1 on}]"))
    (folder / "main.py").write_text(code)
    (folder / "day.json").write_text(day)
    return folder


def request(devkit, path):
    def response():
        status, _, body = devkit.cluster.http("GET", f"{CORE}/services/tank/proxy{path}")
        return status == 200 and body.decode()

    return devkit.cluster.until(f"a response to {path}", response)


def test_a_stored_copy_that_hides_a_changed_data_file_is_named_with_its_removal(devkit):
    assert devkit.cli("deploy", write(devkit)).exit_code == 0
    request(devkit, "/save")
    assert "day.json" not in devkit.cli("deploy", write(devkit, PROGRAM + "edited = 1")).stderr
    for day in ("8", "33"):
        said = devkit.cli("deploy", write(devkit, day=day)).stderr
        assert "warning: the program will not read the deployed day.json" in said
    assert request(devkit, "/") == "70"
    devkit.cluster.kubectl(*said.strip().partition(": kubectl ")[2].split())
    assert request(devkit, "/") == "33"


def test_a_correct_project_is_quiet(devkit, monkeypatch):
    note = "cannot resolve the Device"
    first = devkit.cli("deploy", write(devkit))
    assert first.exit_code == 0 and first.stderr.count("kube32-cli: ") == 1
    assert first.stderr.startswith("kube32-cli: note: ") and note in first.stderr
    events = devkit.items(f"{CORE}/events").values()
    assert any(each["reason"] == "ProvisioningSucceeded" for each in events)
    assert [each["message"] for each in events if each["type"] == "Warning"] == []

    piped = devkit.cli("deploy", write(devkit, "\n" + PROGRAM))
    assert piped.stderr == "" and piped.stdout.count(" unchanged") == 4
    assert note in devkit.cli("check", write(devkit)).stdout

    monkeypatch.setattr(_NamedTextIOWrapper, "isatty", lambda _: True, raising=False)
    folder = write(devkit, PROGRAM + "def never(name):\n    Device(name).read()\nroute('/n')(never)")
    for options in (["--plan"], []):
        done = devkit.cli("deploy", folder, *options)
        lines = done.stdout.splitlines()
        assert lines[0].startswith("deployment.apps/tank ") and lines[1] == "4 objects unchanged"
        assert done.stderr.count(note) == 1 and "Device(name)" in done.stderr


def test_a_program_with_files_keeps_running_when_its_options_are_reused(devkit):
    assert devkit.cli("deploy", write(devkit), "--memory", "128Ki").exit_code == 0
    assert "deployment.apps/tank unchanged" in devkit.cli("deploy", write(devkit)).stdout


def test_check_the_plan_and_the_web_ui_give_the_same_figures(devkit):
    def rows(done):
        return re.findall(r"^  (pods|memory|flash) +(\w+) +(\w+)", done.stderr, re.MULTILINE)

    folder = write(devkit)
    assert devkit.cli("deploy", folder).exit_code == 0
    checked, planned = (
        rows(devkit.cli("check", folder, "--board", "devkit")),
        rows(devkit.cli("deploy", folder, "--plan")),
    )
    assert checked[:2] == planned[:2] and checked[2][2] == planned[2][2]

    async def of_ui(cluster):
        node = facts.node_item(await cluster.client.get("Node", "control"))
        return node, await usage._usage(cluster.client, node)

    node, used = asyncio.run(connected(Target(devkit.cluster.kubeconfig, "", ""), of_ui))
    sizes = [f"{-(-size // 1024)}Ki" for size in (used["memory"], used.get("capacity", node["memory"]))]
    assert checked[:2] == [("pods", "4", str(node["pods"])), ("memory", *sizes)]
