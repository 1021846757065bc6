"""The serial ports of this computer: which of them are boards, who else uses them, and how they are opened."""

import errno
import os
import stat
import sys
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import cast

import serial
from serial.tools import list_ports
from serial.tools.list_ports_common import ListPortInfo
from serial.urlhandler import protocol_socket

from kube32.console.errors import UserError
from kube32.system.sockets import unix_socket
from kube32.system.unix_paths import short_path
from kube32_build.device import port_names
from kube32_build.device.errors import Exit
from kube32_build.device.port_names import PortGone

ESPRESSIF, WCH, SILICON_LABS = 0x303A, 0x1A86, 0x10C4
# The chip's own USB, and the bridges that boards with an ESP32 have. Other bridges belong to other things as well.
_BRIDGES = {ESPRESSIF: "USB Serial/JTAG", WCH: "a CH340 bridge", SILICON_LABS: "a CP210x bridge"}
# WCH's newer bridges, by product ID. They keep up at full speed, except with Apple's driver.
_NEWER_WCH = {0x55D2: "CH342", 0x55D3: "CH343", 0x55D4: "CH9102"}
# On a Mac, a bridge keeps Apple's name beside the one that its vendor's driver adds.
_APPLE_NAMES = ("cu.usbmodem", "cu.usbserial")
_VENDOR_NAMES = ("cu.wchusbserial", "cu.SLAB_USBtoUART")
_LISTING_ATTEMPTS = 5
_LISTING_PAUSE_S = 0.05
CONSOLE_BAUD = 115200
_WRITE_TIMEOUT_S = 1.0
_DRIVER = "install the driver of the board's USB bridge (WCH or Silicon Labs), "
_BUSY = "another program is using it"
_VANISHED = (errno.ENOENT, errno.ENODEV, errno.ENXIO, errno.EIO)
_FAILURES: tuple[type[Exception], ...] = (serial.SerialException, OSError)
"""What an operation on an unplugged port raises."""
if sys.platform != "win32":
    import termios

    _FAILURES += (termios.error,)
_REFUSALS: tuple[type[Exception], ...] = (*_FAILURES, ValueError)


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
    location: str = ""
    """Its USB socket, such as 1-1.4:1.0, which stays the same when the path changes."""
    mac: str = ""
    """The digits of the MAC address of the board that is meant; empty while that is unknown."""
    device: str = field(default="", compare=False)
    """The name under which the system lists it. `path` may be another, such as a symbolic link."""
    appearance: tuple[int, int] | None = field(default=None, compare=False)
    """Differs after the port has vanished and returned."""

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


def _listing() -> list[ListPortInfo]:
    """On Linux, pyserial fails if a device leaves while it reads sysfs."""
    for _ in range(_LISTING_ATTEMPTS):
        try:
            return list(list_ports.comports())
        except (TypeError, OSError) as error:
            cause = str(error)
        time.sleep(_LISTING_PAUSE_S)
    raise PortGone(f"the serial ports cannot be listed: {cause}")


def _without_apple_twins(listed: list[ListPortInfo]) -> list[ListPortInfo]:
    """Apple's driver damages long writes to some bridges, so the vendor's port is the one to use."""
    sockets = {one.location for one in listed if Path(one.device).name.startswith(_VENDOR_NAMES)} - {None}
    return [
        one
        for one in listed
        if one.location not in sockets or not Path(one.device).name.startswith(_APPLE_NAMES)
    ]


def all_ports() -> list[Port]:
    """Every serial port that this computer lists, under one name. Raises PortGone."""
    listed = sorted(_without_apple_twins(_listing()), key=lambda one: str(one.device))
    serials = [one.serial_number for one in listed if one.serial_number]
    return [
        Port(
            one.device,
            one.vid,
            one.serial_number or "",
            one.product or one.description or "",
            one.pid,
            serials.count(one.serial_number or "") > 1,
            one.location or "",
            appearance=port_names.appearance(one.device),
        )
        for one in listed
    ]


def boards() -> list[Port]:
    """The ports that have a board, by their USB ids."""
    return [port for port in all_ports() if port.vendor in _BRIDGES]


def choose(path: str = "", mac: str = "", describe: Callable[[Port], str] = lambda port: "") -> Port:
    """The port that is named, or the one with this MAC address, or the only one with a board. Nothing is guessed.
    `describe` says more of a port where several are listed. Raises UserError.
    """
    listed = all_ports()
    if path:
        return port_names.listed_as(path, listed) or Port(path, appearance=port_names.appearance(path))
    found = [port for port in listed if port.vendor in _BRIDGES]
    if mac:
        return _with_mac(mac, found, describe)
    if not found:
        others = (
            f" (other serial ports, for --port: {', '.join(port.path for port in listed)})" if listed else ""
        )
        raise PortGone(
            "no board is connected: check that the USB cable carries data, not only power, "
            f"{_DRIVER if sys.platform != 'linux' else ''}and run kube32-build doctor{others}"
        )
    if len(found) > 1:
        raise UserError(
            f"several boards are connected; choose one with --port or --mac{_list(found, describe)}",
            Exit.PORT,
        )
    return found[0]


