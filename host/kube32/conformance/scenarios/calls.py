"""k32_http_call to Services and to the API server."""

import asyncio
import struct

import orjson

from kube32.conformance import agent, containers, pods
from kube32.conformance.agent import MEMORY, Agent, Call, Errors, Out, Script, http_call
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session

_API = "http://kubernetes.default.svc"


@scenario("Service", on_node=True, pods=1)
async def arguments(s: Session) -> None:
    pod = await agent.start(s, "agent", grants=["SERVICE_CALL"])
    invalid = ("ftp://web/", "http:///", "http://web/ /", "http://[::1]/", "http://a@web/", "http://web/ä")
    ports = ("", "0", "65536", "000080", "80x")
    url, word = "http://absent/", Out(4, False)
    await pod.expect(
        "arguments",
        (http_call(f"{_API}/version", capacity=2), Errors.TOOBIG),
        (("k32_http_status",), 200),
        (http_call(url, "G-T"), Errors.INVAL),
        (("k32_http_status",), 0),
        *((http_call(one, capacity=0), Errors.INVAL) for one in invalid),
        *((http_call(f"http://web:{port}/", capacity=0), Errors.INVAL) for port in ports),
        *(
            (http_call(f"http://absent{rest}", capacity=0), Errors.NOENT)
            for rest in ("", ":65535", "?a", "#a")
        ),
        (("k32_http_status",), 0),
        (http_call(url, ""), Errors.FAULT),
        (http_call(url, "G" * 16), Errors.NOENT),
        (http_call(url, "G" * 17), Errors.FAULT),
        (http_call(url.ljust(512, "a")), Errors.NOENT),
        (http_call(url.ljust(513, "a")), Errors.FAULT),
        (("k32_http_call", "GET", url, 0, 2049, "", Out(4), word, 0), Errors.FAULT),
        (("k32_http_call", "GET", url, "", "", MEMORY - 1, 2, word, 0), Errors.FAULT),
        (("k32_http_call", "GET", url, "", "", Out(4), MEMORY - 3, 0), Errors.FAULT),
    )


async def _callee(s: Session, name: str, node: str) -> Agent:
    pod = await agent.start(s, name, grants=["SERVICE_CALL"], nodeName=node)
    await s.create("Service", name, spec={"selector": {"app": name}, "ports": [{"port": 80}]})
    return pod


async def _knows(s: Session, pod: Agent, url: str, result: int = 200) -> None:
    await s.until(f"{url} to give {result}", lambda: pod.ask(url), lambda reply: reply.result == result)


@scenario("Service", on_node=True, nodes=2, pods=3)
async def services(s: Session) -> None:
    """The callee gets the same request on the caller's node and on another."""
    pod = await _callee(s, "caller", s.nodes[0])
    callees = {"near": await _callee(s, "near", s.nodes[0]), "far": await _callee(s, "far", s.nodes[1])}
    await _knows(s, pod, "http://far/")
    await _knows(s, callees["far"], "http://caller/")
    headers = (
        "Cookie: \ta=1 \r\nX-Request-Id: 7\r\nX-Forwarded-For: forged\r\nAuthorization: x\r\nHost: x\r\n"
        "a b: c\r\n: x\r\nno colon\r\nContent-Type: \x01\x00\r\nContent-Length: 99\r\nX-Kube32-Call-Chain: a/b"
    )
    for name, callee in callees.items():
        reply = await pod.ask(f"http://{name}/a?b#c", "PUT", headers, b"body")
        lines = [line for line in reply.body.split(b"\n") if not line.startswith(b"X-Forwarded-For: ")]
        s.expect(f"request to {name}", lines, [b"PUT /a?b", b"Cookie: a=1", b"X-Request-Id: 7", b"", b"body"])
        s.expect(
            f"result from {name}", (reply.result, reply.status, b"forged" in reply.body), (200, 200, False)
        )
        s.expect(
            f"truncated body from {name}",
            await pod.ask(f"http://{name}?", capacity=6),
            (Errors.TOOBIG, 200, b"GET /?"),
        )
        exact = bytes(Script(("k32_resp_begin", 404, ""), ("k32_resp_write", "abc")))
        s.expect(
            f"body that just fits from {name}",
            await pod.ask(f"http://{name}", "POST", body=exact, capacity=3),
            (404, 404, b"abc"),
        )
        back = bytes(Script(http_call("http://caller/", capacity=0)).reporting())
        reply = await pod.ask(f"http://{name}/", "POST", body=back)
        s.expect(f"call from {name} back to its caller", struct.unpack_from("<q", reply.body), (Errors.LOOP,))
        slow = bytes(Script(("esp32_delay_ms", 1500)))
        s.expect(
            f"timeout of {name}",
            await pod.ask(f"http://{name}/", "POST", body=slow, timeout_ms=100),
            (Errors.TIMEOUT, 0, b""),
        )
        s.expect(f"call to {name} after a timeout", (await pod.ask(f"http://{name}/")).result, 200)
        await callee.run(("k32_log", "done"))

    address = (await s.get("Service", "far"))["spec"]["clusterIP"]
    space = s.namespace
    results = {
        **dict.fromkeys(
            ("far:80", f"far.{space}", f"far.{space}.svc", f"FAR.{space}.svc.cluster.local.", address), 200
        ),
        **dict.fromkeys(
            ("far:81", "far.default.svc", f"absent.{space}", f"a.far.{space}.svc", "10.96.255.255"),
            Errors.NOENT,
        ),
        **dict.fromkeys(("far/../../pods", "far/%2e%2e/a", "far/%ff"), Errors.INVAL),
        "caller": Errors.LOOP,
    }
    await pod.expect(
        "names",
        *((http_call(f"http://{name}", capacity=128), result) for name, result in results.items()),
        (http_call("https://far/"), Errors.NOTSUP),
    )
    s.expect("only the failed HTTPS call is logged", len(await containers.log(s, "caller")), 2)
    await s.delete("Pod", "near")
    await _knows(s, pod, "http://near/", Errors.NOENT)
    await pods.run_pod(s, "near", module="endless")
    await s.delete("Service", "far")
    await _knows(s, callees["far"], "http://far/", Errors.NOENT)
    s.expect("call to a pod without k32_handle", (await pod.ask("http://near/")).result, Errors.NOENT)


