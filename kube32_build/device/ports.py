"""The serial ports of this computer: which of them are boards, who else uses them, and how they are opened."""

import errno
import os
import stat
import sys
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import cast

import serial
from serial.tools import list_ports
from serial.urlhandler import protocol_socket

from kube32.system.sockets import unix_socket
from kube32_build.device.errors import DeviceError, Exit

ESPRESSIF, WCH, SILICON_LABS = 0x303A, 0x1A86, 0x10C4
# The chip's own USB, and the bridges that boards with an ESP32 have. Other bridges belong to other things as well.
_BRIDGES = {ESPRESSIF: "USB Serial/JTAG", WCH: "a CH340 bridge", SILICON_LABS: "a CP210x bridge"}
# WCH's newer bridges, by product ID. They keep up at full speed.
_NEWER_WCH = {0x55D2: "CH342", 0x55D3: "CH343", 0x55D4: "CH9102"}
CONSOLE_BAUD = 115200
_WRITE_TIMEOUT_S = 1.0


@dataclass(frozen=True, slots=True)
class Port:
    """A serial port. `serial` is that of the USB device: for the chip's own USB its MAC address."""

    path: str
    vendor: int | None = None
    serial: str = ""
    description: str = ""
    product: int | None = None
    shares_serial: bool = False
    """Another port has the same serial number, as CP2102 bridges do from the factory."""

    @property
    def drops_bytes(self) -> bool:
        """Whether it loses some of what comes without a pause."""
        return self.vendor == WCH and self.product not in _NEWER_WCH

    @property
    def kind(self) -> str:
        """What is at its other end, for people."""
        if self.vendor == WCH and self.product in _NEWER_WCH:
            return f"a {_NEWER_WCH[self.product]} bridge"
        return _BRIDGES.get(self.vendor or 0, self.description or "a serial port")


def all_ports() -> list[Port]:
    """Every serial port that this computer lists."""
    listed = sorted(list_ports.comports(), key=lambda one: str(one.device))
    serials = [one.serial_number for one in listed if one.serial_number]
    return [
        Port(
            one.device,
            one.vid,
            one.serial_number or "",
            one.product or one.description or "",
            one.pid,
            serials.count(one.serial_number or "") > 1,
        )
        for one in listed
    ]


def boards() -> list[Port]:
    """The ports that have a board, by their USB ids."""
    return [port for port in all_ports() if port.vendor in _BRIDGES]


def choose(path: str = "", mac: str = "", describe: Callable[[Port], str] = lambda port: "") -> Port:
    """The port that is named, or the one with this MAC address, or the only one with a board. Nothing is guessed.
    `describe` says more of a port where several are listed. Raises DeviceError.
    """
    listed = all_ports()
    if path:
        return next((port for port in listed if port.path == path), Port(path))
    found = [port for port in listed if port.vendor in _BRIDGES]
    if mac:
        wanted = _digits(mac)
        matching = [port for port in found if wanted == _digits(port.serial)] or [
            port for port in found if wanted == _digits(describe(port).rpartition("mac ")[2])
        ]
        if not wanted or len(matching) != 1:
            raise DeviceError(
                f"no board with the MAC address {mac} is connected{_list(found, describe)}", Exit.PORT
            )
        return matching[0]
    if not found:
        others = (
            f" (other serial ports, for --port: {', '.join(port.path for port in listed)})" if listed else ""
        )
        raise DeviceError(
            "no board is connected: check that the USB cable carries data, not only power, and run kube32-build doctor"
            + others,
            Exit.PORT,
        )
    if len(found) > 1:
        raise DeviceError(
            f"several boards are connected; choose one with --port or --mac{_list(found, describe)}",
            Exit.PORT,
        )
    return found[0]


def whereabouts(port: Port) -> Port:
    """The port of the same USB device, which may have another path by now."""
    if not port.serial or port.shares_serial:
        return port
    same = [one for one in all_ports() if (one.vendor, one.serial) == (port.vendor, port.serial)]
    return same[0] if len(same) == 1 else port


def canonical(port: Port) -> Port:
    """The port under a name that is the same for every command, even if it was given as /dev/serial/by-id/NAME."""
    if sys.platform == "win32" or "://" in port.path:
        return port
    path = Path(port.path).absolute()
    real = (one for one in all_ports() if one.path == str(path.resolve())) if path.is_symlink() else iter(())
    return next(real, replace(port, path=str(path)))


def _digits(text: str) -> str:
    """A MAC address without what people put between its digits."""
    return "".join(c for c in text.lower() if c in "0123456789abcdef")


