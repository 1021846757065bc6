"""Checks a built-in `cover`, `thermostat` or display against the Devices and rules that it refers to."""

import math
import re
from collections.abc import Iterable, Iterator, Mapping

from kube32.console.errors import UserError
from kube32.contract.devices import DESCRIPTIONS, DRIVERS
from kube32.formats.spelling import unknown
from kube32.model import outputs
from kube32.model.objects import Obj, name_of, spec_of
from kube32.rules.catalog import Known, known
from kube32.rules.model import RuleSet
from kube32.rules.words import Words

_FIELD = re.compile(r"\{\{|\{([^{}.:]+)\.([^{}:]+)")
_UNITS = {
    "target": ("C", "°C", ""),
    "temperature": ("C", "°C", ""),
    "output": ("bool",),
    "enabled": ("bool",),
}


Problem = tuple[str, str]
"""The key of the setting, or "", and the message."""


class Peers:
    """The Devices that others may refer to."""

    def __init__(self, devices: Iterable[Obj], descriptions: Mapping[str, Obj] | None = None) -> None:
        manifests = {name_of(each): each for each in devices}
        self.known = {
            name: known(manifests[name], (descriptions or {}).get(name)) for name in sorted(manifests)
        }
        self.numbers = {name for name, each in manifests.items() if _built_in_driver(each) == "number"}


def problems(device: Obj, peers: Peers, rule_set: RuleSet | None) -> Iterator[Problem]:
    """`rule_set` has the project's rules. `missing_peers` names the missing Devices of the first two."""
    driver = _built_in_driver(device)
    if "topics" not in DRIVERS.get(driver, {}):
        return
    if driver == "cover":
        yield from _in_cover(known(device), peers.known)
    elif driver == "thermostat":
        yield from _in_thermostat(known(device), peers.known, peers.numbers, rule_set)
    else:
        yield from _in_display(known(device), peers.known)


def in_references_to(peer: Obj, description: Obj, devices: Iterable[Obj]) -> Iterator[str]:
    """The problems of `devices` that only the description of a running driver shows."""
    plain, described = Peers([peer]), Peers([peer], {name_of(peer): description})
    for device in devices:
        reported = {*problems(device, plain, None)}
        for key, message in problems(device, described, None):
            if (key, message) not in reported:
                yield f"in the config of {name_of(device)}, {message}"


def _built_in_driver(device: Obj) -> str:
    return "" if spec_of(device).get("image") else str(spec_of(device).get("driver"))


def _number(device: Known, driver: str, key: str) -> float:
    return device.setting(key, DESCRIPTIONS[driver]["config"][key]["default"])


def _in_display(display: Known, peers: Mapping[str, Known]) -> Iterator[Problem]:
    for key, line in display.config.items():
        for name, reading in filter(any, _FIELD.findall(str(line))):
            if name not in peers:
                yield key, f"{key}: {unknown('Device', name, peers)}"
            elif (readings := peers[name].readings) and reading not in readings:
                yield key, f"{key}: {unknown('reading', reading, readings, name)}"


def _in_cover(cover: Known, peers: Mapping[str, Known]) -> Iterator[Problem]:
    name = str(cover.config.get("opener"))
    owner = name.partition(".")[0]
    if owner not in peers:
        return
    opener, pulse_ms = peers[owner], _number(cover, "cover", "pulse-ms")
    if name.endswith(f".{outputs.ALL}"):
        yield "opener", f"opener: name one output of {owner}"
        return
    if name != owner:
        try:
            (opener,) = Words("", {owner: opener})._outputs(name)
        except UserError as error:
            yield "opener", f"opener: {error}"
            return
    if not opener.takes("set", "on", "for_s"):
        yield "opener", f"opener: {opener.name} is not a switch"
    elif pulse_ms / 1000 > (limit_s := opener.setting("max-on-s", math.inf)):
        yield (
            "",
            f"it cannot move the door: pulse-ms, {pulse_ms:g}, exceeds the max-on-s of {opener.name}, "
            f"{limit_s:g}; change one of them",
        )


def _in_thermostat(
    thermostat: Known, peers: Mapping[str, Known], numbers: set[str], rule_set: RuleSet | None
) -> Iterator[Problem]:
    names = {}
    for key, units in _UNITS.items():
        name, _, reading = str(thermostat.config.get(key, "")).strip("{}").partition(".")
        names[key] = name
        if name not in peers or (readings := peers[name].readings) is None:
            continue
        if reading not in readings:
            yield key, f"{key}: {unknown('reading', reading, readings, name)}"
        elif readings[reading] not in units:
            yield (
                key,
                f"{key}: {name}.{reading} has the unit {readings[reading]!r}, and must have {units[0]!r}",
            )
        elif key in ("target", "enabled") and not peers[name].takes("set", reading):
            yield key, f"{key}: {name}.{reading} cannot be set"
    if names["target"] in numbers:
        yield from _in_range(thermostat, peers[names["target"]])
    if rule_set and names["enabled"] and names["output"] in rule_set.outputs:
        read = {reading.device for rule in rule_set.rules for reading in rule.readings}
        if read.isdisjoint((names["enabled"], thermostat.name)):
            yield (
                "enabled",
                f"enabled: no rule reads {names['enabled']}, so the rules turn {names['output']} on in the mode off; "
                f"give them 'if: {names['enabled']}'",
            )


def _in_range(thermostat: Known, number: Known) -> Iterator[Problem]:
    least, most, step = (_number(number, "number", key) for key in ("min", "max", "step"))
    own_least, own_most, own_step = (_number(thermostat, "thermostat", key) for key in ("min", "max", "step"))
    if own_least < least or own_most > most or own_step < step:
        yield (
            "target",
            f"target: it offers {own_least:g} to {own_most:g} in steps of {own_step:g}, which {number.name} "
            f"does not take; add min: {least:g}, max: {most:g}, step: {step:g} to its config",
        )
