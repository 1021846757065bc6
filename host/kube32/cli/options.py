"""The options and arguments that several commands share."""

from collections.abc import Sequence
from pathlib import Path

import click

from kube32.console.errors import UserError
from kube32.system import shell

PATH = click.Path(path_type=Path)
output_option = click.option("-o", "--output", default="", metavar="json", help="Print JSON instead of text.")


class InOrder(click.Group):
    """Help lists the verbs in the order of their use."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        """As click.Group.list_commands."""
        return list(self.commands)


def wants_json(output: str) -> bool:
    """Whether `-o` asks for JSON. Raises UserError for any other format."""
    if output not in ("", "json"):
        raise UserError(f'-o "{output}": the only output format is json')
    return output == "json"


def pairs(values: Sequence[str], flag: str) -> dict[str, str]:
    """The values of a flag that takes KEY=VALUE. Raises UserError."""
    found: dict[str, str] = {}
    for value in values:
        key, equals, rest = value.partition("=")
        if not key or not equals:
            raise UserError(f'{flag} "{value}": give KEY=VALUE')
        found[key] = rest
    return found


HERE = Path()


def command_line(verb: str, folder: Path) -> str:
    """The command that does `verb` in a folder, as short as it can be."""
    return f"kube32-cli {verb}" + ("" if folder == HERE else f" {shell.quote(folder)}")
