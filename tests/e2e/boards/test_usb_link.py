"""Both roles with nothing but a USB cable, which is slow, damages bytes and disconnects.

Covers kube32_build/link, firmware/src/net and firmware/node.
"""

import json
import re
import socket
import ssl
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from xml.etree import ElementTree

import pytest
from kube32_build.device.ports import Port
from kube32_build.link.records import Record, folder_of

from tests.conftest import BIN, node_program, own_port
from tests.e2e.durability.stored import RELEASES
from tests.e2e.support.linked_board import linked_board
from tests.e2e.support.ota_images import NEXT, image
from tests.patience import PATIENCE, PATIENCE_S
from tests.support.releases import latest
from tests.unit.build.device import images

FAULTY = 8_000  # bytes between faults


class Desk:
    """A computer, and the boards at its USB ports."""

    def __init__(self, cluster, stack):
        self.cluster, self._stack = cluster, stack
        self.image = images.write(cluster.folder / "image", app_bytes=6000, components="control-plane")

    def plug_in(self, name):
        mac = bytes.fromhex("f412fa") + name.encode()[:3]
        board = self._stack.enter_context(
            linked_board(node_program(), self.cluster.folder / name, psram_mb=2, mac=mac)
        )
        # Its default ports could belong to a test that runs in parallel.
        Record(Port(board.port), (own_port(), own_port(), own_port())).save()
        self._stack.callback(self.build, board, "link", "stop", code=None)
        return board

    def build(self, board, *words, **options):
        return self.cluster.run(str(BIN / "kube32-build"), *words, "--port", board.port, **options)

    def set_up(self, name, *words):
        board = self.plug_in(name)
        options = ("--from", str(self.image), "--name", name, "--wait", str(PATIENCE_S))
        assert f"Node {name} is Ready" in self.build(board, "setup", "devkit", "--usb", *options, *words)
        return board

    def link(self, board):
        return json.loads(self.build(board, "link", "status", "--json"))[0]

    def ask(self, board, command):
        def answer():
            said = self.build(board, "monitor", command, "--json", code=None)
            return said.startswith("{") and json.loads(said.splitlines()[0])

        return self.cluster.until(f"the board answers {command}", answer)[command.partition(":")[0]]

    def deploy_counter(self, node):
        self.cluster.cli("deploy", "examples/counter/counter.wasm", "--name", "counter", "--node", node)
        self.cluster.kubectl("wait", "--for=condition=Ready", "pod/counter", PATIENCE)

    def count(self):
        def answer():
            path = "/api/v1/namespaces/default/pods/counter/proxy/"
            said = self.cluster.kubectl("get", "--raw", path, code=None)
            return said.startswith("{") and json.loads(said)["count"]

        return self.cluster.until("the pod answers", answer)


@pytest.fixture
def desk(own_cluster, monkeypatch):
    monkeypatch.setenv("KUBE32_HOME", str(own_cluster.folder / "kube32"))
    monkeypatch.setenv("KUBE32_TRIAL_MS", f"500 {int(PATIENCE_S * 1000)}")
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "")
    with ExitStack() as stack:
        yield Desk(own_cluster, stack)


@pytest.fixture
def bystander():
    """Another service on this computer."""
    with socket.create_server(("127.0.0.1", own_port())) as listener:
        listener.setblocking(False)
        yield listener


def was_called(listener):
    with suppress(BlockingIOError):
        listener.accept()[0].close()
        return True
    return False


def listening_addresses(port):
    """In the kernel's notation."""
    rows = [row.split() for row in Path("/proc/net/tcp").read_text().splitlines()]
    return [row[1].partition(":")[0] for row in rows if row[3] == "0A" and row[1].endswith(f":{port:04X}")]


