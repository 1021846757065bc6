"""Scenarios that are lists of requests in data/*.yaml. requests.yaml describes the format."""

import re
from functools import partial
from typing import Any

import orjson

from kube32.conformance._conditions import Needs
from kube32.conformance.samples import SAMPLES, sample
from kube32.conformance.scenario import Scenario
from kube32.conformance.session import DATA, Session
from kube32.conformance.tables import observe_table
from kube32.contract import offers
from kube32.formats import yaml_io
from kube32.model.objects import Obj

_REPEATED = re.compile(rb"<([^<>*\"]+)\*(\d+)>")
# What controllers change at any time after the creation, by kind.
_CHANGING = {
    "Deployment": ("status", "managedFields", "annotations"),
    "Service": ("conditions", "managedFields"),
    **dict.fromkeys(
        ("DaemonSet", "Job", "Device", "Ingress", "PodDisruptionBudget", "PersistentVolumeClaim"),
        ("status", "managedFields"),
    ),
}


def merged(base: Any, changes: Any) -> Any:
    """Applies a JSON merge patch to a copy."""
    if not isinstance(changes, dict):
        return changes
    result = dict(base) if isinstance(base, dict) else {}
    for key, value in changes.items():
        result[key] = merged(result.get(key), value)
        if value is None:
            del result[key]
    return result


def varied(s: Session, kind: str, changes: Obj) -> Any:
    """A kind's sample with the changes of a TRY or ADD row. No scheduler binds its pods."""
    obj = sample(s, kind)
    container = changes.get("container", {})
    obj = merged(obj, _expanded({key: value for key, value in changes.items() if key != "container"}))
    pod = obj if kind == "Pod" else obj.get("spec", {}).get("template", {})
    if containers := pod.get("spec", {}).get("containers"):
        pod["spec"] = {"schedulerName": "example", **pod["spec"]}
        pod["spec"]["containers"] = [merged(containers[0], container), *containers[1:]]
    return obj


def _expanded(changes: Obj) -> Any:
    short = {key: changes[key] for key in ("name", "labels", "annotations") if key in changes}
    rest = {key: value for key, value in changes.items() if key not in short}
    return {**rest, "metadata": {**rest.get("metadata", {}), **short}} if short else rest


async def _send_row(s: Session, step: str, row: list[Any]) -> None:
    code, method, target = row[:3]
    body, headers = [*row[3:], None, None][:2]
    kind, name, subresource = [*target.split("/", 2), "", ""][:3]
    ignore = _CHANGING.get(kind, ())
    if method == "SHOW":
        cells = await observe_table(s, kind, name, *(headers or ()))
        s.expect(step, cells, {**cells, **(body or {})})
        return
    if method in ("TRY", "ADD"):
        body, path = varied(s, kind, body or {}), s.path(kind) + "?dryRun=All" * (method == "TRY")
        if method == "ADD" and s.namespace not in path:
            s.delete_afterwards(kind, body["metadata"]["name"])
        method, ignore = "POST", ()
    elif method in ("EDIT", "SET"):
        body = _expanded(body) if isinstance(body, dict) else body
        method, path = "PATCH", s.path(kind, name, subresource) + "?dryRun=All" * (method == "EDIT")
    elif kind.partition("?")[0] in SAMPLES:
        kind, mark, query = kind.partition("?")
        path = s.path(kind, name, subresource) + mark + query
    else:
        path = target if target.startswith("/") else f"/api/v1/namespaces/{s.namespace}/{target}"
    if isinstance(body, dict) and "FINALIZER" in orjson.dumps(body).decode():
        held = s.path(kind, name or body["metadata"]["name"])
        s.undo_with("PATCH", held, {"metadata": {"finalizers": None}})
    data = body.encode() if isinstance(body, str) else body
    await s.compare(step, code, method, path, data, headers, ignore=ignore)


async def _send_rows(rows: list[list[Any]], s: Session) -> None:
    for number, row in enumerate(rows, 1):
        text = orjson.dumps(row).replace(b"NAMESPACE", s.namespace.encode())
        s.normalize.restart()
        step = f"{number}. {row[1]} {row[2]}"
        await _send_row(s, step, orjson.loads(_REPEATED.sub(lambda found: found[1] * int(found[2]), text)))


_APPLY = Needs("server-side apply", lambda side: offers(side.limits.profile, "server_side_apply"))


def scenarios_of(area: str, file: str) -> list[Scenario]:
    """A scenario for each list of a file."""
    return [
        Scenario(f"{area}/{name}", partial(_send_rows, rows), only_if=_APPLY if "apply" in name else None)
        for name, rows in yaml_io.load((DATA / file).read_text(encoding="utf-8")).items()
    ]