def _list(ports: list[Port], describe: Callable[[Port], str]) -> str:
    lines = (
        f"\n  {port.path}  {port.serial or '-'}  {port.kind}  {describe(port)}".rstrip() for port in ports
    )
    return "".join(lines)


class _UnixSocket(protocol_socket.Serial):
    """The console of a board that is a process of this computer: `k32node --console PATH`."""

    def open(self) -> None:
        """Connects. Raises OSError."""
        made = unix_socket()
        try:
            made.connect(str(self.portstr))
        except OSError:
            made.close()
            raise
        made.setblocking(False)
        self.logger, self._socket, self.is_open = None, made, True


def open_port(port: Port, baud: int = CONSOLE_BAUD) -> serial.Serial:
    """Opens a port without resetting the board. Raises DeviceError; `look` would have said more."""
    made: serial.Serial
    if sys.platform != "win32" and Path(port.path).is_socket():
        made = cast(serial.Serial, _UnixSocket())
        made.port = port.path
    else:
        made = serial.serial_for_url(port.path, baud, exclusive=True, do_not_open=True)
    # RTS without DTR would hold the chip in reset: so RTS goes first, and DTR when the port is open.
    made.rts = False
    if sys.platform == "win32":  # sets both lines at once, and would raise DTR for the handshake
        made.dtr = False
    else:
        made.dsrdtr = True
    made.timeout = 0.1
    # The chip's USB port accepts no more data until its firmware reads. pyserial has no such limit for RFC 2217.
    if not port.path.lower().startswith("rfc2217://"):
        made.write_timeout = _WRITE_TIMEOUT_S
    try:
        made.open()
    except (serial.SerialException, OSError, ValueError) as error:
        raise DeviceError(f"{port.path} cannot be opened: {_cause(error)}", Exit.PORT) from None
    try:
        made.dsrdtr = False
        made.dtr = False
    except OSError:
        pass  # a port without control lines
    return made


def _cause(error: Exception) -> str:
    number = getattr(error, "errno", None)
    # On Windows a busy port is "access denied", which pyserial passes on as text only.
    if number in (errno.EAGAIN, errno.EBUSY) or (sys.platform == "win32" and "PermissionError" in str(error)):
        return "another program is using it"
    return os.strerror(number) if number else str(error)


def look(port: Port) -> None:
    """Raises DeviceError if somebody uses the port, or it may not be used, with words that tell what to do.

    The process of the board's USB link shares the port, and so does not count.
    """
    from kube32_build.link._control import process_id  # it imports this module

    path = Path(port.path)
    if "://" in port.path or sys.platform == "win32":
        return
    if not path.exists():
        raise DeviceError(f"{path} does not exist; is the board still connected?", Exit.PORT)
    if not _is_serial(path):
        raise DeviceError(
            f"{path} is not a serial port; list the connected boards with kube32-build doctor", Exit.PORT
        )
    if not os.access(path, os.R_OK | os.W_OK, effective_ids=os.access in os.supports_effective_ids):
        raise DeviceError(f"permission denied for {path}: {_remedy(path)}", Exit.PORT)
    if users := _users(path, process_id(port)):
        raise DeviceError(f"{path} is in use by {' and '.join(users)}; close it first", Exit.PORT)


def _is_serial(path: Path) -> bool:
    """Whether it can be a port: a terminal, or the console of a board that is a process. Nothing is opened, since that
    resets boards.
    """
    status = path.stat()
    if sys.platform == "win32" or not stat.S_ISCHR(status.st_mode):
        return stat.S_ISSOCK(status.st_mode)
    entry = Path(f"/sys/dev/char/{os.major(status.st_rdev)}:{os.minor(status.st_rdev)}")
    return not entry.exists() or entry.resolve().parent.name == "tty"


def _remedy(path: Path) -> str:
    """How to get the right to use a device."""
    if sys.platform != "linux":
        return "check its owner and permissions"
    import grp  # not on Windows
    import pwd

    group = grp.getgrgid(path.stat().st_gid).gr_name
    if group == "root" or not path.stat().st_mode & 0o060:
        return "only its owner has access; add a udev rule that grants access to one of your groups"
    user = pwd.getpwuid(os.geteuid()).pw_name
    return f"it belongs to the group {group}. Run sudo usermod -aG {group} {user}, then log in again"


def _users(path: Path, ignored: int = 0) -> list[str]:
    """Which other programs have a device open, where the system tells it."""
    device = path.resolve()
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        if process.name in (str(os.getpid()), str(ignored)):
            continue
        try:
            if any(file.readlink() == device for file in (process / "fd").iterdir()):
                found.append(f"{(process / 'comm').read_text().strip()} (process {process.name})")
        except OSError:
            continue
    return found
