"""Starts a sequence, and checks what keeps its outputs off (docs/reference/rules.md)."""

from http import HTTPStatus

from kube32.client import rules as remote
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.formats.spelling import quoted
from kube32.model.objects import Obj, name_of
from kube32.model.rule_reasons import duration_text
from kube32.operations.rules import outputs as rules_outputs
from kube32.operations.rules.search import Files, cause_of


async def start(cluster: Cluster, sequence: str, rule_set: str | None) -> None:
    """`rule_set` limits the search to the rules with that name. Raises UserError, ApiError."""
    files = await Files.read(cluster, rule_set)
    owner = files.owner(sequence)
    summary, subject = files.summaries[owner], f"rules/{owner}"
    failure = f"{subject}: {quoted(sequence)} was not started"
    pod = await cluster.found("Pod", name_of(summary))
    before = await remote.overview(cluster.client, summary, pod)
    if pod is None or any(rule["fired"] is None for rule in before["rules"]):
        raise UserError(f"{failure}: {before['message']}", 1)
    try:
        after = await remote.start(cluster.client, pod, sequence)
    except ApiError as error:
        if error.code == HTTPStatus.UNAUTHORIZED:
            raise
        raise UserError(f"{failure}: {cause_of(error)}", 1) from None
    except OSError as error:  # the request may have arrived
        raise UserError(
            f"{subject}: cannot tell whether {quoted(sequence)} has started: {cause_of(error)}", 1
        ) from None
    pairs = zip(before["rules"], after["rules"], strict=False)
    named = [rule | state for rule, state in pairs if rule["name"] == sequence]
    left_ms = max((rule["left_ms"] for rule in named if rule.get("running")), default=None)
    obstacles = await _obstacles(cluster, named, after["unavailable"])
    if left_ms is None and obstacles:
        raise UserError(f"{subject}: {quoted(sequence)} has ended at once: {'; '.join(obstacles)}", 1)
    outlook = "it has already ended" if left_ms is None else f"it ends in {duration_text(left_ms)}"
    print(f"{subject}: {sequence} started; {outlook}")
    for obstacle in obstacles:
        cluster.findings.warn(obstacle)


async def _obstacles(cluster: Cluster, rules: list[Obj], unavailable: list[str]) -> list[str]:
    """A line for each output of the rules that is blocked, or cannot be read."""
    used = {name for rule in rules for name in rules_outputs.devices_of(rule)}
    try:
        outputs, unread = await rules_outputs.read(cluster, used)
    except (ApiError, OSError) as error:
        return [f"cannot check the outputs: {error}"]
    found = [
        f"{output.name} stays off: {output.reason}"
        for output in outputs
        if output.is_blocked and any(map(output.is_used_by, rules))
    ]
    unknown = dict.fromkeys(name for name in (*unavailable, *unread) if name.partition(".")[0] in used)
    return found + [f"no reading from {name}" for name in unknown]
