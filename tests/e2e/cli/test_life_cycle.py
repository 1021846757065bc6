"""kube32-sim up, ls, stop, start, rm and logs, as a user types them."""

import json
import os
import signal
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml

from kube32.boards import catalog
from tests.conftest import ROOT, own_port
from tests.e2e.support.cardputer import cardputer
from tests.e2e.support.home import ASK, WORK, Home
from tests.e2e.support.home import home as home
from tests.patience import PATIENCE, PATIENCE_S
from tests.support.waiting import until


def test_a_cluster_lives_in_the_background(home: Home) -> None:
    said = home.sim("up", "desk", "--nodes", "2")
    assert "Cluster desk runs at https://127.0.0.1:" in said and "with 2 nodes" in said
    assert "Ingresses are at http://127.0.0.1:" in said
    assert home.type("kubectl", "get", "nodes", "-o", "name").split() == ["node/desk", "node/desk-2"]
    assert home.sim("ls").splitlines()[1].split()[:3] == ["desk", "Running", "2"]
    assert "Cluster desk runs at" in home.sim("up", "desk")
    assert "is already running; to change it: kube32-sim stop desk" in home.sim(
        "up", "desk", "--nodes", "3", code=2
    )
    home.type("kube32-cli", "deploy", "examples/counter/counter.wasm", "--name", "counter")
    home.type("kubectl", "wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    assert json.loads(home.type(*ASK))["count"] == 1

    folder = home.folder / ".kube32" / "desk"
    assert "1 container was saved" in home.sim("stop")
    # Other tests may take the default port while this cluster is stopped.
    address, record = f"127.0.0.1:{own_port()}", folder / "cluster.json"
    record.write_text(json.dumps({**json.loads(record.read_text()), "listen": address}))
    # What does not start changes nothing.
    assert "No such option '--storag'" in home.sim(
        "up", "desk", "--nodes", "3", "--", "--storag", "x", code=2
    )
    # Meanwhile another program gets the number of the process, and one the port.
    stranger = subprocess.Popen(["sleep", "1000"])
    try:
        (folder / "lock").write_text(f"{stranger.pid}\n")
        assert home.sim("ls").splitlines()[1].split()[:3] == ["desk", "Stopped", "2"]
        assert "was not running" in home.sim("stop", "desk")
        with socket.create_server(("127.0.0.1", int(address.rpartition(":")[2]))):
            said = home.sim("start")
        assert f"{address} is in use by another program" in said and "not saved" not in said
        assert stranger.poll() is None
    finally:
        stranger.kill()
        stranger.wait()
    home.type("kubectl", "wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    assert json.loads(home.type(*ASK))["count"] == 2

    os.kill(int((folder / "lock").read_text()), signal.SIGKILL)
    assert home.sim("logs", "-f").count("serving https://") == 2
    said = home.sim("up", "desk", "--nodes", "1")
    assert "not shut down cleanly, so the memory of its pods was not saved" in said
    assert "Removed desk-2" in said
    said = home.sim("rm", "desk")
    assert "Cluster desk is deleted" in said
    assert not list((home.folder / ".kube32").iterdir())
    config = yaml.safe_load(home.config.read_text())
    assert [row["name"] for row in config["contexts"]] == ["work"] and not config["clusters"]
    assert config["current-context"] == "work"  # as it was before the cluster
    assert "There is no cluster" in home.sim("ls")


@pytest.mark.parametrize(
    "options", [(), pytest.param(("--control-plane", "devkit"), marks=pytest.mark.tier("nightly"))]
)
def test_fewer_nodes_keep_the_pods_of_those_that_go(home: Home, options) -> None:
    home.sim("up", "desk", "--nodes", "2", *options)
    home.type(
        "kube32-cli", "deploy", "examples/counter/counter.wasm", "--name", "counter", "--node", "desk-2"
    )
    home.type("kubectl", "wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    assert json.loads(home.type(*ASK))["count"] == 1
    home.type("kubectl", "annotate", "pod/counter", "kube32.io/migration=Never")
    home.sim("stop", "desk")

    said = home.sim("up", "desk", "--nodes", "1", code=2)
    assert "cannot remove desk-2: pod default/counter cannot migrate" in said
    assert home.sim("ls").splitlines()[1].split()[:3] == ["desk", "Stopped", "2"]
    home.sim("start", "desk")
    assert "SchedulingDisabled" not in home.type("kubectl", "get", "nodes")
    home.type("kubectl", "annotate", "pod/counter", "kube32.io/migration-")
    home.sim("stop", "desk")

    assert "Pod default/counter has migrated" in home.sim("up", "desk", "--nodes", "1")
    assert home.type("kubectl", "get", "nodes", "-o", "name").split() == ["node/desk"]
    assert json.loads(home.type(*ASK))["count"] == 2
    home.sim("stop", "desk")
    home.sim("up", "desk", "--nodes", "2")
    assert "SchedulingDisabled" not in home.type("kubectl", "get", "nodes")


@pytest.mark.tier("nightly")
def test_a_cluster_gets_a_board_that_nobody_has_to_own(home: Home) -> None:
    home.sim("up", "desk")
    home.type("kube32-cli", "deploy", "examples/counter/counter.wasm", "--name", "counter")
    home.type("kubectl", "wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    assert json.loads(home.type(*ASK))["count"] == 1
    cardputer()  # skips where there is no 32-bit build
    said = home.sim("up", "desk", "--board", "cardputer")
    assert "Added node desk-cardputer (cardputer, with 134 KiB of pod memory)" in said
    assert "Warning" not in said
    assert "Board" not in home.sim("up", "desk", "--board", "cardputer")
    assert "with 2 nodes" in home.sim("up", "desk", "--board", "cardputer")
    rows = [[*row[:3], row[-1]] for row in map(str.split, home.sim("ls").splitlines()[1:])]
    assert rows == [["desk", "Running", "1", "cluster"], ["desk-cardputer", "Running", "1", "cardputer"]]
    assert "desk-cardputer" in home.type("kubectl", "get", "node", "-l", "kube32.io/board=cardputer")
    home.type("kube32-cli", "move", "counter", "--to", "desk-cardputer")
    assert json.loads(home.type(*ASK))["count"] == 2
    assert "node desk-cardputer serves pods" in home.sim("logs", "desk-cardputer")
    console = home.folder.parent / "console"  # a shorter path
    console.symlink_to(home.folder / ".kube32/desk-cardputer/console")
    assert "desk-cardputer" in home.type("kube32-build", "monitor", "STATUS", "--port", str(console))
    heap = json.loads(home.type("kube32-build", "monitor", "HEAP", "--json", "--port", str(console)))["HEAP"]
    assert 0 < int(heap["largestFreeBytes"]) < catalog.board("cardputer").internal_heap_bytes
    assert (home.folder / ".kube32/desk-cardputer/node/flash/modules.img").exists()
    assert "board NODE plug" in home.sim("up", "other", "--board", "cardputer", "--sim-i2c", "bme688", code=2)

    said = home.sim("stop")  # the cluster, with its board, whose pod is saved
    assert "Board desk-cardputer is stopped" in said and "1 container was saved" in said
    assert "its cluster desk is not running" in home.sim("start", "desk-cardputer", code=2)
    assert "Started node desk-cardputer" in home.sim("start")
    home.type("kubectl", "wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    assert json.loads(home.type(*ASK))["count"] == 3
    nodes = home.type("kubectl", "wait", "--for=condition=Ready", "node", "--all", PATIENCE)
    assert "node/desk-cardputer condition met" in nodes
    home.sim("rm", "desk")
    assert not list((home.folder / ".kube32").iterdir())


@pytest.mark.parametrize("control_plane", [(), ("--control-plane", "devkit")], ids=["simulator", "firmware"])
def test_a_removed_node_joins_again_only_when_it_is_started_by_name(home: Home, control_plane) -> None:
    home.sim("up", "desk", "--board", "native", *control_plane)
    home.type("kube32-cli", "node", "remove", "desk-native")
    home.sim("stop", "desk")
    assert "Node desk-native is no longer in the cluster" in home.sim("start", "desk")
    assert "desk-native" not in home.type("kubectl", "get", "nodes")
    home.sim("start", "desk-native")
    home.sim("stop", "desk")
    assert "Started node desk-native" in home.sim("start", "desk")


def test_a_board_of_an_earlier_release_keeps_its_files_and_pods(home: Home) -> None:
    home.sim("up", "desk", "--board", "native")
    home.type(
        "kube32-cli", "deploy", "examples/counter/counter.wasm", "--name", "counter", "--node", "desk-native"
    )
    home.type("kubectl", "wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    assert json.loads(home.type(*ASK))["count"] == 1
    home.sim("stop")
    file = home.folder / ".kube32/desk-native/cluster.json"
    record = json.loads(file.read_text())
    del record["has_chip_limits"]
    file.write_text(json.dumps(record | {"board": "cardputer"}))
    home.sim("start")
    home.type("kubectl", "wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    assert json.loads(home.type(*ASK))["count"] == 2


async def test_a_board_that_starts_alone_runs_its_app(home: Home) -> None:
    address = f"127.0.0.1:{own_port()}"
    home.sim("up", "desk", "--control-plane", "devkit", "--board", "cardputer", "--listen", address)
    home.type("kube32-cli", "push", "examples/notepad/notepad.wasm")
    home.type("kubectl", "apply", "-f", "examples/notepad/pod.yaml")
    home.type("kubectl", "wait", "--for=condition=Ready", "pod/notepad", PATIENCE)
    home.sim("stop")
    assert "applies only to a board or worker" in home.sim("start", "desk", "--alone", code=2)
    assert "desk-cardputer is running" in home.sim("start", "desk-cardputer", "--alone")
    console = home.folder.parent / f"{home.folder.name}.tty"  # a shorter path
    console.symlink_to(home.folder / ".kube32/desk-cardputer/console")

    def pool():
        return json.loads(home.type("kube32-build", "monitor", "POOL", "--json", "--port", str(console)))[
            "POOL"
        ]

    await until(lambda: int(pool().get("default/notepad", 0)) > 0)
    home.sim("start", "desk")
    assert (home.folder / ".kube32/desk-cardputer/ready.json").exists()
    home.type("kube32-cli", "board", "desk-cardputer", "wait", "text", "Notes", "--timeout", str(PATIENCE_S))


@pytest.mark.parametrize("control_plane", [(), ("--control-plane", "devkit")], ids=["simulator", "firmware"])
def test_running_nodes_follow_a_control_plane_to_a_new_address(home: Home, control_plane) -> None:
    up = ("up", "desk", *control_plane, "--nodes", "2", "--board", "cardputer", "--listen")
    home.sim(*up, f"127.0.0.1:{own_port()}")
    home.sim("stop", "desk-cardputer")
    folder = home.folder / ".kube32"
    os.kill(json.loads((folder / "desk/ready.json").read_text())["pid"], signal.SIGKILL)
    home.sim("start", "desk-cardputer", "--alone")  # the firmware's worker desk-2 is still running too
    address = f"127.0.0.1:{own_port()}"
    said = home.sim(*up, address)
    for name in ["desk-cardputer", *["desk-2"] * bool(control_plane)]:
        assert f"Restarting {name}, because the API server has moved to https://{address}." in said
        assert json.loads((folder / name / "ready.json").read_text())["url"] == f"https://{address}"
    assert "Restarting" not in home.sim("start", "desk")


def test_the_firmware_as_control_plane(home: Home) -> None:
    up = ("up", "desk", "--control-plane")
    assert "needs PSRAM" in home.sim(*up, "cardputer", code=2)
    assert "at most 5 nodes" in home.sim(*up, "devkit", "--nodes", "6", code=2)
    said = home.sim(*up, "devkit", "--nodes", "2", "--board", "cardputer", "--plain", str(own_port()))
    assert "Its control plane runs the firmware (devkit)" in said
    rows = [line.split()[:2] for line in home.sim("ls").splitlines()[1:]]
    assert rows == [[name, "Running"] for name in ("desk", "desk-2", "desk-cardputer")]
    assert "--join http://127.0.0.1:" in home.type("kube32-cli", "node", "add", "tiny")
    home.type(
        "kube32-cli", "deploy", "examples/counter/counter.wasm", "--name", "counter", "--node", "desk-2"
    )
    home.type("kubectl", "wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    assert json.loads(home.type(*ASK))["count"] == 1

    assert "Cluster desk is stopped" in home.sim("stop")
    assert "not shut down cleanly" not in home.sim("start")
    home.type("kubectl", "wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    assert json.loads(home.type(*ASK))["count"] == 2
    assert home.type("kubectl", "get", "pod", "counter", "-o", "jsonpath={.spec.nodeName}") == "desk-2"
    assert "k32node: serving" in home.sim("logs")
    assert "so a copy is in" in home.type("kube32-cli", "checkpoint", "counter")

    for name in ("desk-2", "desk"):
        os.kill(int((home.folder / ".kube32" / name / "lock").read_text()), signal.SIGKILL)
        home.sim("logs", "-f", name)  # ends with the process
    said = home.sim("start", "desk")
    lost = {line.split()[0] for line in said.splitlines() if "not shut down cleanly" in line}
    assert lost == {"desk", "desk-2"}
    home.sim("rm", "desk")
    assert not list((home.folder / ".kube32").iterdir())


def test_what_cannot_be_started_leaves_nothing_behind(home: Home, tmp_path: Path) -> None:
    broken, fixed = tmp_path / "broken", tmp_path / "fixed"
    broken.write_text("a: [")
    fixed.write_text(WORK)
    fixed.chmod(0o444)
    worker = home.folder / ".kube32" / "bench" / "node"
    worker.mkdir(parents=True)
    (worker / "credentials.json").write_text("{}")
    with socket.create_server(("127.0.0.1", 0)) as taken:
        address = f"127.0.0.1:{taken.getsockname()[1]}"
        faults = {
            'kube32-sim: "My_Desk": a node name must consist of lowercase letters': ["up", "My_Desk"],
            f"{broken} cannot be changed: it is not YAML": ["up", "a", "--kubeconfig", str(broken)],
            f"{fixed} cannot be changed: it is read-only": ["up", "b", "--kubeconfig", str(fixed)],
            "belongs to the worker bench: choose another name": ["up", "bench"],
            f"{address} is in use; choose another with --listen": ["up", "c", "--listen", address],
            "No such option '--storag'": ["up", "d", "--", "--storag", "x"],
            "--data-dir is not allowed after --": ["up", "e", "--", "--data-dir", "x"],
            "--nodes is not allowed before up": ["--nodes", "3", "up"],
            "there is no cluster; start one with kube32-sim up": ["stop"],
            '--board "arduino": unknown board; the boards are atoms3-lite, cardputer': [
                "up",
                "f",
                "--board",
                "arduino",
            ],
        }
        with ThreadPoolExecutor(3) as pool:
            said = pool.map(lambda arguments: home.sim(*arguments, code=2), faults.values())
            for words, output in zip(faults, said, strict=True):
                assert words in output, (words, output)
    assert [path.name for path in (home.folder / ".kube32").iterdir()] == ["bench"]
    assert home.config.read_text() == WORK


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_an_up_that_is_broken_off_leaves_nothing_behind(home: Home, number: signal.Signals) -> None:
    lock = home.folder / ".kube32" / "half" / "lock"

    def as_in_a_terminal() -> None:
        signal.signal(signal.SIGINT, signal.SIG_DFL)  # tests that run in the background ignore it

    with subprocess.Popen(
        ["kube32-sim", "up", "half"], env=home.environment, cwd=ROOT, preexec_fn=as_in_a_terminal
    ) as up:
        until = time.monotonic() + PATIENCE_S
        while not lock.exists() and time.monotonic() < until:
            time.sleep(0.01)
        up.send_signal(number)
        assert up.wait(PATIENCE_S) == 128 + number
    assert not list((home.folder / ".kube32").iterdir())
    assert home.config.read_text() == WORK
