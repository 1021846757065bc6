"""The topics that a pod's annotation names."""

import re
from typing import Any

from kube32.contract import NAMES
from kube32.formats.mqtt_filters import covers, is_filter

_BETWEEN = re.compile(r"[,\s]+")
_ENTRY = re.compile(r"[^,\t\n\v\f\r]+")


def entries_of(listed: str) -> list[str]:
    """Splits a list of MQTT topics, which may contain spaces, but no comma or control character."""
    return [entry for part in _ENTRY.findall(listed) if (entry := part.strip(" "))]


def is_listed(grants: str, topic: str) -> bool:
    """Whether one of the MQTT filters in an annotation covers a topic or a filter."""
    return any(is_filter(grant) and covers(grant, topic) for grant in entries_of(grants))


def has_topic_limit(annotations: dict[str, Any]) -> bool:
    """Whether the limit `pod_topics` applies. Rules hear all their Devices, whose number their module limits."""
    return NAMES.ann_rules_program not in annotations


def topics_of(annotations: dict[str, Any]) -> list[str]:
    """The topics in the order in which they stand there, each once. Commas or white space separate them."""
    listed = _BETWEEN.split(str(annotations.get(NAMES.ann_topics) or ""))
    return list(dict.fromkeys(topic for topic in listed if topic))
