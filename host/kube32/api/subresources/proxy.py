"""Handles nodes/proxy and pods/proxy: forwards requests to kubelets and streams their responses.

Pods do not receive the client's credentials and cookies, because all pods share the API server's origin. Only nodes
pass cookies in both directions: their clients ask a Service under its own address.

While a pod is frozen or moves, a request for it waits, up to `proxy_hold_ms`. Then the client gets the kubelet's 503,
with Retry-After (specification, "What moves"). Nodes get it at once: their listeners do the waiting.
"""

from collections.abc import AsyncIterator, Mapping
from contextlib import suppress
from typing import Any
from urllib.parse import quote

from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response
from kube32.api.ingress_rules import check_forwarded
from kube32.api.nodes.kubelets import KubeletStream
from kube32.api.rbac.authorizer import node_of
from kube32.api.routes import RequestInfo
from kube32.api.status import ApiFailure, bad_request, not_found, too_large, unavailable
from kube32.api.subresources import node_firmware
from kube32.contract import KUBELET, NAMES, Limits, resource_of, text
from kube32.model.checkpoints import is_held_up
from kube32.model.objects import node_of as bound_to
from kube32.net.headers import HOP_BY_HOP
from kube32.net.waiting import RoomFull, Try

_COOKIE, _SET_COOKIE = "cookie", "set-cookie"
_KEPT_BACK = frozenset(("authorization", "proxy-authorization", _COOKIE, "host", "expect", "content-length"))
_DEFAULT_TYPE = "application/octet-stream"


