"""kaironctl's day-2 commands: logs, guest files, VM state, diagnostics and the image catalog."""

import json
import re
import sys
from pathlib import Path, PurePosixPath
from typing import Any

import click

from kairon.ctl import tickets
from kairon.ctl.cluster import Cluster, Target, run
from kairon.ctl.errors import CtlError
from kairon.ctl.global_options import Subcommand
from kairon.ctl.relay import report_end
from kairon.kinds.relay import NETWORK_VIEWS
from kube32.client.terminal import ProgramOutput
from kube32.system.disk import atomic_file

_GUEST_PATH = re.compile(r"([a-z0-9][a-z0-9.-]*):(.*)", re.DOTALL)


class Commands(click.Group):
    """A group whose commands accept the global options."""

    command_class = Subcommand
    group_class = type


commands = Commands()


def relayed(
    target: Target, method: str, route: str, name: str = "", *, done: str = "", **options: Any
) -> None:
    """Calls a route, prints `done` or else the JSON, and exits."""

    async def verb(cluster: Cluster) -> None:
        answer = await tickets.call(cluster, method, route, name, **options)
        print(done or json.dumps(answer, indent=2))

    run(target, verb)


@commands.command()
@click.argument("name")
@click.option("-f", "--follow", is_flag=True, help="Keep printing new output.")
@click.option(
    "--tail", type=click.IntRange(1, 10**8), metavar="LINES", help="Print only the last LINES lines."
)
@click.pass_obj
def logs(target: Target, name: str, follow: bool, tail: int | None) -> None:
    """Print a machine's serial console output."""
    query = {"lines": str(tail or 0), **({"follow": "1"} if follow else {})}

    async def verb(cluster: Cluster) -> None:
        machine = await cluster.machine(name)
        async with tickets.request(cluster, "GET", "logs", name, params=query) as response:
            output = ProgramOutput(sys.stdout)
            async for piece in response.content.iter_any():
                output.write(piece)
        if follow:
            await report_end(cluster, machine)

    run(target, verb)


@commands.command()
@click.argument("source")
@click.argument("destination")
@click.pass_obj
def cp(target: Target, source: str, destination: str) -> None:
    """Copy a file to or from a machine, through its guest agent.

    Either SOURCE or DESTINATION must be MACHINE:/PATH. The destination is replaced atomically.
    """
    there, back = _GUEST_PATH.fullmatch(destination), _GUEST_PATH.fullmatch(source)
    if there and not back:
        run(target, lambda cluster: _upload(cluster, Path(source), there[1], there[2]))
    elif back and not there:
        run(target, lambda cluster: _download(cluster, back[1], back[2], Path(destination)))
    else:
        raise click.UsageError("exactly one of SOURCE and DESTINATION must have the form MACHINE:/PATH")


async def _upload(cluster: Cluster, source: Path, name: str, path: str) -> None:
    query = {"path": path + source.name if path.endswith("/") else path}
    with source.open("rb") as file:
        await tickets.call(cluster, "PUT", "files", name, params=query, data=file, chunked=True)


async def _download(cluster: Cluster, name: str, path: str, destination: Path) -> None:
    if destination.is_dir():
        destination /= PurePosixPath(path).name
    if destination.exists() and not destination.is_file():
        raise CtlError(f"cannot overwrite {destination}: it is not a regular file")
    async with tickets.request(cluster, "GET", "files", name, params={"path": path}) as response:
        with atomic_file(destination.resolve()) as file:
            async for piece in response.content.iter_any():
                file.write(piece)


@commands.group()
def state() -> None:
    """Save and restore a machine's memory, devices and local disk.

    States are stored in the local disk, so kaironctl stop --discard-disk deletes them. The state of a machine with PVCs
    cannot be saved: use kaironctl snapshot for its PVCs.
    """


@state.command("list")
@click.argument("name")
@click.pass_obj
def state_list(target: Target, name: str) -> None:
    """Print a machine's saved states as JSON."""
    relayed(target, "GET", "states", name)


def _state_command(verb: str, summary: str) -> None:
    @state.command(verb, help=summary)
    @click.argument("name")
    @click.argument("tag")
    @click.pass_obj
    def command(target: Target, name: str, tag: str) -> None:
        relayed(
            target, "POST", f"states/{verb}", name, json={"tag": tag}, done=f"state {tag} of {name} {verb}d"
        )


def _machine_command(route: str, summary: str, done: str = "") -> None:
    @commands.command(route, help=summary)
    @click.argument("name")
    @click.pass_obj
    def command(target: Target, name: str) -> None:
        relayed(target, "POST" if done else "GET", route, name, done=done and f"machine {name} {done}")


_state_command("save", "Save the state of a running machine.")
_state_command("restore", "Restore a saved state. All later changes are lost.")
_state_command("delete", "Delete a saved state.")
_machine_command("freeze", "Suspend a machine's process with the cgroup freezer.", "frozen")
_machine_command("thaw", "Resume a frozen machine.", "thawed")
_machine_command("pressure", "Print a machine's CPU, memory and I/O pressure (PSI).")
_machine_command("cpuset", "Print the host CPUs that a machine may use.")


@commands.command()
@click.argument("view", type=click.Choice(NETWORK_VIEWS))
@click.argument("name")
@click.pass_obj
def network(target: Target, view: str, name: str) -> None:
    """Print a machine's network policies, counters, connections or drops as JSON (network mode tap only)."""
    relayed(target, "GET", f"network-{view}", name)


@commands.command()
@click.argument("node")
@click.pass_obj
def capabilities(target: Target, node: str) -> None:
    """Print what a node's runtime supports."""
    relayed(target, "GET", "capabilities", node=node)


@commands.group()
def image() -> None:
    """Manage a node's image catalog (spec.image.catalogName)."""


@image.command("list")
@click.argument("node")
@click.pass_obj
def image_list(target: Target, node: str) -> None:
    """Print the catalog as JSON."""
    relayed(target, "GET", "images", node=node)


@image.command("add")
@click.argument("node")
@click.argument("name")
@click.argument("source", metavar="URL#sha256:DIGEST")
@click.pass_obj
def image_add(target: Target, node: str, name: str, source: str) -> None:
    """Download and verify an image on the node, and add it to the catalog as NAME."""
    url, _, digest = source.partition("#")
    query = {"name": name, "url": url, "digest": digest}
    relayed(target, "POST", "images", node=node, params=query, done=f"image {name} added to {node}")


@image.command("remove")
@click.argument("node")
@click.argument("name")
@click.pass_obj
def image_remove(target: Target, node: str, name: str) -> None:
    """Remove an image that no machine or sandbox template on the node uses."""
    relayed(
        target, "DELETE", "images", node=node, params={"name": name}, done=f"image {name} removed from {node}"
    )
