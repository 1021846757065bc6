"""Talks to a pod that runs rules. The functions raise ApiError or OSError, and need access to pods/proxy."""

import json
from http import HTTPStatus

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.contract import resource_of
from kube32.model.objects import Obj, labels_of, name_of, namespace_of, node_of, uid_of
from kube32.model.rule_reasons import explained
from kube32.model.rule_sets import LABEL, SUMMARY_KEY

_TIMEOUT_S = 10.0


async def status(client: ApiClient, pod: Obj) -> Obj:
    """`id` of its program, `ready`, `clock`, the `unavailable` Devices, and `state` and `fired` of its `rules`."""
    return await _send(client, pod, "GET", "", None)


async def load(client: ApiClient, pod: Obj, program: bytes) -> Obj:
    """Makes the pod run a program, unless it already does. Returns its status."""
    return await _send(client, pod, "POST", uid_of(pod), program)


async def start(client: ApiClient, pod: Obj, sequence: str) -> Obj:
    """Starts the sequence with this name. Returns the pod's status. An ApiError with 409 has the reason."""
    return await _send(client, pod, "POST", "start", sequence.encode())


async def stop(client: ApiClient, pod: Obj, sequence: str) -> Obj:
    """Stops the sequences with this name. Returns the pod's status."""
    return await _send(client, pod, "POST", "stop", sequence.encode())


async def summaries(client: ApiClient, namespace: str) -> list[Obj]:
    """The ConfigMap of each rules file. Its pod has the same name."""
    return (await client.list("ConfigMap", namespace, label_selector=LABEL)).items


async def overview(client: ApiClient, summary: Obj, pod: Obj | None) -> Obj:
    """The `name`, `node` and `rules` of one of `summaries`, and a `message` about any problem.

    Each rule has its `state` with a `reason`, how often it has `fired`, and `firedSecondsAgo`. A sequence also
    has `running`, and while it runs `secondsLeft`.
    """
    data = summary.get("data") or {}
    found, message = {}, "its pod is gone; apply the file again"
    try:
        rules = [{"name": "", **rule} for rule in json.loads(data.get(SUMMARY_KEY, ""))]
    except ValueError, TypeError:
        rules, pod, message = [], None, f"configmap/{name_of(summary)} is invalid; apply the file again"
    if pod is not None:
        try:
            found = await _send(client, pod, "GET", "why", None)
            missing = ", ".join(found["unavailable"])
            message = missing and f"no reading from {missing}"
            if not found["clock"] and data.get("timezone"):
                message = "; ".join(filter(None, (message, "the clock is not set")))
            if str(found["id"]) != data.get("id"):
                found, message = {}, "its pod still runs another version of the file"
        except (ApiError, OSError) as error:
            if isinstance(error, ApiError) and error.code == HTTPStatus.UNAUTHORIZED:
                raise
            message = f"cannot read the state from its pod: {error}"
    states = found.get("rules") or [{"state": "unknown", "fired": None}] * len(rules)
    names = [rule["name"] for rule in rules]
    devices = (data.get("endpoints") or data.get("devices", "")).split(",")
    return {
        "name": labels_of(summary)[LABEL],
        "node": node_of(pod or {}),
        "message": message,
        "rules": [
            rule | explained(state, names, devices) for rule, state in zip(rules, states, strict=False)
        ],
    }


async def _send(client: ApiClient, pod: Obj, method: str, path: str, body: bytes | None) -> Obj:
    target = f"{resource_of('Pod').object_path(namespace_of(pod), name_of(pod), 'proxy')}/{path}"
    response = await client.raw(method, target, body=body, timeout_s=_TIMEOUT_S)
    async with response:
        await client.check(response)
        try:
            found: Obj = orjson.loads(await response.read())
        except orjson.JSONDecodeError:
            raise OSError(f"pod {name_of(pod)} did not respond with JSON") from None
        return found
