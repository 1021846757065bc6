"""The command `kube32-cli backup`."""

import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING

import click

from kube32.backup.model import BackupError, shown
from kube32.backup.options import Choices, outputs_option, restore_options
from kube32.cli.options import PATH, InOrder, output_option, wants_json
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import UserError
from kube32.console.output import print_json
from kube32.console.shared_help import board_help
from kube32.contract import CONSTANTS
from kube32.system import shell

if TYPE_CHECKING:
    from kube32.boards.catalog import Board

_INCOMPLETE = 3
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
    """Save objects, credentials, modules, stored values and files.

    FILE (- for stdout) is readable only by its owner. It is not encrypted: whoever has it controls the cluster.
    If FILE is an earlier backup, the new one keeps its values of any node that cannot be read now.

    Exits with 3 if the backup is written, but a node could not be read completely, or may have been erased.
    """

    from kube32.backup import download, plan
    from kube32.operations import backups
    from kube32.operations.sinks import check, is_stdout

    async def verb(cluster: Cluster) -> int:
        check(file)
        if is_stdout(file) and sys.stdout.isatty():
            raise UserError("a backup is binary and contains secrets: redirect stdout, or give a file name")
        with _refusals("; no backup was written"):
            result = await backups.save(cluster, file)
        saved, unread = result.backup, result.unread
        for node in result.rejoined:
            cause = f"node {node} has joined again, and may have lost its values"
            _print_warnings([f"{cause}; the replaced backup is kept as {result.earlier_file}"])
        _print_warnings(
            [f"node {node} could not be read completely: {cause}" for node, cause in unread.items()]
        )
        _print_warnings(download.omissions(saved))
        line = f"{file}: saved cluster {saved.source.name} with {plan.summary(saved)}"
        if unread:
            line += f", but without all current values of {', '.join(unread)}"
        print(line, file=sys.stderr if is_stdout(file) else sys.stdout)
        return _INCOMPLETE if unread or result.rejoined else 0

    run_in_cluster(context.obj, verb, any_release=True)


@backup.command()
@_file
@output_option
def inspect(file: str, output: str) -> None:
    """Verify a backup and show what it holds.

    Prints no secrets. Exits with 1 if the backup is damaged.
    """
    from kube32.backup import archive, download, volumes

    as_json = wants_json(output)
    with _refusals(), archive.opened(file) as found:
        source = found.source
        kinds = dict(sorted(Counter(str(obj.get("kind")) for obj in found.objects.values()).items()))
        created = f"{datetime.fromtimestamp(source.created, UTC):%Y-%m-%dT%H:%M:%SZ}"
        workers, users = (sorted(found.credentials[field]) for field in ("nodes", "users"))
        saved = sorted({record.workload.path for records in found.states.values() for record in records})
        owners, claims = found.by_uid(), volumes.claims(found)
        holders = {level.holder for levels in found.levels.values() for level in levels}
        outputs = sorted(shown(owners[holder]) for holder in holders & owners.keys())
        files: Counter[str] = Counter()
        for stored in found.volumes.values():
            for name in stored.keys() & claims.keys():
                files[shown(claims[name])] += sum(not path.endswith("/") for path in stored[name].sizes)
        _print_warnings(download.omissions(found))
    facts = {"name": source.name, "controlPlane": source.control_plane, "server": source.server}
    if as_json:
        more = {
            "workers": workers,
            "users": users,
            "objects": kinds,
            "modules": found.module_sizes,
            "savedStates": saved,
            "levels": outputs,
            "files": dict(sorted(files.items())),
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
    if outputs:
        print(f"levels    {', '.join(outputs)}")
    if files:
        print(f"files     {', '.join(f'{count} of PVC {claim}' for claim, count in sorted(files.items()))}")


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
    outputs_on: bool,
) -> None:
    """Restore a backup into a data directory.

    Prints the command that starts it.
    For a background cluster use kube32-sim up --restore FILE, and for a board kube32-build restore FILE.
    """
    from kube32.backup import archive, folder, plan, refill, startup
    from kube32.model.names import is_dns_subdomain

    if name and not is_dns_subdomain(name, CONSTANTS.node_name_chars):
        raise UserError(
            f'--name "{name}" is not a valid node name: use lowercase letters, digits, "-" and ".", '
            f"at most {CONSTANTS.node_name_chars} characters, each label starting and ending with a letter or digit"
        )
    chosen = _control_plane_board(board) if board else None
    psram_bytes = chosen.psram_bytes if chosen else 0
    with _refusals(), archive.opened(file) as found:
        own = startup.own_nodes(name or found.source.name, 1 if board else len(found.source.own_nodes))
        target = folder.target(data_dir, own, chosen, replace=replace)
        planned = plan.prepare(found, target, Choices(replace, revoke, offline, partial, outputs_on))
        kept = folder.install(data_dir, planned, folder.contents(planned))
        refill.run(planned)
    startup.report(planned, kept)
    program = ["k32node", "--control-plane"] if board else ["kube32-sim"]
    words = [*program, "--data-dir", str(data_dir), *startup.flags(planned)]
    print(f"To start it: {shell.join([*words, *(['--psram', str(psram_bytes)] if psram_bytes else [])])}")


@backup.command("restore-state")
@_file
@click.argument("old", metavar="OLD")
@click.option("--node", required=True, metavar="NEW", help="The node that replaces it.")
@outputs_option
@click.pass_context
def restore_state(context: click.Context, file: str, old: str, node: str, outputs_on: bool) -> None:
    """Give a lost node's values and files to its replacement.

    OLD is the node's name in the backup. Run it before you move the workloads there with
    kube32-cli deploy --node NEW --lose-values.

    Exits with 3 if the node has taken only a part.
    """
    from kube32.backup import archive
    from kube32.operations import replacement
    from kube32.operations.names import plain_name

    async def verb(cluster: Cluster) -> int:
        names = plain_name("Node", old), plain_name("Node", node)
        with _refusals(), archive.opened(file) as found:
            is_complete = await replacement.restore(cluster, found, *names, print, outputs_on=outputs_on)
        return 0 if is_complete else _INCOMPLETE

    run_in_cluster(context.obj, verb)


def _control_plane_board(name: str) -> Board:
    from kube32.boards import catalog
    from kube32.boards.components import CONTROL_PLANE

    board = catalog.board(name, catalog.user_folder())
    if CONTROL_PLANE not in board.components:
        raise UserError(f"--control-plane {name}: this board cannot be a control plane; use devkit")
    return board
