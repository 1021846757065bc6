"""A control plane serves twenty Devices, also to MQTT, inside a devkit's counted 32-bit heap.

It must write no reading to flash.

KUBE32_SOAK_SECONDS is how long it runs; by default, two rounds.
"""

import asyncio
import json
import os
import time
from contextlib import closing
from itertools import count

import pytest

from kube32.conformance.broker import USERNAME, Broker, find_mosquitto
from kube32.contract import LIMITS
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.devkit import devkit_program

SECONDS = float(os.environ.get("KUBE32_SOAK_SECONDS", "0"))
ROUND_S = 5
WORKERS = ["w0", "w1", "w2", "w3"]
ON_EACH_WORKER = {
    "air": {"driver": "bme688", "intervalMs": 1000},
    "scale": {"driver": "miniscale"},
    "door": {"driver": "rfid"},
    "lamp": {"driver": "switch", "pins": {"pin": 4}, "config": {"restore": True}},
}
SPECS = {
    **{
        f"{kind}-{node}": spec | {"nodeName": node}
        for node in WORKERS
        for kind, spec in ON_EACH_WORKER.items()
    },
    **{f"bell-{node}": {"driver": "button", "pins": {"pin": 0}, "nodeName": node} for node in WORKERS[:2]},
    "die": {"driver": "chip-temp", "nodeName": "control"},
    "fan": {"driver": "switch", "pins": {"pin": 4}, "nodeName": "control"},
}
FLAPPING = "air-w0"
# Every weight starts with these digits, so that a stored one can be found.
GRAMS = 4321
# Idle connections come and go, and the watch history fills with statuses.
TOLERANCE_BYTES = 48 * 1024
# One flush of the delayed statuses: five Nodes and twenty Devices.
FLUSH_BYTES = 48 * 1024


@pytest.fixture
def broker(tmp_path):
    if find_mosquitto() is None:
        pytest.skip("mosquitto is not installed; run make deps")
    with asyncio.Runner() as runner:
        broker = Broker(tmp_path)
        runner.run(broker.start())
        yield broker
        runner.run(broker.stop())


class Home:
    def __init__(self, devkit, broker):
        self.broker = broker
        self.devkit = devkit
        self.connection = devkit.connection()
        self.numbers = count()

    def close(self):
        self.connection.close()

    def ask(self, method, path, body=None):
        headers = {"Authorization": f"Bearer {self.devkit.access[2]}", "Content-Type": "application/json"}
        self.connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = self.connection.getresponse()
        data = response.read()
        assert response.status < 300, (method, path, data, self.devkit.facts("HEAP"))
        return data.decode()

    def until(self, what, check):
        self.devkit.until(what, lambda: check() or time.sleep(0.2))

    def has_unhealthy(self, *names):
        expected = {name: "Unhealthy" if name in names else "Healthy" for name in SPECS}
        listed = json.loads(self.ask("GET", DEVICES))["items"]
        return {device["metadata"]["name"]: device["status"].get("health") for device in listed} == expected

    def scrape(self):
        """The values by Device and reading, or "up"."""
        found = {}
        for line in self.ask("GET", "/metrics/devices").splitlines():
            if not line.startswith("#"):
                words = line.split('"')
                found[words[3], words[9] if len(words) > 9 else "up"] = float(line.split()[-1])
        return found

    def set_part(self, node, part, **values):
        self.ask("PUT", f"/api/v1/nodes/{node}/proxy/hardware/parts/{part}", values)

    async def through_mqtt(self, is_on):
        """Sets the fan. Returns whether the broker has its new state, and every Device as available."""
        async with self.broker.client() as client:
            await client.publish("kube32/control/default/fan/set", "on" if is_on else "off")
            fan = json.loads(client.latest.get("kube32/control/default/fan/state", "{}"))
            available = [client.latest.get(f"kube32/control/default/{name}/availability") for name in SPECS]
            return fan.get("readings") == {"on": is_on} and set(available) == {"online"}

    def round(self):
        """Changes readings, operates every switch, scrapes, and lets one sensor fail and recover."""
        number = next(self.numbers)
        weight, is_on = GRAMS + (number % 3 + 1) / 4, number % 2 == 0
        expected = {(name, "up"): 1 for name in SPECS}
        self.until("the broker has the Devices", lambda: asyncio.run(self.through_mqtt(is_on)))
        for node in WORKERS:
            self.set_part(node, "miniscale", weight_g=weight)
            expected[f"scale-{node}", "weight_g"] = weight
        for name in (name for name, spec in SPECS.items() if spec["driver"] == "switch"):
            self.ask("POST", f"{CORE}/services/{name}/proxy/", {"action": "set", "on": is_on})
            expected[name, "on"] = is_on
        self.until("Prometheus gets the readings", lambda: self.scrape().items() >= expected.items())
        self.set_part("w0", "bme688", state="absent")
        self.until("the sensor is Unhealthy", lambda: self.has_unhealthy(FLAPPING))
        self.set_part("w0", "bme688", state="ok")
        self.until("the sensor is Healthy", self.has_unhealthy)

    def flash_bytes(self):
        return self.devkit.store_facts()["programmedBytes"]

    def settled_flash_bytes(self):
        """After the controllers' delayed writes."""
        before = self.flash_bytes()
        time.sleep(1.5 * LIMITS.journal_controller_flush_ms / 1000)
        return self.flash_bytes() == before and before


