"""The HTTP calls of pods: from a URL to a pod of a Service, the API server or an outside host."""

from dataclasses import replace
from functools import lru_cache
from http import HTTPStatus
from http.client import responses
from ipaddress import ip_network
from urllib.parse import urlsplit

from kube32.client.api import ApiError
from kube32.client.transport import ClientResponse, ConnectFailed, Transport, TransportError
from kube32.contract import ABI, HEADERS, NAMES, Limits, text
from kube32.egress.policy import covers
from kube32.net.callers import operates_devices
from kube32.net.headers import is_for_callers, is_for_servers
from kube32.net.service_call import Caller, ServiceCall
from kube32.net.transfer import head_of
from kube32.net.urls import path_fault
from kube32.proxy._devices import REPORT_START_BYTES, Callee, callee_of, device_port, is_report
from kube32.proxy.egress import CallRefused, Egress
from kube32.proxy.forward import Forwarder, NoAnswer
from kube32.proxy.pods import PodAnswer, PodRequest
from kube32.proxy.table import RouteTable, ServicePort

_ERRORS = ABI.errors
_API_SERVER = ("default", "kubernetes")
_API_ADDRESS = str(next(ip_network(NAMES.service_cidr).hosts()))
_API_PORTS = (None, 443)
Answer = tuple[int, bytes]


class ServiceCalls:
    """Answers one node's pods. The status is an error of the pod ABI when there is no answer.

    `api_server` is a way to the API server without any credentials: a pod has its own there, never the node's.
    """

    def __init__(
        self, forwarder: Forwarder, api_server: Transport, limits: Limits, egress: Egress | None = None
    ) -> None:
        self._egress = egress
        self._forwarder = forwarder
        self._api_server = api_server
        self._retry_s = limits.proxy_hold_retry_ms / 1000

    async def __call__(self, caller: Caller, call: ServiceCall) -> Answer:
        """Sends the request to where its URL points. Outside hosts and NetworkPolicy need `egress`."""
        try:
            async with call.limited():
                return await self._answer(caller, call)
        except CallRefused as refused:
            return refused.result, b""
        except TimeoutError:
            return _ERRORS["K32_ERR_TIMEOUT"], b""
        except ConnectFailed:
            return _ERRORS["K32_ERR_CONNREFUSED"], b""
        except TransportError:
            return _ERRORS["K32_ERR_IO"], b""

    async def _answer(self, caller: Caller, call: ServiceCall) -> Answer:
        url = urlsplit(call.url)
        target = call.target
        host, table = url.hostname or "", self._forwarder.table
        name = _service_name(host, caller.namespace)
        callee = callee_of(caller, call, host) if table.device_routes else Callee.SERVICE
        device = device_port(table, *name, url.port) if name and callee is not Callee.SERVICE else None
        if device is None and callee is Callee.DEVICE:
            return _ERRORS["K32_ERR_NOENT"], b""
        is_for_api = device is None and is_api_server(host, caller.namespace)
        is_inside = device is not None or is_for_api or not is_outside(table, host, caller.namespace)
        if is_inside and call.transfer and call.transfer.options.stays_outside:
            return _ERRORS["K32_ERR_PERM"], text.egress.inside().encode()
        if is_for_api:
            if url.port not in _API_PORTS:
                return _ERRORS["K32_ERR_CONNREFUSED"], b""
            return await self._ask_api_server(caller, await _whole(call), target)
        if self._egress and not is_inside and not caller.is_node:
            return await self._egress.call(caller, call)
        if url.scheme == "https":
            return _ERRORS["K32_ERR_NOTSUP"], b""
        if path_fault(url.path):
            return _ERRORS["K32_ERR_INVAL"], b""
        port = device or service_of(table, host, url.port, caller.namespace)
        if port is None:
            return _ERRORS["K32_ERR_NOENT"], b""
        call = await _whole(call)
        is_command_for_stand_in = (
            device is None and callee is not Callee.SERVICE and call.method.upper() != "GET"
        )
        if is_command_for_stand_in and not await self._acts_as_device(port, caller, call):
            return _ERRORS["K32_ERR_NOENT"], b""
        is_exempt = (
            device is not None and port.namespace == caller.namespace and operates_devices(caller.labels())
        )
        return await self._ask_pod(port, caller, call, target, is_exempt=is_exempt)

    async def _acts_as_device(self, port: ServicePort, caller: Caller, command: ServiceCall) -> bool:
        query = replace(command, method="GET", body=b"", capacity=REPORT_START_BYTES, transfer=None)
        _, body = await self._ask_pod(port, caller, query, "/")
        return is_report(body)

    async def _ask_api_server(self, caller: Caller, call: ServiceCall, target: str) -> Answer:
        """Asks as the pod's ServiceAccount, or with the credential that the pod itself sends."""
        headers = {k: v for k, v in call.headers if is_for_servers(k)}
        if not any(name.lower() == "authorization" for name in headers):
            try:
                token = await caller.token()
            except ApiError:  # the account is gone, or this cluster has no tokens: RBAC decides about nobody
                token = ""
            if token:
                headers["Authorization"] = f"Bearer {token}"
        answer = await self._api_server.send(
            call.method, target, headers=headers, body=call.body or None, timeout_s=None
        )
        return answer.status, await _read(answer, call)

    async def _ask_pod(
        self, port: ServicePort, caller: Caller, call: ServiceCall, target: str, *, is_exempt: bool = False
    ) -> Answer:
        """Asks a pod of the Service. While it is frozen or moves, the call's time goes on; then it is 503."""
        own_name = f"{caller.namespace}/{caller.name}"
        headers = {k: v for k, v in call.headers if k.lower() in HEADERS.of_a_call}
        headers[NAMES.header_chain] = ",".join(filter(None, (call.chain, own_name)))
        only = None
        is_restricted = self._forwarder.table.is_restricted(caller.namespace, caller.labels())
        if self._egress and not caller.is_node and is_restricted:
            only = await self._egress.allowed_backends(own_name, port)
        request = PodRequest(
            call.method,
            target,
            headers,
            call.body,
            client=own_name,
            near_first=True,
            only=only,
            is_exempt=is_exempt,
        )
        try:
            # It ends a little before the call does, so that the pod learns that nobody has seen its request.
            answer = await self._forwarder.send(*port.key, request, call.timeout_s - 2 * self._retry_s)
        except NoAnswer as none:
            if not none.waited:
                return _ERRORS["K32_ERR_NOENT"], b""
            status, body = ABI.answers["frozen"]
            answer = PodAnswer(status, [("Content-Type", "application/json")], body)
        if answer.status == HTTPStatus.LOOP_DETECTED:
            await answer.close()
            return _ERRORS["K32_ERR_LOOP"], b""
        return answer.status, await _read(answer, call)


