"""The topics that a pod's annotation names."""

import re
from typing import Any

from kube32.contract import NAMES
from kube32.formats import legacy

_BETWEEN = re.compile(r"[,\s]+")


def topics_of(annotations: dict[str, Any]) -> list[str]:
    """The topics in the order in which they stand there, each once. Commas or white space separate them."""
    listed = _BETWEEN.split(str(annotations.get(NAMES.ann_topics) or ""))
    if NAMES.ann_topics not in annotations:  # in the deprecated annotation, a topic may contain spaces
        listed = [topic.strip() for topic in str(annotations.get(legacy.TOPICS) or "").split(",")]
    return list(dict.fromkeys(topic for topic in listed if topic))
