"""The API server refuses Kube32's own settings where they cannot work."""

from typing import Any

from kube32.conformance import stand_ins
from kube32.conformance.samples import sample
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session, manifest
from kube32.contract import CONSTANTS, NAMES, text
from kube32.model.objects import Obj

_CONNECT, _HTTP = NAMES.ann_connect, NAMES.ann_http_socket
_SOCKETS, _SESSIONS = NAMES.resource_sockets, NAMES.resource_tls_sessions
_DHCP_PORT, _MDNS_PORT = CONSTANTS.dhcp_client_port, CONSTANTS.mdns_port
_GRANT = {"capabilities": {"add": ["SOCKETS"]}}


def _container(sockets: int = 0, port: int = 0, protocol: str = "TCP", **fields: Any) -> Obj:
    return {
        "resources": {"limits": {_SOCKETS: str(sockets)}},
        "securityContext": _GRANT,
        "ports": [{"containerPort": 21, "hostPort": port, "protocol": protocol}],
        **fields,
    }


async def _expect(s: Session, obj: Obj, *causes: str) -> None:
    """Without `causes`, the object must be accepted."""
    response = await s.send("POST", f"{s.path(obj['kind'])}?dryRun=All", obj)
    rows = response.body["details"]["causes"] if response.code == 422 else ()
    expected = [text.admission.forbidden(detail=cause) for cause in causes]
    found = [row["message"] for row in rows]
    s.expect(f"response for {obj!s:.300}", (response.code, found), (422 if causes else 201, expected))
    s.observe("fields", [row["field"] for row in rows])


def _pod(container: Obj, annotations: Obj | None = None, **spec: Any) -> Obj:
    template = stand_ins.template("pod", container, **spec)
    return manifest("Pod", "pod", metadata={"annotations": annotations}, spec=template["spec"])


@scenario()
async def annotations(s: Session) -> None:
    valid = {_CONNECT: f"Db.example:5432, *:*/UDP,\n{'a' * 253} : 65535,", _HTTP: "65535"}
    await _expect(s, _pod(_container(1), valid))
    await _expect(s, _pod(_container(), {_HTTP: "80"}))
    without_grant = [text.mistakes.no_grant(name=name) for name in valid]
    await _expect(s, _pod({}, valid), *without_grant)
    await _expect(s, _pod(_container(), valid), text.mistakes.no_request())
    for port in ("", "0", "65536", "000080", "http", "-1", " 80"):
        await _expect(s, _pod(_container(), {_HTTP: port}), text.mistakes.bad_port())
    for entries in (
        ("a", "*", ":1", "a:", "a:0", "a:01", "a:65536", "a:1/tcp"),
        ("*.example:1", "a:1*", "a:*1", "a:1:2", "http://a:1", "a:/udp", 'a"\\:1', "a:1/udp/udp"),
    ):
        causes = [text.mistakes.bad_entry(entry=entry) for entry in entries]
        await _expect(s, _pod(_container(1), {_CONNECT: ",".join(["a:1", *entries, "ninth"])}), *causes)
    for entry, shown in (("a" * 254 + ":1", "a" * 64), ("ä\0\x7f:1", "????:1")):
        await _expect(s, _pod(_container(1), {_CONNECT: entry}), text.mistakes.bad_entry(entry=shown))


@scenario()
async def containers(s: Session) -> None:
    await _expect(s, _pod(_container(2, 21)))
    await _expect(s, _pod(_container(2, _MDNS_PORT)))
    without_grant = _container(port=21, securityContext=None)
    await _expect(s, _pod(without_grant))
    init = {"name": "init", "image": stand_ins.IMAGE, "securityContext": _GRANT}
    await _expect(s, _pod(without_grant, initContainers=[init]))
    await _expect(s, _pod(_container(0, 21, "SCTP")), text.mistakes.sctp(port=21))
    for count in (0, 1):
        await _expect(s, _pod(_container(count, 53, "UDP")), text.mistakes.too_few(name="main"))
    for port, protocol, shown in (
        (CONSTANTS.node_port_min, "TCP", CONSTANTS.node_port_min),
        (CONSTANTS.node_port_max, "UDP", f"{CONSTANTS.node_port_max}/udp"),
        (_DHCP_PORT, "UDP", f"{_DHCP_PORT}/udp"),
        (_MDNS_PORT, "UDP", f"{_MDNS_PORT}/udp"),
    ):
        await _expect(s, _pod(_container(2, port, protocol)), text.mistakes.own_port(port=shown))
    for name in (_SOCKETS, _SESSIONS):
        cause = text.mistakes.idle_request(resource=name, name="main")
        await _expect(s, _pod({"resources": {"limits": {name: "1"}}}), cause)


