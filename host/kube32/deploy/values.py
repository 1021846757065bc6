"""The values that Devices keep on their node: setpoints, flags, totals and the state of other drivers."""

import json
from contextlib import suppress
from dataclasses import dataclass
from http import HTTPStatus

from kube32.client import saved_outputs, saved_states
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.console.errors import UserError
from kube32.contract.devices import DESCRIPTIONS
from kube32.deploy import inventory, saved_state
from kube32.deploy.actions import Loss
from kube32.deploy.consents import Consent
from kube32.deploy.inventory import Inventory
from kube32.deploy.plan import Step
from kube32.model.devices import home_of, readings_of
from kube32.model.objects import Obj, name_of, spec_of, uid_of
from kube32.model.state_records import VALUE_DRIVERS

# The action that sets the value of each of VALUE_DRIVERS, and its member.
_SETTERS = {
    "number": ("set", "value"),
    "flag": ("set", "on"),
    "pulse-meter": ("reset", "total"),
    "hx711": ("preset", "tare_raw"),
}
_METER_SETTINGS = DESCRIPTIONS["pulse-meter"]["config"]
_METER_DEFAULTS = {"unit": _METER_SETTINGS["unit"]["of"][0], "initial": _METER_SETTINGS["initial"]["default"]}


@dataclass(frozen=True, slots=True)
class Value:
    """`noun` is "value", "total" or "saved state". `reading` is None if it cannot be read."""

    device: Obj
    noun: str
    reading: object = None

    def __str__(self) -> str:
        return f"its {self.noun}" + ("" if self.reading is None else f" {json.dumps(self.reading)}")


@dataclass(frozen=True, slots=True)
class Transfer:
    """How a value gets to a Device's new node: copied before its driver starts, or set afterwards.

    It is lost if there is an `obstacle`.
    """

    value: Value
    is_copied: bool = False
    obstacle: str = ""
    _choice: saved_state.Choice | None = None


def may_save(device: Obj) -> bool:
    """Whether the Device's driver can have saved state. A strip saves its color."""
    return bool(spec_of(device).get("image")) or spec_of(device)["driver"] in (*VALUE_DRIVERS, "strip")


async def value_of(cluster: Cluster, found: Inventory, device: Obj) -> Value | None:
    """None if the Device keeps nothing."""
    spec, is_down = spec_of(device), found.is_down(home_of(device))
    if spec.get("image") or spec["driver"] not in VALUE_DRIVERS:
        with suppress(ApiError, OSError):
            if not spec.get("image") or not (
                is_down or await saved_state.read(cluster, device, home_of(device))
            ):
                return None
        return Value(device, "saved state")
    readings: Obj = {}
    if not is_down:
        with suppress(ApiError, OSError):
            readings = readings_of(await RemoteDevice(cluster.client, device).report())
    # A meter reports its rate, and then its total.
    return Value(device, VALUE_DRIVERS[spec["driver"]], next(reversed(readings.values()), None))


async def loss_by_unit(cluster: Cluster, found: Inventory, step: Step) -> Loss | None:
    """Returns the loss if another unit would discard a meter's total, and no new `initial` replaces it."""
    specs = spec_of(step.before), spec_of(step.after)
    if any(spec.get("image") or spec.get("driver") != "pulse-meter" for spec in specs):
        return None
    before, after = (_METER_DEFAULTS | (spec.get("config") or {}) for spec in specs)
    if before["unit"] == after["unit"] or float(before["initial"]) != float(after["initial"]):
        return None
    total = await value_of(cluster, found, step.before)
    if not total or total.reading == float(before["initial"]):
        return None
    cause = f"its unit changes from {before['unit']} to {after['unit']}"
    return Loss(
        f"device/{step.name}", f"lose {total}, because {cause}, and initial is not the total in the new unit"
    )


async def transfer_for(cluster: Cluster, found: Inventory, step: Step) -> Transfer | None:
    """None unless a Device with a value moves. Changes nothing. Raises UserError if a Ready node does not respond."""
    if not step.moves:
        return None
    source = home_of(step.before)
    if (value := await value_of(cluster, found, step.before)) is None:
        return await _earlier_state(cluster, found, step)
    if spec_of(step.before)["driver"] != spec_of(step.after)["driver"]:
        return Transfer(value, obstacle="its driver changes")
    if found.is_down(source):
        obstacle, choice = f"node {source} is not Ready", await _choice_if_readable(cluster, found, step)
        return Transfer(value, obstacle=obstacle, _choice=choice)
    obstacle = "its nodeSelector matches several nodes"
    try:
        for node in (source, step.node) if step.node else ():
            await saved_states.read(cluster.client, node)
            obstacle = ""
    except (ApiError, OSError) as error:
        if not isinstance(error, ApiError) or error.code != HTTPStatus.FORBIDDEN:
            raise UserError(
                f"the Device {step.name} cannot move with {value}, because node {node} is not responding; "
                f"try again, or wait until the node is NotReady and then use {Consent.LOSE_VALUES}",
                1,
            ) from None
        obstacle = "you may not use nodes/proxy"
    if obstacle and source in saved_state.holders(found, step.before):
        return Transfer(value, is_copied=True)  # by the control plane
    if obstacle:
        return Transfer(value, obstacle=obstacle if value.reading is None else "")
    choice = await saved_state.choose(cluster, found, step.before, source, step.node)
    return Transfer(value, is_copied=True, _choice=choice)


async def _choice_if_readable(cluster: Cluster, found: Inventory, step: Step) -> saved_state.Choice | None:
    with suppress(ApiError, OSError):
        if step.node:
            return await saved_state.choose(cluster, found, step.before, home_of(step.before), step.node)
    return None


async def _earlier_state(cluster: Cluster, found: Inventory, step: Step) -> Transfer | None:
    """A user's driver that has saved nothing on its node may have left state on another."""
    choice = await _choice_if_readable(cluster, found, step) if spec_of(step.before).get("image") else None
    if choice is None or choice.record is None:
        return None
    return Transfer(Value(step.before, "saved state"), is_copied=True, _choice=choice)


async def copy(cluster: Cluster, step: Step) -> None:
    """Call it just before the Device gets its new node, so that the driver starts with the value."""
    found = await inventory.read(cluster)
    choice = await saved_state.choose(cluster, found, step.before, home_of(step.before), step.node)
    await saved_state.hand_over(cluster, found, step.before, choice)


async def turn_off_earlier_level(cluster: Cluster, step: Step) -> None:
    """A node that was down when the Device left it still has the level from then, and would restore that."""
    if not (step.moves and step.node and "restore" in spec_of(step.after).get("config", {})):
        return
    with suppress(ApiError, OSError):  # the node is down, or the user may not use nodes/proxy
        for level in await saved_outputs.read(cluster.client, step.node) or ():
            if level.holder == uid_of(step.before) and level != level.turned_off():
                await saved_outputs.write(cluster.client, step.node, level.turned_off())


async def put_back(cluster: Cluster, value: Value) -> None:
    """Sets the value with an action of the running driver. Raises UserError."""
    action, member = _SETTERS[spec_of(value.device)["driver"]]
    try:
        report = await RemoteDevice(cluster.client, value.device).act(
            {"action": action, member: value.reading}
        )
    except (ApiError, OSError) as error:
        report = {"ok": False, "error": str(error)}
    if not report["ok"]:
        raise UserError(
            f"the Device {name_of(value.device)} has moved without {value}: {report.get('error')}", 1
        )
