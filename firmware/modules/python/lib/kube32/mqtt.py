"""Messages to and from the cluster's MQTT broker."""

from kube32._events import on as _on
from kube32._events import publish as _publish

if False:  # for editors
    from collections.abc import Callable


def publish(topic: str, value: object = b"") -> bool:
    """As kube32.publish. It also returns False while the cluster is not connected to a broker.

    It raises OSError for a topic that the pod is not granted.
    """
    return _publish("mqtt." + topic, value)


def subscribe(topic_filter: str) -> Callable:
    """Decorates a function that gets the topic and the payload of each message. The filter may have + and #."""

    def register(handler: Callable[[str, bytes], object]) -> Callable[[str, bytes], object]:
        _on("mqtt." + topic_filter)(lambda topic, payload: handler(topic[5:], payload))
        return handler

    return register
