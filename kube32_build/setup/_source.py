"""Chooses between a released image and a build, before setup resets the board."""

import os
import sys
from collections.abc import Callable, Sequence

import click

from kube32 import __version__
from kube32.boards import catalog
from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32_build.compile import esp
from kube32_build.downloads import DownloadError
from kube32_build.generate import project
from kube32_build.image import images, origin

_Say = Callable[[str], None]


def choose(possible: Sequence[Board], release: bool | None, say: _Say) -> dict[str, str]:
    """Returns the released images to use, by board ID, or nothing for a build. Raises UserError.

    `possible` are the boards that may be connected, and `release` is the flag --release, if it was given.
    """
    try:
        released = {} if release is False else _released(possible, is_required=bool(release))
    except DownloadError as error:
        if release:
            raise UserError(f"--release: {error}. Nothing was written") from None
        say(f"warning: cannot look for a released image, so the firmware will be built: {error}")
        released = {}
    if release and not released:
        raise no_release(possible)
    if released and (release or _accepts(released, say)):
        return released
    _check_tools(possible, say)
    return {}


def no_release(possible: Sequence[Board]) -> UserError:
    """The error for --release without an image."""
    if address := origin.repository():
        which = f" for this definition of {possible[0].id}" if len(possible) == 1 else ""
        cause = f"no image of version {__version__}{which} was found at {address}"
    else:
        cause = f"the repository of this installation is unknown; set {origin.VARIABLE}"
    return UserError(f"--release: {cause}. Nothing was written")


def _released(possible: Sequence[Board], *, is_required: bool) -> dict[str, str]:
    """A user's board file may replace a shipped one, whose image would then drive other pins."""
    shipped = catalog.names()
    unchanged = {board.id for board in possible if board.id in shipped and board == catalog.board(board.id)}
    released = origin.released_images(is_required=is_required)
    return {name: url for name, url in released.items() if name in unchanged}


def _accepts(released: dict[str, str], say: _Say) -> bool:
    folder = next(iter(released.values())).rpartition("/")[0]
    offer = f"Firmware {__version__} is released at {folder}"
    if sys.stdin.isatty():
        return click.confirm(f"{offer}. Flash it instead of building?", default=True, err=True)
    say(f"{offer}. To flash it instead of building, add --release.")
    return False


def _check_tools(possible: Sequence[Board], say: _Say) -> None:
    folders = [project.default_folder(board) for board in possible]
    if not folders or not (obstacles := esp.obstacles(os.environ, folders[0])):
        return
    problem = "this computer cannot build the firmware:" + "".join(f"\n- {one}" for one in obstacles)
    if not any(map(images.built_programs, possible, folders)):
        raise UserError(f"{problem}\nThe board was not changed. --from IMAGE needs no build")
    say(f"warning: {problem}\nAn earlier build will be used if it is up to date.")
