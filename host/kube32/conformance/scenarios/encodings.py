"""Request bodies beyond small JSON: protobuf, large objects, and modules that pods carry or name."""

import base64
from typing import Any

import orjson
import wasmtime

from kube32.conformance import pods, stand_ins
from kube32.conformance.raw import raw_status
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, STRATEGIC, Session, manifest
from kube32.conformance.tables import observe_table
from kube32.contract import NAMES
from kube32.formats import leb128
from kube32.model.objects import annotation

_PROTOBUF = {"Content-Type": "application/vnd.kubernetes.protobuf"}
_IN_2001 = 981_173_106


def _field(number: int, *content: bytes | str | int) -> bytes:
    """A number, or the concatenation of texts and fields."""
    if content and isinstance(content[0], int):
        return leb128.encode(number << 3) + leb128.encode(content[0])
    data = b"".join(part if isinstance(part, bytes) else str(part).encode() for part in content)
    return leb128.encode(number << 3 | 2) + leb128.encode(len(data)) + data


def _envelope(kind: str, *fields: bytes, version: str = "v1") -> bytes:
    return b"k8s\0" + _field(1, _field(1, version), _field(2, kind)) + _field(2, *fields)


@scenario()
async def protobuf(s: Session) -> None:
    """Go clients send it. The field numbers are those of Kubernetes."""
    f = _field
    named = f(1, f(1, "a"), f(8, f(1, _IN_2001)), f(17, f(1, "manager"), f(7, f(1, "{}"))))
    probes = f(11, f(1, f(2, f(2, f(1, 1), f(3, "http"))))) + f(10, f(1, f(3, f(1, f(2, 80)))))
    container = f(2, f(1, "a"), f(2, "a"), f(3, "run"), f(8, f(1, f(1, "cpu"), f(2, f(1, "500m")))), probes)
    groups = f(14, f(4, leb128.encode(1) + leb128.encode(300)), f(4, 7))
    unknown = f(999, 1) + leb128.encode(998 << 3 | 1) + bytes(8) + leb128.encode(997 << 3 | 5) + bytes(4)
    lease = "coordination.k8s.io/v1"
    for step, code, kind, body in (
        ("Pod", 201, "Pod", _envelope("Pod", named, f(2, container, groups, f(4, 0), f(6, ""), unknown))),
        ("bytes", 201, "Secret", _envelope("Secret", named, f(2, f(1, "a"), f(2, b"\0\xff")), f(5, 1))),
        (
            "times",
            201,
            "Lease",
            _envelope("Lease", named, f(2, f(3), f(4, f(1, _IN_2001), f(2, 7000))), version=lease),
        ),
        (
            "time out of range",
            400,
            "Lease",
            _envelope("Lease", named, f(2, f(4, f(1, 2**40))), version=lease),
        ),
        ("no magic number", 400, "Secret", b"k9s\0"),
        ("no kind", 400, "Secret", _envelope("")),
        ("a kind without protobuf", 415, "Module", _envelope("Module")),
        ("compressed", 400, "Secret", _envelope("Secret", named) + f(3, "gzip")),
        ("truncated number", 400, "Secret", _envelope("Secret", b"\x28\x80")),
        ("long number", 400, "Secret", _envelope("Secret", b"\x28" + b"\x80" * 10 + b"\1")),
        ("unknown wire type", 400, "Secret", _envelope("Secret", b"\x2b")),
        ("number for a text", 400, "Secret", _envelope("Secret", named, f(3, 1))),
        ("text for a number", 400, "Secret", _envelope("Secret", named, f(5, "a"))),
        ("invalid UTF-8", 400, "Secret", _envelope("Secret", named, f(3, b"\xff"))),
    ):
        await s.compare(step, code, "POST", f"{s.path(kind)}?dryRun=All", body, _PROTOBUF)


@scenario()
async def large_objects(s: Session) -> None:
    """Edits of a map with many keys, a list that takes several writes, and more errors than a board reports."""
    data = {f"key-{number}": f"{number}" * 30 for number in range(100)}
    await s.create("ConfigMap", "many", data=data)
    changes = {
        **dict.fromkeys(list(data)[::3]),
        **{f"new-{number}": "a" for number in range(100)},
        "key-1": "b",
    }
    expected = {key: value for key, value in (data | changes).items() if value}
    for headers in (None, STRATEGIC):
        patched = await s.call(
            "PATCH", f"{s.path('ConfigMap', 'many')}?dryRun=All", {"data": changes}, headers
        )
        s.expect("the patched keys", patched["data"], expected)
    await s.create("ConfigMap", "same", data=data)
    listed = await s.items("ConfigMap", "?fieldSelector=metadata.name!=kube-root-ca.crt")
    s.expect("the listed data", [one["data"] for one in listed], [data, data])
    refused = await s.send(
        "POST", s.path("ConfigMap"), manifest("ConfigMap", "a", metadata={"finalizers": ["?"] * 300})
    )
    causes = refused.body["details"]["causes"]
    omitted = causes[-1]["message"].removesuffix(" more not shown")
    s.expect(
        "number of errors",
        (refused.code, len(causes) - 1 + (int(omitted) if omitted.isdigit() else 1)),
        (422, 300),
    )
    for step, body in (
        ("invalid UTF-8", b'{"a":"\xff"}'),
        ("a control character", b'{"a":"\x01"}'),
        ("a bad number", b'{"a":01}'),
    ):
        s.expect(f"HTTP status after {step}", (await s.send("POST", s.path("ConfigMap"), body)).code, 400)


