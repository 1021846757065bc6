"""Decides what a project's program may do with sockets, and writes that into its pod."""

from contextlib import suppress
from dataclasses import dataclass, replace

from kube32.contract import ABI, NAMES, limits_for
from kube32.formats.wasm_module import ModuleInfo
from kube32.model import destinations
from kube32.model.destinations import Target
from kube32.model.objects import Obj, annotation, containers
from kube32.model.sockets import HostPort, has_sockets, host_ports, http_port, requested
from kube32.project import manifests
from kube32.project.socket_settings import SocketSettings, is_group_address
from kube32.python.analysis.socket_use import Address, SocketUse

WEB_PORTS = (80, 8080, 8000, 5000, 3000, 8081, 8888)
"""In the order of preference."""
_OTHER_PORTS = (21, 22, 23, 25, 53, 502, 1883)  # FTP, SSH, Telnet, SMTP, DNS, Modbus and MQTT
_SMALL_BOARD_SOCKETS = limits_for("board").node_sockets  # the defaults keep within it where they can
_NODE_IP = "KUBE32_NODE_IP"  # as in the library's network.py
_CAPABILITY = ABI.grants["sockets"].capabilities[0]
_WITH_CAPABILITY = {"securityContext": {"capabilities": {"add": [_CAPABILITY]}}}


@dataclass(frozen=True, slots=True)
class Grant:
    """What the pod gets. `settings` include those of pod.yaml. An `http_port` of 0 means that there is none."""

    settings: SocketSettings
    http_port: int
    listen: tuple[HostPort, ...]
    connect: tuple[Target, ...]
    count: int
    tls_sessions: int


def with_manifest(settings: SocketSettings, pod: Obj, container: Obj) -> SocketSettings:
    """Adds what pod.yaml declares. Call it before `apply`. The API server reports the mistakes in that file."""
    with suppress(TypeError, ValueError, KeyError, AttributeError):
        listed = destinations.entries(annotation(pod, NAMES.ann_connect) or "")
        if targets := tuple(filter(None, map(destinations.parse, listed))):
            settings = replace(settings, connect=(*targets, *(settings.connect or ())))
        if ports := host_ports(container | _WITH_CAPABILITY):
            settings = replace(settings, listen=tuple(dict.fromkeys([*ports, *(settings.listen or ())])))
        if settings.http_port is None:
            settings = replace(settings, http_port=http_port(pod) or None)
        if settings.count is None:
            settings = replace(settings, count=requested(container, NAMES.resource_sockets) or None)
        if settings.tls_sessions is None:
            settings = replace(
                settings, tls_sessions=requested(container, NAMES.resource_tls_sessions) or None
            )
    return settings


def target_of(address: Address) -> Target | None:
    """None unless it is one certain destination that a socket can reach."""
    target = destinations.parse(f"{address.host}:{address.port}{'/udp' * address.is_udp}")
    if target is None or target.has_wildcard or is_group_address(target.host):
        return None
    return target


def is_listed(address: Address, listen: tuple[HostPort, ...]) -> bool:
    """Whether a host port leads to the port that a call binds."""
    return any((port.container_port, port.is_udp) == (address.port, address.is_udp) for port in listen)


def for_python(settings: SocketSettings, use: SocketUse, *, has_routes: bool) -> Grant | None:
    """None if the program needs no socket. A server may hold one client while it accepts the next."""
    if not (use.first_place or settings.wants_sockets):
        return None
    port = settings.http_port
    if port is None:
        port = 0 if has_routes else _web_port(use, settings.listen or ())
    known = tuple(filter(None, map(target_of, use.reached)))
    calls = len({address.place for address in use.reached})
    grant = _grant(settings, port, known, calls, has_tls=use.has_tls)
    has_tcp_port = any(not each.is_udp for each in grant.listen)
    if has_tcp_port and settings.count is None:
        return replace(grant, count=max(grant.count, _SMALL_BOARD_SOCKETS))
    return grant


def _web_port(use: SocketUse, listen: tuple[HostPort, ...]) -> int:
    """A usual port of a web server, or else the only TCP port. It is 0 if there is neither."""
    bound = [each for each in use.bound if each.port and not each.is_udp]
    unlisted = {each.port for each in bound if not is_listed(each, listen)}
    candidates = [port for port in WEB_PORTS if port in unlisted]
    if len({each.port for each in bound}) == 1:
        candidates += unlisted.difference(_OTHER_PORTS)
    return next(iter(candidates), 0)


