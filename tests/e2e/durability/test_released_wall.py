"""A board in a wall: after an update, what it has stored starts from its flash without a control plane.

releases/COMMIT-wall.tar.* has the settings and the flash of a worker with that commit's firmware (0.6.0 to 0.9.0), and
the project that its tools deployed. The setpoint was at 28, which turns the heater on, and the program had saved a
text. Then the power was cut. stored.py describes what is left out. Never regenerate them.
"""

import json
from contextlib import closing, suppress
from urllib.request import Request, urlopen

import pytest

from kube32.page.format import CONTENT_TYPE
from tests.conftest import SimCluster, node_program, own_port
from tests.e2e.durability.stored import put_runtime_back, unpack, with_and_without_runtime
from tests.e2e.support.page import PASSWORD


@with_and_without_runtime
@pytest.mark.parametrize("commit", ["1ae0a7d3", "cd77f52a", "fd5d9d42", "147d37c5"])
def test_the_project_starts_from_flash_without_a_control_plane(commit, has_runtime, tmp_path):
    unpack(f"{commit}-wall", tmp_path)
    if has_runtime:
        put_runtime_back(commit, tmp_path)
    pods, port = json.loads((tmp_path / "pods.json").read_text()), own_port()
    (tmp_path / "card/settings/api").write_text(f"https://127.0.0.1:{own_port()}")  # nothing listens there

    def ask(pod, query="", body=None):
        request = Request(f"http://127.0.0.1:{port}/{query}", body, {"X-Kube32-Pod": f"default/{pod}"})
        if pod == pods["page"]:
            request.add_header("Content-Type", CONTENT_TYPE)
        with suppress(OSError), urlopen(request, timeout=10) as response:
            return response.read()
        return b""

    def readings(device):
        return json.loads(ask(f"{device}-driver") or "{}").get("readings")

    with closing(SimCluster(tmp_path)) as cluster:
        options = ("--worker", "--worker-flash", "--hardware", "devkit", "--sim-i2c", "sht4x")
        options += ("--console", str(tmp_path / "card.tty"))
        cluster.start(
            "card", *options, "--pod-port", str(port), program=node_program(), keeps=True, wait=False
        )
        cluster.until("the rule turns the heater on", lambda: readings("heater") == {"on": True})
        assert readings("setpoint") == {"value": 28}
        if has_runtime:
            response = cluster.until("the program responds", lambda: ask(pods["program"]))
            assert json.loads(response) == {"saved": "by the release", "setpoint": 28}

        key = cluster.until("the page's login", lambda: ask(pods["page"], "?login", f"{PASSWORD}\n".encode()))
        assert ask(pods["page"], "?command", key + b'\nsetpoint\n{"action": "set", "value": 10}')
        cluster.until("the rule turns the heater off", lambda: readings("heater") == {"on": False})