@scenario("Job", "Deployment")
async def module_digests(s: Session) -> None:
    """A pod gets the digest that its image has at its creation, or that its workload has recorded."""
    name, image = s.namespace, f"{NAMES.image_prefix}{s.namespace}"

    async def upload(module: str) -> str:
        uploaded = await s.call("PUT", s.path("Module", name, "data"), pods.module_bytes(module), OCTETS)
        return str(uploaded["status"]["sha256"])

    await s.create("Module", name)
    await s.compare("download before the upload", 404, "GET", s.path("Module", name, "data"))
    await s.compare("upload with another media type", 415, "PUT", s.path("Module", name, "data"), {})
    put = f"PUT {s.path('Module', name, 'data')} HTTP/1.1"
    found = [
        await raw_status(s, put, head)
        for head in ("Transfer-Encoding: chunked\r\n", "Content-Length: 99999999\r\n")
    ]
    s.expect("uploads without a length, and with too large a one", found, [411, 413])
    first = await upload("job")
    await observe_table(s, "Module", name)
    job = stand_ins.template("job", {"image": image}, restartPolicy="Never")
    await s.create("Job", "job", spec={"suspend": True, "template": job})
    await stand_ins.create_pod(
        s, "pod", container={"image": image}, initContainers=[{"name": "init", "image": f"{name}:v1"}]
    )
    second = await upload("failing")
    await s.patch("Job", "job", spec={"suspend": False})
    (owned,) = await stand_ins.active_pods(s, "job", 1)
    s.expect("digest of the Job's pod", annotation(owned, NAMES.ann_wasm_sha256), first)
    await s.compare(
        "the earlier module is kept", 200, "GET", f"{s.path('Module', name, 'data')}?digest={first}"
    )

    path = f"{s.path('Pod', 'pod')}?dryRun=All"
    for form, digest in (
        (f"example.invalid/{name.upper()}:v2", second),
        (f"{NAMES.image_prefix}embedded/{name}:v1", second),
        (f"other@sha256:{'0' * 64}", "0" * 64),
        (f"{NAMES.image_stored}{name}", None),
        (f"https://example.invalid/{name}", None),
    ):
        pod = await s.compare(
            form, 200, "PATCH", path, {"spec": {"containers": [{"name": "main", "image": form}]}}, STRATEGIC
        )
        digests = [
            annotation(pod, key) for key in (NAMES.ann_wasm_sha256, f"{NAMES.container_sha256_prefix}init")
        ]
        s.expect(f"digests after changing the image to {form}", digests, [digest, first])
    await s.compare(
        "change a digest", 422, "PATCH", path, {"metadata": {"annotations": {NAMES.ann_wasm_sha256: second}}}
    )
    await s.compare("remove the digests", 200, "PATCH", path, {"metadata": {"annotations": None}})


@scenario()
async def carried_modules(s: Session) -> None:
    """A module in a pod's annotation must be valid base64, and have the pod ABI's signatures."""

    def carrying(key: str, value: str, image: str = stand_ins.IMAGE) -> Any:
        pod = stand_ins.template("a", {"image": image})
        return manifest("Pod", "a", metadata={"annotations": {key: value}}, spec=pod["spec"])

    module = bytes(wasmtime.wat2wasm('(module (memory (export "memory") 1) (func (export "k32_tick")))'))
    unfit = carrying(NAMES.ann_wasm_base64, base64.b64encode(module).decode(), f"{NAMES.image_inline}a")
    refusal = await s.compare("another signature", 422, "POST", s.path("Pod"), unfit)
    s.expect("the refusal says to rebuild", "rebuild the module" in refusal["message"])

    inline = base64.b64encode(pods.module_bytes("job") + b"\0\x80\x40" + bytes(8192)).decode()
    for step, value in (("data after the padding", f"QQ=={inline}"), ("padding in a group", f"Q=QQ{inline}")):
        body = orjson.dumps(carrying(NAMES.ann_wasm_base64, value, f"{NAMES.image_inline}a"))
        await s.compare(step, 422, "POST", f"{s.path('Pod')}?dryRun=All", body, ignore=("message",))
    # The two parts are a valid module together, and the spaces put them into different reads of the body.
    parts = [base64.b64encode(part).decode() for part in (b"\0", pods.module_bytes("job")[1:])]
    split = carrying(NAMES.ann_wasm_base64, (" " * 8192).join(parts), f"{NAMES.image_inline}a")
    await s.compare(
        "data long after the padding", 422, "POST", f"{s.path('Pod')}?dryRun=All", split, ignore=("message",)
    )
    job, other = (base64.b64encode(pods.module_bytes(one)).decode() for one in ("job", "failing"))
    first = carrying(NAMES.ann_wasm_base64, job, f"{NAMES.image_inline}a")
    await s.call("POST", s.path("Pod"), {**first, "metadata": {**first["metadata"], "name": "inline"}})
    for step, code, value in (("another inline module", 200, other), ("no module", 422, "")):
        change = {"metadata": {"annotations": {NAMES.ann_wasm_base64: value}}}
        await s.compare(step, code, "PATCH", s.path("Pod", "inline"), change)
    huge = f"Content-Type: application/json\r\nContent-Length: {100 * s.side.limits.module_bytes}\r\n"
    s.expect(
        "a pod that is too large for any module",
        await raw_status(s, f"POST {s.path('Pod')} HTTP/1.1", huge),
        413,
    )
    large = carrying("a", "b" * s.side.limits.api_body_bytes)
    await s.compare("a large pod without a module", 413, "POST", f"{s.path('Pod')}?dryRun=All", large)


