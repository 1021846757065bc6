"""The command line of kube32-build link."""

import json
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import wraps
from typing import TYPE_CHECKING, Any

import click

from kube32.boards.components import CONTROL_PLANE
from kube32.console.errors import UserError
from kube32_build.commands.device import json_option, needing_extra
from kube32_build.device.errors import Exit

if TYPE_CHECKING:
    from kube32_build.link.records import Record

_UP_S = 10


def _with_selection(verb: Callable[..., None]) -> Callable[..., None]:
    """Adds --port and --mac."""

    @click.option(
        "--port", "path", default="", metavar="PORT", help="Serial port (default: every linked board)."
    )
    @click.option("--mac", default="", metavar="MAC", help="Select the board by MAC address.")
    @wraps(verb)
    def selects(**options: Any) -> None:
        with needing_extra():
            verb(**options)

    return selects


@click.group()
def link() -> None:
    """Start, show or stop the USB links of boards.

    setup --usb starts a background process that carries the board's connections over its USB cable.
    """


@link.command()
@click.option(
    "--allow",
    multiple=True,
    metavar="HOST:PORT",
    help="Let a control plane connect there, such as to its MQTT broker. Repeatable; replaces the stored list, "
    "which 'none' clears.",
)
@click.option(
    "--server",
    default="",
    metavar="URL",
    help="A worker's control plane on this computer (default: the stored one).",
)
@click.option(
    "--foreground", is_flag=True, help="Run until Ctrl-C and print the log, as for a service manager."
)
@_with_selection
def start(path: str, mac: str, allow: Sequence[str], server: str, foreground: bool) -> None:
    """Start the links, such as after a restart of this computer."""
    from kube32_build.link import control, process
    from kube32_build.link import records as link_records

    allowed = tuple(one for one in allow if one != "none")
    for one in allowed:
        link_records.address(one)
    records = ([] if path or mac else list(link_records.all_records())) or [
        _record_to_start(path, mac, server)
    ]
    if len(records) > 1 and (allow or server or foreground):
        raise UserError("several boards are linked; choose one with --port or --mac", Exit.PORT)
    records = [_changed(record, allowed if allow else None, server) for record in records]
    for record in records:
        record.save()
        if foreground:
            process.run(record.folder, is_foreground=True)
            return
        control.start(record)
    for record in records:
        facts = control.await_up(record, _UP_S)
        print(_describe(link_records.read(record.folder) or record, facts))


@link.command()
@json_option
@_with_selection
def status(path: str, mac: str, as_json: bool) -> None:
    """Show each link's state, ports and last problem."""
    from kube32_build.link import control

    found = [(record, control.status(record)) for record in _records_of(path, mac)]
    if as_json:
        print(json.dumps([_facts(record) | facts for record, facts in found]))
    else:
        print(
            "\n".join(_describe(*one) for one in found) or "No board is linked; see kube32-build setup --usb."
        )


@link.command()
@click.option("--forget", is_flag=True, help="Also delete this computer's record and log of the link.")
@_with_selection
def stop(path: str, mac: str, forget: bool) -> None:
    """Stop the links and release the ports. The boards keep running."""
    from kube32_build.link import control

    for record in _records_of(path, mac):
        (control.forget if forget else control.stop)(record)
        print(f"{record.port.path}: {'forgotten' if forget else 'stopped'}")


def _with_mac(mac: str) -> "Record | None":
    from kube32_build.device.port_names import digits
    from kube32_build.link.records import readable

    return next((one for one in readable() if digits(mac) and one.port.mac == digits(mac)), None)


def _records_of(path: str, mac: str) -> list["Record"]:
    """The board need not be connected."""
    from kube32_build.device.console import describe
    from kube32_build.device.port_names import digits
    from kube32_build.device.ports import choose
    from kube32_build.link.lookup import known
    from kube32_build.link.records import all_records

    if not path and not mac:
        return list(all_records())
    if record := _with_mac(mac):
        return [record]
    port = choose(path, mac, describe)
    if (record := known(replace(port, mac=digits(mac)))) is None:
        raise UserError(f"{port.path} has no link; kube32-build link status lists them", Exit.PORT)
    return [record]


def _record_to_start(path: str, mac: str, server: str) -> "Record":
    """Asks the board, which may have moved to this port, or have been set up on another computer."""
    from kube32_build.device import identity, monitor, port_names, ports
    from kube32_build.link import lookup, provisioning

    try:
        port = identity.select(path, mac)
        answers = dict(monitor.ask(port, ["STATUS", "NET"]))
    except UserError:  # the link will wait for its board
        if record := _with_mac(mac) or (lookup.known(ports.choose(path)) if path and not mac else None):
            return record
        raise
    facts = answers["NET"] | answers["STATUS"]
    port = replace(port, mac=port_names.mac_of(facts))
    if record := lookup.own(port, facts):
        return provisioning.for_board(record, port, facts)
    if not provisioning.is_linked(facts):
        if record := lookup.known(port):
            return record
        raise UserError("this board does not use the USB link; run kube32-build setup --usb", Exit.BOARD)
    is_worker = facts.get("role") != CONTROL_PLANE
    if is_worker and not server:
        raise UserError("this board is a worker: name its control plane with --server URL")
    record = provisioning.for_board(None, port, facts)
    return provisioning.with_role(record, server if is_worker else "", control_plane=not is_worker)


def _changed(record: "Record", allow: tuple[str, ...] | None, server: str) -> "Record":
    """The record with these options."""
    from kube32_build.link.provisioning import with_role

    is_worker = bool(record.server)
    if is_worker and allow is not None:
        raise UserError("--allow is for a control plane; a worker reaches only its control plane")
    if server and not is_worker:
        raise UserError("--server is for a worker, and this board is a control plane")
    record = with_role(record, server, control_plane=not is_worker)
    return record if allow is None else replace(record, allow=allow)


def _facts(record: "Record") -> dict[str, Any]:
    from kube32_build.device.port_names import shown_mac
    from kube32_build.link.control import LOG

    return {
        "port": record.port.path,
        "mac": shown_mac(record.port.mac),
        "node": record.node,
        "role": "worker" if record.server else CONTROL_PLANE,
        "server": record.server,
        "allow": list(record.allow),
        "log": str(record.folder / LOG),
    }


def _describe(record: "Record", facts: dict[str, Any]) -> str:
    role = f"worker of {record.server}" if record.server else "control plane"
    state = {"waiting": "waiting for the board", "lent": "lent to another command"}.get(
        facts["state"], facts["state"]
    )
    speed = f" at {facts['baud']} baud" if facts.get("baud") else ""
    details = {
        "board": ", ".join(filter(None, (record.node, _facts(record)["mac"]))),
        "now at": facts.get("device") if facts.get("device") != record.port.path else "",
        "listens on": ", ".join(f"127.0.0.1:{port}" for port in facts.get("listening", ())),
        "may reach": ", ".join(record.allow),
        "last problem": facts.get("problem"),
        "log": _facts(record)["log"],
    }
    lines = (f"\n  {name}: {value}" for name, value in details.items() if value)
    return f"{record.port.path}: {state}{speed}, {role}{''.join(lines)}"
