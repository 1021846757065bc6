"""The limits and the failures of a board without PSRAM, on a temporary worker that the scenario may exhaust."""

import asyncio
from contextlib import AsyncExitStack

from kube32.conformance import agent, containers, pods, workers
from kube32.conformance.agent import Errors, Out, Pointer
from kube32.conformance.listeners import Listener
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Response, Session
from kube32.contract import NAMES, limits_for
from kube32.model.objects import Obj, condition, is_true

_LIMITS = limits_for("board")
_LEASES = f"/apis/coordination.k8s.io/v1/namespaces/{NAMES.lease_namespace}/leases"


@scenario(disruptive=True, may_skip=True)
async def limits(s: Session) -> None:
    worker = await workers.join(
        s, "--ephemeral", "--pod-port", "0", "--label", "example.com/size=small", profile="board"
    )
    here: Obj = {"nodeName": worker.name}
    s.expect("label", (await s.get("Node", worker.name))["metadata"]["labels"]["example.com/size"], "small")
    await s.call("DELETE", f"{_LEASES}/{worker.name}")

    large = pods.module_bytes("job") + b"\0\x80\x80\x10" + bytes(_LIMITS.module_bytes)  # a custom section
    await s.create("Module", s.namespace)
    await s.call("PUT", s.path("Module", s.namespace, "data"), large, OCTETS)
    await pods.create_pod(s, "large", container={"image": s.namespace}, **here)
    await containers.waiting(s, "large", "CreateContainerConfigError", f"the limit is {_LIMITS.module_bytes}")
    await s.delete("Pod", "large")

    await pods.run_pod(s, "first", memory="64Ki", **here)
    await pods.create_pod(s, "second", memory="64Ki", **here)
    await containers.waiting(s, "second", "OutOfmemory", "cannot allocate")
    await s.delete("Pod", "first")
    await s.patch("Pod", "second", metadata={"annotations": {"changed": "true"}})
    await pods.ready(s, "second")
    await s.delete("Pod", "second")

    pod = await agent.start(s, "agent", grants=["IPC", "LED"], **here)
    await pod.expect(
        "a device that the node lacks",
        (("k32_led_set", 0, 0), Errors.NODEV),
        (("k32_need", "led"), Errors.NODEV),
    )
    await _queue_fills(s, pod, worker)
    async with AsyncExitStack() as followers:
        path, codes = f"{s.path('Pod', 'agent', 'log')}?follow=true", []
        for _ in range(_LIMITS.node_followed_logs + 1):
            stream = await s.side.client.raw("GET", path, timeout_s=s.settings.timeout_s)
            codes.append((await followers.enter_async_context(stream)).status)
        s.expect("followed logs", codes, [200] * _LIMITS.node_followed_logs + [503])

    states = s.path("Node", worker.name, "proxy/savedStates")
    for number in range(_LIMITS.node_saved_states):
        await s.call("PUT", states, f"{s.namespace}/pods/p{number} - 1\nvalue".encode(), OCTETS)
    await s.compare(
        "one saved state too many", 507, "PUT", states, f"{s.namespace}/pods/a - 1\n".encode(), OCTETS
    )
    await s.compare(
        "replacing a saved state", 200, "PUT", states, f"{s.namespace}/pods/p0 - 2\n".encode(), OCTETS
    )
    await pod.expect("saving on a full node", (("k32_state_save", "value"), Errors.NOSPC))

    if worker.is_firmware:  # its logs share one budget, and the longest gives way
        lines = [("k32_log", f"{number:01000}") for number in range(3)]
        for name in ("agent", "b", "c"):
            await (pod if name == "agent" else await agent.start(s, name, **here)).run(*lines)
        kept = [len("".join(await containers.log(s, name))) // 1000 for name in ("agent", "b", "c")]
        s.expect("long lines in three logs", (sum(kept), min(kept)), (_LIMITS.node_log_bytes // 1032, 2))
    await s.until(
        "a new Lease", lambda: s.send("GET", f"{_LEASES}/{worker.name}"), lambda got: got.code == 200
    )


async def _queue_fills(s: Session, pod: agent.Agent, worker: workers.Worker) -> None:
    """A request beyond the queue is refused, and one whose client has left never runs."""
    port, named = (
        Listener(s, "127.0.0.1", worker.facts["podPort"]),
        f"{NAMES.header_pod}: {s.namespace}/agent\r\n",
    )
    wait = (
        ("kube32_channel_open", Pointer(b"go\0"), 0),
        ("k32_log", "waits"),
        ("kube32_channel_recv", 1, Out(1), 600_000),
    )
    blocked = asyncio.ensure_future(pod.run(*wait))
    s.cleanup.callback(blocked.cancel)
    await containers.logged(s, "agent", "waits")
    # The pod port has fewer connections than the queue needs.
    requests: list[asyncio.Future[Response]] = [
        asyncio.ensure_future(pod.get(f"/log-api{n}")) for n in range(2)
    ]
    for number in range(_LIMITS.pod_request_queue - 1):
        requests.append(asyncio.ensure_future(port.ask(f"/log-port{number}", headers=named)))
    for request in requests:
        s.cleanup.callback(request.cancel)
    done, queued = await asyncio.wait(
        requests, timeout=s.settings.timeout_s, return_when=asyncio.FIRST_COMPLETED
    )
    s.expect("refusals", [(one.result().code, "is busy" in str(one.result())) for one in done], [(503, True)])
    abandoned = next(one for one in reversed(requests) if one in queued)
    abandoned.cancel()
    await port.ask("/healthz")  # by now the node has seen the reset
    await s.call("POST", s.path("Node", worker.name, f"proxy/events/{s.namespace}/go"), b"x", OCTETS)
    codes = [(await one).code for one in queued - {abandoned}]
    await pod.get()
    served = [line for line in await containers.log(s, "agent") if "/log-" in line]
    s.expect("responses and delivered requests", (codes, len(served)), ([200] * len(codes), len(codes)))


@scenario(disruptive=True, may_skip=True)
async def damaged_files(s: Session) -> None:
    """A node whose stored files are damaged starts, says what it has lost, and fetches the rest again."""
    worker = await workers.join(s, "--ingress", "127.0.0.1:0", "--hardware", "devkit", profile="board")
    await pods.run_pod(s, "probe", {NAMES.ann_migration: "Never"}, nodeName=worker.name)
    await pods.probe(s, "probe")
    foreign = {"type": "example.com/Healthy", "status": "True"}
    await s.call(
        "PATCH",
        s.path("Node", worker.name, "status"),
        {"status": {"conditions": [foreign]}},
        {"Content-Type": "application/strategic-merge-patch+json"},
    )
    await worker.shut_down()
    for pattern in ("*.k32s", "routes.json", "*.wasm"):
        for file in worker.process.folder.rglob(pattern):
            content = file.read_bytes()
            file.write_bytes(content[:-40] + bytes(40))
    # It returns as another board, which has neither hardware nor an Ingress listener.
    worker.options = worker.options[: worker.options.index("--ingress")]
    await worker.start()
    await containers.until(
        s,
        "probe",
        "to report a problem",
        lambda status: status["restartCount"] or status["state"]["waiting"]["message"],
    )
    await s.patch("Pod", "probe", metadata={"annotations": {"changed": "true"}})
    await containers.event(s, "probe", "StateLost", "restarted without state")
    s.expect("request count", await workers.count(s, "probe"), 1)
    node = await s.get("Node", worker.name)
    marks = (NAMES.ann_ingress, NAMES.ann_hardware, NAMES.label_board, "esp32.io/gpio")
    shown = {**node["metadata"]["annotations"], **node["metadata"]["labels"], **node["status"]["capacity"]}
    s.expect("marks of the former board", [mark for mark in marks if mark in shown], [])
    s.expect(f"conditions {condition(node, foreign['type'])}", is_true(node, foreign["type"]))
    await s.compare(
        "hardware of a node without any", 404, "GET", s.path("Node", worker.name, "proxy/hardware")
    )
