"""Pods on simulated boards: the firmware's drivers on their models, and the Python node."""

import json
import struct

import pytest

from kube32 import __version__
from tests.conftest import BIN, SimCluster
from tests.e2e.support.browser import browser
from tests.e2e.support.cardputer import (
    boot,
    cardputer,
    has_no_pressure,
    heap,
    heap_without_connections,
    provision,
)
from tests.e2e.support.console import command
from tests.e2e.support.desk import CORE, Desk
from tests.e2e.support.hardware_examples import run_examples, wait
from tests.e2e.support.tiny import KEPT_BYTES
from tests.e2e.support.ui import shown
from tests.e2e.support.world import WITNESS, World
from tests.patience import PATIENCE, PATIENCE_S

CARDPUTER = ("--hardware", "cardputer", "--sim-i2c", "bme688")


def use_three_drivers(cluster, node):
    world = World(cluster)
    wait(cluster, node, "text", "no pods")
    run_examples(cluster, node, "blink", "sensor")
    wait(cluster, node, "text", "sensor")
    run_examples(cluster, node, "notepad")
    wait(cluster, node, "led", "200000")
    cluster.cli("board", node, "set", "bme688", "temperature_c=-3.5")
    assert json.loads(world.ask("sensor")) == {"temperature_c": -3.5}
    cluster.cli("board", node, "set", "bme688", "state=stuck")
    assert json.loads(cluster.http("GET", "/api/v1/namespaces/default/pods/sensor/proxy/")[2]) == {
        "error": -110
    }
    cluster.cli("board", node, "type", "Hellp")
    cluster.cli("board", node, "press", "Backspace", "o", "!")
    wait(cluster, node, "text", "Hello!")
    assert world.ask("notepad") == b"Hello!\n"
    assert json.loads(cluster.cli("board", node, "show", "-o", "json"))["warnings"] == []


def read_three_devices(cluster, node):
    desk = Desk(cluster)
    place = {"nodeSelector": {"kubernetes.io/hostname": node}}
    wiring = {"bme688": {}, "button": {"pins": {"pin": 0}}, "chip-temp": {}}
    services = {name: desk.create(name, driver=name, **place, **spec) for name, spec in wiring.items()}
    for name, service in services.items():
        desk.wait(service, lambda answer: answer.get("ok"))
        wait(cluster, node, "text", f"{name}-driver")
    desk.wait(f"/api/v1/nodes/{node}", lambda found: "i2c.kube32.io/0x77" in found["metadata"]["labels"])
    return services.values()


@pytest.fixture
def cluster(tmp_path_factory):
    found = SimCluster(tmp_path_factory.mktemp("hardware"))
    try:
        yield found
    finally:
        found.close()


async def test_a_virtual_cardputer_works_from_the_command_line_and_the_browser(cluster, tmp_path):
    cluster.control_plane("desk", *CARDPUTER)
    use_three_drivers(cluster, "desk")
    assert "timed out" in cluster.cli("board", "desk", "wait", "text", "Hellp", "--timeout", "0.2", code=1)
    assert "not a key" in cluster.cli("board", "desk", "press", "F1", code=2)
    cluster.cli("board", "desk", "plug", "bme688")
    cluster.cli("board", "desk", "screenshot", str(tmp_path / "screen.png"))
    assert struct.unpack_from(">II", (tmp_path / "screen.png").read_bytes(), 16) == (240, 135)
    with shown(cluster) as address:
        async with browser(tmp_path / "profile") as page:
            await page.open(address, 800, 860)
            await page.click("article .hardware")
            await page.reads("#device .wiring", "default/blink")
            for key in ("Enter", "Shift", "t"):
                await page.click(f'.keys [aria-label="{key}"]')
            for key in "yped in a browser.":
                await page.press(key, key)
            wait(cluster, "desk", "text", "Typed in a browser.")
            pixels = cluster.http("GET", "/api/v1/nodes/desk/proxy/hardware/screen")[2]
            white = sum(at for at, (color,) in enumerate(struct.iter_unpack("<H", pixels)) if color == 0xFFFF)
            image = (
                "document.querySelector('canvas').getContext('2d').getImageData(0, 0, 240, 135).data.buffer"
            )
            await page.until(
                f"new Int32Array({image}).reduce((sum, c, at) => sum + at * (c === -1), 0) === {white}"
            )
            await page.picture(tmp_path / "cardputer.png")
            await page.size(390, 800)
            assert (
                await page.run("((d) => d.scrollWidth - d.clientWidth)(document.querySelector('#device'))")
                == 0
            )
            assert page.errors == []


def test_the_firmware_passes_its_self_test_until_pods_take_over(cluster):
    cluster.control_plane()
    cluster.board("board", *CARDPUTER, "--console", str(cluster.folder / "console"))
    assert command(cluster, "K32_CMD:SELFTEST")[-1] == "K32_OK:SELFTEST"
    results = {f"K32_SELFTEST:{part}=ok" for part in ("drawing", "beep", "colors")}
    cluster.until("the results", lambda: results <= set(command(cluster, "K32_CMD:SELFTEST")))
    run_examples(cluster, "board", "notepad")
    assert "default/notepad holds" in command(cluster, "K32_CMD:SELFTEST")[-1]
    assert command(cluster, "K32_CMD:KEY:typed") == ["K32_OK:KEY"]
    wait(cluster, "board", "text", "typed")
    cluster.kubectl("delete", "pod", "notepad")
    use_three_drivers(cluster, "board")