@scenario("Deployment")
async def templates(s: Session) -> None:
    def deployment(template: Obj, **fields: Any) -> Obj:
        spec = {"selector": {"matchLabels": {"app": "a"}}, "template": template}
        return manifest("Deployment", "a", spec=spec, **fields)

    template = stand_ins.template("a", _container(2, 21))
    await _expect(s, deployment(template))
    misplaced = {_CONNECT: "a:1", _HTTP: "80"}
    above = [text.mistakes.annotation_above(name=name) for name in misplaced]
    await _expect(s, deployment(template, metadata={"annotations": misplaced}), *above)
    template["metadata"]["annotations"] = {_CONNECT: "a"}
    await _expect(s, deployment(template), text.mistakes.bad_entry(entry="a"))


@scenario()
async def checkpoint_interval(s: Session) -> None:
    interval, never = {NAMES.ann_checkpoint_interval: "10s"}, {NAMES.ann_migration: "Never"}
    await _expect(s, _pod({}, interval | never), text.mistakes.never_saved())
    await _expect(s, _pod({}, interval | never | {NAMES.ann_restore_from: "stored"}))
    await s.call("POST", s.path("Pod"), _pod({}, interval, nodeSelector={"conformance": "none"}))
    await s.compare(
        "an edit that adds it", 422, "PATCH", s.path("Pod", "pod"), {"metadata": {"annotations": never}}
    )


@scenario("Device")
async def device_settings(s: Session) -> None:
    def device(**config: Any) -> Obj:
        spec = {"nodeName": "absent", "driver": "switch", "pins": {"pin": 4}, "config": config}
        return manifest("Device", "pump", spec=spec)

    await _expect(s, device(restore=True))
    causes = [text.mistakes.unknown_setting(driver="switch", key=key) for key in ("max_on", "restor")]
    await _expect(s, device(restor=True, max_on=5), *causes)


@scenario("DaemonSet", "Ingress", "PersistentVolumeClaim")
async def idle_fields(s: Session) -> None:
    """A field with no effect or a limited one gets a warning. The source of a volume on a node is refused."""
    hardened = {"runAsNonRoot": True, "capabilities": {"drop": ["ALL"]}}
    bundle = {"resource": {"apiGroup": "kube32.io", "kind": "StaticBundle", "name": "web"}}
    daemon_set, ingress = sample(s, "DaemonSet"), sample(s, "Ingress")
    daemon_set["spec"]["revisionHistoryLimit"] = 2
    ingress["spec"]["defaultBackend"] = bundle
    for obj, path in (
        (_pod({"securityContext": hardened}), ""),
        (_pod({"resources": {"limits": {"cpu": "50m"}}}), "spec.containers[0].resources.limits.cpu"),
        (_pod({"securityContext": {"capabilities": {"add": ["SOCKET"]}}}), "capabilities.add[0]"),
        (_pod({}, subdomain="ring"), "spec.subdomain"),
        (daemon_set, "spec.revisionHistoryLimit"),
        (ingress, "spec.defaultBackend.resource"),
    ):
        response = await s.send("POST", f"{s.path(obj['kind'])}?dryRun=All", obj)
        warnings = ", ".join(response.warnings)
        found = response.code, bool(warnings), path in warnings
        s.expect(f"warning for {path or 'a hardened pod'}", found, (201, bool(path), True))
        s.observe("warnings", warnings)
    claim = sample(s, "PersistentVolumeClaim")
    claim["spec"]["storageClassName"] = NAMES.storage_class
    claim["spec"]["dataSource"] = {"kind": "PersistentVolumeClaim", "name": "original"}
    await _expect(s, claim, text.validation.claim_source())
