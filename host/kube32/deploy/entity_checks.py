"""Names the entities of a driver that Home Assistant will not get as they are declared, and unused settings."""

from collections.abc import Collection, Iterator, Mapping

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.console.errors import UserError
from kube32.console.findings import Finding, device_warning
from kube32.contract.data import load
from kube32.contract.devices import DESCRIPTIONS, setting_key
from kube32.contract.mqtt import BOUNDS, ENTITIES
from kube32.deploy import peer_checks
from kube32.formats.spelling import quoted, unknown
from kube32.model import outputs as model_outputs
from kube32.model.entities import TYPES, Description, is_valid_member
from kube32.model.objects import Obj, name_of, spec_of
from kube32.project import output_settings
from kube32.rules.catalog import known
from kube32.rules.model import RuleSet
from kube32.rules.words import Words

_CHOICES: Obj = load("entities.yaml")["choices"]
_LEVELS = ("initial", "restore")
_LEAST_STEP, _LONGEST_TEXT = 0.001, 255  # in Home Assistant


async def warnings(
    client: ApiClient, device: Obj, rule_set: RuleSet | None = None, devices: Collection[Obj] = ()
) -> list[Finding]:
    """For a Device whose driver runs. `rule_set` and `devices` are its project's."""
    if not spec_of(device).get("image"):
        return []
    try:
        description = await RemoteDevice(client, device).description()
    except ApiError, OSError:
        return []
    return in_description(device, description, rule_set, devices)


def in_description(
    device: Obj, description: Obj, rule_set: RuleSet | None, devices: Collection[Obj]
) -> list[Finding]:
    """As `warnings`, for a description that the driver has given or will give."""
    config = spec_of(device).get("config", {})
    name = name_of(device)
    found = [device_warning(name, each) for each in problems(Description.of_remote(description))]
    found += [device_warning(name, message, key) for key, message in unprotected(config, description)]
    others = [*unguarded(device, description, rule_set)]
    others += peer_checks.in_references_to(device, description, devices)
    if "python" not in spec_of(device):
        others += [*unrestored(config, description), *unserved(description)]
    return found + [device_warning(name, each) for each in others]


def unguarded(device: Obj, description: Obj, rule_set: RuleSet | None) -> Iterator[str]:
    """A climate that switches its own pins does so in its reading, which a failed sensor ends early."""
    name = name_of(device)
    is_climate = model_outputs.further(description.get("entities", {})).get("mode") == "climate"
    regulates = spec_of(device).get("pins") and "temperature_c" in description["readings"]
    read = {
        (each.device, each.name) for rule in (rule_set.rules if rule_set else ()) for each in rule.readings
    }
    if (
        is_climate
        and regulates
        and "mode" in description.get("outputs", ())
        and (name, "healthy") not in read
    ):
        yield (
            "its pins keep their levels while its sensor fails; "
            f"add the rule {{while: not {name}.healthy, then: block {name}.mode}}"
        )


def unrestored(config: Obj, description: Obj) -> Iterator[str]:
    """For a compiled driver. One without `outputs` in its description saves only the level and the brightness."""
    if "outputs" in description or str(config.get("restore")).lower() not in ("true", "on", "1"):
        return
    for entity in Description.of_remote(description).entities():
        if entity.name == model_outputs.MAIN and (names := sorted({*entity.features} - {"brightness_pct"})):
            yield (
                f"restore leaves out {', '.join(names)}, unless the driver saves that itself; "
                "write on.restore to confirm it"
            )


def unserved(description: Obj) -> Iterator[str]:
    """The entities of a compiled driver that a user can turn on, but that are not outputs or parts of them."""
    if plain := model_outputs.unserved_in(description):
        listed = ", ".join(f'"{name}"' for name in plain)
        yield (
            f"time limits, blocks and restore do not apply to {', '.join(plain)}; "
            f"with this release's C template, add #define OUTPUT_ENTITIES {listed}"
        )
    members = description["actions"].get("set", {})
    outputs = description.get("outputs", ())
    features = [f"{name}_{key}" for name in outputs for key in model_outputs.features_of(name, members)]
    if omitted := [name for name in features if name not in description.get("features", ())]:
        listed = ", ".join(f'"{name}"' for name in features)
        yield f"restore leaves out {', '.join(omitted)}; add #define OUTPUT_FEATURES {listed}"


def unprotected(config: Obj, description: Obj) -> Iterator[peer_checks.Problem]:
    """The outputs that `initial` or `restore` leaves out, and such settings that name no output."""
    main, outputs = model_outputs.main_of(description), model_outputs.names_in(description)
    for key in config:
        owner, _, setting = key.partition(".")
        is_known = setting_key(owner) in map(setting_key, outputs) or (owner == model_outputs.ALL and outputs)
        if setting_key(setting) in _LEVELS and not is_known:
            yield key, f"the setting {key} has no effect: {unknown('output', owner, outputs, 'the driver')}"
    settings = {setting_key(key): value for key, value in config.items()}
    for key in () if main else _LEVELS:
        left_out = [
            name for name in outputs if key not in model_outputs.settings_of(settings, name, is_main=False)
        ]
        if key in settings and left_out:
            yield (
                key,
                f"{key} leaves out {', '.join(left_out)}; write all.{key} for every output, "
                f"or name those that you mean, as in {left_out[0]}.{key}",
            )


