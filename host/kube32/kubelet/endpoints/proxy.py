"""/proxy/<namespace>/<pod>/<path>: an HTTP request for a pod, with limits on what comes and goes."""

import asyncio
import re
from functools import lru_cache
from http import HTTPStatus
from urllib.parse import unquote

from aiohttp import web

from kube32.client.transport import TransportError
from kube32.contract import NAMES, Limits, text
from kube32.kubelet.calls.calls import NotDelivered
from kube32.kubelet.calls.streams import RunningBody, answer_of
from kube32.kubelet.endpoints.answers import (
    Refusal,
    bad_request,
    not_found,
)
from kube32.kubelet.pods.registry import Registry
from kube32.kubelet.pods.worker import PodWorker
from kube32.net.generation import Receiver
from kube32.net.headers import FRAMING, NO_BODY
from kube32.net.pod_failures import failure_in_words, is_known, pod_failure
from kube32.wasm import HttpCall

_NOT_FOR_PODS = FRAMING | {NAMES.header_generation.lower()}
_TOKEN = re.compile(r"[!#$%&'*+.^_`|~0-9A-Za-z-]+")
_VALUE = re.compile(r"[\t\x20-\x7e\x80-\xff]*")


async def answer_proxy(
    request: web.BaseRequest, rest: str, registry: Registry, limits: Limits, order: Receiver | None = None
) -> web.StreamResponse:
    """Has the pod answer. `rest` is the raw path after /proxy/, with the query."""
    rest, mark, query = rest.partition("?")
    namespace, _, rest = rest.partition("/")
    name, _, path = rest.partition("/")
    worker = registry.worker(unquote(namespace), unquote(name))
    if worker is None:
        refusal = not_found(registry.missing(unquote(namespace), unquote(name)))
        # A pod may answer 404 itself; this one has not seen the request.
        refusal.headers[NAMES.header_not_here] = "true"
        raise refusal
    found, limit = (
        len(request.headers) - (NAMES.header_generation in request.headers),
        limits.pod_request_headers,
    )
    if found > limit:
        raise Refusal(
            "HeadersTooLarge",
            text.answers.headers_too_many(found=found, limit=limit),
        )
    held = 0
    try:
        await worker.answered()
        worker.check()
        body = await read_body(request, limits.pod_request_body_bytes, limits)
        if order is not None and (superseded := refusal_if_superseded(request, order)) is not None:
            return superseded
        held = hold(worker, held, len(body))
        call = _call(request, f"/{path}{mark}{query}", body)
        running = await answer_of(call, worker.submit, limits.pod_response_ahead_bytes)
        response = _response(worker, call)
        if running is not None:
            return await _stream(request, response, running, limits)
        held = hold(worker, held, len(body) + len(call.response_body))
        return await _send(request, response, limits)
    except NotDelivered as refused:
        return _refused(worker, refused, limits)
    finally:
        hold(worker, held, 0)


def refusal_if_superseded(request: web.BaseRequest, order: Receiver) -> web.Response | None:
    """The response to a request that a later one has overtaken; None for any other."""
    if order.admits(request.headers.get(NAMES.header_generation)):
        return None
    return web.Response(status=HTTPStatus.SERVICE_UNAVAILABLE, headers=order.refusal_headers)


def hold(worker: PodWorker, before: int, now: int) -> int:
    """Counts the bytes of a request that is under way, so that many large ones do not fill the node."""
    worker.held_bytes += now - before
    return now


def _call(request: web.BaseRequest, target: str, body: bytes) -> HttpCall:
    return HttpCall(
        method=request.method,
        target=target,
        headers=[(k, v) for k, v in request.headers.items() if k.lower() not in _NOT_FOR_PODS],
        body=body,
    )


async def _send(request: web.BaseRequest, response: web.Response, limits: Limits) -> web.Response:
    try:
        async with asyncio.timeout(limits.stream_write_stall_ms / 1000):
            await response.prepare(request)
            await response.write_eof()
    except TimeoutError:
        if request.transport is not None:
            request.transport.abort()
    return response


