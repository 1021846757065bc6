"""What setup asks the user. Without a terminal, each question becomes an error that names the argument to add."""

import sys
from collections.abc import Sequence

import click

from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32_build.device.matching import drives_pins


def ask_board(fitting: Sequence[Board], hardware: str) -> Board:
    """Asks which of these boards is connected. There is no default. Raises UserError."""
    by_id = {board.id: board for board in fitting}
    if safe := " or ".join(board.id for board in fitting if not drives_pins(board)):
        otherwise = f"For a board that is not listed, choose {safe}, which drives no pin"
    else:
        otherwise = (
            "A board that is not listed needs its own board file. Put that file in a folder and run: "
            "kube32-build --boards FOLDER setup"
        )
    problem = f"cannot identify the board from its chip ({hardware})"
    if not sys.stdin.isatty():
        raise UserError(
            f"{problem}; specify the board: kube32-build setup {'|'.join(by_id)}. {otherwise}. "
            "Nothing was written",
        )
    click.echo(f"{problem[0].upper()}{problem[1:]}. It may be:", err=True)
    for board in fitting:
        click.echo(f"  {board.id}: {board.name}", err=True)
    click.echo(f"The wrong choice can drive pins that are wired to something else. {otherwise}.", err=True)
    return by_id[click.prompt("Which board is this?", type=click.Choice(list(by_id)), err=True)]


def get_consent(actions: dict[str, str]) -> None:
    """Asks for each action, keyed by the flag that would allow it. Raises UserError unless all are allowed."""
    if actions and not sys.stdin.isatty():
        needed = ", and ".join(f"{flag} to {action}" for flag, action in actions.items())
        raise UserError(f"cannot ask for confirmation without a terminal: add {needed}. Nothing was changed")
    for action in actions.values():
        if not click.confirm(f"{action[0].upper()}{action[1:]}?", err=True):
            raise UserError("cancelled. Nothing was changed")
