"""Scripts written against a release keep working: its commands, options and arguments are still accepted."""

import click
import pytest
from tests.unit.releases import flags

RELEASES = ("9676abcf", "be556544", "cc1eeec1", "a4a57663", "bf2ab460", "1ae0a7d3", "cd77f52a")


@pytest.mark.long
@pytest.mark.parametrize("release", RELEASES)
def test_the_command_lines_of_a_release_are_accepted(release):
    old = flags.read()[release]
    assert "--node" in old["kube32-cli deploy"]
    assert list(flags.differences(old, flags.current())) == []


def of(*parameters):
    return flags.listing({"x": click.Command("x", params=list(parameters))})


@pytest.mark.parametrize(
    ("now", "faults"),
    [
        (of(click.Option(["-a", "--all", "--every"]), click.Option(["--new"])), []),
        (of(click.Option(["--all"])), ["x lost -a"]),
        (of(click.Option(["-a", "--all"]), click.Argument(["file"])), ["x requires argument 1"]),
        (
            of(click.Option(["-a"]), click.Option(["--all"], is_flag=True)),
            ["x --all takes another number of values"],
        ),
        (
            of(click.Option(["-a"]), click.Option(["--all"], type=click.Choice(["b"]))),
            ["x --all lost a value"],
        ),
        ({}, ["x is missing"]),
    ],
)
def test_the_comparison_of_commands(now, faults):
    assert list(flags.differences(of(click.Option(["-a", "--all"])), now)) == faults
