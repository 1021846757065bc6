"""Health, metrics, saved state and `kube32-cli devices`. Each control plane gets the other kind of node."""

import hashlib
import json
import signal
import subprocess
import time
from contextlib import suppress
from urllib.request import urlopen

import pytest
from prometheus_client.parser import text_string_to_metric_families

from kube32.contract.devices import driver_module
from kube32.contract.hardware import HARDWARE_LIMITS
from tests.conftest import BIN, ROOT, SimCluster, node_program, own_port
from tests.e2e.support.desk import CORE, DEVICES, HARDWARE, Desk
from tests.patience import PATIENCE_S

pytestmark = pytest.mark.both_control_planes
RELEASED_SCALE = ROOT / "tests/e2e/durability/releases/9676abcf-miniscale.wasm"
MODULES = "/apis/kube32.io/v1/modules"


def start_card(cluster):
    program = BIN / "kube32-sim" if cluster.control_plane_kind == "firmware" else node_program()
    return cluster.start(
        "card",
        *("--worker", "--kubeconfig", str(cluster.kubeconfig.with_name("worker.kubeconfig"))),
        *("--hardware", "cardputer", "--sim-i2c", "pahub,bme688@2,miniscale,rfid"),
        program=program,
        keeps=True,
    )


@pytest.fixture(scope="module")
def card_cluster(tmp_path_factory, control_plane_kind):
    cluster = SimCluster(tmp_path_factory.mktemp("health"), control_plane_kind=control_plane_kind)
    try:
        cluster.control_plane()
        start_card(cluster)
        yield cluster
    finally:
        cluster.close()


@pytest.fixture
def desk(card_cluster):
    desk = Desk(card_cluster)
    yield desk
    desk.send("DELETE", DEVICES)
    desk.wait(f"{CORE}/pods", lambda pods: not pods["items"])


def samples_of(page):
    families = text_string_to_metric_families(page.decode())
    return {(s.labels["device"], s.labels.get("reading", "up")): s.value for f in families for s in f.samples}


def test_a_missing_sensor_shows_in_status_events_and_log(desk):
    def events():
        found = desk.send("GET", f"{CORE}/events?fieldSelector=involvedObject.name=air")[1]["items"]
        return [(e["type"], e["message"], e["count"]) for e in found if e["reason"].endswith("ealthy")]

    wiring = "I2C bus 0, address 0x77, multiplexer 0x70 channel 2, SDA GPIO 2, SCL GPIO 1"
    problem, recovery = f"the sensor does not answer: {wiring}", "the driver has a reading again"
    desk.cluster.cli("board", "card", "unplug", "bme688")
    air = desk.create(
        "air", driver="bme688", i2c={"mux": {"channel": 2}}, intervalMs=50, config={"gas": False}
    )
    status = desk.has_health("air", "Unhealthy")
    assert (status["phase"], status["message"]) == ("Running", problem)
    assert desk.cluster.kubectl("get", "devices").split()[11:13] == ["Running", "Unhealthy"]
    code, report = desk.send("GET", air)
    assert (code, report["error"]) == (503, "the sensor does not answer")
    assert f"Unhealthy   {problem}" in desk.cluster.cli("devices", "get", "air", code=1)
    assert samples_of(desk.cluster.http("GET", f"{air}metrics")[2]) == {("air", "up"): 0}

    desk.cluster.cli("board", "card", "set", "bme688", "state=ok")
    assert "message" not in desk.has_health("air", "Healthy")
    expected = {("Warning", problem, 1), ("Normal", recovery.capitalize(), 1)}
    desk.cluster.until("the recovery is recorded", lambda: any(kind == "Normal" for kind, _, _ in events()))
    assert set(events()) == expected
    assert desk.cluster.kubectl("logs", "air-driver").splitlines() == [problem, f"{recovery}: {wiring}"]


def test_a_released_driver_works_and_is_upgraded_with_the_next_pod(desk):
    def digest():
        return desk.send("GET", f"{MODULES}/driver-miniscale")[1]["status"]["sha256"]

    def memory(name):
        (container,) = desk.send("GET", f"{CORE}/pods/{name}-driver")[1]["spec"]["containers"]
        return container["resources"]["limits"]["memory"]

    desk.cluster.cli("push", str(RELEASED_SCALE), "--name", "driver-miniscale")
    desk.cluster.kubectl("label", "module", "driver-miniscale", f"kube32.io/built-in={digest()[:11]}")
    old = desk.create("old", driver="miniscale", image="wasm://embedded/driver-miniscale", intervalMs=50)
    assert desk.send("GET", f"{old}metrics")[0] == 404
    desk.has_health("old", "Healthy")
    assert memory("old") == "6Ki"
    assert samples_of(desk.cluster.http("GET", "/metrics/devices")[2])["old", "weight_g"] == 0
    desk.cluster.cli("board", "card", "unplug", "miniscale")
    assert desk.has_health("old", "Unhealthy")["message"] == "the scale does not answer"
    desk.cluster.cli("board", "card", "set", "miniscale", "state=ok")
    desk.send("DELETE", f"{DEVICES}/old")

    desk.create("new", driver="miniscale")
    assert digest() == hashlib.sha256(driver_module("miniscale")).hexdigest()
    assert memory("new") == "3Ki"
    desk.create("larger", driver="chip-temp", memory="4Ki")
    assert memory("larger") == "4Ki"
    desk.send("DELETE", f"{DEVICES}/larger")
    desk.send("DELETE", f"{DEVICES}/new")
    desk.cluster.cli("push", "examples/counter/counter.wasm", "--name", "driver-miniscale")
    own = digest()
    desk.send(
        "POST", DEVICES, {"metadata": {"name": "own"}, "spec": {"driver": "miniscale", "nodeName": "card"}}
    )
    desk.wait(f"{DEVICES}/own", lambda device: device["status"].get("podName"))
    assert (digest(), memory("own")) == (own, "6Ki")
    desk.send("DELETE", f"{DEVICES}/own")
    desk.send("DELETE", f"{MODULES}/driver-miniscale")