def _with_mac(mac: str, found: list[Port], describe: Callable[[Port], str]) -> Port:
    """A board behind a bridge has to be asked, so no port is opened once the board has been found."""
    wanted = port_names.digits(mac)
    by_serial = [port for port in found if wanted and wanted == port_names.digits(port.serial)]
    if len(by_serial) == 1:
        return by_serial[0]
    described = {}
    for port in found:
        described[port.path] = "" if port_names.usb_mac(port) else describe(port)
        if wanted and wanted == port_names.digits(described[port.path].rpartition("mac ")[2]):
            return port
    problem = f"no board with the MAC address {mac} is connected"
    if any(
        not text and not port_names.usb_mac(port)
        for port, text in zip(found, described.values(), strict=True)
    ):
        problem += ". Behind a bridge, only a board that responds as Kube32 is found: try again with --port"
    else:
        problem += "; check its cable"
    raise PortGone(problem + _list(found, lambda port: described[port.path]))


def whereabouts(port: Port) -> Port:
    """The port of the same USB device, which may have another path by now. `port` itself if it is not connected."""
    try:
        return port_names.locate(port, by_name=True)
    except PortGone:
        return port


def canonical(port: Port) -> Port:
    """The port under a name that is the same for every command, even if it was given as /dev/serial/by-id/NAME."""
    if sys.platform == "win32" or "://" in port.path:
        return port
    listed = port_names.listed_as(port.path, all_ports()) if Path(port.path).is_symlink() else None
    return replace(listed, path=listed.device) if listed else port_names.absolute(port)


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
            with short_path(Path(str(self.portstr))) as path:
                made.connect(path)
        except OSError:
            made.close()
            raise
        made.setblocking(False)
        self.logger, self._socket, self.is_open = None, made, True


def open_port(port: Port, baud: int = CONSOLE_BAUD) -> serial.Serial:
    """Opens a port without resetting the board. Raises UserError; `look` would have said more."""
    made: serial.Serial
    if sys.platform != "win32" and Path(port.path).is_socket():
        made = cast(serial.Serial, _UnixSocket())
        made.port = port.path
    else:
        made = serial.serial_for_url(port.device or port.path, baud, exclusive=True, do_not_open=True)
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
    except _REFUSALS as error:
        problem = f"{port.path} cannot be opened: {_cause(error)}"
        raise (PortGone(problem) if _may_pass(port, error) else UserError(problem, Exit.PORT)) from None
    try:
        made.dsrdtr = False
        made.dtr = False
    except OSError:
        pass  # a port without control lines
    return made


def has_lines(device: serial.Serial) -> bool:
    """Whether a port can reset the board by its control lines."""
    try:
        device.rts = device.rts
    except OSError:
        return False
    return not str(device.port).startswith("socket:")


def _may_pass(port: Port, error: Exception) -> bool:
    """Whether the port is vanishing, or is held by a link that is looking for its board."""
    if _cause(error) == _BUSY or "FileNotFoundError" in str(error):
        return True
    has_vanished = port_names.is_absent(port.path) or port_names.appearance(port.path) != port.appearance
    is_usb = port.vendor is not None and not port_names.is_url(port.path)
    return (is_usb and has_vanished) or getattr(error, "errno", None) in _VANISHED


def _cause(error: Exception) -> str:
    number = getattr(error, "errno", None)
    # On Windows a busy port is "access denied", which pyserial passes on as text only.
    if number in (errno.EAGAIN, errno.EBUSY) or (sys.platform == "win32" and "PermissionError" in str(error)):
        return _BUSY
    return os.strerror(number) if number else str(error)


def look(port: Port) -> None:
    """Raises UserError if somebody uses the port, or it may not be used, with words that tell what to do.

    The process of a USB link shares the port, and so does not count.
    """
    from kube32_build.link.control import process_ids  # it imports this module

    path = Path(port.path)
    if "://" in port.path or sys.platform == "win32":
        return
    if not path.exists():
        raise PortGone(f"{path} does not exist; is the board still connected?")
    if not _is_serial(path):
        raise UserError(
            f"{path} is not a serial port; list the connected boards with kube32-build doctor", Exit.PORT
        )
    if not os.access(path, os.R_OK | os.W_OK, effective_ids=os.access in os.supports_effective_ids):
        raise UserError(f"permission denied for {path}: {_remedy(path)}", Exit.PORT)
    if users := _users(path, process_ids()):
        raise UserError(f"{path} is in use by {' and '.join(users)}; close it first", Exit.PORT)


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


def _users(path: Path, ignored: Collection[int] = ()) -> list[str]:
    """Which other programs have a device open, where the system tells it."""
    device = path.resolve()
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        if int(process.name) in (os.getpid(), *ignored):
            continue
        try:
            if any(file.readlink() == device for file in (process / "fd").iterdir()):
                found.append(f"{(process / 'comm').read_text().strip()} (process {process.name})")
        except OSError:
            continue
    return found
