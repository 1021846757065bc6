"""What the verbs share: reading KEY=VALUE options, and printing objects."""

import json
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import click

from kube32.cli.errors import CliError

PATH = click.Path(path_type=Path)
output_option = click.option("-o", "--output", default="", metavar="json", help="Print JSON instead of text.")


class InOrder(click.Group):
    """Help lists the verbs in the order of their use."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        """As click.Group.list_commands."""
        return list(self.commands)


class InSections(click.Group):
    """Help lists the commands under the headings of `sections`, and then the others."""

    def __init__(self, *arguments: Any, sections: Mapping[str, Sequence[str]], **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._sections = sections

    def _by_heading(self) -> dict[str, list[str]]:
        found = {
            title: [name for name in names if name in self.commands]
            for title, names in self._sections.items()
        }
        named = {name for names in found.values() for name in names}
        return found | {"Other commands": [name for name in self.commands if name not in named]}

    def list_commands(self, ctx: click.Context) -> list[str]:
        """As click.Group.list_commands."""
        return [name for names in self._by_heading().values() for name in names]

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """As click.Group.format_commands."""
        width = max(map(len, self.commands))
        for title, names in self._by_heading().items():
            shown = [(name, self.commands[name]) for name in names if not self.commands[name].hidden]
            if rows := [
                (name.ljust(width), each.get_short_help_str(formatter.width - 6 - width))
                for name, each in shown
            ]:
                with formatter.section(title):
                    formatter.write_dl(rows)


def wants_json(output: str) -> bool:
    """Whether `-o` asks for JSON. Raises CliError for any other format."""
    if output not in ("", "json"):
        raise CliError(f'-o "{output}": the only output format is json')
    return output == "json"


def print_json(obj: Any) -> None:
    """Prints an object for `-o json`."""
    json.dump(obj, sys.stdout, indent=2)
    print()


def pairs(values: Sequence[str], flag: str) -> dict[str, str]:
    """The values of a flag that takes KEY=VALUE. Raises CliError."""
    found: dict[str, str] = {}
    for value in values:
        key, equals, rest = value.partition("=")
        if not key or not equals:
            raise CliError(f'{flag} "{value}": give KEY=VALUE')
        found[key] = rest
    return found
