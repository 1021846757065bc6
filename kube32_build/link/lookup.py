"""Which link record belongs to a board or a port."""

from collections.abc import Mapping
from dataclasses import replace

from kube32_build.device import port_names
from kube32_build.device.ports import Port, all_ports, canonical
from kube32_build.link import control
from kube32_build.link import records as link_records
from kube32_build.link.records import Record


def has_same_ids(one: Port, other: Port) -> bool:
    """Whether USB cannot tell them apart."""
    return (one.vendor, one.product, one.serial) == (other.vendor, other.product, other.serial)


def is_at_path(record: Record, port: Port) -> bool:
    """Whether the recorded path leads to this port at present."""
    return port_names.real_path(record.port.path) == port_names.real_path(port.path)


def served_port(mac: str) -> Port | None:
    """The port at which a link serves the board with this address."""
    for record in link_records.readable():
        if mac and record.port.mac == mac and (path := control.served_path(record)):
            listed = all_ports()
            name = next((one.path for one in listed if port_names.real_path(one.path) == path), path)
            return port_names.listed_as(name, listed) or Port(name, appearance=port_names.appearance(name))
    return None


def _possible(port: Port) -> list[Record]:
    """All records but those whose link serves a board at another port. Raises UserError."""
    link_records.read(
        link_records.folder_of(canonical(port))
    )  # its damage is reported; that of others is not
    here = ("", port_names.real_path(port.path))
    return [record for record in link_records.readable() if control.served_path(record) in here]


def _at_port(records: list[Record], port: Port) -> list[Record]:
    """Those that were made for this port, the most certain first."""
    bridges = [one for one in records if not port_names.has_unique_serial(one.port)]
    return [
        *(one for one in records if control.served_path(one)),
        *(one for one in records if port_names.is_same_device(one.port, port)),
        *(
            one
            for one in bridges
            if has_same_ids(one.port, port) and port_names.is_same_socket(one.port, port)
        ),
        *(one for one in bridges if is_at_path(one, port) and not port_names.has_unique_serial(port)),
    ]


def known(port: Port) -> Record | None:
    """The record of the board at this port, without asking the board. Raises UserError."""
    records = _possible(port)
    if port.mac:
        if own := next((one for one in records if one.port.mac == port.mac), None):
            return own
        records = [one for one in records if not one.port.mac]
    return next(iter(_at_port(records, port)), None)


def own(port: Port, facts: Mapping[str, str]) -> Record | None:
    """The record of the board that reported this STATUS and NET. Raises UserError."""
    records = _possible(port)
    mac = port_names.mac_of(facts)
    # A name or port numbers are weaker evidence than an address, and count only for ports that a link may open.
    similar = [one for one in records if one.port.vendor is not None and has_same_ids(one.port, port)]
    ranked = [*(one for one in records if mac and one.port.mac == mac), *_at_port(records, port), *similar]
    return next((one for one in ranked if one.is_of(facts)), None)


def replaced(port: Port) -> Record | None:
    """The record of the board that was at this port, unless it may still be connected. Raises UserError."""
    record = next(iter(_at_port(_possible(port), port)), None)
    if record is None or not (record.port.mac or record.node):
        return record
    explained = {port_names.real_path(port.path), *map(control.served_path, link_records.readable())}
    others = [one for one in all_ports() if port_names.real_path(one.path) not in explained]
    return None if any(has_same_ids(record.port, one) for one in others) else record


def moved(record: Record, port: Port) -> Record:
    """The record with this port, in its present folder. A recorded symbolic link stays while it leads there."""
    is_listed_name = port.device in ("", port.path)
    path = record.port.path if is_listed_name and is_at_path(record, port) else port.path
    return replace(record, port=port_names.absolute(replace(port, path=path)), key=record.folder.name)
