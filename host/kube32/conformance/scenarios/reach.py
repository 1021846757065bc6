"""Who may reach a pod: the namespace of Devices and rules, and the ingress rules of NetworkPolicies."""

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial

from kube32.conformance import _peers, agent, containers, listeners, outside, pods
from kube32.conformance.agent import Agent, Errors
from kube32.conformance.broker import _free_port
from kube32.conformance.listeners import Listener
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios import _sockets
from kube32.conformance.scenarios._device_calls import _FOR_DEVICE, _LAMP, _create_lamp, _expose
from kube32.conformance.scenarios.egress import _needs_this_computer
from kube32.conformance.scenarios.ingress import _expose as _add_ingress
from kube32.conformance.session import Session
from kube32.contract import NAMES
from kube32.model.objects import Obj

_ON = b'{"action":"set","on":true}'
_RULES = {NAMES.label_rules: "home", NAMES.label_component: NAMES.component_rules}
_PAGE = {NAMES.label_component: NAMES.component_page}
_ELSEWHERE = "192.0.2.1"


async def _caller(s: Session, name: str, node: str, labels: Obj | None = None) -> Agent:
    pod = await pods.template(s, name, **await agent.options(s, grants=["SERVICE_CALL"], nodeName=node))
    pod["metadata"]["labels"] |= labels or {}
    await s.create("Pod", name, **pod)
    await pods.ready(s, name)
    return Agent(s, name)


async def _other_namespace(s: Session) -> Session:
    other = Session(s.side, s.settings, f"{s.namespace}-other")
    await s.create("Namespace", other.namespace, metadata={"labels": {"team": "other"}})
    return other


def _both_nodes(s: Session) -> dict[str, str]:
    return {"near": s.nodes[0], "far": s.nodes[:2][-1]}


async def _result(pod: Agent, url: str, headers: str = "") -> int:
    return (await pod.ask(url, "GET", headers)).result


async def _becomes(s: Session, step: str, read: Callable[[], Awaitable[int]], result: int) -> None:
    await s.until(f"{step} to give {result}", read, lambda found: found == result)


async def _is_lamp_on(s: Session) -> bool:
    return bool((await s.call("GET", s.path("Pod", "lamp-driver", "proxy/")))["readings"]["on"])


def _from(*peers: Obj, ports: list[Obj] | None = None) -> Obj:
    return {"from": list(peers) or None, "ports": ports}


def _pods(**labels: str) -> Obj:
    return {"podSelector": {"matchLabels": labels}}


def _block(cidr: str, *excepted: str) -> Obj:
    return {"ipBlock": {"cidr": cidr, "except": list(excepted) or None}}


async def _set_rule(s: Session, rule: Obj) -> None:
    await s.patch("NetworkPolicy", "policy", spec={"ingress": [rule]})


