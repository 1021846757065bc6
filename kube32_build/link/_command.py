"""The command line of kube32-build link."""

import json
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import wraps
from typing import TYPE_CHECKING, Any

import click

from kube32.formats.components import CONTROL_PLANE
from kube32_build.device.errors import DeviceError, Exit
from kube32_build.device.verbs import json_option, told

if TYPE_CHECKING:
    from kube32_build.device.ports import Port
    from kube32_build.link._records import Record

_UP_S = 10


def _with_ports(verb: Callable[..., None]) -> Callable[..., None]:
    """Adds --port and --mac; the verb gets the ports that they mean."""

    @click.option(
        "--port", "path", default="", metavar="PORT", help="Serial port (default: every linked board)."
    )
    @click.option("--mac", default="", metavar="MAC", help="Select the board by MAC address.")
    @wraps(verb)
    def chooses(path: str, mac: str, **options: Any) -> None:
        with told():
            from kube32_build.device.console import describe
            from kube32_build.device.ports import choose
            from kube32_build.link._records import all_records

            ports = [choose(path, mac, describe)] if path or mac else [one.port for one in all_records()]
            verb(ports=ports, **options)

    return chooses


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
@_with_ports
def start(ports: list["Port"], allow: Sequence[str], server: str, foreground: bool) -> None:
    """Start the links, such as after a restart of this computer."""
    from kube32_build.device.ports import choose
    from kube32_build.link import _control, _process

    ports = ports or [choose()]
    if len(ports) > 1 and (allow or server or foreground):
        raise DeviceError("several boards are linked; choose one with --port or --mac", Exit.PORT)
    records = [_changed(port, allow, server) for port in ports]
    for record in records:
        record.save()
        if foreground:
            _process.run(record.folder, is_foreground=True)
            return
        _control.start(record)
    for record in records:
        print(_describe(record, _control.await_up(record, _UP_S)))


@link.command()
@json_option
@_with_ports
def status(ports: list["Port"], as_json: bool) -> None:
    """Show each link's state, ports and last problem."""
    from kube32_build.link import _control

    found = [(record, _control.status(record.port)) for record in _records_of(ports)]
    if as_json:
        print(json.dumps([_facts(record) | facts for record, facts in found]))
    else:
        print(
            "\n".join(_describe(*one) for one in found) or "No board is linked; see kube32-build setup --usb."
        )


@link.command()
@click.option("--forget", is_flag=True, help="Also delete this computer's record and log of the link.")
@_with_ports
def stop(ports: list["Port"], forget: bool) -> None:
    """Stop the links and release the ports. The boards keep running."""
    from kube32_build.link import _control

    for record in _records_of(ports):
        (_control.forget if forget else _control.stop)(record)
        print(f"{record.port.path}: {'forgotten' if forget else 'stopped'}")


def _records_of(ports: list["Port"]) -> list["Record"]:
    from kube32_build.link._provisioning import known

    found = []
    for port in ports:
        if (record := known(port)) is None:
            raise DeviceError(f"{port.path} has no link; kube32-build link status lists them", Exit.PORT)
        found.append(record)
    return found


def _changed(port: "Port", allow: Sequence[str], server: str) -> "Record":
    """The board's record with these options. A board that was set up on another computer is asked."""
    from kube32_build.device.monitor import ask
    from kube32_build.link import _provisioning, _records

    allowed = tuple(one for one in allow if one != "none")
    for one in allowed:
        _records.address(one)
    network: dict[str, str] = {}
    if (record := _provisioning.known(port)) is not None:
        is_worker = bool(record.server)
    else:
        answers = dict(ask(port, ["STATUS", "NET"]))
        if not _provisioning.is_linked(answers["STATUS"]):
            raise DeviceError(
                "this board does not use the USB link; run kube32-build setup --usb", Exit.BOARD
            )
        network, is_worker = answers["NET"], answers["STATUS"].get("role") != CONTROL_PLANE
        if is_worker and not server:
            raise DeviceError("this board is a worker: name its control plane with --server URL", Exit.INPUT)
    if is_worker and allow:
        raise DeviceError(
            "--allow is for a control plane; a worker reaches only its control plane", Exit.INPUT
        )
    if server and not is_worker:
        raise DeviceError("--server is for a worker, and this board is a control plane", Exit.INPUT)
    record = _provisioning.planned(port, network, server, control_plane=not is_worker)
    return replace(record, allow=allowed) if allow else record


def _facts(record: "Record") -> dict[str, Any]:
    from kube32_build.link._control import LOG

    return {
        "port": record.port.path,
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
        "listens on": ", ".join(f"127.0.0.1:{port}" for port in facts.get("listening", ())),
        "may reach": ", ".join(record.allow),
        "last problem": facts.get("problem"),
        "log": _facts(record)["log"],
    }
    lines = (f"\n  {name}: {value}" for name, value in details.items() if value)
    return f"{record.port.path}: {state}{speed}, {role}{''.join(lines)}"
