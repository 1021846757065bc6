"""What `deploy` and `check` make of a project with sockets, without a cluster."""

import json
from pathlib import Path

import pytest
import wasmtime
from tests.e2e.python.cluster import write
from tests.support.checking import assert_marked, run
from tests.unit.python.project_rig import project
from tests.unit.python.socket_programs import SERVERS
from tests.unit.python.socket_rig import SocketPod

from kube32.contract import NAMES
from kube32.deploy import workloads
from kube32.deploy.fit import sites
from kube32.deploy.inventory import Inventory
from kube32.deploy.plan import Plan
from kube32.model.objects import annotation
from kube32.model.sockets import has_sockets, host_ports, http_port, requested
from kube32.project import folder as project_folder
from kube32.project import program as project_program
from kube32.project import sockets as project_sockets
from kube32.project.manifests import PodFlags
from kube32.python.heap import limits

pytestmark = pytest.mark.tier("medium")


CLIENT = "import socket\ns = socket.socket()\ns.connect(('db.example', 5432))\n"
TLS = CLIENT + "import ssl\nssl.wrap_socket(s, cert_reqs=ssl.CERT_REQUIRED, server_hostname='db.example')\n"
LIBRARY = """
    import socket
    class Client:
        def __init__(self, server, port=1883, ssl=False):
            self.sock, self.server, self.port, self.ssl = None, server, port, ssl
        def connect(self):
            self.sock = socket.socket()
            self.sock.connect(socket.getaddrinfo(self.server, self.port)[0][-1])
            if self.ssl:
                import ussl
                self.sock = ussl.wrap_socket(self.sock)
"""


def deployed(tmp_path, main, settings="", **files):
    """The pod's sockets, without what is empty."""
    files = {f"{name}.py": text for name, text in files.items()} | {"main.py": main}
    return summary(write(tmp_path / "app", files | ({"devices.yaml": settings} if settings else {})))


def summary(folder):
    done = run("deploy", folder, "--dry-run", "-o", "json")
    assert done.exit_code == 0, done.output
    objects = {obj["kind"]: obj for obj in json.loads(done.stdout)["items"]}
    pod = objects.get("Pod") or objects["Deployment"]["spec"]["template"]
    (container,) = pod["spec"]["containers"]
    if not has_sockets(container):
        assert "ocket" not in json.dumps(container) and "Service" not in objects
        return None
    found = {
        "http": http_port(pod),
        "service": objects.get("Service", {}).get("spec", {}).get("type"),
        "connect": annotation(pod, NAMES.ann_connect),
        "listen": list(map(str, host_ports(container))),
        "sockets": requested(container, NAMES.resource_sockets),
        "tls": requested(container, NAMES.resource_tls_sessions),
    }
    if found["http"]:
        assert container["ports"][0]["containerPort"] == found["http"]
    return {key: value for key, value in found.items() if value}


WEB_SERVERS = {
    **SERVERS,
    "tuple": "import socket\ns = socket.socket(socket.AF_INET, socket.SOCK_STREAM)\ns.bind(('', 80))",
    "star": "from socket import *\ns = socket(AF_INET, SOCK_STREAM)\ns.bind(('', 80))",
    "fallback": "try:\n import usocket as socket\nexcept:\n import socket\nsocket.socket().bind(('', 80))",
    "default": """
        import network, socket
        def open_socket(ip, port=80):
            address = (ip, port)
            connection = socket.socket()
            connection.bind(address)
            return connection
        wlan = network.WLAN(network.STA_IF)
        wlan.connect("ssid", "password")
        while not wlan.isconnected():
            pass
        open_socket(wlan.ifconfig()[0])
    """,
    "constant": """
        import uasyncio
        from micropython import const
        PORT = const(80)
        uasyncio.create_task(uasyncio.start_server(print, host="0.0.0.0", port=PORT))
    """,
    "class": """
        import usocket
        class Server:
            def __init__(self, port=80):
                self.port, self.sock = port, None
            def start(self):
                info = usocket.getaddrinfo("0.0.0.0", self.port)
                self.sock = usocket.socket(info[0][0], info[0][1])
                self.sock.bind(info[0][4])
        Server().start()
    """,
}


@pytest.mark.parametrize("form", WEB_SERVERS)
def test_a_web_server_gets_a_service_and_no_network_socket(tmp_path, form):
    assert deployed(tmp_path, WEB_SERVERS[form]) == {"http": 80, "service": "NodePort"}
    assert run("check", tmp_path / "app", "--strict", "--board", "cardputer").exit_code == 0


