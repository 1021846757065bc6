"""The step `mqtt`, which sends a message through the test's broker."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.contract.mqtt import BOUNDS
from kube32.formats.mqtt_filters import is_topic
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing import script
from kube32.testing.action import Action, Facts, OnCable

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

NO_BROKER = "only a control plane on this computer reaches the test's MQTT broker"


@dataclass(frozen=True, slots=True)
class Publish(Action):
    topic: str
    payload: bytes
    is_retained: bool

    @override
    async def run(self, rig: Rig) -> None:
        if self.is_retained and (rig.is_control_plane_stopped or not rig.has_deployed):
            rig.mqtt.retain(self.topic, self.payload)
        else:
            await rig.mqtt.send(self.topic, self.payload, is_retained=self.is_retained)

    @override
    def problem(self, facts: Facts) -> str:
        return "" if self.is_retained else facts.without_control_plane("a message that is not retained")

    @override
    def cable_problem(self, board: OnCable) -> str:
        return NO_BROKER if board.is_alone else ""

    @property
    @override
    def suits_setup(self) -> bool:
        return self.is_retained

    @property
    @override
    def mqtt_topic(self) -> str:
        return self.topic


def read(node: yaml.Node, _: Path) -> tuple[str, Publish]:
    given = read_fields(node, ("topic", "payload", "format", "retain"))
    topic = fields.text(given["topic"], "topic")
    if not is_topic(topic):
        raise error_at(given["topic"], "the topic of a message cannot have +, # or control characters")
    payload = read_payload(given["payload"], given) if "payload" in given else b""
    if len(topic.encode()) + len(payload) > BOUNDS["packet_bytes"]:
        raise error_at(node, f"a control plane takes messages of at most {BOUNDS['packet_bytes']} bytes")
    is_retained = fields.flag(given.get("retain"), "retain", False)
    return topic, Publish(topic, payload, is_retained)


def read_fields(node: yaml.Node, known: tuple[str, ...]) -> dict[str, yaml.Node]:
    """Returns the fields of a mapping with a topic. A scalar stands for the topic alone. Raises TextError."""
    is_short = isinstance(node, yaml.ScalarNode)
    given = {"topic": node} if is_short else fields.mapping(node, "mqtt", known)
    if "topic" not in given:
        raise error_at(node, "mqtt needs a topic, such as {topic: home/door, payload: open}")
    if "format" in given and not given.keys() & {"payload", "contains"}:
        raise error_at(given["format"], "format applies only to a payload")
    return given


def read_payload(node: yaml.Node, given: Mapping[str, yaml.Node]) -> bytes:
    """Returns the bytes of a text, which may be empty, or of hex with `format: hex`. Raises TextError."""
    if "format" in given and not script.is_text(given):
        return script.read_bytes(node, given)
    is_empty = node.value == "" and not fields.is_null(node)
    return b"" if is_empty else fields.text(node, "a payload").encode()
