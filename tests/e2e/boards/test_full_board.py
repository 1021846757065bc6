"""What fits a Cardputer, and what holds when it is full (docs/internals/memory.md). It runs in the counted heap.

`make full-board` runs the long version.
"""

import os
import random
import signal
import time
from collections import Counter
from contextlib import ExitStack, closing

import pytest

from kube32 import __version__
from kube32.contract import NAMES, limits_for
from kube32.formats.footprint import pool_overhead, reserved_bytes
from kube32.sim.boards import room
from tests.conftest import BIN, SimCluster
from tests.e2e.support.cardputer import cardputer, facts, provision
from tests.e2e.support.desk import CORE, DEVICES, Desk
from tests.e2e.support.flash_board import PODS, Board, followed_log
from tests.e2e.support.large_modules import large
from tests.e2e.support.pausing import pausing

DEPLOYS = int(os.environ.get("KUBE32_FULL_DEPLOYS", "8"))
SEED = int(os.environ.get("KUBE32_FULL_SEED", "1"))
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

    def create(self, name, module, memory):
        self.world.push(name, module.wasm)
        container = {"name": "main", "image": name, "resources": {"limits": {"memory": str(memory)}}}
        tolerations = [{"key": "node.kubernetes.io/memory-pressure", "operator": "Exists"}]
        spec = {"nodeName": self.name, "containers": [container], "tolerations": tolerations}
        self.world.json("POST", PODS, {"metadata": {"name": name}, "spec": spec})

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