@scenario("Device", "Service", on_node=True, pods=4)
async def other_namespaces(s: Session) -> None:
    """No address, header or label lets a pod call a Device or the rules of another namespace."""
    other, space = await _other_namespace(s), s.namespace
    await _create_lamp(s)
    await pods.ready(s, "lamp-driver")
    rules = await _caller(s, "rules", s.nodes[0], _RULES)
    await _expose(s, "rules", "rules")
    ports = [{"port": 80}]
    await s.create("Service", "alias", spec={"selector": {NAMES.label_driver: "flag"}, "ports": ports})
    await other.create("Service", "empty", spec={"ports": ports})
    await other.create("Service", "named", spec={"type": "ExternalName", "externalName": f"lamp.{space}.svc"})
    address = (await s.get("Service", "lamp"))["spec"]["clusterIP"]
    # A node that lacks the route would look up the short name in DNS, so that comes last.
    hosts = (f"lamp.{space}.svc", address, f"alias.{space}.svc", f"rules.{space}.svc", f"lamp.{space}")
    forged = f"{NAMES.header_chain}: {space}/rules\r\nConnection: {NAMES.header_chain}"
    for name, node in _both_nodes(s).items():
        stranger = await _caller(other, name, node)
        for host in hosts:
            await _becomes(s, f"{host} from {name}", partial(_result, stranger, f"http://{host}/"), 403)
            for headers in ("", _FOR_DEVICE, forged):
                reply = await stranger.ask(f"http://{host}/", "POST", headers, _ON)
                # With the header, what is no Device's name must first show a report, and the refusal is none.
                is_refused = reply.result == 403 or (headers == _FOR_DEVICE and reply.result == Errors.NOENT)
                s.expect(f"a command from {name} to {host} with {headers!r} is refused", is_refused)
        s.expect("the refusal has the cause", b"only from its own namespace" in reply.body)
        for host in ("empty", "named"):
            s.expect(f"the Service {host}", await _result(stranger, f"http://{host}/"), Errors.NOENT)
        proxy = "http://kubernetes.default" + s.path("Service", "lamp", "proxy/")
        s.expect("the API without a role", (await stranger.ask(proxy, "POST", "", _ON)).result in (401, 403))
        await other.delete("Pod", name)
        disguised = await _caller(other, f"{name}-rules", node, _RULES)
        s.expect("a pod with the labels of rules", await _result(disguised, f"http://lamp.{space}/"), 403)
        await other.delete("Pod", disguised.name)
    s.expect("the lamp is on", await _is_lamp_on(s), False)
    s.expect("a command of its own rules", (await rules.ask(_LAMP, "POST", "", _ON)).result, 200)
    s.expect("the lamp is on", await _is_lamp_on(s))


@scenario("Service", on_node=True, pods=3)
async def page_of_another_namespace(s: Session) -> None:
    """A page trusts a caller that is no outside client with its history, so other namespaces cannot call it."""
    other = await _other_namespace(s)
    await _caller(s, "page", s.nodes[0], _PAGE)
    await s.create("Service", "page", spec={"selector": _PAGE, "ports": [{"port": 80}]})
    url = f"http://page.{s.namespace}.svc/"
    for name, node in _both_nodes(s).items():
        stranger = await _caller(other, name, node)
        await _becomes(s, f"a call from {name}", partial(_result, stranger, url), 403)


@scenario("NetworkPolicy", "Service", on_node=True, pods=4)
async def calls_of_pods(s: Session) -> None:
    """Ingress rules match the caller and the target port, on the pod's node and on another."""
    other = await _other_namespace(s)
    await agent.start(s, "web", {"ports": [{"name": "http", "containerPort": 8080}]})
    port = {"port": 80, "targetPort": 8080}
    await s.create("Service", "web", spec={"selector": {"app": "web"}, "ports": [port]})
    callers = {name: await _caller(s, name, node) for name, node in _both_nodes(s).items()}
    callers["stranger"] = await _caller(other, "near", s.nodes[0])
    url = f"http://web.{s.namespace}.svc/"

    async def all_get(step: str, result: int) -> None:
        for name, pod in callers.items():
            await _becomes(s, f"{step} for {name}", partial(_result, pod, url), result)

    await all_get("no policy", 200)
    await s.create("NetworkPolicy", "policy", spec=_pods(app="web"))
    await all_get("a policy without rules", 403)
    s.expect("the refusal has the cause", b"NetworkPolicy" in (await callers["near"].ask(url)).body)
    s.expect("the API server's own clients", (await Agent(s, "web").get()).code, 200)
    team = {"namespaceSelector": {"matchLabels": {"team": "other"}}}
    near_ip, everybody = (await s.get("Pod", "near"))["status"]["podIP"], set(callers)
    rules: tuple[tuple[Obj, set[str]], ...] = (
        (_from(), everybody),
        (_from({"podSelector": {}}), {"near", "far"}),
        (_from(_pods(app="near")), {"near"}),
        (_from(team), {"stranger"}),
        (_from(team, _pods(app="far")), {"stranger", "far"}),
        (_from(team | _pods(app="far")), set()),
        (_from({"namespaceSelector": {}} | _pods(app="near")), {"near", "stranger"}),
        (_from(_block(f"{near_ip}/32")), {"near"}),
        (_from(_block("0.0.0.0/0", f"{near_ip}/32")), {"far", "stranger"}),
        (_from(ports=[{"port": "http"}]), everybody),
        (_from(ports=[{"port": 8000, "endPort": 8080}]), everybody),
        (_from(ports=[{"port": 80}]), set()),
        (_from(ports=[{"port": 8080, "protocol": "UDP"}]), set()),
    )
    for rule, admitted in rules:
        await _set_rule(s, rule)
        found = {name: await _result(pod, url) for name, pod in callers.items()}
        s.expect(f"results of {rule}", found, {name: 200 if name in admitted else 403 for name in callers})

    await _set_rule(s, _from(_pods(app="near")))
    egress = {**_pods(app="near"), "policyTypes": ["Egress"], "egress": [{"to": [_pods(app="absent")]}]}
    await s.create("NetworkPolicy", "egress", spec=egress)
    await _becomes(s, "an egress policy", partial(_result, callers["near"], url), Errors.PERM)
    await s.patch("NetworkPolicy", "egress", spec={"egress": [{"to": [_pods(app="web")]}]})
    s.expect("a call that both policies allow", await _result(callers["near"], url), 200)
    await s.delete("NetworkPolicy", "egress")

    await s.patch(
        "NetworkPolicy", "policy", spec={"podSelector": {"matchLabels": {"tier": "a"}}, "ingress": None}
    )
    await all_get("a policy for other pods", 200)
    await s.patch("Pod", "web", metadata={"labels": {"tier": "a"}})
    await all_get("a new label", 403)
    await s.delete("NetworkPolicy", "policy")
    await all_get("a deleted policy", 200)