def test_a_boot_file_may_import_socket_for_the_main_file(tmp_path):
    boot = "import esp\ntry:\n import usocket as socket\nexcept:\n import socket"
    assert deployed(tmp_path, "socket.socket().bind(('', 80))", boot=boot)["http"] == 80


@pytest.mark.parametrize(
    ("main", "connect", "sockets"),
    [
        (CLIENT, "db.example:5432", 1),
        (LIBRARY + "\n    Client('Broker.example').connect()", "broker.example:1883", 1),
        (LIBRARY + "\n    Client('a').connect(), Client('b').connect()", "a:1883,b:1883", 2),
        (LIBRARY + "\n    Client('a', 1).connect(), Client('b', 2).connect()", None, 1),
        ("import asyncio\nasyncio.run(asyncio.open_connection('db', '80'))", "db:80", 1),
        (
            "import socket\ns = socket.socket(2, socket.SOCK_DGRAM)\ns.sendto(b'', ('ntp', 123))",
            "ntp:123/udp",
            1,
        ),
        ("import socket\ns = socket.socket(type=2)\ns.connect((b'10.0.0.1', 53))", "10.0.0.1:53/udp", 1),
        (CLIENT + "def unused(): s.connect(('other', 1))", "db.example:5432", 1),
    ],
)
def test_only_certain_destinations_are_granted(tmp_path, main, connect, sockets):
    found = deployed(tmp_path, main)
    assert (found.pop("connect", None), found) == (connect, {"sockets": sockets})


@pytest.mark.parametrize(("old", "new"), [("db.example", "*"), ("db.example", "a:1,b"), ("5432", "65536")])
def test_an_invalid_destination_is_not_granted(tmp_path, old, new):
    main = CLIENT.replace(old, new)
    assert deployed(tmp_path, main.replace("s.connect", "if id(s): s.connect")) == {"sockets": 1}
    done = run("deploy", write(tmp_path / "app", {"main.py": main}), "--dry-run")
    assert done.exit_code == 1 and "main.py:3: cannot resolve the destination" in done.stderr


@pytest.mark.parametrize(
    ("main", "settings", "sessions"),
    [
        (TLS, "", 1),
        (TLS, "tlsSessions: 0", None),
        (LIBRARY + "\n    Client('a').connect()", "", None),
        (LIBRARY + "\n    Client('a', ssl=True).connect()", "", 1),
        (LIBRARY.replace("if self.ssl", "if self.ssl is True") + "\n    Client('a').connect()", "", None),
        (
            LIBRARY.replace("if self.ssl", "if self.ssl is True") + "\n    Client('a', 1, True).connect()",
            "",
            1,
        ),
        ("import asyncio\nasyncio.open_connection('a', 1, ssl=None)", "", None),
        ("import asyncio\nasyncio.open_connection('a', 1, ssl=True)", "", 1),
    ],
)
def test_only_code_that_starts_tls_requests_a_session(tmp_path, main, settings, sessions):
    assert deployed(tmp_path, main, settings).get("tls") == sessions


@pytest.mark.parametrize(
    ("main", "settings", "expected"),
    [
        (CLIENT, 'connect: ["*:5432", x:1/udp]', {"connect": "*:5432,x:1/udp", "sockets": 2}),
        (CLIENT, "connect: X:1/TCP\nsockets: 5", {"connect": "x:1,db.example:5432", "sockets": 5}),
        (SERVERS["socket"], "listen: [80, 80/udp]", {"listen": ["80", "80/udp"], "sockets": 4}),
        (SERVERS["socket"], "httpPort: none", {}),
        (
            "import asyncio\nasyncio.run(asyncio.start_server(print, '', 2323))",
            "listen: 2323",
            {"listen": ["2323"], "sockets": 3},
        ),
        (SERVERS["socket"].replace("80", "23"), "", {}),
        (SERVERS["socket"].replace("80", "81"), "", {"http": 81, "service": "NodePort"}),
        (
            WEB_SERVERS["tuple"].replace("80", "21") + "\ns.bind(('', 1333))",
            "listen: 21",
            {"listen": ["21"], "sockets": 3},
        ),
        (SERVERS["socket"].replace("80", "8081"), "httpPort: 8081", {"http": 8081, "service": "NodePort"}),
        (
            SERVERS["socket"],
            "httpPort: 80\nlisten: 80",
            {"http": 80, "service": "NodePort", "listen": ["80"], "sockets": 3},
        ),
        (WEB_SERVERS["tuple"] + "\nimport kube32\nkube32.route('/')", "", {"service": "NodePort"}),
    ],
)
def test_the_fields_add_to_the_code(tmp_path, main, settings, expected):
    assert deployed(tmp_path, main, settings) == expected