@pytest.fixture
def board(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_TRIAL_MS", "500 600000")
    cardputer()
    with closing(SimCluster(tmp_path)) as cluster:
        cluster.control_plane()
        found = FullBoard(cluster)
        provision(cluster, found.name)
        found.boot()
        found.cordon(True)
        yield found
        assert found.process.stop() == 0, found.process.log


def has_spare_heap(board):
    """Once the requests in progress have ended."""
    board.cluster.until("24 KiB of the heap are free", lambda: board.heap()["freeBytes"] >= SPARE_BYTES)


def has_never_been_short(board):
    """Since its boot."""
    heap = board.heap()
    assert heap["leastFreeBytes"] >= LEAST_BYTES
    assert heap["largestUncheckedBytes"] <= LARGEST_TASK_FRAME_BYTES


def test_seven_devices_run_beside_an_app_of_64_kib_and_the_board_still_takes_commands_and_an_update(
    board, tmp_path, monkeypatch
):
    board.deploy("app", large(20_000), "64Ki")
    for driver in WIRING:
        board.add_device(driver)
    has_spare_heap(board)
    assert not board.fits(8)
    version = f"v9{__version__[1:]}".encode()
    (tmp_path / "image").write_bytes(cardputer().read_bytes().replace(f"v{__version__}".encode(), version))
    with ExitStack() as logs:
        streams = board.following(logs)
        board.toggle_relay()
        board.leave_and_return("app")
        has_never_been_short(board)
        said = board.cluster.run(
            str(BIN / "kube32-build"), "update", board.name, "--image", str(tmp_path / "image")
        )
        assert all(stream.read().endswith(b"is receiving an OTA update\n") for stream in streams)
    assert "is verified" in said
    board.check()
    monkeypatch.setenv("KUBE32_CPU_SLOWDOWN", "20")  # as on a chip, requests and frames queue after a boot
    for number in range(DEPLOYS // 4):
        board.remove("app")
        board.deploy("app", large(20_000, number + 1), "64Ki")
        board.restart(signal.SIGKILL)
        board.toggle_relay()
        has_never_been_short(board)
    has_spare_heap(board)


@pytest.mark.nightly
def test_a_full_board_keeps_its_reserve_while_the_control_plane_pauses(board, monkeypatch):
    board.deploy("app", large(20_000), "64Ki")
    for driver in WIRING:
        board.add_device(driver, **({} if WIRING[driver] else {"intervalMs": 1000}))
    board.toggle_relay()
    control = board.cluster.processes["control"].popen
    monkeypatch.setenv("KUBE32_CPU_SLOWDOWN", "20")
    for number in range(max(1, DEPLOYS // 8)):
        board.process.stop(signal.SIGKILL)
        board.counts["app"] = 0
        with pausing(control, SEED + number):
            board.boot()
            time.sleep(15)
        control.send_signal(signal.SIGSTOP)  # until every request has timed out
        time.sleep(LIMITS.node_response_ms / 1000 + 1)
        control.send_signal(signal.SIGCONT)
        board.check()
        print(board.heap())
        has_never_been_short(board)
    has_spare_heap(board)


def test_the_services_of_other_boards_leave_a_full_board_its_reserve(board):
    """Each Service gives a pod eight environment variables, and each Device of the cluster has a Service."""
    for number in range(32):
        service = {
            "metadata": {"name": f"other-device-{number}"},
            "spec": {"ports": [{"name": "http", "port": 80}]},
        }
        board.world.json("POST", f"{CORE}/services", service)
    for driver in WIRING:
        board.add_device(driver)
    board.deploy("app", large(20_000), "64Ki")
    board.leave_and_return("app")
    has_never_been_short(board)
    board.restart(signal.SIGKILL)
    has_never_been_short(board)
    has_spare_heap(board)


def test_large_pod_objects_are_charged_to_the_budget(board):
    for name in "abc":
        board.deploy(name, large(500), "8Ki")
    before = board.capacity()["freeBytes"]
    for name in "abc":
        patch = {"metadata": {"annotations": {"notes": "x" * 10_000}}}
        board.world.json("PATCH", f"{PODS}/{name}", patch)
    board.cluster.until("they are charged", lambda: board.capacity()["freeBytes"] < before)
    for name in "abc":
        board.ask(name)
        board.world.json("PATCH", f"{PODS}/{name}", {"metadata": {"annotations": {"notes": None}}})
    board.cluster.until("the charge ends", lambda: board.capacity()["freeBytes"] == before)


def test_a_configuration_that_does_not_fit_names_the_cause_and_harms_no_other_pod(board):
    board.deploy("app", large(3_000), "64Ki")
    causes = {}
    for kib, cause in {12: "the node's largest free block has", 60: "the object does not fit"}.items():
        name = f"kib-{kib}"
        board.world.json(
            "POST", f"{CORE}/configmaps", {"metadata": {"name": name}, "data": {"a": "x" * (kib << 10)}}
        )
        mount = {"volumeMounts": [{"name": "v", "mountPath": "/v"}]}
        causes[name] = f'configmap "{name}": {cause}', mount, [{"name": "v", "configMap": {"name": name}}]
    doubling = [{"name": f"V{n}", "value": f"$(V{n - 1})$(V{n - 1})"} for n in range(1, 30)]
    causes["doubling"] = "the node's largest free block has", {"env": doubling}, []
    for name, (cause, fields, volumes) in causes.items():
        container = {"name": "main", "image": "app", "resources": {"limits": {"memory": "8Ki"}}, **fields}
        spec = {"nodeName": board.name, "containers": [container], "volumes": volumes}
        board.world.json("POST", PODS, {"metadata": {"name": name}, "spec": spec})
        assert cause in board.cluster.until(
            "it names a cause", lambda name=name: board.waiting(name).get("message")
        )
        board.delete(name)
    board.ask("app")


def test_a_board_reports_its_status_although_its_node_does_not_fit_in_the_heap(board):
    cluster = board.cluster
    other = '{"status":{"conditions":[{"type":"Watered","status":"True"}]}}'
    cluster.kubectl("patch", "node", board.name, "--subresource=status", "-p", other)
    cluster.kubectl("annotate", "node", board.name, f"notes={'x' * 55_000}")
    board.deploy("app", large(3_000), "8Ki")
    status = cluster.until(
        "the module is listed",
        lambda: (found := cluster.get("node", board.name)["status"]).get("images") and found,
    )
    assert {"Watered", "Ready"} <= {condition["type"] for condition in status["conditions"]}

    board.process.stop(signal.SIGKILL)
    cluster.kubectl("annotate", "node", board.name, f"{NAMES.ann_firmware_sha256}-")
    board.boot()
    assert NAMES.ann_firmware_sha256 in cluster.get("node", board.name)["metadata"]["annotations"]


@pytest.mark.parametrize("is_cordoned_by_user", [False, True])
def test_a_board_that_cannot_read_its_node_clears_only_its_own_cordon(board, is_cordoned_by_user):
    cluster = board.cluster
    cluster.kubectl("annotate", "node", board.name, f"notes={'x' * 55_000}")
    if is_cordoned_by_user:
        cluster.kubectl("cordon", board.name)
    for stop in (signal.SIGTERM, signal.SIGKILL):
        board.process.stop(stop)
        if stop == signal.SIGTERM:
            left = cluster.get("node", board.name)
            assert left["spec"]["unschedulable"] and NAMES.ann_left in left["metadata"]["annotations"]
        board.boot()
        node = cluster.get("node", board.name)
        assert node["spec"].get("unschedulable", False) == is_cordoned_by_user
        assert not {NAMES.ann_left, NAMES.ann_left_cordoned} & node["metadata"]["annotations"].keys()


def test_an_app_of_128_kib_fits_where_devices_have_run(board):
    for driver in WIRING:
        board.add_device(driver)
    for driver in WIRING:
        board.remove_device(driver)
    for number in range(max(1, DEPLOYS // 8)):
        if board.apps:
            board.remove("app")
        board.deploy("app", large(20_000, number, pages=2), "128Ki")
        assert board.capacity()["pods"]["default/app"] > 128 << 10
        has_spare_heap(board)
        board.leave_and_return("app")
        board.restart(signal.SIGKILL)
        board.restart(signal.SIGTERM)


def test_a_pod_that_never_ran_does_not_take_the_place_of_one_that_did(board):
    board.add_device("switch")
    board.toggle_relay()
    board.deploy("large", large(50_000), "64Ki")  # its module takes longer to load
    board.deploy("rest", large(3_000), board.capacity()["freeBytes"] - pool_overhead(LIMITS))
    assert board.capacity()["freeBytes"] == 0
    board.create_waiting("a-new-one", 8192)
    for number in (signal.SIGKILL, signal.SIGTERM):
        board.restart(number)
        assert board.world.pod("a-new-one")["status"]["phase"] == "Pending"


def test_random_work_on_a_full_board(board):
    """The budget alone decides what starts. All that starts can be saved, can leave, and returns after a restart."""
    chance, done = random.Random(SEED), Counter()
    board.add_device("switch")

    def deploy():
        name = f"app{done['deploy']}"
        most = min(board.capacity()["freeBytes"] - pool_overhead(LIMITS), 65535)
        memory = chance.choice(
            [8192, 28 << 10, 65536, 131072, max(most, 8192), min(max(most, 8192) + 8, 65535)]
        )
        if board.fits(memory):
            if memory + pool_overhead(LIMITS) > board.capacity()["largestBytes"]:
                restart()  # the records of pods that started on a fuller board are in the way
                done["restart for a gap"] += 1
            code_bytes = chance.choice([500, 3_000, 47_000])
            board.deploy(name, large(code_bytes, done["deploy"], pages=max(1, memory >> 16)), memory)
        else:
            board.create_waiting(name, memory)
            restart()
            board.delete(name)

    def delete():
        board.remove(chance.choice(sorted(board.apps)))

    def rewire():
        driver = chance.choice(list(WIRING)[1:])
        if driver in board.devices:
            board.remove_device(driver)
        elif board.fits(3072) and len(board.apps) + len(board.devices) < LIMITS.node_pods:
            board.add_device(driver)

    def migrate():
        board.leave_and_return(chance.choice(sorted(board.apps)))

    def restart():
        board.restart(chance.choice([signal.SIGKILL, signal.SIGTERM]))

    def command():
        with ExitStack() as logs:
            board.following(logs)
            board.toggle_relay()

    while done["deploy"] < DEPLOYS:
        steps = {rewire: 3, restart: 0.5, command: 1} | ({delete: 3, migrate: 2} if board.apps else {})
        if len(board.apps) + len(board.devices) < LIMITS.node_pods:
            steps[deploy] = 5
        (step,) = chance.choices(list(steps), list(steps.values()))
        step()
        done[step.__name__] += 1
    board.check()
    for name in sorted(board.apps):
        board.leave_and_return(name)
        board.remove(name)
    for driver in sorted(board.devices):
        board.remove_device(driver)
    assert board.capacity()["freeBytes"] == room("cardputer").memory_bytes
    print(dict(done))
