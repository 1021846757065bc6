"""The API server's general behaviour: discovery, request lists, invalid HTTP, authentication and deletion."""

import asyncio
import gzip
from typing import Any

import orjson

from kube32.conformance.nodes import join_request
from kube32.conformance.raw import anonymous, raw_status
from kube32.conformance.request_lists import scenarios_of
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import JOIN_PATH, RESOURCES

_AGGREGATED = {"Accept": "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"}
_USERS = "/apis/kube32.io/v1/users"

SCENARIOS = [*scenarios_of("api", "requests.yaml"), *scenarios_of("api", "verbs.yaml")]


@scenario()
async def discovery(s: Session) -> None:
    await s.compare("version", 200, "GET", "/version", ignore=("platform",))
    await s.compare("core API versions", 200, "GET", "/api")
    built_in = {resource.group for resource in RESOURCES}
    for root in ("/api", "/apis"):
        response = await s.send("GET", root, headers=_AGGREGATED)
        cached = await s.send("GET", root, headers={**_AGGREGATED, "If-None-Match": response.headers["ETag"]})
        s.expect(f"HTTP status of {root} with a matching ETag", cached.code, 304)
        for group in response.body["items"]:
            name, version = group["metadata"].get("name", ""), group["versions"][0]
            if name in built_in:
                path = "/".join(filter(None, (root, name, version["version"])))
                for row in version["resources"]:
                    s.observe(f"aggregated {path} {row['resource']}", row)
                for row in (await s.call("GET", path))["resources"]:
                    s.observe(f"{path} {row['name']}", row)


@scenario()
async def openapi(s: Session) -> None:
    async def document(path: str) -> bytes:
        response = await s.send("GET", path, headers={"Accept-Encoding": "gzip"})
        return gzip.decompress(response.data) if "Content-Encoding" in response.headers else response.data

    index = orjson.loads(await document("/openapi/v3"))["paths"]
    for name in ("api/v1", "apis/apps/v1", "apis/kube32.io/v1"):
        s.observe(name, orjson.loads(await document(index[name]["serverRelativeURL"])))


@scenario()
async def optional_features(s: Session) -> None:
    path, yaml = s.path("Secret"), "application/yaml"
    requests: dict[str, tuple[str, str, Any, dict[str, str]]] = {
        "YAML request": ("POST", path, b"metadata:\n  name: a\n", {"Content-Type": yaml}),
        "YAML response": ("GET", path, None, {"Accept": yaml}),
        "impersonation": (
            "GET",
            path,
            None,
            {"Impersonate-User": "a", "Impersonate-Group": "system:masters"},
        ),
        "OpenAPI v2 as JSON": ("GET", "/openapi/v2", None, {"Accept": "application/json"}),
        "OpenAPI v3 uncompressed": ("GET", "/openapi/v3/apis/policy/v1", None, {}),
        "metrics": ("GET", "/metrics", None, {}),
    }
    for step, request in requests.items():
        s.observe(step, (await s.send(*request)).code)
    upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
    key = f"Sec-WebSocket-Key: {'A' * 22}==\r\n"
    s.observe("WebSocket watch", await raw_status(s, f"GET {path}?watch=1 HTTP/1.1", upgrade + key))


