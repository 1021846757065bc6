"""Listeners: they take plain HTTP from clients, within limits, and pass it to pods, most often those of a Service."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import replace
from functools import partial
from http import HTTPStatus
from urllib.parse import urlsplit

from kube32.client.transport import TransportError
from kube32.contract import CONSTANTS, Limits, text
from kube32.net.headers import FOR_PODS
from kube32.net.pod_failures import failure_in_words, pod_failure
from kube32.net.urls import path_fault
from kube32.proxy._origins import refusal_of_browser
from kube32.proxy.forward import Forwarder, NoAnswer
from kube32.proxy.http.messages import Request
from kube32.proxy.http.reader import too_busy
from kube32.proxy.http.server import HttpServer
from kube32.proxy.matching import Backend
from kube32.proxy.pods import PodAnswer, PodRequest, failed
from kube32.proxy.viewers import Feed, Viewers, refusal

_FOR_PODS = [(name, name.lower()) for name in FOR_PODS]
_WITHOUT_ROUTE = (HTTPStatus.NOT_FOUND, HTTPStatus.METHOD_NOT_ALLOWED)
Choose = Callable[[str, str], Backend | None]
Send = Callable[[PodRequest], Awaitable[PodAnswer]]


class HttpListener:
    """Serves HTTP at host:port. `_route` says who answers."""

    def __init__(self, host: str, port: int, limits: Limits) -> None:
        self._limits = limits
        self._server = HttpServer(host, port, self._answer, limits)

    @property
    def host(self) -> str:
        """The address it listens on."""
        return self._server.host

    @property
    def port(self) -> int:
        """If it was 0, it is the chosen one after `start`."""
        return self._server.port

    @port.setter
    def port(self, port: int) -> None:
        self._server.port = port

    async def start(self) -> None:
        """Listens. Raises OSError if the address is taken."""
        await self._server.start()

    async def stop(self) -> None:
        """Closes all connections."""
        await self._server.stop()

    async def _answer(self, request: Request) -> PodAnswer:
        if self._server.crowded:
            return failed(too_busy(self._limits), closes=True)
        try:
            target = _resolve(request)
        except ValueError:
            words = text.routes.target(target=request.target[:200])
            return failed(failure_in_words(HTTPStatus.BAD_REQUEST, words), closes=True)
        if fault := path_fault(target.partition("?")[0]):
            return failed(failure_in_words(HTTPStatus.BAD_REQUEST, fault), closes=True)
        asked = PodRequest(request.method, target, _outgoing(request), bytes(request.body), request.client)
        try:
            return await self._route(request)(asked)
        except TimeoutError:
            failure = failure_in_words(HTTPStatus.GATEWAY_TIMEOUT, text.routes.pod_timeout())
        except TransportError as error:
            failure = failure_in_words(HTTPStatus.BAD_GATEWAY, str(error))
        return failed(failure, closes=True)

    def _route(self, request: Request) -> Send:
        """Returns what sends the request on."""
        raise NotImplementedError


class Listener(HttpListener):
    """In front of Services. `choose` returns the Service and its port for a Host header and a path."""

    def __init__(
        self, host: str, port: int, choose: Choose, forwarder: Forwarder, viewers: Viewers, limits: Limits
    ) -> None:
        super().__init__(host, port, limits)
        self._choose = choose
        self._forwarder = forwarder
        self._viewers = viewers

    def _route(self, request: Request) -> Send:
        host, path = request.headers.get("host", ""), request.target.partition("?")[0]
        backend = self._choose(host, path)
        if backend is None:
            words = text.routes.no_rule(host=host[:253], path=path[:200])
            return always(failed(failure_in_words(HTTPStatus.NOT_FOUND, words)))
        key = backend.namespace, backend.service, backend.port
        port = self._forwarder.table.find(*key)
        if port and (refused := refusal_of_browser(request, port, names_host=backend.names_host)):
            return always(refused)
        has_streams = backend.topics or (port and port.streams)
        if has_streams and request.method == "GET" and (feed := self._feed(host, path)):
            return partial(self._view, key, feed, partial(self._feed, host, path))
        return partial(self._forward, *key)

    def _feed(self, host: str, path: str) -> Feed | None:
        """By the current route table. None if the path is no stream."""
        table, backend = self._forwarder.table, self._choose(host, path)
        if backend is None:
            return None
        port = table.find(backend.namespace, backend.service, backend.port)
        topics = backend.topics or (port and port.streams.get(path))
        if not topics:
            return None
        is_restricted = table.has_ingress_policy(backend.namespace)
        return Feed(backend.namespace, topics, (table.ingress_policies or ()) if is_restricted else ())

    async def _view(
        self,
        key: tuple[str, str, int],
        feed: Feed,
        current_feed: Callable[[], Feed | None],
        request: PodRequest,
    ) -> PodAnswer:
        """Ingress rules admit a viewer if they let its request reach a pod."""
        if feed.policies:
            answer = await self._forward(*key, replace(request, method="HEAD"))
            await answer.close()
            if answer.status >= HTTPStatus.BAD_REQUEST and answer.status not in _WITHOUT_ROUTE:
                return refusal(answer.status, text.streams.denied())
            if current_feed() != feed:
                return failed(pod_failure("not_here"))
        return self._viewers.open(feed, current_feed)

    async def _forward(self, namespace: str, service: str, port: int, request: PodRequest) -> PodAnswer:
        try:
            return await self._forwarder.send(namespace, service, port, request)
        except NoAnswer as none:
            if none.no_port:
                again = CONSTANTS.pod_retry_after_s
                return failed(failure_in_words(HTTPStatus.SERVICE_UNAVAILABLE, str(none), again), closes=True)
            if none.waited:
                return failed(pod_failure("frozen"))
            again = pod_failure("not_here").retry_s
            return failed(failure_in_words(HTTPStatus.SERVICE_UNAVAILABLE, str(none), again))
        except TimeoutError:
            cause = text.routes.timeout(service=service)
            return failed(failure_in_words(HTTPStatus.GATEWAY_TIMEOUT, cause), closes=True)


def always(answer: PodAnswer) -> Send:
    """Sends no request on: this is the answer."""

    async def send(_: PodRequest) -> PodAnswer:
        return answer

    return send


def _resolve(request: Request) -> str:
    """Returns the path with its query. Raises ValueError if there is none.

    A request may have the whole URL, as if it were for a proxy: then that says for which host it is.
    """
    target = request.target
    if "://" in target and not target.startswith("/"):
        url = urlsplit(target)
        request.headers["host"] = url.netloc
        target = f"{url.path or '/'}?{url.query}" if url.query else url.path or "/"
    if not target.startswith("/") or "#" in request.target:
        raise ValueError(target)
    request.target = target
    return target


def _outgoing(request: Request) -> Mapping[str, str]:
    """Returns the headers for the pod: what it can see of the client's, with the client's address."""
    headers = request.headers
    of_the_connection = headers.get("connection", "").lower()
    kept = {name: headers[key] for name, key in _FOR_PODS if key in headers and key not in of_the_connection}
    # Ingress rules rely on the last entry, so it is never the client's own.
    earlier = kept.get("X-Forwarded-For")
    kept["X-Forwarded-For"] = f"{earlier}, {request.client}" if earlier else request.client
    return kept
