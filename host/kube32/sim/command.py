"""The command kube32-sim."""

import copy
import sys
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path

import click

from kube32 import __version__
from kube32.console.errors import UserError
from kube32.console.messages import SIM
from kube32.console.program import Program
from kube32.console.shared_help import board_help
from kube32.contract import PROFILES, limits_for
from kube32.net.hosts import is_loopback
from kube32.sim.addresses import everywhere
from kube32.sim.lifecycle import VERBS, ls
from kube32.sim.options import (
    INGRESS_PORT,
    LARGEST_PORT,
    MOST_NODES,
    NodeFlags,
    SimOptions,
    check_host,
    check_ip,
    check_name,
    check_nodes,
    default_data_dir,
    default_name,
    parse_egress_allow,
    parse_listen,
    quantity,
    read_egress_roots,
)
from kube32.sim.process import run_process, used_data_dir
from kube32.sim.spawn import fork_into
from kube32.system import files, shell

_PATH = click.Path(path_type=Path)
_HELP_ALL = "kube32.help_all"

# What other tools call our commands.
_ELSEWHERE = {
    "create": "up",
    "delete": "rm",
    "remove": "rm",
    "destroy": "rm",
    "down": "stop",
    "halt": "stop",
    "get": "ls",
    "ps": "ls",
    "status": "ls",
}
_OF_CLI = (
    "new",
    "build",
    "check",
    "deploy",
    "dev",
    "test",
    "push",
    "checkpoint",
    "restore",
    "move",
    "ui",
    "inspect",
    "install",
    "user",
    "node",
    "firmware",
    "journal",
    "conformance",
    "devices",
    "rules",
    "projects",
    "remove",
    "repl",
    "stubs",
    "mqtt",
    "backup",
    "board",
    "find",
    "bridge",
)


class InOrder(Program):
    """Help lists the verbs in the order of their use."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        """As click.Group.list_commands."""
        return list(self.commands)

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Lists the options only for --help-all, because most users need none of them."""
        self.format_commands(ctx, formatter)
        if ctx.meta.get(_HELP_ALL):
            click.Command.format_options(self, ctx, formatter)
        else:
            formatter.write_paragraph()
            formatter.write_text(
                "kube32-sim --help-all also lists the options for running in the foreground."
            )


def _show_all_help(context: click.Context, _: click.Parameter, is_given: bool) -> None:
    if is_given and not context.resilient_parsing:
        context.meta[_HELP_ALL] = True
        click.echo(context.get_help())
        context.exit()


