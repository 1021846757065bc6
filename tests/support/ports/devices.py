"""What can be plugged into the port model: a board with some firmware, and a printer.

A firmware has `boot()`, `halt()`, `receive(data)`, `poll(now)` and `descriptors()`, and calls its `print`.
"""

import math
import os
import re
import struct
import subprocess
import tty
from contextlib import suppress
from dataclasses import replace

from tests.support.ports.bus import OWN_USB
from tests.unit.build.device.chip import Chip, Mode

from kube32.formats.link_frames import LINK_LIMITS, TYPE, Decoder, Frame

_PIECE = re.compile(rb"(\xf8[^\xf8\xf9]*\xf9?|[^\xf8\n]*\n)")
_RATE = struct.Struct("<BI")  # how `hello` and `welcome` begin
_ROM_RETRY_S = 0.3
_WATCHDOG_RETRIES, _WATCHDOG_GONE_S = 7, 0.8
_DETACHED_S = 0.4


class Board(Chip):
    """An ESP32-S3. It is blank, or runs `other` firmware, until an image is flashed; then it runs `kube32`.

    Its firmware sees no baud rate. As the chip's UART does, the board changes its rate after the link's `welcome`.
    """

    def __init__(self, kube32, *, other=None, is_flashed=False, **hardware):
        super().__init__(**hardware)
        self.kube32, self.other = kube32, other
        self.cable = self.running = None
        self.downloads = 0
        """How often it has entered download mode."""
        self._link_baud = self._offered_baud = LINK_LIMITS.console_baud
        self._decoder, self._half_frame = Decoder(), b""
        self._retries, self._retry_at = 0, 0.0
        self._has_download_flag = self._is_in_reset = False
        if is_flashed:
            self.flash[0] = self.flash[0x20000] = 0xE9
            self.flash[0x8000:0x8002] = b"\xaa\x50"

    @property
    def baud(self):
        if self.running is not None:
            return getattr(self.running, "baud", self._link_baud)
        return self.baud_rates[-1] if self.baud_rates else LINK_LIMITS.console_baud

    def connect(self, cable):
        self.cable, self.send, self.banner = cable, cable.send, ""
        self.start()

    def set_lines(self, dtr, rts):
        """The chip's own USB port latches DTR, and resets on RTS alone."""
        if self.cable.adapter is not OWN_USB:
            super().set_lines(dtr, rts)
            return
        if not rts:
            self._has_download_flag = dtr
        was_in_reset, self._is_in_reset = self._is_in_reset, rts and not dtr
        if self._is_in_reset and not was_in_reset:
            self.start(download=self._has_download_flag)

    def start(self, *, download=False):
        """A reset."""
        self.power_off()
        self.baud_rates.clear()
        self._link_baud, self._half_frame, self._retries = LINK_LIMITS.console_baud, b"", 0
        self.send(b"rst:0x1 (POWERON)\r\n")
        super().start(download=download)
        self.downloads += self.mode == Mode.ROM
        if self.mode == Mode.APP:
            self.running = self.kube32 if self.has_firmware else self.other
        if self.running is not None:
            self.running.print = self._print
            self.running.boot()

    def power_off(self):
        if self.running is not None:
            self.running.halt()
        self.running = None

    def receive(self, data):
        if self.running is None:
            super().receive(data)
            return
        frames = [one for one in self._decoder.feed(data) if isinstance(one, Frame)]
        for frame in frames:
            if frame.type == TYPE.hello:
                self._offered_baud = _RATE.unpack_from(frame.payload)[1]
            elif frame.type == TYPE.bye:
                self._link_baud = LINK_LIMITS.console_baud
        self.running.receive(data)

    def poll(self, now):
        if self.running is not None:
            return self.running.poll(now)
        if self.mode != Mode.APP:
            return math.inf
        if now >= self._retry_at:
            self._retry_boot(now)
        return self._retry_at

    def descriptors(self):
        return self.running.descriptors() if self.running is not None else []

    def _retry_boot(self, now):
        """The ROM of a blank chip, until its watchdog resets it."""
        self.send(b"invalid header: 0xffffffff\r\n")
        self._retries, self._retry_at = self._retries + 1, now + _ROM_RETRY_S
        if self._retries > _WATCHDOG_RETRIES:
            self._retry_at = now + _WATCHDOG_GONE_S
            self._detach(_WATCHDOG_GONE_S)
            self.start()

    def _detach(self, seconds):
        if self.cable.adapter is OWN_USB and self.cable.is_connected:
            self.cable.vanish(seconds)

    def _print(self, data):
        pieces = [one for one in _PIECE.split(self._half_frame + data) if one]
        is_cut = bool(pieces) and pieces[-1].startswith(b"\xf8") and not pieces[-1].endswith(b"\xf9")
        self._half_frame = pieces.pop() if is_cut else b""
        for piece in pieces:
            if piece.startswith(b"\xf8") and self.cable.adapter is not OWN_USB:
                self._send_frame(piece)
                continue
            if piece.startswith((b"K32_BOOT", b"K32_WAITING")):
                self._link_baud = LINK_LIMITS.console_baud
            if piece.startswith(b"K32_BOOT"):
                self._detach(_DETACHED_S)
            self.send(piece)

    def _send_frame(self, encoded):
        frame = next(Decoder().feed(encoded), None)
        kind = frame.type if isinstance(frame, Frame) else None
        if kind == TYPE.welcome:
            encoded = replace(frame, payload=_RATE.pack(frame.payload[0], self._offered_baud)).encode()
        self.send(encoded)
        rates = {TYPE.welcome: self._offered_baud, TYPE.bye: LINK_LIMITS.console_baud}
        self._link_baud = rates.get(kind, self._link_baud)


