"""Compiles a rules file with the Devices of a cluster."""

import re
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path

from kube32.client import rules as remote
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.contract.devices import DRIVERS
from kube32.model.objects import Obj, name_of, spec_of, status_of
from kube32.project import rules_name
from kube32.rules import Compiled, compile_text


async def with_cluster(text: str, file: Path, cluster: Cluster) -> Compiled:
    """With the Devices of the namespace."""
    devices = (await cluster.client.list("Device", cluster.namespace)).items
    name = await running_name(cluster, file, text)
    return compile_text(text, file, devices, await describe(cluster, devices, text), default_name=name)


async def running_name(cluster: Cluster, file: Path, text: str | None = None) -> str:
    """The name that a file's rules have in the namespace. Raises UserError, ApiError."""
    try:
        summaries = await remote.summaries(cluster.client, cluster.namespace)
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        summaries = []  # a user who may read only Devices can still check a file
    return rules_name.of_running(file, summaries, text)


async def describe(cluster: Cluster, devices: list[Obj], text: str) -> dict[str, Obj]:
    """Asks the running drivers that a file names what they can do, if their manifests do not tell."""
    words, descriptions = set(re.findall(r"[\w-]+", text)), {}
    for device in devices:
        spec = spec_of(device)
        # A stored module of one of these may lack time limits, blocks or "add".
        is_certain = not spec.get("image") and spec["driver"] in DRIVERS.keys() - {
            "switch",
            "light",
            "number",
            "thermostat",  # its options depend on its settings
        }
        if name_of(device) in words and not is_certain and status_of(device).get("phase") == "Running":
            with suppress(ApiError, OSError):
                driver = RemoteDevice(cluster.client, device)
                found = descriptions[name_of(device)] = await driver.description()
                if "on" in found["actions"].get("set", {}) and words & {"block", "override", "off", "manual"}:
                    report = await driver.report()
                    if report["ok"] or "manual_at" in report:
                        found["has_control"] = "manual_at" in report
    return descriptions
