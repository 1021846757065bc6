"""Events between the pods of a namespace."""

import json

import _k32

from kube32 import _call

if False:  # for editors
    from collections.abc import Callable

_handlers = []


def _matches(pattern: str, topic: str) -> bool:
    if not (pattern.startswith("mqtt.") and topic.startswith("mqtt.")):
        return pattern == topic
    levels = topic[5:].split("/")
    for wanted in pattern[5:].split("/"):
        if wanted == "#":
            return True
        if not levels or wanted not in ("+", levels.pop(0)):
            return False
    return not levels


def _deliver(name: bytes, payload: bytes) -> int:
    """After 404, the runtime waits for a program that is still starting."""
    topic, status = name.decode(), 404
    for pattern, handler in _handlers:
        if _matches(pattern, topic):
            _call(handler, topic, payload)
            status = 0
    return status


def on(topic: str) -> Callable:
    """Decorates a function that gets the topic and the payload, as bytes, of each event on this topic."""

    def register(handler: Callable[[str, bytes], object]) -> Callable[[str, bytes], object]:
        _handlers.append((topic, handler))
        _k32.hook(1, _deliver)
        return handler

    return register


def publish(topic: str, value: object = b"") -> bool:
    """Sends text or bytes as they are, and anything else as JSON. Returns False at the rate or size limit."""
    data = value if isinstance(value, (str, bytes, bytearray)) else json.dumps(value, separators=(",", ":"))
    return _k32.publish(topic, data) is not None


def stream(path: str, topics: list[str] | tuple[str, ...]) -> None:
    """Has the nodes serve these topics as Server-Sent Events, at this path of the program's Service.

    `deploy` reads the call, so both arguments must be constants. The pod never sees a viewer.
    """
