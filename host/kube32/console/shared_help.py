"""Parameters and help texts that the programs have in common."""

import click

optional_list = click.argument(
    "word", type=click.Choice(["list"]), required=False, expose_value=False, metavar="[list]"
)
"""Lets a command that only lists, such as `projects`, also be written as `projects list`."""


def board_help(effect: str) -> str:
    """The help of an option that takes a board: its effect, and what BOARD is."""
    return f"{effect} BOARD is a board type, such as devkit or cardputer."
