"""What the kubelet's endpoints refuse. None of these requests changes the node."""

import hashlib

from kube32.conformance import containers, pods
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session
from kube32.contract import NAMES
from kube32.model.objects import annotation


def _path(s: Session, endpoint: str) -> str:
    return s.path("Node", s.nodes[0], f"proxy/{endpoint}")


@scenario(on_node=True, pods=2)
async def refusals(s: Session) -> None:
    limits, main = s.side.schedulable[0].limits, f"{s.namespace}/probe/main"
    await pods.run_pod(s, "probe")
    await pods.run_pod(s, "endless", module="endless")
    for step, code, method, endpoint, body in (
        ("another method", 405, "POST", "stats", None),
        ("too few segments", 404, "GET", f"blockers/{s.namespace}/probe", None),
        ("log of an unknown pod", 404, "GET", f"containerLogs/{s.namespace}/absent/main", None),
        ("footprint of an unknown container", 404, "GET", f"footprint/{main}-other", None),
        ("blockers of an unknown pod", 404, "GET", f"blockers/{s.namespace}/absent/main", None),
        ("blockers of an entry point", 200, "GET", f"blockers/{s.namespace}/endless/main", None),
        ("request for an unknown pod", 404, "GET", f"proxy/{s.namespace}/absent/", None),
        ("request for a pod without a handler", 503, "GET", f"proxy/{s.namespace}/endless", None),
        (
            "too large request",
            413,
            "POST",
            f"proxy/{s.namespace}/probe/",
            bytes(limits.pod_request_body_bytes + 1),
        ),
        (
            "log since a precise time",
            200,
            "GET",
            f"containerLogs/{main}?sinceTime=2200-01-01T00:00:00.5Z",
            None,
        ),
        ("hold without a uid", 400, "POST", f"checkpoint/{main}?leave=frozen&checkpoint=a", None),
        ("hold of a pod that keeps running", 400, "POST", f"checkpoint/{main}?checkpoint=a&uid=b", None),
        ("another method for saved outputs", 405, "POST", "savedOutputs", b""),
        ("another method for saved state", 405, "POST", "savedStates", b""),
        (
            "saved state of an unknown kind",
            400,
            "PUT",
            "savedStates",
            f"{s.namespace}/nodes/a - 1\n".encode(),
        ),
        (
            "saved state with a path as its name",
            400,
            "PUT",
            "savedStates",
            f"{s.namespace}/pods/../a - 1\n".encode(),
        ),
        (
            "too large saved state",
            400,
            "PUT",
            "savedStates",
            f"{s.namespace}/pods/a - 1\n".encode() + bytes(1025),
        ),
    ):
        await s.compare(step, code, method, _path(s, endpoint), body, OCTETS)
    for step, code, body in (
        ("without services", 400, b"{}"),
        ("that is too large", 413, b" " * (limits.routes_bytes + 1)),
    ):
        s.expect(f"route table {step}", (await s.send("PUT", _path(s, "routes"), body)).code, code)
    headers = {f"X-{number}": "1" for number in range(limits.pod_request_headers + 1)}
    response = await s.send("GET", s.path("Pod", "probe", "proxy/count"), None, headers)
    s.expect("HTTP status with too many headers", response.code, 431)
    s.expect("request count", (await pods.probe(s, "probe")).counter, 1)

    await pods.create_pod(s, "waiting", container={"image": f"{NAMES.image_prefix}{s.namespace}"})
    await containers.waiting(s, "waiting", "ImagePullBackOff")
    for code, method, endpoint in (
        (200, "GET", "blockers"),
        (200, "GET", "footprint"),
        (409, "POST", "checkpoint"),
        (400, "GET", "containerLogs"),
    ):
        await s.compare(
            f"{endpoint} of a waiting pod", code, method, pods.kubelet_path(s, endpoint, "waiting")
        )
    await s.compare("request for a waiting pod", 503, "GET", _path(s, f"proxy/{s.namespace}/waiting/"))
    for name in ("waiting", "endless"):
        response = await s.send("GET", _path(s, f"proxy/{s.namespace}/{name}/"))
        found = response.code, NAMES.header_not_delivered in response.headers
        s.expect(f"a request for pod {name} may be sent to another pod", found, (503, True))

    stats = (await s.call("GET", _path(s, "stats")))["pods"]
    running = {pod["name"]: len(pod["containers"]) for pod in stats if pod["namespace"] == s.namespace}
    s.expect("containers in /stats", running, {"endless": 1, "probe": 1})

    node = s.side.schedulable[0]
    if node.built_in_board:
        for step, code, method, endpoint, body in (
            ("invalid change number", 400, "GET", "hardware?after=x", None),
            ("unknown input", 404, "GET", "hardware/absent", None),
            ("too large input", 413, "POST", "hardware/keys", bytes(2049)),
        ):
            await s.compare(step, code, method, _path(s, endpoint), body, OCTETS)
    if annotation(node.obj, NAMES.ann_storage) == "false":
        s.expect("HTTP status of absent storage", (await s.send("GET", _path(s, "storage"))).code, 503)
    digest = hashlib.sha256(s.namespace.encode()).hexdigest()
    for query, code in (
        (f"ftp://a&digest={digest}", 400),
        ("a&digest=1", 400),
        (f"{s.namespace}&digest={digest}", 404),
    ):
        s.expect(f"preload of {query}", (await s.send("POST", _path(s, f"preload?image={query}"))).code, code)


@scenario(on_node=True)
async def invalid_firmware(s: Session) -> None:
    """An OTA update is refused before anything is written, or the node says that it has none."""
    node = s.side.schedulable[0]
    if not annotation(node.obj, NAMES.ann_firmware_kind):
        s.expect("HTTP status", (await s.send("PUT", _path(s, "firmware"), b"hello", OCTETS)).code, 404)
        return
    before = await s.call("GET", _path(s, "firmware"))
    s.expect(
        "the Node shows the running firmware",
        [before[key] for key in ("kind", "slot", "sha256")],
        [
            annotation(node.obj, name)
            for name in (NAMES.ann_firmware_kind, NAMES.ann_firmware_slot, NAMES.ann_firmware_sha256)
        ],
    )
    query = f"?sha256={hashlib.sha256(b'hello').hexdigest()}"
    for method, rest, body, code, message in (
        ("POST", query, b"hello", 405, "GET, PUT"),
        ("PUT", "", b"hello", 400, "64 hex digits"),
        ("PUT", query, b"", 400, "nonzero Content-Length"),
        ("PUT", query, b"hello", 400, "not a firmware image"),
    ):
        response = await s.send(method, _path(s, f"firmware{rest}"), body, OCTETS)
        s.expect(
            f"refusal with {message!r}: {response}", (response.code, message in str(response)), (code, True)
        )
    after = await s.call("GET", _path(s, "firmware"))
    s.expect("firmware afterwards", (after["sha256"], after["onTrial"]), (before["sha256"], False))
