"""A cluster at its limits refuses quickly, names the limit, and stays usable."""

import re
from contextlib import AsyncExitStack

from kube32.client.api import ApiError
from kube32.conformance import pods, stand_ins
from kube32.conformance._conditions import CLUSTER_LIMITS, SMALL_PROFILE, Needs
from kube32.conformance.errors import Unmet
from kube32.conformance.normalize import without_numbers
from kube32.conformance.samples import SAMPLES
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session, manifest
from kube32.formats import leb128
from kube32.model.objects import Obj, condition


async def _fill(s: Session, kind: str, fields: Obj, most: int) -> Obj:
    """Creates objects until one is refused. Returns the Status."""
    for number in range(most + 1):
        name = f"{s.namespace}-{number}"
        if kind == "Node":
            s.delete_afterwards(kind, name)
        response = await s.send("POST", s.path(kind), manifest(kind, name, **fields))
        if response.code != 201:
            status: Obj = response.body
            message = without_numbers(re.sub(rf"{s.namespace}-\d+", "NAME", status["message"]))
            s.observe(f"refused {kind}", [response.code, status["reason"], message])
            s.expect(
                "HTTP status of a GET of the refused object",
                (await s.send("GET", s.path(kind, name))).code,
                404,
            )
            return status
    raise Unmet(f"more than {most} objects of kind {kind} were accepted")


@scenario(disruptive=True, only_if=SMALL_PROFILE)
async def watches(s: Session) -> None:
    await pods.run_pod(s, "probe")
    async with AsyncExitStack() as stack:

        async def watch() -> ApiError | None:
            try:
                await stack.enter_async_context(s.watch(f"{s.path('Secret')}?watch=1"))
            except ApiError as error:
                return error
            return None

        for number in range(s.side.limits.watch_streams):  # an earlier scenario's watch may still be closing
            await s.until(f"a slot for watch {number + 1}", watch, lambda error: error is None)
        if (refusal := await watch()) is None:
            raise Unmet("a watch above the limit was accepted")
        s.expect(
            "HTTP status and Retry-After of a watch above the limit",
            (refusal.code, refusal.retry_after_s),
            (429, 1),
        )
        s.observe("refusal", refusal.body)
        await s.compare(
            "followed log above the watch limit",
            429,
            "GET",
            f"{s.path('Pod', 'probe', 'log')}?follow=true&limitBytes=1",
        )
        await s.create("Secret", "meanwhile")


@scenario(
    disruptive=True,
    only_if=Needs(
        "a control plane with a board's profile", lambda side: side.limits.profile.startswith("board")
    ),
)
async def full_store(s: Session) -> None:
    data = {"data": {"a": "x" * 20_000}}
    status = await _fill(s, "ConfigMap", data, 100)  # enough for a journal on microSD
    s.expect("code and reason of the refusal", (status["code"], status["reason"]), (500, "StorageFull"))
    await s.patch("ConfigMap", f"{s.namespace}-0", data={"a": "y" * 20_000})
    for number in range(2):
        await s.delete("ConfigMap", f"{s.namespace}-{number}")
    await s.create("ConfigMap", "fits-again", **data)


@scenario("Service", disruptive=True, only_if=CLUSTER_LIMITS)
async def counts(s: Session) -> None:
    limits = s.side.limits
    for kind, fields, most in (
        ("Node", SAMPLES["Node"], limits.cluster_nodes),
        ("Service", {"spec": {"type": "NodePort", "ports": [{"port": 80}]}}, limits.cluster_node_ports),
        ("Pod", SAMPLES["Pod"], limits.cluster_pods),
        ("ConfigMap", {}, limits.cluster_objects),
    ):
        status = await _fill(s, kind, fields, most)
        s.expect(f"{kind}: the refusal names the limit", f" {most} " in status["message"])
    await s.patch("ConfigMap", f"{s.namespace}-0", data={"still": "writable"})


@scenario(disruptive=True, only_if=CLUSTER_LIMITS)
async def module_storage(s: Session) -> None:
    size = s.side.limits.cluster_module_bytes * 5 // 9
    length = leb128.padded(size, 3)
    for number, code in enumerate((200, 507)):
        custom_section = b"\0" + length + bytes((0, number)) + bytes(size - 2)
        await s.create("Module", f"{s.namespace}-{number}")
        path = s.path("Module", f"{s.namespace}-{number}", "data")
        await s.compare("upload", code, "PUT", path, pods.module_bytes("job") + custom_section, OCTETS)


@scenario("Deployment", disruptive=True, only_if=CLUSTER_LIMITS)
async def many_replicas(s: Session) -> None:
    await s.create("Deployment", "many", spec={**SAMPLES["Deployment"]["spec"], "replicas": 100_000})
    found = await s.wait(
        "Deployment", "many", "to report ReplicaFailure", lambda obj: condition(obj, "ReplicaFailure")
    )
    s.observe("condition", condition(found, "ReplicaFailure"))
    await pods.run_pod(s, "meanwhile")


@scenario(disruptive=True, only_if=CLUSTER_LIMITS)
async def finished_pods(s: Session) -> None:
    """At the pod limit, the pod that finished first gives way to a new one."""
    pod = {"spec": stand_ins.template("a")["spec"]}
    await _fill(s, "Pod", pod, s.side.limits.cluster_pods)
    first, second = (f"{s.namespace}-{number}" for number in (1, 0))
    for name in (first, second):
        await stand_ins.set_exited(s, name, 0)
    for query in ("?dryRun=All", ""):
        await s.compare("create", 201, "POST", s.path("Pod") + query, manifest("Pod", "new", **pod))
    found = [(await s.send("GET", s.path("Pod", name))).code for name in (first, second)]
    s.expect("HTTP status of the finished pods", found, [404, 200])


@scenario(disruptive=True, only_if=CLUSTER_LIMITS)
async def events(s: Session) -> None:
    """The oldest ones are dropped."""
    involved = {"kind": "Pod", "namespace": s.namespace, "name": "a"}
    for number in range(s.side.limits.cluster_events + 1):
        await s.create("Event", f"event-{number}", involvedObject=involved)
    await s.gone("Event", "event-0")
    s.expect("most Events stay", len(await s.items("Event")) > s.side.limits.cluster_events // 2)
