"""Messages to and from the cluster's MQTT broker."""

from kube32 import _events

if False:  # for editors
    from collections.abc import Callable


def publish(topic: str, value: object = b"") -> bool:
    """As kube32.publish."""
    return _events.publish("mqtt." + topic, value)


def subscribe(topic_filter: str) -> Callable:
    """Decorates a function that gets the topic and the payload of each message. The filter may have + and #."""

    def register(handler: Callable[[str, bytes], object]) -> Callable[[str, bytes], object]:
        _events.on("mqtt." + topic_filter)(lambda topic, payload: handler(topic[5:], payload))
        return handler

    return register
