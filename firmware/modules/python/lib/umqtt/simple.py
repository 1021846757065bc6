"""An MQTT client that uses the cluster's connection to its broker."""

import _k32
from kube32._events import _matches, on, publish

_QUEUED = 16
_reported = set()


def _report(text: str) -> None:
    if text not in _reported:
        _reported.add(text)
        print("[umqtt]", text)


def _event_topic(topic: str | bytes, retain: bool = False, qos: int = 0) -> str:
    if retain or qos:
        _report("a pod's messages have QoS 0, and are not retained")
    return "mqtt." + (topic if isinstance(topic, str) else str(topic, "utf-8"))


class MQTTException(Exception):
    """Never raised: the control plane reports the broker's refusals as Events."""


class MQTTClient:
    """A new client replaces the one with the same ID, as at a broker."""

    def __init__(self, client_id: str, server: str = "", *arguments: object, **keywords: object) -> None:
        self.client_id, self.server, self.cb = client_id, server, None
        self._filters, self._queue = set(), []

    def connect(self, clean_session: bool = True, timeout: float | None = None) -> int:
        """Returns 0: no session was kept."""
        _report("using the cluster's broker, not the program's server and credentials")
        _clients[self.client_id] = self
        return 0

    reconnect = connect

    def disconnect(self) -> None:
        """Stops receiving."""
        if _clients.get(self.client_id) is self:
            del _clients[self.client_id]

    def ping(self) -> None:
        """Does nothing."""

    def set_last_will(self, topic: str, msg: bytes, retain: bool = False, qos: int = 0) -> None:
        """Only logs that there is none."""
        _report("a pod has no last will")

    def set_callback(self, f: object) -> None:
        """The function gets the topic and the message, as bytes."""
        self.cb = f

    def publish(self, topic: str | bytes, msg: str | bytes, retain: bool = False, qos: int = 0) -> None:
        """Waits for up to 5 s at the pod's rate limit or without a broker, and then raises OSError."""
        name, data = _event_topic(topic, retain, qos), bytes(memoryview(msg))
        for _ in range(50):
            if publish(name, data):
                return
            _k32.sleep(100, False)
        if len(data) > 1024:  # a board reports this like its rate limit
            raise OSError(
                110, f"{len(data)} bytes were not sent: a board's limit is 1024, or 4096 with PSRAM"
            )
        raise OSError(110, "not sent: see kube32-cli mqtt status, or run kube32-cli mqtt connect")

    def subscribe(self, topic: str | bytes, qos: int = 0) -> None:
        """The filter may have + and #."""
        self._filters.add(_event_topic(topic, False, qos))

    def unsubscribe(self, topic: str | bytes) -> None:
        """Removes a filter."""
        self._filters.discard(_event_topic(topic))

    def check_msg(self) -> None:
        """Passes the oldest message, if there is one, to the callback."""
        if self._queue:
            self.cb(*self._queue.pop(0))

    def wait_msg(self) -> None:
        """The same, after waiting for a message."""
        while not self._queue:
            if _k32.sleep(-1, True):  # the VM suspends at this branch
                pass
        self.check_msg()


_clients = {}


@on("mqtt.#")
def _receive(topic: str, payload: bytes) -> None:
    for client in _clients.values():
        if any(_matches(pattern, topic) for pattern in client._filters):
            if len(client._queue) == _QUEUED:
                _report("messages were dropped: call check_msg more often")
                client._queue.pop(0)
            client._queue.append((topic[5:].encode(), payload))
