"""What a Device must not take for input, and what it must not miss. Each control plane has a worker of its own kind."""

import signal
import time
from contextlib import suppress
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.support.desk import HARDWARE, Desk
from tests.patience import PATIENCE_S

pytestmark = pytest.mark.both_control_planes


@pytest.fixture(scope="module")
def desk(tmp_path_factory, control_plane_kind):
    cluster = SimCluster(tmp_path_factory.mktemp("inputs"), control_plane_kind=control_plane_kind)
    try:
        desk = Desk(cluster)
        desk.ingress = f"127.0.0.1:{own_port()}"
        cluster.start("control", "--listen", f"127.0.0.1:{own_port()}", "--ingress", desk.ingress)
        start = cluster.board if control_plane_kind == "firmware" else cluster.worker
        start("card", "--hardware", "devkit")
        yield desk
    finally:
        cluster.close()


def test_a_button_ignores_noise_and_counts_a_press_while_its_node_stalls(desk):
    bell = desk.create("bell", driver="button", pins={"pin": 4})
    desk.reads(bell, pressed=False, presses=0)
    desk.send("PUT", f"{HARDWARE}/pulses/4", b"low 60 3000 16667")
    time.sleep(1.1)
    # The simulated pin follows the clock, also while the node is stopped. The second press falls into the stall.
    desk.send("PUT", f"{HARDWARE}/pulses/4", b"low 2 100000 500000")
    node = desk.cluster.processes["card"].popen
    node.send_signal(signal.SIGSTOP)
    time.sleep(0.7)
    node.send_signal(signal.SIGCONT)
    desk.reads(bell, pressed=False, presses=2)


def test_a_probe_that_is_cut_off_is_unhealthy(desk):
    soil = {"from": [2.8, 1.2], "to": [0, 100], "name": "soil_pct", "unit": "%", "valid": [0.5, 3]}
    desk.create("soil", driver="analog", pins={"pin": 1}, intervalMs=100, calibration={"voltage_v": soil})
    assert "outside its valid range" in desk.has_health("soil", "Unhealthy")["message"]
    desk.send("PUT", f"{HARDWARE}/adc/0", b"2048")
    desk.has_health("soil", "Healthy")


def test_a_flag_outlives_its_pod_and_a_message_shows_it(desk):
    holiday = desk.create("holiday", driver="flag")
    desk.reads(holiday, on=False)
    desk.cluster.cli("devices", "set", "holiday", "on")
    desk.delete_pods("holiday-driver")
    desk.reads(holiday, on=True)
    desk.cluster.cli("board", "card", "plug", "ssd1306")
    desk.reads(desk.create("screen", driver="ssd1306"), message=False)
    desk.cluster.cli("devices", "set", "screen", "show", "text=Away: {holiday.on:yes|no}")
    desk.cluster.cli("board", "card", "wait", "text", "Away: yes", "--timeout", str(PATIENCE_S))


def test_a_page_of_another_site_cannot_send_a_command(desk):
    def send(path, headers, body=b'{"action":"toggle"}'):
        request = Request(f"http://{desk.ingress}{path}", body, {"Content-Type": "text/plain"} | headers)
        with suppress(ConnectionError):
            try:
                with urlopen(request, timeout=PATIENCE_S) as response:
                    return response.status
            except HTTPError as error:
                with error:
                    return error.code

    desk.create("lamp", driver="switch", pins={"pin": 5})
    desk.cluster.kubectl("create", "ingress", "home", "--rule=/lamp*=lamp:80")
    desk.cluster.until("the Ingress works", lambda: send("/lamp", {}, None) == 200)
    own = f"http://{desk.ingress}"
    for foreign in (
        {"Origin": "http://evil.example"},
        {"Origin": "http://127.0.0.1:1"},
        {"Origin": "null"},
        {"Sec-Fetch-Site": "cross-site"},
        {"Sec-Fetch-Site": "same-site", "Origin": own},
    ):
        assert (send("/lamp", foreign), desk.level(5), send("/lamp", foreign, None)) == (403, 0, 200), foreign
    behind_a_proxy = {"Origin": "https://home.example", "Sec-Fetch-Site": "same-origin"}
    for level, headers in ((1, {}), (0, {"Origin": own}), (1, behind_a_proxy)):
        assert (send("/lamp", headers), desk.level(5)) == (200, level), headers
