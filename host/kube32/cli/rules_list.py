"""Prints the rules of a namespace with their state."""

import json
import sys
from http import HTTPStatus

from kube32.cli.cluster import Cluster
from kube32.cli.output import print_json
from kube32.client import rules as remote
from kube32.client.api import ApiError
from kube32.formats.objects import Obj, labels_of, name_of, node_of
from kube32.rules import LABEL
from kube32.rules.objects import SUMMARY_KEY

_CLAUSES = ("when", "while", "for", "if", "until", "then", "failsafe")


async def show(cluster: Cluster, *, as_json: bool) -> None:
    """Raises ApiError."""
    summaries = await cluster.client.list("ConfigMap", cluster.namespace, label_selector=LABEL)
    items = [await _read(cluster, summary) for summary in summaries.items]
    if as_json:
        print_json({"items": items})
        return
    if not items:
        print(f"No rules found in namespace {cluster.namespace}.", file=sys.stderr)
        return
    table = [["NAME", "NODE", "RULE", "STATE", "FIRED", "DEFINITION"]]
    for item in items:
        for rule in item["rules"] or [{"name": "<none>", "state": "-", "fired": None}]:
            definition = " ".join(f"{clause} {rule[clause]}" for clause in _CLAUSES if clause in rule)
            fired = "-" if rule["fired"] is None else str(rule["fired"])
            table.append(
                [item["name"], item["node"] or "<none>", rule["name"], rule["state"], fired, definition]
            )
    widths = [max(map(len, column)) for column in zip(*table, strict=True)]
    for row in table:
        print("   ".join(map(str.ljust, row, widths)).rstrip())
    for item in items:
        if item["message"]:
            print(f"rules/{item['name']}: {item['message']}", file=sys.stderr)


async def _read(cluster: Cluster, summary: Obj) -> Obj:
    data = summary.get("data") or {}
    pod = await cluster.found("Pod", name_of(summary))
    status, message = {}, "its pod is gone; apply the file again"
    try:
        rules = [{"name": "", **rule} for rule in json.loads(data.get(SUMMARY_KEY, ""))]
    except (ValueError, TypeError):
        rules, pod, message = [], None, f"configmap/{name_of(summary)} is invalid; apply the file again"
    if pod is not None:
        try:
            status = await remote.status(cluster.client, pod)
            missing = ", ".join(status["unavailable"])
            message = missing and f"no reading from {missing}"
            if not status["clock"] and data.get("timezone"):
                message = "; ".join(filter(None, (message, "the clock is not set")))
            if str(status["id"]) != data.get("id"):
                status, message = {}, "its pod still runs another version of the file"
        except (ApiError, OSError) as error:
            if isinstance(error, ApiError) and error.code == HTTPStatus.UNAUTHORIZED:
                raise
            message = f"cannot read the state from its pod: {error}"
    states = status.get("rules") or [{"state": "unknown", "fired": None}] * len(rules)
    return {
        "name": labels_of(summary)[LABEL],
        "node": node_of(pod or {}),
        "message": message,
        "rules": [rule | state for rule, state in zip(rules, states, strict=False)],
    }
