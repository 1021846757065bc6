"""What setup asks the user. Without a terminal, each question becomes an error that names the argument to add."""

import sys
from collections.abc import Sequence

import click

from kube32_build.boards import Board
from kube32_build.device.errors import DeviceError, Exit


def pick_board(fitting: Sequence[Board]) -> Board:
    """The only board that fits, or the one that the user picks. Raises DeviceError."""
    if len(fitting) == 1:
        return fitting[0]
    by_id = {board.id: board for board in fitting}
    if not sys.stdin.isatty():
        raise DeviceError(
            f"several boards fit this hardware; name one: kube32-build setup {'|'.join(by_id)}", Exit.INPUT
        )
    for board in fitting:
        click.echo(f"  {board.id}: {board.name}", err=True)
    return by_id[click.prompt("Which board is this?", type=click.Choice(list(by_id)), err=True)]


def get_consent(actions: dict[str, str]) -> None:
    """Asks for each action, keyed by the flag that would allow it. Raises DeviceError unless all are allowed."""
    if actions and not sys.stdin.isatty():
        needed = ", and ".join(f"{flag} to {action}" for flag, action in actions.items())
        raise DeviceError(f"there is no terminal to ask: add {needed}. Nothing was changed", Exit.INPUT)
    for action in actions.values():
        if not click.confirm(f"{action[0].upper()}{action[1:]}?", err=True):
            raise DeviceError("cancelled. Nothing was changed", Exit.INPUT)
