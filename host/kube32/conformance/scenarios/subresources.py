"""Module data, inline modules, logs, proxies, evictions, scale and metrics."""

import base64
import hashlib

import orjson

from kube32.conformance import pods, timestamps
from kube32.conformance.normalize import without
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, STRATEGIC, TABLE, Session, manifest
from kube32.contract import NAMES
from kube32.formats.quantity import parse as parse_quantity
from kube32.model.objects import is_deleting, node_of

_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
_PREAMBLE = b"\0asm\1\0\0\0"


@scenario()
async def module_data(s: Session) -> None:
    wasm, path = pods.module_bytes("probe"), s.path("Module", s.namespace, "data")
    digest = hashlib.sha256(wasm).hexdigest()
    await s.compare("upload to a nonexistent Module", 404, "PUT", path, wasm, OCTETS)
    await s.create("Module", s.namespace)
    for step, data in {
        "empty": b"",
        "component": b"\0asm\r\0\1\0",
        "module without a memory": _PREAMBLE,
        "module without exports": _PREAMBLE + b"\5\3\1\0\1",
    }.items():
        await s.compare(step, 422, "PUT", path, data, OCTETS)
    await s.compare("upload", 200, "PUT", path, wasm, OCTETS)
    await s.compare("download by digest", 200, "GET", f"{path}?digest={digest}")
    await s.compare("cached", 304, "GET", path, headers={"If-None-Match": f'"{digest}"'})
    await s.compare("unknown digest", 404, "GET", f"{path}?digest={'0' * 64}")
    await s.compare("malformed digest", 400, "GET", f"{path}?digest=../x")


@scenario()
async def inline_modules(s: Session) -> None:
    short = pods.module_bytes("job")
    long = short + b"\0\x80\x40" + bytes(8192)  # with a custom section; it is streamed
    container = {"name": "main", "image": f"{NAMES.image_inline}job"}
    for step, code, written in (
        ("short module", 201, base64.b64encode(short).decode()),
        ("long module", 201, base64.b64encode(long).decode()),
        ("long module with line breaks", 201, base64.encodebytes(long).decode()),
        ("truncated short module", 422, base64.b64encode(short).decode()[:-3]),
        ("truncated long module", 422, base64.b64encode(long).decode()[:-3]),
        ("long module with an invalid base64 character", 422, base64.b64encode(long).decode()[:8000] + "!"),
        ("invalid module", 422, "A" * 8000),
        ("unknown digest", 422, f"sha256:{'0' * 64}"),
    ):
        annotations = {NAMES.ann_wasm_base64: written}
        pod = manifest(
            "Pod", "inline", metadata={"annotations": annotations}, spec={"containers": [container]}
        )
        annotations[_LAST_APPLIED] = orjson.dumps(pod).decode()
        await s.compare(step, code, "POST", s.path("Pod") + "?dryRun=All", pod)


@scenario(on_node=True)
async def logs(s: Session) -> None:
    await pods.run_pod(s, "probe")
    path = s.path("Pod", "probe", "log")
    for query in ("", "container=main", "tailLines=0", "limitBytes=3", "follow=true&limitBytes=4"):
        await s.compare(query, 200, "GET", f"{path}?{query}")
    for query in (
        "container=other",
        "previous=true",
        "follow=perhaps",
        "tailLines=-1",
        "limitBytes=0",
        "sinceSeconds=99999999999999999999",
        "sinceTime=noon",
        "sinceTime=2001-01-01T00:00:00Z&sinceSeconds=1",
    ):
        await s.compare(query, 400, "GET", f"{path}?{query}")
    await pods.probe(s, "probe", "log")
    await s.until("a second log line", lambda: s.call("GET", path), lambda text: text.count("\n") == 2)
    for query, expected in {
        "": "started\nrequest\n",
        "tailLines=1": "request\n",
        "limitBytes=10": "started\nre",
        "sinceSeconds=100000": "started\nrequest\n",
        "sinceTime=2200-01-01T00:00:00Z": "",
    }.items():
        s.expect(f"two-line log read with ?{query}", await s.call("GET", f"{path}?{query}"), expected)
    await pods.create_pod(s, "unscheduled", nodeName=None, schedulerName="example")
    await s.compare("unscheduled", 400, "GET", s.path("Pod", "unscheduled", "log"))
    await s.compare("missing", 404, "GET", s.path("Pod", "missing", "log"))


@scenario("Service")
async def proxies(s: Session) -> None:
    await pods.run_pod(s, "probe")
    await pods.create_pod(s, "unscheduled", nodeName=None, schedulerName="example")
    await s.create(
        "Service", "web", spec={"selector": {"app": "probe"}, "ports": [{"name": "http", "port": 80}]}
    )
    routes = (("Pod", "probe:80"), ("Pod", "http:probe:http"), ("Service", "web"), ("Service", "http:web:80"))
    for count, (kind, name) in enumerate(routes, 1):
        s.expect(name, (await pods.probe(s, name, kind=kind)).counter, count)
    for kind, codes in {
        "Pod": {"probe:0": 400, "probe:a_b": 400, "ftp:probe:1": 400, "missing": 404, "unscheduled": 503},
        "Service": {"https:web:80": 400, "a:b:c:d": 400, "missing": 404, "web:81": 503, "web:other": 503},
        "Node": {"missing": 404},
    }.items():
        for name, code in codes.items():
            await s.compare(f"{kind} {name}", code, "GET", s.path(kind, name, "proxy/"))
    body = bytes(s.side.limits.pod_request_body_bytes + 1)
    await s.compare("large body", 413, "POST", s.path("Pod", "probe", "proxy/"), body, OCTETS)
    for subresource in ("exec", "attach"):
        await s.compare(subresource, 405, "POST", s.path("Pod", "probe", subresource))


