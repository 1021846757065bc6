"""The command line of kube32-build installer."""

from collections.abc import Sequence
from pathlib import Path

import click

from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32.console.messages import BUILD
from kube32_build.commands import chosen, device
from kube32_build.device import firmware
from kube32_build.device.firmware import Firmware
from kube32_build.generate import project
from kube32_build.image import images
from kube32_build.image.parts import FLASH_JSON
from kube32_build.installer import page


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
    with device.needing_extra():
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
        raise UserError(
            "no firmware has been built: run kube32-build build BOARD, or name a release's image archives"
        )
    if missing := [board.id for board in known if board not in built and board.network == "wifi"]:
        BUILD.say(f"skipped boards that are not built: {', '.join(missing)}")
    return [device.last_build(board) for board in built]


def _offers(found: Sequence[Firmware], known: Sequence[Board]) -> list[page.Offer]:
    """One checked firmware for each physical board, by board id. Raises UserError."""
    offers: dict[str, page.Offer] = {}
    for image in found:
        if (board := firmware.board_of(image, known)) is None:
            raise UserError(
                f"{image.source} does not name its board: package it with kube32-build image BOARD"
            )
        if board.id in offers:
            raise UserError(
                f"{offers[board.id].firmware.source} and {image.source} are both for {board.id}: give only one"
            )
        firmware.check_for(board, image, known)
        if board.network == "wifi":
            offers[board.id] = page.Offer(board, image)
        else:
            BUILD.say(f"left out {board.id}, whose network card exists only in QEMU")
    if not offers:
        raise UserError(
            "there is no image for a physical board: build one with kube32-build build BOARD, "
            "or name a release's image archive"
        )
    return [offers[name] for name in sorted(offers)]
