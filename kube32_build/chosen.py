"""How commands are told a board: by its name, in boards/ or the folder that --boards or KUBE32_BOARDS names."""

from pathlib import Path
from typing import Any

import click
from click.shell_completion import CompletionItem

from kube32.formats import boards
from kube32.formats.board_fields import BoardError
from kube32.formats.boards import readable, user_folder


def own_folder(context: click.Context | None) -> Path | None:
    """The user's folder of boards, if he has named one."""
    named = context.find_root().params.get("boards") if context else None
    return named or user_folder()


def known() -> list[boards.Board]:
    """All boards of the running command. A file with a mistake is skipped with a note."""
    found, errors = readable(own_folder(click.get_current_context()))
    for error in errors:
        click.echo(f"kube32-build: skipped {error}", err=True)
    return found


class BoardName(click.ParamType[boards.Board]):
    """A board by its name."""

    name = "board"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> boards.Board:
        """The board. A mistake in its file ends the command."""
        if isinstance(value, boards.Board):
            return value
        try:
            return boards.board(value, own_folder(ctx))
        except BoardError as error:
            self.fail(str(error), param, ctx)

    def shell_complete(
        self, ctx: click.Context, param: click.Parameter, incomplete: str
    ) -> list[CompletionItem]:
        """The names that begin so."""
        return [CompletionItem(name) for name in boards.names(own_folder(ctx)) if name.startswith(incomplete)]


argument = click.argument("board", type=BoardName(), metavar="BOARD")
option = click.option(
    "--board",
    type=BoardName(),
    default="native",
    show_default=True,
    metavar="BOARD",
    help="Board name; see kube32-build boards.",
)
