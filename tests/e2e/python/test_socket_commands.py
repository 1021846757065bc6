"""Programs with sockets, deployed as a user does it. Their peers are this test's own, on loopback."""

import re
import socket
import ssl
import threading
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import UTC, datetime

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from kube32.conformance.broker import self_signed
from tests.conftest import own_port
from tests.e2e.python.cluster import ask, pod_of, write
from tests.e2e.python.desk import NODES, started
from tests.e2e.support.newcomer import Newcomer
from tests.patience import PATIENCE_S
from tests.unit.python.socket_programs import SERVERS

CLIENTS = """
    import socket, ssl
    from kube32 import route

    replies = []
    route("/")(lambda request: replies)

    udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    udp.sendto(b"datagram", socket.getaddrinfo("127.0.0.1", {udp})[0][-1])
    replies.append(udp.recv(64).decode())

    tcp = socket.socket()
    tcp.connect(("127.0.0.1", {tcp}))
    tcp.write("plain")
    replies.append(tcp.read(5).decode())

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(cadata={root!r})
    tcp = context.wrap_socket(tcp, server_hostname="127.0.0.1")
    tcp.write("secret")
    replies.append(tcp.read(6).decode())
"""
GREETER = """
    import network, socket

    server = socket.socket()
    server.bind(("", {port}))
    server.listen(1)
    while True:
        client, _ = server.accept()
        client.write("{greeting} " + network.WLAN().ifconfig()[1])
        client.close()
"""


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    with started(tmp_path_factory.mktemp("desk")) as cluster:
        yield cluster


@pytest.fixture(params=NODES)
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


def test_tcp_udp_and_tls_clients_reach_what_their_code_names(desk, node, tmp_path):
    root, key = self_signed("127.0.0.1")
    (tmp_path / "pair.pem").write_text(root + key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "pair.pem")
    tcp_port, udp_port = own_port(), own_port()
    main = CLIENTS.format(tcp=tcp_port, udp=udp_port, root=root)
    with socket.create_server(("127.0.0.1", tcp_port)) as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.bind(("127.0.0.1", udp_port))
        tcp.settimeout(PATIENCE_S)
        udp.settimeout(PATIENCE_S)
        for edit in ("", "    edited = True"):  # the second pod needs the node's only TLS session
            printed = desk.cli(
                "deploy", write(tmp_path / "clients", {"main.py": main + edit}), "--node", node
            )
            assert f"may connect to 127.0.0.1:{udp_port}/udp, 127.0.0.1:{tcp_port}\n" in printed
            data, sender = udp.recvfrom(64)
            udp.sendto(data.upper(), sender)
            with tcp.accept()[0] as plain:
                plain.settimeout(PATIENCE_S)
                plain.sendall(plain.recv(5).upper())
                with context.wrap_socket(plain, server_side=True) as secure:
                    secure.sendall(secure.recv(6).upper())
                    desk.until("it has all replies", lambda: len(ask(desk, "clients")) == 3)
            assert ask(desk, "clients") == ["DATAGRAM", "PLAIN", "SECRET"]
    refusal = desk.cli(
        "deploy", str(tmp_path / "clients"), "--name", "second", "--node", node, "--plan", "--strict", code=1
    )
    assert f"node {node} offers 1 of the 2 TLS sessions" in refusal
    desk.cli("remove", "clients", "--yes")


def greeting_at(port):
    with socket.create_connection(("127.0.0.1", port), PATIENCE_S) as link, link.makefile() as lines:
        return lines.read()