def test_a_manifest_keeps_what_it_declares(tmp_path):
    manifest = """
        apiVersion: v1
        kind: Pod
        metadata: {name: app, annotations: {kube32.io/connect: "*:1"}}
        spec:
          containers:
          - name: app
            ports: [{containerPort: 21, hostPort: 2121}]
            resources: {requests: {kube32.io/sockets: 7}}
    """
    folder = write(tmp_path / "app", {"main.py": CLIENT + "s.bind(('', 21))", "pod.yaml": manifest})
    assert summary(folder) == {"connect": "*:1,db.example:5432", "listen": ["2121"], "sockets": 7}
    assert run("check", folder, "--strict").exit_code == 0


@pytest.mark.parametrize(
    ("metadata", "ports", "error"),
    [
        ("", "[80]", "ports must be a list"),
        ("", "[{hostPort: 21}]", "ports must be a list"),
        ("annotations: {kube32.io/connect: [a:1]}", "[]", "must be text"),
    ],
)
def test_a_malformed_manifest_is_refused(tmp_path, metadata, ports, error):
    spec = f"spec: {{containers: [{{name: app, ports: {ports}}}]}}"
    manifest = f"apiVersion: v1\nkind: Pod\nmetadata: {{name: app, {metadata}}}\n{spec}"
    files = {"main.py": CLIENT, "pod.yaml": manifest, "devices.yaml": "listen: 2121"}
    done = run("check", write(tmp_path / "app", files))
    assert done.exit_code == 1 and error in done.stdout, done.output


GUARDED = {
    "try": "try:\n import socket\nexcept ImportError:\n socket = None\nif socket: socket.socket().bind(('', 80))",
    "both": "try:\n import usocket\nexcept:\n try: import socket\n except: pass",
    "function": "def send():\n import socket, ssl\n socket.socket().connect(('a', 1))\nsend()",
    "condition": "import sys\nif sys.platform == 'linux':\n import socket",
    "fallback": "try:\n import network\nexcept ImportError:\n import socket",
    "module": "try:\n import client\nexcept Exception:\n pass",
    "stream": "import asyncio\nasyncio.StreamReader(None)",
    "exec": "exec('1')",
}


@pytest.mark.parametrize("form", GUARDED)
def test_a_guarded_import_gets_the_library_and_only_the_grants_of_its_calls(tmp_path, form):
    grants = {
        "try": {"http": 80, "service": "NodePort"},
        "function": {"connect": "a:1", "sockets": 1},
        "module": {"connect": "db.example:5432", "sockets": 1},
    }
    others = {"client": CLIENT} if form == "module" else {}
    assert deployed(tmp_path, GUARDED[form], **others) == grants.get(form)
    program = project_folder.read(tmp_path / "app", "", PodFlags()).program.script.program
    assert ("socket.py" in program.library) == (form not in ("stream", "exec"))
    assert run("check", tmp_path / "app", "--strict").exit_code == 0


def test_code_that_opens_no_socket_gets_none(tmp_path):
    assert deployed(tmp_path, "import socket, ssl") is None
    client = "from umqtt.simple import MQTTClient\nMQTTClient('a', 'b').connect()"
    assert deployed(tmp_path, client, "broker: cluster") is None
    assert deployed(tmp_path, CLIENT, socket="class socket:\n def connect(self, address): pass") is None


@pytest.mark.parametrize("limit", [limits.default, limits.for_code])
@pytest.mark.parametrize("style", SERVERS)
def test_the_default_and_the_lowest_memory_cover_the_library(tmp_path, style, limit):
    code = project(tmp_path / "app", SERVERS[style]).program.script.program
    pod = SocketPod(SERVERS[style], memory=limit(code, is_device=False))
    for number in range(1, 20):
        peer = pod.arrive(80, b"GET / HTTP/1.1\r\n" + b"Cookie: a\r\n" * 40 + b"\r\n")
        pod.run(100)
        assert peer.received.endswith(str(number).encode()), pod.log


