"""k32_http_call: a pod asks a Service or the API server, and waits for the answer.

The time of the wait is not the pod's. It ends early when the pod is to freeze, so that no pod that waits for others,
which may themselves be moving, is kept from moving.
"""

import re
from collections import deque
from collections.abc import Callable
from urllib.parse import urlsplit

from kube32.contract import ABI, text
from kube32.net.service_call import ServiceCall
from kube32.wasm.abi.grants import DENIED, Firewall
from kube32.wasm.abi.state import Interrupted, signed
from kube32.wasm.host import HostServices
from kube32.wasm.memory import PodMemory
from kube32.wasm.waits import Waits

_ERRORS, _MOST = ABI.errors, ABI.limits
_FAULT, _INVAL, _TOO_BIG = _ERRORS["K32_ERR_FAULT"], _ERRORS["K32_ERR_INVAL"], _ERRORS["K32_ERR_TOOBIG"]
_TIMEOUT, _NOTSUP = _ERRORS["K32_ERR_TIMEOUT"], _ERRORS["K32_ERR_NOTSUP"]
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
        self._logged: deque[str] = deque(maxlen=_REMEMBERED_FAILURES)

    def functions(self) -> dict[str, Callable[..., int | None]]:
        """By ABI name."""
        return {
            "k32_http_call": self._call,
            "k32_http_status": lambda: self._status,
            "k32_pod_serial": self._pod_serial,
        }

    def _pod_serial(self, name: int, length: int) -> int:
        if self._firewall.denies("call", "k32_pod_serial"):
            return DENIED
        if length > _MOST["url_bytes"] or not self._memory.holds(name, length):
            return _FAULT
        return self._services.pod_serial(self._memory.read(name, length).decode(errors="replace"))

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
        verb, target = self._memory.read(method, method_length), self._memory.read(url, url_length)
        url_parts = _URL.fullmatch(target)
        if not _METHOD.fullmatch(verb) or url_parts is None or int(url_parts[1] or 80) not in _PORTS:
            return _INVAL
        wanted_ms = signed(timeout_ms)
        limit_ms = min(wanted_ms, _MOST["call_timeout_max_ms"]) if wanted_ms > 0 else _MOST["call_timeout_ms"]
        call = ServiceCall(
            verb.decode().upper(),
            target.decode().partition("#")[0],
            _lines(self._memory.read(headers, headers_length)),
            self._memory.read(body, body_length),
            limit_ms / 1000,
            capacity,
            self._chain(),
        )
        status, found = self._wait(call)
        if status < 0:
            self._log_failure(call.url, status, found.decode())
            found = b""
        self._status = max(status, 0)
        copied = found[:capacity]
        self._memory.write(answer, copied)
        self._memory.write(length_at, len(copied).to_bytes(_U32_BYTES, "little"))
        return _TOO_BIG if len(found) > capacity and status > 0 else status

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
        answer = self._services.call_service(call)
        answer.add_done_callback(self._waits.wake)
        if self._waits.until(answer.done, call.timeout_s):
            return answer.result()
        answer.cancel()
        if self._waits.interrupted:
            raise Interrupted
        return _TIMEOUT, b""


def _lines(raw: bytes) -> tuple[tuple[str, str], ...]:
    """Headers from "Name: value" lines; what cannot be a header is left out."""
    lines = raw.decode("utf-8", "replace").replace("\r\n", "\n").split("\n")
    return tuple((found[1], found[2].strip()) for line in lines if (found := _HEADER.fullmatch(line)))
