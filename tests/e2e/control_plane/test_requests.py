"""The firmware answers generated, malformed and unauthorized requests as the simulator does.

KUBE32_REQUESTS is the number of generated requests of each type.
"""

import json
import os
import re
from contextlib import ExitStack, closing
from http.client import HTTPResponse, HTTPSConnection
from itertools import product
from random import Random
from urllib.parse import quote

import pytest

from tests import api_requests as generate
from tests.conftest import SimCluster
from tests.e2e.support.devkit import CONFIG_MAPS, JOIN, Devkit
from tests.patience import PATIENCE_S

COUNT = int(os.environ.get("KUBE32_REQUESTS", "150"))
APPLY = "application/apply-patch+yaml"
MERGE = "application/merge-patch+json"
# Set by the server or by controllers in the background.
VOLATILE = (
    "uid",
    "resourceVersion",
    "creationTimestamp",
    "deletionTimestamp",
    "time",
    "continue",
    "generation",
)


def stable(value):
    if isinstance(value, str):
        return re.sub(r"^(\d+[sm])+$|current: \d+|\(\d+\)$", "N", value)
    if isinstance(value, list):
        return [stable(item) for item in value]
    if not isinstance(value, dict):
        return value
    if value.get("kind") in ("Deployment", "Pod", "Node") and "spec" in value:
        value.pop("status", None)
        value["metadata"].setdefault("annotations", {}).pop("deployment.kubernetes.io/revision", None)
        value["metadata"].get("managedFields", []).sort(key=lambda entry: entry["manager"])
    return {key: "set" if key in VOLATILE else stable(inner) for key, inner in value.items()}


class Side:
    def __init__(self, cluster):
        self.cluster = cluster
        self.tokens = {"admin": cluster.access[2], "stranger": "wrong"}
        self.connection = self.connect()

    def connect(self):
        host, port, _, context = self.cluster.access
        return HTTPSConnection(host, port, context=context, timeout=PATIENCE_S)

    def ask(self, method, path, body=None, media="application/json", accept="*/*", user="admin"):
        headers = {"Content-Type": media, "Accept": accept}
        if user:
            headers["Authorization"] = f"Bearer {self.tokens[user]}"
        self.connection.request(method, path, generate.encoded(body), headers)
        return read(self.connection.getresponse())

    def begin(self, head):
        """Sends bytes as they are, with the admin's token after the first line."""
        connection = self.connect()
        connection.send(
            head.replace(
                "\r\n", f"\r\nHost: x\r\nAuthorization: Bearer {self.tokens['admin']}\r\n", 1
            ).encode()
        )
        with closing(connection):
            return HTTPResponse(connection.sock)


def read(response):
    with response:
        response.begin()
        body = response.read()
    return response.status, json.loads(body) if body.startswith(b"{") else body, response.headers["Warning"]


@pytest.fixture(scope="module")
def clusters(tmp_path_factory):
    with (
        closing(Devkit(tmp_path_factory.mktemp("devkit"))) as board,
        closing(SimCluster(tmp_path_factory.mktemp("sim"))) as simulator,
    ):
        board.boot()
        simulator.start(
            "control",
            "--listen",
            "127.0.0.1:0",
            "--profile",
            "board-psram",
            "--plain",
            "127.0.0.1:0",
            "--no-ingress",
        )
        yield board, simulator


@pytest.fixture
def sides(clusters):
    pair = [Side(cluster) for cluster in clusters]
    yield pair
    for side in pair:
        side.connection.close()
        assert side.cluster.http("GET", CONFIG_MAPS)[0] == 200


@pytest.fixture
def both(sides):
    """Sends a request to both, and returns the simulator's status. The test fails if any answers differ."""
    differences = []

    def ask(*request, **options):
        board, simulator = (stable(list(side.ask(*request, **options))) for side in sides)
        if board != simulator:
            differences.append(f"{request!s:.900} {options}\n  board     {board}\n  simulator {simulator}")
        return simulator[0]

    yield ask
    assert not differences, "\n".join(differences[:10])


