"""A project with every kind of stored value goes through all ordinary operations, in a generated order.

After each operation, every value has arrived, or the operation was refused. No output turns on unasked.
"""

import json
import os
import random
import signal
import time

import pytest

from kube32.model.objects import is_deleting, is_true, node_of, uid_of
from tests.conftest import own_port
from tests.e2e.python.cluster import ask, pod_of, write
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.projects import DEPLOYMENTS, House

pytestmark = pytest.mark.both_control_planes
SEEDS = range(*map(int, os.environ.get("KUBE32_VALUE_SEEDS", "0:1").split(":")))
NODES = ("control", "card")
OUTPUT_PINS = {"lamp": 5, "relay": 6}
KEEPERS = ("setpoint", "holiday", "meter", "relay")
PROJECT = {
    "devices.yaml": """
        storage: true
        devices:
          holiday: {driver: flag}
          meter: {driver: pulse-meter, pins: {pin: 4}}
          lamp: {driver: switch, pins: {pin: 5}, config: {restore: true}}
          relay: {driver: relay.py, pins: {coil: 6}, intervalMs: 200, config: {restore: true}}
    """,
    "rules.yaml": "numbers: {setpoint: {max: 1000, initial: 21}}",
    "relay.py": """
        from kube32 import driver, state
        from machine import Pin

        coil = Pin(driver.pin("coil"), Pin.OUT)

        @driver.readings(cycles="")
        def read():
            return {"cycles": state.load(0)}

        @driver.action("store", cycles=int)
        def store(cycles):
            state.save(cycles)

        @driver.output
        def switch(on):
            coil.value(on)
    """,
    "main.py": """
        from kube32 import route, state

        saved, memory = state.load(0), 0
        open("log.txt", "a").close()

        @route("/")
        def index(request):
            with open("log.txt") as log:
                return {"state": saved, "memory": memory, "file": log.read()}

        @route("/add/<times>")
        def add(request, times):
            global saved, memory
            memory += 1
            with open("log.txt", "a") as log:
                log.write(str(memory))
            for _ in range(int(times)):
                saved += 1
                is_durable = state.save(saved)
            return [is_durable]

        @route("/durable")
        def durable(request):
            return [state.save(saved)]
    """,
}
INITIAL = {"setpoint": 21, "holiday": False, "meter": 0, "relay": 0, "state": 0, "memory": 0, "file": ""}


def other(node):
    return NODES[1 - NODES.index(node)]


