"""What an emulated chip is connected by: a pty, a TCP connection, or a serial port with control lines (RFC 2217)."""

import os
import select
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from serial.rfc2217 import PortManager
from tests.unit.build.device.chip import Chip

_LOOK_S = 0.2


class _Wire:
    """Carries bytes between a descriptor and a chip until it is cut."""

    def __init__(self, chip: Chip) -> None:
        self.chip = chip
        self.is_cut = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def begin(self) -> None:
        self._thread.start()

    def _run(self) -> None:
        raise NotImplementedError

    def cut(self) -> None:
        self.is_cut.set()
        if threading.current_thread() is not self._thread:
            self._thread.join()

    def _carry(self, read: Callable[[], bytes], descriptor: int, take: Callable[[bytes], None]) -> None:
        while not self.is_cut.is_set():
            if select.select([descriptor], [], [], _LOOK_S)[0]:
                try:
                    data = read()
                except OSError:
                    return
                if not data:
                    return
                take(data)


class PtyWire(_Wire):
    """A terminal device, as /dev/ttyACM0 is one. It has no control lines."""

    def __init__(self, chip: Chip, *, is_held: bool = True) -> None:
        """Unless it `is_held`, whoever looks for users of the port finds nobody."""
        super().__init__(chip)
        import tty  # not at the top, because TcpWire is also used on Windows

        self._ours, self._theirs = os.openpty()
        tty.setraw(self._theirs)
        self.port = os.ttyname(self._theirs)
        self._is_open, self._is_held = True, is_held
        if not is_held:
            os.close(self._theirs)
        chip.send, chip.vanish = self._send, self._vanish
        self.begin()

    def _send(self, data: bytes) -> None:
        while data:
            data = data[os.write(self._ours, data) :]

    def _vanish(self) -> None:
        """The cable is out: whoever has the port open gets an error."""
        self.is_cut.set()
        self._close()

    def _close(self) -> None:
        if self._is_open:
            self._is_open = False
            os.close(self._ours)
            if self._is_held:
                os.close(self._theirs)

    def _run(self) -> None:
        self._carry(self._read, self._ours, self.chip.receive)
        while not self._is_held and not self.is_cut.wait(_LOOK_S / 10):  # nobody has it open, yet or any more
            self._carry(self._read, self._ours, self.chip.receive)

    def _read(self) -> bytes:
        return os.read(self._ours, 65536)

    def cut(self) -> None:
        super().cut()
        self._close()


class TcpWire(_Wire):
    """`socket://`: bytes alone. With `has_lines` `rfc2217://`, which is a whole serial port; `at` a Unix socket."""

    def __init__(self, chip: Chip, *, has_lines: bool, at: Path | None = None) -> None:
        super().__init__(chip)
        self._has_lines = has_lines
        self._client: socket.socket | None = None
        if at is not None:
            self._listener = socket.socket(socket.AF_UNIX)
            self._listener.bind(str(at))
            self._listener.listen()
            self.port = str(at)
        else:
            self._listener = socket.create_server(("127.0.0.1", 0))
            place = f"127.0.0.1:{self._listener.getsockname()[1]}"
            self.port = f"rfc2217://{place}" if has_lines else f"socket://{place}"
        chip.send, chip.vanish = self._send, self._vanish
        self._manager: PortManager | None = None
        self.begin()

    def _send(self, data: bytes) -> None:
        if self._client is not None:
            if self._manager is not None:
                data = data.replace(b"\xff", b"\xff\xff")
            with suppress(OSError):
                self._client.sendall(data)

    def _vanish(self) -> None:
        self.is_cut.set()
        if self._client is not None:
            self._client.close()
        self._listener.close()

    def _run(self) -> None:
        while not self.is_cut.is_set():
            if not select.select([self._listener], [], [], _LOOK_S)[0]:
                continue
            self._client, _ = self._listener.accept()
            with self._client as client:
                if self._has_lines:
                    self._manager = PortManager(_Lines(self.chip), _Replies(client))
                self._carry(lambda: self._client.recv(65536), client.fileno(), self._take)

    def _take(self, data: bytes) -> None:
        self.chip.receive(b"".join(self._manager.filter(data)) if self._manager is not None else data)

    def cut(self) -> None:
        super().cut()
        self._listener.close()


class _Replies:
    """Where a PortManager writes its side of the protocol."""

    def __init__(self, client: socket.socket) -> None:
        self._client = client

    def write(self, data: bytes) -> None:
        with suppress(OSError):
            self._client.sendall(data)


class _Lines:
    """The serial port that a PortManager serves: its control lines reach the chip. Both are on when it is opened."""

    cts = dsr = ri = cd = False
    baudrate, bytesize, parity, stopbits = 115200, 8, "N", 1
    xonxoff = rtscts = dsrdtr = break_condition = False

    def __init__(self, chip: Chip) -> None:
        self._chip = chip
        self._dtr = self._rts = True

    @property
    def dtr(self) -> bool:
        return self._dtr

    @dtr.setter
    def dtr(self, value: bool) -> None:
        self._dtr = value
        self._chip.set_lines(self._dtr, self._rts)

    @property
    def rts(self) -> bool:
        return self._rts

    @rts.setter
    def rts(self, value: bool) -> None:
        self._rts = value
        self._chip.set_lines(self._dtr, self._rts)

    def reset_input_buffer(self) -> None:
        """What has come is on its way already."""

    def reset_output_buffer(self) -> None:
        """What was sent has arrived."""


@contextmanager
def connected(chip: Chip, kind: str = "lines") -> Iterator[str]:
    """The port of the chip while it is connected by a "pty", a "socket" or a port with control "lines"."""
    wire = PtyWire(chip) if kind == "pty" else TcpWire(chip, has_lines=kind == "lines")
    try:
        yield wire.port
    finally:
        wire.cut()
