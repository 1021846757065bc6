"""Turns a Device's outputs off before its driver stops. Pins are released anyway, but a part on a bus stays on."""

from kube32.client.api import ApiClient, ApiError
from kube32.client.devices import RemoteDevice
from kube32.contract.devices import DESCRIPTIONS
from kube32.model import outputs
from kube32.model.devices import problem_of, readings_of
from kube32.model.objects import Obj, name_of, spec_of

_BUSES = {"i2c", "uart", "hardware"}
_SWITCHED = ("switch", "valve", "light", "fan")
# A block, so that nothing turns the output on again before the driver stops.
_BLOCK = {"action": "block", "rule": "its removal from this node"}


def _may_have_outputs(device: Obj) -> bool:
    spec = spec_of(device)
    if spec.get("image"):
        return bool(spec.get("pins") or spec.keys() & _BUSES)
    return bool(spec.get("pins")) and "on" in DESCRIPTIONS.get(spec["driver"], {}).get("readings", ())


def unsent_off(device: Obj, cause: str) -> list[str]:
    """The warning for a Device that is out of reach, unless it is known to have no outputs."""
    if not _may_have_outputs(device):
        return []
    has_bus = spec_of(device).keys() & _BUSES
    result = "its part stays as it is" if has_bus else "an output may stay on while the driver runs"
    return [f'device/{name_of(device)}: "off" cannot be sent, because {cause}; {result}']


async def turn_off(client: ApiClient, device: Obj) -> list[str]:
    """Returns a warning for each output that may still be on."""
    remote, problems = RemoteDevice(client, device), []
    try:
        if spec_of(device).get("image"):
            problems = await _turn_own_off(remote)
        elif _may_have_outputs(device):
            await remote.act({"action": "set", "on": False})
    except (ApiError, OSError):
        return unsent_off(device, "its driver does not respond")
    return [f"device/{name_of(device)}: {problem}" for problem in problems]


async def _turn_own_off(remote: RemoteDevice) -> list[str]:
    description = await remote.description()
    members, entities = description["actions"].get("set", {}), description.get("entities", {})
    has_cover = outputs.further(entities).get("state") == "cover"
    if not members and not has_cover:
        return []
    before = await remote.report()
    problems = await _stop_cover(remote, description, before) if has_cover else []
    for name in members:
        entity = entities.get(name)
        if (value := _off_value(name, entity if isinstance(entity, dict) else {})) is None:
            if not entity and readings_of(before).get(name) is True:
                problems.append(f"{name} stays on, because the driver does not declare it as a switch")
            continue
        if name in description.get("outputs", ()) or (name == "on" and "manual_at" in before):
            report = await remote._output(name).act(_BLOCK)
        else:
            report = await remote.act({"action": "set", name: value})
        if not report["ok"] and not report.get("done"):
            problems.append(f"{'it' if name == 'on' else name} may still be on: {problem_of(report)}")
    return problems


async def _stop_cover(remote: RemoteDevice, description: Obj, report: Obj) -> list[str]:
    """A door is never pulsed."""
    may_move = readings_of(report).get("state") not in ("open", "closed", "stopped")
    if "stop" not in description["actions"] or outputs.may_be_door(description["entities"]):
        return [
            "it may still be moving: only a cover with stop and a class that is not a door's is stopped"
        ] * may_move
    if "state" in description.get("outputs", ()):
        report = await remote._output("state").act(_BLOCK)
    elif may_move:
        report = await remote.act({"action": "stop"})
    return [] if report["ok"] else [f"it may still be moving: {problem_of(report)}"]


def _off_value(name: str, entity: Obj) -> bool | str | None:
    """None for a member of `set` that is not an output."""
    if name == "on" or (entity.get("type") in _SWITCHED and "category" not in entity):
        return False
    return "off" if entity.get("type") == "climate" else None
