"""The options that all commands which restore a backup share. It imports little, for a quick --help."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import TypeVar

import click

F = TypeVar("F", bound=Callable[..., None])


@dataclass(frozen=True, slots=True)
class Choices:
    """The values of --replace, --revoke, --offline, --partial and --outputs-on."""

    replace: bool = False
    revoke: tuple[str, ...] = ()
    offline: bool = False
    partial: bool = False
    outputs_on: bool = False


def outputs_option(command: F) -> F:
    """Adds --outputs-on to a command."""
    option = click.option(
        "--outputs-on",
        is_flag=True,
        help="Let the outputs with restore that were on turn on again (default: they start off).",
    )
    return option(command)


def restore_options(command: F) -> F:
    """Adds the options of `Choices` to a command."""
    options = (
        click.option("--replace", is_flag=True, help="Restore over an existing cluster."),
        click.option(
            "--revoke",
            multiple=True,
            metavar="node/NAME|user/NAME",
            help="Leave out the credential of a node or user that was removed after the backup; repeatable. "
            "Those that you removed on this computer, or that a replaced cluster has revoked, are always left out.",
        ),
        click.option(
            "--offline",
            is_flag=True,
            help="Restore without checking that the old control plane is down, or asking the workers which pods "
            "they run.",
        ),
        click.option(
            "--partial",
            is_flag=True,
            help="Leave out the objects of kinds that a board does not serve, and files that do not fit its flash.",
        ),
        outputs_option,
    )
    for option in reversed(options):
        command = option(command)
    return command