@scenario("Service")
async def proxied_requests(s: Session) -> None:
    """The pod receives the method, path, query and body that the client sent."""
    await pods.run_pod(s, "echo", module="echo", memory="64Ki")
    await s.create("Service", "echo", spec={"selector": {"app": "echo"}, "ports": [{"port": 80}]})
    for kind in ("Pod", "Service"):
        for method, body in (("GET", b""), ("POST", bytes(range(256))), ("PUT", b"a"), ("DELETE", b"")):
            path = s.path(kind, "echo", "proxy/a/b?c=d%20e&f")
            echoed = (await s.send(method, path, body or None, OCTETS)).data
            head = f"method: {method}\npath: /a/b\nquery: c=d%20e&f\n".encode()
            s.expect(
                f"{method} to the {kind}", (echoed[: len(head)], echoed.partition(b"\n\n")[2]), (head, body)
            )


@scenario(on_node=True)
async def pod_dry_runs(s: Session) -> None:
    """Deletions, evictions and bindings."""
    await pods.run_pod(s, "probe", {NAMES.ann_migration: "Never"})
    path = s.path("Pod", "probe")
    for query, options, seconds in (
        ("", {}, 1),
        ("&gracePeriodSeconds=7", None, 7),
        ("", {"gracePeriodSeconds": 8}, 8),
    ):
        deleted = await s.call("DELETE", f"{path}?dryRun=All{query}", options)
        s.expect("deletionGracePeriodSeconds", deleted["metadata"].get("deletionGracePeriodSeconds"), seconds)
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "probe"}}
    await s.compare("evict", 201, "POST", f"{path}/eviction?dryRun=All", eviction)
    await s.compare(
        "evict", 201, "POST", f"{path}/eviction", {**eviction, "deleteOptions": {"dryRun": ["All"]}}
    )
    s.expect("whether dry runs made the pod terminate", is_deleting(await s.get("Pod", "probe")), False)
    await pods.create_pod(s, "unbound", nodeName=None, schedulerName="example")
    binding = {"metadata": {"name": "unbound"}, "target": {"kind": "Node", "name": s.nodes[0]}}
    await s.compare("bind", 201, "POST", s.path("Pod", "unbound", "binding?dryRun=All"), binding)
    s.expect("node", node_of(await s.get("Pod", "unbound")), "")


@scenario("Deployment")
async def scale(s: Session) -> None:
    await pods.run_deployment(s, "web", 0)
    path = s.path("Deployment", "web", "scale")
    found = await s.compare("get", 200, "GET", path)
    table = await s.call("GET", path, headers=TABLE)
    s.observe("table", [table["columnDefinitions"], table["rows"][0]["cells"][:-1]])
    path += "?dryRun=All"
    two = {"spec": {"replicas": 2}}
    await s.compare("put", 200, "PUT", path, {**without(found, "resourceVersion"), **two})
    await s.compare("strategic", 200, "PATCH", path, two, STRATEGIC)
    await s.compare(
        "PATCH with a stale resource version",
        409,
        "PATCH",
        path,
        {"metadata": {"resourceVersion": "1"}, **two},
    )
    stale = {**found, "metadata": {**found["metadata"], "resourceVersion": "1"}}
    await s.compare("PUT with a stale resource version", 409, "PUT", path, stale)
    await s.compare("negative replicas", 422, "PATCH", path, {"spec": {"replicas": -1}})
    await s.compare("non-numeric replicas", 400, "PATCH", path, {"spec": {"replicas": "two"}})
    await s.compare("unknown field", 200, "PATCH", path, {"spec": {"copies": 2}})
    await s.compare("unknown patch type", 415, "PATCH", path, two, OCTETS)
    s.expect("replicas after dry runs", (await s.get("Deployment", "web"))["spec"]["replicas"], 0)


@scenario("PodMetrics", on_node=True)
async def metrics(s: Session) -> None:
    await pods.run_pod(s, "probe")
    (row,) = await s.until("the pod's metrics", lambda: s.items("PodMetrics", "?labelSelector=app=probe"))
    s.observe("pod", without(row, "usage", "window"))
    s.expect(
        "metrics for a selector that matches no pod",
        await s.items("PodMetrics", "?labelSelector=app=other"),
        [],
    )
    node, offered = await s.get("NodeMetrics", s.nodes[0]), s.side.schedulable[0].obj["status"]["allocatable"]
    # The probe has 4 KiB and is nearly idle. A node's CPU time may include a control plane's.
    for sample, usage, most_bytes, most_cores in (
        (row, row["containers"][0]["usage"], 4096, 1),
        (node, node["usage"], parse_quantity(offered["memory"]), parse_quantity(offered["cpu"]) + 8),
    ):
        what = f"{sample['kind']} {usage}"
        units = {name: text.lstrip("0123456789") for name, text in usage.items()}
        s.expect(f"{what}: units", units, {"cpu": "n", "memory": "Ki"})
        s.expect(
            f"{what}: memory is 4096 to {most_bytes} bytes",
            4096 <= parse_quantity(usage["memory"]) <= most_bytes,
        )
        s.expect(f"{what}: at most {most_cores} cores", parse_quantity(usage["cpu"]) <= most_cores)
        s.expect(
            f"{what}: window {sample['window']} is positive", float(sample["window"].removesuffix("s")) > 0
        )
        if stamp := sample.get("timestamp"):  # a board may have no clock
            s.expect(f"{what}: {stamp} is recent", timestamps.is_since(stamp, s.started_s))
    await s.compare("missing", 404, "GET", s.path("PodMetrics", "missing"))
