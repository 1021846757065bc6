"""Calls to the outside and NetworkPolicy, from both kinds of node, under both control planes.

Every outside host is a mock of this test on a loopback address.
"""

import json
import re
import socket
from contextlib import ExitStack, closing
from ipaddress import ip_address
from types import SimpleNamespace

import pytest
from cryptography import x509

from kube32.api.identity import pki
from kube32.contract import LIMITS
from tests.e2e.support.asker import Callers, asker, pod_with_service
from tests.e2e.support.cardputer import boot, provision
from tests.e2e.support.devkit import Devkit
from tests.e2e.support.egress_mock import FORMS, GUARDED, OPEN, serving

POLICIES = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"
PODS = ("laptop", "board")
CAPACITY = 4000


@pytest.fixture(scope="module")
def hosts(tmp_path_factory):
    folder = tmp_path_factory.mktemp("hosts")
    trusted, unknown = (
        pki.Authority.open(folder, LIMITS),
        pki.Authority.open(tmp_path_factory.mktemp("ca"), LIMITS),
    )
    (folder / "root.pem").write_text(trusted.cert_pem)

    def secure(authority, name):
        with pytest.MonkeyPatch.context() as patch:  # mbedTLS 2.28 compares only DNS names
            patch.setattr(
                pki, "general_names", lambda _: [x509.DNSName(name), x509.IPAddress(ip_address(name))]
            )
            return serving(OPEN, authority.make("mock", server=True), folder / "pair.pem")

    mocks = {
        "plain": serving(OPEN),
        "guarded": serving(GUARDED),
        "secure": secure(trusted, OPEN),
        "untrusted": secure(unknown, OPEN),
        "misnamed": secure(trusted, GUARDED),
    }
    with ExitStack() as stack:
        yield SimpleNamespace(
            root=folder / "root.pem", **{name: stack.enter_context(mock) for name, mock in mocks.items()}
        )


@pytest.fixture(scope="module", params=["simulator", "firmware"])
def pods(request, hosts, tmp_path_factory):
    flags = ("--egress-allow", f"{OPEN}/32", "--egress-ca", str(hosts.root))
    with closing(Devkit(tmp_path_factory.mktemp("egress"))) as cluster:
        if request.param == "simulator":
            cluster.start(
                "control", "--listen", "127.0.0.1:0", "--plain", f"127.0.0.1:{cluster.plain_port}", *flags
            )
        else:
            cluster.boot()
            cluster.kubectl(
                "-n",
                "kube-system",
                "create",
                "configmap",
                "kube32-egress",
                f"--from-file=ca.crt={hosts.root}",
                f"--from-literal=allow={OPEN}/32",
            )
        cluster.worker("laptop", *flags)
        cluster.plain_board("board")
        found = Callers(cluster, "default")
        cluster.world.push("asker", asker(60_000, CAPACITY))
        web, service = pod_with_service("web", "wasm://asker", "board")
        web["spec"]["containers"][0]["ports"] = [{"name": "http", "containerPort": 8080}]
        service["spec"]["ports"][0]["targetPort"] = "http"
        found.apply(web, service, *(pod_with_service(name, "wasm://asker", name)[0] for name in PODS))
        cluster.until("the Service is known", lambda: results(found, "http://web/hello") == {200})
        yield found


def results(pods, url):
    return {pods.ask(pod, url).result for pod in PODS}


def policy(**spec):
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": "p"},
        "spec": spec,
    }


@pytest.mark.parametrize("pod", PODS)
def test_a_request_arrives_with_the_pods_headers_only(pods, hosts, pod):
    for host in (hosts.plain, hosts.secure):
        got = pods.ask(
            pod, f"{host.url}/hook", "X-Key: 1\r\nHost: other\r\nTransfer-Encoding: chunked\r\n", "POST"
        )
        assert got.result == 200
        assert json.loads(got.body) == [
            "POST",
            "/hook",
            {"Host": f"{OPEN}:{host.port}", "X-Key": "1", "Content-Length": "0"},
            "",
        ]
        large = pods.ask(pod, f"{host.url}/large")
        assert (large.result, large.status, large.body) == (-7, 200, b"x" * CAPACITY)


def test_failures_have_their_documented_results(pods, hosts):
    with socket.socket() as closed:
        closed.bind((OPEN, 0))
        expected = {
            f"http://{OPEN}:{closed.getsockname()[1]}": -111,
            f"{hosts.plain.url}/moved": 302,
            f"{hosts.plain.url}/cut": -5,
            hosts.guarded.url: -1,
            hosts.untrusted.url: -129,
            hosts.misnamed.url: -129,
            "http://missing.default/": -2,
            "https://web/": -95,
        }
        assert {url: results(pods, url) for url in expected} == {
            url: {result} for url, result in expected.items()
        }
    assert hosts.guarded.seen == hosts.untrusted.seen == hosts.misnamed.seen == []
    assert f"[NETPOL] default/board -> {GUARDED}" in pods.cluster.processes["control"].log


