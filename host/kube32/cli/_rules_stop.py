"""Stops a running sequence (docs/reference/rules.md)."""

from http import HTTPStatus

from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.projects._objects import warn
from kube32.client import rules as remote
from kube32.client.api import ApiError
from kube32.formats.objects import Obj, labels_of, name_of
from kube32.formats.rule_sets import LABEL
from kube32.rules.model import quoted, unknown


async def stop(cluster: Cluster, sequence: str, rule_set: str | None) -> None:
    """`rule_set` limits the search to the rules with that name. Raises CliError, ApiError."""
    summary = await _summary_with(cluster, sequence, rule_set)
    pod = await cluster.found("Pod", name_of(summary))
    before = await remote.overview(cluster.client, summary, pod)
    subject = f"rules/{before['name']}"
    if pod is None:
        raise CliError(f"{subject}: {before['message']}", 1)
    is_current = all(rule["fired"] is not None for rule in before["rules"])
    try:
        after = await remote._stop(cluster.client, pod, sequence)
    except (ApiError, OSError) as error:
        if isinstance(error, ApiError) and error.code == HTTPStatus.UNAUTHORIZED:
            raise
        cause = _cause(error) if is_current else before["message"]
        raise CliError(f"{subject}: {quoted(sequence)} was not stopped: {cause}", 1) from None
    states = [rule.get("running") for rule in before["rules"] if rule["name"] == sequence]
    was_idle = False in states and True not in states
    print(f"{subject}: {sequence} {'was not running' if was_idle else 'stopped'}")
    if unavailable := ", ".join(after["unavailable"]):
        warn(f"no reading from {unavailable}; check the outputs with kube32-cli devices")


def _cause(error: ApiError | OSError) -> str:
    if isinstance(error, ApiError) and error.code == HTTPStatus.NOT_FOUND:
        return "it is not a sequence, which needs a 'wait' or a time limit, and no 'until' or 'while'"
    # A released module refuses with the status that also stands for a missing permission.
    if isinstance(error, ApiError) and "rules apply" in str(error):
        return "its pod runs the module of an earlier release; apply the file again"
    return str(error) or "its node is not responding"


async def _summary_with(cluster: Cluster, sequence: str, rule_set: str | None) -> Obj:
    """The ConfigMap of the one file that has a rule with this name."""
    found = await remote.summaries(cluster.client, cluster.namespace)
    summaries = {labels_of(each)[LABEL]: each for each in found}
    place = f"namespace {cluster.namespace}"
    if rule_set is not None:
        if (name := rule_set.removeprefix("rules/")) not in summaries:
            raise CliError(str(unknown("rules", name, sorted(summaries), place)), 1)
        summaries, place = {name: summaries[name]}, f"rules/{name}"
    rules = {
        name: [rule["name"] for rule in (await remote.overview(cluster.client, summary, None))["rules"]]
        for name, summary in summaries.items()
    }
    owners = [name for name, names in rules.items() if sequence in names]
    if not owners:
        known = dict.fromkeys(each for names in rules.values() for each in names)
        raise CliError(str(unknown("rule", sequence, known, place)), 1)
    if len(owners) > 1:
        raise CliError(
            f"{quoted(sequence)} is in the rules {', '.join(owners)}; choose one with --rules NAME", 1
        )
    return summaries[owners[0]]
