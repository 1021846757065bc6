"""kaironctl's commands for sandboxes: templates, warm pools and the HTTP proxy."""

import asyncio
import sys
from collections.abc import Sequence
from contextlib import closing, suppress

import click

from kairon.ctl import tickets
from kairon.ctl.cluster import Cluster, Target, error_text, run
from kairon.ctl.errors import CtlError
from kairon.ctl.operations import Commands, relayed
from kairon.kinds.machine import Impossible, memory_mib
from kairon.kinds.websockets import tunnel
from kube32.client.api import ApiError

commands = Commands()


@commands.group()
def template() -> None:
    """Manage a node's sandbox templates (spec.sandbox.templateName)."""


@template.command("build")
@click.argument("node")
@click.argument("name")
@click.option("--kernel", required=True, help="Kernel in the node's image directory.")
@click.option("--image", default="", show_default=False, help="Disk image in the node's image directory.")
@click.option("--cpu", type=click.IntRange(1, 255), default=1, help="Number of vCPUs.")
@click.option("--memory", default="512Mi", help="Amount of guest memory, such as 2Gi.")
@click.option(
    "--run",
    "scripts",
    multiple=True,
    help="Shell command to run in the guest before the template is saved; repeatable.",
)
@click.option("--egress", is_flag=True, help="Allow outbound connections during the build.")
@click.option(
    "--second-agent",
    is_flag=True,
    help="Add a channel for a second guest agent, as spec.guestAgent.console does.",
)
@click.option(
    "--timeout",
    type=click.IntRange(1, 3600),
    default=300,
    metavar="SECONDS",
    help="Time limit for the boot, and for each command.",
)
@click.pass_obj
def template_build(
    target: Target,
    node: str,
    name: str,
    kernel: str,
    image: str,
    cpu: int,
    memory: str,
    scripts: Sequence[str],
    egress: bool,
    second_agent: bool,
    timeout: int,
) -> None:
    """Boot a sandbox and save its state as a template.

    The guest must start qemu-guest-agent at boot.
    """
    try:
        mib = memory_mib({"spec": {"resources": {"memory": memory}}})
    except Impossible:
        raise click.BadParameter(
            f'"{memory}" is not a positive size such as 512Mi', param_hint="--memory"
        ) from None
    body = {
        "name": name,
        "kernel": kernel,
        "image": image,
        "vcpus": cpu,
        "memory_mib": mib,
        "commands": list(scripts),
        "egress": egress,
        "agent": {"enabled": second_agent},
        "timeout_seconds": timeout,
    }
    relayed(target, "POST", "templates", node=node, json=body, done=f"template {name} built on {node}")


@commands.group()
def pool() -> None:
    """Manage a node's warm pools of paused sandboxes."""


@pool.command("set")
@click.argument("node")
@click.argument("name")
@click.option(
    "--template", "source", required=True, help="Template from which the pool's sandboxes are created."
)
@click.option("--size", type=int, required=True, help="Number of sandboxes to keep ready.")
@click.option(
    "--egress",
    is_flag=True,
    help="Allow outbound connections; the pool then serves sandboxes that set spec.sandbox.egress.",
)
@click.pass_obj
def pool_set(target: Target, node: str, name: str, source: str, size: int, egress: bool) -> None:
    """Create or resize a pool. It fills in the background."""
    body = {"name": name, "template": source, "size": size, "egress": egress}
    relayed(target, "POST", "pools", node=node, json=body, done=f"pool {name} on {node} has size {size}")


def _list_and_remove(group: click.Group) -> None:
    kind = group.name

    @group.command("list", help=f"Print the {kind}s as JSON.")
    @click.argument("node")
    @click.pass_obj
    def show(target: Target, node: str) -> None:
        relayed(target, "GET", f"{kind}s", node=node)

    @group.command("remove", help=f"Remove a {kind}. Existing Machines keep running.")
    @click.argument("node")
    @click.argument("name")
    @click.pass_obj
    def remove(target: Target, node: str, name: str) -> None:
        done = f"{kind} {name} removed from {node}"
        relayed(target, "DELETE", f"{kind}s", node=node, params={"name": name}, done=done)


_list_and_remove(template)
_list_and_remove(pool)


@commands.command()
@click.argument("name")
@click.argument("port", type=click.IntRange(1, 65535))
@click.option(
    "--local-port",
    type=click.IntRange(0, 65535),
    default=0,
    help="Local port to listen on (127.0.0.1); 0 picks a free one.",
)
@click.pass_obj
def proxy(target: Target, name: str, port: int, local_port: int) -> None:
    """Forward a local port to one of a sandbox's httpProxyPorts."""
    run(target, lambda cluster: _serve(cluster, name, f"sandbox-http?port={port}", local_port))


async def _serve(cluster: Cluster, name: str, route: str, local_port: int) -> None:
    async def connected(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer), suppress(asyncio.CancelledError):  # asyncio would log it at Ctrl-C
            try:
                async with tickets.websocket(cluster, name, route) as socket:
                    await tunnel(socket, reader, writer)
            except (ApiError, CtlError, OSError) as error:
                print(f"kaironctl: {error_text(error)}", file=sys.stderr)

    async with tickets.websocket(cluster, name, route):
        pass  # a refusal ends the command, instead of each request
    with closing(await asyncio.start_server(connected, "127.0.0.1", local_port)) as server:
        print(f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/", flush=True)
        await asyncio.Event().wait()
