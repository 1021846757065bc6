"""Keeps this computer's record of a link in step with the settings that a board is given."""

from dataclasses import replace
from urllib.parse import urlsplit

from kube32.formats._link_frames import NAMES
from kube32.formats.hosts import is_loopback
from kube32_build.device.errors import DeviceError, Exit
from kube32_build.device.ports import Port, canonical
from kube32_build.link import _records
from kube32_build.link._records import Record

_API_PORT = 6443  # of a URL without one, as a board reads it


def is_linked(status: dict[str, str]) -> bool:
    """Whether the board that reported this STATUS uses the link."""
    return bool(status.get("link") == NAMES.kind)


def known(port: Port) -> Record | None:
    """The record of the board at this port. Raises DeviceError."""
    return _records.read(_records.folder_of(canonical(port)))


def server_of(url: str) -> str:
    """HOST:PORT of a control plane that a linked worker can join. Raises DeviceError."""
    parts = urlsplit(url)
    if parts.scheme != "https":
        raise DeviceError(f"a board on the USB link needs TLS, which {url} lacks", Exit.INPUT)
    if not is_loopback(host := parts.hostname or ""):
        raise DeviceError(
            f"the control plane at {url} cannot reach a board on this computer's USB port. "
            "Use a cluster on this computer by its loopback address, or --wifi",
            Exit.INPUT,
        )
    return f"{f'[{host}]' if ':' in host else host}:{parts.port or _API_PORT}"


def planned(port: Port, network: dict[str, str], url: str, *, control_plane: bool) -> Record:
    """The record for a board whose NET is `network`. Its ports stay, so kubeconfigs do. Raises DeviceError."""
    record = known(port)
    if record is None:
        numbers = network.get("linkPorts", "").split(":")
        has_own = len(numbers) == 3 and all(number.isdecimal() for number in numbers)
        record = Record(canonical(port), tuple(map(int, numbers)) if has_own else _records.free_numbers())
    if url:
        return replace(record, server=server_of(url), allow=())
    return replace(record, server="") if control_plane else record
