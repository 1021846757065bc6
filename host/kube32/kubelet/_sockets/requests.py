"""A pod's HTTP requests as connections in memory, for a program that is a web server on a socket."""

import asyncio
import time
from collections.abc import Callable
from http import HTTPStatus

from kube32.contract import ABI, Limits, text
from kube32.kubelet._sockets.connection import AGAIN, RESET, Connection, take
from kube32.kubelet._sockets.response import BadResponse, ResponseParser
from kube32.kubelet.calls.calls import NotDelivered
from kube32.kubelet.calls.queues import Waiting
from kube32.net.headers import FOR_PODS
from kube32.wasm import HttpCall
from kube32.wasm.abi.pod import answer

_PATIENCE_S = ABI.limits["net_request_ms"] / 1000
# A response that is complete within this time goes out in one piece, with its length.
_FLUSH_S = 0.02


def _message(call: HttpCall) -> bytes:
    lines = [f"{call.method} {call.target} HTTP/1.1", "Host: localhost"]
    for name in FOR_PODS:
        values = [value for key, value in call.headers if value and key.lower() == name.lower()]
        if values:
            lines.append(f"{name}: {', '.join(values)}")
    if call.body or call.method in ("POST", "PUT", "PATCH"):
        lines.append(f"Content-Length: {len(call.body)}")
    lines += ["Connection: close", ""]
    head = "".join(line.replace("\r", " ").replace("\n", " ") + "\r\n" for line in lines)
    return head.encode("utf-8", "surrogateescape") + call.body


class Request(Connection):
    """The pod reads the request and writes the response. `on_over` is called once its client needs nothing more."""

    def __init__(
        self, waiting: Waiting, wake: Callable[[], None], limits: Limits, on_over: Callable[["Request"], None]
    ) -> None:
        super().__init__(wake)
        self._waiting = waiting
        self._call = waiting.call
        self._limits = limits
        self._on_over = on_over
        self._loop = asyncio.get_running_loop()
        self._unread = bytearray(_message(self._call))
        self._parser = ResponseParser(self._call, limits.pod_response_headers)
        self._is_over = False
        self._is_streaming = False
        self._flush_timer: asyncio.TimerHandle | None = None
        self._deadline = self._loop.call_later(
            _PATIENCE_S, self.give_up, HTTPStatus.SERVICE_UNAVAILABLE, text.sockets.not_accepted()
        )
        waiting.done.add_done_callback(lambda _: self._end(self._call, RESET))  # its client has left
        if self._call.sink is not None:
            self._call.sink.on_room = self._flush_soon

    def await_response(self) -> None:
        """Restarts the time limit, which ends with the head."""
        self._deadline.cancel()
        if not self._parser.has_head:
            self._deadline = self._loop.call_later(
                _PATIENCE_S, self.give_up, HTTPStatus.GATEWAY_TIMEOUT, text.sockets.no_response()
            )

    def refuse(self, why: str) -> None:
        """For a request that the pod has not seen."""
        self._end(NotDelivered(why), RESET)

    def give_up(self, status: int, cause: str) -> None:
        """The client gets this failure, or a response that has begun is cut off."""
        self._call.is_cut_off |= self._is_streaming and not self._is_over
        self._end(self._call if self._is_streaming else NotDelivered("call_failed", status, cause), RESET)

    def is_readable(self) -> bool:
        return bool(self._unread) or self._is_over

    def is_writable(self) -> bool:
        return self._is_over or not self._is_full()

    def send(self, data: bytes) -> int:
        if data and not self.is_writable():
            return AGAIN
        piece = data[: self._limits.pod_socket_send_bytes]
        if piece and not self._is_over:
            self._parse(lambda: self._parser.feed(piece))
        return len(piece)

    def recv(self, capacity: int) -> bytes | int:
        return take(self._unread, capacity) if self.is_readable() or not capacity else AGAIN

    def close(self) -> None:
        if not self._is_over:
            self._parse(self._parser.finish)

    def _is_full(self) -> bool:
        return len(self._call.response_body) >= self._limits.pod_response_ahead_bytes

    def _parse(self, step: Callable[[], None]) -> None:
        try:
            step()
        except BadResponse:
            self.give_up(HTTPStatus.BAD_GATEWAY, text.sockets.bad_response())
            return
        self.await_response()
        if self._parser.is_complete:
            self._end(self._call)
        elif self._is_full():
            self._flush()
        elif self._flush_timer is None:
            self._flush_timer = self._loop.call_later(_FLUSH_S, self._flush)

    def _flush_soon(self) -> None:
        self._loop.call_soon_threadsafe(self._flush)

    def _flush(self) -> None:
        self._flush_timer = None
        body, sink = self._call.response_body, self._call.sink
        if self._is_over:
            return
        if sink is None:  # a probe or a hook needs only the status
            body.clear()
        elif sink.has_room():
            self._is_streaming |= bool(body)
            has_client = sink.write(take(body, len(body)))
            sink.push()
            if not has_client:
                self._end(self._call, RESET)
        self.refresh()

    def _end(self, outcome: HttpCall | Exception, error: int = 0) -> None:
        if self._is_over:
            return
        self._is_over = True
        self._deadline.cancel()
        self._waiting.settle(outcome)
        self._on_over(self)
        self.fail(error)


class RequestPort:
    """The port of the annotation kube32.io/http-socket. `body_bytes` is the pod's limit for a request."""

    def __init__(self, wake: Callable[[], None], limits: Limits, body_bytes: int) -> None:
        self._wake = wake
        self._limits = limits
        self._body_bytes = body_bytes
        self._waiting: list[Request] = []
        # With the monotonic time at which the pod accepted each.
        self._in_progress: dict[Request, float] = {}

    @property
    def is_full(self) -> bool:
        """Whether no further request may wait."""
        return len(self._waiting) >= self._limits.pod_request_queue

    def has_open_request(self, accepted_since: float) -> bool:
        """Whether a client waits for a request that the pod has accepted since this monotonic time. Any thread."""
        return any(accepted >= accepted_since for accepted in self._in_progress.copy().values())

    def add(self, waiting: Waiting) -> None:
        if len(waiting.call.body) > self._body_bytes:
            answer(waiting.call, "too_large", self._body_bytes)
            waiting.settle(waiting.call)
            return
        self._waiting.append(Request(waiting, self._wake, self._limits, self._forget))
        self._wake()

    def has_peer(self) -> bool:
        return bool(self._waiting)

    def accept(self) -> Connection:
        request = self._waiting.pop(0)
        self._in_progress[request] = time.monotonic()
        request.await_response()
        return request

    def refuse_waiting(self, why: str) -> None:
        for request in list(self._waiting):
            request.refuse(why)

    def end_accepted(self) -> None:
        """Ends the responses that a freeze has waited for in vain."""
        for request in list(self._in_progress):
            request.give_up(HTTPStatus.GATEWAY_TIMEOUT, text.sockets.no_response())

    def close(self) -> None:
        self.refuse_waiting("not_delivered")
        for request in list(self._in_progress):
            request.give_up(HTTPStatus.BAD_GATEWAY, text.sockets.bad_response())

    def _forget(self, request: Request) -> None:
        if request in self._waiting:
            self._waiting.remove(request)
        self._in_progress.pop(request, None)
        self._wake()  # a freeze or a stop may have waited for it