def test_a_worker_needs_only_its_cable(desk, bystander):
    cluster = desk.cluster
    cluster.control_plane()
    board = desk.set_up("tiny")
    assert desk.ask(board, "STATUS")["tls"] != "off"
    board.bytes_per_fault = FAULTY
    desk.deploy_counter("tiny")
    for count, node in enumerate(("control", "tiny"), 1):
        assert desk.count() == count
        cluster.cli("move", "counter", "--to", node)
    cluster.until("frames were repeated", lambda: desk.link(board)["repeats"] > 0)

    board.disconnect()
    assert desk.count() == 3
    board.bytes_per_fault = 0
    assert int(desk.ask(board, "NET")["linkSessions"]) > 1

    # The computer opens only the kubelet's port, and only on loopback.
    cluster.kubectl("expose", "pod", "counter", "--port", "80", "--type", "NodePort")
    cluster.until("the board has a NodePort", lambda: desk.ask(board, "NET")["nodePorts"])
    kubelet = cluster.get("node", "tiny")["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"]
    assert desk.link(board)["listening"] == [kubelet]
    assert listening_addresses(kubelet) == ["0100007F"]

    # Whatever a worker asks for, it reaches its control plane. It also returns from a restart by itself.
    desk.ask(board, f"API:https://127.0.0.1:{bystander.getsockname()[1]}")
    desk.ask(board, "REBOOT")
    cluster.until("it has restarted", lambda: desk.ask(board, "NET")["linkSessions"] == "1")
    assert desk.count() == 4
    assert not was_called(bystander)

    report = cluster.folder / "report.xml"
    said = cluster.cli("conformance", "--node", "tiny", "--only", "node/status", "--junit", str(report))
    tested = ElementTree.parse(report).find(".//property[@name='node.tiny']").get("value")
    assert "USB link" in tested and tested in said

    board.bytes_per_s = 10**9
    next_image = image(cluster.folder, node_program().read_bytes())
    assert f"{NEXT} is verified" in cluster.cli("firmware", "rollout", "tiny", "--to", str(next_image))
    assert desk.count() == 5


def test_a_control_plane_and_a_second_board_need_only_their_cables(desk, bystander):
    cluster = desk.cluster
    cluster.control_plane_name = "user"  # only the kubeconfig from the console is used
    plane = desk.set_up("plane", "--control-plane")
    worker = desk.set_up("second")
    assert cluster.http("GET", "/api/v1/pods", token="")[0] in (401, 403)
    plane.bytes_per_fault = worker.bytes_per_fault = FAULTY
    desk.deploy_counter("plane")
    assert desk.count() == 1
    cluster.cli("move", "counter", "--to", "second")
    assert desk.count() == 2
    plane.bytes_per_fault = worker.bytes_per_fault = 0

    # A client that sends more than the board reads, and one that reads nothing, delay no other.
    host, port, token, context = cluster.access
    with closing(context.wrap_socket(socket.create_connection((host, port)), server_hostname=host)) as watch:
        watch.sendall(
            f"GET /api/v1/pods?watch=1 HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\n\r\n".encode()
        )
        assert watch.recv(12) == b"HTTP/1.1 200"
        watch.setblocking(False)
        with suppress(ssl.SSLWantWriteError, OSError):
            for _ in range(10_000):
                watch.send(bytes(1000))
        assert desk.count() == 3

    # It reaches the kubelet of a simulated worker, but not a service that a Node merely names as its kubelet.
    url, invitation = re.search(r"join (\S+) --token (\S+)", cluster.cli("node", "invite")).groups()
    laptop = cluster.start("laptop", "--worker", "--join", url, "--token", invitation)
    capacity = "/api/v1/nodes/laptop/proxy/capacity"
    cluster.until("its kubelet responds", lambda: cluster.http("GET", capacity)[0] == 200)
    laptop.stop()
    with socket.create_server(("127.0.0.1", own_port())) as service:
        service.setblocking(False)
        claimed = service.getsockname()[1]
        status = json.dumps({"status": {"daemonEndpoints": {"kubeletEndpoint": {"Port": claimed}}}})
        cluster.kubectl("patch", "node", "laptop", "--subresource=status", "--type=merge", "-p", status)
        assert cluster.http("GET", capacity)[0] >= 500
        assert not was_called(service)
        assert f"{claimed}': it is not allowed" in Path(desk.link(plane)["log"]).read_text()
    cluster.kubectl("delete", "node", "laptop")

    # It reaches other ports of this computer only if the user allows them.
    broker = f"127.0.0.1:{bystander.getsockname()[1]}"
    cluster.kubectl(
        "create",
        "secret",
        "generic",
        "kube32-mqtt",
        "-n",
        "kube-system",
        f"--from-literal=url=mqtt://{broker}",
    )
    cluster.until("it is refused", lambda: broker in desk.link(plane)["problem"])
    assert not was_called(bystander)
    assert f"may reach: {broker}" in desk.build(plane, "link", "start", "--allow", broker)
    cluster.until("it is allowed", lambda: was_called(bystander))

    # No request becomes a command, although the board misses every frame's start and is reset meanwhile.
    ingress = int(
        cluster.get("node", "plane")["metadata"]["annotations"]["kube32.io/ingress"].rpartition(":")[2]
    )
    commands = b"\r\nK32_CMD:NAME:stolen\r\n" * 50
    with socket.create_connection(("127.0.0.1", ingress)) as client:
        client.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        assert client.recv(12).startswith(b"HTTP/1.1")
        plane.filter = lambda data: data.replace(b"\xf8", b"")
        client.sendall(b"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 9999\r\n\r\n" + commands)
        cluster.until("the body has arrived", lambda: b"32_CMD:NAME:stolen" in plane.received)
        plane.start()
        plane.filter = lambda data: data
    assert desk.count() == 4
    assert b"K32_CMD:NAME:stolen" not in plane.received and desk.ask(plane, "STATUS")["node"] == "plane"

    # flash borrows the port.
    flash = ("flash", "devkit", "--from", str(desk.image), "--json")
    assert "second runs a pod" in desk.build(worker, *flash, code=4)
    flashed = json.loads(desk.build(plane, *flash))
    assert flashed["node"]["node"] == "plane"
    assert desk.count() == 5
    assert token not in Path(desk.link(plane)["log"]).read_text()

    # Without the computer it keeps running, and tells whoever looks what is missing.
    desk.build(plane, "link", "stop")
    listen = ("monitor", "--seconds", "2.5")
    assert cluster.until("it says so", lambda: desk.build(plane, *listen).count("K32_WAITING")) == 1
    assert desk.ask(plane, "STATUS")["state"] == "ready"
    desk.build(plane, "link", "stop", "--forget")
    desk.build(plane, "link", "start")
    assert desk.count() == 6

    # On Wi-Fi it keeps its cluster, and this computer forgets the link.
    assert "setup --wifi" in desk.build(worker, "provision", "--wifi", "Home", code=2)
    keys = desk.ask(plane, "KUBECONFIG")
    desk.build(plane, "provision", "--wifi", "Home", "--wait", str(PATIENCE_S))
    assert "has no link" in desk.build(plane, "link", "status", code=3)
    cluster.until("it serves again", lambda: desk.ask(plane, "STATUS")["state"] == "ready")
    assert "link" not in desk.ask(plane, "STATUS")
    assert desk.ask(plane, "KUBECONFIG")["token"] == keys["token"]


