"""A pod's HTTP calls. k32_http_call waits for the response, and k32_http_open does not.

The time of a wait is not the pod's.
"""

import re
from collections import deque
from collections.abc import Callable
from dataclasses import replace
from http import HTTPStatus
from urllib.parse import urlsplit

from kube32.contract import ABI, NAMES, text
from kube32.net.service_call import ServiceCall
from kube32.net.transfer import TransferOptions
from kube32.wasm.abi.grants import DENIED, Firewall
from kube32.wasm.abi.state import Interrupted, signed
from kube32.wasm.host import HostServices
from kube32.wasm.memory import PodMemory
from kube32.wasm.open_calls import OpenCall
from kube32.wasm.waits import Waits

_ERRORS, _MOST = ABI.errors, ABI.limits
_FAULT, _INVAL, _TOO_BIG = _ERRORS["K32_ERR_FAULT"], _ERRORS["K32_ERR_INVAL"], _ERRORS["K32_ERR_TOOBIG"]
_TIMEOUT, _NOTSUP = _ERRORS["K32_ERR_TIMEOUT"], _ERRORS["K32_ERR_NOTSUP"]
_AGAIN, _RESET = _ERRORS["K32_ERR_AGAIN"], _ERRORS["K32_ERR_CONNRESET"]
_STREAM, _MAY_WAIT, _UNVERIFIED, _OUTSIDE, _AWAIT = (
    ABI.constants[f"K32_HTTP_{name}"] for name in ("STREAM", "MAY_WAIT", "UNVERIFIED", "OUTSIDE", "AWAIT")
)
_U32_BYTES = 4
_METHOD = re.compile(rb"[A-Za-z]+")
_URL = re.compile(rb"https?://[A-Za-z0-9.-]+(?::([0-9]{1,5}))?([/?#][\x21-\x7e]*)?")
_HEADER = re.compile(r"([!#$%&'*+.^_`|~0-9A-Za-z-]+):([^\x00-\x08\x0a-\x1f\x7f]*)")
_PORTS = range(1, 65536)
_REMEMBERED_FAILURES = 4
_CAUSES = {
    ABI.errors["K32_ERR_NOENT"]: text.egress.unresolved,
    ABI.errors["K32_ERR_CERT"]: text.egress.untrusted,
    ABI.errors["K32_ERR_TLS"]: text.egress.no_tls,
    ABI.errors["K32_ERR_CONNREFUSED"]: text.egress.refused,
    ABI.errors["K32_ERR_HOSTUNREACH"]: text.egress.unreachable,
    _TIMEOUT: text.egress.timeout,
}


