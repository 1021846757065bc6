"""The tests' model of real USB serial ports.

Each port is a pty with a name such as ttyUSB0, USB ids, a socket and a stable symbolic link. It has a baud rate, DTR
and RTS, and the echo of a new tty. It can vanish, return under another number, and lose bytes.

A device has `baud`, `connect(cable)`, `receive(data)`, `set_lines(dtr, rts)`, `poll(now)` and `descriptors()`.
"""

import json
import math
import os
import select
import termios
import threading
import time
import tty
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from itertools import count
from pathlib import Path

from tests import warm
from tests.support.ports.site import port_driver as driver

_ECHOED_BYTES = 64  # one USB packet
_IDLE_S = 0.01


@dataclass(frozen=True)
class Adapter:
    """What USB shows of a port."""

    vendor: int
    product: int
    serial: str | None = None
    """With {mac} for a number that only this one has."""
    prefix: str = "ttyUSB"
    longest_write: float = math.inf
    """A longer write loses a byte."""
    rts_waits_for_dtr: bool = False
    """As with Windows' usbser.sys, the device sees a change of RTS only when DTR is next written."""


OWN_USB = Adapter(0x303A, 0x1001, "{mac}", "ttyACM")
CH340 = Adapter(0x1A86, 0x7523)
CP2102 = Adapter(0x10C4, 0xEA60, "0001")
CH343 = Adapter(0x1A86, 0x55D3, "58{mac}", "ttyACM")
CH343_ON_MACOS = Adapter(0x1A86, 0x55D3, "58{mac}", "ttyACM", longest_write=256)


def misread(data, sent_baud, read_baud):
    """What a UART at `read_baud` makes of bytes that were sent at `sent_baud`."""
    levels = "".join(f"0{f'{byte:08b}'[::-1]}1" for byte in data[:256])
    bit, result, edge = sent_baud / read_baud, bytearray(), levels.find("0")
    while edge >= 0:
        samples = [levels[int(edge + bit * (n + 0.5)) :][:1] or "1" for n in range(9)]
        is_start = samples[0] == "0"
        if is_start:
            result.append(int("".join(samples[:0:-1]), 2))
        edge = levels.find("0", math.floor(edge + bit * (9.5 if is_start else 0.5)) + 1)
    return bytes(result)


class Cable:
    """One device at one USB socket. `to_host` and `to_device` may change the bytes on their way."""

    def __init__(self, bus, device, adapter, socket):
        self.device, self.adapter, self.socket = device, adapter, socket
        self.to_host = self.to_device = lambda data: data
        self.path = ""
        """Its name under /dev, while it is connected and until another takes it."""
        self.other_name = ""
        """A further name in the listing, which a second driver has given the same bridge."""
        self.opens = 0
        self.is_open = False
        self.returns_at = math.inf
        self.master = None
        self._bus = bus
        self._baud = 0
        self._is_new = True
        self._records = self._unread = self._unsent = b""
        self._outbox = []

    @property
    def by_path(self):
        """Its symbolic link, as in /dev/serial/by-path."""
        return str(self._bus.folder / "by-path" / f"usb-{self.socket}")

    @property
    def is_connected(self):
        return self.master is not None

    def unplug(self):
        """The device keeps running, as with a supply of its own."""
        with self._bus.lock:
            self.returns_at = math.inf
            if self.master is None:
                return
            # An open slave keeps the pty's number from being given to another port.
            self._bus.retired.append(os.open(self.path, os.O_RDWR | os.O_NOCTTY))
            master, self.master, self.is_open = self.master, None, False
            self._bus.relist()
            Path(self.by_path).unlink()
            Path(self.path).unlink()
            os.close(master)

    def vanish(self, seconds):
        """It returns by itself."""
        with self._bus.lock:
            self.unplug()
            self.returns_at = time.monotonic() + seconds

    def replug(self, name=""):
        """Connects it under this name, else its former one if that is free, else the lowest free one."""
        with self._bus.lock:
            self.unplug()
            numbered = (str(self._bus.folder / f"{self.adapter.prefix}{number}") for number in count())
            if name or not self.path or os.path.lexists(self.path):
                self.path = name or next(one for one in numbered if not os.path.lexists(one))
            self.master, slave = os.openpty()
            tty.setraw(slave)
            os.set_blocking(self.master, False)
            Path(self.path).symlink_to(os.ttyname(slave))
            Path(self.by_path).symlink_to(self.path)
            os.close(slave)
            self._is_new, self._records, self._unsent = True, b"", b""
            self._bus.relist()

    def send(self, data):
        """The device transmits, at its present rate."""
        self._outbox.append((self.device.baud, data))

    def pump(self, now):
        """Moves what is due in both directions. Returns when it next has something to do by itself."""
        if now >= self.returns_at:
            self.replug()
        self._read_records()
        due = self.device.poll(now)
        while self._outbox:
            self._transmit(*self._outbox.pop(0))
        if self._unsent and self.is_open:
            with suppress(OSError):
                self._unsent = self._unsent[os.write(self.master, self._unsent) :]
        return min(due, self.returns_at)

    def _read_records(self):
        # Unlike a read, select makes the kernel pass on what the pty still holds.
        while self.master is not None and _select([self.master], [], [], 0)[0]:
            try:
                self._records += os.read(self.master, 1 << 16)
            except OSError:  # nobody has it open
                self._hang_up()
                return
            while self.master is not None and len(self._records) >= driver.HEADER.size:
                kind, size = driver.HEADER.unpack_from(self._records)
                end = driver.HEADER.size + size
                if len(self._records) < end:
                    break
                data, self._records = self._records[driver.HEADER.size : end], self._records[end:]
                self._take(kind, data)

    def _hang_up(self):
        if self.is_open:
            self.is_open, self._records, self._unsent = False, b"", b""
            self.device.set_lines(False, False)

    def _take(self, kind, data):
        if kind == driver.OPEN:
            self._open()
        elif kind == driver.BAUD:
            (self._baud,) = driver.WORD.unpack(data)
        elif kind == driver.RTS and self.adapter.rts_waits_for_dtr:
            pass
        elif kind in (driver.LINES, driver.RTS):
            (bits,) = driver.WORD.unpack(data)
            self.device.set_lines(bool(bits & termios.TIOCM_DTR), bool(bits & termios.TIOCM_RTS))
        else:
            if len(data) > self.adapter.longest_write:
                data = data[: self.adapter.longest_write] + data[self.adapter.longest_write + 1 :]
            self.device.receive(self._at_rates(self.to_device(data), self._baud, self.device.baud))

    def _open(self):
        """A new tty echoes until it is configured, so the chip gets its own waiting output back."""
        self.is_open = True
        self.opens += 1
        self.device.set_lines(True, True)
        if self._is_new and self._unread:
            self.device.receive(self._unread.replace(b"\r", b"\n"))
        self._is_new, self._unread = False, b""

    def _transmit(self, baud, data):
        if self.is_open:
            self._unsent += self._at_rates(self.to_host(data), baud, self._baud)
        elif self.adapter.vendor == OWN_USB.vendor:  # a bridge discards it
            self._unread = (self._unread + data)[:_ECHOED_BYTES]

    def _at_rates(self, data, sent_baud, read_baud):
        is_intact = self.adapter.vendor == OWN_USB.vendor or sent_baud == read_baud
        return data if is_intact else misread(data, sent_baud, read_baud)