def test_a_link_of_the_latest_release_keeps_working_before_and_after_its_process_restarts(desk):
    cluster = desk.cluster
    cluster.control_plane_name = "user"
    board = desk.plug_in("tiny")
    old = latest(with_firmware=False).build
    options = ("--from", str(desk.image), "--name", "tiny", "--wait", str(PATIENCE_S), "--port", board.port)
    cluster.run(str(old), "setup", "devkit", "--usb", "--control-plane", *options)
    desk.deploy_counter("tiny")
    assert (desk.link(board)["state"], desk.link(board)["node"]) == ("up", "tiny")
    assert "Node tiny is Ready" in desk.build(board, "setup", "--usb", "--control-plane")
    flashed = json.loads(desk.build(board, "flash", "devkit", "--from", str(desk.image), "--json", "--force"))
    assert flashed["node"]["node"] == "tiny"
    desk.count()

    desk.build(board, "link", "stop")
    cluster.run(str(BIN / "kube32-build"), "link", "start")
    desk.count()
    assert "device" in desk.link(board)


def test_a_link_starts_from_the_record_that_0_7_0_stored(desk):
    """That record names neither the board nor its MAC address. Only the port and the numbers are this run's."""
    cluster = desk.cluster
    cluster.control_plane_name = "user"
    board = desk.set_up("tiny", "--control-plane")
    desk.deploy_counter("tiny")
    desk.build(board, "link", "stop")
    file = folder_of(Port(board.port)) / "link.json"
    stored = json.loads((RELEASES / "cd77f52a-link.json").read_text())
    stored["port"]["path"], stored["numbers"] = board.port, json.loads(file.read_text())["numbers"]
    file.write_text(json.dumps(stored))

    cluster.run(str(BIN / "kube32-build"), "link", "start")
    desk.count()
    assert "device" in desk.link(board)
    assert "Node tiny is Ready" in desk.build(board, "setup", "--usb", "--control-plane")
    flashed = json.loads(desk.build(board, "flash", "devkit", "--from", str(desk.image), "--json", "--force"))
    assert flashed["node"]["node"] == "tiny"
    desk.count()
