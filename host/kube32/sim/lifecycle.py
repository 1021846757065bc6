"""The subcommands of kube32-sim that manage background clusters by name."""

import sys
import time
from collections.abc import Sequence
from pathlib import Path

import click

from kube32.client.kubeconfig import KubeconfigError
from kube32.client.kubeconfig_file import check_change, choice, drop_context, file_to_change
from kube32.console.errors import UserError
from kube32.console.output import print_table
from kube32.sim import background, shrinking
from kube32.sim.clusters import ClusterFolder, Record, all_clusters, changing, find_cluster
from kube32.sim.exits import ends_cleanly
from kube32.sim.joining import DEFAULT_TTL, JoinToken, server_url
from kube32.sim.members import record_or_none, start_boards, start_node, stop_cluster
from kube32.sim.options import check_name, check_nodes, default_name
from kube32.sim.startup import connect, invitation, start_cluster
from kube32.sim.up import checked_options, up
from kube32.sim.wiring import plug_projects

_FOLLOW_S = 0.1

_name = click.argument("name", default="", metavar="[NAME]", help="Cluster name; optional if unambiguous.")


@click.command()
@_name
@click.option(
    "--ttl",
    default=DEFAULT_TTL,
    show_default=True,
    metavar="TIME",
    help="Token lifetime, such as 30m, or 0 for a token that never expires.",
)
@ends_cleanly
def invite(name: str, ttl: str) -> None:
    """Print a join command with a new token."""
    cluster = find_cluster(name, lambda one: one.runs and not one.is_worker)
    if cluster.is_worker:
        raise UserError(f"{cluster.name} is a worker; run this command on the control plane's computer")
    if cluster.pid() is None:
        raise UserError(
            f"cluster {cluster.name} is not running; start it with kube32-sim up {cluster.name} --network"
        )
    lines = invitation(cluster, ttl)
    if not lines:
        raise UserError(
            f"cluster {cluster.name} listens only on loopback. To open it to the network: kube32-sim stop "
            f"{cluster.name}, then kube32-sim up {cluster.name} --network"
        )
    for line in lines:
        print(line)


@click.command()
@click.argument("url", metavar="URL", help="Control plane URL.")
@click.argument(
    "options",
    nargs=-1,
    metavar="[-- OPTIONS]",
    help="Additional kube32-sim options after --, such as -- --storage DIR.",
)
@click.option(
    "--token",
    default="",
    envvar="KUBE32_TOKEN",
    show_envvar=True,
    help="Join token from kube32-sim invite.",
)
@click.option("--name", default="", help="Node name (default: the hostname).")
@click.option("--nodes", default=1, show_default=True, metavar="N", help="Number of nodes.")
@ends_cleanly
def join(url: str, options: Sequence[str], token: str, name: str, nodes: int) -> None:
    """Join a remote cluster as a background worker."""
    cluster = ClusterFolder(check_name(name or default_name()))
    record = Record(
        nodes, join=server_url(url), token=str(JoinToken.read(token)), options=checked_options(options)
    )
    check_nodes(nodes, cluster.name, 0)
    with changing():
        if cluster.exists and not cluster.is_worker:
            raise UserError(
                f"{cluster.path} belongs to the cluster {cluster.name}: choose another --name for the worker"
            )
        if cluster.pid() is not None:
            raise UserError(
                f"worker {cluster.name} is already running; to stop it: kube32-sim stop {cluster.name}"
            )
        shrinking.check_worker(cluster, nodes)
        _start_worker(cluster, record)


def _start_worker(cluster: ClusterFolder, record: Record) -> None:
    if record.cluster:
        owner = ClusterFolder(record.cluster)
        if not owner.runs:
            raise UserError(
                f"cannot start {cluster.name}: its cluster {owner.name} is not running; "
                f"run kube32-sim start {owner.name}, or add --alone to run this node without its control plane"
            )
        record.join = owner.server
    start_node(cluster, record)
    if record.cluster:
        plug_projects(cluster)
    names = ", ".join(cluster.facts().get("nodes", [cluster.name]))
    print(f"{names} joined the cluster at {record.join}.")
    print(f"To stop the worker: kube32-sim stop {cluster.name}")


