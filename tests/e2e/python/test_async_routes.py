"""An async route that awaits a call of a slow Service, on real nodes."""

import json
import re
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.e2e.python.cluster import ask, pod_of, write
from tests.patience import PATIENCE_S

SLOW = """
    import time
    from kube32 import route

    @route("/")
    def index(request):
        time.sleep(float(request.query.get("s", 0)))
        return {}
"""
CALLER = """
    import asyncio, requests
    from kube32 import route

    turns = 0

    @route("/")
    def index(request):
        return turns

    @route("/relay")
    async def relay(request):
        print("began")
        before = turns
        for _ in range(2):
            await asyncio.to_thread(requests.get, "http://slow/?s=0.7")
        return turns - before

    async def count():
        global turns
        while True:
            turns += 1
            await asyncio.sleep_ms(50)

    asyncio.run(count())
"""


@pytest.mark.both_control_planes
def test_tasks_run_meanwhile_and_a_migration_waits_for_the_response(own_cluster, tmp_path):
    cluster = own_cluster
    cluster.control_plane()
    cluster.cli("deploy", write(tmp_path / "slow", {"main.py": SLOW}))
    url = re.search("next: curl (.*)", cluster.cli("deploy", write(tmp_path / "app", {"main.py": CALLER})))[1]
    cluster.worker("other")
    ask(cluster, "slow")
    name = pod_of(cluster, "app")["metadata"]["name"]

    def relay():
        with urllib.request.urlopen(url.rstrip("/") + "/relay", timeout=PATIENCE_S) as response:
            return json.load(response)

    with ThreadPoolExecutor(1) as pool:
        turns = pool.submit(relay)
        log = f"/api/v1/namespaces/default/pods/{name}/log"
        cluster.until("the route runs", lambda: b"began" in cluster.http("GET", log)[2])
        move = {"podName": name, "action": "Move", "target": {"nodeName": "other"}}
        checkpoint = {
            "apiVersion": "kube32.io/v1",
            "kind": "Checkpoint",
            "metadata": {"name": "m"},
            "spec": move,
        }
        path = "/apis/kube32.io/v1/namespaces/default/checkpoints"
        created = cluster.http(
            "POST", path, json.dumps(checkpoint).encode(), {"Content-Type": "application/json"}
        )
        assert created[0] == 201
        assert turns.result() >= 4
    cluster.until("it has migrated", lambda: pod_of(cluster, "app")["spec"]["nodeName"] == "other")
    assert ask(cluster, "app") >= turns.result()
