"""A temporary `number` on the board, whose values pile up behind a suspended control plane."""

import http.client
import json
from contextlib import closing, suppress

from tests.e2e.chaos.outputs.broker import BASE
from tests.e2e.chaos.outputs.house import BOARD, INGRESS_PORT, UNREACHABLE
from tests.e2e.support.desk import CORE, DEVICES
from tests.support.waiting import poll

NAME = "dial"


class Setpoint:
    def __init__(self, house):
        self.house = house
        spec = {"driver": "number", "nodeName": BOARD, "config": {"max": 100}}
        house.must("POST", DEVICES, {"metadata": {"name": NAME}, "spec": spec})
        self._payloads = house.broker.history[f"{BASE}/{NAME}/state"] = []
        self.set(100)
        self.shown_until(100)

    def set(self, value):
        """Through the board's own Ingress."""

        def is_taken():
            address = self.house.network.addresses[BOARD]
            with (
                closing(http.client.HTTPConnection(address, INGRESS_PORT, timeout=10)) as connection,
                suppress(*UNREACHABLE),
            ):
                connection.request("POST", f"/{NAME}", json.dumps({"action": "set", "value": value}))
                return connection.getresponse().status == 200
            return False

        poll(f"{NAME} takes {value}", is_taken)

    def shown_until(self, value):
        """Waits until MQTT has shown this value, and returns all that it has shown."""

        def shown():
            return {json.loads(text).get("readings", {}).get("value") for text in self._payloads if text}

        poll(f"MQTT shows {value} for {NAME}", lambda: value in shown())
        return shown()

    def remove(self):
        self.set(0)  # the next Device of this name starts with it
        self.house.must("DELETE", f"{DEVICES}/{NAME}")
        poll("its pod is gone", lambda: self.house.api("GET", f"{CORE}/pods/{NAME}-driver")[0] == 404)
