"""Every port that a quick start opens is classified here, and tried without credentials.

A new listener fails its test until the test names a function that shows what a stranger gets from it.
"""

import http.client
import json
import socket
import ssl
import subprocess
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from urllib.parse import urlsplit

import pytest

from kube32.contract import NAMES
from kube32.model.objects import annotation, labels_of
from kube32.page.format import CONTENT_TYPE
from tests.conftest import node_program
from tests.e2e.support.home import Home
from tests.e2e.support.linked_board import linked_board
from tests.e2e.support.listeners import listeners, own_network
from tests.e2e.support.page import PASSWORD, Phone, readme_file
from tests.patience import PATIENCE, PATIENCE_S
from tests.support.waiting import poll
from tests.unit.build.device import images

SWITCH_ON = json.dumps({"action": "set", "on": True})
CLOSED = 0
REFUSED = {CLOSED, 401, 403}


def ask(listener, method, path, body=None, *, tls=False, **headers):
    """The status of the response, or CLOSED."""
    host = listener.host if listener.host not in ("0.0.0.0", "*", "::") else "127.0.0.1"
    options = {"context": ssl._create_unverified_context()} if tls else {}
    kind = http.client.HTTPSConnection if tls else http.client.HTTPConnection
    with closing(kind(host, listener.port, timeout=PATIENCE_S, **options)) as connection:
        try:
            connection.request(method, path, body, {"Content-Type": "application/json", **headers})
            return connection.getresponse().status
        except ConnectionRefusedError:
            raise
        except ConnectionError, ssl.SSLError, http.client.BadStatusLine:
            return CLOSED


# --- What a stranger gets ---


def api_server(listener):
    assert ask(listener, "GET", "/healthz", tls=True) == 200
    for path in ("/api/v1/secrets", "/api/v1/pods?watch=1", "/metrics/devices", "/apis/kube32.io/v1/users"):
        assert ask(listener, "GET", path, tls=True) in (401, 403)
    for path in ("/api/v1/namespaces", *(f"/apis/kube32.io/v1/{one}" for one in ("backup", "join", "users"))):
        assert ask(listener, "POST", path, "{}", tls=True) in (401, 403)
    assert ask(listener, "GET", "/api/v1/secrets") in (CLOSED, 400)


def kubelet(listener):
    for method, path in (("GET", "/pods"), ("PUT", "/routes"), ("GET", "/storage/"), ("PUT", "/firmware")):
        assert ask(listener, method, path, tls=True) in REFUSED
    assert ask(listener, "GET", "/pods") in (CLOSED, 400)


def ingress(listener):
    """Nobody has created an Ingress, so it leads to no Device and no pod."""
    for name in ("heater", "counter", "kubernetes"):
        for host in (name, f"{name}.default", f"{name}.default.svc", f"{name}.default.svc.cluster.local"):
            assert ask(listener, "POST", "/", SWITCH_ON, Host=host) == 404
    assert ask(listener, "GET", "/", **{"X-Kube32-Pod": "default/counter"}) == 404


def web_ui(listener):
    origin = f"http://127.0.0.1:{listener.port}"
    for method, path in (
        ("GET", "/"),
        ("GET", "/?token="),
        ("GET", "/api/feed"),
        ("POST", "/api/nodes/a/cordon"),
    ):
        assert ask(listener, method, path, Origin=origin) == 403


def project_page(listener):
    """It serves its login form, and nothing else."""
    assert ask(listener, "GET", "/") == 200
    for operation in ("project", "history", "command", "import"):
        body = f"\nheater\n{SWITCH_ON}"
        assert ask(listener, "POST", f"/?{operation}", body, **{"Content-Type": CONTENT_TYPE}) in (401, 403)


def link_console(listener):
    with socket.create_connection((listener.host, listener.port), PATIENCE_S) as connection:
        connection.sendall(b"\nSTATUS\n")
        with suppress(ConnectionError):
            assert connection.recv(1024) == b""


def mdns(listener):
    """It responds with the address of its own name, and to nothing else."""
    question = b"\0\x07\0\0\0\x01\0\0\0\0\0\0%b\x05local\0\0\x01\0\x01"
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(PATIENCE_S)
        for datagram in (b"STATUS\n", question % b"\x05other", question % b"\x04desk"):
            client.sendto(datagram, (listener.host, listener.port))
        assert b"\x04desk\x05local" in client.recv(1024)


def health(listener):
    """It changes nothing."""
    assert ask(listener, "GET", "/healthz") == 200
    assert ask(listener, "POST", "/healthz") == 405 and ask(listener, "GET", "/v1/vms") == 404


def vm_runtime(listener):
    for method, path in (("GET", "/v1/vms"), ("POST", "/v1/vms"), ("POST", "/v1/faults")):
        assert ask(listener, method, path, "{}") == 401


def vm_relay(listener):
    for method, path in (("POST", "/machines/default/hello/exec"), ("GET", "/machines/default/hello/logs")):
        assert ask(listener, method, path, "{}", tls=True) in (401, 403)


# --- The quick starts ---


