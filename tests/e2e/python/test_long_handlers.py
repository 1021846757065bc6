"""A handler that outlasts the freeze timeout does not cost its pod the memory, and none runs for ever."""

import json
import re

import pytest

from kube32.contract import LIMITS, NAMES
from tests.conftest import own_port
from tests.e2e.python.cluster import ask, open_stream, pod_of, read_to_end, write

pytestmark = pytest.mark.both_control_planes

SLEEPER = r"""
    import time
    from kube32 import route

    count = 0

    @route("/")
    def index(request):
        return count

    @route("/events")
    def events(request):
        global count
        count += 1
        yield "first\n"
        time.sleep(SECONDS)
        yield "last\n"
"""
RETRIES = """
    import requests
    from kube32 import route

    @route("/")
    def index(request):
        return 1

    @route("/events")
    def retry(request):
        while True:
            try:
                requests.get("http://slow/events", timeout=0.2)
            except OSError:
                pass
"""


def start(cluster, port):
    return cluster.start("control", "--listen", f"127.0.0.1:{port}", keeps=True)


def deploy(cluster, folder, source):
    return re.search("next: curl (.*)", cluster.cli("deploy", write(folder, {"main.py": source})))[1]


def sleeper(freeze_timeouts):
    return SLEEPER.replace("SECONDS", str(freeze_timeouts * LIMITS.pod_freeze_timeout_ms // 1000 + 4))


def patch(cluster, path, body):
    headers = {"Content-Type": "application/merge-patch+json"}
    assert cluster.http("PATCH", path, json.dumps(body).encode(), headers)[0] == 200


def test_a_periodic_checkpoint_waits_for_a_stream_and_leaves_it_open(own_cluster, tmp_path):
    start(own_cluster, own_port())
    url = deploy(own_cluster, tmp_path / "web", sleeper(1))
    name = pod_of(own_cluster, "web")["metadata"]["name"]

    def phases():
        found = (item.get("status", {}).get("phase") for item in own_cluster.get("checkpoints")["items"])
        return [phase for phase in found if phase in ("Saved", "Failed")]

    with open_stream(own_cluster, url) as stream:
        annotations = {"metadata": {"annotations": {NAMES.ann_checkpoint_interval: "1h"}}}
        patch(own_cluster, f"/api/v1/namespaces/default/pods/{name}", annotations)
        assert stream.read() == b"first\nlast\n"
    assert own_cluster.until("the checkpoint ends", phases) == ["Saved"]


def test_a_stop_waits_for_a_handler_that_sleeps(own_cluster, tmp_path):
    port = own_port()
    process = start(own_cluster, port)
    with open_stream(own_cluster, deploy(own_cluster, tmp_path / "web", sleeper(2))) as stream:
        assert stream.readline() == b"first\n"
        assert process.stop() == 0
        read_to_end(stream)
    assert "cannot save" not in process.log
    start(own_cluster, port)
    assert ask(own_cluster, "web") == 1


def test_a_handler_that_repeats_a_failing_call_uses_up_its_budget(own_cluster, tmp_path):
    start(own_cluster, own_port())
    deploy(own_cluster, tmp_path / "slow", SLEEPER.replace('yield "first\\n"', "").replace("SECONDS", "50"))
    deploy(own_cluster, tmp_path / "web", RETRIES)
    first = pod_of(own_cluster, "web")["metadata"]["name"]
    template = {"metadata": {"annotations": {NAMES.ann_execution_budget: "3s"}}}
    patch(own_cluster, "/apis/apps/v1/namespaces/default/deployments/web", {"spec": {"template": template}})
    own_cluster.until("it is replaced", lambda: pod_of(own_cluster, "web")["metadata"]["name"] != first)
    pod = f"/api/v1/namespaces/default/pods/{pod_of(own_cluster, 'web')['metadata']['name']}"
    assert own_cluster.http("GET", f"{pod}/proxy/events")[0] == 500
    own_cluster.until(
        "the cause is reported", lambda: b"ran longer than 3000 ms" in own_cluster.http("GET", pod)[2]
    )
