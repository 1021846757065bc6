"""A call on a node of 0.8.0, which has only k32_http_call. It blocks, and its response has no headers."""

import gc

import _k32

_BODY_BYTES = 16384
_DEFAULT_MS = 60000


class WholeCall:
    """As `_http.Call`."""

    def __init__(
        self, method: str, url: str, headers: str, data: bytes, size: int, timeout: int, flags: int
    ) -> None:
        if data or len(url) > 512 or size > _BODY_BYTES:
            raise OSError(95, "this call needs a node of 0.9.0: update the node")
        self._request = method, url, headers
        self._timeout = timeout or _DEFAULT_MS
        self._body = b""
        self._rest = None

    def write(self, data: bytes | str) -> None:
        self._body += bytes(memoryview(data))

    def read(self, data: bytearray) -> bytes:
        if self._rest is None:
            buffer, length = _buffer(), bytearray(4)
            try:
                status = _k32.http_call(*self._request, self._body, buffer, length, self._timeout)
            except OSError as error:
                if error.errno == 7:
                    raise OSError(95, "so large a response needs a node of 0.9.0: update the node")
                raise
            self._rest = memoryview(buffer)[: int.from_bytes(length, "little")]
            return b"HTTP/1.1 %d \r\nX-Kube32-Omitted-Headers: all\r\n\r\n" % status
        part, self._rest = self._rest[: len(data)], self._rest[len(data) :]
        return bytes(part)

    def close(self) -> None:
        """Does nothing, because the node holds nothing."""


def _buffer() -> bytearray:
    """A fragmented heap gives a smaller one, which still holds a short response."""
    gc.collect()
    size = min(_BODY_BYTES, gc.mem_free() // 2)
    while True:
        try:
            return bytearray(size)
        except MemoryError:
            if size <= 256:
                raise
            size = size * 3 // 4
