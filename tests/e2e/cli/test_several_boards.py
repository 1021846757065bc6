"""`kube32-sim up` with several simulated boards."""

import json

from tests.e2e.support.home import home as home
from tests.support.checking import write

DEVICES = "devices: {air: {driver: sht4x, intervalMs: 200, nodeName: porch}}"


def boards_of(home):
    nodes = json.loads(home.type("kubectl", "get", "nodes", "-o", "json"))["items"]
    return {node["metadata"]["name"]: node["metadata"]["labels"]["kube32.io/board"] for node in nodes}


def test_boards_are_added_and_start_and_end_with_their_cluster(home):
    up = ("up", "bed", "--hardware", "devkit", "--hardware", "cardputer")
    assert "devkot" in home.sim(*up, "--hardware", "porch=devkot", code=2)
    assert not (home.folder / ".kube32/bed").exists()

    said = home.sim(*up)
    assert "with 2 nodes." in said and "Added node bed-board-2 (simulated cardputer)." in said
    said = home.sim(*up, "--hardware", "porch=devkit")
    assert "with 3 nodes." in said and said.count("Added node") == 1
    assert "is already running" in home.sim(
        "up", "bed", "--hardware", "cardputer", "--hardware", "a=devkit", code=2
    )
    assert boards_of(home) == {"bed": "devkit", "bed-board-2": "cardputer", "porch": "devkit"}

    home.type("kube32-cli", "deploy", str(write(home.folder / "app", {"devices.yaml": DEVICES})))
    nodes = [line.split()[:4] for line in home.type("kube32-cli", "node", "list").splitlines()]
    assert nodes[:2] == [["NAME", "STATUS", "ROLE", "BOARD"], ["bed", "Ready", "control-plane", "devkit"]]
    assert json.loads(home.type("kube32-cli", "node", "list", "-o", "json"))[2]["role"] == "worker"
    assert "air" in home.type("kube32-cli", "devices", "list", "-A")
    assert "app" in home.type("kube32-cli", "projects", "list")
    assert home.sim("list") == home.sim("ls")
    home.sim("rm", "bed-board-2")
    home.sim("stop")
    assert "Running" not in home.sim("ls")
    said = home.sim("start")
    assert "with 2 nodes." in said and "Started node porch (simulated devkit)." in said
    home.type("kube32-cli", "board", "porch", "set", "air", "temperature_c=30")
    home.sim("stop", "porch")
    home.sim("start", "porch")
    hardware = json.loads(home.type("kubectl", "get", "--raw", "/api/v1/nodes/porch/proxy/hardware"))
    assert list(hardware["parts"]) == ["sht4x"]
    home.sim("rm", "bed")
    assert "There is no cluster" in home.sim("ls")
