"""Handles POST /apis/kube32.io/v1/egress?pod=NAMESPACE/NAME, by which a node acts for one of its pods.

With `port` and `address` or `service` it tells what NetworkPolicy allows. With `callee` and `port` it tells a board
where to connect for a call. With `timeout` and `limit` it sends the HTTP request in the body to a host outside the
cluster, for a board that cannot, and with `head` it streams both bodies. With `host`, `port` and `protocol` it reviews
the destination of a socket, and with `roots` it gives the certificates that a socket's TLS trusts.
"""

import asyncio
import re
from dataclasses import dataclass, replace

from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response
from kube32.api.rbac.authorizer import node_of
from kube32.api.routes import RequestInfo
from kube32.api.status import bad_request, dump, forbidden_because, method_not_allowed
from kube32.api.subresources import _socket_review
from kube32.api.subresources._relayed_call import RelayedCall, read_start
from kube32.contract import ABI, NAMES, resource_of, text
from kube32.egress.mocks import has_mocks
from kube32.egress.policy import Destination, allows, is_isolated, port_number
from kube32.model import destinations
from kube32.model.devices import service_spec
from kube32.model.grants import grants_of
from kube32.model.label_selectors import selects
from kube32.model.objects import Obj, labels_of, name_of, namespace_of, spec_of, status_of
from kube32.net.hosts import is_loopback
from kube32.net.service_call import ServiceCall
from kube32.net.transfer import TransferOptions

_MESSAGE = re.compile(
    rb"([A-Z]+) (https?://[A-Za-z0-9.-]+(?::([0-9]{1,5}))?(?:[/?][!-~]*)?) HTTP/1\.1\r\n((?:[^\r\n]+\r\n)*)\r\n(.*)",
    re.DOTALL,
)
_LAST_PORT = 65535


@dataclass(frozen=True, slots=True)
class _Caller:
    cluster: Cluster
    name: str
    pod: Obj

    async def review_address(self, address: str, port: int) -> Obj:
        nodes = {
            row.get("address")
            for node in _list(self.cluster, "Node")
            for row in status_of(node).get("addresses") or ()
        }
        return {
            "allowed": self._logged(self._allows(Destination(address, port)), f"{address}:{port}"),
            "node": address in nodes,
        }

    async def review_callee(self, host: str, port: int) -> Obj:
        """An empty verdict tells the board to send the call here instead."""
        if has_mocks():
            return {}
        address = await self.cluster.dialer.approve(self.name, host, port, self.review_address)
        if not isinstance(address, str):
            return {"error": address[0], "cause": address[1].decode()}
        node = _get(self.cluster, "Node", "", spec_of(self.pod)["nodeName"])
        is_here = any(row.get("address") == "127.0.0.1" for row in status_of(node).get("addresses") or ())
        if is_loopback(address) and not is_here:
            return {}  # it means this computer
        return {"address": address, "port": port, "roots": self.cluster.dialer._roots}

    def review_service(self, service: str, port: int) -> Obj:
        namespace, _, name = service.partition("/")
        if name.startswith(NAMES.device_route_prefix):
            spec = service_spec(name.removeprefix(NAMES.device_route_prefix))
        else:
            spec = spec_of(_get(self.cluster, "Service", namespace, name))
        target = next(
            (
                row.get("targetPort", port)
                for row in spec.get("ports") or ()
                if row["port"] == port and row["protocol"] == "TCP"
            ),
            0,
        )
        labels = labels_of(_get(self.cluster, "Namespace", "", namespace))
        selector = spec.get("selector")
        pods = [
            pod
            for pod in _list(self.cluster, "Pod", namespace)
            if selector and selects({"matchLabels": selector}, labels_of(pod))
        ]
        policies = _list(self.cluster, "NetworkPolicy", namespace)
        names = []
        for pod in pods:
            if self._allows(
                Destination(status_of(pod).get("podIP", ""), port_number(pod, target), pod, labels)
            ):
                names.append(name_of(pod))
                if is_isolated(policies, pod):  # its name in the route table
                    names.append(f"{name_of(pod)}:{target}")
        return {"allowed": self._logged(bool(names) or not pods, f"{service}:{port}"), "pods": names}

    def _allows(self, to: Destination) -> bool:
        return allows(_list(self.cluster, "NetworkPolicy", namespace_of(self.pod)), self.pod, to)

    def _logged(self, allowed: bool, target: str) -> bool:
        if not allowed:
            self.cluster.dialer.log_denial(self.name, target, text.egress.no_rule())
        return allowed


