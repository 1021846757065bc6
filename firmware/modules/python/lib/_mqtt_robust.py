"""The module `umqtt.robust` for a program's own broker. It connects again after an OSError."""

import time

from umqtt.simple import MQTTClient as _Client


class MQTTClient(_Client):
    DELAY, DEBUG = 2, False

    def __init__(self, *arguments: object, **keywords: object) -> None:
        super().__init__(*arguments, **keywords)
        self._topics = {}  # the QoS of each subscription
        self._missing = {}  # those that a reconnection has yet to restore

    def subscribe(self, topic: str | bytes, qos: int = 0) -> None:
        _Client.subscribe(self, topic, qos)
        topic = bytes(memoryview(topic))
        self._topics[topic] = qos
        self._missing.pop(topic, None)

    def unsubscribe(self, topic: str | bytes) -> None:
        topic = bytes(memoryview(topic))
        self._topics.pop(topic, None)
        self._missing.pop(topic, None)
        _Client.unsubscribe(self, topic)

    def delay(self, attempt: int) -> None:
        time.sleep(self.DELAY)

    def log(self, in_reconnect: bool, error: OSError) -> None:
        if self.DEBUG:
            print("[umqtt]", "cannot reconnect:" if in_reconnect else "connection lost:", repr(error))

    def reconnect(self) -> int:
        """Calls `connect` until it succeeds, and restores the subscriptions. A missing grant raises."""
        attempt = 0
        while True:
            self._missing = dict(self._topics)
            try:
                has_session = self.connect(False)
                # A failed attempt may have left a session that lacks some of them.
                while self._missing and (attempt or not has_session):
                    _Client.subscribe(self, *self._missing.popitem())
                return has_session
            except OSError as error:
                if error.errno == 1:  # EPERM
                    raise
                self.log(True, error)
            attempt += 1
            self.delay(attempt)

    def _repeated(self, attempts: int, method: object, *arguments: object) -> object:
        """A negative number of attempts is endless."""
        while attempts:
            try:
                return method(self, *arguments)
            except OSError as error:
                self.log(False, error)
            self.reconnect()
            attempts -= attempts > 0
        return None

    def publish(self, topic: str | bytes, msg: str | bytes, retain: bool = False, qos: int = 0) -> None:
        self._repeated(-1, _Client.publish, topic, msg, retain, qos)

    def wait_msg(self) -> int | None:
        return self._repeated(-1, _Client.wait_msg)

    def check_msg(self, attempts: int = 2) -> int | None:
        return self._repeated(attempts, _Client.check_msg)