async def _stream(
    request: web.BaseRequest, whole: web.Response, running: RunningBody, limits: Limits
) -> web.StreamResponse:
    """Sends a response while the pod writes it. `whole` has its status and headers."""
    response = web.StreamResponse(status=whole.status, headers=whole.headers)
    response.headers.pop("Content-Length", None)
    empty = request.method == "HEAD" or whole.status in NO_BODY
    stall_s = limits.stream_write_stall_ms / 1000
    try:
        await response.prepare(request)
        async for data in running.chunks():
            if not empty:
                async with asyncio.timeout(stall_s):
                    await response.write(data)
        await response.write_eof()
    except TimeoutError, TransportError:
        if request.transport is not None:
            request.transport.abort()
    finally:
        await running.close()
    return response


async def read_body(request: web.BaseRequest, limit: int, limits: Limits) -> bytes:
    """Reads the request's body. Raises Refusal 413 if it is larger than `limit`, 400 if it stops coming."""
    if not request.body_exists:
        return b""
    announced = request.content_length
    if announced is not None and announced > limit:
        raise _too_large(announced, limit)
    body = bytearray()
    try:
        while chunk := await asyncio.wait_for(request.content.readany(), limits.api_read_stall_ms / 1000):
            body += chunk
            if len(body) > limit:
                raise _too_large(len(body), limit)
    except TimeoutError:
        raise bad_request(f"the request body stalled for {limits.api_read_stall_ms / 1000:g} s") from None
    return bytes(body)


def _too_large(found: int, limit: int) -> Refusal:
    return Refusal(
        "RequestEntityTooLarge",
        text.answers.body_too_large(found=found, limit=limit),
    )


def _refused(worker: PodWorker, refused: NotDelivered, limits: Limits) -> web.Response:
    namespace, name = worker.key
    kind = "frozen" if refused.kind == "not_running" and worker.restoring else refused.kind
    limit = limits.pod_request_bytes_held if kind == "busy_bytes" else limits.pod_request_queue
    if is_known(kind):
        failure = pod_failure(kind)
    else:
        message = text("answers", kind, pod=name, namespace=namespace, limit=limit, cause=refused.cause)
        retry_s = limits.pod_retry_after_s if refused.status == HTTPStatus.SERVICE_UNAVAILABLE else 0
        failure = failure_in_words(refused.status, message, retry_s)
    headers = failure.headers
    if failure.status == HTTPStatus.SERVICE_UNAVAILABLE:
        headers[NAMES.header_not_delivered] = "true"
    if kind == "frozen":
        # A proxy in front may hold and deliver again on this mark alone: the pod saw nothing of the request.
        headers[NAMES.header_frozen] = worker.uid
    return web.Response(body=failure.body, status=failure.status, headers=headers)


def _response(worker: PodWorker, call: HttpCall) -> web.Response:
    status = call.response_status
    if not 200 <= status <= 599:
        message = text.answers.headers_refused(pod=worker.key[1], status=status)
        failure = failure_in_words(HTTPStatus.BAD_GATEWAY, message)
        return web.Response(body=failure.body, status=failure.status, headers=failure.headers)
    body = None if status in NO_BODY else call.response_body
    response = web.Response(status=status, body=body)
    for name, value in call.response_headers:
        if acceptable(name, value):
            if name.lower() in ("content-type", "date", "server"):
                response.headers[name] = value
            else:
                response.headers.add(name, value)
    return response


@lru_cache(256)  # pods send the same ones again and again
def acceptable(name: str, value: str) -> bool:
    """Whether a pod's header goes out: it must not frame the answer, nor pass for the kubelet's own mark."""
    lower = name.lower()
    if lower in FRAMING or lower.startswith(NAMES.header_prefix.lower()):
        return False
    return _TOKEN.fullmatch(name) is not None and _VALUE.fullmatch(value) is not None