@click.group(
    cls=InOrder,
    messages=SIM,
    invoke_without_command=True,
    help=(
        "Run a Kube32 cluster on this computer. Without a subcommand, run a control plane and its node in "
        "the foreground, or a worker with --worker. Objects and pod state persist in the data directory "
        "unless --ephemeral is given."
    ),
)
@click.option(
    "--name",
    default="",
    envvar="KUBE32_NAME",
    show_envvar=True,
    help="Name of the first node (default: the hostname).",
)
@click.option(
    "--nodes",
    default=1,
    show_default=True,
    metavar="N",
    help=f"Number of nodes, at most {MOST_NODES}, named NAME, NAME-2, NAME-3 and so on.",
)
@click.option(
    "--listen",
    default="127.0.0.1:6443",
    show_default=True,
    metavar="HOST:PORT",
    help="Listen address of the API server.",
)
@click.option(
    "--data-dir",
    type=_PATH,
    envvar="KUBE32_DATA_DIR",
    show_envvar=True,
    help="Data directory (default: ~/.kube32/NAME).",
)
@click.option(
    "--ready-file", type=_PATH, help="Write connection details to this JSON file once all nodes are Ready."
)
@click.option(
    "--network",
    is_flag=True,
    envvar="KUBE32_NETWORK",
    show_envvar=True,
    help="Accept connections from other computers, and print the join command.",
)
@click.option(
    "--worker", is_flag=True, help="Run as a worker of the cluster given by --join or --kubeconfig."
)
@click.option("--join", default="", metavar="URL", help="With --worker and --token: control plane URL.")
@click.option(
    "--token",
    default="",
    envvar="KUBE32_TOKEN",
    show_envvar=True,
    help="With --join: join token from kube32-sim invite.",
)
@click.option(
    "--kubeconfig",
    type=_PATH,
    help="With --worker, instead of --join: worker.kubeconfig from the control plane's data directory.",
)
@click.option(
    "--plain",
    default="",
    metavar="HOST:PORT",
    help="Plaintext HTTP listener for boards without TLS (see kube32-cli node add). Traffic is not "
    "encrypted.",
)
@click.option(
    "--advertise",
    multiple=True,
    help="Hostname or address to add to the API server's certificate; repeatable. The first one is used in the "
    "server URL.",
)
@click.option(
    "--mdns",
    default="",
    metavar="NAME.local",
    help="Respond to mDNS queries for this name, so that worker boards find this computer "
    "in place of their control plane board.",
)
@click.option(
    "--node-ip",
    default="",
    help="Address at which the API server reaches the nodes (default: detected and kept up to date).",
)
@click.option(
    "--kubelet-port",
    type=click.IntRange(0, LARGEST_PORT),
    default=0,
    show_default=True,
    help="Kubelet port of the first node; additional nodes use the next ports. With 0, the nodes use "
    "free ports from 10250 up, or any free ports if they listen on loopback.",
)
@click.option(
    "--enable-flash",
    is_flag=True,
    help="Store the cluster's objects in a smaller, flash-sized journal: 4 MiB, or 1 MiB with a board "
    "profile.",
)
@click.option(
    "--snapshot-dir",
    type=_PATH,
    help="Directory for Checkpoint data (default: snapshots/ in the data directory; in memory with the "
    "sim and board profiles).",
)
@click.option("--ephemeral", is_flag=True, help="Do not persist objects or pod state.")
@click.option(
    "--console",
    type=_PATH,
    help="Serve the serial console (K32_CMD) on a new Unix socket or an existing pty.",
)
@click.option(
    "--ingress",
    default="",
    metavar="HOST:PORT",
    help=f"Ingress listen address (default: port {INGRESS_PORT} or the next free port; disabled with "
    "--worker).",
)
@click.option(
    "--egress-allow",
    multiple=True,
    metavar="CIDR",
    help="Let pods call this IPv4 range; repeatable. Loopback, link-local and node addresses are blocked "
    "by default.",
)
@click.option("--egress-ca", type=_PATH, help="Additional root certificates (PEM) for pods' HTTPS calls.")
@click.option("--no-ingress", is_flag=True, help="Disable the Ingress listener.")
@click.option(
    "--pod-port",
    type=click.IntRange(0, LARGEST_PORT),
    help="Serve pods over HTTP on this port of 127.0.0.1. Select one with the header 'X-Kube32-Pod: "
    "NAMESPACE/NAME'.",
)
@click.option(
    "--profile",
    default="laptop",
    show_default=True,
    help=f"Preset of node capacity and limits: {', '.join(PROFILES)}.",
)
@click.option(
    "--cluster-limits",
    default="",
    metavar="PSRAM",
    help="With --profile board-psram: limit nodes, pods and objects like the control plane on a board "
    "with this much PSRAM, such as 2Mi.",
)
@click.option(
    "--memory", default="", help="Pod memory capacity per node, such as 512Mi (default: from the profile)."
)
@click.option(
    "--cpu", default="", help="CPU capacity per node, such as 2 or 500m (default: from the profile)."
)
@click.option(
    "--pods",
    type=click.IntRange(0),
    default=0,
    help="Maximum pods per node (default: from the profile).",
)
@click.option(
    "--resource",
    multiple=True,
    metavar="NAME=N",
    help="Extended resource to advertise, such as hardware.kube32.io/led=1; repeatable.",
)
@click.option(
    "--capability",
    multiple=True,
    help="Capability that each node advertises: DISPLAY, KEYBOARD, SPEAKER, SD or CHIP_TEMP; repeatable.",
)
@click.option(
    "--i2c",
    type=click.IntRange(0),
    default=0,
    show_default=True,
    help="Number of I2C devices that each node advertises (the resource kube32.io/i2c-device).",
)
@click.option(
    "--hardware",
    default="",
    metavar="BOARD",
    help=board_help("Give the simulator's first node the limits, pins and parts of BOARD."),
)
@click.option(
    "--sim-i2c",
    default="",
    metavar="PARTS",
    help="Simulated parts on I2C bus 0 of the --hardware board, each as PART[:ADDRESS][@CHANNEL], such as "
    "pahub,bme688@2. Give a ds18b20, dht11 or dht22 as PART:PIN.",
)
@click.option(
    "--storage",
    type=_PATH,
    help="Directory for PVCs and images, with a subdirectory per additional node (default: in the data "
    "directory).",
)
@click.option("--flash-storage", type=click.IntRange(0), hidden=True)  # for the reference of conformance
@click.option("--label", multiple=True, metavar="KEY=VALUE", help="Node label; repeatable.")
@click.option(
    "--help-all",
    is_flag=True,
    is_eager=True,
    expose_value=False,
    callback=_show_all_help,
    help="Show the help with these options, and exit.",
)
@click.version_option(__version__, message="kube32-sim %(version)s")
@click.pass_context
def app(
    context: click.Context,
    /,
    *,
    name: str,
    nodes: int,
    listen: str,
    data_dir: Path | None,
    ready_file: Path | None,
    network: bool,
    worker: bool,
    join: str,
    token: str,
    kubeconfig: Path | None,
    plain: str,
    advertise: Sequence[str],
    node_ip: str,
    kubelet_port: int,
    enable_flash: bool,
    snapshot_dir: Path | None,
    ephemeral: bool,
    console: Path | None,
    ingress: str,
    no_ingress: bool,
    egress_allow: tuple[str, ...],
    egress_ca: Path | None,
    pod_port: int | None,
    profile: str,
    memory: str,
    cpu: str,
    pods: int,
    resource: Sequence[str],
    capability: Sequence[str],
    i2c: int,
    storage: Path | None,
    label: Sequence[str],
    cluster_limits: str = "",
    hardware: str = "",
    sim_i2c: str = "",
    mdns: str = "",
    flash_storage: int | None = None,
) -> None:
    """Checks the options, then runs until a signal."""
    if context.invoked_subcommand is not None:
        _refuse_flags(context, context.invoked_subcommand)
        return

    async def main() -> None:
        node_name = check_name(name or default_name())
        if profile not in PROFILES:
            raise UserError(f'--profile "{profile}": the profiles are {", ".join(PROFILES)}')
        if worker and (kubeconfig is None) == (not join):
            raise UserError("--worker needs --join URL with --token, or --kubeconfig FILE, but not both")
        if worker and network:
            raise UserError(
                "--network applies only to a control plane; a worker listens on the address that the control "
                "plane can reach"
            )
        if cluster_limits and (worker or profile != "board-psram"):
            raise UserError("--cluster-limits applies only to a control plane with --profile board-psram")
        if join and not worker:
            raise UserError("--join needs --worker")
        for flag, given in (
            ("--enable-flash", enable_flash),
            ("--console", console is not None),
            ("--snapshot-dir", snapshot_dir is not None),
            ("--plain", bool(plain)),
            ("--mdns", bool(mdns)),
        ):
            if worker and given:
                raise UserError(
                    f"{flag} applies only to a control plane and cannot be combined with --worker"
                )
        if ephemeral and snapshot_dir is not None:
            raise UserError("--ephemeral cannot be combined with --snapshot-dir")
        if kubeconfig is not None and not worker:
            raise UserError("--kubeconfig needs --worker")
        if ephemeral and enable_flash:
            raise UserError("--ephemeral cannot be combined with --enable-flash")
        if ingress and no_ingress:
            raise UserError("--ingress cannot be combined with --no-ingress")
        if mdns and not check_name(mdns, "--mdns ").endswith(".local"):
            raise UserError(f'--mdns "{mdns}": give a name such as devkit.local')
        host, port = parse_listen(listen)
        if network and is_loopback(host):
            host = everywhere(host)
        options = SimOptions(
            name=node_name,
            nodes=check_nodes(nodes, node_name, kubelet_port, limits_for(profile) if worker else None),
            profile=profile,
            data_dir=(data_dir or default_data_dir(node_name)).absolute(),
            ready_file=ready_file,
            node=NodeFlags(
                memory,
                cpu,
                pods,
                list(resource),
                list(capability),
                i2c,
                storage and storage.absolute(),
                list(label),
                hardware,
                sim_i2c,
                flash_storage,
            ),
            node_ip=check_ip("--node-ip", node_ip) if node_ip else "",
            kubelet_port=kubelet_port,
            host=host,
            worker=worker,
            join=join,
            token=token,
            port=port,
            advertise=[check_host("--advertise", a) for a in advertise],
            kubeconfig=kubeconfig,
            ephemeral=ephemeral,
            snapshot_dir=snapshot_dir and snapshot_dir.absolute(),
            enable_flash=enable_flash,
            egress_allow=tuple(map(parse_egress_allow, egress_allow)),
            egress_roots=read_egress_roots(egress_ca) if egress_ca else "",
            console=console and console.absolute(),
            ingress=_ingress(ingress, network),
            any_ingress=not (ingress or no_ingress or worker),
            pod_port=pod_port,
            psram_bytes=quantity("--cluster-limits", cluster_limits) if cluster_limits else 0,
            plain=parse_listen(plain, "--plain", "192.168.1.5:6480") if plain else None,
            mdns=mdns,
        )
        from kube32.sim.offer import Offer, offers_of

        run_it: Callable[[SimOptions, list[Offer]], Awaitable[int | None]]
        if worker:
            from kube32.sim.worker import run_worker as run_it
        else:
            from kube32.sim.control_plane import run_control_plane as run_it
        offers = offers_of(options)
        with used_data_dir(options.data_dir):
            code = await run_it(options, offers)
            if ready_file is not None:
                files.remove(ready_file)  # one that is left tells that the process was killed
        if code:
            raise SystemExit(code)

    run_process(main)


