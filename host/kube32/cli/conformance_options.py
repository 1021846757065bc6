"""The options that `kube32-cli conformance` and `kube32-build conformance` share."""

from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

import click

from kube32.cli.options import PATH

Verb = TypeVar("Verb", bound=Callable[..., Any])

OPTION_SECTIONS = {
    "Options for further scenarios": (
        *("--jumper", "--scenarios", "--disruptive", "--rotate-join-token"),
        *("--power-cycle", "--fault", "--fault-seed"),
    )
}


def shared_options(junit: Path | None = None) -> Callable[[Verb], Verb]:
    """`junit` is the default of --junit."""
    options = [
        click.option(
            "--against",
            type=PATH,
            metavar="KUBECONFIG",
            help="Reference cluster (default: a temporary simulator with the same profiles and nodes).",
        ),
        click.option(
            "--junit",
            type=PATH,
            metavar="FILE",
            default=junit,
            show_default=bool(junit),
            help="Write a JUnit XML report.",
        ),
        click.option(
            "--only",
            multiple=True,
            metavar="PATTERN",
            help="Run only the areas or scenarios that match this name or glob (see --list); repeatable.",
        ),
        click.option("--quick", is_flag=True, help="Run only a short, representative set of scenarios."),
        click.option(
            "--jumper",
            metavar="OUT,IN[,CLOCK]",
            help="Also test pins, edges, UART and SPI through a wire from GPIO OUT to GPIO IN. SPI needs the "
            "unconnected GPIO CLOCK. No other pin of a physical board is used.",
        ),
        click.option(
            "--scenarios",
            type=PATH,
            multiple=True,
            metavar="DIR",
            help="Run your own scenarios from this folder instead of the built-in ones; repeatable.",
        ),
        click.option(
            "--node",
            default="",
            metavar="NAME",
            help="Test only this node (default: one of each board and build).",
        ),
        click.option(
            "--strict",
            is_flag=True,
            help="Fail if a scenario is skipped although it applies to the cluster and needs no further "
            "option or optional service.",
        ),
        click.option(
            "--disruptive",
            is_flag=True,
            help="Also run the scenarios that modify, drain or add nodes, or fill the cluster to its limits.",
        ),
        click.option(
            "--rotate-join-token",
            is_flag=True,
            help="Also test the rotation of the join token. This revokes all invitations and "
            "copies of worker.kubeconfig.",
        ),
        click.option(
            "--power-cycle",
            default="",
            metavar="COMMAND",
            help="Also test power loss. COMMAND is a shell command that turns the control plane off and on.",
        ),
        click.option(
            "--fault",
            default="",
            metavar="COMMAND",
            help="Also run the fault injection scenarios. This shell command causes each fault: it receives an "
            "action, such as power-cut or link-down, and node names.",
        ),
        click.option(
            "--fault-seed",
            type=click.IntRange(0),
            metavar="N",
            help="With --fault: run only the four fault scenarios that this seed selects. "
            "Eight successive seeds cover all 32.",
        ),
        click.option(
            "--timeout",
            type=click.IntRange(1),
            default=120,
            show_default=True,
            metavar="SECONDS",
            help="Time limit for each request or awaited condition.",
        ),
        click.option("--list", "list_only", is_flag=True, help="List the scenarios without running them."),
    ]

    def decorate(verb: Verb) -> Verb:
        for option in reversed(options):
            verb = option(verb)
        return verb

    return decorate
