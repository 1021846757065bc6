"""kube32-sim up: creates a background cluster, or changes its options."""

from collections.abc import Mapping, Sequence
from itertools import pairwise
from pathlib import Path

import click

from kube32.backup.options import Choices, restore_options
from kube32.client.kubeconfig_file import check_change, file_to_change
from kube32.console.errors import UserError
from kube32.console.option_sections import OptionSections
from kube32.console.shared_help import board_help
from kube32.sim import boards, firmware_control_plane, plaintext, qemu, shrinking, simulated_boards
from kube32.sim.clusters import ClusterFolder, Record, changing
from kube32.sim.exits import ends_cleanly
from kube32.sim.members import add_simulated_boards, start_boards
from kube32.sim.migrations import stays_relative
from kube32.sim.options import INGRESS_PORT, check_name, check_nodes, default_name
from kube32.sim.startup import connect, start_cluster
from kube32.sim.wiring import plug_projects

_API = "127.0.0.1:6443"
_INGRESS = f"127.0.0.1:{INGRESS_PORT}"
# `up` gives these itself. Those with a path are read in the folder where `up` is typed.
_OWN = (
    "--name",
    "--nodes",
    "--listen",
    "--data-dir",
    "--ready-file",
    "--worker",
    "--join",
    "--token",
    "--network",
    "--kubeconfig",
    "--ephemeral",
)
_PATHS = ("--storage", "--console", "--egress-ca", "--snapshot-dir")


