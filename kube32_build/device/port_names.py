"""How a serial port is recognized under another name, or after it has vanished. Nothing here opens a port."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from kube32.console.errors import UserError
from kube32.system.serial_names import ARE_FILES, real_name
from kube32_build.device.errors import Exit

if TYPE_CHECKING:
    from kube32_build.device.ports import Port

_FACTORY_SERIAL = "0001"  # of every CP2102, so a second board may yet share it
_USB_SERIAL_JTAG = (0x303A, 0x1001)
_MAC_DIGITS = 12


class PortGone(UserError):
    """The port is not there at the moment, but may return."""

    def __init__(self, message: str) -> None:
        super().__init__(message, Exit.PORT)


def digits(text: str) -> str:
    """A MAC address without what people put between its digits."""
    return "".join(c for c in text.lower() if c in "0123456789abcdef")


def is_mac(text: str) -> bool:
    """An emulator without eFuses reports zeros, which identify nothing."""
    return len(digits(text)) == _MAC_DIGITS and int(digits(text), 16) != 0


def shown_mac(mac: str) -> str:
    """With colons."""
    return bytes.fromhex(digits(mac)).hex(":") if is_mac(mac) else mac


def mac_of(status: Mapping[str, str]) -> str:
    """The digits of the address in a STATUS, or "". k32node has none."""
    return digits(status["mac"]) if is_mac(status.get("mac", "")) else ""


def usb_mac(port: "Port") -> str:
    """The address of the chip if this is its own USB port, which has it as its serial number; else ""."""
    is_own = (port.vendor, port.product) == _USB_SERIAL_JTAG
    return digits(port.serial) if is_own and is_mac(port.serial) else ""


def has_unique_serial(port: "Port") -> bool:
    """Whether its USB serial number identifies it."""
    return port.serial not in ("", _FACTORY_SERIAL) and not port.shares_serial


def is_url(path: str) -> bool:
    """Such as rfc2217://HOST:PORT."""
    return "://" in path


def real_path(path: str) -> str:
    """The same for all names of one port."""
    return path if is_url(path) else real_name(path)


def _has_file(path: str) -> bool:
    return ARE_FILES and not is_url(path)


def absolute(port: "Port") -> "Port":
    """With a path that means the same in any directory. A symbolic link stays one."""
    if not _has_file(port.path):
        return port
    return replace(port, path=str(Path(port.path).absolute()))


def appearance(path: str) -> tuple[int, int] | None:
    """Changes when the port vanishes and returns, because the system recreates its file. None without a file."""
    if not _has_file(path):
        return None
    try:
        status = Path(path).stat()
    except OSError, ValueError:
        return None
    return status.st_ino, status.st_ctime_ns


def is_absent(path: str) -> bool:
    """Whether a port that should have a file has none."""
    return _has_file(path) and appearance(path) is None


def can_have_lines(port: "Port") -> bool:
    """A plain socket carries only bytes."""
    return not port.path.lower().startswith("socket:") and not Path(port.path).is_socket()


def listed_as(path: str, listed: Iterable["Port"]) -> "Port | None":
    """The listed port that `path` leads to, under that name."""
    real = real_path(path)
    same = (one for one in listed if real_path(one.path) == real)
    return next((replace(one, path=path, device=one.path) for one in same), None)


def is_same_socket(one: "Port", other: "Port") -> bool:
    """Whether both were seen at one USB socket."""
    return bool(one.location) and (one.location, one.vendor) == (other.location, other.vendor)


def is_same_device(one: "Port", other: "Port") -> bool:
    """Whether both have the same USB serial number, which is unique."""
    return has_unique_serial(one) and (one.vendor, one.serial) == (other.vendor, other.serial)


def is_same_place(before: "Port", now: "Port") -> bool:
    """False if a USB port has vanished meanwhile, and only its name suggests that it is the same one."""
    has_stayed = before.vendor is None or before.appearance in (None, now.appearance)
    return has_stayed or is_same_device(before, now) or is_same_socket(before, now)


def locate(port: "Port", *, by_name: bool = False) -> "Port":
    """The port's present place: by its USB serial number, else by its USB socket, else by its path. Raises PortGone.

    Another device may have taken the path. So where the socket is known, the path counts only with `by_name`.
    """
    from kube32_build.device.ports import all_ports  # it imports this module

    listed = all_ports() if port.vendor is not None else []
    at_path = listed_as(port.path, listed)
    found = [one for one in listed if is_same_device(port, one)]
    found = found or [one for one in listed if is_same_socket(port, one)]
    if not found and port.serial and not port.shares_serial and not port.location:
        same = [one for one in listed if (one.vendor, one.serial) == (port.vendor, port.serial)]
        found = same if len(same) == 1 else []
    if at_path is not None and at_path.device in [one.path for one in found]:
        return replace(at_path, mac=port.mac)
    if found:
        return replace(found[0], mac=port.mac)
    if by_name or not port.location:
        if at_path is None and not is_absent(port.path):
            return replace(port, device="", appearance=appearance(port.path))
        if at_path is not None and _could_be(port, at_path):
            return replace(at_path, mac=port.mac)
    raise PortGone(f"the board at {port.path} was disconnected and has not returned; check its USB cable")


def _could_be(port: "Port", other: "Port") -> bool:
    """Other firmware gives the chip's own USB port another product ID and serial number, so those may differ."""
    macs = {usb_mac(port), usb_mac(other)} - {""}
    return port.vendor == other.vendor and len(macs) <= 1