MAIN = """
import socket, ssl
from kube32 import env
s = socket.socket()
s.connect((env("HOST", ""), 5432))  # error: add "connect: [HOST:5432]" to devices.yaml
ssl.wrap_socket(s)
ssl.wrap_socket(s, server_side=True)  # error: TLS only as a client
t = socket.socket()
t.bind(("", int(env("PORT", ""))))  # warning: add "httpPort: PORT" to devices.yaml for a web server, or "listen
u = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
u.bind(("", 53))  # warning: add "listen: [53/udp]" to devices.yaml
data, peer = u.recvfrom(512)
u.sendto(data, peer)
"""


@pytest.mark.parametrize(
    "files",
    [
        {"main.py": MAIN},
        {
            "main.py": "import socket\ns = socket.socket()\ns.connect(input())\ns.bind(input())",
            "devices.yaml": 'connect: ["*:*"]\nhttpPort: 80',
        },
        {
            "main.py": "import socket\ns = socket.socket()\ns.bind(('', 80))\n"
            "s.bind(('', 21))  # warning: add \"listen: [21]\"\n"
            "s.sendto(b'', ('255.255.255.255', 9))  # error: no broadcasts",
        },
        {
            "main.py": "import socket\ns = socket.socket()\n"
            "s.bind(('', 21))  # warning: listen: [21, 1333]\ns.bind(('', 1333))  # warning: listen: [21, 1333]"
        },
        {
            "main.py": "import socket\nsocket.socket().bind(('', 80))",
            "devices.yaml": "httpPort: 8080  # error: httpPort is 8080, but the program binds only port 80",
        },
        {
            "main.py": "import socket\nfor port in (1, 2, 3, 4):\n"
            " socket.socket().connect(('a', port))  # note: 4 destinations, but only 3 sockets"
        },
        {"devices.yaml": "devices: {}\nlisten: [21]  # note: only a project's program has sockets"},
        {
            "devices.yaml": "devices: {probe: {driver: probe.py}}",
            "probe.py": "import socket\nfrom kube32 import driver\ndriver.output(print)\n"
            "socket.socket()  # error: a Device's driver has no sockets",
        },
    ],
)
def test_check_names_each_call_and_the_line_that_it_needs(tmp_path, files):
    assert_marked(tmp_path, files)


@pytest.mark.parametrize(
    "settings",
    [
        "connect:\n- a:1\n- a  # error: 'a' in connect is not a destination\n- a: 1  # error: without spaces",
        "connect: [http://a:1]  # error: write HOST:PORT",
        "connect: [a:0]  # error: write HOST:PORT",
        "connect: [239.1.1.1:9/udp]  # error: multicast",
        "connect:  # error: connect must be a list",
        "listen:\n- 0  # error: from 1 to 65535\n- 1/sctp  # error: PORT/udp\n- [1]  # error: an entry",
        "listen: [30080]  # error: NodePort\nhttpPort: true  # error: or none",
        "listen: [5353/udp]  # error: mDNS",
        "listen: [68/udp]  # error: DHCP",
        "listen: {21: ftp}  # error: listen must be a list",
        "listen: [21, 22]\nsockets: 2  # error: sockets must be at least 3",
        "sockets: 1.5  # error: a whole number from 0\ntlsSessions: [1]  # error: a whole number from 0",
    ],
)
def test_a_mistake_in_a_field_has_its_line(tmp_path, settings):
    assert_marked(tmp_path, {"devices.yaml": settings, "main.py": CLIENT})
    assert "devices.yaml:" in run("deploy", tmp_path, "--dry-run").stderr


def compiled(folder, settings):
    wat = """(module
        (import "env" "k32_net_connect" (func (param i32 i32 i32 i32 i32) (result i32)))
        (import "env" "k32_net_accept" (func (param i32 i32 i32 i32 i32) (result i32)))
        (memory (export "memory") 1) (func (export "k32_init") (result i32) (i32.const 0)))"""
    write(folder, {"devices.yaml": f"{settings}\nbuild: {{module: build/app.wasm}}"})
    (folder / "build").mkdir(exist_ok=True)
    (folder / "build/app.wasm").write_bytes(wasmtime.wat2wasm(wat))
    return folder


def test_the_fields_work_for_a_compiled_program(tmp_path):
    found = summary(compiled(tmp_path / "app", "connect: [a:1]\nlisten: [2121]\nhttpPort: 80"))
    assert found == {"http": 80, "service": "NodePort", "connect": "a:1", "listen": ["2121"], "sockets": 3}


