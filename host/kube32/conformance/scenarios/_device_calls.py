"""Which pod gets a call that is meant for a Device. The Device is a flag, so no hardware is touched."""

import orjson

from kube32.conformance import agent, containers, pods
from kube32.conformance.agent import Agent, Errors, Reply
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.calls import _knows
from kube32.conformance.session import Session
from kube32.contract import NAMES
from kube32.model.objects import Obj

_FOR_DEVICE = f"{NAMES.header_device}: 1"
_LAMP = "http://lamp/"


async def _start(s: Session, name: str, labels: Obj | None = None) -> Agent:
    options = await agent.options(s, grants=["SERVICE_CALL"], nodeName=s.nodes[0])
    pod = await pods.template(s, name, **options)
    pod["metadata"]["labels"] |= labels or {}
    await s.create("Pod", name, **pod)
    await pods.ready(s, name)
    return Agent(s, name)


async def _expose(s: Session, name: str, pod: str) -> None:
    await s.create("Service", name, spec={"selector": {"app": pod}, "ports": [{"port": 80}]})


async def _create_lamp(s: Session) -> None:
    await s.create("Device", "lamp", spec={"driver": "flag", "nodeName": s.nodes[0]})


def _is_echo(reply: Reply) -> bool:
    return reply.body.startswith(b"GET /")


def _is_report(reply: Reply) -> bool:
    return b'"readings"' in reply.body


async def _expect_commands(s: Session, caller: Agent, headers: str) -> None:
    """Two commands in a row would reach both pods of a Service."""
    for is_on in (True, False):
        command = orjson.dumps({"action": "set", "on": is_on})
        reply = await caller.ask(_LAMP, "POST", headers, command)
        report = await s.call("GET", s.path("Pod", "lamp-driver", "proxy/"))
        s.expect(f"a command of {caller.name}", (reply.result, report["readings"]["on"]), (200, is_on))


@scenario("Device", "Service", on_node=True, pods=3)
async def taken_service(s: Session) -> None:
    """Another workload has the Device's Service, or is selected by it. It gets only calls that name no Device."""
    caller = await _start(s, "caller")
    await _start(s, "other")
    await _expose(s, "lamp", "other")
    await _create_lamp(s)
    await pods.ready(s, "lamp-driver")
    await s.until("the Device's route", lambda: caller.ask(_LAMP, "GET", _FOR_DEVICE), _is_report)
    await _expect_commands(s, caller, _FOR_DEVICE)
    s.expect("a call without the header reaches the Service", _is_echo(await caller.ask(_LAMP)))
    qualified = await caller.ask(f"http://lamp.{s.namespace}.svc/", "GET", _FOR_DEVICE)
    s.expect("a qualified name reaches the Device", _is_report(qualified))

    await s.call("DELETE", s.path("Service", "lamp"))
    await s.until("the Device's own Service", lambda: caller.ask(_LAMP), _is_report)
    await _expect_commands(s, caller, _FOR_DEVICE)

    await s.delete("Pod", "other")
    container = {"ports": [{"name": "http", "containerPort": 7000}]}
    await agent.start(s, "selected", container)
    await s.patch("Pod", "selected", metadata={"labels": {NAMES.label_device: "lamp"}})
    await s.until("the Service to select both pods", lambda: caller.ask(_LAMP), _is_echo)
    await _expect_commands(s, caller, _FOR_DEVICE)


@scenario("Device", "Service", on_node=True, pods=2)
async def taken_pod_name(s: Session) -> None:
    """A pod that only has the name of a driver gets none of the Device's calls."""
    caller = await _start(s, "caller")
    await _start(s, "lamp-driver")
    await _create_lamp(s)
    await s.wait("Device", "lamp", "to be Pending", lambda device: device["status"]["phase"] == "Pending")
    # A route table that has this later Service also has the Device.
    await _expose(s, "later", "lamp-driver")
    await _knows(s, caller, "http://later/")
    s.expect("a call without a driver", (await caller.ask(_LAMP, "GET", _FOR_DEVICE)).result, Errors.NOENT)
    await s.call("DELETE", s.path("Pod", "lamp-driver"))
    await s.until("the real driver", lambda: caller.ask(_LAMP, "GET", _FOR_DEVICE), _is_report)