async def handle(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Raises ApiFailure 400 for a malformed request, 403 unless the pod's own node asks."""
    if info.verb != "create":
        raise method_not_allowed()
    if request.q("host") or request.q("roots"):
        return await _for_socket(cluster, request)
    caller = _caller(cluster, request, "call", text.egress.not_own_pod())
    if service := request.q("service"):
        return Response(200, dump(caller.review_service(service, _number(request, "port", _LAST_PORT))))
    if address := request.q("address"):
        return Response(200, dump(await caller.review_address(address, _number(request, "port", _LAST_PORT))))
    if callee := request.q("callee"):
        port = _number(request, "port", _LAST_PORT)
        if not port or not re.fullmatch(r"[A-Za-z0-9.-]+", callee):
            raise bad_request(text.egress.malformed())
        return Response(200, dump(await caller.review_callee(callee, port)))
    if request.q("head"):
        return await _relay_open_call(caller, request)
    limit, most = _number(request, "limit", 0xFFFFFFFF), cluster.limits.pod_response_body_bytes
    timeout_ms = _number(request, "timeout", ABI.limits["call_timeout_max_ms"])
    call = _call_in(await request.body(2 * ABI.limits["request_bytes"]), timeout_ms, min(limit, most))
    try:
        async with asyncio.timeout(call.timeout_s):
            result, body = await cluster.dialer.call(caller.name, call, caller.review_address)
    except TimeoutError:
        result, body = ABI.errors["K32_ERR_TIMEOUT"], b""
    if result > 0 and most < len(body) <= limit:  # the pod would take a truncated body for a whole one
        result, body = ABI.errors["K32_ERR_NOMEM"], b""
    return _whole_response(result, body)


def _whole_response(result: int, body: bytes) -> Response:
    headers = {NAMES.header_egress_result: str(result)}
    if result < 0 and body:
        headers[NAMES.header_egress_cause], body = body.decode(), b""
    return Response(200, body, headers, "application/octet-stream")


async def _relay_open_call(caller: _Caller, request: Request) -> Response:
    """The body starts with `head` bytes: `skip` bytes of roots, and the head of the pod's request."""
    size = _number(request, "head", ABI.limits["request_bytes"])
    roots_bytes = _number(request, "skip", size)
    start, rest = await read_start(request, size)
    body_bytes = None if request.content_length is None else request.content_length - size
    options = TransferOptions(
        body_bytes, start[:roots_bytes], not request.flag("unverified"), is_stream=request.flag("stream")
    )
    relayed = RelayedCall(options, rest)
    timeout_ms = ABI.limits["stream_timeout_ms" if request.flag("stream") else "call_timeout_max_ms"]
    call = replace(_call_in(start[roots_bytes:], timeout_ms, 0), transfer=relayed)

    async def dial() -> tuple[int, bytes]:
        try:
            async with call.limited():
                return await caller.cluster.dialer.call(caller.name, call, caller.review_address)
        except TimeoutError:
            return ABI.errors["K32_ERR_TIMEOUT"], b""

    result, response = await relayed.begin(dial())
    if isinstance(response, bytes):
        return _whole_response(result, response)
    return Response(200, response, {NAMES.header_egress_result: str(result)}, "message/http")


async def _for_socket(cluster: Cluster, request: Request) -> Response:
    caller = _caller(cluster, request, "sockets", text.sockets.not_own_pod())
    if request.q("roots"):
        return Response(200, cluster.dialer._roots.encode(), {}, "text/plain")
    protocol = request.q("protocol")
    suffix = "/udp" if protocol == "UDP" else ""
    target = destinations.parse(f"{request.q('host')}:{_number(request, 'port', _LAST_PORT)}{suffix}")
    if target is None or target.has_wildcard or protocol not in ("TCP", "UDP"):
        raise bad_request(text.egress.malformed())
    return Response(200, dump(await _socket_review.review(cluster, caller.pod, target)))


def _caller(cluster: Cluster, request: Request, grant: str, refusal: str) -> _Caller:
    namespace, _, name = request.q("pod").partition("/")
    pod = _get(cluster, "Pod", namespace, name)
    spec, node = spec_of(pod), request.user and node_of(request.user)
    containers = (*(spec.get("initContainers") or ()), *(spec.get("containers") or ()))
    if not node or spec.get("nodeName") != node or not any(grant in grants_of(c) for c in containers):
        raise forbidden_because(resource_of("Pod"), name, refusal)
    return _Caller(cluster, request.q("pod"), pod)


def _call_in(message: bytes, timeout_ms: int, capacity: int) -> ServiceCall:
    found = _MESSAGE.fullmatch(message)
    if found is None or not 0 < int(found[3] or 80) <= _LAST_PORT:
        raise bad_request(text.egress.malformed())
    lines = (line.decode(errors="replace").partition(":") for line in found[4].splitlines())
    headers = tuple((name, value.strip()) for name, _, value in lines)
    return ServiceCall(found[1].decode(), found[2].decode(), headers, found[5], timeout_ms / 1000, capacity)


def _number(request: Request, name: str, most: int) -> int:
    if not re.fullmatch(r"[0-9]{1,10}", request.q(name)) or int(request.q(name)) > most:
        raise bad_request(text.egress.malformed())
    return int(request.q(name))


def _get(cluster: Cluster, kind: str, namespace: str, name: str) -> Obj:
    entry = cluster.store.get(resource_of(kind).object_key(namespace, name))
    return {} if entry is None else entry.obj


def _list(cluster: Cluster, kind: str, namespace: str = "") -> list[Obj]:
    return [entry.obj for entry in cluster.store.scan(resource_of(kind).object_key(namespace, ""))[0]]
