"""The verb update: a new image over the network for a node that runs already."""

from collections.abc import Iterable, Sequence
from pathlib import Path

import click

from kube32.boards import catalog
from kube32.boards.catalog import VARIABLE, Board
from kube32.client.cluster import Cluster, Target, run_in_cluster
from kube32.console.errors import UserError
from kube32.contract import paths
from kube32.formats import firmware_image
from kube32.formats.firmware_image import FirmwareImage
from kube32.operations.firmware import (
    Standing,
    complete,
    image_of,
    pods_to_restart,
    standings,
    update,
    why_not,
    without_firmware,
)
from kube32_build.commands import chosen
from kube32_build.commands import signing as signing_commands
from kube32_build.commands.device import sha256_option
from kube32_build.device import firmware
from kube32_build.downloads import Location
from kube32_build.generate import project
from kube32_build.image import images, signing
from kube32_build.image.firmware_signature import missing_signature
from kube32_build.image.signing import SigningKey

_PATH = click.Path(path_type=Path)
_PROGRAM = "kube32.bin"
_LINUX = "native"  # the kind of k32node, which has every board's drivers


@click.command("update")
@click.argument("name", metavar="BOARD|NODE")
@click.option(
    "--image",
    "file",
    type=click.Path(),
    metavar="IMAGE",
    help="Firmware image, or a release's image archive as a file or URL (default: the last build for this node).",
)
@sha256_option
@signing_commands.option
@click.option("--older", is_flag=True, help="Allow a downgrade.")
@click.option(
    "--restart",
    multiple=True,
    metavar="POD",
    help="Restart this pod without its state instead of saving it in flash; NAME or NAMESPACE/NAME, repeatable.",
)
@click.option("--dry-run", is_flag=True, help="Print the plan without changing anything.")
@click.option(
    "--kubeconfig", type=_PATH, help="Path to the kubeconfig (default: $KUBECONFIG or ~/.kube/config)."
)
@click.option("--context", "cluster_name", default="", help="Kubeconfig context to use.")
@click.pass_context
def update_node(
    context: click.Context,
    name: str,
    file: str | Path | None,
    older: bool,
    dry_run: bool,
    kubeconfig: Path | None,
    cluster_name: str,
    sha256: str = "",
    signing_key: SigningKey | None = None,
    restart: Sequence[str] = (),
) -> None:
    """Install an OTA update on a running node.

    NODE is a node name, or a board name such as devkit if only one node matches. The image is written to the
    inactive slot and marked valid once the node has been Ready for 30 s; otherwise the node rolls back. To
    update all nodes, use kube32-cli firmware rollout.
    """
    known = _known(context)
    given = _given(file, sha256)

    async def verb(cluster: Cluster) -> int:
        node = meant(name, await standings(cluster), known)
        image = given or image_of(_built(node, known, name))
        if signing_key is not None:
            image = _signed(image, signing_key)
        if problem := missing_signature(image.content):
            raise UserError(f"{image.path} {problem}")
        if node.sha256 == image.sha256 and not node.is_on_trial:
            print(f"{node.node}: already runs this build of {image.version}")
            if node.is_ready and not dry_run:
                await complete(cluster, node, image, print)
            return 0
        if why := why_not(node, image, older=older):
            raise UserError(why, 1)
        restarted = await pods_to_restart(cluster, restart, [node.node])
        if dry_run:
            print(f"{node.node}: would update from {node.version} to {image.version}, using {image.path}")
            return 0
        await update(cluster, node, image, lambda line: print(line, flush=True), restarted.get(node.node, ()))
        return 0

    try:
        run_in_cluster(Target(kubeconfig, cluster_name, ""), verb, any_release=True)
    except KeyboardInterrupt:
        raise SystemExit(130) from None