@scenario("Device", "NetworkPolicy", "Service", on_node=True, pods=4)
async def devices_under_a_policy(s: Session) -> None:
    """A policy keeps a program from a Device, but not the rules, the page or the control plane."""
    await _create_lamp(s)
    program = await _caller(s, "program", s.nodes[0])
    await _becomes(s, "no policy", partial(_result, program, _LAMP, _FOR_DEVICE), 200)
    await s.create("NetworkPolicy", "policy", spec={"podSelector": {}})
    await _becomes(s, "a program", partial(_result, program, _LAMP, _FOR_DEVICE), 403)
    s.expect("a program without the header", await _result(program, _LAMP), 403)
    for node in dict.fromkeys(_both_nodes(s).values()):
        rules, page = await _caller(s, "rules", node, _RULES), await _caller(s, "home-1", node, _PAGE)
        await _expose(s, "home-rules", "rules")
        await _becomes(s, "the page's call to the rules", partial(_result, page, "http://home-rules/"), 200)
        s.expect("a program's call to the rules", (await _result(program, "http://home-rules/")) != 200)
        for caller in (rules, page):
            s.expect(f"a command of {caller.name}", (await caller.ask(_LAMP, "POST", "", _ON)).result, 200)
            await s.delete("Pod", caller.name)
        await s.delete("Service", "home-rules")
    s.expect("the control plane reads the lamp", await _is_lamp_on(s))
    await _set_rule(s, _from(_pods(app="program")))
    s.expect("a program that a rule admits", await _result(program, _LAMP, _FOR_DEVICE), 200)


