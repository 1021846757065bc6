"""What the verbs share: reading KEY=VALUE options, and printing objects."""

import json
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

from kube32.console.errors import CliError

PATH = click.Path(path_type=Path)
output_option = click.option("-o", "--output", default="", metavar="json", help="Print JSON instead of text.")


class InOrder(click.Group):
    """Help lists the verbs in the order of their use."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        """As click.Group.list_commands."""
        return list(self.commands)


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
