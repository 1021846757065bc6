"""A pulse meter and an OLED on a simulated devkit, through the CLI and through power cuts."""

import hmac
import json
import signal
from contextlib import closing, suppress
from http.client import HTTPConnection

import pytest

from kube32.client.board import part_screens
from kube32.testing.screenshots import pixels_of
from tests.conftest import BIN, node_program, own_port
from tests.e2e.support.desk import HARDWARE, Desk
from tests.patience import PATIENCE_S

OPTIONS = ("--hardware", "devkit", "--sim-i2c", "ssd1306")
METER = {"driver": "pulse-meter", "pins": {"pin": 4}, "intervalMs": 200}
# With this interval, only an event can change the screen.
OLED = {
    "driver": "ssd1306",
    "intervalMs": 3600000,
    "config": {"line2": "{meter.energy_kwh:.3f} kWh", "size2": 2},
}


@pytest.mark.both_control_planes
def test_a_display_shows_a_total_that_survives_a_power_cut(own_cluster, tmp_path):
    """Each control plane gets the other kind of node."""

    def board(*words, code=0):
        return own_cluster.cli("board", "card", *words, code=code)

    def start():
        program = BIN / "kube32-sim" if own_cluster.control_plane_kind == "firmware" else node_program()
        kubeconfig = str(own_cluster.kubeconfig.with_name("worker.kubeconfig"))
        arguments = ("--worker", "--kubeconfig", kubeconfig, *OPTIONS)
        return own_cluster.start("card", *arguments, program=program, keeps=True)

    own_cluster.control_plane()
    node, desk = start(), Desk(own_cluster)
    desk.create("oled", **OLED)
    board("wait", "text", "-- kWh", "--timeout", str(PATIENCE_S))
    meter = desk.create("meter", **METER)
    desk.reads(meter, power_w=0, energy_kwh=0)
    board("pulse", "4", "--count", "30", "--width", "5ms", "--every", "10ms")
    board("wait", "text", "0.030 kWh")
    board("screenshot", str(tmp_path / "oled.png"))
    shown = part_screens(desk.send("GET", HARDWARE)[1])["ssd1306"]
    assert pixels_of((tmp_path / "oled.png").read_bytes()) == pixels_of(shown.png())

    node.stop(signal.SIGKILL)
    start()
    desk.wait(meter, lambda answer: answer.get("readings") == {"power_w": 0, "energy_kwh": 0.03})
    board("pulse", "4", "--count", "9999", "--every", "50ms", "--no-wait")
    desk.wait(meter, lambda answer: answer.get("readings", {}).get("power_w") == 72000)
    own_cluster.cli("devices", "set", "oled", "show", "text=Tür offen", "size=2")
    board("wait", "text", "Tür offen")
    assert desk.send("GET", HARDWARE)[1]["warnings"] == []
    assert "less than the period" in board("pulse", "4", "--width", "1s", code=2)
    assert "displays are: ssd1306" in board("screenshot", str(tmp_path / "x.png"), "--part", "oled", code=2)


@pytest.mark.both_control_planes
def test_an_edit_and_a_stop_of_the_node_keep_the_pulses_that_were_not_yet_saved(own_cluster):
    def start():
        program = BIN / "kube32-sim" if own_cluster.control_plane_kind == "firmware" else node_program()
        kubeconfig = str(own_cluster.kubeconfig.with_name("worker.kubeconfig"))
        arguments = ("--worker", "--kubeconfig", kubeconfig, "--hardware", "devkit")
        return own_cluster.start("card", *arguments, program=program, keeps=True)

    def count_50():
        """The first ten readings use up the saves that do not wait."""
        own_cluster.cli("board", "card", "pulse", "4", "--count", "50", "--width", "5ms", "--every", "50ms")

    def has_total(total):
        desk.wait(meter, lambda answer: answer.get("readings", {}).get("total") == total)

    own_cluster.control_plane()
    node, desk = start(), Desk(own_cluster)
    meter = desk.create("meter", **METER | {"intervalMs": 100, "config": {"unit": "count", "save-s": 3600}})
    has_total(0)
    count_50()
    own_cluster.kubectl("patch", "device", "meter", "--type=merge", "-p", '{"spec": {"intervalMs": 101}}')
    has_total(50)
    count_50()
    node.stop(signal.SIGTERM)
    start()
    has_total(100)


def test_a_board_counts_and_displays_without_its_control_plane(own_cluster):
    def kubelet(method, path, body=None):
        proof = hmac.digest(token.partition(".")[0].encode(), b"kubelet", "sha256").hex()
        with closing(HTTPConnection("127.0.0.1", facts["kubeletPort"], PATIENCE_S)) as client:
            client.request(method, path, body, {"Authorization": f"Bearer {proof}"})
            return json.loads(client.getresponse().read())

    def shows(text):
        with suppress(ConnectionError):
            return any(screen.shows(text) for screen in part_screens(kubelet("GET", "/hardware")).values())

    control = own_cluster.control_plane("control", "--plain", f"127.0.0.1:{own_port()}")
    words = own_cluster.cli("node", "add", "card").split()
    url, token = (words[words.index(option) + 1] for option in ("--join", "--token"))
    facts, desk = (
        own_cluster.board("card", "--join", url, "--token", token, *OPTIONS).facts,
        Desk(own_cluster),
    )
    desk.create("meter", **METER)
    desk.create("oled", **OLED | {"intervalMs": 500})
    own_cluster.until("the first total", lambda: shows("0.000 kWh"))
    control.stop()
    kubelet("PUT", "/hardware/pulses/4", b"low 7 5000 10000")
    own_cluster.until("the new total", lambda: shows("0.007 kWh"))