async def check_limits(cluster: Cluster, device: Obj) -> None:
    """For a running driver whose source did not tell its outputs. Raises UserError."""
    config = spec_of(device).get("config", {})
    if not (spec_of(device).get("image") and any(map(output_settings.is_limit, config))):
        return
    try:
        description = await RemoteDevice(cluster.client, device).description()
    except ApiError, OSError:
        return
    for _, problem in output_settings.faulty_limits(config, description):
        raise UserError(f"device/{name_of(device)} runs, but {problem}", 1)


def missing_output(name: str, descriptions: Mapping[str, Obj]) -> str:
    """The problem with a name of the form DEVICE.OUTPUT, or "". A Device without a description may have any."""
    owner, _, output = name.partition(".")
    if not output or owner not in descriptions:
        return ""
    try:
        Words("", {owner: known({"metadata": {"name": owner}}, descriptions[owner])})._outputs(name)
    except UserError as error:
        return str(error)
    return ""


def missing_peers(device: Obj, names: Collection[str]) -> Iterator[peer_checks.Problem]:
    """The inputs, and the settings of a `cover` or `thermostat`, that name no existing Device."""
    spec = spec_of(device)
    for peer in spec.get("inputs") or ():
        if peer not in names:
            yield "", f"inputs: {unknown('Device', peer, names)}"
    if spec.get("image") or spec.get("driver") not in ("cover", "thermostat"):
        return
    settings = DESCRIPTIONS[spec["driver"]]["config"]
    for key, value in spec.get("config", {}).items():
        peer = str(value).lstrip("{").partition(".")[0]
        if settings.get(setting_key(key), {}).get("type") == "text" and peer not in names:
            yield key, f"{key}: {unknown('Device', peer, names)}"


def problems(description: Description) -> Iterator[str]:
    if (size := len(orjson.dumps(description.body))) > BOUNDS["description_bytes"]:
        yield (
            f"Home Assistant gets no entities, because their description has {size} bytes; "
            f"the limit is {BOUNDS['description_bytes']}"
        )
    for name, declared in description.declarations.items():
        for problem in _in_declaration(description, name, declared):
            yield f"the entity {quoted(name)}: {problem}"
    for entity in description.entities():
        if entity.type == "select" and "none" in map(str.lower, entity.declared["options"]):
            yield f"the entity {quoted(entity.name)}: Home Assistant shows the option 'none' as unknown; rename it"
        if entity.name in description.dimmable and "dims" not in TYPES[entity.type]:
            yield f"the entity {quoted(entity.name)}: Home Assistant cannot dim a {entity.type}; use a light or a fan"
    if left_out := description.announced()[1]:
        names = ", ".join(f"{entity.type} {quoted(entity.name)}" for entity in left_out)
        yield (
            f"Home Assistant does not get {names}: a Device has at most {BOUNDS['entities']} entities, "
            "whose names have only letters, digits, _ and -"
        )


def _in_declaration(description: Description, name: str, declared: object) -> Iterator[str]:
    if not isinstance(declared, dict):
        yield "its declaration must be an object"
        return
    kind = str(declared.get("type", "sensor"))
    if kind not in TYPES:
        yield str(unknown("type", kind, TYPES))
        return
    if lack := description.lack(TYPES[kind], name):
        yield f"a {kind} needs {lack}"
    members = ["type", *ENTITIES["members"], *TYPES[kind].get("members", ())]
    if kind == "sensor":
        members.append("total")
    if kind == "number":
        members.append("decimals")  # for a Python driver's scaled integer
    for key, value in declared.items():
        if key not in members:
            yield str(unknown("member", key, members, f"a {kind}"))
        elif not is_valid_member(key, value):
            yield f"{key} has the wrong type"
    yield from _in_values(kind, description.declared(name))


def _in_values(kind: str, declared: Obj) -> Iterator[str]:
    allowed = {"category": ["diagnostic"] if kind == "sensor" else _CHOICES["category"]}
    if kind in _CHOICES["class"]:
        allowed["class"] = _CHOICES["class"][kind]
    for key, choices in allowed.items():
        if key in declared and declared[key] not in choices:
            yield str(unknown(key, declared[key], choices, f"a {kind}"))
    for mode in declared.get("options", ()) if kind == "climate" else ():
        if mode not in _CHOICES["modes"]:
            yield str(unknown("mode", mode, _CHOICES["modes"]))
    if kind == "number" and not (declared.keys() >= {"min", "max"} and declared["min"] < declared["max"]):
        yield "a number needs min and a greater max"
    if declared.get("step", 1) < _LEAST_STEP:
        yield f"step must be at least {_LEAST_STEP}"
    if kind == "text" and not 0 < declared.get("max", 1) <= _LONGEST_TEXT:
        yield f"max must be from 1 to {_LONGEST_TEXT}"
