"""A strip keeps its colors while its board restarts, so the firmware turns it off without a pod's help."""

import json
import signal
from contextlib import closing

import wasmtime

from kube32.conformance.remote_calls import BUFFER, FUNCTIONS, HEAD, MEMORY, source
from tests.e2e.support.devkit import Devkit

PODS = "/api/v1/namespaces/default/pods"


def test_a_board_that_crashed_sends_a_black_frame_once(tmp_path):
    def colors():
        status, _, body = cluster.http("GET", "/api/v1/nodes/control/proxy/hardware")
        return status == 200 and json.loads(body).get("strips", {}).get("4", {}).get("colors")

    with closing(Devkit(tmp_path)) as cluster:
        board = cluster.boot("--hardware", "devkit")
        cluster.world.push("calls", bytes(wasmtime.wat2wasm(source())))
        limits = {"esp32.io/gpio-4": "1", "esp32.io/strip": "1"}
        container = {"name": "c", "image": "calls", "resources": {"limits": limits}}
        spec = {"nodeName": "control", "containers": [container]}
        cluster.world.json("POST", PODS, {"metadata": {"name": "p"}, "spec": spec})
        cluster.world.ready("p")
        head = HEAD.pack(FUNCTIONS.index("k32_strip_write"), 4, BUFFER, 960, 0, 0, 0, 0)
        cluster.http("POST", f"{PODS}/p/proxy/", head + b"\xff" * (MEMORY - BUFFER))
        assert colors() == "ff" * 960
        idle = HEAD.pack(FUNCTIONS.index("k32_gpio_load"), 4, 0, 0, 0, 0, 0, 0) + bytes(MEMORY - BUFFER)
        for sent in ("00" * 960, None):  # before the pod gets its pin again
            board.stop(signal.SIGKILL)
            board = cluster.boot("--hardware", "devkit")
            cluster.until("the pod", lambda: cluster.http("POST", f"{PODS}/p/proxy/", idle)[0] == 200)
            assert colors() == sent
