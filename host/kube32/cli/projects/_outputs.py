"""Turns a Device's outputs off before its driver stops. Pins are released anyway, but a part on a bus stays on."""

from contextlib import suppress

from kube32.client.api import ApiClient, ApiError
from kube32.client.devices import RemoteDevice
from kube32.contract.devices import DESCRIPTIONS
from kube32.formats.devices import problem_of, readings_of
from kube32.formats.objects import Obj, name_of, spec_of

_SWITCHED = ("switch", "valve", "light", "fan")


async def turn_off(client: ApiClient, device: Obj) -> list[str]:
    """Returns a warning for each output that may still be on."""
    spec, remote = spec_of(device), RemoteDevice(client, device)
    if not spec.get("image"):
        if spec.get("pins") and "on" in DESCRIPTIONS.get(spec["driver"], {}).get("readings", ()):
            with suppress(ApiError, OSError):
                await remote.act({"action": "set", "on": False})
        return []
    try:
        problems = await _turn_own_off(remote)
    except (ApiError, OSError):
        has_bus = spec.keys() & {"i2c", "uart", "hardware"}
        problems = ["its driver does not respond, so its part stays as it is"] if has_bus else []
    return [f"device/{name_of(device)}: {problem}" for problem in problems]


async def _turn_own_off(remote: RemoteDevice) -> list[str]:
    description = await remote.description()
    if not (members := description["actions"].get("set")):
        return []
    before, problems = await remote.report(), []
    for name in members:
        entity = description.get("entities", {}).get(name)
        if (value := _off_value(name, entity if isinstance(entity, dict) else {})) is None:
            if not entity and readings_of(before).get(name) is True:
                problems.append(f"{name} stays on, because the driver does not declare it as a switch")
            continue
        action = {"action": "set", name: value}
        if (
            name == "on" and "manual_at" in before
        ):  # so that nothing turns it on again before the driver stops
            action = {"action": "block", "rule": "its removal from this node"}
        if not (report := await remote.act(action))["ok"] and "output" not in report:
            problems.append(f"{'it' if name == 'on' else name} may still be on: {problem_of(report)}")
    return problems


def _off_value(name: str, entity: Obj) -> bool | str | None:
    """None for a member of `set` that is not an output."""
    if name == "on" or (entity.get("type") in _SWITCHED and "category" not in entity):
        return False
    return "off" if entity.get("type") == "climate" else None
