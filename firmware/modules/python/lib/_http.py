"""The node's HTTP call, for `requests` and `Device`. A wait suspends the thread, as a sleep does."""

import _k32
from micropython import const

# As in port/sockets.c.
_NET_GUARD = const(8)
_HTTP_OPEN = const(9)
_HTTP_SEND = const(10)
_HTTP_RECV = const(11)
_HTTP_CLOSE = const(12)
_K32_HTTP_STREAM = const(1)
_K32_HTTP_MAY_WAIT = const(2)
_EAGAIN = const(11)
_EMFILE = const(24)
_USES_THREAD = const(0)


def _checked(value: int) -> int:
    if value < 0:
        error = OSError
        try:
            from _http_errors import error
        finally:  # an import needs a free file handle; `except` would take more heap
            raise error(-value)
    return value


class Call:
    """It is closed when it is collected. Its id is negative, unlike that of a socket."""

    id = 0  # the latest one; a snapshot has it, so no id is used again after a restore

    def __init__(self) -> None:
        self.id = Call.id = Call.id - 1
        self.guard = _k32.net(_NET_GUARD, self.id)

    def run(self, key: int, *args: object) -> int:
        while (value := _k32.net(key, self.id, *args)) == -_EAGAIN:  # it has waited
            if _USES_THREAD and _k32.thread() <= 0:
                _k32.join(0)
        return value

    def write(self, data: bytes | str) -> None:
        """Empty data ends a body of unknown length."""
        data = memoryview(data)
        while data := data[_checked(self.run(_HTTP_SEND, data)) :]:
            pass

    def read(self, data: bytearray) -> bytes:
        """What has arrived, through this buffer, or b"" at the end. After an empty buffer, no migration waits."""
        size = _checked(self.run(_HTTP_RECV, data, 0 if data else _K32_HTTP_STREAM))
        return bytes(memoryview(data)[:size])

    def close(self) -> None:
        _k32.net(_HTTP_CLOSE, self.id)


def begin(method: str, url: str, headers: str, data: bytes, size: int, timeout: int, flags: int) -> Call:
    """As k32_http_open, with the roots as `data`."""
    if _k32.thread() > 0:
        flags |= _K32_HTTP_MAY_WAIT
    call = Call()
    args = method, url, headers, data, size, timeout, flags
    if (value := call.run(_HTTP_OPEN, *args)) == -_EMFILE:
        import gc

        gc.collect()  # closes the dropped calls
        value = call.run(_HTTP_OPEN, *args)
    if value < 0:
        call.close()
    _checked(value)
    return call
