"""A board file's hardware reaches the firmware on Linux and the simulator: pins, label and a plain LED."""

import json
import subprocess

import pytest

from kube32.boards import catalog
from kube32.model.hardware import layout_file
from tests.e2e.support.devkit import k32node
from tests.e2e.support.home import home  # noqa: F401
from tests.patience import PATIENCE, PATIENCE_S

ACTIVE_HIGH = """\
extends: xiao-s3
hardware:
  pins: {free: [4], input: [0]}
  led: {chip: gpio, pin: 2}
"""
BLINK = """\
apiVersion: v1
kind: Pod
metadata: {name: NODE, annotations: {kube32.io/tick-interval: 50ms}}
spec:
  nodeName: NODE
  containers:
    - name: blink
      image: wasm://blink
      resources: {limits: {memory: 8Ki, hardware.kube32.io/led: "1", esp32.io/gpio-input-0: "1"}}
"""


def up(home, folder, *options):  # noqa: F811
    """Starts a cluster with a folder of boards that later commands do not name."""
    (folder / "high.yaml").write_text(ACTIVE_HIGH)
    (folder / "xiao.yaml").write_text("extends: xiao-s3")
    (folder / "deck.yaml").write_text("extends: cardputer")
    home.environment["KUBE32_K32NODE"] = str(k32node())
    home.sim("up", "home", *options, KUBE32_BOARDS=str(folder))


def wait(home, node, *condition):  # noqa: F811
    home.type("kube32-cli", "board", node, "wait", *condition, "--timeout", str(PATIENCE_S))


def state(home, node):  # noqa: F811
    return json.loads(home.type("kube32-cli", "board", node, "show", "-o", "json"))


def test_a_custom_board_has_its_pins_and_a_plain_led(home, tmp_path):  # noqa: F811
    up(home, tmp_path, "--hardware", "xiao", "--board", "xiao", "--board", "high")
    home.type("kube32-cli", "push", "examples/blink/blink.wasm")
    nodes = {"home": "xiao", "home-xiao": "xiao", "home-high": "high"}
    listed = json.loads(home.type("kubectl", "get", "nodes", "-o", "json"))["items"]
    for node, board in nodes.items():
        found = next(each for each in listed if each["metadata"]["name"] == node)
        layout = catalog.board(board, tmp_path).hardware[0]
        assert found["metadata"]["labels"]["kube32.io/board"] == board
        assert found["metadata"]["annotations"]["kube32.io/hardware"] == layout.offer
        assert found["status"]["capacity"]["esp32.io/gpio"] == str(len(layout.free))
        wait(home, node, "led", "ffffff")  # Ready
    (tmp_path / "pods").write_text("---\n".join(BLINK.replace("NODE", node) for node in nodes))
    home.type("kubectl", "apply", "-f", str(tmp_path / "pods"))
    home.type("kubectl", "wait", "--for=condition=Ready", "pod", "--all", PATIENCE)
    for node in nodes:
        wait(home, node, "led", "000000")
        wait(home, node, "led", "ffffff")  # the pod sets a dim red
        assert state(home, node)["warnings"] == []


@pytest.mark.tier("nightly")
def test_a_custom_control_plane_and_a_board_with_every_part_keep_their_hardware(home, tmp_path):  # noqa: F811
    up(home, tmp_path, "--control-plane", "high", "--board", "deck")
    home.sim("stop", "home-deck")
    home.sim("start", "home-deck")
    assert [pin["pin"] for pin in state(home, "home")["pins"]] == [0, 4]
    wait(home, "home-deck", "text", "no pods")
    deck = state(home, "home-deck")
    assert (deck["board"], deck["warnings"]) == ("deck", [])
    assert {"display", "keyboard", "speaker", "led", "batteryPercent"} <= deck.keys()


@pytest.mark.parametrize(
    ("old", "new"), [('"pin": 21', '"pin": 99'), ('"ws2812"', '"neon"'), ("[8, 9, 11]", "[8]"), ("{", "")]
)
def test_a_damaged_hardware_file_is_refused(tmp_path, old, new):
    file = tmp_path / "hardware.json"
    file.write_text(layout_file.encode(catalog.board("cardputer").hardware).decode().replace(old, new))
    options = ["--console", "console", "--hardware", "cardputer", "--hardware-file", file]
    done = subprocess.run(
        [k32node(), *options], cwd=tmp_path, capture_output=True, text=True, timeout=PATIENCE_S
    )
    assert done.returncode != 0 and f"{file} is not a valid hardware layout file" in done.stderr