@pytest.mark.parametrize("node", PODS)
def test_the_cause_of_a_failed_call_is_logged_once(pods, hosts, node):
    name = f"logger-{node}"
    pods.apply(pod_with_service(name, "wasm://asker", node)[0])
    causes = {
        hosts.guarded.url: "error -1: the address is loopback",
        hosts.untrusted.url: "error -129: the certificate is not trusted: ",
        f"https://{OPEN}:{hosts.plain.port}": "error -71: the TLS handshake failed",
    }
    for url in [*causes, hosts.secure.url, "http://missing.default"] * 2:
        got = pods.ask(name, f"{url}/secret")
        assert got.result == 200 or got.body == b""
    lines = pods.cluster.kubectl("logs", name).splitlines()
    pods.cluster.world.delete(name)
    assert len(lines) == len(causes), lines
    for line, (url, cause) in zip(lines, causes.items(), strict=True):
        assert line.startswith(f"[kube32] the call to {url.partition('//')[2]} failed with {cause}")


def test_responses_in_other_forms_give_the_same_result_everywhere(pods, hosts):
    found = {
        path: {(got.result, got.body) for got in (pods.ask(pod, hosts.plain.url + path) for pod in PODS)}
        for path in FORMS
    }
    assert found == {
        path: {(result, b"hello" if result == 200 else b"")} for path, (_, result) in FORMS.items()
    }


def test_a_body_that_stalls_is_a_timeout(pods, hosts):
    pods.cluster.world.push("hasty", asker(200, CAPACITY))
    pods.apply(*(pod_with_service(f"hasty-{name}", "wasm://hasty", name)[0] for name in PODS))
    found = {
        pods.ask(f"hasty-{name}", f"{hosts.plain.url}/stalled").result for name in PODS for _ in range(4)
    }
    pods.cluster.world.delete(*(f"hasty-{name}" for name in PODS))
    assert found == {-110}


def test_the_control_plane_keeps_its_latest_denials_in_its_log(pods):
    """More than a board's log holds. They are refused before anything is connected to."""
    for port in range(1, 21):
        assert pods.ask("board", f"http://{GUARDED}:{port}").result == -1
    log = pods.cluster.world.json("GET", "/api/v1/nodes/control/proxy/nodeLog")
    lines = log["text"].splitlines()
    assert all(re.match(r"\[\d+\] \S", line) for line in lines) and log["dropped"] + len(lines) > 20
    assert [f"{GUARDED}:{port} denied" in line for port, line in zip((19, 20), lines[-2:], strict=True)] == [
        True
    ] * 2


def test_a_board_without_tls_warns_once(pods, hosts):
    for _ in range(2):
        pods.ask("board", hosts.secure.url)
    path = "/api/v1/events?fieldSelector=reason=PlaintextEgress"
    (event,) = pods.cluster.until("the Event", lambda: pods.cluster.world.json("GET", path)["items"])
    assert (event["involvedObject"]["name"], event["count"]) == ("board", 1)


def test_a_cardputer_with_tls_calls_outside_hosts_and_the_api_like_any_node(pods, hosts):
    cluster = pods.cluster
    provision(cluster, "tiny")
    board = boot(cluster, "tiny")
    pods.apply(pod_with_service("tiny", "wasm://asker", "tiny")[0])
    large = pods.ask("tiny", f"{hosts.secure.url}/large")
    assert (large.status, large.body) == (200, b"x" * CAPACITY)
    own = "https://kubernetes.default.svc/api/v1/namespaces/default/pods/{}"
    assert pods.ask("tiny", own.format("tiny")).status == pods.ask("laptop", own.format("laptop")).status
    if cluster.processes["control"].popen.args[0].endswith("kube32-sim"):  # a board issues no tokens
        assert (
            pods.ask("tiny", own.format("tiny")).status,
            pods.ask("board", own.format("board")).status,
        ) == (200, 403)
    assert not cluster.world.json(
        "GET", "/api/v1/events?fieldSelector=reason=PlaintextEgress,involvedObject.name=tiny"
    )["items"]
    cluster.cli("node", "remove", "tiny", "--no-drain")
    assert board.stop() == 0