def test_readings_reach_prometheus_and_the_command_line(desk):
    cli = desk.cluster.cli
    cli("board", "card", "set", "miniscale", "weight_g=2.5")
    scale = desk.create("scale", driver="miniscale")
    door = desk.create("metrics", driver="rfid")
    desk.create("far", "Pending", driver="chip-temp", nodeSelector={"room": "none"})
    desk.has_health("scale", "Healthy")
    desk.has_health("metrics", "Healthy")
    of_scale = {("scale", "up"): 1, ("scale", "weight_g"): 2.5, ("scale", "raw"): 2**23 + 1000}
    of_door = {("metrics", "up"): 1, ("metrics", "present"): 0}
    for path in ("metrics", "scale/metrics"):
        assert samples_of(desk.cluster.http("GET", scale + path)[2]) == of_scale
    assert samples_of(desk.cluster.http("GET", f"{door}metrics")[2]) == of_door
    assert desk.send("GET", f"{door}metrics/")[1]["ok"]
    for path, status in (
        ("scale", 200),
        ("scale/", 200),
        ("scale/describe", 200),
        ("scales", 404),
        ("scale/x", 404),
    ):
        assert desk.send("GET", scale + path)[0] == status

    file = desk.cluster.folder / "prometheus.kubeconfig"
    cli("user", "add", "prometheus", "--token", "--group", "kube32:monitoring", "-o", str(file))
    page = desk.cluster.kubectl("--kubeconfig", str(file), "get", "--raw", "/metrics/devices")
    assert samples_of(page.encode()) == of_scale | of_door | {("far", "up"): 0}
    assert 'kube32_device_up{namespace="default",device="scale",driver="miniscale",node="card"} 1\n' in page
    assert desk.cluster.http("GET", "/metrics/devices", token="")[0] in (401, 403)
    assert "forbidden" in cli("--kubeconfig", str(file), "devices", code=1)

    rows = [line.split() for line in cli("devices", "-A").splitlines()]
    assert rows[0] == ["NAMESPACE", "NAME", "DRIVER", "NODE", "STATUS", "READINGS"]
    assert rows[1][:5] == ["default", "far", "chip-temp", "<none>", "Pending"]
    assert rows[2] == ["default", "metrics", "rfid", "card", "Healthy", "tag=null", "present=false"]
    (item,) = json.loads(cli("devices", "get", "dev/scale", "-o", "json"))["items"]
    assert item["readings"]["weight_g"] == 2.5
    assert cli("devices", "set", "scale", "tare").startswith("device/scale weight_g=0.0 ")
    cli("devices", "set", "scale", "led", "g=32")
    assert desk.send("GET", HARDWARE)[1]["parts"]["miniscale"]["values"]["led_g"]["value"] == 32
    assert "its actions are: tare, led r=<0-255>" in cli("devices", "set", "scale", "on", code=2)
    assert "from 0 to 255" in cli("devices", "set", "scale", "led", "r=256", code=1)
    assert "device far is Pending" in cli("devices", "set", "far", "on", code=1)


