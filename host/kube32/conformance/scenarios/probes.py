"""Startup, liveness and readiness probes, and lifecycle hooks.

The agent answers a probe by the digits in its path and logs it, so the log shows exactly which probes ran.
"""

import time
from functools import partial
from typing import Any

from kube32.conformance import agent, containers, pods
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.model.objects import Obj, condition, is_true

_KILLED = "[kube32] exit code 137: terminated because its liveness or startup probe failed"


def _get(path: str, **fields: Any) -> Obj:
    return {"httpGet": {"path": path, "port": 80, **fields}}


def _probe(action: Obj, **fields: Any) -> Obj:
    return {**action, "periodSeconds": 1, "timeoutSeconds": 60, "failureThreshold": 1, **fields}


@scenario(on_node=True, pods=3)
async def startup_and_liveness(s: Session) -> None:
    """Only consecutive failures count, and the other probes wait for the startup probe."""
    alive = {
        "startupProbe": _probe(_get("/@S53"), failureThreshold=2),
        "livenessProbe": _probe(_get("@L4255"), failureThreshold=2),
    }
    await agent.create(s, "alive", alive)
    never = {"startupProbe": _probe(_get("/@S5"), failureThreshold=2), "readinessProbe": _probe(_get("/@R2"))}
    await agent.create(s, "never", never, restartPolicy="Never")
    await agent.create(s, "late", {"startupProbe": _probe(_get("/@S5"), initialDelaySeconds=3600)})

    await containers.terminated(s, "never", 137, "Error", "startup probe failed")
    s.expect("log", await containers.log(s, "never"), ["started", "S5", "S5", _KILLED])
    killing = await containers.event(s, "never", "Killing", "probe")
    s.expect("Event", killing["message"], "Container main failed startup probe")
    await containers.event(
        s, "never", "Unhealthy", "Startup probe failed: HTTP probe failed with statuscode: 500"
    )

    status = await containers.until(s, "alive", "to restart", lambda found: found["restartCount"])
    ended = status["lastState"]["terminated"]
    s.expect("exit code", ended["exitCode"], 137)
    expected = ["started", "S5", "S3", "L4", "L2", "L5", "L5", _KILLED]
    s.expect("previous log", await containers.log(s, "alive", "previous=true"), expected)
    await containers.event(s, "alive", "Killing", "Container main failed liveness probe, will be restarted")
    await containers.event(
        s, "alive", "Unhealthy", "Liveness probe failed: HTTP probe failed with statuscode: 400"
    )

    status = await containers.restarted(s, "late", 0)
    s.expect(
        "started and ready during the initial delay", (status["started"], status["ready"]), (False, False)
    )
    s.expect("log during the initial delay", await containers.log(s, "late"), ["started"])


@scenario(on_node=True, pods=2)
async def readiness(s: Session) -> None:
    """It changes at its thresholds, and restarts nothing."""
    async with s.watch(f"{s.path('Pod')}?watch=true&fieldSelector=metadata.name=steady") as changes:
        steady = _probe(_get("/@R25252"), failureThreshold=2)
        await agent.create(s, "steady", {"readinessProbe": steady})
        await agent.create(s, "unsure", {"readinessProbe": _probe(_get("/@R25255"), successThreshold=2)})
        for name in ("steady", "unsure"):
            await s.until("six probes", partial(containers.log, s, name), lambda lines: len(lines) > 6)
        await s.patch("Pod", "steady", metadata={"labels": {"done": "true"}})
        states = []
        async for change in changes:
            states.append(is_true(change["object"], "Ready"))
            if "done" in change["object"]["metadata"]["labels"]:
                break
    s.expect("single failures leave it Ready", (states[-1], states), (True, sorted(states)))
    unsure = await s.get("Pod", "unsure")
    s.expect("single successes leave it unready", is_true(unsure, "Ready"), False)
    s.observe("status of the unready pod", unsure["status"])
    for name in ("steady", "unsure"):
        await s.delete("Pod", name)

    headers = [{"name": "Cookie", "value": "a=1"}, {"name": "Accept", "value": "text/plain"}]
    container = {
        "ports": [{"name": "web", "containerPort": 8080}],
        "readinessProbe": _probe(_get("/log?a b", port="web", httpHeaders=headers)),
    }
    pod = await agent.start(s, "agent", container)
    s.expect("request", (await containers.log(s, "agent"))[1:3], ["GET /log?a%20b", "Cookie: a=1"])
    await pod.run(("store", agent.STATUS, 500))
    found = await s.wait("Pod", "agent", "to be unready", lambda obj: not is_true(obj, "Ready"))
    s.expect(
        "phase and reason",
        (found["status"]["phase"], (condition(found, "Ready") or {})["reason"]),
        ("Running", "ContainersNotReady"),
    )
    await containers.event(
        s, "agent", "Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 500"
    )
    await pod.run(("store", agent.STATUS, 200))
    s.expect("restarts", containers.first(await pods.ready(s, "agent"))["restartCount"], 0)


