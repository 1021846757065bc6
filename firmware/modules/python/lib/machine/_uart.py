"""A serial port."""

import _k32


class UART:
    """A port with 8 data bits, no parity and 1 stop bit. Its pins and speed are set when the pod is deployed.

    A call that finds too few bytes waits 50 ms for more, even with a timeout of 0.
    """

    def __init__(self, id: int, baudrate: int = 0, *arguments: object, **keywords: object) -> None:
        self._port, self._received, self._timeout = id, b"", 0
        self.init(baudrate, *arguments, **keywords)

    def init(
        self,
        baudrate: int = 0,
        bits: int = 8,
        parity: int | None = None,
        stop: int = 1,
        *,
        timeout: int | None = None,
        timeout_char: int = 0,
        tx: object = None,
        rx: object = None,
        txbuf: int = 0,
        rxbuf: int = 0,
    ) -> None:
        """`timeout` is the wait for the first byte, in ms. A pause of 50 ms ends a read."""
        if (bits, parity, stop) != (8, None, 1):
            raise NotImplementedError("a pod's UART has 8 data bits, no parity and 1 stop bit")
        actual = int(_k32.getenv(f"UART{self._port}_BAUD", "0"))
        if baudrate and actual and baudrate != actual:
            raise ValueError(
                f"UART {self._port} was deployed with {actual} baud, and cannot change to {baudrate}"
            )
        if timeout is not None:
            self._timeout = timeout

    def _receive(self, count: int) -> int:
        chunk = bytearray(min(count, 256))
        count = _k32.uart_read(self._port, chunk)
        self._received += chunk[:count]
        return count

    def _take(self, count: int, is_line: bool) -> bytes | None:
        start = _k32.ticks_ms()
        while len(self._received) < count and not (is_line and b"\n" in self._received):
            if not self._receive(count - len(self._received)) and (
                self._received or _k32.ticks_diff(_k32.ticks_ms(), start) >= self._timeout
            ):
                break
        if is_line:
            count = self._received.find(b"\n") + 1 or count
        data, self._received = self._received[:count], self._received[count:]
        return data or None

    def any(self) -> int:
        """The number of bytes that can be read at once."""
        if len(self._received) < 256:
            self._receive(256)
        return len(self._received)

    def read(self, nbytes: int = -1) -> bytes | None:
        """Up to this many bytes, or up to 1,024 without a number. None if there are none."""
        return self._take(1024 if nbytes < 0 else nbytes, False)

    def readline(self) -> bytes | None:
        """Up to a line break."""
        return self._take(1024, True)

    def readinto(self, buf: bytearray, nbytes: int = -1) -> int | None:
        """As `read`. Returns the number of bytes."""
        if not (data := self.read(len(buf) if nbytes < 0 else min(nbytes, len(buf)))):
            return None
        buf[: len(data)] = data
        return len(data)

    def write(self, buf: bytes | str) -> int:
        """Sends the bytes, and returns their number."""
        return _k32.uart_write(self._port, buf)

    def flush(self) -> None:
        """Does nothing, because `write` waits."""

    deinit = flush

    def txdone(self) -> bool:
        """Always true, because `write` waits."""
        return True

    def ioctl(self, request: int, mask: int) -> int:
        """For select.poll and asyncio's streams."""
        return mask & 4 or (mask & 1 and min(len(self._received) or self._receive(1), 1))
