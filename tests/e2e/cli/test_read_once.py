"""The commands that use a cluster read a project once, and print each of its findings once."""

import asyncio
from contextlib import closing

import pytest

from kube32.client.cluster import Target, connected
from kube32.console.findings import Findings
from kube32.deploy import dev, dev_python
from tests.conftest import SimCluster
from tests.support.checking import count_readings, run, write

LAMP = "devices:\n  lamp: {driver: switch, pins: {pin: 4}}\n"
FILES = {"devices.yaml": LAMP, "tool.py": "", "test.yaml": "steps: [device: lamp on]"}
LEFT_OUT = "tool.py: it is left out"


@pytest.fixture(scope="module")
def kubeconfig(tmp_path_factory):
    with closing(SimCluster(tmp_path_factory.mktemp("once"), control_plane_kind="simulator")) as cluster:
        cluster.start("control", "--hardware", "devkit")
        yield cluster.kubeconfig


@pytest.fixture
def readings(monkeypatch):
    return count_readings(monkeypatch)


def test_deploy(kubeconfig, tmp_path, readings):
    done = run("--kubeconfig", kubeconfig, "deploy", write(tmp_path / "app", FILES))
    assert (done.exit_code, done.stderr.count(LEFT_OUT), len(readings)) == (0, 1, 1), done.output


def test_a_deploy_that_fails_lists_the_other_errors(kubeconfig, tmp_path, readings):
    rules = "rules:\n- {when: lamp.on, then: nope on}\n- {when: lamp.on, then: nope off}\n"
    folder = write(tmp_path / "app", FILES | {"rules.yaml": rules})
    done = run("--kubeconfig", kubeconfig, "deploy", folder)
    places = [line.split(": ")[1] for line in done.stderr.splitlines() if "'nope'" in line]
    assert (done.exit_code, len(readings)) == (2, 1)
    assert places == [f"{folder / 'rules.yaml'}:{line}" for line in (2, 3)]


async def test_dev(kubeconfig, tmp_path, readings, monkeypatch):
    folder, stop, shown = write(tmp_path / "app", FILES), asyncio.Event(), []
    monkeypatch.setattr(dev_python, "_say", lambda line: line.startswith("Watching") and stop.set())
    target = Target(kubeconfig, "", "", Findings(show=shown.append))
    await connected(target, lambda cluster: dev.dev(cluster, folder, stop))
    assert ([each.file.name for each in shown], len(readings)) == (["tool.py"], 1)


def test_test(tmp_path, readings):
    done = run("test", write(tmp_path / "app", FILES | {"test.yaml": "worker: true\n" + FILES["test.yaml"]}))
    assert (done.exit_code, done.stderr.count(LEFT_OUT), len(readings)) == (0, 1, 1), done.output
