"""A Cardputer in the counted heap that a test fills with Devices and apps."""

import signal

from kube32.contract import limits_for
from kube32.model.footprint import pool_overhead, reserved_bytes
from tests.e2e.support.cardputer import facts
from tests.e2e.support.desk import CORE, DEVICES, Desk
from tests.e2e.support.flash_board import PODS, Board, followed_log
from tests.e2e.support.large_modules import large

LIMITS = limits_for("board")
SPARE_BYTES = 24 << 10
LEAST_BYTES = 8 << 10
LARGEST_TASK_FRAME_BYTES = 2560
RELAY_PIN = 3
WIRING = {
    "switch": {"pins": {"pin": RELAY_PIN}, "config": {"restore": "true"}},
    "light": {"pins": {"pin": 4}},
    "button": {"pins": {"pin": 0}},
    "chip-temp": {},
    "bme688": {},
    "sht4x": {},
    "bh1750": {},
}


class FullBoard(Board):
    """Knows which pods must be running, and each app's next count."""

    def __init__(self, cluster):
        super().__init__(cluster, "card", "cardputer-adv", "bme688,sht4x,bh1750")
        self.desk = Desk(cluster)
        self.devices = set()
        self.apps = {}
        self.counts = {}
        self.is_on = False

    def heap(self):
        return {name: int(value) for name, value in facts(self.cluster, self.name, "HEAP").items()}

    def capacity(self):
        return self.world.json("GET", f"/api/v1/nodes/{self.name}/proxy/capacity")

    def fits(self, memory_bytes):
        charge = reserved_bytes(memory_bytes, None) + pool_overhead(LIMITS)
        return charge <= self.capacity()["freeBytes"]

    def add_device(self, driver, **spec):
        self.desk.wait(
            self.desk.create(driver, driver=driver, **WIRING[driver], **spec), lambda report: report.get("ok")
        )
        self.devices.add(driver)

    def remove_device(self, driver):
        self.world.json("DELETE", f"{DEVICES}/{driver}")
        self.cluster.until(
            "its pod is gone", lambda: self.cluster.http("GET", f"{PODS}/{driver}-driver")[0] == 404
        )
        self.devices.remove(driver)

    def create(self, name, module, memory, **annotations):
        self.world.push(name, module.wasm)
        container = {"name": "main", "image": name, "resources": {"limits": {"memory": str(memory)}}}
        tolerations = [{"key": "node.kubernetes.io/memory-pressure", "operator": "Exists"}]
        spec = {"nodeName": self.name, "containers": [container], "tolerations": tolerations}
        self.world.json("POST", PODS, {"metadata": {"name": name, "annotations": annotations}, "spec": spec})

    def deploy(self, name, module, memory):
        self.create(name, module, memory)
        self.apps[name], self.counts[name] = module, 0
        self.ask(name)

    def ask(self, name):
        self.counts[name] += 1
        self.serves(name, self.apps[name], self.counts[name])

    def remove(self, name):
        self.delete(name)
        del self.apps[name]

    def create_waiting(self, name, memory):
        self.create(name, large(500, pages=max(1, memory >> 16)), memory)
        self.cluster.until("it waits", lambda: self.waiting(name).get("reason") == "OutOfmemory")

    def restart(self, number):
        """All that ran must return. A power cut loses the apps' counts, but not the relay's level."""
        self.process.stop(number)
        self.boot()
        if number == signal.SIGKILL:
            self.counts = dict.fromkeys(self.counts, 0)
        self.check()

    def check(self):
        for name in self.apps:
            self.ask(name)
        for driver in self.devices:
            self.desk.wait(f"{CORE}/services/{driver}/proxy/", lambda report: report.get("ok"))
        assert bool(self.desk.level(RELAY_PIN)) == self.is_on

    def toggle_relay(self):
        self.is_on = not self.is_on
        status, answer = self.desk.send(
            "POST", f"{CORE}/services/switch/proxy/", {"action": "set", "on": self.is_on}
        )
        assert status == 200, answer
        assert bool(self.desk.level(RELAY_PIN)) == self.is_on

    def leave_and_return(self, name):
        assert self.world.checkpoint(name)["status"]["phase"] == "Saved"
        self.cordon(False)
        self.world.moved(name, "control")
        self.cordon(True)
        self.cluster.until("its memory is free", lambda: f"default/{name}" not in self.capacity()["pods"])
        self.world.moved(name, self.name)
        self.ask(name)

    def cordon(self, value):
        """While the control plane's node is cordoned, a restart of the board migrates nothing."""
        self.world.json("PATCH", "/api/v1/nodes/control", {"spec": {"unschedulable": value}})

    def following(self, stack):
        """Follows as many logs as the node allows, and returns their responses. It refuses the next."""
        streams = [
            self.cluster.until("a follower is admitted", lambda: self._follows(stack))
            for _ in range(LIMITS.node_followed_logs)
        ]
        status, _, body = self.cluster.http("GET", f"{PODS}/switch-driver/log?follow=true")
        assert status == 503 and b"already streams 2 logs" in body, body
        return streams

    def _follows(self, stack):
        try:
            return stack.enter_context(followed_log(self.cluster, "switch-driver"))
        except AssertionError:  # the node has not noticed yet that an earlier one has left
            return None


def has_spare_heap(board):
    """Once the requests in progress have ended."""
    board.cluster.until("24 KiB of the heap are free", lambda: board.heap()["freeBytes"] >= SPARE_BYTES)


def has_never_been_short(board):
    """Since its boot."""
    heap = board.heap()
    assert heap["leastFreeBytes"] >= LEAST_BYTES
    assert heap["largestUncheckedBytes"] <= LARGEST_TASK_FRAME_BYTES
