"""Deploys a folder that has Devices and rules, and no source code (docs/guide/projects.md)."""

from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path

from kube32.cli import deploy as deploying
from kube32.cli import device_file, rollout
from kube32.cli import rules as rule_sets
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.client.api import ApiError
from kube32.contract import NAMES
from kube32.formats.devices import pin_resources
from kube32.formats.hardware import allocation
from kube32.formats.hardware.requests import request_of
from kube32.formats.objects import Obj, annotation, is_deleting, name_of, node_of, spec_of, status_of
from kube32.rules import RulesError, render
from kube32.sdk.projects import DEVICES, MISNAMED, RULES


@dataclass(frozen=True, slots=True)
class DeviceProject:
    """`rules` is None if the folder has no rules.yaml."""

    entries: list[device_file.Entry]
    rules: Path | None

    @property
    def devices(self) -> list[Obj]:
        """The manifests of devices.yaml."""
        return [entry.device for entry in self.entries]

    def rule_objects(self, others: list[Obj] | None = None) -> list[Obj]:
        """The objects that run the rules, which may also use the Devices `others`. Raises CliError."""
        known = {name_of(device): device for device in (*(others or []), *self.devices)}
        try:
            return render(self.rules, list(known.values())) if self.rules else []
        except RulesError as error:
            raise CliError(str(error)) from None


def read(folder: Path, node: str = "") -> DeviceProject:
    """With `node`, all Devices are on that node. Raises CliError."""
    for wrong, right in MISNAMED.items():
        if (folder / wrong).exists():
            raise CliError(f"{folder / wrong}: rename it to {right}, which is the file that a project uses")
    entries = device_file.read(folder / DEVICES) if (folder / DEVICES).exists() else []
    project = DeviceProject(entries, folder / RULES if (folder / RULES).exists() else None)
    for device in project.devices if node else ():
        bind(device, node)
    return project


def bind(device: Obj, node: str) -> None:
    """Puts a Device on a node, whatever its spec selected."""
    device.setdefault("spec", {}).pop("nodeSelector", None)
    device["spec"]["nodeName"] = node


async def deploy(cluster: Cluster, project: DeviceProject, *, quiet: bool) -> None:
    """Checks everything, then applies it and waits until it runs. Raises CliError."""
    present = (await cluster.client.list("Device", cluster.namespace)).items
    await _choose_nodes(cluster, project.devices, present)
    for node in sorted({node_of(device) for device in project.devices} - {""}):
        await cluster.check_node(node)
    for entry in project.entries:
        try:
            await deploying.validate(cluster, entry.device)
        except ApiError as error:
            if error.code in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN) or error.is_temporary:
                raise
            raise CliError(f"{entry.place}: {error.message}") from None
    _check_shared_pins(project, present, cluster)
    await _check_board_pins(cluster, project)
    project.rule_objects(present)
    applied = [await deploying.apply(cluster, device, quiet=quiet) for device in project.devices]
    for device in applied:
        await rollout.wait_for_driver(cluster, device)
    if project.rules:
        await rule_sets.apply(cluster, project.rules, (lambda _: None) if quiet else print)


def _pins(device: Obj) -> list[int]:
    """The numbers of spec.pins; none if it is malformed, which the API server reports."""
    pins = spec_of(device).get("pins")
    numbers = list(pins.values()) if isinstance(pins, dict) else []
    return numbers if all(isinstance(number, int) for number in numbers) else []


def _check_shared_pins(project: DeviceProject, present: list[Obj], cluster: Cluster) -> None:
    """Refuses a pin that another Device of the project has, or a running one of the namespace."""
    names = {name_of(device) for device in project.devices}
    owners = {
        (status_of(device).get("nodeName"), pin): name_of(device)
        for device in present
        if name_of(device) not in names
        and status_of(device).get("phase") == "Running"
        and not is_deleting(device)
        for pin in _pins(device)
    }
    for entry in project.entries:
        name, node = name_of(entry.device), node_of(entry.device)
        for pin in _pins(entry.device) if node else ():
            if (owner := owners.setdefault((node, pin), name)) != name:
                advice = f"; to free it, run kubectl delete device {owner}{cluster.namespace_option}"
                raise CliError(
                    f"{entry.place}: {name}: GPIO {pin} is also used by {owner}{advice * (owner not in names)}"
                )


async def _check_board_pins(cluster: Cluster, project: DeviceProject) -> None:
    """Refuses a pin that its node reserves or lacks, if this user may read nodes."""
    try:
        nodes = {name_of(node): node for node in (await cluster.client.list("Node")).items}
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return
    for entry in project.entries:
        if (node := nodes.get(node_of(entry.device))) is None or not _pins(entry.device):
            continue
        container = {
            "name": "driver",
            "resources": {"limits": dict.fromkeys(pin_resources(entry.device), "1")},
        }
        request = request_of({"metadata": entry.device["metadata"], "spec": {"containers": [container]}})
        if request and (cause := allocation.refusal(node, (), request)):
            raise CliError(f"{entry.place}: {name_of(entry.device)}: {cause}")


async def _choose_nodes(cluster: Cluster, devices: list[Obj], present: list[Obj]) -> None:
    """A Device without a node stays where it is, or joins the project's others, or takes the only board."""
    before = {name_of(device): node_of(device) for device in present}
    unbound = [d for d in devices if not node_of(d) and not spec_of(d).get("nodeSelector")]
    for device in unbound:
        if node := before.get(name_of(device)):
            bind(device, node)
    if not (unbound := [device for device in unbound if not node_of(device)]):
        return
    candidates = {node_of(device) for device in devices} - {""} or {
        name_of(node)
        for node in (await cluster.client.list("Node")).items
        if annotation(node, NAMES.ann_hardware)
    }
    if not candidates:
        raise CliError(
            "no node of this cluster has pins; add a board, or simulate one: kube32-sim up --hardware devkit",
            1,
        )
    if len(candidates) > 1:
        raise CliError(
            f"the Device {name_of(unbound[0])} could be wired to {' or '.join(sorted(candidates))}: "
            f"give --node, or set its nodeName in {DEVICES}"
        )
    for device in unbound:
        bind(device, min(candidates))
