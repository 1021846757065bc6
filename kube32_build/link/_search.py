"""Which port a link opens next.

Opening a port can reset another device, and printers and Arduinos have a board's USB ids too. So without a unique USB
serial number, a link opens only its recorded socket or path, or another link's, and only if the ids match.
"""

import time
from dataclasses import dataclass

from kube32_build.device import port_names
from kube32_build.device.ports import Port, all_ports
from kube32_build.link import control, records
from kube32_build.link.lookup import has_same_ids, is_at_path
from kube32_build.link.records import Record

_RETRY_S = 2.0  # for a port that could not be opened, while there are others to try
_WANTED_S = 0.5


def places(record: Record) -> list[Port]:
    """The present ports that this link may open, the most likely first."""
    own = record.port
    if own.vendor is None or port_names.is_url(own.path):
        if port_names.is_absent(own.path):
            return []
        return [Port(own.path, own.vendor, product=own.product, appearance=port_names.appearance(own.path))]
    listed = all_ports()
    if port_names.has_unique_serial(own):
        same = [one for one in listed if port_names.is_same_device(own, one)]
        at_socket = [one for one in same if port_names.is_same_socket(own, one)]
        return at_socket or [one for one in same if is_at_path(record, one)] or same[:1]
    similar = [one for one in listed if has_same_ids(own, one)]
    others = [one for one in records.readable() if one.folder != record.folder]
    found: dict[str, Port] = {}
    for each in (record, *(one for one in others if has_same_ids(own, one.port))):
        found |= {one.path: one for one in similar if port_names.is_same_socket(each.port, one)}
        found |= {one.path: one for one in similar if is_at_path(each, one)}
    return list(found.values())


def is_same(one: Port, other: Port) -> bool:
    """Whether two sightings can be of one port."""
    is_same_path = port_names.real_path(one.path) == port_names.real_path(other.path)
    return is_same_path or port_names.is_same_device(one, other) or port_names.is_same_socket(one, other)


@dataclass(frozen=True, slots=True)
class _Release:
    port: Port
    cause: str


class Search:
    """Remembers the ports that are lent, and those that have been released."""

    def __init__(self) -> None:
        self.lent: list[Port] = []
        self._wanted = "", 0.0
        self._released: dict[str, _Release] = {}
        self._failed_at: dict[str, float] = {}

    def is_lent(self, port: Port) -> bool:
        """Whether a command has borrowed it."""
        return any(is_same(one, port) for one in self.lent)

    @property
    def wanted(self) -> str:
        """The real path of the port whose console a command is waiting for, or "". It is tried first."""
        path, until = self._wanted
        return path if time.monotonic() < until else ""

    def want(self, port: Port) -> None:
        """A command repeats this while it waits."""
        self._wanted = port_names.real_path(port.path), time.monotonic() + _WANTED_S

    @property
    def has_failures(self) -> bool:
        """Whether a port could not be opened, and will be tried again."""
        return any(time.monotonic() - at < _RETRY_S for at in self._failed_at.values())

    def release(self, port: Port, cause: str) -> None:
        """It is not opened again until it reappears, or `forget` is called."""
        self._released[port.path] = _Release(port, cause)

    def forget(self, port: Port | None = None) -> None:
        """Lets the link open a released port again, or all of them."""
        self._released = {
            path: one for path, one in self._released.items() if port and not is_same(one.port, port)
        }

    def note_failure(self, port: Port) -> None:
        """Gives other ports their turn."""
        self._failed_at[port.path] = time.monotonic()

    def eligible(self, record: Record, present: list[Port]) -> list[Port]:
        """Those of its `places` that the link can try now."""
        appearances = {one.path: one.appearance for one in present}
        self._released = {
            path: one
            for path, one in self._released.items()
            if path in appearances and appearances[path] == one.port.appearance
        }
        free = [one for one in present if one.path not in self._released and not self.is_lent(one)]
        taken = control.held_paths(besides=record) if free else set()
        return [one for one in free if port_names.real_path(one.path) not in taken]

    def choose(self, record: Record, present: list[Port]) -> Port | None:
        """The port to open now."""
        ports = self.eligible(record, present)
        if wanted := [one for one in ports if port_names.real_path(one.path) == self.wanted]:
            return wanted[0]
        if len(ports) == 1 and is_at_path(record, ports[0]):
            return ports[0]
        recently = time.monotonic() - _RETRY_S
        return next((one for one in ports if self._failed_at.get(one.path, recently) <= recently), None)

    def problem(self, record: Record) -> str:
        """Why there is no port to open."""
        own = record.port
        causes = [one.cause for one in self._released.values()]
        if port_names.has_unique_serial(own) and not causes:
            return f"the board with the serial number {own.serial} is not connected; check its USB cable"
        cause = "; ".join(causes) or f"the board is not connected at {own.path}"
        option = f"--mac {port_names.shown_mac(own.mac)}" if own.mac else "--port PORT"
        return f"{cause}. Plug the board in; if it is at another port, run kube32-build link start {option}"
