"""Tells a control plane that a node in the same process has lost an event on its way there."""

from collections.abc import Callable

listeners: list[Callable[[str, str], None]] = []
"""Each takes the namespace and the topic, on any thread."""


def note_lost_event(namespace: str, topic: str) -> None:
    """Calls the listeners."""
    for listener in tuple(listeners):
        listener(namespace, topic)