@scenario()
async def invalid_http(s: Session) -> None:
    limits, path = s.side.limits, s.path("ConfigMap")
    post = f"POST {path} HTTP/1.1"
    many = "".join(f"X-{number}: a\r\n" for number in range(limits.api_header_count + 1))
    for step, line, headers in (
        ("malformed request line", "nonsense", ""),
        ("header without a colon", post, "nonsense\r\n"),
        ("negative Content-Length", post, "Content-Length: -1\r\n"),
        ("Content-Length with chunked encoding", post, "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n"),
        ("long URL", f"GET /{'a' * limits.api_url_bytes} HTTP/1.1", ""),
        ("long header", post, f"X-Long: {'a' * limits.api_header_bytes}\r\n"),
        ("too many headers", post, many),
    ):
        code = await raw_status(s, line, headers)
        s.expect(f"{step}: status class", code // 100, 4)
        s.observe(step, code)
    await s.compare("large body", 413, "POST", path, b" " * (limits.api_body_bytes + 1))
    await s.compare("deep nesting", 400, "POST", path, b'{"data":' + b"[" * 5000 + b"]" * 5000 + b"}")
    await s.compare("afterwards", 200, "GET", "/readyz")


@scenario()
async def slow_request(s: Session) -> None:
    """A body that stalls does not hold up other clients."""
    proceed = asyncio.Event()

    async def chunks() -> Any:
        yield b'{"metadata":'
        await proceed.wait()
        yield b'{"name":"slow"}}'

    async def meanwhile() -> None:
        await s.create("ConfigMap", "fast")
        proceed.set()

    json = {"Content-Type": "application/json"}
    slow = s.side.client.raw(
        "POST", s.path("ConfigMap"), headers=json, body=chunks(), timeout_s=s.settings.timeout_s
    )
    response, _ = await asyncio.gather(slow, meanwhile())
    async with response:
        s.expect("HTTP status of a slow upload", response.status, 201)
        s.observe("created", orjson.loads(await response.read()))


@scenario()
async def authentication(s: Session) -> None:
    async with anonymous(s) as nobody:
        for code, path in ((200, "/healthz"), (403, "/api"), (403, s.path("Secret")), (403, "/nothing")):
            s.observe_response(f"anonymous {path}", code, await nobody.send("GET", path))
        for value in ("Bearer invalid", "Basic YTpi", "Bearer"):
            s.observe_response(value, 401, await nobody.send("GET", "/api", None, {"Authorization": value}))
        s.expect(
            "/cacerts returns a certificate", "BEGIN CERTIFICATE" in await nobody.call("GET", "/cacerts")
        )
    await s.compare(
        "join without a certificate request", 400, "POST", JOIN_PATH, join_request(nodeName=s.namespace)
    )
    await s.compare("join with an invalid name", 422, "POST", JOIN_PATH, join_request(nodeName="Not valid"))


@scenario("SelfSubjectReview", "SelfSubjectAccessReview", "SelfSubjectRulesReview")
async def read_only_user(s: Session) -> None:
    """Also: snapshots have the access rules of Secrets."""
    user = {"apiVersion": "kube32.io/v1", "kind": "User", "metadata": {"name": s.namespace}}
    s.undo_with("DELETE", f"{_USERS}/{s.namespace}")
    added = await s.compare("add", 201, "POST", _USERS, {**user, "spec": {"groups": ["kube32:view"]}})
    bearer = {"Authorization": f"Bearer {added['status']['token']}"}
    question = {"spec": {"resourceAttributes": {"verb": "delete", "resource": "pods"}}}
    async with anonymous(s) as viewer:
        for code, method, path, body in (
            (200, "GET", s.path("Pod"), None),
            (403, "POST", s.path("ConfigMap"), {"metadata": {"name": "a"}}),
            (403, "GET", s.path("Secret"), None),
            (403, "GET", s.path("Checkpoint", "a", "data"), None),
            (403, "GET", _USERS, None),
            (201, "POST", s.path("SelfSubjectReview"), {}),
            (201, "POST", s.path("SelfSubjectAccessReview"), question),
            (201, "POST", s.path("SelfSubjectRulesReview"), {"spec": {"namespace": s.namespace}}),
        ):
            s.observe_response(f"{method} {path}", code, await viewer.send(method, path, body, bearer))
        for verb, allowed in (("list", True), ("delete", False)):
            review = {"spec": {"resourceAttributes": {"verb": verb, "resource": "pods"}}}
            answer = await viewer.call("POST", s.path("SelfSubjectAccessReview"), review, bearer)
            s.expect(f"the read-only user may {verb} pods", answer["status"]["allowed"], allowed)
        await s.compare("remove", 200, "DELETE", f"{_USERS}/{s.namespace}")
        s.observe_response("revoked", 401, await viewer.send("GET", s.path("Pod"), None, bearer))


@scenario()
async def finalizers(s: Session) -> None:
    path, release = s.path("ConfigMap", "held"), {"metadata": {"finalizers": None}}
    s.undo_with("PATCH", path, release)
    await s.create("ConfigMap", "held", metadata={"finalizers": ["example.com/hold"]})
    await s.compare("delete", 200, "DELETE", path)
    await s.compare(
        "add a finalizer to a terminating object",
        422,
        "PATCH",
        path,
        {"metadata": {"finalizers": ["example.com/more"]}},
    )
    await s.compare("delete the namespace", 200, "DELETE", s.path("Namespace", s.namespace))
    await s.compare(
        "create in a terminating namespace", 403, "POST", s.path("Secret"), {"metadata": {"name": "late"}}
    )
    await s.compare("release", 200, "PATCH", path, release)
    await s.gone("Namespace", s.namespace)