async def _whole(call: ServiceCall) -> ServiceCall:
    whole = await call.with_whole_body(ABI.limits["request_bytes"])
    if whole is None:
        raise CallRefused("K32_ERR_TOOBIG")
    return whole


async def _read(answer: PodAnswer | ClientResponse, call: ServiceCall) -> bytes:
    """The body, or a byte more than the pod takes: so it learns that there is more. Nothing if a transfer takes it."""
    body = bytearray()
    try:
        if call.transfer:
            await call.transfer.write(_head(answer))
            async for chunk in answer.chunks():
                await call.transfer.write(chunk)
            return b""
        async for chunk in answer.chunks():
            body += chunk
            if len(body) > call.capacity:
                break
    finally:
        await answer.close()
    return bytes(body[: call.capacity + 1])


def _head(answer: PodAnswer | ClientResponse) -> bytes:
    rows = list(answer.headers if isinstance(answer, PodAnswer) else answer.headers.items())
    headers = [row for row in rows if is_for_callers(row[0])]
    if isinstance(answer, PodAnswer) and answer.stream is None:
        headers.append(("Content-Length", str(len(answer.body))))
    else:
        headers += [row for row in rows if row[0].lower() == "content-length"]
    encoded = ((name.encode(), value.encode(errors="surrogateescape")) for name, value in headers)
    return head_of(answer.status, responses.get(answer.status, "").encode(), encoded)


def is_outside(table: RouteTable, host: str, namespace: str) -> bool:
    """Whether a host is neither a Service nor has the form of one, so that it may be looked up in DNS."""
    name = host.rstrip(".")
    if "." not in name or name.endswith(tuple(NAMES.service_domains)) or name.partition(".")[2] == namespace:
        return False
    return service_of(table, host, None, namespace) is None and not covers(NAMES.service_cidr, f"{host}/32")


def is_api_server(host: str, namespace: str) -> bool:
    """Whether a host means the API server: by its address in the environment, or as the Service default/kubernetes."""
    return host == _API_ADDRESS or _service_name(host, namespace) == _API_SERVER


@lru_cache(1024)  # pods ask the same ones again and again
def _service_name(host: str, namespace: str) -> tuple[str, str] | None:
    """Namespace and name of the Service that a DNS name in the cluster means; None if it can be none."""
    name = host.lower().rstrip(".")
    for domain in sorted(NAMES.service_domains, key=len, reverse=True):
        name = name.removesuffix(domain)
    service, dot, other = name.partition(".")
    return None if "." in other else (other if dot else namespace, service)


def service_of(table: RouteTable, host: str, port: int | None, namespace: str) -> ServicePort | None:
    """The Service's port that a DNS name in the cluster means, or a clusterIP; without a number its first one."""
    if host and host[0].isdigit():
        return next((p for p in table.ports if p.address == host and port in (None, p.port)), None)
    wanted = _service_name(host, namespace)
    return next(
        (p for p in table.ports if (p.namespace, p.service) == wanted and port in (None, p.port)), None
    )


def service_links(table: RouteTable, namespace: str) -> dict[str, str]:
    """The environment variables that name the Services of a namespace, as Kubernetes gives them to each container."""
    found: dict[str, str] = {}
    for port in table.ports:
        if port.namespace != namespace or not port.address:
            continue
        name = port.service.upper().replace("-", "_")
        url, number = f"tcp://{port.address}:{port.port}", str(port.port)
        found.setdefault(f"{name}_SERVICE_HOST", port.address)
        found.setdefault(f"{name}_SERVICE_PORT", number)
        found.setdefault(f"{name}_PORT", url)
        if port.name:
            found[f"{name}_SERVICE_PORT_{port.name.upper().replace('-', '_')}"] = number
        each = f"{name}_PORT_{port.port}_TCP"
        found |= {each: url, f"{each}_PROTO": "tcp", f"{each}_PORT": number, f"{each}_ADDR": port.address}
    return found
