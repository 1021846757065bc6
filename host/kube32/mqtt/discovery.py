"""Home Assistant's discovery messages for a Device, from its driver's GET /describe."""

import orjson

from kube32.contract.mqtt import DISCOVERY, ENTITIES, WORDS
from kube32.model.entities import TYPES, Description, Entity, feature_prefix, mapping
from kube32.model.objects import Obj
from kube32.model.outputs import FADE
from kube32.mqtt.settings import Settings


def node_id(settings: Settings) -> str:
    """The level of a discovery topic that marks it as this cluster's."""
    return f"{WORDS['root']}_{settings.cluster}"


def _title(name: str) -> str:
    return name[0].upper().replace("_", " ") + name[1:].replace("_", " ")


def _sensor(description: Description, entity: Entity) -> Obj:
    name = entity.name
    unit = described if isinstance(described := description.readings[name], str) else ""
    stem, _, suffix = name.rpartition("_")
    fields: Obj = {
        "name": _title(stem if stem and suffix in DISCOVERY["suffixes"] else name),
        "value_template": name.join(DISCOVERY["value_template"]),
        **DISCOVERY["units"].get(unit, {"unit_of_measurement": unit, "state_class": "measurement"}),
        **DISCOVERY["readings"].get(f"{name} {unit}", {}),
    }
    is_total = entity.declared.get("total")
    level = unit if is_total is False else mapping(description.body.get("levels")).get(name)
    fields |= DISCOVERY["levels"].get(str(level), {})
    if is_total is not None or entity.declared.get("class") in DISCOVERY["measured_classes"]:
        fields["state_class"] = "total_increasing" if is_total else "measurement"
    return fields


def _filled(kind: Obj, entity: Entity, name: str, declared: Obj) -> Obj:
    """The fields that the contract gives a type, or a feature with this reading."""
    marks = str.maketrans({"$": name, "&": entity.name, "^": feature_prefix(TYPES[entity.type], entity.name)})
    fields = {
        key: text and text.replace("@", ENTITIES["value"]).translate(marks)
        for key, text in kind.get("fields", {}).items()
    }
    is_temperature = entity.type == "climate" or declared.get("class") == "temperature"
    if "rounds" in kind and is_temperature and declared.get("step"):
        grid = orjson.dumps([declared.get("min", 0), declared["step"]]).decode()
        fields[kind["rounds"]] = ENTITIES["rounding"].replace("$", grid) + fields[kind["rounds"]]
    return fields | {
        field: declared[key] for key, field in kind.get("members", {}).items() if key in declared
    }


def _fields(description: Description, entity: Entity) -> Obj:
    kind = TYPES[entity.type]
    is_button = entity.type == "button"
    fields: Obj = {"name": _title(entity.name)} if is_button else _sensor(description, entity)
    if entity.type != "sensor":
        kept = ("name", "unit_of_measurement") if entity.type == "number" else ("name",)
        fields = {key: fields[key] for key in kept if key in fields}
    fields |= _filled(ENTITIES, entity, entity.name, entity.declared)
    fields |= _filled(kind, entity, entity.name, entity.declared)
    for key, name in entity.features.items():
        fields |= _filled(kind["features"][key], entity, name, description.declared(name))
    is_dimmer = entity.name == kind.get("main") and kind.get("dims") in entity.features
    if is_dimmer and FADE in description.settable:
        fields |= _filled(kind.get("fades", {}), entity, entity.name, {})
    is_alone = len(description.readings) == 1 and not is_button
    if entity.name == kind.get("main") or (
        is_alone and (entity.type == "number" or "class" in entity.declared)
    ):
        fields["name"] = None  # the entity takes the Device's name
    return fields


def entities_of(description: Obj) -> tuple[dict[str, Obj], bool]:
    """The fields that are particular to each entity, by "COMPONENT/NAME", and whether none is left out."""
    described = Description(description)
    admitted, left_out = described.announced()
    found = {}
    for entity in admitted:
        fields = _fields(described, entity)
        found[f"{fields.pop('component', entity.type)}/{entity.name}"] = fields
    return found, not left_out


def messages_of(
    settings: Settings, key: str, driver: str, entities: dict[str, Obj], has_own_driver: bool = False
) -> dict[str, bytes]:
    """The payloads by topic, for the Device with this "NAMESPACE/NAME"."""
    node, object_id, base = node_id(settings), key.replace("/", "_"), settings.base + key
    found = {}
    for entity, fields in entities.items():
        component, name = entity.split("/")
        outlasts_sensors = has_own_driver and TYPES.get(component, {}).get("is_output")
        availability = "responding" if outlasts_sensors else "availability"
        config = {
            "unique_id": f"{node}_{object_id}_{name}",
            "availability": [{"topic": f"{settings.base}status"}, {"topic": f"{base}/{availability}"}],
            "availability_mode": "all",
            "device": {
                "identifiers": [f"{node}_{object_id}"],
                "name": key.removeprefix("default/"),
                "model": driver,
            },
            "origin": {"name": "Kube32"},
            **({} if component == "button" else {"state_topic": f"{base}/state"}),
            **({} if component.endswith("sensor") else {"command_topic": f"{base}/set"}),
            **fields,
            **{field: f"{base}/{leaf}" for field, leaf in fields.items() if field.endswith("_topic")},
        }
        found[f"{settings.discovery_prefix}/{component}/{node}/{object_id}_{name}/config"] = orjson.dumps(
            config
        )
    return found
