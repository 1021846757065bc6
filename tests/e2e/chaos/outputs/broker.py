"""A mosquitto on the router, and what a subscriber such as Home Assistant sees of it."""

import getpass
import json
import subprocess

import paho.mqtt.client as paho
import pytest

from kube32.conformance.broker import find_mosquitto
from tests.e2e.chaos.outputs.network import ROUTER
from tests.support.waiting import poll

CLUSTER = "home"
BASE = f"kube32/{CLUSTER}/default"
STATUS = f"kube32/{CLUSTER}/status"
URL = f"mqtt://{ROUTER}"


class Broker:
    """It keeps nothing over a restart. `latest` has the last payload of each topic."""

    def __init__(self, folder):
        if find_mosquitto() is None:
            pytest.skip("mosquitto is not installed; run make deps")
        self.latest = {}
        self.history = {}  # all payloads of the topics that are given a list here
        self._config, self._log = folder / "mosquitto.conf", folder / "mosquitto.txt"
        self._config.write_text(f"user {getpass.getuser()}\nallow_anonymous true\nlistener 1883 {ROUTER}\n")
        self._process = self._client = None

    def start(self):
        with self._log.open("wb") as log:
            command = ["setpriv", "--pdeathsig=KILL", find_mosquitto(), "-c", self._config]
            self._process = subprocess.Popen(command, stderr=log)
        poll("mosquitto runs", lambda: " running" in self._log.read_text())
        self._client = paho.Client(paho.CallbackAPIVersion.VERSION2)
        self._client.on_message = self._record
        self._client.connect(ROUTER, keepalive=0)
        self._client.subscribe("#")
        self._client.loop_start()

    def stop(self):
        if self._client is not None:
            self._client.disconnect()
            self._client.loop_stop()
        if self._process is not None:
            self._process.kill()
            self._process.wait()
        self._process = self._client = None
        self.latest.clear()

    def _record(self, _client, _data, message):
        self.latest[message.topic] = message.payload.decode()
        self.history.get(message.topic, []).append(message.payload.decode())

    def publish(self, topic, payload, retain=False):
        self._client.publish(topic, payload, retain=retain)

    def shown(self, name):
        """Whether a switch is shown as on. None while it is unavailable."""
        latest = self.latest.copy()
        state = latest.get(f"{BASE}/{name}/state")
        is_available = latest.get(STATUS) == latest.get(f"{BASE}/{name}/availability") == "online"
        return json.loads(state).get("readings", {}).get("on") if is_available and state else None