_select = select.select  # the virtual clock replaces the module's


class Bus:
    """The serial ports of one computer, as files in `folder`. Something must call `pump`: see `running`."""

    def __init__(self, folder, monkeypatch, *, has_locations=True):
        self.folder = folder
        self.cables = []
        self.retired = []
        self.lock = threading.RLock()
        self.failing_listings = 0
        """So many of this process's next listings fail, as pyserial's does if a device leaves while it reads sysfs."""
        self._has_locations = has_locations
        (folder / "by-path").mkdir(parents=True)
        self.relist()
        listed = driver.install(folder, monkeypatch.setattr)
        monkeypatch.setattr("esp_pylib.serial_ports._comports", listed)

        def listed_or_failing():
            if self.failing_listings:
                self.failing_listings -= 1
                raise TypeError("int() can't convert non-string with explicit base")
            return listed()

        monkeypatch.setattr("serial.tools.list_ports.comports", listed_or_failing)
        monkeypatch.setenv("KUBE32_TEST_PORTS", str(folder))
        monkeypatch.setenv("PYTHONPATH", str(Path(driver.__file__).parent), prepend=os.pathsep)

    def plug(self, device, adapter=CH340):
        """Connects a device at a socket of its own, and powers it. Returns its cable."""
        with self.lock:
            cable = Cable(self, device, adapter, f"1-{len(self.cables) + 1}")
            self.cables.append(cable)
            cable.replug()
            device.connect(cable)
        return cable

    def swap(self, first, second):
        """Both vanish, and each returns under the other's name."""
        with self.lock:
            names = second.path, first.path
            first.unplug()
            second.unplug()
            first.replug(names[0])
            second.replug(names[1])

    def relist(self):
        rows = [
            {
                "device": name,
                "vid": cable.adapter.vendor,
                "pid": cable.adapter.product,
                "serial_number": self._serial(cable),
                "location": cable.socket if self._has_locations else None,
                "product": None,
                "description": "n/a",
            }
            for cable in self.cables
            for name in (cable.path, cable.other_name)
            if cable.is_connected and name
        ]
        new = self.folder / "listing.new"
        new.write_text(json.dumps(rows))
        new.replace(self.folder / driver.LISTING)

    def _serial(self, cable):
        mac = getattr(cable.device, "mac", b"").hex(":").upper()
        return cable.adapter.serial and cable.adapter.serial.format(mac=mac)

    def pump(self):
        """Returns when it next has something to do by itself."""
        with self.lock:
            now = time.monotonic()
            return min((cable.pump(now) for cable in self.cables), default=math.inf)

    def descriptors(self):
        """Those whose input `pump` waits for."""
        with self.lock:
            masters = [cable.master for cable in self.cables if cable.is_open]
            return masters + [one for cable in self.cables for one in cable.device.descriptors()]

    def close(self):
        for cable in self.cables:
            cable.unplug()
            cable.device.power_off()
        while self.retired:
            os.close(self.retired.pop())


@contextmanager
def running(folder, monkeypatch):
    """A bus in real time, for this process and those that it starts."""
    monkeypatch.setattr(warm, "MAINS", {})  # its server serves other tests too, and must not load the driver
    bus, is_over = Bus(folder, monkeypatch), threading.Event()

    def pump():
        while not is_over.is_set():
            bus.pump()
            with suppress(OSError):  # the test has just unplugged one
                _select(bus.descriptors(), [], [], _IDLE_S)

    thread = threading.Thread(target=pump, daemon=True)
    thread.start()
    try:
        yield bus
    finally:
        is_over.set()
        thread.join()
        bus.close()
