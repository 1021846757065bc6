"""/metrics/devices: the readings of all Devices. Each request reads the drivers, so nothing is stored."""

import asyncio
import re
from collections import defaultdict

from kube32.api.cluster import Cluster
from kube32.api.http import BodyCut, Request, Response
from kube32.api.status import ApiFailure, method_not_allowed
from kube32.contract import NAMES, resource_of, text
from kube32.contract.devices import REPORTS
from kube32.formats.devices import parse_report, readings_of
from kube32.formats.objects import (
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


async def handle(cluster: Cluster, request: Request) -> Response:
    """Returns Prometheus' text format, as the firmware does."""
    if request.method != "GET":
        raise method_not_allowed()
    devices = [entry.obj for entry in cluster.store.scan(resource_of("Device").prefix)[0]]
    turns: dict[str, asyncio.Lock] = defaultdict(asyncio.Lock)  # a board has memory for few connections
    reports = await asyncio.gather(*(_read(cluster, device, turns) for device in devices))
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
    return Response(200, "".join(up + readings + _rules(cluster)).encode(), {}, "text/plain; version=0.0.4")


def _rules(cluster: Cluster) -> list[str]:
    """Empty if the cluster has no rules."""
    lines = []
    for entry in cluster.store.scan(resource_of("ConfigMap").prefix)[0]:
        if name := labels_of(entry.obj).get(NAMES.label_rules):
            pod = cluster.store.get(resource_of("Pod").object_key(*key_of(entry.obj)))
            is_up = pod is not None and is_true(pod.obj, "Ready") and not is_deleting(pod.obj)
            lines.append(
                f'kube32_rules_up{{namespace="{namespace_of(entry.obj)}",rules="{name}"}} {is_up:d}\n'
            )
    return lines and _family("kube32_rules_up", text.devices.rules_up_help()) + lines


def _family(name: str, help_text: str) -> list[str]:
    return [f"# HELP {name} {help_text}\n# TYPE {name} gauge\n"]


async def _read(cluster: Cluster, device: Obj, turns: dict[str, asyncio.Lock]) -> Obj:
    """The time limit includes waiting for the node's other drivers, so those of a dead node time out together."""
    if status_of(device).get("phase") != "Running":
        return {}
    node, path = (
        status_of(device).get("nodeName", ""),
        f"/proxy/{namespace_of(device)}/{name_of(device)}-driver/",
    )
    try:
        async with asyncio.timeout(REPORTS["timeout_ms"] / 1000), turns[node]:
            stream = await cluster.kubelets.request(node, "GET", path)
            return parse_report(await stream.read(REPORTS["max_bytes"]))
    except (ApiFailure, BodyCut, TimeoutError, OSError, ValueError):
        return {}