def test_a_switch_restores_its_state_after_a_power_cut(desk):
    cluster = desk.cluster
    lamp = desk.create("lamp", driver="switch", pins={"pin": 1}, config={"restore": True})
    plain = desk.create("plain", driver="switch", pins={"pin": 2})
    command = [BIN / "kube32-cli", "devices", "get", "lamp", "--interval", "0.1", "-o", "json"]
    with subprocess.Popen(command, env=cluster.environment, stdout=subprocess.PIPE) as watch:
        try:
            assert json.loads(watch.stdout.readline())["readings"] == {"on": False}
            assert cluster.cli("devices", "set", "lamp", "on") == "device/lamp on=true\n"
            assert json.loads(watch.stdout.readline())["readings"] == {"on": True}
        finally:
            watch.terminate()
            watch.wait(PATIENCE_S)
    cluster.cli("devices", "set", "plain", "toggle")
    assert (desk.level(1), desk.level(2)) == (1, 1)

    cluster.processes["card"].stop(signal.SIGKILL)
    start_card(cluster)
    desk.reads(lamp, on=True)
    desk.reads(plain, on=False)
    assert (desk.level(1), desk.level(2)) == (1, 0)

    before = desk.send("GET", f"{CORE}/pods/lamp-driver")[1]["metadata"]["uid"]
    desk.send("DELETE", f"{CORE}/pods/lamp-driver")
    desk.wait(f"{CORE}/pods/lamp-driver", lambda pod: pod["metadata"].get("uid", before) != before)
    desk.reads(lamp, on=True)

    desk.send("DELETE", f"{DEVICES}/lamp")
    desk.wait(f"{CORE}/pods/lamp-driver", lambda pod: pod["kind"] == "Status")
    desk.reads(desk.create("lamp", driver="switch", pins={"pin": 1}, config={"restore": True}), on=False)


def test_a_switch_is_healthy_again_once_its_state_is_saved(desk):
    lamp = desk.create("lamp", driver="switch", pins={"pin": 1}, config={"restore": True})
    assert desk.send("POST", lamp, {"action": "set", "on": False})[0] == 200
    (file,) = desk.cluster.folder.glob("card/**/outputs/1")
    file.unlink()
    file.mkdir()
    for _ in range(2):
        assert (desk.send("POST", lamp, {"action": "set", "on": True})[0], desk.level(1)) == (503, 1)
    assert "cannot be saved" in desk.has_health("lamp", "Unhealthy")["message"]
    file.rmdir()
    desk.has_health("lamp", "Healthy")
    assert file.read_text().split()[1] == "1"


def test_a_switch_on_the_control_plane_survives_a_power_cut_and_answers_below_its_name(own_cluster):
    def start():
        own_cluster.start("control", "--enable-flash", "--hardware", "devkit", *addresses)

    def send(action=None):
        with suppress(OSError), urlopen(f"http://{ingress}/lamp", action, timeout=PATIENCE_S) as response:
            return json.load(response)["readings"]

    ingress = f"127.0.0.1:{own_port()}"
    addresses = ("--listen", f"127.0.0.1:{own_port()}", "--ingress", ingress)
    start()
    place = {"nodeSelector": {"kubernetes.io/hostname": "control"}}
    Desk(own_cluster).create("lamp", driver="switch", pins={"pin": 4}, config={"restore": True}, **place)
    own_cluster.kubectl("create", "ingress", "home", "--rule=/lamp*=lamp:80")
    assert own_cluster.until("the Ingress works", lambda: send(b'{"action":"set","on":true}')) == {"on": True}
    own_cluster.processes["control"].stop(signal.SIGKILL)
    start()
    assert own_cluster.until("the driver runs again", send) == {"on": True}


def test_a_board_limits_the_flash_writes_of_a_busy_light(own_cluster):
    """It has its own board, because it uses up the board's allowance of writes."""

    def saved():
        (file,) = desk.cluster.folder.glob("card/**/outputs/2")
        return int(file.read_text().split()[1]) >> 1

    own_cluster.control_plane()
    start_card(own_cluster)
    desk = Desk(own_cluster)
    light = desk.create("busy", driver="light", pins={"pin": 2}, config={"restore": True})
    began, written = time.monotonic(), set()
    for percent in range(1, 41):
        assert desk.send("POST", light, {"action": "set", "on": True, "brightness_pct": percent})[0] == 200
        written.add(saved())
    if desk.cluster.control_plane_kind == "simulator":  # its worker is the firmware
        refilled = (time.monotonic() - began) * 1000 / HARDWARE_LIMITS.save_interval_ms
        assert len(written) <= HARDWARE_LIMITS.save_burst + refilled + 1
    desk.cluster.until("the last change is saved", lambda: saved() == 40)
    desk.send("DELETE", f"{CORE}/pods/busy-driver")
    desk.wait(f"{CORE}/pods/busy-driver", lambda pod: "deletionTimestamp" not in pod["metadata"])
    desk.reads(light, on=True, brightness_pct=40)
    assert desk.cluster.cli("devices", "set", "busy", "7%") == "device/busy on=true brightness_pct=7\n"
    assert desk.cluster.cli("devices", "set", "busy", "0%") == "device/busy on=false brightness_pct=7\n"


def test_a_board_names_what_needs_the_simulator(own_cluster):
    profile = ("--profile", "board-psram") * (own_cluster.control_plane_kind == "simulator")
    own_cluster.control_plane("control", *profile)
    for command in (
        "get --raw /metrics",
        "create token default",
        "create clusterrolebinding a --clusterrole=view --user=a",
    ):
        assert "needs the simulator" in own_cluster.kubectl(*command.split(), code=1)
    assert b"simulator" not in own_cluster.http("GET", "/apis/apps/v1/others")[2]