@pytest.mark.tier("nightly")
def test_twenty_devices_keep_the_heap_level_and_write_no_reading_to_flash(blank, broker):
    assert len(SPECS) == 20
    booted = time.monotonic()
    board = blank.boot("--hardware", "devkit", program=devkit_program())
    for name in WORKERS:
        hardware = ("--hardware", "devkit", "--sim-i2c", "bme688,miniscale,rfid")
        blank.board(name, "--profile", "board-psram", *hardware, keeps=True)
    blank.cli(
        "mqtt",
        "connect",
        broker.url,
        "--cluster=control",
        "-u",
        USERNAME,
        "--password-stdin",
        stdin=broker.password,
    )
    with closing(Home(blank, broker)) as home:
        for name, spec in SPECS.items():
            home.ask("POST", DEVICES, {"metadata": {"name": name}, "spec": spec})
        home.until("all Devices are Healthy", home.has_unhealthy)
        home.round()
        written = blank.until("the journal is idle", home.settled_flash_bytes)
        before, began, rounds = blank.facts("HEAP")["usedBytes"], time.monotonic(), 0
        print(f"\nwith twenty Devices: {blank.facts('HEAP')} {blank.store_facts()}", flush=True)
        while rounds < 2 or time.monotonic() < began + SECONDS:
            home.round()
            rounds += 1
            time.sleep(max(0, began + min(rounds * ROUND_S, SECONDS) - time.monotonic()))
        written = home.flash_bytes() - written
        print(
            f"{rounds} rounds wrote {written} bytes to flash; heap before: {before}, now: {blank.facts('HEAP')}"
        )
        interval_s = LIMITS.journal_heartbeat_flush_ms / 1000
        assert written <= int((time.monotonic() - booted) / interval_s) * FLUSH_BYTES
        blank.until("the heap is level", lambda: blank.facts("HEAP")["usedBytes"] < before + TOLERANCE_BYTES)
        pods = json.loads(home.ask("GET", f"{CORE}/pods"))["items"]
        assert [pod["status"]["containerStatuses"][0]["restartCount"] for pod in pods] == [0] * len(SPECS)
    assert board.stop() == 0, board.log
    files = [file for file in blank.folder.rglob("*") if file.is_file() and file.name != "log.txt"]
    assert blank.journal in files
    assert [file for file in files if f'":{GRAMS}.'.encode() in file.read_bytes().replace(b"\\", b"")] == []
