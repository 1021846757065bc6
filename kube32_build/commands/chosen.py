"""How commands are told a board: by its name, in boards/ or the folder that --boards or KUBE32_BOARDS names."""

from pathlib import Path
from typing import Any

import click
from click.shell_completion import CompletionItem

from kube32.boards import catalog
from kube32.boards.catalog import readable, user_folder
from kube32.console.errors import UserError
from kube32.console.messages import BUILD
from kube32.console.shared_help import board_help


def own_folder(context: click.Context | None) -> Path | None:
    """The user's folder of boards, if he has named one."""
    named = context.find_root().params.get("boards") if context else None
    return named or user_folder()


def known() -> list[catalog.Board]:
    """All boards of the running command. A file with a mistake is skipped with a note."""
    found, errors = readable(own_folder(click.get_current_context()))
    for error in errors:
        BUILD.say(f"skipped {error}")
    return found


class BoardName(click.ParamType[catalog.Board]):
    """A board by its name."""

    name = "board"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> catalog.Board:
        """The board. A mistake in its file ends the command."""
        if isinstance(value, catalog.Board):
            return value
        try:
            return catalog.board(value, own_folder(ctx))
        except UserError as error:
            self.fail(str(error), param, ctx)

    def shell_complete(
        self, ctx: click.Context, param: click.Parameter, incomplete: str
    ) -> list[CompletionItem]:
        """The names that begin so."""
        return [
            CompletionItem(name) for name in catalog.names(own_folder(ctx)) if name.startswith(incomplete)
        ]


argument = click.argument("board", type=BoardName(), metavar="BOARD")
option = click.option(
    "--board",
    type=BoardName(),
    default="native",
    show_default=True,
    metavar="BOARD",
    help=board_help("Generate the files for BOARD."),
)