@scenario("Service", on_node=True, nodes=2, pods=3)
async def choice_of_pod(s: Session) -> None:
    """A pod on the same node is preferred. A call waits for a frozen pod, and says if it stayed frozen."""
    pod = await agent.start(s, "caller", grants=["SERVICE_CALL"])
    for name, node, status in (("near", s.nodes[0], 201), ("far", s.nodes[1], 202)):
        await (await _callee(s, name, node)).run(("store", agent.STATUS, status))
        await s.patch("Pod", name, metadata={"labels": {"role": "web"}})
    await s.create("Service", "web", spec={"selector": {"role": "web"}, "ports": [{"port": 80}]})
    await _knows(s, pod, "http://web/", 201)
    call: Call = http_call("http://web/", capacity=128)
    await pod.expect("with a pod on the same node", *[(call, 201)] * 4)
    for name, node, status in (("near", s.nodes[0], 201), ("far", s.nodes[1], 202)):
        await s.call("POST", pods.kubelet_path(s, "checkpoint", name, node) + "?leave=frozen")
        if name == "near":
            await pod.expect("with a frozen pod on the same node", *[(call, 202)] * 2)
            s.expect(
                "call to a pod that stays frozen",
                (await pod.ask("http://near/", timeout_ms=500)).result in (503, Errors.TIMEOUT),
            )
        calling = asyncio.ensure_future(pod.ask(f"http://{name}/"))
        s.cleanup.callback(calling.cancel)
        await asyncio.wait([calling], timeout=0.3)
        await s.call("POST", pods.kubelet_path(s, "thaw", name, node))
        s.expect(f"call that waited for {name}", (await calling).result, status)


@scenario(on_node=True, pods=2)
async def api_server(s: Session) -> None:
    """A pod acts as its ServiceAccount, or anonymously where no tokens are issued. It never has its node's rights."""
    pod = await agent.start(s, "agent", grants=["SERVICE_CALL"])
    nobody = await agent.start(s, "nobody", grants=["SERVICE_CALL"], automountServiceAccountToken=False)
    servers = (
        _API,
        "http://kubernetes.default",
        "https://kubernetes.default.svc.cluster.local:443",
        "http://10.96.0.1:443",
    )
    await pod.expect(
        "addresses",
        *((http_call(f"{server}/version"), 200) for server in servers),
        (http_call(f"{_API}:80/version"), Errors.CONNREFUSED),
        (http_call("http://kubernetes/version"), Errors.NOENT),
        (http_call(f"{_API}/version", headers="Authorization: Bearer wrong\r\n"), 401),
        (http_call(f"{_API}/version", headers="Host: x\r\nContent-Length: 9\r\nExpect: x\r\n"), 200),
    )
    has_tokens = "ServiceAccount/token" in s.side.served
    account = f"system:serviceaccount:{s.namespace}:default" if has_tokens else "system:anonymous"
    lease = f"/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/{s.nodes[0]}"
    for caller, user in ((pod, account), (nobody, "system:anonymous")):
        for path in (
            s.path("Secret"),
            s.path("Service"),
            f"/api/v1/pods?fieldSelector=spec.nodeName={s.nodes[0]}",
            lease,
        ):
            reply = await caller.ask(_API + path)
            s.expect(
                f"{caller.name} reads {path}",
                (reply.result, user in orjson.loads(reply.body)["message"]),
                (403, True),
            )
        own = await caller.ask(_API + s.path("Pod", caller.name))
        s.expect(f"{caller.name} reads itself", own.status, 403 if user == "system:anonymous" else 200)
    forged = f"Impersonate-User: system:node:{s.nodes[0]}\r\nImpersonate-Group: system:nodes\r\n"
    s.expect("impersonation of the node", (await pod.ask(_API + lease, headers=forged)).result, 403)
