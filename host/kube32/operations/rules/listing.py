"""Prints the rules of a namespace with their state and its reason."""

import sys

from kube32.client import rules as remote
from kube32.client.cluster import Cluster
from kube32.console.output import aligned, column_widths, print_json
from kube32.model.objects import Obj, name_of
from kube32.model.rule_reasons import duration_text

_CLAUSES = ("when", "while", "for", "if", "until", "then", "failsafe", "override", "manual", "retrigger")


def _state_of(rule: Obj) -> str:
    if rule["state"] == "idle" and rule.get("running"):
        return "running"
    return str(rule["state"])


async def show(cluster: Cluster, *, as_json: bool) -> None:
    """Raises ApiError."""
    summaries = await remote.summaries(cluster.client, cluster.namespace)
    items = [
        await remote.overview(cluster.client, each, await cluster.found("Pod", name_of(each)))
        for each in summaries
    ]
    if as_json:
        print_json({"items": items})
        return
    if not items:
        print(f"No rules found in namespace {cluster.namespace}.", file=sys.stderr)
        return
    table, reasons = [["NAME", "NODE", "RULE", "STATE", "FIRED", "LAST", "DEFINITION"]], [""]
    for item in items:
        for rule in item["rules"] or [{"name": "<none>", "state": "-", "fired": None}]:
            definition = " ".join(f"{clause} {rule[clause]}" for clause in _CLAUSES if clause in rule)
            fired = "-" if rule["fired"] is None else str(rule["fired"])
            last = (
                "-"
                if (age_s := rule.get("firedSecondsAgo")) is None
                else f"{duration_text(1000 * age_s)} ago"
            )
            row = [
                item["name"],
                item["node"] or "<none>",
                rule["name"],
                _state_of(rule),
                fired,
                last,
                definition,
            ]
            table.append(row)
            reasons.append(rule.get("reason", ""))
    widths = column_widths(table)
    for line, reason in zip(aligned(table), reasons, strict=True):
        print(line)
        if reason:
            print(f"{'':{sum(widths[:3]) + 9}}because {reason}")
    for item in items:
        if item["message"]:
            print(f"rules/{item['name']}: {item['message']}", file=sys.stderr)