@click.command()
@_name
@click.option(
    "--alone",
    is_flag=True,
    help="Start a board or worker without waiting for its control plane, as if it were offline.",
)
@ends_cleanly
def start(name: str, alone: bool = False) -> None:
    """Start a stopped cluster and resume its pods."""
    with changing():
        cluster = find_cluster(name, lambda one: one.can_start)
        record = cluster.record
        if record is None:
            raise UserError(
                f"{cluster.name} was not created by kube32-sim up; run kube32-sim up {cluster.name} [--nodes N]"
            )
        if alone and (not record.join or record.qemu_image):
            raise UserError(f"--alone applies only to a board or worker outside QEMU, not to {cluster.name}")
        if record.join:
            if cluster.pid() is not None:
                print(f"Worker {cluster.name} is already running.")
            elif alone:
                background.start_alone(cluster, record)
                print(f"{cluster.name} is running and will join the cluster when {record.join} responds.")
                print(f"To see its log: kube32-sim logs {cluster.name}")
            else:
                _start_worker(cluster, record)
            return
        target = Path(record.kubeconfig) if record.kubeconfig else file_to_change(None)
        check_change(target)
        if cluster.pid() is None:
            start_cluster(cluster, record, target)
        else:
            connect(cluster, record, target)
        start_boards(cluster)
        plug_projects(cluster)


@click.command()
@_name
@ends_cleanly
def stop(name: str) -> None:
    """Save pod state and stop a cluster."""
    with changing():
        cluster = find_cluster(name, lambda one: one.runs)
        ran = stop_cluster(cluster)
    kind = "Worker" if cluster.is_worker else "Cluster"
    print(f"{kind} {cluster.name} {'is stopped' if ran else 'was not running'}.")


@click.command()
@click.argument("name", help="Cluster name.")
@ends_cleanly
def rm(name: str) -> None:
    """Stop a cluster and delete its data and context."""
    with changing():
        cluster = find_cluster(name)
        record, was_worker = record_or_none(cluster), cluster.is_worker
        for board in cluster.boards():
            background.stop(board, lambda _: None, saves=False)
            board.remove()
        # A worker's pods go to other nodes; those of a cluster go with it.
        background.stop(cluster, lambda _: None, saves=was_worker)
        target = Path(record.kubeconfig) if record and record.kubeconfig else None
        cluster.remove()
        if target is not None:
            try:
                drop_context(target, cluster.context)
            except KubeconfigError as error:
                raise UserError(
                    f"cluster {cluster.name} is deleted, but its kubeconfig context {cluster.context} "
                    f"could not be removed: {error}"
                ) from None
    if was_worker:
        print(
            f"Worker {cluster.name} is deleted. If its Node still exists, delete it and revoke its "
            f"credentials with kube32-cli node remove {cluster.name}"
        )
    else:
        print(f"Cluster {cluster.name} is deleted.")
    if contexts := choice(target) if target else []:
        print(
            "kubectl has no current context now. To choose one: kubectl config use-context NAME "
            f"(available: {', '.join(contexts)})"
        )


@click.command()
@ends_cleanly
def ls() -> None:
    """List your clusters and workers."""
    rows = [("NAME", "STATUS", "NODES", "SERVER", "CONTEXT", "TYPE")]
    for cluster in all_clusters():
        status = "Stopped" if cluster.pid() is None else "Running"
        if cluster.is_worker:
            record = record_or_none(cluster)
            kind = (record and record.board) or "worker"
            nodes = "-" if record is None else str(record.nodes)
            rows.append((cluster.name, status, nodes, (record and record.join) or "-", "-", kind))
            continue
        record = cluster.record
        nodes, context = ("-", "-") if record is None else (str(record.nodes), cluster.context)
        rows.append((cluster.name, status, nodes, cluster.server or "-", context, "cluster"))
    if len(rows) == 1:
        print("There is no cluster; start one with kube32-sim up.")
        return
    print_table(rows)


@click.command()
@_name
@click.option("--follow", "-f", is_flag=True, help="Follow the log until Ctrl-C or until the cluster stops.")
@ends_cleanly
def logs(name: str, follow: bool) -> None:
    """Print the log of a background cluster."""
    cluster = find_cluster(name, lambda one: one.runs)
    if not cluster.log.exists():
        raise UserError(f"{cluster.name} has no log: it has only run in the foreground")
    with cluster.log.open("rb") as log:
        while True:
            ended = follow and cluster.pid() is None
            while data := log.read(1 << 16):
                sys.stdout.buffer.write(data)
            sys.stdout.flush()
            if not follow or ended:
                return
            time.sleep(_FOLLOW_S)


VERBS: tuple[click.Command, ...] = (up, invite, join, ls, stop, start, rm, logs)
"""The commands of kube32-sim, in the order of its help."""