class Computer(Home):
    """Its commands use their default ports."""

    def __init__(self, folder, stack):
        super().__init__(folder)
        self.environment.pop("KUBE32_HOME", None)
        self.stack = stack

    def start(self, *command, **options):
        process = self.stack.enter_context(subprocess.Popen(command, env=self.environment, **options))
        self.stack.callback(process.terminate)
        return process

    def up(self, name, *options):
        self.stack.callback(self.sim, "rm", name)
        self.sim("up", name, *options)

    def get(self, *words):
        return json.loads(self.type("kubectl", "get", *words, "-o", "json"))

    def deploy_counter(self):
        self.type("kube32-cli", "deploy", "examples/counter/counter.wasm", "--name", "counter")
        self.type("kubectl", "wait", "--for=condition=Ready", "pod/counter", PATIENCE)
        self.type("kubectl", "expose", "pod", "counter", "--port", "80")

    def cluster_ports(self, api_port=6443, ingress_port=8080):
        """The firmware's control plane reaches its own kubelet without a port."""
        nodes = [
            node
            for node in self.get("nodes")["items"]
            if not (
                annotation(node, NAMES.ann_firmware_kind) and NAMES.label_control_plane in labels_of(node)
            )
        ]
        ports = (node["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"] for node in nodes)
        return {api_port: api_server, ingress_port: ingress} | {port: kubelet for port in ports if port}

    def check(self, known, public=()):
        """`known` has the function for each port. All but the `public` ones must be on loopback."""
        found = listeners()
        assert known.keys() <= {one.port for one in found}, found
        assert [one for one in found if one.port not in known] == [], "classify each new listener"
        for listener in found:
            check = known[listener.port]
            assert listener.protocol == ("udp" if check is mdns else "tcp"), listener
            assert listener.is_local or check in public, listener
            check(listener)


@pytest.fixture
def computer(tmp_path):
    with own_network(), ExitStack() as stack:
        yield Computer(tmp_path, stack)


def test_two_simulated_nodes(computer):
    computer.up("desk", "--nodes", "2")
    computer.deploy_counter()
    computer.check(computer.cluster_ports())


def test_a_cluster_that_boards_join_over_the_network(computer):
    computer.up("desk", "--network", "--", "--mdns", "desk.local")
    computer.deploy_counter()
    computer.check(computer.cluster_ports() | {5353: mdns}, public=(api_server, kubelet, ingress, mdns))


@pytest.mark.parametrize("board", [("--hardware", "devkit"), ("--control-plane", "devkit")], ids=" ".join)
def test_a_project_with_its_page_and_the_web_ui(computer, board):
    computer.up("shed", *board)
    project = computer.folder / "heating"
    project.mkdir()
    (project / "devices.yaml").write_text("page: true\n" + readme_file("devices.yaml"))
    (project / "rules.yaml").write_text(readme_file("rules.yaml"))
    (project / "secrets.yaml").write_text(f"PAGE_PASSWORD: {PASSWORD}\n")
    phone = Phone(computer.type("kube32-cli", "deploy", str(project)))
    poll("the page is served", lambda: phone.request("GET", "/")[0] == 200)
    ui = computer.start("kube32-cli", "ui", "--no-browser", stdout=subprocess.PIPE, text=True)
    known = {urlsplit(phone.url).port: project_page, urlsplit(ui.stdout.readline().strip()).port: web_ui}
    computer.check(computer.cluster_ports() | known)


def test_k32node_as_control_plane_and_as_worker(computer):
    plane, worker = computer.folder / "plane", computer.folder / "worker"
    computer.environment["KUBECONFIG"] = str(plane / "kubeconfig")
    for folder, options in (
        (plane, ("--control-plane",)),
        (worker, ("--worker", "--kubeconfig", plane / "worker.kubeconfig")),
    ):
        ready = folder.with_suffix(".ready")
        computer.start(
            node_program(), "--name", folder.name, "--data-dir", folder, "--ready-file", ready, *options
        )
        poll(f"the {folder.name} is Ready", ready.exists)
    computer.deploy_counter()
    computer.check(computer.cluster_ports())


@pytest.mark.parametrize("role", ["worker", "control plane"])
def test_a_board_on_the_usb_link(computer, role):
    if role == "worker":
        computer.up("desk")
    image = images.write(computer.folder / "image", app_bytes=6000, components="control-plane")
    board = computer.stack.enter_context(linked_board(node_program(), computer.folder / "board", psram_mb=2))
    computer.stack.callback(computer.type, "kube32-build", "link", "stop", "--port", board.port)
    options = ["--from", str(image), "--name", "tiny", "--wait", str(PATIENCE_S), "--port", board.port]
    options += ["--control-plane"] * (role != "worker")
    computer.type("kube32-build", "setup", "devkit", "--usb", *options, KUBE32_WIFI_PASSWORD="")
    computer.deploy_counter()
    (running,) = computer.folder.glob(".kube32/.links/*/running.json")
    known = computer.cluster_ports() if role == "worker" else computer.cluster_ports(16443, 18080)
    computer.check(known | {json.loads(running.read_text())["port"]: link_console})


def test_virtual_machines(computer):
    root = Path(computer.stack.enter_context(TemporaryDirectory()))  # socket paths must be short
    (root / "images").mkdir()
    (root / "images/disk.img").write_bytes(b"disk")
    computer.up("desk")
    known = computer.cluster_ports()
    computer.type("kaironctl", "install")
    computer.start("kairon-controller")
    runtime = computer.start("kairon-runtime", "--root", root, "--vmm", "fake")
    poll("the runtime listens", lambda: runtime.poll() or 7788 in {one.port for one in listeners()})
    assert runtime.poll() is None
    computer.start("kairon-node", "--register", "--root", root)
    poll("a host has registered", lambda: len(computer.get("nodes")["items"]) == 2)
    computer.type("kaironctl", "create", "hello", "--image", "disk.img", "--guest-agent")
    relay = int(computer.get("machine", "hello")["status"]["relay"].split()[0].rpartition(":")[2])
    computer.check(known | {7788: vm_runtime, 8081: health, 8083: health, relay: vm_relay})
    computer.type("kaironctl", "delete", "hello")
