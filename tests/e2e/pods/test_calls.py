"""k32_http_call between pods and to the API server: whose rights count, each error, headers that pass."""

import json

import pytest

from kube32.contract import ABI
from tests.conftest import SimCluster
from tests.e2e.support.asker import SPACE, Callers, asker, pod_with_service

API = "http://kubernetes.default.svc"


@pytest.fixture(scope="module")
def pods(cluster: SimCluster) -> Callers:
    """Pods a and near on node-a, far on node-b, nobody without a token of its own."""
    found = Callers(cluster)
    cluster.kubectl("create", "namespace", SPACE)
    found.push("asker", asker())
    found.push("small", asker(capacity=3))
    found.apply(
        *pod_with_service("a", "wasm://asker", "node-a"),
        *pod_with_service("near", "wasm://asker", "node-a"),
        *pod_with_service("far", "wasm://asker", "node-b"),
        *pod_with_service("small", "wasm://small", "node-b"),
        *pod_with_service("nobody", "wasm://asker", "node-b", automountServiceAccountToken=False),
    )
    for name in ("near", "far", "a", "small"):
        for asks in ("a", "small"):
            found.cluster.until(
                f"{asks} knows the Service {name}",
                lambda a=asks, n=name: found.ask(a, f"http://{n}/hello").result != -2,
            )
    return found


@pytest.mark.parametrize("pod", ["a", "far"])
@pytest.mark.parametrize(
    "server",
    [
        API,
        "http://kubernetes.default",
        "http://kubernetes.default.svc.cluster.local:443",
        "https://kubernetes.default.svc",
        "http://10.96.0.1:443",
    ],
)
def test_a_pod_finds_itself_and_its_node_at_the_api_server(pods: Callers, pod: str, server: str) -> None:
    found = pods.ask(pod, f"{server}/api/v1/namespaces/{SPACE}/pods/{pod}")
    assert found.result == 200, found
    node = json.loads(found.body)["spec"]["nodeName"]
    assert pods.ask(pod, f"{server}/api/v1/nodes/{node}").result == 200


def test_the_head_of_a_pods_table_tells_its_node_in_a_kibibyte(pods: Callers) -> None:
    """Pods with little memory read no more."""
    headers = "Accept: application/json;as=Table;v=v1;g=meta.k8s.io\r\n"
    found = pods.ask("a", f"{API}/api/v1/namespaces/{SPACE}/pods/a", headers)
    assert found.result == 200
    assert b'"node-a"' in found.body[:1024]


@pytest.mark.parametrize(
    "path",
    [
        f"/api/v1/namespaces/{SPACE}/secrets",
        f"/api/v1/namespaces/{SPACE}/pods",
        "/api/v1/pods?fieldSelector=spec.nodeName=node-a",
        "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/node-a",
        "/api/v1/namespaces/default/services",
    ],
)
def test_the_node_lends_a_pod_none_of_its_rights(pods: Callers, path: str) -> None:
    found = pods.ask("a", API + path)
    assert found.result == found.status == 403
    assert f"system:serviceaccount:{SPACE}:default" in json.loads(found.body)["message"]
    claims = "Impersonate-User: system:node:node-a\r\nImpersonate-Group: system:nodes\r\n"
    assert pods.ask("a", API + path, claims).result == 403


def test_no_path_leads_out_of_the_pod_that_a_service_names(pods: Callers) -> None:
    for way in ("..", "%2e%2e"):
        found = pods.ask("a", f"?http://far/{way}/{way}/{way}/{way}/pods")
        assert found.result == ABI.errors["K32_ERR_INVAL"], found


def test_a_role_gives_a_pod_more(pods: Callers) -> None:
    path = f"{API}/api/v1/namespaces/{SPACE}/services/far"
    assert pods.ask("a", path).result == 403
    grant = ("--clusterrole=view", f"--serviceaccount={SPACE}:default")
    pods.cluster.kubectl("-n", SPACE, "create", "rolebinding", "pods-view", *grant)
    assert pods.ask("a", path).result == 200
    pods.cluster.kubectl("-n", SPACE, "delete", "rolebinding", "pods-view")


def test_a_pod_without_a_token_asks_as_nobody(pods: Callers) -> None:
    path = f"{API}/api/v1/namespaces/{SPACE}/pods/nobody"
    found = pods.ask("nobody", path)
    assert found.result == 403
    assert "system:anonymous" in json.loads(found.body)["message"]
    assert pods.ask("nobody", f"{API}/version").result == 200
    token = pods.cluster.access[2]
    assert pods.ask("nobody", path, f"Authorization: Bearer {token}\r\n").result == 200


@pytest.mark.parametrize("name", ["near", "far"])
def test_pods_answer_each_other(pods: Callers, name: str) -> None:
    assert pods.ask("a", f"http://{name}/hello").body == b"hello"


@pytest.mark.parametrize(
    ("url", "result"),
    [
        ("http://missing/", -2),
        ("http://far:81/", -2),
        ("http://missing.other.svc/", -2),
        ("https://far/", -95),
        ("http://kubernetes.default.svc:80/", -111),
        ("ftp://far/", -22),
        ("http://far:99999/", -22),
        ("http://" + "x" * 600, -14),
        ("http://a/hello", -40),
        ("http://far/http://a/hello", 200),
    ],
)
def test_errors(pods: Callers, url: str, result: int) -> None:
    found = pods.ask("a", url)
    assert found.result == result, found
    assert found.status == max(result, 0)


def test_headers_that_are_none_harm_nobody(pods: Callers) -> None:
    lies = "a b: c\r\n: x\r\nno colon\r\nAccept: \x01\x00\r\nX-\x7f: 1\r\nContent-Length: 99\r\nHost: x\r\n"
    for url in (f"{API}/version", "http://a/hello"):
        assert pods.ask("far", url, lies).result in (200, 400)
        assert pods.ask("far", url).result == 200


def test_a_pod_further_on_learns_of_the_circle(pods: Callers) -> None:
    for middle in ("near", "far"):
        found = pods.ask("a", f"http://{middle}/http://a/hello")
        assert int.from_bytes(found.body[:4], "little", signed=True) == -40


def test_an_answer_that_is_too_long_is_cut_and_its_status_known(pods: Callers) -> None:
    found = pods.ask("small", "http://far/hello")
    assert (found.result, found.status, found.body) == (-7, 200, b"hel")
