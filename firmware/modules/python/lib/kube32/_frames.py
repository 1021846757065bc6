"""Finds the frames of a part that sends by itself."""

import _k32
from micropython import const

from kube32 import every

if False:  # for editors
    from collections.abc import Callable

    from machine import UART

_LONGEST_FRAME = const(2048)
_CHUNK_BYTES = const(256)
_CHUNKS = const(32)  # in one turn, so that an endless stream cannot block the driver


class Frames:
    """The result of `driver.frames`. It reads every 50 ms, because a full port drops the newest bytes."""

    def __init__(self, port: UART, start: bytes, length: object, end: bytes, check: Callable | None) -> None:
        if not (type(start) is type(end) is bytes and ((start or check) if length else end)):
            raise ValueError("frames() needs bytes as end, or a length with a start or a check")
        self._port, self._format = port, (start, length, end, check)
        self._pending, self._newest = b"", None
        # Without a start, only a pause shows that the next byte begins a frame.
        _k32.sleep(9, False)
        self._is_partial = not (start or length) and port.any()
        every(0.05)(self._receive)

    def newest(self) -> bytes | None:
        """The latest intact frame, with its start and end. None if none has arrived since the last call."""
        self._receive()
        frame, self._newest = self._newest, None
        return frame

    def _receive(self) -> None:
        for _ in range(_CHUNKS):
            if not (count := self._port.any()):
                return
            self._pending += self._port.read(min(count, _CHUNK_BYTES))
            while self._pending and (used := self._scan(self._pending)):
                self._pending = self._pending[used:]

    def _scan(self, data: bytes) -> int:
        """Returns how many bytes are dealt with, or 0 if more are needed."""
        start, length, end, check = self._format
        if at := data.find(start):
            return at if at > 0 else max(0, len(data) - len(start) + 1)
        if length:
            try:
                size = length(data) if callable(length) else length
            except IndexError:
                size = len(data) + 1
        else:
            at = data.find(end, len(start))
            size = len(data) + 1 if at < 0 else at + len(end)
            if start and at > 0 and (again := data.find(start, len(start), at)) > 0:
                return again  # the frame before it was cut off
        is_line = not (start or length)
        if not len(start) < size <= _LONGEST_FRAME:
            self._is_partial = is_line
            return _LONGEST_FRAME // 2 if is_line else 1
        if size > len(data):
            return 0
        try:
            is_intact = not self._is_partial and (not check or check(data[:size]))
        except (IndexError, ValueError):
            is_intact = False
        self._is_partial = False
        if is_intact:
            self._newest = data[:size]
        return size if is_intact or is_line else 1