async def node_proxy(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Forwards a request to a node's kubelet. Path and query after .../proxy stay unchanged."""
    headers, body = _outgoing(request)
    answer_ms = None
    if info.rest == KUBELET["firmware"].name and request.method == "PUT":
        headers |= await node_firmware.signed(cluster, info.name, (request.query.get("sha256") or [""])[0])
        answer_ms = node_firmware.ANSWER_MS
    path = f"/{info.rest}{request.query_part}"
    stream = await cluster.kubelets.request(
        info.name, request.method, path, headers=headers, body=body, answer_ms=answer_ms
    )
    return passed_on(stream)


async def pod_proxy(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Forwards a request to a pod's k32_handle, through its kubelet. While the pod is frozen or moves, it waits.

    Raises ApiFailure 404 if the pod does not exist, 503 if it is not running (with Retry-After if it may run
    soon), 413 if the body is too large for a pod, 403 if a node forwards a request that the pod must not get.
    """
    if _is_node(request):
        check_forwarded(cluster.store, request, info.namespace, *_name_and_port(info.name))
        return await ask_pod(cluster, request, info)
    body = b"".join([chunk async for chunk in _Limited(request, cluster.limits).chunks()])

    async def attempt(held: bool) -> Try[Response]:
        held = held or cluster.moves.has_just_moved(info.namespace, pod_name(info.name))
        try:
            answer = await ask_pod(cluster, _repeated(request, body), info)
        except ApiFailure as failure:
            if not _is_refusal(failure.headers, held=held):
                raise
            return Try(soon=True)
        if not _is_refusal(answer.headers, held=held):
            return Try(answer)
        await _close(answer)
        return Try(soon=True)

    with suppress(RoomFull):
        pod = ("Pod", info.namespace, pod_name(info.name))
        found = await cluster.room.ask(pod, len(body), attempt, cluster.limits)
        if found.answer is not None:
            return found.answer
    return await ask_pod(cluster, _repeated(request, body), info)


def _is_refusal(headers: Mapping[str, str], *, held: bool) -> bool:
    """Whether an answer says that the pod is frozen or moves; for a request that was `held`, also that it is busy."""
    names = {name.lower() for name in headers}
    return NAMES.header_frozen.lower() in names or (held and NAMES.header_not_delivered.lower() in names)


async def try_pod(
    cluster: Cluster, request: Request, info: RequestInfo, body: bytes, *, held: bool
) -> Try[Response]:
    """Asks a pod of a Service. Without an answer it has seen nothing of the request, and another one may be asked."""
    held = held or cluster.moves.has_just_moved(info.namespace, info.name)
    try:
        answer = await ask_pod(cluster, _repeated(request, body), info)
    except ApiFailure as failure:
        if NAMES.header_not_delivered not in failure.headers:
            raise
        return Try(soon=_is_refusal(failure.headers, held=held))
    if not _is_refusal(answer.headers, held=True):
        return Try(answer)
    await _close(answer)
    return Try(soon=_is_refusal(answer.headers, held=held))


async def _close(answer: Response) -> None:
    close = getattr(answer.body, "aclose", None)
    if close is not None:
        await close()


def _repeated(request: Request, body: bytes) -> Request:
    """The request with its body in memory, so that it can be sent more than once."""
    return Request(
        request.method,
        request.path,
        query_string=request.query_string,
        query_part=request.query_part,
        headers=request.headers,
        body=body,
        user=request.user,
    )


async def ask_pod(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Forwards a request to a pod, once. Raises ApiFailure like `pod_proxy`."""
    name = pod_name(info.name)
    try:
        node = running_on(cluster, info.namespace, name)
    except ApiFailure as failure:
        raise undelivered(failure) from None
    headers, chunks = _outgoing(request, _Limited(request, cluster.limits))
    body = None if chunks is None else b"".join([chunk async for chunk in chunks])
    origin = node_of(request.user) if request.user is not None else None
    path = f"/proxy/{quote(info.namespace, safe='')}/{quote(name, safe='')}/{info.rest}{request.query_part}"
    stream = await cluster.kubelets.request(
        node, request.method, path, headers=headers, body=body, origin=origin or ""
    )
    if NAMES.header_not_here in stream.headers:
        # The pod moved while the request was under way, or its new node does not know it yet.
        await stream.aclose()
        gone = undelivered(unavailable(text.answers.moving(pod=name), cluster.limits.pod_retry_after_s))
        now = existing_pod(cluster, info.namespace, name)
        raise _marked(gone, now) if is_held_up(now) or bound_to(now) != node else gone
    answer = passed_on(stream)
    cookies = [v for k, v in stream.headers.items() if k.lower() == _SET_COOKIE]
    if cookies and _is_node(request):
        coded = (quote(cookie.encode("utf-8", "surrogateescape"), safe="") for cookie in cookies)
        answer.headers[NAMES.header_set_cookie] = ",".join(coded)
    return answer


def _is_node(request: Request) -> bool:
    return request.user is not None and node_of(request.user) is not None


def undelivered(failure: ApiFailure) -> ApiFailure:
    """Marks a failure as "not delivered": no pod has seen the request, so it can go to another pod."""
    failure.headers[NAMES.header_not_delivered] = "true"
    return failure


def _marked(failure: ApiFailure, pod: dict[str, Any]) -> ApiFailure:
    """Marks a failure like a kubelet that has the pod frozen: a proxy may wait, and deliver the request again."""
    failure.headers[NAMES.header_frozen] = str(pod["metadata"].get("uid"))
    return failure


def pod_name(asked: str) -> str:
    """Returns the pod's name from "pod", "pod:port" or "scheme:pod:port". A pod has one handler for all ports."""
    return _name_and_port(asked)[0]


def _name_and_port(asked: str) -> tuple[str, int | str]:
    parts = asked.split(":")
    if len(parts) == 3 and parts[0] in ("http", "https", ""):
        parts = parts[1:]
    name, port = parts[0], parts[1] if len(parts) == 2 else ""
    number = port.isascii() and port.isdigit()
    if len(parts) > 2 or (number and not 0 < int(port[:6]) < 65536) or not (port == "" or _is_port(port)):
        raise bad_request(text.answers.proxy_port(name=asked))
    return name, int(port) if number else port


def _is_port(port: str) -> bool:
    return len(port) <= 15 and port.isascii() and port.replace("-", "a").isalnum()


def existing_pod(cluster: Cluster, namespace: str, name: str) -> dict[str, Any]:
    """Returns a pod. Raises ApiFailure 404."""
    resource = resource_of("Pod")
    entry = cluster.store.get(resource.object_key(namespace, name))
    if entry is None:
        raise not_found(resource, name)
    return entry.obj


def running_on(cluster: Cluster, namespace: str, name: str) -> str:
    """Returns the node of a running pod. Raises ApiFailure 404 or 503."""
    pod = existing_pod(cluster, namespace, name)
    node = (pod.get("spec") or {}).get("nodeName")
    phase = (pod.get("status") or {}).get("phase")
    if not node or phase != "Running":
        ended = phase in ("Succeeded", "Failed")
        retry_s = 0 if ended else cluster.limits.pod_retry_after_s
        failure = unavailable(text.answers.not_running(pod=name), retry_s)
        raise _marked(failure, pod) if is_held_up(pod) else failure
    return str(node)


class _Limited:
    """A request body, limited to the size that a pod accepts."""

    def __init__(self, request: Request, limits: Limits) -> None:
        self._request = request
        self._limit = limits.pod_request_body_bytes
        if request.content_length is not None and request.content_length > self._limit:
            raise self._too_large(request.content_length)

    async def chunks(self) -> AsyncIterator[bytes]:
        """Yields the body as it arrives."""
        found = 0
        async for chunk in self._request.chunks():
            found += len(chunk)
            if found > self._limit:
                raise self._too_large(found)
            yield chunk

    def _too_large(self, found: int) -> ApiFailure:
        return too_large(self._limit, text.answers.body_too_large(found=found, limit=self._limit))


def _outgoing(
    request: Request, limited: _Limited | None = None
) -> tuple[dict[str, str], AsyncIterator[bytes] | None]:
    """Returns the headers and the body to send to the kubelet."""
    headers = end_to_end(request.headers, _KEPT_BACK - {_COOKIE} if _is_node(request) else _KEPT_BACK)
    if request.content_length == 0 or (
        request.content_length is None and "Transfer-Encoding" not in request.headers
    ):
        return headers, None
    if request.content_length is not None:
        headers["Content-Length"] = str(request.content_length)
    return headers, request.chunks() if limited is None else limited.chunks()


def end_to_end(headers: Mapping[str, str], without: frozenset[str]) -> dict[str, str]:
    """Returns the headers that a proxy forwards. Headers with the same name are joined."""
    named = headers.get("Connection", "")
    dropped = HOP_BY_HOP | without | {token.strip().lower() for token in named.split(",")}
    kept: dict[str, str] = {}
    for name, value in headers.items():
        if name.lower() not in dropped:
            known = next((k for k in kept if k.lower() == name.lower()), name)
            kept[known] = f"{kept[known]}, {value}" if known in kept else value
    return kept


def passed_on(stream: KubeletStream) -> Response:
    """Converts a kubelet's response to our own, with a streamed body."""
    headers = end_to_end(stream.headers, frozenset((_SET_COOKIE,)))
    content_type = _DEFAULT_TYPE
    for name in list(headers):
        if name.lower() == "content-type":
            content_type = headers.pop(name)
    return Response(stream.status, stream, headers, content_type)
