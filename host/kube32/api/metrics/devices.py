"""/metrics/devices: the readings of all Devices. Each request reads the drivers, so nothing is stored."""

import asyncio
import json
import re
from collections import defaultdict
from contextlib import suppress

from kube32.api.cluster import Cluster
from kube32.api.http import BodyCut, Request, Response
from kube32.api.status import ApiFailure, method_not_allowed
from kube32.contract import NAMES, resource_of, text
from kube32.contract.devices import REPORTS
from kube32.model.devices import parse_report, readings_of
from kube32.model.objects import (
    Obj,
    is_deleting,
    is_true,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
)

# Printable ASCII that needs no escape in a label.
_PLAIN = re.compile(r"[ !#-\[\]-~]*")
_READ_ERRORS = (ApiFailure, BodyCut, TimeoutError, OSError, ValueError, RecursionError)


async def handle(cluster: Cluster, request: Request) -> Response:
    """Returns Prometheus' text format, as the firmware does."""
    if request.method != "GET":
        raise method_not_allowed()
    devices = [entry.obj for entry in cluster.store.scan(resource_of("Device").prefix)[0]]
    turns: dict[str, asyncio.Lock] = defaultdict(asyncio.Lock)  # a board has memory for few connections
    reports, rules = await asyncio.gather(
        asyncio.gather(*(_read(cluster, device, turns) for device in devices)), _rules(cluster, turns)
    )
    up = _family("kube32_device_up", text.devices.up_help())
    readings = _family("kube32_device_reading", text.devices.reading_help())
    for device, report in zip(devices, reports, strict=True):
        labels = (
            f'namespace="{namespace_of(device)}",device="{name_of(device)}",'
            f'driver="{spec_of(device)["driver"]}",node="{status_of(device).get("nodeName", "")}"'
        )
        up.append(f"kube32_device_up{{{labels}}} {report.get('ok', False):d}\n")
        readings += [
            f'kube32_device_reading{{{labels},reading="{name}"}} {+value}\n'
            for name, value in readings_of(report).items()
            if isinstance(value, int | float) and _PLAIN.fullmatch(name)
        ]
    return Response(200, "".join(up + readings + rules).encode(), {}, "text/plain; version=0.0.4")


async def _rules(cluster: Cluster, turns: dict[str, asyncio.Lock]) -> list[str]:
    """Empty if the cluster has no rules."""
    up, fired = [], []

    async def sample(labels: str, pod: Obj) -> None:
        with suppress(*_READ_ERRORS):
            body = await _get(cluster, spec_of(pod)["nodeName"], key_of(pod), turns, 2 * REPORTS["max_bytes"])
            status = json.loads(body)
            rules = status.get("rules") if isinstance(status, dict) else None
            for number, rule in enumerate(rules if isinstance(rules, list) else (), 1):
                if isinstance(rule, dict) and type(rule.get("fired")) is int:
                    fired.append(f'kube32_rules_fired_total{{{labels},rule="{number}"}} {rule["fired"]}\n')

    async with asyncio.TaskGroup() as requests:
        for entry in cluster.store.scan(resource_of("ConfigMap").prefix)[0]:
            if name := labels_of(entry.obj).get(NAMES.label_rules):
                labels = f'namespace="{namespace_of(entry.obj)}",rules="{name}"'
                stored = cluster.store.get(resource_of("Pod").object_key(*key_of(entry.obj)))
                pod = stored.obj if stored else {}
                is_up = bool(pod) and is_true(pod, "Ready") and not is_deleting(pod)
                up.append(f"kube32_rules_up{{{labels}}} {is_up:d}\n")
                if is_up and "nodeName" in spec_of(pod):
                    requests.create_task(sample(labels, pod))
    if not up:
        return []
    counters = _family("kube32_rules_fired_total", text.devices.rules_fired_help(), "counter")
    return _family("kube32_rules_up", text.devices.rules_up_help()) + up + counters + fired


def _family(name: str, help_text: str, kind: str = "gauge") -> list[str]:
    return [f"# HELP {name} {help_text}\n# TYPE {name} {kind}\n"]


async def _read(cluster: Cluster, device: Obj, turns: dict[str, asyncio.Lock]) -> Obj:
    if status_of(device).get("phase") != "Running":
        return {}
    node, pod = status_of(device).get("nodeName", ""), (namespace_of(device), f"{name_of(device)}-driver")
    try:
        return parse_report(await _get(cluster, node, pod, turns, REPORTS["max_bytes"]))
    except _READ_ERRORS:
        return {}


async def _get(
    cluster: Cluster, node: str, pod: tuple[str, str], turns: dict[str, asyncio.Lock], max_bytes: int
) -> bytes:
    """The time limit includes waiting for the node's other pods, so those of a dead node time out together."""
    async with asyncio.timeout(REPORTS["timeout_ms"] / 1000), turns[node]:
        stream = await cluster.kubelets.request(node, "GET", f"/proxy/{pod[0]}/{pod[1]}/")
        return await stream.read(max_bytes)