class Site(House):
    """The control plane, a worker of the other implementation, and what the project must have stored.

    `node` is that of the program. Each public method below `check` is one operation.
    """

    def __init__(self, cluster, chance):
        super().__init__(cluster)
        self.chance, self.port, self.node = chance, own_port(), chance.choice(NODES)
        self.is_firmware = cluster.control_plane_kind == "firmware"
        self.folder = write(cluster.folder / "shed", PROJECT)
        self.expected, self.lit = dict(INITIAL), set()
        self._start("control")
        self._start("card")
        self._deploy(self.node)

    def _start(self, node):
        cluster = self.cluster
        if node == "control":
            options = ("--listen", f"127.0.0.1:{self.port}", *["--enable-flash"] * self.is_firmware)
            cluster.start(node, "--hardware", "devkit", *options, keeps=True)
        elif self.is_firmware:
            options = ("--worker", "--kubeconfig", str(cluster.kubeconfig.with_name("worker.kubeconfig")))
            cluster.start(node, "--hardware", "devkit", *options, keeps=True)
        else:
            cluster.board(node, "--hardware", "devkit", "--profile", "board-psram", keeps=True)

    def _node_of(self, device):
        return node_of(self.items(DEVICES)[device])

    def _deploy(self, node):
        self.lit = {name for name in self.lit if self._node_of(name) == node}
        if node != self.node:
            self.expected["memory"] = 0
        self.cluster.cli("deploy", self.folder, "--node", node)
        self.node = node

    def _settle(self):
        """Waits until each driver runs on its Device's node, and the program has one pod."""

        def is_settled():
            pods = self.items(f"{CORE}/pods")
            for name, device in self.items(DEVICES).items():
                pod = pods.get(f"{name}-driver")
                if not pod or pod["metadata"]["ownerReferences"][0]["uid"] != uid_of(device):
                    return False
                if node_of(pod) != node_of(device):
                    return False
            programs = [name for name in pods if name.startswith("shed-")]
            return len(programs) == 1 and all(
                is_true(p, "Ready") and not is_deleting(p) for p in pods.values()
            )

        self.cluster.until("the project has settled", is_settled)

    def _is_replaced(self, pod):
        self.cluster.until(
            "the program has a new pod", lambda: uid_of(pod_of(self.cluster, "shed")) != uid_of(pod)
        )
        self.expected["memory"] = 0

    def _wait_until_gone(self, *pods):
        self.cluster.until("the pods are gone", lambda: self.items(f"{CORE}/pods").keys().isdisjoint(pods))

    def _add(self, times):
        """Returns whether the last save is durable."""
        self.expected["state"] += times
        self.expected["memory"] += 1
        self.expected["file"] += str(self.expected["memory"])
        return ask(self.cluster, "shed", f"add/{times}")[0]

    def _patch(self, kind, name, spec):
        self.cluster.kubectl("patch", kind, name, "--type=merge", "-p", json.dumps({"spec": spec}))

    def _manifests(self, *objects):
        for obj in objects:
            obj["metadata"] = {key: obj["metadata"].get(key, {}) for key in ("name", "labels", "annotations")}
            del obj["status"]
        return json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})

    def change(self):
        """Gives each value a new content, and turns the outputs on."""
        numbers = {name: self.chance.randrange(1, 1000) for name in ("setpoint", "meter", "relay")}
        self.expected |= numbers | {"holiday": not self.expected["holiday"]}
        self.act("setpoint", action="set", value=numbers["setpoint"])
        self.act("holiday", action="set", on=self.expected["holiday"])
        self.act("meter", action="reset", total=numbers["meter"])
        self.act("relay", action="store", cycles=numbers["relay"])
        for name in OUTPUT_PINS:
            self.act(name, action="set", on=True)
        self.lit = set(OUTPUT_PINS)
        self._add(1)

    def check(self, history):
        self._settle()
        keys = {"setpoint": "value", "holiday": "on", "meter": "energy_kwh", "relay": "cycles"}
        found = {name: self.readings(name)[key] for name, key in keys.items()} | ask(self.cluster, "shed")
        assert found == self.expected, history
        assert {name for name in OUTPUT_PINS if self.readings(name)["on"]} == self.lit, history
        for name, pin in OUTPUT_PINS.items():
            for node in NODES:
                self.turns(node, pin, name in self.lit and node == self._node_of(name))

    def move_by_deploy(self):
        self._deploy(other(self.node))

    def move_devices_by_kubectl(self):
        """They go there and back, so each meets what it has left on its first node."""
        for _ in range(2):
            for name in (*KEEPERS, "lamp"):
                self._patch("device", name, {"nodeName": other(self._node_of(name))})
            self.lit = set()
            self.check("after a move by kubectl")
            self.change()

    def move_program_by_kubectl(self):
        """The new pod is refused, because kubectl cannot copy the files. `deploy` then moves it, or takes it back."""
        self._patch("deployment", "shed", {"template": {"spec": {"nodeName": other(self.node)}}})
        self.wait(
            f"{DEPLOYMENTS}/shed", lambda found: f"are on node {self.node}" in json.dumps(found["status"])
        )
        pods = self.items(f"{CORE}/pods?labelSelector=app%3Dshed").values()
        assert {node_of(pod) for pod in pods} <= {self.node}
        self._deploy(self.chance.choice(NODES))
        self.expected["memory"] = 0

    def replace_by_kubectl(self):
        pod = pod_of(self.cluster, "shed")
        objects = self.cluster.get("devices,deployments")["items"]
        self.cluster.kubectl("replace", "--force", "-f", "-", stdin=self._manifests(*objects))
        self._is_replaced(pod)
        self.lit = set()

    def delete_and_create_elsewhere(self):
        devices = self.cluster.get("devices", *KEEPERS)["items"]
        self.cluster.kubectl("delete", "devices", *KEEPERS)
        self._wait_until_gone(*(f"{name}-driver" for name in KEEPERS))
        for device in devices:
            device["spec"]["nodeName"] = other(node_of(device))
        self.cluster.kubectl("create", "-f", "-", stdin=self._manifests(*devices))
        self.lit.discard("relay")

    def delete_and_deploy(self):
        pods = [
            pod_of(self.cluster, "shed")["metadata"]["name"],
            *(f"{name}-driver" for name in self.items(DEVICES)),
        ]
        self.cluster.kubectl("delete", "devices,deployments", "--all")
        self._wait_until_gone(*pods)
        self.lit, self.expected["memory"] = set(), 0
        self._deploy(self.chance.choice(NODES))

    def restart_at_the_write_limit(self):
        pod = pod_of(self.cluster, "shed")
        assert not self._add(150)
        marks = {"metadata": {"annotations": {"restarted": str(time.time())}}}
        self._patch("deployment", "shed", {"template": marks})
        self._is_replaced(pod)

    def stop_worker(self):
        self.cluster.processes["card"].stop()
        self._start("card")

    def stop_control_plane(self):
        self.cluster.processes["control"].stop()
        self._start("control")

    def back_up_and_restore(self):
        """The control plane is replaced by an empty one. Its outputs start off."""
        cluster, file = self.cluster, str(self.cluster.folder / "shed.backup")
        cluster.until("the program's state is durable", lambda: ask(cluster, "shed", "durable")[0])
        self.lit = {name for name in self.lit if self._node_of(name) != "control"}
        cluster.cli("backup", "create", file)
        cluster.processes["control"].stop()
        folder = cluster.folder / "control"
        folder.rename(cluster.folder / "dead")
        board = ("--control-plane", "devkit") * self.is_firmware
        cluster.cli("backup", "restore", file, "--data-dir", str(folder), *board)
        self._start("control")
        if self.node == "control":
            self.expected["memory"] = 0

    def remove_and_deploy(self):
        """Only this request names the loss. It keeps the files."""
        assert "would be deleted with its value" in self.refusal("remove", self.folder)
        self.cluster.cli("remove", self.folder, "--yes")
        self.lit, self.expected = set(), INITIAL | {"file": self.expected["file"]}
        self._deploy(self.chance.choice(NODES))


