"""Keeps this computer's record of a link in step with the settings that a board is given."""

from dataclasses import replace
from urllib.parse import urlsplit

from kube32.console.errors import UserError
from kube32.formats.link_frames import NAMES
from kube32.net.hosts import is_loopback
from kube32_build.device.port_names import mac_of
from kube32_build.device.ports import Port
from kube32_build.link import lookup, records
from kube32_build.link.records import Record

_API_PORT = 6443  # of a URL without one, as a board reads it


def is_linked(status: dict[str, str]) -> bool:
    """Whether the board that reported this STATUS uses the link."""
    return bool(status.get("link") == NAMES.kind)


def server_of(url: str) -> str:
    """HOST:PORT of a control plane that a linked worker can join. Raises UserError."""
    parts = urlsplit(url)
    if parts.scheme != "https":
        raise UserError(f"a board on the USB link needs TLS, which {url} lacks")
    if not is_loopback(host := parts.hostname or ""):
        raise UserError(
            f"the control plane at {url} cannot reach a board on this computer's USB port. "
            "Use a cluster on this computer by its loopback address, or --wifi",
        )
    return f"{f'[{host}]' if ':' in host else host}:{parts.port or _API_PORT}"


def planned(port: Port, facts: dict[str, str], url: str, *, control_plane: bool) -> Record:
    """The record for a board with this STATUS and NET. Its ports stay, so kubeconfigs do. Raises UserError."""
    record = lookup.own(port, facts) or lookup.replaced(port)
    return with_role(for_board(record, port, facts), url, control_plane=control_plane)


def for_board(record: Record | None, port: Port, facts: dict[str, str]) -> Record:
    """This record, or a new one, with the board's port and identity. Raises UserError."""
    port = replace(port, mac=mac_of(facts))
    if record is None:
        numbers = facts.get("linkPorts", "").split(":")
        has_own = len(numbers) == 3 and all(number.isdecimal() for number in numbers)
        record = records.new(port, tuple(map(int, numbers)) if has_own else records.free_numbers())
    return replace(lookup.moved(record, port), node=facts.get("node", ""))


def with_role(record: Record, url: str, *, control_plane: bool) -> Record:
    """The record of a worker of `url`, or of a control plane. With neither, it is unchanged. Raises UserError."""
    if url:
        return replace(record, server=server_of(url), allow=())
    return replace(record, server="") if control_plane else record


def workers_of(plane: Record) -> list[Record]:
    """The linked boards that reach this control plane through its link."""
    workers = [] if plane.server else [one for one in records.readable() if one.server]
    return [one for one in workers if records.address(one.server)[1] == plane.main_port]