def for_module(settings: SocketSettings, info: ModuleInfo) -> Grant | None:
    """None if the module has no socket function."""
    imported = set(info.imported(ABI.module))
    if not any(name.startswith("k32_net_") for name in imported):
        return None
    calls = int("k32_net_connect" in imported and bool(settings.connect))
    has_tls = "k32_net_tls" in imported and bool(settings.connect)
    return _grant(settings, settings.http_port or 0, (), calls, has_tls=has_tls)


def _grant(
    settings: SocketSettings, port: int, known: tuple[Target, ...], calls: int, *, has_tls: bool
) -> Grant:
    listen, declared = settings.listen or (), settings.connect or ()
    added = [target for target in known if not any(each.covers(target) for each in declared)]
    connect = tuple(dict.fromkeys([*declared, *added]))
    sessions = int(has_tls) if settings.tls_sessions is None else settings.tls_sessions
    outgoing = max(min(max(calls, len(connect)), _SMALL_BOARD_SOCKETS), sessions)
    count = 2 * len(listen) + outgoing if settings.count is None else settings.count
    return Grant(settings, port, listen, connect, count, sessions)


def apply(grant: Grant, pod: Obj, container: Obj) -> None:
    """Changes a pod or a template in place. A second call has no further effect. Raises UserError."""
    manifests._check_ports(container)
    if not has_sockets(container):
        security = container.get("securityContext") or {}
        capabilities = security.get("capabilities") or {}
        added = [*(capabilities.get("add") or ()), _CAPABILITY]
        container["securityContext"] = security | {"capabilities": capabilities | {"add": added}}
    annotations = pod["metadata"]["annotations"]
    if grant.http_port:
        annotations[NAMES.ann_http_socket] = str(grant.http_port)
    listed = annotations.get(NAMES.ann_connect) or ""
    if grant.connect and isinstance(listed, str):  # the API server refuses any other
        entries = dict.fromkeys([*destinations.entries(listed), *map(str, grant.connect)])
        annotations[NAMES.ann_connect] = ",".join(entries)
    _request(container, NAMES.resource_sockets, grant.count)
    _request(container, NAMES.resource_tls_sessions, grant.tls_sessions)
    for port in grant.listen:
        _add_host_port(container, port)
    variables = container.get("env") or []
    if grant.listen and _NODE_IP not in [each.get("name") for each in variables]:
        source = {"fieldRef": {"apiVersion": "v1", "fieldPath": "status.hostIP"}}
        container["env"] = [*variables, {"name": _NODE_IP, "valueFrom": source}]


def revoke(settings: SocketSettings, pod: Obj, container: Obj) -> None:
    """Removes from a stored template the grants that devices.yaml replaces, and the ports that it has dropped."""
    annotations = pod["metadata"]["annotations"]
    for name, key in (("connect", NAMES.ann_connect), ("httpPort", NAMES.ann_http_socket)):
        if name in settings.places:
            annotations.pop(key, None)
    was_opened_by_deploy = _NODE_IP in [each.get("name") for each in container.get("env") or ()]
    if "listen" in settings.places or (settings.is_of_folder and was_opened_by_deploy):
        for row in container.get("ports") or ():
            row.pop("hostPort", None)


def _request(container: Obj, resource: str, count: int) -> None:
    resources = container.get("resources") or {}
    for amounts in (resources.get("requests"), resources.get("limits")):
        if amounts and resource in amounts:
            amounts[resource] = str(count)
    if count:
        limits = (resources.get("limits") or {}) | {resource: str(count)}
        container["resources"] = resources | {"limits": limits}


def _add_host_port(container: Obj, port: HostPort) -> None:
    """A container can have only one entry for a port and a protocol."""
    rows, protocol = container.get("ports") or [], "UDP" if port.is_udp else "TCP"
    same = (
        row
        for row in rows
        if (row.get("containerPort"), row.get("protocol", "TCP")) == (port.container_port, protocol)
    )
    if row := next(same, None):
        row["hostPort"] = port.port
    else:
        container["ports"] = [
            *rows,
            {"containerPort": port.container_port, "hostPort": port.port, "protocol": protocol},
        ]


def summary(title: str, pod: Obj) -> list[str]:
    """The lines that tell the user what the pod of a workload may reach, and who may reach it."""
    if not any(map(has_sockets, containers(pod))):
        return []
    lines = []
    if port := http_port(pod):
        hint = "" if port in WEB_PORTS else f'; for another protocol, add "listen: [{port}]" to devices.yaml'
        lines.append(f"{title} accepts HTTP requests at port {port}{hint}")
    if ports := [str(port) for container in containers(pod) for port in host_ports(container)]:
        lines.append(f"{title} listens at {', '.join(ports)} on its node, for anybody on that network")
    if entries := destinations.entries(str(annotation(pod, NAMES.ann_connect) or "")):
        lines.append(f"{title} may connect to {', '.join(entries)}")
    return lines
