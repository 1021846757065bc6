"""The API server accepts each mistake in the settings of a pod's sockets, and warns of it."""

from typing import Any

from kube32.conformance import stand_ins
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session, manifest
from kube32.contract import CONSTANTS, NAMES, text
from kube32.formats.objects import Obj

_CONNECT, _HTTP = NAMES.ann_connect, NAMES.ann_http_socket
_SOCKETS, _SESSIONS = NAMES.resource_sockets, NAMES.resource_tls_sessions
_HOST_PORT = "spec.containers[0].ports[0].hostPort"
_DHCP_PORT, _MDNS_PORT = CONSTANTS.dhcp_client_port, CONSTANTS.mdns_port
_GRANT = {"capabilities": {"add": ["SOCKETS"]}}


def _container(sockets: int = 0, port: int = 0, protocol: str = "TCP", **fields: Any) -> Obj:
    return {
        "resources": {"limits": {_SOCKETS: str(sockets)}},
        "securityContext": _GRANT,
        "ports": [{"containerPort": 21, "hostPort": port, "protocol": protocol}],
        **fields,
    }


def _idle(path: str, why: str) -> str:
    return text.warnings.no_effect(path=path, why=why)


async def _expect(s: Session, obj: Obj, *expected: str) -> None:
    response = await s.send("POST", f"{s.path(obj['kind'])}?dryRun=All", obj)
    quoted = [line.replace("\\", "\\\\").replace('"', '\\"') for line in expected]
    header = ", ".join(f'299 - "{line}"' for line in quoted)
    s.expect(f"response for {obj!s:.300}", (response.code, ", ".join(response.warnings)), (201, header))


def _pod(container: Obj, annotations: Obj | None = None, **spec: Any) -> Obj:
    template = stand_ins.template("pod", container, **spec)
    return manifest("Pod", "pod", metadata={"annotations": annotations}, spec=template["spec"])


@scenario()
async def annotations(s: Session) -> None:
    valid = {_CONNECT: f"Db.example:5432, *:*/UDP,\n{'a' * 253} : 65535,", _HTTP: "65535"}
    await _expect(s, _pod(_container(1), valid))
    await _expect(s, _pod(_container(), {_HTTP: "80"}))
    without_grant = [_idle(f"annotation {name}", text.sockets.no_grant()) for name in valid]
    await _expect(s, _pod({}, valid), *without_grant)
    await _expect(s, _pod(_container(), valid), _idle(f"annotation {_CONNECT}", text.sockets.no_request()))
    for port in ("", "0", "65536", "000080", "http", "-1", " 80"):
        await _expect(
            s, _pod(_container(), {_HTTP: port}), _idle(f"annotation {_HTTP}", text.sockets.bad_port())
        )
    for entries in (
        ("a", "*", ":1", "a:", "a:0", "a:01", "a:65536", "a:1/tcp"),
        ("*.example:1", "a:1*", "a:*1", "a:1:2", "http://a:1", "a:/udp", 'a"\\:1', "a:1/udp/udp"),
    ):
        warnings = [text.sockets.bad_entry(entry=entry) for entry in entries]
        await _expect(s, _pod(_container(1), {_CONNECT: ",".join(["a:1", *entries, "ninth"])}), *warnings)
    for entry, shown in (("a" * 254 + ":1", "a" * 64), ("ä\0\x7f:1", "????:1")):
        await _expect(s, _pod(_container(1), {_CONNECT: entry}), text.sockets.bad_entry(entry=shown))


@scenario()
async def containers(s: Session) -> None:
    await _expect(s, _pod(_container(2, 21)))
    await _expect(s, _pod(_container(2, _MDNS_PORT)))
    without_grant = _container(port=21, securityContext=None)
    use_service = _idle(_HOST_PORT, "use a Service of type NodePort")
    await _expect(s, _pod(without_grant), use_service)
    init = {"name": "init", "image": stand_ins.IMAGE, "securityContext": _GRANT}
    await _expect(s, _pod(without_grant, initContainers=[init]), use_service)
    await _expect(s, _pod(_container(0, 21, "SCTP")), _idle(_HOST_PORT, text.sockets.no_sctp()))
    for count in (0, 1):
        await _expect(s, _pod(_container(count, 53, "UDP")), text.sockets.too_few(name="main"))
    for port, protocol, shown in (
        (CONSTANTS.node_port_min, "TCP", CONSTANTS.node_port_min),
        (CONSTANTS.node_port_max, "UDP", f"{CONSTANTS.node_port_max}/udp"),
        (_DHCP_PORT, "UDP", f"{_DHCP_PORT}/udp"),
        (_MDNS_PORT, "UDP", f"{_MDNS_PORT}/udp"),
    ):
        await _expect(s, _pod(_container(2, port, protocol)), text.sockets.own_port(port=shown))
    for name in (_SOCKETS, _SESSIONS):
        warning = text.sockets.idle_request(resource=name, name="main")
        await _expect(s, _pod({"resources": {"limits": {name: "1"}}}), warning)


@scenario("Deployment")
async def templates(s: Session) -> None:
    def deployment(template: Obj, **fields: Any) -> Obj:
        spec = {"selector": {"matchLabels": {"app": "a"}}, "template": template}
        return manifest("Deployment", "a", spec=spec, **fields)

    template = stand_ins.template("a", _container(2, 21))
    await _expect(s, deployment(template))
    misplaced = {_CONNECT: "a:1", _HTTP: "80"}
    above = [text.warnings.annotation_above(name=name) for name in misplaced]
    await _expect(s, deployment(template, metadata={"annotations": misplaced}), *above)
    template["metadata"]["annotations"] = {_CONNECT: "a"}
    await _expect(s, deployment(template), text.sockets.bad_entry(entry="a"))
