"""The verb update: a new image over the network for a node that runs already."""

from collections.abc import Iterable, Sequence
from pathlib import Path

import click

from kube32.cli.cluster import Cluster, Target, run_in_cluster
from kube32.cli.errors import CliError
from kube32.cli.firmware import Standing, image_of, standings, update, why_not, without_firmware
from kube32.contract import paths
from kube32_build import boards, chosen, failing, images, project
from kube32_build.boards import Board

_PATH = click.Path(path_type=Path)
_PROGRAM = "kube32.bin"


@click.command("update")
@click.argument("name", metavar="BOARD|NODE")
@click.option(
    "--image",
    "file",
    type=_PATH,
    metavar="FILE",
    help="Firmware image (default: the last build for this node type).",
)
@click.option("--older", is_flag=True, help="Allow a downgrade.")
@click.option("--dry-run", is_flag=True, help="Print the plan without changing anything.")
@click.option(
    "--kubeconfig", type=_PATH, help="Path to the kubeconfig (default: $KUBECONFIG or ~/.kube/config)."
)
@click.option("--context", "cluster_name", default="", help="Kubeconfig context to use.")
@click.pass_context
def update_node(
    context: click.Context,
    name: str,
    file: Path | None,
    older: bool,
    dry_run: bool,
    kubeconfig: Path | None,
    cluster_name: str,
) -> None:
    """Install an OTA update on a running node.

    NODE is a node name, or a board name such as devkit if only one node matches. The image is written to the
    inactive slot and marked valid once the node has been Ready for 30 s; otherwise the node rolls back. To
    update all nodes, use kube32-cli firmware rollout.
    """
    known = _known(context)
    try:
        given = image_of(file) if file else None
    except CliError as error:
        raise failing.failed(str(error)) from None

    async def verb(cluster: Cluster) -> int:
        node = meant(name, await standings(cluster), known)
        image = given or image_of(_built(node, known, name))
        if node.sha256 == image.sha256 and not node.is_on_trial:
            print(f"{node.node}: runs this {image.version} already")
            return 0
        if why := why_not(node, image, older=older):
            raise CliError(why, 1)
        if dry_run:
            print(f"{node.node}: {node.version} would become {image.version}, from {image.path}")
            return 0
        await update(cluster, node, image, lambda line: print(line, flush=True))
        return 0

    run_in_cluster(Target(kubeconfig, cluster_name, ""), verb, program="kube32-build")


def _known(context: click.Context) -> list[Board]:
    own = chosen.own_folder(context)
    try:
        return [boards.board(each, own) for each in boards.names(own)]
    except boards.BoardError as error:
        raise click.UsageError(str(error)) from None


def meant(name: str, nodes: Sequence[Standing], known: Sequence[Board]) -> Standing:
    """The node of this name, the only one whose name ends in it, or the only one of this kind of board.

    Raises CliError, which says what there is.
    """
    if found := [node for node in nodes if node.node == name]:
        return found[0]
    ending = [node for node in nodes if node.node.endswith(f"-{name}")]
    kind = next((board.firmware_kind for board in known if board.id == name), "")
    alike = [node for node in nodes if kind and node.kind == kind]
    alike = [node for node in alike if node.board == name] or alike
    if len(ending) == 1 and (not alike or ending[0] in alike):
        return ending[0]
    if len(alike) == 1 and not ending:
        return alike[0]
    if several := {node.node: node for node in (*ending, *alike)}:
        raise CliError(f"{name} may be any of these nodes, name one: {_list(several.values())}", 1)
    there = _list(node for node in nodes if node.kind)
    raise CliError(
        f"there is no node {name}; with firmware there {f'are {there}' if there else 'is none in this cluster'}",
        1,
    )


def _list(nodes: Iterable[Standing]) -> str:
    return ", ".join(f"{node.node} ({node.kind})" for node in nodes)


def _built(node: Standing, known: Sequence[Board], name: str) -> Path:
    """The newest image that was built for a node's kind, for the board of this name if that is one. Raises CliError."""
    if not node.kind:
        raise CliError(without_firmware(node), 1)
    places: list[Path] = []
    fitting = [board for board in known if board.firmware_kind == node.kind]
    fitting = [board for board in fitting if board.id == name] or fitting
    fitting = [board for board in fitting if board.id == node.board] or fitting
    for board in fitting:
        if board.is_esp:
            places.append(images.default_folder(board) / _PROGRAM)
            places.append(project.default_folder(board) / "build" / _PROGRAM)
        else:
            places.append(paths.build_dir() / board.id / "k32node")
    built = [place for place in places if place.is_file()]
    if not built:
        raise CliError(f"nothing is built for {node.node}: {_command(fitting)}, or give --image FILE")
    return max(built, key=lambda place: place.stat().st_mtime)


def _command(fitting: Sequence[Board]) -> str:
    """What builds an image for one of these boards."""
    board = next(iter(fitting), None)
    if board is None:
        return "kube32-build build BOARD"
    return f"kube32-build build {board.id}" if board.is_esp else "kube32-build build --target k32node"