@click.command(
    cls=OptionSections,
    sections={
        "Options for the firmware": ("--board", "--control-plane", "--chip-heap", "--qemu"),
        "Network options": ("--listen", "--network", "--ingress", "--plain", "--no-plain"),
        "Options for restoring a backup": ("--restore", "--replace", "--revoke", "--offline", "--outputs-on"),
    },
)
@click.argument(
    "words",
    nargs=-1,
    metavar="[NAME] [-- OPTIONS]",
    help="Cluster name (default: the hostname), then kube32-sim options after --, such as -- --storage DIR.",
)
@click.option(
    "--nodes",
    type=int,
    metavar="N",
    help="Number of nodes (default: 1). Lowering it first migrates the pods of the nodes that go.",
)
@click.option(
    "--ingress/--no-ingress",
    default=None,
    help=f"Serve Ingresses at {_INGRESS} or the next free port (default: enabled).",
)
@click.option(
    "--listen",
    default="",
    metavar="HOST:PORT",
    help=f"Listen address of the API server (default: {_API} or the next free port).",
)
@click.option(
    "--network/--no-network",
    default=None,
    help="Accept connections from other computers and boards (default: disabled).",
)
@click.option(
    "--plain",
    is_flag=False,
    flag_value=plaintext.AUTOMATIC,
    metavar="[[HOST:]PORT]",
    help="Enable the plaintext HTTP listener, for trusted networks only. Boards without PSRAM that this command adds "
    "in QEMU use it (default address: the "
    f"API server's host, port {plaintext.DEFAULT_PORT} or the next free one).",
)
@click.option(
    "--no-plain", is_flag=True, help="Disable the plaintext listener that an earlier --plain enabled."
)
@click.option(
    "--board",
    multiple=True,
    metavar="BOARD",
    help=board_help(
        "Add the firmware on this computer, as a worker with the limits, pins and parts of BOARD; "
        "repeatable, also for a running cluster. Give native for no specific board."
    ),
)
@click.option(
    "--hardware",
    "simulated",
    multiple=True,
    metavar="[NODE=]BOARD",
    help=board_help(
        "Give a node of the simulator the limits, pins and parts of BOARD; repeatable. The first without "
        "NODE applies to the first node. Each other one adds a worker to those of --nodes, also to a "
        "running cluster."
    ),
)
@click.option(
    "--sim-i2c",
    metavar="PARTS",
    help="Simulated parts on I2C bus 0 of the --hardware board, each as PART[:ADDRESS][@CHANNEL], such as "
    "pahub,bme688@2. Give a ds18b20, dht11 or dht22 as PART:PIN.",
)
@click.option(
    "--control-plane",
    default="",
    metavar="BOARD",
    help=board_help(
        "Run the firmware on this computer as the control plane, with the limits, pins and parts of "
        "BOARD. Options after -- are then those of k32node."
    ),
)
@click.option(
    "--chip-heap",
    is_flag=True,
    help="Run this command's --control-plane within its chip's heap, as --board nodes do.",
)
@click.option(
    "--qemu",
    "emulated",
    is_flag=True,
    help="Run this command's --control-plane and --board nodes from their ESP32-S3 firmware images in "
    "Espressif's QEMU, instead of using the Linux build of the firmware.",
)
@click.option("--no-rebuild", is_flag=True, hidden=True)  # for the further clusters of a test run
@click.option(
    "--restore",
    default="",
    metavar="FILE",
    help="Restore a backup made by kube32-cli backup create. The name, ports and nodes default to the backup's.",
)
@restore_options
@click.option(
    "--kubeconfig",
    type=click.Path(path_type=Path),
    help="Write the context to this file instead of $KUBECONFIG or ~/.kube/config.",
)
@ends_cleanly
def up(
    words: Sequence[str],
    nodes: int | None,
    ingress: bool | None,
    listen: str,
    network: bool | None,
    plain: str | None,
    no_plain: bool,
    board: Sequence[str],
    kubeconfig: Path | None,
    control_plane: str = "",
    simulated: Sequence[str] = (),
    sim_i2c: str | None = None,
    emulated: bool = False,
    restore: str = "",
    replace: bool = False,
    revoke: tuple[str, ...] = (),
    offline: bool = False,
    partial: bool = False,
    outputs_on: bool = False,
    chip_heap: bool = False,
    no_rebuild: bool = False,
) -> None:
    """Start a cluster in the background.

    Makes it the current kubectl context. Omitted options keep their previous values.

    To develop a project, give --hardware: the simulator then has that board's pins and parts. --board adds the
    firmware as a worker, in its chip's heap. --control-plane runs the firmware as the whole cluster.
    """
    if plain and no_plain:
        raise UserError("give either --plain or --no-plain")
    plain = "" if no_plain else plain
    named = bool(words) and not words[0].startswith("-")
    backup, choices = None, Choices(replace, revoke, offline, partial, outputs_on)
    if restore:
        from kube32.sim import restoring  # slow to import

        if emulated and control_plane:
            raise UserError("--restore does not apply to a control plane in QEMU")
        backup = click.get_current_context().with_resource(restoring.opened(restore))
    elif choices != Choices():
        raise UserError("--replace, --revoke, --offline, --partial and --outputs-on need --restore FILE")
    unnamed = backup.source.name if backup else default_name()
    cluster = ClusterFolder(check_name(words[0], "") if named else check_name(unnamed))
    previous = cluster.record.options if cluster.record else []
    options = checked_options(words[1:] if named else words, previous)
    target = file_to_change(kubeconfig)
    hardware, workers = simulated_boards.parse(cluster.name, simulated)
    for kind in sorted(set(board)):
        boards.room(kind)
    if control_plane:
        firmware_control_plane.check(cluster, control_plane)
        qemu.check_same_control_plane(cluster, control_plane, emulated)
    if chip_heap and (emulated or not control_plane):
        raise UserError("--chip-heap needs --control-plane BOARD, without --qemu")
    if emulated and not (board or control_plane):
        raise UserError("--qemu needs --control-plane BOARD or --board BOARD")
    if board and sim_i2c and "--hardware" not in boards.with_hardware(options, previous, hardware, None):
        raise UserError(
            "--sim-i2c needs --hardware. To add a part to a --board node: kube32-cli board NODE plug PART"
        )
    in_qemu = bool(control_plane) and (emulated or bool(cluster.record and cluster.record.qemu_image))
    if in_qemu:  # before the build, which takes minutes
        given = boards.with_hardware(options, [], hardware, sim_i2c)
        qemu.check_control_plane(Record(1, listen or _API, network=bool(network), options=given))
    control_plane_image = qemu.build(control_plane) if in_qemu else ""
    images = {kind: qemu.build(kind) for kind in dict.fromkeys(board) if emulated}
    for kind in () if emulated else dict.fromkeys(board):
        boards.model(kind, fresh=not no_rebuild)
    if chip_heap:
        boards.model(control_plane, fresh=not no_rebuild)
    elif control_plane and not in_qemu:
        boards.program(fresh=not no_rebuild)
    with changing():
        if cluster.is_worker:
            raise UserError(
                f"{cluster.path} belongs to the worker {cluster.name}: choose another name for the cluster"
            )
        before = cluster.record
        if workers and cluster.runs and hardware == simulated_boards.board_of(before):
            hardware = None  # the earlier command is repeated with more boards
        asked = bool(listen or options or chip_heap) or any(
            value is not None for value in (nodes, ingress, network, plain, hardware, sim_i2c)
        )
        if cluster.pid() is not None:
            if restore:
                raise UserError(
                    f"cluster {cluster.name} is already running; to restore over it, run kube32-sim stop "
                    f"{cluster.name} and repeat this command with --replace"
                )
            if asked or control_plane not in ("", before and before.control_plane):
                raise UserError(
                    f"cluster {cluster.name} is already running; to change it: kube32-sim stop {cluster.name}, "
                    f"then kube32-sim up {cluster.name} with the new options"
                )
            if before is None:
                raise UserError(
                    f"cluster {cluster.name} is already running in the foreground (process {cluster.pid()}); "
                    f"stop it first with kube32-sim stop {cluster.name}"
                )
            _check_workers(cluster, before, workers)
            connect(cluster, before, target, board, workers)
            start_boards(cluster, board, images)
            add_simulated_boards(cluster, workers)
            plug_projects(cluster)
            return
        check_change(target)
        record = before or Record(1, _API, ingress=_INGRESS)
        if backup and not before:
            restoring.adopt(record, backup, is_firmware=bool(control_plane))
        nodes_before = record.nodes
        record.nodes = check_nodes(record.nodes if nodes is None else nodes, cluster.name, 0)
        if control_plane:
            record.control_plane, record.boards_folder = control_plane, boards.folder_of(control_plane)
            record.qemu_image, record.has_chip_limits = control_plane_image, chip_heap
        _check_workers(cluster, record, workers, len(board))
        if listen:
            record.listen, record.fixed = listen, True
        if ingress is not None:
            record.ingress = (record.ingress or _INGRESS) if ingress else ""
        if network is not None:
            record.network = network
        record.options = boards.with_hardware(options, record.options, hardware, sim_i2c)
        if plain is not None:
            plaintext.configure(record, plain)
        if any(word.partition("=")[0] == "--ingress" for word in record.options):
            record.ingress = ""  # that one counts
        if record.qemu_image:
            qemu.check_control_plane(record)
        dropped = shrinking.dropped_nodes(cluster.name, nodes_before, record.nodes) if before else []
        if backup:
            restoring.restore(cluster, record, backup, choices)
        elif dropped and (unchanged := cluster.record):
            shrinking.vacate(cluster, unchanged, target, dropped)
        start_cluster(cluster, record, target, board, workers)
        if dropped and not backup:
            shrinking.forget(cluster, dropped)
        start_boards(cluster, board, images, bool(plain))
        add_simulated_boards(cluster, workers)
        if before or backup:
            plug_projects(cluster)


def _check_workers(
    cluster: ClusterFolder, record: Record, workers: Mapping[str, str], board_count: int = 0
) -> None:
    simulated_boards.check(cluster, record.nodes, workers)
    simulated_count = len({*simulated_boards.of_cluster(cluster), *workers})
    firmware_control_plane.check_size(record, board_count + simulated_count)


def checked_options(options: Sequence[str], previous: Sequence[str] = ()) -> list[str]:
    """Returns the options after --, with absolute paths. `previous` are those that the cluster has stored.

    Raises UserError for an option that `up` sets itself.
    """
    found = []
    for before, word in pairwise(["", *options]):
        flag, equals, value = word.partition("=")
        if flag in _OWN:
            raise UserError(f"{flag} is not allowed after --; see --help")
        if before in _PATHS:
            word = _stored_path(before, word, previous)
        elif flag in _PATHS and equals:
            word = f"{flag}={_stored_path(flag, value, previous)}"
        found.append(word)
    return found


def _stored_path(flag: str, path: str, previous: Sequence[str]) -> str:
    return path if stays_relative(flag, path, previous) else str(Path(path).absolute())