def collection(both, namespace, plural, root="/api/v1"):
    assert both("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}}) == 201
    return f"{root}/namespaces/{namespace}/{plural}"


def test_paths_and_methods(both):
    requests = list(product(generate.METHODS, generate.paths(), ("admin", "admin", "stranger", None)))
    chosen = Random(1).sample(requests, min(4 * COUNT, len(requests)))
    assert {both(method, path, user=user) for method, path, user in chosen} >= {400, 401, 403, 404, 405}


def test_selectors_options_and_formats(both):
    rng, path, seen = Random(2), collection(both, "lists", "secrets"), set()
    for name, labels in {"a": {"app": "a", "n": "1"}, "b": {"app": "b", "n": "2"}, "c": {"app": ""}}.items():
        both("POST", path, {"metadata": {"name": name, "labels": labels}})
    for _ in range(COUNT):
        seen.add(both("GET", f"{path}?labelSelector={quote(generate.label_selector(rng))}"))
        seen.add(both("GET", f"{path}?fieldSelector={quote(generate.field_selector(rng))}"))
        target = f"{path}{rng.choice(('', '/a'))}?dryRun=All&{generate.query(rng)}"
        seen.add(both(rng.choice(("GET", "DELETE")), target, accept=rng.choice(generate.ACCEPTS)))
    assert seen >= {200, 400, 406, 422, 504}


@pytest.mark.parametrize("kind", generate.PATCHES)
def test_patches(both, kind):
    rng, path, seen = Random(3), collection(both, kind, "deployments", "/apis/apps/v1"), set()
    assert both("POST", path, generate.deployment(rng)) == 201
    for number in range(COUNT):
        if number % 10 == 0:
            assert both("PUT", f"{path}/a", generate.deployment(rng)) == 200
        seen.add(
            both(
                "PATCH", f"{path}/a?dryRun=All", generate.PATCHES[kind](rng), f"application/{kind}-patch+json"
            )
        )
    assert seen >= {200, 422}


def test_server_side_apply(both):
    rng, path, seen = Random(4), collection(both, "apply", "deployments/a", "/apis/apps/v1"), set()
    options = ("a", "a&force=true", "b", "b&force=1", "kubectl&force=t") * 4 + ("", "%0a&force=x")
    for number in range(COUNT):
        seen.add(
            both("PATCH", f"{path}?fieldManager={rng.choice(options)}", generate.apply_patch(rng), APPLY)
        )
        if number % 5 == 4:
            both("PATCH", path, generate.deployment(rng), "application/strategic-merge-patch+json")
    assert seen == {200, 201, 400, 409, 422}


def test_a_node_reaches_only_what_its_pods_use(both, sides):
    for side in sides:
        join = {"apiVersion": "kube32.io/v1", "kind": "Join", "spec": {"nodeName": "mine", "plain": True}}
        side.tokens["node"] = side.ask("POST", JOIN, join)[1]["status"]["token"].partition(".")[0]
    pods = collection(both, "nodes", "pods")
    for name in ("mine", "other"):
        container = {"name": "c", "image": "m", "envFrom": [{"secretRef": {"name": name}}]}
        volumes = [{"name": "v", "configMap": {"name": name}}]
        spec = {"nodeName": name, "containers": [container], "volumes": volumes}
        both("POST", "/api/v1/nodes", {"metadata": {"name": name}})
        assert both("POST", pods, {"metadata": {"name": name}, "spec": spec}) == 201
    taint = {"spec": {"taints": [{"key": "a", "effect": "NoSchedule"}]}}
    label = {"metadata": {"labels": {"node-restriction.kubernetes.io/a": "b"}}}
    for request in (
        ("GET", f"{pods}/other"),
        ("GET", f"{pods}?fieldSelector=metadata.name!=x%5C,spec.nodeName=mine"),
        ("GET", "/api/v1/namespaces/nodes/secrets/other"),
        ("POST", "/api/v1/nodes", {"metadata": {"name": "third"}}),
        ("PATCH", f"{pods}/mine", label, MERGE),
        *(("PATCH", "/api/v1/nodes/mine", change, MERGE) for change in (taint, label)),
    ):
        assert both(*request, user="node") == 403
    assert both("GET", f"{pods}?fieldSelector=spec.nodeName=mine", user="node") == 200
    assert both("GET", "/api/v1/namespaces/nodes/secrets/mine", user="node") == 404

    reviews = "/apis/authorization.k8s.io/v1/selfsubject"
    groups = {"leases": "coordination.k8s.io", "modules": "kube32.io", "checkpoints": "kube32.io"}
    resources = ("pods", "nodes", "secrets", "configmaps", "events", "services", "serviceaccounts", *groups)
    parts = ("pods/status", "pods/proxy", "pods/eviction", "pods/log", "nodes/status", "checkpoints/data")
    for target, verb, name in product(
        (*resources, *parts), ("get", "list", "create", "patch", "delete"), ("mine", "other")
    ):
        resource, _, subresource = target.partition("/")
        asked = {
            "verb": verb,
            "group": groups.get(resource, ""),
            "resource": resource,
            "subresource": subresource,
            "name": name,
            "namespace": "kube-node-lease" if resource == "leases" else "nodes",
        }
        assert (
            both("POST", f"{reviews}accessreviews", {"spec": {"resourceAttributes": asked}}, user="node")
            == 201
        )
    for user in ("admin", "node"):
        assert both("POST", f"{reviews}accessreviews", {}, user=user) == 422
        assert both("POST", f"{reviews}rulesreviews", {"spec": {"namespace": "a"}}, user=user) == 201
        assert both("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", {}, user=user) == 201


def test_malformed_and_oversized_bodies(both):
    for body in (b"", b"{", b"[]", b'{"kind":1}', b'{"metadata":[]}'):
        assert both("POST", CONFIG_MAPS, body) == 400
    assert both("POST", CONFIG_MAPS, {}, "text/plain") == 415
    assert both("POST", CONFIG_MAPS, b" " * 140_000) == 413


@pytest.mark.parametrize(
    ("head", "body", "status"),
    [
        ("not HTTP", "", 400),
        ("GET /api HTTP/1.1\r\nno colon", "", 400),
        (f"GET /{'a' * 3000} HTTP/1.1", "", 431),
        (f"GET /api HTTP/1.1\r\nLong: {'a' * 9000}", "", 431),
        ("GET /api/v1/pods?a=%ff HTTP/1.1", "", 400),
        (f"POST {CONFIG_MAPS} HTTP/1.1", '{"a":nope}', 400),
        (f"POST {CONFIG_MAPS} HTTP/1.1", '{"data":' * 40 + "1" + "}" * 40, 400),
        (f"POST {CONFIG_MAPS} HTTP/1.1", "[" * 50_000 + "]" * 50_000, 400),
        (
            f"POST {CONFIG_MAPS} HTTP/1.1",
            json.dumps({"metadata": {"name": "a"}, "data": {"k": "x" * 70_000}}),
            413,
        ),
    ],
    ids=lambda value: str(value)[:16],
)
def test_the_status_is_the_same_where_parsers_word_the_cause_differently(sides, head, body, status):
    found = [read(side.begin(f"{head}\r\nContent-Length: {len(body)}\r\n\r\n{body}"))[1] for side in sides]
    assert found[0]["code"] == status
    assert found[0] | {"message": ""} == found[1] | {"message": ""}


def test_stalled_bodies_time_out_while_others_are_served(sides):
    head = "POST /api/v1/namespaces/default/{} HTTP/1.1\r\nContent-Length: 70000\r\n\r\n{{"
    stalled = [side.begin(head.format(plural)) for side in sides for plural in ("configmaps", "pods")]
    board = sides[0]
    large = f"{CONFIG_MAPS}?dryRun=All", {"metadata": {"name": "a"}, "data": {"k": "x" * 40_000}}
    board.cluster.until("the budget for bodies is in use", lambda: board.ask("POST", *large)[0] == 503)
    assert board.ask("POST", large[0], {"metadata": {"name": "a"}})[0] == 201
    answers = [read(response) for response in stalled]
    assert answers[0][0] == 400
    assert answers[:2] == answers[2:]
    board.connection.close()
    assert board.ask("POST", *large)[0] == 201


def test_the_17th_watch_is_refused_until_another_ends(sides):
    board = sides[0]
    with ExitStack() as watches:
        for _ in range(16):
            last = watches.enter_context(board.begin(f"GET {CONFIG_MAPS}?watch=1 HTTP/1.1\r\n\r\n"))
            last.begin()
            assert last.status == 200
        status, refusal, _ = board.ask("GET", f"{CONFIG_MAPS}?watch=1")
        assert (status, refusal["message"]) == (
            429,
            "the limit of 16 watch and log streams is reached; try again in 1 s",
        )
        assert board.ask("GET", CONFIG_MAPS)[0] == 200
        last.close()
        board.cluster.until("a watch is free", lambda: board.ask("HEAD", f"{CONFIG_MAPS}?watch=1")[0] == 200)


def test_impersonation_is_refused_instead_of_ignored(sides):
    status, refusal, _ = read(sides[0].begin(f"GET {CONFIG_MAPS} HTTP/1.1\r\nimpersonate-user: a\r\n\r\n"))
    assert status == 403
    assert "impersonation" in refusal["message"]
