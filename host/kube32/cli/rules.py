"""The command `kube32-cli rules`."""

import asyncio
from pathlib import Path
from typing import TYPE_CHECKING

import click

from kube32.cli.consents import consent_options, given
from kube32.cli.options import PATH, InOrder, output_option, wants_json
from kube32.client.cluster import Cluster, Target, connected, run_in_cluster
from kube32.console.output import print_json
from kube32.deploy.consents import Consent

if TYPE_CHECKING:
    from kube32.rules import Compiled

_devices_option = click.option(
    "--devices",
    type=PATH,
    multiple=True,
    metavar="FILE",
    help="Take the Devices from this manifest instead of the cluster; repeatable.",
)
_rules_option = click.option(
    "--rules", "rule_set", metavar="NAME", help="The rules that have it, if several do."
)


def _compiled(target: Target, file: Path, devices: tuple[Path, ...]) -> "Compiled":
    from kube32.operations.rules import compiling
    from kube32.project import rules_files

    text = rules_files.read(file)
    if devices:
        compiled = rules_files.with_manifests(text, file, devices)
    else:
        compiled = asyncio.run(connected(target, lambda cluster: compiling.with_cluster(text, file, cluster)))
    target.findings.extend(compiled.rule_set.warnings)
    return compiled


@click.group(cls=InOrder)
def rules() -> None:
    """Automate Devices with rules, without a compiler.

    A rules file is a YAML list of entries such as `{when: button.pressed, then: relay toggle}`.
    """


@rules.command("apply")
@click.argument("file", type=PATH)
@click.option("--prune", is_flag=True, help="Delete the numbers and flags that the file no longer lists.")
@consent_options(Consent.TAKE_OVER, Consent.BREAK_DEPENDENTS, Consent.LOSE_VALUES)
@click.pass_context
def apply(context: click.Context, /, file: Path, prune: bool, **consent_flags: bool) -> None:
    """Check a rules file and run it.

    If its rules already run, they are updated without a restart. A file with a mistake changes nothing.
    """
    from kube32.deploy import rules as rule_sets
    from kube32.deploy.plan import Options

    async def verb(cluster: Cluster) -> int:
        await rule_sets.apply(cluster, file, Options(prune, given(consent_flags)))
        return 0

    run_in_cluster(context.obj, verb)


@rules.command("check")
@click.argument("file", type=PATH)
@_devices_option
@click.pass_context
def check(context: click.Context, file: Path, devices: tuple[Path, ...]) -> None:
    """Check a rules file against the Devices, and change nothing.

    Also warns of rules that are valid but unlikely to do what you mean.
    """
    from kube32.deploy.rule_pods import overview

    compiled = _compiled(context.obj, file, devices)
    print(f"{file} is valid: {overview(compiled, is_deployed=not devices)}")


@rules.command("list")
@output_option
@click.pass_context
def list_rules(context: click.Context, output: str) -> None:
    """List the rules with their state, its reason, and their last firing."""
    from kube32.operations.rules import listing

    async def verb(cluster: Cluster) -> int:
        await listing.show(cluster, as_json=wants_json(output))
        return 0

    run_in_cluster(context.obj, verb)


@rules.command("log")
@click.argument("name", required=False, metavar="[NAME|FILE]")
@click.option("-f", "--follow", is_flag=True, help="Keep printing new lines.")
@click.pass_context
def log(context: click.Context, name: str | None, follow: bool) -> None:
    """Print what the rules have done and why, with local times.

    Without a name, prints the logs of all rules in the namespace, in the order of their times.
    """
    from kube32.operations.rules import log as rules_log

    async def verb(cluster: Cluster) -> int:
        await rules_log.show(cluster, name, follows=follow)
        return 0

    run_in_cluster(context.obj, verb)


@rules.command("start")
@click.argument("sequence")
@_rules_option
@click.pass_context
def _start(context: click.Context, sequence: str, rule_set: str | None) -> None:
    """Start a sequence, which is a rule with a `wait` or a timed "on".

    Its `if`, blocks and time limits apply as always. SEQUENCE is the rule's name in `rules list`.
    """
    from kube32.operations.rules import start

    async def verb(cluster: Cluster) -> int:
        await start.start(cluster, sequence, rule_set)
        return 0

    run_in_cluster(context.obj, verb)


@rules.command("stop")
@click.argument("sequence")
@_rules_option
@click.pass_context
def _stop(context: click.Context, sequence: str, rule_set: str | None) -> None:
    """Stop a running sequence, which is a rule with a `wait` or a timed "on".

    Its timed commands end, and its remaining "off" actions are sent. SEQUENCE is the rule's name in `rules list`.
    """
    from kube32.operations.rules import stop

    async def verb(cluster: Cluster) -> int:
        await stop.stop(cluster, sequence, rule_set)
        return 0

    run_in_cluster(context.obj, verb)


@rules.command("delete")
@click.argument("name", metavar="NAME|FILE")
@click.pass_context
def delete(context: click.Context, name: str) -> None:
    """Stop the rules of a file, and delete its numbers and flags.

    Outputs that a rule holds on are turned off, and its blocks end.
    """
    from kube32.deploy import rules as rule_sets

    async def verb(cluster: Cluster) -> int:
        await rule_sets.delete(cluster, name)
        return 0

    run_in_cluster(context.obj, verb)


@rules.command("render")
@click.argument("file", type=PATH)
@_devices_option
@output_option
@click.pass_context
def render(context: click.Context, file: Path, devices: tuple[Path, ...], output: str) -> None:
    """Print the manifests of a rules file, for kubectl apply."""
    from kube32.formats import yaml_io

    as_json, objects = wants_json(output), _compiled(context.obj, file, devices).objects
    for obj in objects if context.obj.namespace else ():
        obj["metadata"]["namespace"] = context.obj.namespace
    if as_json:
        print_json({"apiVersion": "v1", "kind": "List", "items": objects})
    else:
        print(yaml_io.dump(*objects), end="")