@scenario(on_node=True, pods=2)
async def kinds_and_errors(s: Session) -> None:
    tcp = {"tcpSocket": {"port": 80}}
    await pods.run_pod(s, "tcp", container={"readinessProbe": _probe(tcp)})
    await s.delete("Pod", "tcp")
    slow = _probe(_get("/wait?x", port=8080, host="example"), timeoutSeconds=1)
    for name, module, probe, message in (
        ("tcp-closed", "endless", _probe(tcp), "probe failed: the pod does not export k32_handle"),
        ("http-closed", "endless", _probe(_get("/")), "probe failed: the pod does not export k32_handle"),
        ("port", "probe", _probe(_get("/", port="absent")), "unknown state: port absent not found"),
        ("slow", "probe", slow, 'probe failed: Get "http://example:8080/wait": context deadline exceeded'),
    ):
        await pods.create_pod(s, name, module=module, container={"readinessProbe": probe})
        await containers.event(s, name, "Unhealthy", message)
        s.expect(f"pod {name} is Ready", is_true(await s.get("Pod", name), "Ready"), False)
        await s.send("DELETE", f"{s.path('Pod', name)}?gracePeriodSeconds=0")


@scenario(on_node=True, pods=1)
async def hooks(s: Session) -> None:
    both = {"lifecycle": {"postStart": _get("/@A2"), "preStop": _get("/@Z5")}}
    await agent.start(s, "agent", both, terminationGracePeriodSeconds=60)
    await containers.logged(s, "agent", "A2")
    path = f"{s.path('Pod', 'agent', 'log')}?follow=true"
    async with await s.side.client.raw("GET", path, timeout_s=s.settings.timeout_s) as stream:
        await s.delete("Pod", "agent")
        s.expect("log", await stream.read(), b"started\nA2\nZ5\n")
    failed = await containers.event(s, "agent", "FailedPreStopHook", "")
    s.expect("Event", failed["message"], "PreStopHook failed: the response has HTTP status 500")
    for reason in ("Pulled", "Created", "Started", "Killing"):
        await containers.event(s, "agent", reason, "")

    for name, hook, message in (
        ("status", _get("/@A4"), "the response has HTTP status 400"),
        ("port", _get("/", port="absent"), "port absent not found"),
    ):
        await agent.create(s, name, {"lifecycle": {"postStart": hook}}, restartPolicy="Never")
        await containers.terminated(s, name, 137, "Error", "postStart hook failed")
        await containers.event(s, name, "FailedPostStartHook", message)
        await s.delete("Pod", name)

    lifecycle = {"postStart": {"exec": {"command": ["false"]}}, "preStop": {"sleep": {"seconds": 30}}}
    await pods.run_pod(s, "sleeps", container={"lifecycle": lifecycle}, terminationGracePeriodSeconds=60)
    deleted_at = time.monotonic()
    await s.call("DELETE", f"{s.path('Pod', 'sleeps')}?gracePeriodSeconds=1")
    await s.gone("Pod", "sleeps")
    s.expect("the hook delays the deletion", time.monotonic() - deleted_at >= 0.99)
    await containers.event(s, "sleeps", "FailedPreStopHook", "the grace period expired")