def _given(source: str | Path | None, sha256: str) -> FirmwareImage | None:
    """The image that --image names: a program, or the one in an archive. Raises UserError."""
    if source is None or not _is_archive(Location(str(source))):
        if sha256:
            raise UserError("--sha256 needs an image archive to verify: give one with --image")
        return None if source is None else image_of(Path(source))
    found = firmware.load(source, sha256)
    slots = {one.offset for one in found.partitions if one.type == 0}
    for part, content in found.parts:
        if part.offset in slots:
            image = firmware_image.parse(part.path, content)
            return firmware_image.with_data(image, (other for _, other in found.parts))
    raise UserError(f"{source} contains no application image for an OTA slot")


def _signed(image: FirmwareImage, key: SigningKey) -> FirmwareImage:
    """The image with the key's signature; its file does not change. Raises UserError."""
    signed = firmware_image.parse(image.path, signing.signed(image.content, key, image.path))
    return firmware_image.with_data(signed, [image.data])


def _is_archive(source: Location) -> bool:
    return source.is_url or source.name.lower().endswith(".zip")


def _known(context: click.Context) -> list[Board]:
    own = chosen.own_folder(context)
    try:
        return [catalog.board(each, own) for each in catalog.names(own)]
    except UserError as error:
        raise click.UsageError(str(error)) from None


def meant(name: str, nodes: Sequence[Standing], known: Sequence[Board]) -> Standing:
    """The node of this name, the only one whose name ends in it, or the only one of this kind of board.

    Raises UserError, which says what there is.
    """
    if found := [node for node in nodes if node.node == name]:
        return found[0]
    ending = [node for node in nodes if node.node.endswith(f"-{name}")]
    kind = next((board.firmware_kind for board in known if board.id == name), "")
    alike = [node for node in nodes if kind and node.kind == kind]
    alike = [node for node in alike if node.board == name] or [
        node for node in alike if not node.board or kind == _LINUX
    ]
    if len(ending) == 1 and (not alike or ending[0] in alike):
        return ending[0]
    if len(alike) == 1 and not ending:
        return alike[0]
    if several := {node.node: node for node in (*ending, *alike)}:
        raise UserError(f"{name} matches several nodes; choose one: {_list(several.values())}", 1)
    there = _list(node for node in nodes if node.kind)
    raise UserError(
        f"node {name} not found; nodes with firmware: {there or 'none'}",
        1,
    )


def _list(nodes: Iterable[Standing]) -> str:
    return ", ".join(f"{node.node} ({node.kind})" for node in nodes)


def _built(node: Standing, known: Sequence[Board], name: str) -> Path:
    """The newest build for the board that a node reports, else for the board `name`, else the only one that fits.

    Raises UserError.
    """
    if not node.kind:
        raise UserError(without_firmware(node), 1)
    fitting = [board for board in known if board.firmware_kind == node.kind]
    own = [board for board in fitting if board.id == node.board]
    if node.board and not own and node.kind != _LINUX:
        raise UserError(
            f"node {node.node} runs an image for the unknown board {node.board}: "
            f"set {VARIABLE} to the folder of its board file, or give --image FILE"
        )
    fitting = own or [board for board in fitting if board.id == name] or fitting
    built = {board.id: found for board in fitting if (found := _programs(board))}
    if not built:
        raise UserError(
            f"no firmware has been built for node {node.node}: run {_command(fitting)}, or give --image FILE"
        )
    if len(built) > 1:
        raise UserError(
            f"node {node.node} does not report its board, and builds exist for {' and '.join(built)}: give --image FILE"
        )
    return max(built.popitem()[1], key=lambda place: place.stat().st_mtime)


def _programs(board: Board) -> list[Path]:
    """The programs that have been built for a board."""
    places = [paths.build_dir() / board.id / name for name in ("k32node", signing.SIGNED_K32NODE)]
    if board.is_esp:
        places = [images.default_folder(board) / _PROGRAM, project.default_folder(board) / "build" / _PROGRAM]
    return [place for place in places if place.is_file()]


def _command(fitting: Sequence[Board]) -> str:
    """What builds an image for one of these boards."""
    board = next(iter(fitting), None)
    if board is None:
        return "kube32-build build BOARD"
    return f"kube32-build build {board.id}" if board.is_esp else "kube32-build build --target k32node"