class CallFunctions:
    """The functions of the group `call`. `chain` returns the pods that the request came through which is served now."""

    def __init__(
        self,
        services: HostServices,
        memory: PodMemory,
        firewall: Firewall,
        waits: Waits,
        chain: Callable[[], str],
    ) -> None:
        self._services = services
        self._memory = memory
        self._firewall = firewall
        self._waits = waits
        self._chain = chain
        self._status = 0
        self._calls = services.open_calls
        self._awaited: OpenCall | None = None
        self._logged: deque[str] = deque(maxlen=_REMEMBERED_FAILURES)

    def functions(self) -> dict[str, Callable[..., int | None]]:
        """By ABI name."""
        return {
            "k32_http_call": self._call,
            "k32_http_status": lambda: self._status,
            "k32_pod_serial": self._pod_serial,
            "k32_http_open": self._open,
            "k32_http_send": self._send,
            "k32_http_recv": self._receive,
            "k32_http_wait": self._wait_for_news,
            "k32_http_close": self._close,
        }

    def _request(self, method: bytes, url: bytes, headers: bytes, timeout_ms: int) -> ServiceCall | None:
        """Without a body. None if the method or the URL is invalid."""
        url_parts = _URL.fullmatch(url)
        if not _METHOD.fullmatch(method) or url_parts is None or int(url_parts[1] or 80) not in _PORTS:
            return None
        target = url.decode().partition("#")[0]
        return ServiceCall(
            method.decode().upper(), target, _lines(headers), b"", timeout_ms / 1000, 0, self._chain()
        )

    def _pod_serial(self, name: int, length: int) -> int:
        if self._firewall.denies("call", "k32_pod_serial"):
            return DENIED
        if length > _MOST["url_bytes"] or not self._memory.holds(name, length):
            return _FAULT
        named = self._memory.read(name, length).decode(errors="replace")
        if not named.startswith(NAMES.device_route_prefix):
            return self._services.pod_serial(named)
        self._services.idleness.watches_reports = True
        return self._services.report_serial(named.removeprefix(NAMES.device_route_prefix))

    def _call(
        self,
        method: int,
        method_length: int,
        url: int,
        url_length: int,
        headers: int,
        headers_length: int,
        body: int,
        body_length: int,
        answer: int,
        capacity: int,
        length_at: int,
        timeout_ms: int,
    ) -> int:
        """The status of the answer, or an error."""
        self._status = 0
        if self._firewall.denies("call", "k32_http_call"):
            return DENIED
        ranges = (
            (method, method_length, 1, _MOST["method_bytes"]),
            (url, url_length, 1, _MOST["url_bytes"]),
            (headers, headers_length, 0, _MOST["call_headers_bytes"]),
            (body, body_length, 0, _MOST["request_bytes"]),
            (answer, capacity, 0, 0xFFFFFFFF),
            (length_at, _U32_BYTES, 0, _U32_BYTES),
        )
        if not all(least <= n <= most and self._memory.holds(at, n) for at, n, least, most in ranges):
            return _FAULT
        wanted_ms = signed(timeout_ms)
        limit_ms = min(wanted_ms, _MOST["call_timeout_max_ms"]) if wanted_ms > 0 else _MOST["call_timeout_ms"]
        verb, target, lines, data = (self._memory.read(at, size) for at, size, *_ in ranges[:4])
        if (request := self._request(verb, target, lines, limit_ms)) is None:
            return _INVAL
        call = replace(request, body=data, capacity=capacity)
        status, found = self._wait(call)
        self._waits.failed_calls += not 0 <= status < HTTPStatus.BAD_REQUEST
        if status < 0:
            self._log_failure(call.url, status, found.decode())
            found = b""
        self._status = max(status, 0)
        copied = found[:capacity]
        self._memory.write(answer, copied)
        self._memory.write(length_at, len(copied).to_bytes(_U32_BYTES, "little"))
        return _TOO_BIG if len(found) > capacity and status > 0 else status

    def _open(
        self,
        id_: int,
        method: int,
        method_length: int,
        url: int,
        url_length: int,
        headers: int,
        headers_length: int,
        roots: int,
        roots_length: int,
        body_bytes: int,
        timeout_ms: int,
        flags: int,
    ) -> int:
        if self._firewall.denies("call", "k32_http_open"):
            return DENIED
        ranges = (method, method_length), (url, url_length), (headers, headers_length), (roots, roots_length)
        if not all(self._memory.holds(*each) for each in ranges):
            return _FAULT
        if (
            method_length > _MOST["method_bytes"]
            or url_length + headers_length > _MOST["open_request_bytes"]
            or roots_length > _MOST["net_roots_bytes"]
        ):
            return _ERRORS["K32_ERR_NAMETOOLONG"]
        verb, target, lines, trusted = (self._memory.read(*each) for each in ranges)
        length = signed(body_bytes)
        is_stream = _is_stream(timeout_ms, length, flags)
        request = self._request(verb, target, lines, _step_ms(timeout_ms, is_stream))
        if request is None or length < -1 or flags & ~(_STREAM | _MAY_WAIT | _UNVERIFIED | _OUTSIDE):
            return _INVAL
        if self._services.call_service is None:
            return _NOTSUP
        if id_ in self._calls.by_id:
            return _ERRORS["K32_ERR_EXIST"]
        if flags & _MAY_WAIT and self._calls.is_freezing():
            return _AGAIN
        if len(self._calls.by_id) == _MOST["open_calls"]:
            return _ERRORS["K32_ERR_MFILE"]
        options = TransferOptions(
            None if length < 0 else length,
            trusted,
            not flags & _UNVERIFIED,
            bool(flags & _OUTSIDE),
            is_stream,
        )
        call = self._calls.by_id[id_] = OpenCall(request.url, options, self._tell)
        call.start(self._services.call_service(replace(request, transfer=call)))
        return 0

    def _tell(self, call: OpenCall) -> None:
        if call is self._awaited:
            self._waits.wake()
        else:
            self._calls.on_news()

    def _send(self, id_: int, data: int, length: int) -> int:
        if not self._memory.holds(data, length):
            return _FAULT
        if (call := self._calls.by_id.get(id_)) is None:
            return _RESET
        return self._logged_result(call, call.send(self._memory.read(data, length)))

    def _receive(self, id_: int, out: int, capacity: int, flags: int) -> int:
        if not self._memory.holds(out, capacity):
            return _FAULT
        if flags not in (0, _STREAM, _AWAIT):
            return _INVAL
        if (call := self._calls.by_id.get(id_)) is None:
            return _RESET
        if flags:
            call.delays_freeze = flags == _AWAIT
        found = call.receive(capacity) if capacity else 0
        if isinstance(found, int):
            return self._logged_result(call, found)
        self._memory.write(out, found)
        return len(found)

    def _wait_for_news(self, id_: int, timeout_ms: int) -> None:
        if (call := self._calls.by_id.get(id_)) is None:
            return
        self._awaited = call
        self._waits.until(lambda: not call.is_stalled, min(timeout_ms, _MOST["call_timeout_max_ms"]) / 1000)
        self._awaited = None
        if self._waits.interrupted:
            raise Interrupted

    def _close(self, id_: int) -> None:
        if call := self._calls.by_id.pop(id_, None):
            self._waits.failed_calls += call.has_error_status
            call.is_stalled = False
            call.abort()

    def _logged_result(self, call: OpenCall, result: int) -> int:
        if result < 0 and result != _AGAIN:
            self._waits.failed_calls += 1
            self._log_failure(call.url, result, call.cause)
        return result

    def _log_failure(self, url: str, error: int, cause: str) -> None:
        """Only for HTTPS, or if the cause is known. It omits the path, which may hold a secret."""
        if cause or url.startswith("https:"):
            cause = cause or _CAUSES.get(error, text.egress.other_cause)()
            line = text.egress.failed(host=urlsplit(url).netloc, error=error, cause=cause)
            if line not in self._logged:
                self._logged.append(line)
                self._services.log(line)

    def _wait(self, call: ServiceCall) -> tuple[int, bytes]:
        """Waits for the answer on the pod's own thread, so that the pod can be stopped meanwhile."""
        if self._services.call_service is None:
            return _NOTSUP, b""
        answer = self._calls.blocking = self._services.call_service(call)
        answer.add_done_callback(self._waits.wake)
        try:
            if self._waits.until(answer.done, call.timeout_s):
                return (_ERRORS["K32_ERR_IO"], b"") if answer.cancelled() else answer.result()
        finally:
            self._calls.blocking = None
            answer.cancel()
        if self._waits.interrupted:
            raise Interrupted
        return _TIMEOUT, b""


def _is_stream(wanted_ms: int, body_bytes: int, flags: int) -> bool:
    is_long = wanted_ms > _MOST["call_timeout_max_ms"] or not 0 <= body_bytes <= _MOST["stream_bytes"]
    return is_long or bool(flags & _STREAM)


def _step_ms(wanted_ms: int, is_stream: bool) -> int:
    """How long a call of k32_http_open waits for its server each time."""
    most_ms = _MOST["stream_timeout_ms" if is_stream else "call_timeout_max_ms"]
    return min(wanted_ms or most_ms, most_ms)


def _lines(raw: bytes) -> tuple[tuple[str, str], ...]:
    """Headers from "Name: value" lines; what cannot be a header is left out."""
    lines = raw.decode("utf-8", "replace").replace("\r\n", "\n").split("\n")
    return tuple((found[1], found[2].strip()) for line in lines if (found := _HEADER.fullmatch(line)))
