"""Tools, control plane and nodes may differ by one minor release. Here a simulator only reports another version."""

import shlex
import sys
from dataclasses import replace

import pytest
from click.testing import CliRunner

from kube32 import __version__
from kube32.cli.command import app
from kube32.contract import ABI
from kube32.model.releases import release_of
from tests.conftest import ROOT, own_port
from tests.e2e.support.desk import CORE
from tests.e2e.support.projects import House, switch

MAJOR, MINOR = release_of(__version__)
COUNTER = str(ROOT / "examples/counter/counter.wasm")
LAMP = 4


def version(offset):
    return f"{MAJOR}.{MINOR + offset}.0"


def simulator(cluster, offset):
    """A kube32-sim that is `offset` minor releases newer."""
    code = (
        f"import kube32; kube32.__version__ = '{version(offset)}'; from kube32.sim.main import main; main()"
    )
    program = cluster.folder / f"sim{offset}"
    program.write_text(f'#!/bin/sh\nexec {shlex.join([sys.executable, "-c", code])} "$@"\n')
    program.chmod(0o755)
    return program


def start_shed(cluster, offset):
    if "shed" in cluster.processes:
        assert cluster.processes["shed"].stop() == 0
    join = (
        "--worker",
        "--kubeconfig",
        str(cluster.kubeconfig.with_name("worker.kubeconfig")),
        "--no-ingress",
    )
    cluster.start("shed", *join, "--hardware", "devkit", program=simulator(cluster, offset), keeps=True)
    cluster.until(
        "the new version",
        lambda: cluster.get("node", "shed")["status"]["nodeInfo"]["kubeletVersion"] == f"v{version(offset)}",
    )


@pytest.mark.both_control_planes
def test_a_node_outside_the_window_keeps_its_devices_and_gets_nothing_new(own_cluster):
    cluster, house = own_cluster, House(own_cluster)
    cluster.control_plane()
    start_shed(cluster, -1)
    folder = house.write("porch", {"lamp": switch(LAMP, initial="on")})
    cluster.cli("deploy", folder, "--node", "shed")
    cluster.cli("deploy", COUNTER, "--name", "counter", "--node", "control")

    start_shed(cluster, -2)
    before = house.items(f"{CORE}/pods")["lamp-driver"]["metadata"]["uid"]
    house.delete_pods("lamp-driver")
    house.wait(
        f"{CORE}/pods/lamp-driver",
        lambda pod: pod["metadata"]["uid"] != before and pod["status"]["phase"] == "Running",
    )
    house.turns("shed", LAMP, True)

    refusal = f"kube32-cli: node shed runs {version(-2)}; restart its kube32-sim with a newer release\n"
    house.write("porch", {"lamp": switch(LAMP + 1)})
    assert house.refusal("deploy", folder) == refusal
    assert house.refusal("deploy", folder, "--node", "control") == refusal
    assert house.refusal("deploy", COUNTER, "--name", "second", "--node", "shed") == refusal
    assert "more than one minor release" in cluster.cli("move", "counter", "--to", "shed", code=1)

    start_shed(cluster, 0)
    cluster.cli("move", "counter", "--to", "shed")
    cluster.cli("deploy", folder)


def test_deploy_names_the_update_of_a_node_that_lacks_an_import(own_cluster, monkeypatch):
    own_cluster.control_plane()
    start_shed(own_cluster, -1)
    name = "k32_resp_write"
    monkeypatch.setitem(ABI.functions, name, replace(ABI.functions[name], since=f"{MAJOR}.{MINOR}"))
    words = ["--kubeconfig", str(own_cluster.kubeconfig), "deploy", COUNTER, "--node"]
    done = CliRunner().invoke(app, [*words, "shed"])
    assert (
        done.exit_code == 1 and f"node shed runs {version(-1)}, which lacks imports of counter" in done.output
    )
    assert CliRunner().invoke(app, [*words, "control"]).exit_code == 0


@pytest.mark.parametrize("driver", ["switch", "lamp.py"])
def test_deploy_names_the_update_of_a_node_that_lacks_an_import_of_a_driver(own_cluster, monkeypatch, driver):
    own_cluster.control_plane()
    start_shed(own_cluster, -1)
    name = "k32_resp_write"
    monkeypatch.setitem(ABI.functions, name, replace(ABI.functions[name], since=f"{MAJOR}.{MINOR}"))
    folder = own_cluster.folder / "porch"
    folder.mkdir()
    (folder / "devices.yaml").write_text(f"devices:\n  lamp: {{driver: {driver}, pins: {{pin: {LAMP}}}}}\n")
    if driver.endswith(".py"):
        (folder / driver).write_text("from kube32 import driver\n\ndriver.pin()\n")
    words = ["--kubeconfig", str(own_cluster.kubeconfig), "deploy", str(folder), "--node", "shed"]
    done = CliRunner().invoke(app, words)
    assert done.exit_code == 1
    assert f"node shed runs {version(-1)}, which lacks imports of device/lamp" in done.output


@pytest.mark.parametrize(("offset", "remedy"), [(-2, "run kube32-build update"), (2, "upgrade Kube32 here")])
def test_only_backups_and_updates_work_with_a_control_plane_outside_the_window(own_cluster, offset, remedy):
    cluster = own_cluster
    listen = ("--listen", f"127.0.0.1:{own_port()}", "--no-ingress")
    cluster.start("control", *listen, program=simulator(cluster, offset), keeps=True)
    for words in (("deploy", COUNTER), ("devices",), ("node", "invite")):
        (line,) = cluster.cli(*words, code=1).splitlines()
        assert f"the control plane runs {version(offset)}" in line and remedy in line
    assert not cluster.get("pods,modules")["items"]
    assert version(offset) in cluster.cli("firmware", "status")
    assert "saved cluster" in cluster.cli("backup", "create", str(cluster.folder / "cluster.backup"))
