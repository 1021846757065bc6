"""Programs with sockets, deployed as a user does it. Their peers are this test's own, on loopback."""

import re
import threading
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from tests.conftest import SimCluster
from tests.patience import PATIENCE_S
from tests.python.cluster import pod_of, write
from tests.python.socket_programs import SERVERS


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    with closing(SimCluster(tmp_path_factory.mktemp("desk"), long_leases=True)) as cluster:
        cluster.control_plane("control", "--egress-allow", "127.0.0.1/32")
        cluster.worker("simulator", "--profile", "sim")
        yield cluster


@pytest.fixture(params=["simulator"])
def node(request):
    return request.param


def get(url):
    try:
        with urllib.request.urlopen(url, timeout=PATIENCE_S) as response:
            return response.read().decode()
    except urllib.error.HTTPError as error:
        with error:
            return f"{error.code}: {error.read().decode()}"


@pytest.mark.parametrize("style", SERVERS)
def test_a_web_server_migrates_under_requests(desk, node, tmp_path, style):
    folder = write(tmp_path / "web", {"main.py": SERVERS[style]})
    printed = desk.cli("deploy", folder, "--node", "control")
    assert "deployment/web accepts HTTP requests at port 80\n" in printed
    url = re.search("next: curl (.*)", printed)[1]
    desk.until("the proxy knows the pod", lambda: get(url) == "1")
    counts, stop = ["1"], threading.Event()

    def request():
        while not stop.is_set():
            counts.append(get(url))

    def wait_for_more():
        before = len(counts)
        desk.until("requests are served", lambda: client.done() or len(counts) > before + 3)

    with ThreadPoolExecutor() as pool:
        client = pool.submit(request)
        try:
            for destination in (node, "control"):
                wait_for_more()
                desk.cli("move", "web", "--to", destination)
                assert pod_of(desk, "web")["spec"]["nodeName"] == destination
            wait_for_more()
        finally:
            stop.set()
        client.result()
    assert counts == [str(number + 1) for number in range(len(counts))]
    desk.cli("remove", "web", "--yes")