def test_the_fields_replace_the_grants_of_a_stored_deployment(tmp_path):
    def updated(deployment, settings):
        program = project_program.read_compiled(compiled(tmp_path / "app", settings), "", PodFlags())
        return workloads.with_module(deployment, program)

    def grants(deployment):
        return project_sockets.summary("it", deployment["spec"]["template"])

    template = {"metadata": {"annotations": {}}, "spec": {"containers": [{"name": "app"}]}}
    stored = {"kind": "Deployment", "spec": {"template": template}}
    stored = updated(stored, "connect: [a:1, b:2]\nlisten: [2121]\nhttpPort: 80")
    assert len(grants(stored)) == 3
    alone = project_program.read_compiled(tmp_path / "app/build/app.wasm", "", PodFlags())
    assert grants(workloads.with_module(stored, alone)) == grants(stored)
    assert grants(updated(stored, "timezone: UTC")) == [each for each in grants(stored) if "2121" not in each]
    assert grants(updated(stored, "connect: [b:2]\nlisten: []\nhttpPort: none")) == ["it may connect to b:2"]


def test_a_compiled_program_without_grants_gets_a_warning(tmp_path):
    folder = compiled(tmp_path / "app", "timezone: UTC")
    for source in (folder, folder / "build/app.wasm"):
        printed = run("deploy", source, "--dry-run").stderr
        assert "connect: [HOST:PORT]" in printed and "listen: [PORT]" in printed


@pytest.mark.parametrize(("main", "has_network"), [(SERVERS["socket"], False), (CLIENT, True)])
def test_check_names_the_grants_and_the_nodes_that_cannot_run_the_pod(tmp_path, main, has_network):
    done = run("check", write(tmp_path / "app", {"main.py": main}), "--strict")
    assert done.exit_code == 0
    assert ("USB link" in done.stderr) == ("may connect to db.example:5432" in done.stderr) == has_network


def checked(tmp_path, main, settings, board):
    folder = write(tmp_path / "app", {"main.py": main, "devices.yaml": settings})
    done = run("check", folder, "--board", board, "--strict")
    rows = [line.split("  ") for line in done.stderr.splitlines()[2:]]
    cells = [[cell.strip() for cell in row if cell] for row in rows]
    return done, {row[0]: row[1:3] for row in cells if row[1:]}


@pytest.mark.parametrize(("board", "memory"), [("cardputer", "81Ki"), ("devkit", "102Ki")])
def test_the_table_has_sockets_with_their_memory(tmp_path, board, memory):
    done, table = checked(tmp_path, CLIENT, "listen: [53/udp]", board)
    assert done.exit_code == 0, done.output
    assert table["sockets"] == ["3", "3" if board == "cardputer" else "8"]
    assert table["host port 53/udp"] == ["1", "1"]
    assert table["memory"][0] == memory  # 60Ki, the pod's overhead, and three sockets


@pytest.mark.parametrize(
    ("main", "settings", "board", "problem"),
    [
        (TLS, "sockets: 1", "devkit", ""),
        (TLS, "sockets: 1", "cardputer", "which a real cardputer cannot do. Use requests for HTTPS"),
        (TLS, "tlsSessions: 2", "devkit", "offers 1 of the 2 TLS sessions"),
        (CLIENT, "sockets: 4", "cardputer", "has 3 sockets, and would need 4"),
        (CLIENT, "sockets: 4", "devkit", ""),
    ],
)
def test_check_knows_the_sockets_of_a_board(tmp_path, main, settings, board, problem):
    done, _ = checked(tmp_path, main, settings, board)
    assert done.exit_code == bool(problem) and problem in done.stdout, done.output


@pytest.mark.parametrize(("main", "problem"), [(SERVERS["socket"], ""), (CLIENT, "the USB link")])
def test_a_node_without_sockets_is_named_with_its_cause(tmp_path, main, problem):
    wanted = project_folder.read(Path(write(tmp_path / "app", {"main.py": main})), "", PodFlags())
    start = sites.Start("deployment/app", wanted.program.main["spec"]["template"], "shed")
    nodes = {"shed": {"metadata": {"name": "shed"}}}
    site = sites.of_node(Plan("app", Inventory("default", {}, {}, {}, nodes)), "shed", {}, [start], set())
    messages = [each.message(site.title) for each in site.socket_shortages()]
    assert len(messages) == bool(problem) and problem in "".join(messages)
