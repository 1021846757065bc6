"""Compiles a rules file with the Devices of a cluster or of manifests. The functions raise CliError."""

import re
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.console.errors import CliError
from kube32.contract.devices import DRIVERS
from kube32.model.objects import Obj, name_of, spec_of, status_of
from kube32.project import device_file
from kube32.rules import Compiled, RulesError, compile_text, read_file


def read(file: Path) -> str:
    """The file's text."""
    try:
        return read_file(file)
    except RulesError as error:
        raise CliError(str(error)) from None


def _compile(text: str, file: Path, devices: list[Obj], descriptions: Mapping[str, Obj]) -> Compiled:
    try:
        return compile_text(text, file, devices, descriptions)
    except RulesError as error:
        raise CliError(str(error)) from None


def with_manifests(text: str, file: Path, sources: Sequence[Path]) -> Compiled:
    """Needs no cluster. A source is a manifest or a project's devices.yaml."""
    devices = []
    for source in sources:
        if not (found := [entry.device for entry in device_file.read(source, is_project=False)]):
            raise CliError(f"{source}: it has no Device")
        devices += found
    return _compile(text, file, devices, {})


async def with_cluster(text: str, file: Path, cluster: Cluster) -> Compiled:
    """With the Devices of the namespace."""
    devices = (await cluster.client.list("Device", cluster.namespace)).items
    return _compile(text, file, devices, await describe(cluster, devices, text))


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
                remote = RemoteDevice(cluster.client, device)
                found = descriptions[name_of(device)] = await remote.description()
                if "on" in found["actions"].get("set", {}) and words & {"block", "override", "off", "manual"}:
                    report = await remote.report()
                    if report["ok"] or "manual_at" in report:
                        found["has_control"] = "manual_at" in report
    return descriptions


def warn(compiled: Compiled, file: Path) -> None:
    """Prints the compiler's warnings."""
    for line, message in compiled.rule_set.warnings:
        print(f"kube32-cli: warning: {file}:{line}: {message}", file=sys.stderr, flush=True)
