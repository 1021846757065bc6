"""Waits for an MQTT message that the cluster has published."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.mqtt_filters import is_filter
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing.action import OnCable
from kube32.testing.history.messages import MessageSearch
from kube32.testing.not_yet import NotYet
from kube32.testing.steps.mqtt import NO_BROKER, read_fields, read_payload
from kube32.testing.steps.waits.base import Wait

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class ForMessage(Wait):
    """Each message satisfies one wait. A `payload` of None matches any."""

    topic_filter: str
    payload: bytes | None
    contains: tuple[bytes, ...]

    @override
    async def run(self, rig: Rig) -> None:
        await rig.mqtt.start([self.topic_filter])
        search = MessageSearch(rig.record.messages, self.topic_filter, self._accepts)

        async def attempt() -> None:
            if not search.is_found():
                lines = search.last_messages(rig.record.label) or ["the project has published nothing"]
                raise NotYet("\n".join([f"no new MQTT message on {self.topic_filter} matches", *lines]))

        with rig.record.awaiting_message(search.is_found):
            await self.repeat(rig, attempt)
        search.consume()

    def _accepts(self, payload: bytes) -> bool:
        return self.payload in (None, payload) and all(part in payload for part in self.contains)

    @override
    async def evidence(self, rig: Rig) -> list[str]:
        warning = await rig.mqtt.last_warning()
        return [f"the control plane's last MQTT warning: {warning}"] if warning else []

    @override
    def cable_problem(self, board: OnCable) -> str:
        return NO_BROKER if board.is_alone else ""

    @property
    @override
    def mqtt_topic(self) -> str:
        return self.topic_filter


def read(node: yaml.Node) -> tuple[str, ForMessage]:
    given = read_fields(node, ("topic", "payload", "contains", "format"))
    topic_filter = fields.text(given["topic"], "topic")
    if not is_filter(topic_filter):
        raise error_at(
            given["topic"], "in a topic filter, + must be a whole level, and # the whole last level"
        )
    payload = read_payload(given["payload"], given) if "payload" in given else None
    parts = fields.items(given["contains"], "contains") if "contains" in given else []
    contains = tuple(read_payload(part, given) for part in parts)
    if "contains" in given and not (contains and all(contains)):
        raise error_at(given["contains"], "contains needs a text, or a list of texts, that is not empty")
    return f"mqtt {topic_filter}", ForMessage(topic_filter, payload, contains)
