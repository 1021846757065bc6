"""What a node does with its hardware: discovery, containing faults, the status screen, and a button's webhook."""

import hmac
import json
import time
from contextlib import closing
from http.client import HTTPConnection

import pytest
import wasmtime

from kube32.model.hardware.screen import Screen
from tests.conftest import ROOT, SimCluster
from tests.e2e.support.console import command
from tests.e2e.support.devkit import Devkit
from tests.e2e.support.egress_mock import OPEN, serving
from tests.e2e.support.hardware_examples import run_examples, wait
from tests.e2e.support.world import World
from tests.patience import PATIENCE_S

NODES = ("control", "board")
PODS = "/api/v1/namespaces/default/pods"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
# Never sleeps or returns. It logs once the card has failed too, and traps on any undocumented result.
FAILING_CALLS = """(module
  (import "env" "esp32_gpio_write" (func $write (param i32 i32) (result i32)))
  (import "env" "esp32_i2c_read" (func $read (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_fs_list" (func $list (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_log" (func $log (param i32 i32)))
  (memory 1) (data (i32.const 0) "no card")
  (func $expect (param i32 i32) (if (i32.ne (local.get 0) (local.get 1)) (then unreachable)))
  (func (export "app_main") (result i32)
    (loop $again
      (call $expect (call $write (i32.const 0) (i32.const 1)) (i32.const -1))
      (call $expect (call $write (i32.const 35) (i32.const 1)) (i32.const -1))
      (call $expect (call $read (i32.const 0) (i32.const 0x76) (i32.const -1) (i32.const 1)) (i32.const -14))
      (call $expect (call $read (i32.const 0) (i32.const 0x76) (i32.const 16) (i32.const 1)) (i32.const -110))
      (if (i32.eq (call $list (i32.const 0) (i32.const 0) (i32.const 16) (i32.const 64)) (i32.const -5))
        (then (call $log (i32.const 0) (i32.const 7))))
      (br $again))
    unreachable))"""


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    """Two Cardputers ADV, whose keys share the task for slow calls with the pods' bus and the card."""
    options = ("--hardware", "cardputer-adv", "--sim-i2c", "pahub,bme688:0x76,bme688@2")
    with closing(SimCluster(tmp_path_factory.mktemp("nodes"), control_plane_kind="simulator")) as cluster:
        cluster.control_plane("control", *options, "--egress-allow", f"{OPEN}/32")
        cluster.board("board", *options)
        yield cluster


@pytest.fixture
def world(desk):
    found = World(desk)
    yield found
    found.json("DELETE", PODS)
    desk.until("the pods are gone", lambda: not found.json("GET", PODS)["items"])
    for node in NODES:
        set_part(found, node, "ok")
        assert found.json("GET", f"/api/v1/nodes/{node}/proxy/hardware")["warnings"] == []


def set_part(world, node, state):
    world.json("PUT", f"/api/v1/nodes/{node}/proxy/hardware/parts/bme688", {"state": state})


def create_pod(world, name, module, limits, annotations=None, **spec):
    container = {"name": "main", "image": f"wasm://{module}", "resources": {"limits": limits}}
    metadata = {"name": name, "annotations": annotations or {}}
    world.json("POST", PODS, {"metadata": metadata, "spec": {"containers": [container], **spec}})


def test_discovery_labels_the_node_and_pods_select_it(desk, world):
    def found(node):
        labels = world.json("GET", f"/api/v1/nodes/{node}")["metadata"]["labels"]
        return {name[-4:]: value for name, value in labels.items() if name.startswith("i2c.kube32.io/")}

    def both_find(labels):
        desk.until(f"the labels {labels}", lambda: all(found(node) == labels for node in NODES))

    desk.cli("push", "examples/counter/counter.wasm")
    both_find({"0x70": "bus-0", "0x76": "bus-0", "0x77": "bus-0.mux-70.2"})  # because of --sim-i2c
    desk.kubectl("label", "nodes", *NODES, "kube32.io/i2c-scan=true")
    both_find({"0x70": "bus-0", "0x76": "bus-0"})
    for node in NODES:
        selector = {"kubernetes.io/hostname": node, "i2c.kube32.io/0x70": "bus-0"}
        grant = {"kube32.io/i2c-device": "addr=0x77,mux=0x70:2"}
        create_pod(world, node, "counter", {}, grant, nodeSelector=selector)
        set_part(world, node, "absent")
    both_find({"0x70": "bus-0", "0x77": "bus-0.mux-70.2"})
    desk.kubectl("label", "nodes", *NODES, "kube32.io/i2c-scan-")


