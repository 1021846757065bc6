"""The real firmware and link processes on the model of a real serial port.

Covers kube32_build/device, kube32_build/link and kube32_build/setup.
"""

import json

import pytest
from kube32_build.device import identity
from kube32_build.link.records import Record

from tests.conftest import BIN, node_program, own_port
from tests.patience import PATIENCE, PATIENCE_S
from tests.support.ports import bus
from tests.support.ports.devices import Board, K32node
from tests.unit.build.device import images


@pytest.fixture
def usb(own_cluster, monkeypatch):
    monkeypatch.setenv("KUBE32_HOME", str(own_cluster.folder / "kube32"))
    own_cluster.control_plane_name = "user"  # only the kubeconfig from the console is used
    with bus.running(own_cluster.folder / "dev", monkeypatch) as usb:
        yield usb
        own_cluster.run(str(BIN / "kube32-build"), "link", "stop", code=None)


def test_a_control_plane_keeps_its_pod_behind_a_bridge_that_damages_long_writes(own_cluster, usb):
    cluster = own_cluster
    board = Board(K32node(node_program(), cluster.folder / "board", "tiny"), psram_mb=2)
    cable = usb.plug(board, bus.CH343_ON_MACOS)
    # Its default ports could belong to a test that runs in parallel.
    Record(identity.select(cable.path), (own_port(), own_port(), own_port())).save()
    image = images.write(cluster.folder / "image", app_bytes=6000, components="control-plane")
    setup = ("setup", "devkit", "--usb", "--control-plane", "--from", str(image), "--wait", str(PATIENCE_S))

    def build(*words):
        return cluster.run(str(BIN / "kube32-build"), *words, "--port", cable.by_path)

    def has_pod():
        return (
            cluster.kubectl("get", "--raw", "/api/v1/namespaces/default/pods/counter/proxy/", code=None)[:1]
            == "{"
        )

    assert "Node tiny is Ready" in build(*setup)
    (link,) = json.loads(build("link", "status", "--json"))
    assert (link["port"], link["baud"], link["shortFrames"]) == (cable.by_path, 921600, True)
    cluster.cli("deploy", "examples/counter/counter.wasm", "--name", "counter", "--node", "tiny")
    cluster.kubectl("wait", "--for=condition=Ready", "pod/counter", PATIENCE)

    downloads = board.downloads
    build("link", "stop")
    build("link", "start")
    build(*setup)
    assert board.downloads == downloads

    starts = board.starts
    identity.reset(identity.select(cable.by_path))
    cluster.until("it has restarted", lambda: board.starts > starts)
    cluster.until("its pod responds", has_pod)