def _ingress(value: str, network: bool) -> tuple[str, int] | None:
    """Where to listen for Ingress requests, None for nowhere. On a network, others reach it too."""
    if not value:
        return None
    host, port = parse_listen(value, "--ingress", f"127.0.0.1:{INGRESS_PORT}")
    return (everywhere(host) if network and is_loopback(host) else host), port


def _refuse_flags(context: click.Context, verb: str) -> None:
    """Raises UserError if there are options in front of a verb, where they mean nothing."""
    for name in context.params:
        source = context.get_parameter_source(name)
        if source is not None and source.name == "COMMANDLINE":
            flag = f"--{name.replace('_', '-')}"
            raise UserError(f"{flag} is not allowed before {verb}; see kube32-sim {verb} --help")


for _verb in VERBS:
    app.add_command(_verb)
_list = copy.copy(ls)
_list.hidden = True
app.add_command(_list, "list")
fork_into(app)


def run() -> None:
    """Does what was typed."""
    typed = sys.argv[1] if len(sys.argv) > 1 else ""
    command = shell.join(["kube32-cli", *sys.argv[1:]])
    if typed in _ELSEWHERE:
        print(
            f'kube32-sim: unknown command "{typed}"; use kube32-sim {_ELSEWHERE[typed]}, '
            "or see kube32-sim --help" + f". For a project, run: {command}" * (typed in _OF_CLI),
            file=sys.stderr,
        )
        raise SystemExit(2)
    if typed in _OF_CLI:
        SIM.say(f"{typed} is a command of kube32-cli; run: {command}")
        raise SystemExit(2)
    app()
