"""What an idle control plane of the firmware does, counted on a virtual clock that the test itself moves."""

import base64
import json
import os
import socket
import ssl
import subprocess
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import yaml

from kube32.contract import LIMITS
from kube32.system.virtual_time import STEADY_VARIABLE, VARIABLE, protocol
from tests.conftest import own_port
from tests.e2e.support.devkit import k32node
from tests.patience import PATIENCE_S

START_MS, DATE_MS = 1000, 1_800_000_000_000
LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/idle"
NODE = "/api/v1/nodes/idle"


class Board:
    def __init__(self, folder, clock):
        self.folder, self.clock = folder, clock
        self.now_ms = START_MS
        clock.read(protocol.HELLO.size)
        self.turn()

    def turn(self):
        turn = protocol.Turn(self.now_ms, self.now_ms, DATE_MS, DATE_MS, False, 0, 0)
        self.clock.write(protocol.TURN.pack(*turn))
        self.clock.flush()
        report = protocol.Report(*protocol.REPORT.unpack(self.clock.read(protocol.REPORT.size)))
        self.clock.read(report.trailer_bytes)
        self.due_ms = report.due_ms

    def advance(self, ms):
        """Returns at how many instants the node woke up."""
        end_ms, instants = self.now_ms + ms, set()
        while self.due_ms <= end_ms:
            self.now_ms = self.due_ms
            instants.add(self.now_ms)
            self.turn()
        self.now_ms = end_ms
        return len(instants)

    def ask(self, path, body=None):
        """The clock stands until the response has come."""
        config = yaml.safe_load((self.folder / "kubeconfig").read_text())
        cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
        context = ssl.create_default_context(
            cadata=base64.b64decode(cluster["certificate-authority-data"]).decode()
        )
        headers = {"Authorization": f"Bearer {user['token']}", "Content-Type": "application/json"}
        request = urllib.request.Request(
            cluster["server"] + path, body and json.dumps(body).encode(), headers
        )
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context)
        )

        def send():
            with opener.open(request, timeout=PATIENCE_S) as response:
                return json.load(response)

        with ThreadPoolExecutor(1) as pool:
            answer = pool.submit(send)
            while not answer.done():
                self.turn()
        return answer.result()


@contextmanager
def control_plane(folder, *, steady):
    """It ends as in a power cut."""
    with socket.create_server((protocol.HOST, 0)) as listener:
        listener.settimeout(PATIENCE_S)
        variables = {
            VARIABLE: f"{listener.getsockname()[1]}:1",
            STEADY_VARIABLE: str(int(steady)),
        }
        command = [k32node(), "--control-plane", "--name", "idle", "--hardware", "devkit", "--no-ingress"]
        command += ["--listen", f"127.0.0.1:{own_port()}", "--data-dir", folder]
        with subprocess.Popen(command, env=os.environ | variables, stdout=subprocess.DEVNULL) as process:
            try:
                with listener.accept()[0] as connection, connection.makefile("rwb") as clock:
                    board = Board(folder, clock)
                    board.advance(2000)
                    yield board
            finally:
                process.kill()


def test_a_pending_heartbeat_does_not_make_the_journal_poll(tmp_path):
    with control_plane(tmp_path, steady=False) as board:
        board.advance(
            LIMITS.node_status_idle_ms + 20_000
        )  # the status is sent again, and waits for its flush
        assert board.advance(60_000) <= 160


def test_a_controllers_write_is_stored_within_its_limit(tmp_path):
    pod = {"metadata": {"name": "lost"}, "spec": {"containers": [{"name": "c", "image": "absent"}]}}
    pod["spec"]["nodeSelector"] = {"nowhere": "true"}
    with control_plane(tmp_path, steady=True) as board:
        board.advance(60_000)
        board.ask("/api/v1/namespaces/default/pods", pod)
        before = board.ask("/api/v1/namespaces/default/pods/lost")
        assert before["status"]["conditions"][0]["reason"] == "Unschedulable"
        board.advance(LIMITS.journal_controller_flush_ms)
    with control_plane(tmp_path, steady=True) as board:
        after = board.ask("/api/v1/namespaces/default/pods/lost")
    assert after["metadata"]["resourceVersion"] == before["metadata"]["resourceVersion"]


def test_an_ordinary_node_renews_its_lease(tmp_path):
    with control_plane(tmp_path, steady=False) as board:
        before = board.ask(LEASE)
        board.advance(LIMITS.node_lease_renew_ms)
        assert board.ask(LEASE)["spec"]["renewTime"] > before["spec"]["renewTime"]


def test_a_steady_node_stays_ready_without_renewals(tmp_path):
    with control_plane(tmp_path, steady=True) as board:
        before = board.ask(LEASE)
        board.advance(10 * LIMITS.node_lost_ms)
        assert board.ask(LEASE) == before
        node = board.ask(NODE)
    assert [each["status"] for each in node["status"]["conditions"] if each["type"] == "Ready"] == ["True"]
    assert not node["spec"].get("taints")
