"""A serial port."""

import _k32

from machine._wiring import number_of

_settings = {}  # by port: tx, rx, baudrate, bits, parity, stop, invert, de and rxbuf


class UART:
    """A port. What no call has set is as deployed, with 8 data bits, no parity and 1 stop bit."""

    INV_RX, INV_TX = 4, 32

    def __init__(self, id: int, *arguments: object, **keywords: object) -> None:
        self._port, self._received, self._timeout, self._gap = id, b"", 0, 0
        _settings[id] = _settings.get(id, [None, None])[:2] + [0, 8, None, 1, 0, None, 0]  # noqa: RUF005
        self.init(*arguments, **keywords)

    def init(
        self,
        baudrate: int = -1,
        bits: int = -1,
        parity: int | None = -1,
        stop: int = -1,
        *,
        tx: object = -1,
        rx: object = -1,
        de: object = -1,
        invert: int = -1,
        timeout: int = -1,
        timeout_char: int = -1,
        txbuf: int = -1,
        rxbuf: int = -1,
        rts: object = -1,
        cts: object = -1,
        flow: int = 0,
    ) -> None:
        """Changes the settings that are given. The chip holds the pin `de` high while it sends, for RS-485."""
        if flow or max(number_of(rts), number_of(cts)) >= 0:
            raise NotImplementedError("a pod's UART has no flow control; for RS-485, pass de=PIN")
        settings = _settings[self._port][:]
        for index, value in enumerate((tx, rx, baudrate or -1, bits, parity, stop, invert, de, rxbuf)):
            if value != -1:
                settings[index] = value
        self._connect(settings)
        _settings[self._port] = settings
        if timeout not in (-1, None):
            self._timeout = max(timeout, 0)
        if timeout_char != -1:
            self._gap = timeout_char

    def _connect(self, settings: list) -> None:
        tx, rx, baud, bits, parity, stop, invert, de, rxbuf = settings
        if not (5 <= bits <= 8 and stop in (1, 2)) or invert & ~36:
            raise ValueError("invalid bits, stop or invert")
        # The flags K32_UART_* of the pod ABI.
        flags = 8 - bits | (stop - 1) << 4 | (invert & 4) << 3 | (invert & 32) << 1
        flags |= 0 if parity is None else 4 << (parity & 1)
        tx, rx, de = number_of(tx), number_of(rx), number_of(de)
        baud = _k32.uart_setup(self._port, tx, rx, baud, flags, de, rxbuf)
        self._batch_ms = 6 + 130000 // (baud or 9600)  # the chip passes bytes on after a pause of ten

    def _call(self, function: object, *arguments: object) -> int:
        try:
            return function(self._port, *arguments)
        except OSError as error:
            if error.errno != 9:  # EBADF, as after a Pin has taken one of its pins
                raise
        self._connect(_settings[self._port])
        return function(self._port, *arguments)

    def _receive(self, wait_ms: int) -> int:
        if count := self._call(_k32.uart_receive, bytearray(), wait_ms):
            count = _k32.uart_receive(self._port, chunk := bytearray(min(count, 512)), 0)
        if count:
            self._received += memoryview(chunk)[:count]
        return count

    def _take(self, nbytes: int, is_line: bool) -> bytes | None:
        count = nbytes if nbytes >= 0 else max(1024, _settings[self._port][8])
        gap = self._timeout if is_line or nbytes >= 0 else min(self._timeout, 50)
        gap = max(self._gap, gap)
        gap, since = gap and max(gap, self._batch_ms), _k32.ticks_ms()
        while len(self._received) < count and not (is_line and b"\n" in self._received):
            left = (gap if self._received else self._timeout) - _k32.ticks_diff(_k32.ticks_ms(), since)
            if self._receive(max(0, min(left, 20))):  # short waits, so that handlers can run between them
                since = _k32.ticks_ms()
            elif left <= 0:
                break
        if is_line:
            count = self._received.find(b"\n", 0, count) + 1 or count
        data, self._received = self._received[:count], self._received[count:]
        return data if data or not count else None

    def any(self) -> int:
        """The number of bytes that can be read at once."""
        return len(self._received) + self._call(_k32.uart_receive, bytearray(), 0)

    def read(self, nbytes: int = -1) -> bytes | None:
        """Up to this many bytes; without a number, up to 1,024 or `rxbuf`. None if there are none."""
        return self._take(nbytes, False)

    def readline(self, size: int = -1) -> bytes | None:
        """Up to a line break."""
        return self._take(size, True)

    def readinto(self, buf: bytearray, nbytes: int = -1) -> int | None:
        """As `read`. Returns the number of bytes."""
        if not (data := self.read(len(buf) if nbytes < 0 else min(nbytes, len(buf)))):
            return None
        buf[: len(data)] = data
        return len(data)

    def write(self, buf: bytes | str) -> int:
        """Sends the bytes, and returns their number."""
        return self._call(_k32.uart_write, buf)

    def flush(self) -> None:
        """Does nothing, because `write` waits."""

    def deinit(self) -> None:
        """Releases the pins until the next call."""
        self._received = b""
        _k32.uart_setup(self._port, -1, -1, 0, 0, -1, 0)

    def txdone(self) -> bool:
        """Always true, because `write` waits."""
        return True

    def ioctl(self, request: int, mask: int) -> int:
        """For select.poll and asyncio's streams."""
        return mask & 4 | (mask & 1 and min(len(self._received) or self.any(), 1))
