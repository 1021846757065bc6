"""The command `kube32-cli backup`."""

import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

import click

from kube32.backup.model import SIMULATOR_LIMITS, BackupError
from kube32.backup.options import Choices, restore_options
from kube32.cli.options import PATH, InOrder, output_option, wants_json
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import UserError
from kube32.console.output import print_json
from kube32.console.shared_help import board_help
from kube32.contract import CONSTANTS
from kube32.system import shell

_file = click.argument("file", metavar="FILE")


@click.group(cls=InOrder)
def backup() -> None:
    """Save a whole cluster to a file, or restore one."""


@contextmanager
def _refusals(suffix: str = "") -> Iterator[None]:
    try:
        yield
    except BackupError as error:
        raise UserError(f"{error}{suffix}", 1) from None


def _print_warnings(lines: list[str]) -> None:
    for line in lines:
        print(f"warning: {line}", file=sys.stderr)


@backup.command()
@_file
@click.pass_context
def create(context: click.Context, file: str) -> None:
    """Save objects, credentials, modules and saved state.

    FILE (- for stdout) is readable only by its owner, and replaces an existing file only once it is complete.
    It is not encrypted: whoever has it controls the cluster.
    """

    from kube32.backup import download, plan
    from kube32.operations import backups
    from kube32.operations.sinks import check, is_stdout

    async def verb(cluster: Cluster) -> int:
        check(file)
        if is_stdout(file) and sys.stdout.isatty():
            raise UserError("a backup is binary and contains secrets: redirect stdout, or give a file name")
        with _refusals("; no backup was written"):
            saved = await backups.save(cluster, file)
        _print_warnings(download.omissions(saved))
        line = f"{file}: saved cluster {saved.source.name} with {plan.summary(saved)}"
        print(line, file=sys.stderr if is_stdout(file) else sys.stdout)
        return 0

    run_in_cluster(context.obj, verb, any_release=True)


@backup.command()
@_file
@output_option
def inspect(file: str, output: str) -> None:
    """Verify a backup and show what it holds.

    Prints no secrets. Exits with 1 if the backup is damaged.
    """
    from kube32.backup import archive, download

    as_json = wants_json(output)
    with _refusals(), archive.opened(file) as found:
        source = found.source
        kinds = dict(sorted(Counter(str(obj.get("kind")) for obj in found.objects.values()).items()))
        created = f"{datetime.fromtimestamp(source.created, UTC):%Y-%m-%dT%H:%M:%SZ}"
        workers, users = (sorted(found.credentials[field]) for field in ("nodes", "users"))
        saved = sorted({record.workload.path for records in found.states.values() for record in records})
        _print_warnings(download.omissions(found))
    facts = {"name": source.name, "controlPlane": source.control_plane, "server": source.server}
    if as_json:
        more = {
            "workers": workers,
            "users": users,
            "objects": kinds,
            "modules": found.module_sizes,
            "savedStates": saved,
        }
        print_json({**facts, "created": created, **more})
        return
    print(f"cluster   {source.name} ({source.control_plane}) at {source.server}")
    print(f"created   {created}")
    print(f"workers   {', '.join(workers) or '<none>'}")
    print(f"users     {', '.join(users) or '<none>'}")
    print(f"objects   {', '.join(f'{count} {kind}' for kind, count in kinds.items())}")
    print(f"modules   {len(found.module_sizes)} ({sum(found.module_sizes.values())} bytes in total)")
    if saved:
        print(f"state     {', '.join(saved)}")


@backup.command()
@_file
@click.option("--data-dir", type=PATH, required=True, metavar="DIR", help="Data directory to restore into.")
@click.option(
    "--control-plane",
    "board",
    default="",
    metavar="BOARD",
    help=board_help(
        "Write the data directory for the firmware as the control plane, within the limits of BOARD "
        "(default: for the simulator)."
    ),
)
@click.option("--name", default="", help="The control plane's node name (default: as in the backup).")
@restore_options
def restore(
    file: str,
    data_dir: Path,
    board: str,
    name: str,
    replace: bool,
    revoke: tuple[str, ...],
    offline: bool,
    partial: bool,
) -> None:
    """Restore a backup into a data directory.

    Prints the command that starts it.
    For a background cluster use kube32-sim up --restore FILE, and for a board kube32-build restore FILE.
    """
    from kube32.backup import archive, folder, plan, startup
    from kube32.model.names import is_dns_subdomain

    if name and not is_dns_subdomain(name, CONSTANTS.node_name_chars):
        raise UserError(
            f'--name "{name}" is not a valid node name: use lowercase letters, digits, "-" and ".", '
            f"at most {CONSTANTS.node_name_chars} characters, each label starting and ending with a letter or digit"
        )
    psram_bytes = _psram_of(board) if board else 0
    with _refusals(), archive.opened(file) as found:
        used = folder.check(data_dir, replace=replace)
        own = startup.own_nodes(name or found.source.name, 1 if board else len(found.source.own_nodes))
        target = plan.Target(
            own,
            plan.board_limits(psram_bytes) if board else SIMULATOR_LIMITS,
            used,
            folder.saved_states(data_dir),
            folder.credential_files(data_dir),
        )
        planned = plan.prepare(found, target, Choices(replace, revoke, offline, partial))
        kept = folder.install(data_dir, planned, folder.contents(planned))
    startup.report(planned, kept)
    program = ["k32node", "--control-plane"] if board else ["kube32-sim"]
    words = [*program, "--data-dir", str(data_dir), *startup.flags(planned)]
    print(f"To start it: {shell.join([*words, *(['--psram', str(psram_bytes)] if psram_bytes else [])])}")


@backup.command("restore-state")
@_file
@click.argument("old", metavar="OLD")
@click.option("--node", required=True, metavar="NEW", help="The node that replaces it.")
@click.pass_context
def restore_state(context: click.Context, file: str, old: str, node: str) -> None:
    """Give a lost node's saved state to its replacement.

    OLD is the node's name in the backup. Run it before you move the workloads there with
    kube32-cli deploy --node NEW --force.
    """
    from kube32.backup import archive
    from kube32.operations import backups
    from kube32.operations.names import plain_name

    async def verb(cluster: Cluster) -> int:
        with _refusals(), archive.opened(file) as found:
            await backups.restore_states(
                cluster, found, plain_name("Node", old), plain_name("Node", node), print
            )
        return 0

    run_in_cluster(context.obj, verb)


def _psram_of(name: str) -> int:
    from kube32.boards import catalog
    from kube32.boards.components import CONTROL_PLANE

    board = catalog.board(name, catalog.user_folder())
    if CONTROL_PLANE not in board.components:
        raise UserError(f"--control-plane {name}: this board cannot be a control plane; use devkit")
    return board.psram_bytes