@scenario()
async def request_targets(s: Session) -> None:
    """Forms of a URL that an HTTP library would correct."""
    space = f"/api/v1/namespaces/{s.namespace}"
    for code, target in (
        (200, f"https://any{space}/configmaps"),
        (200, f"http://any{space}/configmaps"),
        (400, "api"),
        (400, f"{space}/configmaps/%FF"),
        (404, "/api/v1/namespaces//configmaps"),
        (404, f"{space}//a"),
        (404, f"{space}/configmaps//a"),
    ):
        step = f"HTTP status of {target.replace(s.namespace, 'NAMESPACE')}"
        s.expect(step, await raw_status(s, f"GET {target} HTTP/1.1", ""), code)
    stale = await raw_status(s, "GET /openapi/v3/api/v1?hash=old HTTP/1.1", "Accept-Encoding: gzip\r\n")
    s.expect("HTTP status of an OpenAPI document with an earlier hash", stale, 301)
    await stand_ins.create_pod(s, "pod")
    refusal = 400 if s.side.should_serve("Pod/portforward") else 405
    await s.compare("port forwarding", refusal, "POST", s.path("Pod", "pod", "portforward"))


@scenario()
async def json_limits(s: Session) -> None:
    """A body is bounded by more than its size, and so is what a JSON patch makes of an object."""
    limits, patch = s.side.limits, {"Content-Type": "application/json-patch+json"}
    await s.create("ConfigMap", "a", data={"a": "a" * 2048})
    path = f"{s.path('ConfigMap', 'a')}?dryRun=All&fieldManager=a"
    copies = [{"op": "copy", "from": "/data/a", "path": "/data/b"}] * (limits.api_body_bytes // 2048 + 1)
    await s.compare("too many copies", 400, "PATCH", path, copies, patch)
    nested = [
        {"op": "add", "path": "/a" * (depth + 1), "value": {}} for depth in range(limits.api_json_depth + 1)
    ]
    for step, body, headers in (
        ("many values", {"a": [0] * limits.api_json_values}, None),
        ("long key", {"a" * 4097: 0}, None),
        ("nested by a patch", nested, patch),
    ):
        code = (await s.send("PATCH", path, body, headers)).code
        s.observe(f"parser limit: {step}", code)
        s.expect(f"HTTP status: {step}", code, 400 if s.side.nodes[0].is_firmware else 200)
    stored = await s.create("ConfigMap", "growing")
    for letter in "abcdefgh":  # each patch is within the limit, but the object outgrows it
        data = {f"{letter}{n}": "" for n in range(limits.api_json_values // 8)}
        if (grown := await s.send("PATCH", s.path("ConfigMap", "growing"), {"data": data})).code == 200:
            stored = grown.body
    s.observe("parser limit: many values by patches", grown.code)
    s.expect("HTTP status: many values by patches", grown.code, 413 if s.side.nodes[0].is_firmware else 200)
    s.expect("a refused patch changes nothing", await s.get("ConfigMap", "growing") == stored)
    if s.side.nodes[0].is_firmware:  # it reads no YAML, and says so
        apply = {"Content-Type": "application/apply-patch+yaml"}
        found = [(await s.send("PATCH", path, body, apply)).code for body in (b"kind: ConfigMap", b'{"a":')]
        s.expect("HTTP status of an apply with YAML and with invalid JSON", found, [415, 400])
    exact = f"{s.path('ConfigMap')}?resourceVersion=1&resourceVersionMatch=Exact"
    s.expect("HTTP status of a list at an earlier version", (await s.send("GET", exact)).code, 410)


@scenario("Service")
async def taken_node_port(s: Session) -> None:
    spec: dict[str, Any] = {"type": "NodePort", "ports": [{"port": 80}]}
    first = await s.create("Service", "a", spec=spec)
    second = manifest("Service", "b", spec={**spec, "ports": first["spec"]["ports"]})
    refused = await s.send("POST", s.path("Service"), second)
    s.expect("the refusal", (refused.code, "already allocated" in str(refused.body)), (422, True))
