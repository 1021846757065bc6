"""Stops a running sequence, and checks its outputs afterwards (docs/reference/rules.md)."""

from http import HTTPStatus

from kube32.client import rules as remote
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.formats.spelling import quoted
from kube32.model.devices import problem_of
from kube32.model.entities import state_of
from kube32.model.objects import Obj, name_of
from kube32.operations.rules import outputs as rules_outputs
from kube32.operations.rules.outputs import Output
from kube32.operations.rules.search import Files, cause_of


async def stop(cluster: Cluster, sequence: str, rule_set: str | None) -> None:
    """`rule_set` limits the search to the rules with that name. Raises UserError, ApiError."""
    files = await Files.read(cluster, rule_set)
    if not files.owners(sequence):  # an edit may have removed or renamed it
        outputs, _ = await rules_outputs.read(cluster)
        if not (ended := await _end_timers(outputs, sequence, files, "")):
            raise files.unknown(sequence)
        print(f"{sequence} is no longer a rule; turned off {', '.join(ended)}")
        return
    owner = files.owner(sequence)
    subject = f"rules/{owner}"
    pod = await cluster.found("Pod", name_of(files.summaries[owner]))
    before = await remote.overview(cluster.client, files.summaries[owner], pod)
    named = [rule for rule in before["rules"] if rule["name"] == sequence]
    after, problem = await _ask_pod(cluster, pod, sequence, before)
    try:
        outputs, unread = await rules_outputs.read(cluster)
    except (ApiError, OSError) as error:
        outputs, unread = [], []
        cluster.findings.warn(f"cannot check the outputs: {error}")
    ended = await _end_timers(outputs, sequence, files, owner)
    is_no_sequence = all(rule["fired"] is not None and "running" not in rule for rule in named)
    if problem and not (ended and is_no_sequence):
        done = f"; only {', '.join(ended)} was turned off" if ended else ""
        raise UserError(f"{subject}: {quoted(sequence)} was not stopped: {problem}{done}", 1)
    was_idle = not ended and _was_idle(named)
    print(f"{subject}: {sequence} {'was not running' if was_idle else 'stopped'}")
    for output in outputs:
        if (
            (output.is_on or output.fades_out)
            and output.name not in ended
            and any(map(output.is_used_by, named))
        ):
            cluster.findings.warn(f"{output.name} stays on: {output.reason}")
    used = {name for rule in named for name in rules_outputs.devices_of(rule)}
    unknown = dict.fromkeys([*after.get("unavailable", ()), *(name for name in unread if name in used)])
    if unknown:
        cluster.findings.warn(
            f"no reading from {', '.join(unknown)}; check the outputs with kube32-cli devices"
        )


async def _ask_pod(cluster: Cluster, pod: Obj | None, sequence: str, before: Obj) -> tuple[Obj, str]:
    """The pod's status after the stop, or why it has failed."""
    if pod is None:
        return {}, before["message"]
    try:
        return await remote.stop(cluster.client, pod, sequence), ""
    except (ApiError, OSError) as error:
        if isinstance(error, ApiError) and error.code == HTTPStatus.UNAUTHORIZED:
            raise
        is_current = all(rule["fired"] is not None for rule in before["rules"])
        return {}, cause_of(error) if is_current else before["message"]


def _was_idle(rules: list[Obj]) -> bool:
    """A pod that has not read its Devices yet gives the state "unknown" without a reason."""
    states = [rule.get("running") for rule in rules if rule["state"] != "unknown" or rule["reason"]]
    return False in states and True not in states


async def _end_timers(outputs: list[Output], sequence: str, files: Files, owner: str) -> list[str]:
    """Turns off what the pod no longer reaches, such as an output that an edit has removed. Raises UserError."""
    others = [
        rule
        for name, rules in files.rules.items()
        for rule in rules
        if (name, rule["name"]) != (owner, sequence)
    ]
    ended, failures = [], []
    for output in outputs:
        may_be_anothers = any(output.is_timed_by(rule["name"]) and output.is_used_by(rule) for rule in others)
        if not output.is_timed_by(sequence) or may_be_anothers:
            continue
        if failure := await _turn_off(output):
            failures.append(f"{output.name} may still be on: {failure}")
        else:
            ended.append(output.name)
    if failures:
        raise UserError(f"{quoted(sequence)} was not stopped: {'; '.join(failures)}", 1)
    return ended


async def _turn_off(output: Output) -> str:
    """Returns why it has failed, or "". With the rule's name, the command starts no override."""
    try:
        report = await output.remote.act({"action": "set", "on": False, "rule": output.report["set_by"]})
    except (ApiError, OSError) as error:
        return str(error) or "its node is not responding"
    if not report["ok"] and not report.get("done"):
        return problem_of(report)
    return "its driver still reports it as on" if state_of(report).get("on") else ""