def test_the_firmware_and_the_python_node_give_equal_results_and_pixels(cluster):
    cluster.control_plane()
    for name in ("cardputer", "cardputer-adv"):
        cluster.board(name, "--profile", "board", "--hardware", name)
    said = cluster.cli("conformance", "--only", "hardware", "--strict", "--timeout", str(PATIENCE_S))
    assert "12 matching, 0 different" in said


def remove_workloads(cluster, node):
    desk = Desk(cluster)
    pods = cluster.get("pods")["items"]
    assert {pod["status"]["containerStatuses"][0]["restartCount"] for pod in pods} == {0}
    cluster.kubectl("delete", "devices", "--all", PATIENCE)
    cluster.kubectl("delete", "pods", "--all", PATIENCE)
    cluster.kubectl("delete", "service", "sensor", "--ignore-not-found")
    desk.wait(f"{CORE}/pods", lambda pods: not pods["items"])
    cluster.cli("board", node, "set", "bme688", "state=ok")


def test_a_cardputer_runs_its_status_screen_and_three_drivers_in_its_heap(cluster):
    """Without a reboot in between."""
    cardputer()
    cluster.control_plane()
    provision(cluster, "tiny")
    node = boot(cluster, "tiny", *CARDPUTER, keeps=True)
    wait(cluster, "tiny", "text", "no pods")
    idle = heap_without_connections(cluster)
    for workload in (read_three_devices, use_three_drivers, read_three_devices):
        workload(cluster, "tiny")
        print(f"heap in use: {heap(cluster)} bytes")
        remove_workloads(cluster, "tiny")
        cluster.until("the heap is released", lambda: heap_without_connections(cluster) < idle + KEPT_BYTES)
    use_three_drivers(cluster, "tiny")
    assert node.stop() == 0
    assert node.log.count("pods that hold hardware restart without state") == 3
    assert "does not fit in memory" not in node.log


def test_a_cardputer_keeps_its_workloads_through_migrations_and_ota_updates_over_tls(
    cluster, tmp_path, monkeypatch
):
    program, world = cardputer().read_bytes(), World(cluster)
    monkeypatch.setenv("KUBE32_TRIAL_MS", "1000 600000")
    cluster.control_plane()
    provision(cluster, "tiny")
    boot(cluster, "tiny", *CARDPUTER, keeps=True)

    def update(major):
        version = f"v{major}{__version__[1:]}"
        (image := tmp_path / version).write_bytes(
            program.replace(f"v{__version__}".encode(), version.encode())
        )
        said = cluster.run(str(BIN / "kube32-build"), "update", "tiny", "--image", str(image))
        assert f"tiny: {version} is verified" in said

    world.deploy("large", WITNESS, "control", memory="64Ki")
    world.ready("large")
    for requests, target in enumerate(("tiny", "control", "tiny"), 1):
        cluster.until("the pool is free", lambda target=target: has_no_pressure(world, target))
        world.moved("large", target)
        assert world.seen("large").requests == requests
    wait(cluster, "tiny", "text", "large")
    print(f"heap in use: {heap(cluster)} bytes")
    cluster.kubectl("annotate", "pod", "large", "kube32.io/migration=Never")
    update(8)
    assert (world.seen("large").requests, world.pod("large")["spec"]["nodeName"]) == (4, "tiny")
    cluster.kubectl("delete", "pod", "large")

    services = read_three_devices(cluster, "tiny")
    update(9)
    for service in services:
        Desk(cluster).wait(service, lambda answer: answer.get("ok"))
    wait(cluster, "tiny", "text", "button-driver")


@pytest.mark.tier("nightly")
async def test_the_browser_shows_the_colors_of_a_strip(cluster, tmp_path):
    cluster.control_plane("desk", "--hardware", "devkit")
    config = {"pixels": 90, "order": "grbw", "color": 0xFF1010, "initial": True}
    spec = {"driver": "strip", "nodeName": "desk", "pins": {"pin": 4}, "config": config}
    devices = "/apis/kube32.io/v1/namespaces/default/devices"
    World(cluster).json("POST", devices, {"metadata": {"name": "shelf"}, "spec": spec})
    wait(cluster, "desk", "strip", "4=ef000010")
    assert "90 pixels: ef000010" in cluster.cli("board", "desk", "show")
    with shown(cluster) as address:
        async with browser(tmp_path / "profile") as page:
            await page.open(address, 800, 860)
            await page.click("article .hardware")
            await page.reads("#device .strips", "Strip on GPIO 4")
            colors = await page.run("[...document.querySelectorAll('.strips i')].map((i) => i.style.color)")
            await page.picture(tmp_path / "strip.png")
            assert (colors, page.errors) == (["rgb(255, 128, 128)"] * 90, [])