def test_the_gateway_serves_a_node_for_its_own_pods(pods, hosts):
    token = json.loads(next((pods.cluster.folder / "laptop").rglob("credentials.json")).read_text())["token"]

    def send(pod, url, timeout=60_000):
        path = f"/apis/kube32.io/v1/egress?pod=default/{pod}&timeout={timeout}&limit=999"
        return pods.cluster.http("POST", path, f"POST {url} HTTP/1.1\r\n\r\nbody".encode(), token=token)

    assert json.loads(send("laptop", f"{hosts.plain.url}?a=%2F")[2])[1::2] == ["/?a=%2F", "body"]
    assert send("board", hosts.plain.url)[0] == send("missing", hosts.plain.url)[0] == 403
    assert {
        send("laptop", url)[0]
        for url in ("/", "http://", f"http://{OPEN}:99999", hosts.plain.url.replace("//", "//user@"))
    } == {400}
    with socket.create_server((OPEN, 0)) as silent:
        assert (
            send("laptop", f"http://{OPEN}:{silent.getsockname()[1]}", 50)[1]["X-Kube32-Egress-Result"]
            == "-110"
        )


def test_egress_rules_select_peers_and_ports(pods, hosts):
    world, port = pods.cluster.world, hosts.plain.port
    web = {"podSelector": {"matchLabels": {"app": "web"}}}
    world.json("POST", POLICIES, policy(policyTypes=["Egress"]))
    try:
        pods.cluster.until("all is denied", lambda: results(pods, "http://web/hello") == {-1})
        for rule, outside, inside in (
            ({}, 200, 200),
            ({"to": [{"ipBlock": {"cidr": "127.0.0.0/8"}}]}, 200, -1),
            ({"to": [{"ipBlock": {"cidr": "0.0.0.0/0", "except": [f"{OPEN}/31"]}}]}, -1, 200),
            ({"to": [web], "ports": [{"port": "http"}]}, -1, 200),
            ({"to": [web], "ports": [{"port": 80}]}, -1, -1),
            ({"to": [{"podSelector": {"matchLabels": {"app": "db"}}}]}, -1, -1),
            (
                {"to": [{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "default"}}}]},
                -1,
                200,
            ),
            ({"to": [{**web, "namespaceSelector": {"matchLabels": {"team": "other"}}}]}, -1, -1),
            ({"ports": [{"port": port - 1, "endPort": port}]}, 200, -1),
            ({"ports": [{"protocol": "UDP"}]}, -1, -1),
        ):
            world.json("PATCH", f"{POLICIES}/p", {"spec": {"egress": [rule]}})
            assert (results(pods, hosts.plain.url), results(pods, "http://web/hello")) == (
                {outside},
                {inside},
            ), rule
        world.json("PATCH", f"{POLICIES}/p", {"spec": web})
        assert results(pods, hosts.plain.url) == results(pods, "http://web/hello") == {200}
        assert pods.cluster.kubectl("get", "netpol").split()[1:5] == ["POD-SELECTOR", "AGE", "p", "app=web"]
        rules = [
            {"key": "app", "operator": "In", "values": [*PODS]},
            {"key": "x", "operator": "DoesNotExist"},
        ]
        world.json(
            "PATCH",
            f"{POLICIES}/p",
            {"spec": {"podSelector": {"matchLabels": None, "matchExpressions": rules}}},
        )
        pods.cluster.until("the callers are selected", lambda: results(pods, "http://web/hello") == {-1})
    finally:
        world.json("DELETE", f"{POLICIES}/p")


def test_policies_are_validated(pods):
    status, headers, body = pods.cluster.http("POST", f"{POLICIES}?dryRun=All", json.dumps(policy()).encode())
    assert (status, json.loads(body)["spec"]) == (201, {"podSelector": {}, "policyTypes": ["Ingress"]})
    assert "Warning" not in headers
    peers = [
        {},
        {"ipBlock": {"cidr": "10.0.0.1"}},
        {"ipBlock": {"cidr": "10.0.0.0/8", "except": ["10.0.0.0/8"]}, "podSelector": {}},
    ]
    rule = {"to": peers, "ports": [{"port": 0}, {"port": "http", "endPort": 9}, {"port": 10, "endPort": 9}]}
    causes = pods.cluster.world.json("POST", POLICIES, policy(egress=[rule], policyTypes=["Both"]), 422)[
        "details"
    ]["causes"]
    assert [cause["field"].removeprefix("spec.egress[0].") for cause in causes] == [
        *("ports[0].port", "ports[1].endPort", "ports[2].endPort"),
        *("to[0]", "to[1].ipBlock.cidr", "to[2]", "to[2].ipBlock.except[0]", "spec.policyTypes[0]"),
    ]