class K32node:
    """The real firmware, as a process. `prefix` goes before its command line, and `options` after."""

    def __init__(self, program, folder, name, *options, prefix=()):
        self.print = None
        self._command = [*prefix, program, "--name", name, "--data-dir", folder, *options]
        self._process = self._master = self._slave = None

    def boot(self):
        self._master, self._slave = os.openpty()
        tty.setraw(self._slave)
        os.set_blocking(self._master, False)
        self._unsent = b""
        command = [*self._command, "--console", os.ttyname(self._slave)]
        self._process = subprocess.Popen(command, stdout=subprocess.DEVNULL)

    def halt(self):
        self._process.kill()
        self._process.wait()
        os.close(self._master)
        os.close(self._slave)

    def receive(self, data):
        self._unsent += data

    def poll(self, now):
        with suppress(BlockingIOError):
            self._unsent = self._unsent[os.write(self._master, self._unsent) :]
        with suppress(BlockingIOError):
            self.print(os.read(self._master, 1 << 16))
        return math.inf

    def descriptors(self):
        return [self._master]


class OtherFirmware:
    """It prints `line` every second at `baud`, and may echo its input as a REPL does."""

    def __init__(self, line=b"", baud=LINK_LIMITS.console_baud, *, echoes=False):
        self.print = None
        self.baud, self._line, self._echoes, self._due = baud, line, echoes, 0.0

    def boot(self): ...

    def halt(self): ...

    def receive(self, data):
        if self._echoes:
            self.print(data.replace(b"\xf8", b""))

    def poll(self, now):
        if now >= self._due:
            self._due = now + 1
            self.print(self._line)
        return self._due

    def descriptors(self):
        return []


class Printer(OtherFirmware):
    """A 3D printer behind a bridge. Each opening of its port resets it: see its cable's `opens`."""

    def __init__(self):
        super().__init__(b"ok T:210.0 /210.0\n")
        self.received = b""

    def connect(self, cable):
        self.print = cable.send

    def set_lines(self, dtr, rts): ...

    def power_off(self): ...

    def receive(self, data):
        self.received += data