def test_a_board_without_listed_parts_is_scanned_only_once_it_is_labelled(desk, world, request):
    def labels():
        return world.json("GET", "/api/v1/nodes/bare")["metadata"]["labels"]

    def beat():
        before = world.json("GET", f"{LEASES}/bare")["spec"]["renewTime"]
        desk.until("a renewal", lambda: world.json("GET", f"{LEASES}/bare")["spec"]["renewTime"] != before)

    request.addfinalizer(desk.board("bare", "--hardware", "devkit").stop)
    desk.cli("board", "bare", "plug", "rfid")
    desk.cli("push", "examples/counter/counter.wasm")
    create_pod(world, "waiting", "counter", {}, nodeSelector={"i2c.kube32.io/0x28": "bus-0"})
    beat()
    beat()
    assert "i2c.kube32.io/0x28" not in labels()
    desk.kubectl("label", "node", "bare", "kube32.io/i2c-scan=true")
    world.ready("waiting")
    world.json("DELETE", PODS)
    desk.until("the pod is gone", lambda: not world.json("GET", PODS)["items"])


@pytest.mark.parametrize("node", NODES)
def test_failing_calls_stall_neither_the_lease_nor_another_pod(desk, world, node, request):
    def renewed():
        return world.json("GET", f"{LEASES}/{node}")["spec"]["renewTime"]

    set_part(world, node, "stuck")
    world.push("failing", wasmtime.wat2wasm(FAILING_CALLS))
    limits = {"esp32.io/i2c-bus-0": "1", "esp32.io/gpio-3": "1", "hardware.kube32.io/sd": "1"}
    volume = {"name": "data", "persistentVolumeClaim": {"claimName": node}}
    create_pod(
        world, "failing", "failing", limits, nodeSelector={"kubernetes.io/hostname": node}, volumes=[volume]
    )
    world.ready("failing")
    if node == "board":  # the simulator's storage is not removable
        pulled = (desk.folder / "board/card").rename(desk.folder / "pulled")
        request.addfinalizer(lambda: pulled.rename(desk.folder / "board/card"))
        desk.until("the card's error", lambda: b"no card" in desk.http("GET", f"{PODS}/failing/log")[2])
    before = renewed()
    run_examples(desk, node, "notepad")
    desk.cli("board", node, "type", "alive")
    wait(desk, node, "text", "alive")
    desk.until("a renewal of the Lease", lambda: renewed() != before)
    assert desk.http("GET", f"{PODS}/failing/log")[2].count(b"[FIREWALL] denied esp32_gpio_write(") == 1
    (status,) = world.pod("failing")["status"]["containerStatuses"]
    assert (list(status["state"]), status["restartCount"]) == (["running"], 0)


@pytest.mark.parametrize("node", NODES)
def test_the_button_example_calls_its_webhook(desk, world, node):
    desk.cli("push", "examples/webhook/webhook.wasm")
    desk.cli("board", node, "pin", "0", "low")  # held, so that a starved pod cannot miss the press
    with serving(OPEN) as mock:
        manifest = (ROOT / "examples/webhook/pod.yaml").read_text().replace("https://hooks.invalid", mock.url)
        assert mock.url in manifest
        desk.kubectl("apply", "-f", "-", stdin=manifest.replace("spec:\n", f"spec:\n  nodeName: {node}\n", 1))
        desk.until("the call", lambda: b"status 200" in desk.http("GET", f"{PODS}/webhook/log")[2])
        assert mock.seen == ["/button"]
    desk.cli("board", node, "pin", "0", "open")


def test_the_status_screen_follows_the_battery(desk):
    for node in NODES:
        desk.cli("board", node, "set", "adc", "9=2444")  # 3.7 V
        wait(desk, node, "text", "battery 50%")


def test_a_board_takes_its_type_from_the_console(desk, world):
    def boot():
        return desk.board("blank", "--console", str(desk.folder / "console"), keeps=True)

    process = boot()
    assert command(desk, "K32_CMD:BOARD:generic") == ["K32_OK:BOARD"]
    process.stop()
    boot()
    node = world.json("GET", "/api/v1/nodes/blank")
    assert node["metadata"]["labels"]["kube32.io/board"] == "devkit"
    assert {"esp32.io/gpio", "esp32.io/psram", "hardware.kube32.io/led"} <= node["status"]["capacity"].keys()
    assert json.loads(desk.cli("board", "blank", "show", "-o", "json"))["board"] == "devkit"
    assert "the supported board types are" in command(desk, "K32_CMD:BOARD:toaster")[-1]


def test_the_status_screen_says_why_the_node_is_not_ready(tmp_path_factory):
    def shows(text):
        """Asks the kubelet as its API server would."""
        proof = hmac.digest(board.facts["token"].encode(), b"kubelet", "sha256").hex()
        with closing(HTTPConnection("127.0.0.1", board.facts["kubeletPort"], PATIENCE_S)) as client:
            client.request("GET", "/hardware/screen", headers={"Authorization": f"Bearer {proof}"})
            found = Screen(240, 135, client.getresponse().read()).shows(text)
        return found or time.sleep(1)  # the screen changes once a second

    with closing(Devkit(tmp_path_factory.mktemp("alone"))) as cluster:
        control_plane = cluster.boot()
        board = cluster.plain_board("board", "--hardware", "cardputer")
        control_plane.stop()
        cluster.until("the cause", lambda: shows("NotReady: the control plane is not"))