def test_a_host_port_is_added_rolled_out_and_removed(desk, node, tmp_path):
    port = own_port()

    def deploy(greeting, settings, *options, name="greeter", code=0):
        files = {"main.py": GREETER.format(port=port, greeting=greeting), "devices.yaml": settings}
        return desk.cli("deploy", write(tmp_path / name, files), "--node", node, *options, code=code)

    assert f'for another protocol, add "listen: [{port}]"' in deploy("first", "timezone: UTC")
    printed = deploy("first", f"listen: [{port}]")
    assert "service/greeter deleted" in printed and "next: curl" not in printed
    printed = deploy("second", f"listen: [{port}, {port}/udp]\nsockets: 3")
    assert f"listens at {port}, {port}/udp on its node" in printed
    assert greeting_at(port) == "second 255.255.255.0"
    deploy("third", f"listen: [{port}]")
    assert greeting_at(port) == "third 255.255.255.0"
    unpinned = desk.cli("deploy", str(tmp_path / "greeter"), "--plan", code=None)
    assert f"its host ports may leave node {node}" in unpinned
    refusal = deploy("rival", f"listen: [{port}]", "--plan", "--strict", name="rival", code=1)
    assert f"node {node} has host port {port} only once" in refusal

    url = re.search("next: curl (.*)", deploy("fourth", "timezone: UTC"))[1]
    desk.until("the Service has the new pod", lambda: get(url) == "fourth 255.0.0.0")
    (container,) = pod_of(desk, "greeter")["spec"]["containers"]
    assert not re.search("hostPort|kube32.io/sockets|NODE_IP", str(container))
    with pytest.raises(ConnectionRefusedError):
        greeting_at(port)
    desk.cli("remove", "greeter", "--yes")


def test_dev_reloads_a_server_and_names_a_new_destination(desk, node, tmp_path):
    write(tmp_path / "live", {"main.py": GREETER.format(port=80, greeting="first")})
    path = "/api/v1/namespaces/default/services/live/proxy/"
    with Newcomer(desk, tmp_path / "live").develops("--node", node) as dev:
        dev.until("Watching for changes")
        uid = pod_of(desk, "live")["metadata"]["uid"]
        dev.save("first", "second", "main.py")
        desk.until("the edit runs", lambda: desk.http("GET", path)[2].startswith(b"second"))
        assert pod_of(desk, "live")["metadata"]["uid"] == uid
        dev.save("while True:", "if not server: server.connect(('127.0.0.1', 9))\nwhile True:", "main.py")
        dev.until("deployment/live may connect to 127.0.0.1:9")
    desk.cli("remove", "live", "--yes")


CERTIFICATE_CHECK = """
    import socket, ssl
    from kube32 import route

    def verdict(name, root):
        tcp = socket.socket()
        tcp.connect(("127.0.0.1", {port}))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(cadata=root)
        try:
            context.wrap_socket(tcp, server_hostname=name).close()
            return "trusted"
        except (OSError, ValueError) as error:
            return type(error).__name__
        finally:
            tcp.close()

    verdicts = []
    route("/")(lambda request: verdicts)
    for name, root in {cases!r}:
        verdicts.append(verdict(name, root))
"""


def test_both_nodes_judge_a_certificate_alike(desk, node, tmp_path):
    server, client = ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH
    cases = [
        ("good.test", certificate("*.test", server), "trusted"),
        ("good.test", certificate("GOOD.test", server), "trusted"),
        ("good.test", certificate("other.test", server), "ValueError"),
        ("good.test", certificate("*.lan", server), "ValueError"),
        ("very.good.test", certificate("*.test", server), "ValueError"),
        ("good.test", certificate("good.test", client), "ValueError"),
    ]
    port = own_port()
    main = CERTIFICATE_CHECK.format(port=port, cases=[(name, pair[0]) for name, pair, _ in cases])
    with socket.create_server(("127.0.0.1", port)) as listener:
        listener.settimeout(PATIENCE_S)
        desk.cli("deploy", write(tmp_path / "checks", {"main.py": main}), "--node", node)
        for _, pair, _ in cases:
            (tmp_path / "pair.pem").write_text("".join(pair))
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(tmp_path / "pair.pem")
            with listener.accept()[0] as plain, suppress(OSError):
                plain.settimeout(PATIENCE_S)
                with context.wrap_socket(plain, server_side=True) as secure:
                    secure.recv(1)
        desk.until("it has all verdicts", lambda: len(ask(desk, "checks")) == len(cases))
    assert ask(desk, "checks") == [expected for _, _, expected in cases]
    desk.cli("remove", "checks", "--yes")


def certificate(name, usage):
    """A self-signed certificate and its key, in PEM."""
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(NameOID.ORGANIZATION_NAME, "test")])
    start, end = datetime(2020, 1, 1, tzinfo=UTC), datetime(2049, 1, 1, tzinfo=UTC)
    builder = x509.CertificateBuilder(subject, subject, key.public_key(), 1, start, end)
    builder = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), critical=False)
    builder = builder.add_extension(x509.ExtendedKeyUsage([usage]), critical=False)
    public = builder.sign(key, hashes.SHA256()).public_bytes(Encoding.PEM)
    return public.decode(), key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
