"""The command line of kube32-build installer."""

from collections.abc import Sequence
from pathlib import Path

import click

from kube32.boards.catalog import Board
from kube32_build.commands import chosen, device, failing
from kube32_build.device import firmware
from kube32_build.device.firmware import Firmware
from kube32_build.generate import project
from kube32_build.image import images
from kube32_build.image.parts import FLASH_JSON
from kube32_build.installer import page
from kube32_build.steps import BuildError


@click.command()
@click.argument("sources", nargs=-1, type=click.Path(), metavar="[IMAGE ...]")
@click.option(
    "-o",
    "--output",
    type=click.Path(path_type=Path),
    required=True,
    metavar="FOLDER",
    help="Output directory.",
)
def installer(sources: Sequence[str], output: Path) -> None:
    """Write a static web page that flashes boards from a browser.

    It has an ESP Web Tools button for each IMAGE: a release's image archive, as a file or URL, or an image
    directory. The default is the last build of every board. Needs npm, which downloads ESP Web Tools. Serve
    the page over HTTPS or from localhost.
    """
    with failing.told(), device.told():
        known = [board for board in chosen.known() if board.is_esp]
        found = [firmware.load(source) for source in sources or _last_builds(known)]
        print(page.write(_offers(found, known), output))


def _last_builds(known: Sequence[Board]) -> list[Path]:
    built = [
        board
        for board in known
        if images.built_programs(board, project.default_folder(board))
        or (images.default_folder(board) / FLASH_JSON).is_file()
    ]
    if not built:
        raise BuildError(
            "no firmware has been built: run kube32-build build BOARD, or name a release's image archives"
        )
    if missing := [board.id for board in known if board not in built and board.network == "wifi"]:
        click.echo(f"kube32-build: skipped boards that are not built: {', '.join(missing)}", err=True)
    return [device.last_build(board) for board in built]


def _offers(found: Sequence[Firmware], known: Sequence[Board]) -> list[page.Offer]:
    """One checked firmware for each physical board, by board id. Raises BuildError, DeviceError."""
    offers: dict[str, page.Offer] = {}
    for image in found:
        if (board := firmware.board_of(image, known)) is None:
            raise BuildError(
                f"{image.source} does not name its board: package it with kube32-build image BOARD"
            )
        if board.id in offers:
            raise BuildError(
                f"{offers[board.id].firmware.source} and {image.source} are both for {board.id}: give only one"
            )
        firmware.check_for(board, image, known)
        if board.network == "wifi":
            offers[board.id] = page.Offer(board, image)
        else:
            click.echo(f"kube32-build: left out {board.id}, whose network card exists only in QEMU", err=True)
    if not offers:
        raise BuildError(
            "there is no image for a physical board: build one with kube32-build build BOARD, "
            "or name a release's image archive"
        )
    return [offers[name] for name in sorted(offers)]
