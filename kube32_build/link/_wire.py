"""An open serial port for an event loop. pyserial blocks, so one thread reads and another writes."""

import asyncio
import queue
import select
import socket
import threading
from collections.abc import Callable
from contextlib import suppress

import serial

_READ_BYTES = 4096
_LOOK_S = 0.1
_MOST_WAITING = 256  # writes; more are dropped, as the board is not reading
_DRAIN_S = 2


class Wire:
    """`receive` is called on the loop. `is_lost` is set when the port fails."""

    def __init__(self, device: serial.Serial, receive: Callable[[bytes], None]) -> None:
        self.is_lost = False
        self._device = device
        self._receive = receive
        self._loop = asyncio.get_running_loop()
        self._outbox: queue.SimpleQueue[bytes | int | None] = queue.SimpleQueue()
        self._is_closing = self._ignores_input = False
        if (connection := getattr(device, "_socket", None)) is not None:  # a port on the network
            with suppress(OSError):
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._reader = threading.Thread(target=self._guarded, args=(self._read,), daemon=True)
        self._writer = threading.Thread(target=self._guarded, args=(self._write,), daemon=True)
        self._reader.start()
        self._writer.start()

    def write(self, data: bytes) -> None:
        """Never blocks."""
        if self._outbox.qsize() < _MOST_WAITING:
            self._outbox.put(data)

    def set_baud_rate(self, baud: int) -> None:
        """What has been written is still sent at the old rate."""
        self._outbox.put(baud)

    def ignore_input(self) -> None:
        """`receive` is not called again."""
        self._ignores_input = True

    def close(self) -> None:
        """Blocks until the last bytes are sent, or for a few seconds."""
        self._outbox.put(None)
        self._writer.join(_DRAIN_S)
        self._is_closing = True
        self._reader.join(_DRAIN_S)
        if self._writer.is_alive() or self.is_lost:
            with suppress(Exception):  # Linux would wait 30 s for output that the board does not accept
                self._device.reset_output_buffer()
        with suppress(serial.SerialException, OSError):
            self._device.close()

    def _guarded(self, work: Callable[[], None]) -> None:
        with suppress(Exception):  # an unplugged port also raises termios.error, which exists only on Unix
            work()
            return
        self.is_lost = True

    def _read(self) -> None:
        device = self._device
        try:
            descriptor = device.fileno()
            device.timeout = 0
        except OSError:  # a port of Windows, or RFC 2217
            descriptor = None
        while not self._is_closing:
            if descriptor is None:
                data = device.read(max(1, device.in_waiting))
            else:  # a socket's in_waiting is at most 1
                data = device.read(_READ_BYTES) if select.select([descriptor], [], [], _LOOK_S)[0] else b""
            if data:
                self._loop.call_soon_threadsafe(self._deliver, data)

    def _deliver(self, data: bytes) -> None:
        if not self._ignores_input:
            self._receive(data)

    def _write(self) -> None:
        while (item := self._outbox.get()) is not None and not self._is_closing:
            if isinstance(item, int):
                self._device.flush()
                self._device.baudrate = item
            else:
                with suppress(serial.SerialTimeoutException):  # the session repeats what was lost
                    self._device.write(item)
