"""A node that stops keeps its Devices running until the pods that call them are saved."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.python.cluster import ask, write

pytestmark = pytest.mark.both_control_planes

# Both Devices precede the program by name. Only the switch holds hardware.
PROJECT = {
    "devices.yaml": """
        devices:
          lamp: {driver: switch, pins: {pin: 4}}
          limit: {driver: number, config: {min: 0, max: 9, initial: 7}}
    """,
    "main.py": """
        import time
        from kube32 import Device, route

        readings = []

        @route("/")
        def index(request):
            return {"readings": readings}

        @route("/sample")
        def sample(request):
            print("sampling")
            time.sleep(3)
            readings.append(Device("lamp").read()["on"])
            readings.append(Device("limit").read()["value"])
    """,
}


def test_a_handler_that_runs_at_the_stop_still_reaches_its_devices(tmp_path, control_plane_kind):
    options = ["--hardware", "devkit", "--listen", f"127.0.0.1:{own_port()}", "--no-ingress"]
    with closing(SimCluster(tmp_path, control_plane_kind=control_plane_kind)) as cluster:
        process = cluster.start("control", *options, keeps=True)
        cluster.cli("deploy", write(tmp_path / "sampler", PROJECT))
        assert ask(cluster, "sampler") == {"readings": []}
        (pod,) = cluster.get("pods", "-l", "app=sampler")["items"]
        path = f"/api/v1/namespaces/default/pods/{pod['metadata']['name']}"

        with ThreadPoolExecutor() as client:
            client.submit(cluster.http, "GET", f"{path}/proxy/sample")  # the stop may end its connection
            cluster.until("the handler runs", lambda: b"sampling" in cluster.http("GET", f"{path}/log")[2])
            assert process.stop() == 0

        assert "cannot save pod default/sampler" not in process.log
        cluster.start("control", *options, keeps=True)
        assert ask(cluster, "sampler") == {"readings": [False, 7]}