@scenario("Ingress", "NetworkPolicy", "Service", on_node=True, pods=2, may_skip=True)
async def clients(s: Session) -> None:
    """At the Ingress port and at a NodePort, rules match the client's address, which it cannot forge."""
    ingress = await listeners.ingress(s)
    ways: list[tuple[Listener, str]] = []
    for name, node in _both_nodes(s).items():
        await agent.start(s, name, nodeName=node)
        spec = {"type": "NodePort", "selector": {"app": name}, "ports": [{"port": 80}]}
        node_port = (await s.create("Service", name, spec=spec))["spec"]["ports"][0]["nodePort"]
        ways += [(ingress, f"{name}.{s.namespace}"), (Listener(s, ingress.host, node_port), "")]
    await _add_ingress(s, *_both_nodes(s))
    for listener, host in ways:
        echo = await listener.until(200, "/", host)
    own = echo.data.decode().partition("X-Forwarded-For: ")[2].split()[0]
    await s.create("NetworkPolicy", "policy", spec={"podSelector": {}})
    for listener, host in ways:
        refusal = await listener.until(403, "/", host)
    s.expect("the refusal has the cause", "NetworkPolicy" in refusal.body["message"])
    forged = f"X-Forwarded-For: {_ELSEWHERE}\r\n{NAMES.header_chain}: {s.namespace}/near\r\n"
    for rule, code in (
        (_from(_block(f"{own}/32")), 200),
        (_from(_block(f"{_ELSEWHERE}/32")), 403),
        (_from(_block("0.0.0.0/0", f"{own}/32")), 403),
        (_from({"namespaceSelector": {}}), 403),
        (_from(ports=[{"port": 80}]), 200),
        (_from(ports=[{"port": node_port}]), 403),
    ):
        await _set_rule(s, rule)
        found = [(await listener.ask("/", host, headers=forged)).code for listener, host in ways]
        s.expect(f"statuses of {rule}", found, [code] * len(ways))


@scenario("NetworkPolicy", on_node=True, pods=1, may_skip=True)
async def host_ports(s: Session) -> None:
    """Rules match the peer's address, the protocol and the container's port."""
    _needs_this_computer(s)
    address, port = outside.own_address(s), _free_port()
    rows = [
        {"name": protocol.lower(), "containerPort": 21, "hostPort": port, "protocol": protocol}
        for protocol in ("TCP", "UDP")
    ]
    pod = await agent.start(s, "server", _sockets._container(3, ports=rows))
    sender = await _peers.udp(s)

    async def admitted() -> set[str]:
        """A node closes a denied connection, and the pod closes an admitted one after a greeting."""
        sender.send(b"datagram", (address, port))
        reader, writer = await asyncio.open_connection(address, port)
        s.cleanup.callback(writer.transport.abort)
        greeting = asyncio.create_task(reader.read())
        s.cleanup.callback(greeting.cancel)

        async def is_decided() -> bool:
            await pod.run(
                ("k32_net_accept", 1, 21, 0, 0, 0), ("k32_net_send", 1, "TCP"), ("k32_net_close", 1)
            )
            return greeting.done()

        await s.until("the connection to end", is_decided)
        accepted, _ = await pod.run(("k32_net_accept", 2, 21, _sockets._UDP, 0, 0), ("k32_net_close", 2))
        return {greeting.result().decode(), "UDP" * (accepted.result == 0)} - {""}

    async def becomes(step: str, protocols: set[str]) -> None:
        await s.until(f"{step} to admit {protocols}", admitted, lambda found: found == protocols)

    both = {"TCP", "UDP"}
    await becomes("no policy", both)
    await s.create("NetworkPolicy", "policy", spec=_pods(app="server"))
    await becomes("a policy without rules", set())
    await containers.logged(s, "server", "[kube32] a NetworkPolicy denied a peer of port 21")
    # Each outcome differs from the one before, so that it shows the new rule.
    rules: tuple[tuple[Obj, set[str]], ...] = (
        (_from(_block(f"{address}/8")), both),
        (_from(_block("0.0.0.0/0", f"{address}/32")), set()),
        (_from(_block("0.0.0.0/0", f"{_ELSEWHERE}/32"), ports=[{"port": "tcp"}]), {"TCP"}),
        (_from({"podSelector": {}}, _block("::/0")), set()),
        (_from(ports=[{"port": 20, "endPort": 21, "protocol": "UDP"}]), {"UDP"}),
        (_from(ports=[{"port": port}, {"port": "absent"}]), set()),
    )
    for rule, protocols in rules:
        await _set_rule(s, rule)
        await becomes(str(rule), protocols)
    await s.patch("Pod", "server", metadata={"labels": {"app": "other"}})
    await becomes("another label", both)
