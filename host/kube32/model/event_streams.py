"""The annotation kube32.io/event-stream of an Ingress or a Service: PATH=TOPIC,TOPIC;PATH=..."""

import string
from collections.abc import Iterable, Iterator, Mapping

from kube32.contract import ABI, CONSTANTS
from kube32.contract.mqtt import WORDS as MQTT

type Streams = Mapping[str, frozenset[str]]
"""The topics of each path."""


def _entries(annotation: str) -> Iterator[tuple[str, list[str]]]:
    for entry in annotation.split(";"):
        if entry.strip(string.whitespace):
            path, _, topics = entry.partition("=")
            yield (
                path.strip(string.whitespace),
                [topic.strip(string.whitespace) for topic in topics.split(",")],
            )


def is_path(path: str) -> bool:
    """Whether a stream may have this path."""
    return path.startswith("/") and not any(mark in path for mark in "?;=")


def is_topic(topic: str) -> bool:
    """Whether a stream may carry this topic. The MQTT bridge delivers its messages only to pods with a grant."""
    has_length = 0 < len(topic.encode()) <= ABI.limits["topic_bytes"]
    return has_length and not topic.startswith(MQTT["pod_prefix"])


def is_valid(annotation: str) -> bool:
    """An empty annotation means no streams."""
    return len(annotation.encode()) <= CONSTANTS.event_stream_annotation_bytes and all(
        is_path(path) and all(map(is_topic, topics)) for path, topics in _entries(annotation)
    )


def parse(annotation: str) -> Streams:
    """A path that appears twice has the topics of both entries."""
    streams: dict[str, frozenset[str]] = {}
    for path, topics in _entries(annotation):
        if any(topics):
            streams[path] = streams.get(path, frozenset()).union(topics)
    return streams


def render(streams: Mapping[str, Iterable[str]]) -> str:
    """The inverse of `parse`."""
    return ";".join(f"{path}={','.join(sorted(topics))}" for path, topics in sorted(streams.items()))
