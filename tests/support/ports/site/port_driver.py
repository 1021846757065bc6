"""The computer's side of the port model: what a USB serial driver adds to a pty.

A pty has no control lines, and its rate affects nothing. So both reach the model in records, in order with the data.
"""

import fcntl
import json
import struct
import termios
from pathlib import Path
from types import SimpleNamespace

import serial
from serial.tools import list_ports

HEADER = struct.Struct("<cI")
OPEN, LINES, RTS, BAUD, DATA = b"O", b"L", b"R", b"B", b"D"
WORD = struct.Struct("I")
LISTING = "listing.json"
_BOTH = termios.TIOCM_DTR | termios.TIOCM_RTS
_NativeSerial, _native_ioctl = serial.Serial, fcntl.ioctl
_opened = {}


class ModelledSerial(_NativeSerial):
    """Any port outside `folder` is a plain one."""

    folder = None
    lines = 0

    def _reconfigure_port(self, force_update=False):
        super()._reconfigure_port(force_update)
        if not self.is_open and Path(self.portstr).is_relative_to(self.folder):
            _opened[self.fd], self.lines, self._sent_baud = self, _BOTH, 0  # Linux raises both lines
            self.record(OPEN)
        if _opened.get(self.fd) is self and self._sent_baud != self._baudrate:
            self._sent_baud = self._baudrate
            self.record(BAUD, WORD.pack(self._baudrate))

    def record(self, kind, data=b""):
        record = HEADER.pack(kind, len(data)) + data
        if self.is_open:
            super().write(record)
        else:
            with open(self.fd, "wb", buffering=0, closefd=False) as file:
                file.write(record)

    def open(self):
        try:
            super().open()
        except BaseException:
            self._forget()
            raise

    def write(self, data):
        if _opened.get(self.fd) is not self:
            return super().write(data)
        self.record(DATA, bytes(data))
        return len(data)

    def reset_output_buffer(self):
        if _opened.get(self.fd) is not self:  # it would cut a record
            super().reset_output_buffer()

    def close(self):
        self._forget()
        super().close()

    def _forget(self):
        for descriptor in [number for number, port in _opened.items() if port is self]:
            del _opened[descriptor]


def _ioctl(descriptor, request, *arguments):
    port = _opened.get(descriptor) if isinstance(descriptor, int) else None
    if port is None or request not in (
        termios.TIOCMGET,
        termios.TIOCMSET,
        termios.TIOCMBIS,
        termios.TIOCMBIC,
    ):
        return _native_ioctl(descriptor, request, *arguments)
    if request != termios.TIOCMGET:
        (bits,) = WORD.unpack(arguments[0])
        changed = {termios.TIOCMBIS: port.lines | bits, termios.TIOCMBIC: port.lines & ~bits}
        port.lines = changed.get(request, bits)
        is_only_rts = request != termios.TIOCMSET and bits == termios.TIOCM_RTS
        port.record(RTS if is_only_rts else LINES, WORD.pack(port.lines))
    return WORD.pack(port.lines)


def install(folder, patch):
    """Makes pyserial list and open the ports in `folder`. `patch` is setattr, or monkeypatch's."""

    def listed(include_links=False):
        return [SimpleNamespace(**one) for one in json.loads(Path(folder, LISTING).read_text())]

    patch(ModelledSerial, "folder", Path(folder))
    patch(serial, "Serial", ModelledSerial)
    patch(fcntl, "ioctl", _ioctl)
    patch(list_ports, "comports", listed)
    return listed
