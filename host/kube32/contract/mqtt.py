"""Topics, limits and discovery tables of the MQTT bridge, from mqtt.yaml and entities.yaml."""

from typing import Any

from kube32.contract.data import load

_DATA = load("mqtt.yaml")

WORDS: dict[str, str] = _DATA["names"]
BOUNDS: dict[str, int] = _DATA["limits"]
COMMANDS: dict[str, str] = _DATA["commands"]
DISCOVERY: dict[str, Any] = _DATA["discovery"]
ENTITIES: dict[str, Any] = {key: value for key, value in load("entities.yaml").items() if key != "choices"}
OUTPUT_TYPES: tuple[str, ...] = tuple(
    name for name, kind in ENTITIES["types"].items() if kind.get("is_output")
)
STATUS_PATH: str = load("resources.yaml")["virtual"]["mqtt"]["path"]
