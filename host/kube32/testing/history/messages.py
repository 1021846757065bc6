"""The MQTT messages that a test's cluster has published, in the order in which the broker has received them."""

from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from kube32.contract.mqtt import WORDS
from kube32.formats.mqtt_filters import covers, starts_with_wildcard
from kube32.testing.history.spool import Spool

_RESERVED = (WORDS["root"], WORDS["default_discovery_prefix"])
_SHOWN_MESSAGES = 5
_SHOWN_CHARACTERS = 200


def is_reserved(topic: str) -> bool:
    """Returns whether a topic or a filter is below those of the Devices and of Home Assistant."""
    return topic.partition("/")[0] in _RESERVED


def selects(topic_filter: str, topic: str) -> bool:
    """Returns whether the filter matches. As for a pod, a leading wildcard does not match reserved topics."""
    return covers(topic_filter, topic) and not (starts_with_wildcard(topic_filter) and is_reserved(topic))


@dataclass(frozen=True, slots=True)
class Message:
    """`at_ms` is the test's time."""

    at_ms: int
    topic: str
    payload: bytes
    is_retained: bool

    def __str__(self) -> str:
        try:
            shown = repr(self.payload.decode())
        except UnicodeDecodeError:
            shown = repr(self.payload)
        return f"{self.topic} {shown}"


class MessageHistory:
    """A search begins at the index `first_searched` of `all`, and skips the indices in `consumed`."""

    def __init__(self) -> None:
        self.all: Spool[Message] = Spool()
        self.first_searched = 0
        self.consumed: set[int] = set()

    def on(self, topic_filter: str) -> Iterator[Message]:
        """Yields each message of the whole test that the filter selects."""
        return (message for message in self.all if selects(topic_filter, message.topic))


class MessageSearch:
    """Finds the oldest unconsumed message that the filter selects, and whose payload `accepts` accepts."""

    def __init__(self, history: MessageHistory, topic_filter: str, accepts: Callable[[bytes], bool]) -> None:
        self._history = history
        self._filter = topic_filter
        self._accepts = accepts
        self._next = history.first_searched
        self._found: int | None = None
        self._selected: deque[int] = deque(maxlen=_SHOWN_MESSAGES)
        self._others: deque[int] = deque(maxlen=_SHOWN_MESSAGES)

    def is_found(self) -> bool:
        """Looks at the messages that no earlier call has reached."""
        for message in self._history.all.since(self._next) if self._found is None else ():
            index = self._next
            self._next += 1
            if not selects(self._filter, message.topic):
                if is_reserved(message.topic) == is_reserved(self._filter):
                    self._others.append(index)
            elif index in self._history.consumed or not self._accepts(message.payload):
                self._selected.append(index)
            else:
                self._found = index
                break
        return self._found is not None

    def consume(self) -> Message:
        """Returns the message that `is_found` has found, and hides it from later searches."""
        assert self._found is not None
        self._history.consumed.add(self._found)
        return self._history.all[self._found]

    def last_messages(self, label: Callable[[int], str]) -> list[str]:
        """Describes the last messages that the filter selects, or else the last ones on other topics."""
        lines = []
        for index in self._selected or self._others:
            message = self._history.all[index]
            shown = str(message)
            if len(shown) > _SHOWN_CHARACTERS:
                shown = f"{shown[:_SHOWN_CHARACTERS]}..."
            remark = " (an earlier step has consumed it)" if index in self._history.consumed else ""
            lines.append(f"published at {label(message.at_ms)}: {shown}{remark}")
        return lines