OPERATIONS = (
    Site.move_by_deploy,
    Site.move_devices_by_kubectl,
    Site.move_program_by_kubectl,
    Site.replace_by_kubectl,
    Site.delete_and_create_elsewhere,
    Site.delete_and_deploy,
    Site.restart_at_the_write_limit,
    Site.stop_worker,
    Site.stop_control_plane,
    Site.back_up_and_restore,
    Site.remove_and_deploy,
)


@pytest.mark.parametrize("seed", SEEDS)
def test_each_value_arrives_or_the_operation_is_refused(own_cluster, seed):
    chance = random.Random(seed)
    site, history = Site(own_cluster, chance), []
    site.check(history)
    for operation in chance.sample(OPERATIONS, len(OPERATIONS)):
        history.append(f"{operation.__name__} on {site.node}")
        print(history[-1])
        site.change()
        operation(site)
        site.check(history)


def test_a_stopped_worker_keeps_the_memory_of_a_pod_that_its_files_tie_to_it(own_cluster, tmp_path):
    """The program has no Devices, so the scheduler has chosen its node."""
    own_cluster.control_plane("control")
    card = own_cluster.board("card", "--hardware", "devkit", "--profile", "board-psram", keeps=True)
    own_cluster.kubectl("cordon", "control")
    files = {"main.py": PROJECT["main.py"], "devices.yaml": "storage: true"}
    own_cluster.cli("deploy", write(tmp_path / "shed", files))
    own_cluster.kubectl("uncordon", "control")
    assert "nodeName" not in own_cluster.get("deployment", "shed")["spec"]["template"]["spec"]
    ask(own_cluster, "shed", "add/1")
    card.stop()
    own_cluster.board("card", "--hardware", "devkit", "--profile", "board-psram", keeps=True)
    assert ask(own_cluster, "shed") == {"state": 1, "memory": 1, "file": "1"}


@pytest.mark.simulator_only
def test_a_value_on_a_node_that_is_down_is_given_up_only_on_request(own_cluster):
    own_cluster.control_plane("control", "--hardware", "devkit")
    house, cli = House(own_cluster), own_cluster.cli
    card = house.add_board("card")
    folders = {name: house.write(name, {name: {"driver": "number"}}) for name in ("removed", "deleted")}
    for name, folder in folders.items():
        cli("deploy", folder, "--node", "card")
        house.act(name, action="set", value=7)
    house.wait("/api/v1/nodes/card", lambda node: len(node["status"]["volumesInUse"]) == 2)
    card.stop(signal.SIGKILL)
    lost = {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}
    own_cluster.kubectl(
        "patch", "node", "card", "--subresource=status", "--type=merge", "-p", json.dumps(lost)
    )

    assert "device/removed stays on node card" in cli("remove", folders["removed"], "--yes", code=None)
    own_cluster.kubectl("delete", "device", "deleted")
    own_cluster.kubectl("delete", "pods", "--all", "--force")
    cli("deploy", folders["removed"], "--node", "control")
    assert "add --lose-values" in house.refusal("deploy", folders["deleted"], "--node", "control")
    cli("deploy", folders["deleted"], "--node", "control", "--lose-values")
    assert [house.readings(name)["value"] for name in folders] == [0, 0]