@scenario("Service", on_node=True, pods=2)
async def stand_in(s: Session) -> None:
    """Without a Device, a Service gets a command only if it responds to GET / as a Device does."""
    caller = await _start(s, "caller")
    await _start(s, "echo")
    await _expose(s, "lamp", "echo")
    await _knows(s, caller, _LAMP)
    s.expect("a query reaches the Service", _is_echo(await caller.ask(_LAMP, "GET", _FOR_DEVICE)))
    # The Service echoes the cookie, which so decides what its response contains.
    for name, report, result in (
        ("no-report", "none", Errors.NOENT),
        ("only-ok", '{"ok":true}', Errors.NOENT),
        ("only-readings", '{"readings":{}}', Errors.NOENT),
        ("readings", '{"ok":true,"readings":{}}', 200),
        ("error", '{"ok":false,"error":""}', 200),
    ):
        reply = await caller.ask(f"{_LAMP}log/{name}", "PUT", f"{_FOR_DEVICE}\r\nCookie: {report}")
        s.expect(f"a command after the response {report}", reply.result, result)
    lines = await containers.log(s, "echo")
    delivered = [line for line in lines if line.startswith("PUT ")]
    s.expect("delivered commands", delivered, ["PUT /log/readings", "PUT /log/error"])


@scenario("Device", "Service", on_node=True, pods=3)
async def rules_and_pages(s: Session) -> None:
    """They need no header, and accept no stand-in. A page also reaches its own project's rules."""
    rules = await _start(s, "rules", {NAMES.label_component: NAMES.component_rules})
    page = await _start(s, "home-1", {NAMES.label_component: NAMES.component_page})
    for name in ("lamp", "other-rules", "home-rules"):
        await _expose(s, name, "rules")
    await _knows(s, page, "http://home-rules/")
    for caller, host in ((page, "other-rules"), (page, "lamp"), (rules, "lamp"), (rules, "a.b.example")):
        reply = await caller.ask(f"http://{host}/")
        s.expect(f"a call of {caller.name} to {host}", reply.result, Errors.NOENT)
    await _create_lamp(s)
    await pods.ready(s, "lamp-driver")
    await s.until("the Device's route", lambda: page.ask(_LAMP), _is_report)
    for caller in (page, rules):
        await _expect_commands(s, caller, "")


@scenario("Device", "NetworkPolicy", "Service", on_node=True, pods=3)
async def network_policy(s: Session) -> None:
    """A rule must select the driver, and not the workload that has the Device's Service."""
    caller = await _start(s, "caller")
    await _start(s, "other")
    await _expose(s, "lamp", "other")
    await _create_lamp(s)
    await s.until("the Device's route", lambda: caller.ask(_LAMP, "GET", _FOR_DEVICE), _is_report)

    def to_pods(labels: Obj) -> Obj:
        return {"policyTypes": ["Egress"], "egress": [{"to": [{"podSelector": {"matchLabels": labels}}]}]}

    await s.create("NetworkPolicy", "policy", spec=to_pods({"app": "other"}))
    await s.until(
        "the policy to refuse the Device",
        lambda: caller.ask(_LAMP, "GET", _FOR_DEVICE),
        lambda reply: reply.result == Errors.PERM,
    )
    s.expect("the Service is allowed", _is_echo(await caller.ask(_LAMP)))
    await s.patch("NetworkPolicy", "policy", spec=to_pods({NAMES.label_device: "lamp"}))
    await _expect_commands(s, caller, _FOR_DEVICE)
    s.expect("the Service is refused", (await caller.ask(_LAMP)).result, Errors.PERM)
