"""A devkit control plane lends its pods 1 MiB, and takes back what they do not need. All of it runs in its heap."""

import json
import signal
from contextlib import ExitStack, closing

import pytest
import wasmtime

from kube32.contract import CONSTANTS, NAMES
from kube32.formats.quantity import parse
from kube32.model.objects import is_true
from tests.conftest import BIN
from tests.e2e.support.console import command
from tests.e2e.support.devkit import CONFIG_MAPS, Devkit, devkit_program
from tests.e2e.support.ota_images import image
from tests.e2e.support.tiny import SMALL
from tests.e2e.support.world import Watch

KIB = 1024
PODS = "/api/v1/namespaces/default/pods"
LEASES = "/apis/coordination.k8s.io/v1/leases"
FROM_NOW = "watch=1&sendInitialEvents=false&resourceVersionMatch=NotOlderThan"
NAMES_OF_PODS = [f"pod{number:02}" for number in range(CONSTANTS.cluster_own_pods)]
# With its overhead, each is charged 50 KiB.
POD_BYTES = str(50 * KIB - 5888)
HERE = {"nodeSelector": {"kubernetes.io/hostname": "control"}}


class Board(Devkit):
    def power_on(self):
        """Starts by its stored settings, as a chip does."""
        options = (
            "--console",
            str(self.folder / "tty"),
            "--listen",
            f"127.0.0.1:{self.port}",
            "--no-ingress",
        )
        self.start("control", *options, "--hardware", "devkit", program=devkit_program(), keeps=True)

    def power_cycle(self):
        self.processes["control"].stop(signal.SIGKILL)
        self.power_on()

    def add_worker(self, name):
        access = str(self.folder / "control" / "worker.kubeconfig")
        self.start(name, "--worker", "--kubeconfig", access, program=devkit_program())

    def node(self, name="control"):
        return self.world.json("GET", f"/api/v1/nodes/{name}")

    def allocatable(self):
        return int(parse(self.node()["status"]["allocatable"]["memory"]))

    def run_pods(self, names, memory, module="small", **fields):
        for name in names:
            self.world.pod_of(module, name, "", memory=memory, **{"spec": HERE, **fields})
        for name in names:
            self.world.ready(name)

    def count_of(self, pod):
        """The number of requests that the pod has had, once it answers."""

        def ask():
            status, _, body = self.http("GET", f"{PODS}/{pod}/proxy/")
            return status == 200 and int.from_bytes(body, "little")

        return self.until(f"pod {pod} answers", ask)

    def create_map(self, name, size):
        body = {"metadata": {"name": name}, "data": {"k": "x" * size}}
        status, _, answer = self.http("POST", CONFIG_MAPS, json.dumps(body).encode())
        return "" if status == 201 else json.loads(answer)["message"]

    def fill_store(self, size):
        """The names of the ConfigMaps that were acknowledged, and the refusal of the next."""
        stored = set()
        while not (refusal := self.create_map(name := f"m{len(stored)}", size)):
            stored.add(name)
        return stored, refusal

    def maps(self):
        return {item["metadata"]["name"] for item in self.world.json("GET", CONFIG_MAPS)["items"]}


@pytest.fixture
def board(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_TRIAL_MS", "1500 120000")
    (tmp_path / "control/settings").mkdir(parents=True)
    for name, value in (("role", "control-plane"), ("name", "control")):
        (tmp_path / "control/settings" / name).write_text(value)
    with closing(Board(tmp_path)) as found:
        found.power_on()
        found.world.push("small", bytes(wasmtime.wat2wasm(SMALL)))
        yield found


def push_pages(board, pages, name="large"):
    source = SMALL.replace("(memory 1 1)", f"(memory {pages} {pages})")
    assert source != SMALL
    board.world.push(name, bytes(wasmtime.wat2wasm(source)))


def test_full_pods_and_a_full_store_leave_the_control_plane_working(board):
    assert board.allocatable() == 1024 * KIB
    noted = board.node()["metadata"]["annotations"]
    assert noted[NAMES.ann_memory_floor] == str(CONSTANTS.cluster_own_memory_bytes)
    assert noted[NAMES.ann_cluster_pods] == str(CONSTANTS.cluster_pods)
    board.run_pods(NAMES_OF_PODS, POD_BYTES)
    assert board.facts("HEAP")["freeBytes"] > 400 * KIB  # the snapshot pool has reserved nothing
    board.add_worker("worker")
    for name in NAMES_OF_PODS[-4:]:  # without these snapshots, the flash would be full before the heap
        assert board.world.checkpoint(name)["status"]["phase"] == "Saved"
    stored, refusal = board.fill_store(2000)
    assert "pods of its own node hold 1000 KiB" in refusal and "default/pod" in refusal
    assert len(stored) > 20

    with ExitStack() as stack:
        watches = [
            stack.enter_context(closing(Watch(board, f"{CONFIG_MAPS}?{FROM_NOW}")))
            for _ in range(CONSTANTS.cluster_watches - 1)
        ]
        leases = stack.enter_context(closing(Watch(board, f"{LEASES}?{FROM_NOW}")))
        assert [watch.status for watch in (*watches, leases)] == [200] * CONSTANTS.cluster_watches
        assert board.kubectl("get", "pods", "--no-headers").count("Running") == len(NAMES_OF_PODS)
        board.kubectl("label", "node", "control", "room=greenhouse")
        board.kubectl("delete", "configmap", stored.pop(), "--wait=false")
        board.until("all watches see the deletion", lambda: all(watch.events for watch in watches))
        renewed = {"control", "worker"}
        board.until(
            "both nodes renew their Leases",
            lambda: {event["object"]["metadata"].get("name") for event in leases.events} >= renewed,
        )
    assert not is_true(board.node(), "MemoryPressure")

    board.power_cycle()
    assert [board.count_of(name) for name in NAMES_OF_PODS] == [1] * len(NAMES_OF_PODS)
    assert board.maps() >= stored


def test_the_pool_shrinks_for_objects_but_keeps_its_floor_and_its_pods(board):
    board.run_pods(["first"], "64Ki")
    assert board.count_of("first") == 1
    for number in range(3):
        board.add_worker(f"worker{number}")
    stored, _ = board.fill_store(8000)
    board.until("the Node shows a smaller budget", lambda: board.allocatable() < 1024 * KIB)
    assert board.allocatable() >= CONSTANTS.cluster_own_memory_bytes - 6 * KIB
    for name in sorted(stored)[:5]:
        board.world.json("DELETE", f"{CONFIG_MAPS}/{name}")
    board.run_pods(["second", "third", "fourth"], "64Ki")
    assert board.count_of("first") == 2


def test_a_replaced_pod_finds_its_memory_although_the_heap_is_short(board):
    push_pages(board, 15)
    board.run_pods(["large"], "960Ki", "large")
    board.add_worker("worker")
    wanted_with_a_worker, maps = 2 * CONSTANTS.cluster_free_heap_bytes, 0
    while board.facts("HEAP")["freeBytes"] >= wanted_with_a_worker:
        assert not board.create_map(f"m{maps}", 30_000)
        maps += 1
    board.kubectl("delete", "pod", "large")
    with closing(Watch(board, f"{LEASES}?{FROM_NOW}")) as leases:
        board.until("some seconds pass", lambda: len(leases.events) > 2)
    board.run_pods(["large"], "960Ki", "large")


def test_pods_go_above_the_floor_only_if_no_other_node_fits(board):
    board.add_worker("worker")
    liked = {"key": "kubernetes.io/hostname", "operator": "In", "values": ["control"]}
    preference = [{"weight": 100, "preference": {"matchExpressions": [liked]}}]
    spec = {"affinity": {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": preference}}}

    def place(name):
        board.run_pods([name], "", spec=spec)
        return board.world.pod(name)["spec"]["nodeName"]

    assert [place(name) for name in "abcde"] == ["control"] * 4 + ["worker"]
    board.kubectl("cordon", "worker")
    assert place("f") == "control"


def run_largest_pod(board):
    assert command(board, "K32_CMD:BUDGET:1286Ki", "tty")[-1].startswith("K32_OK")
    board.power_cycle()
    push_pages(board, 20)
    board.run_pods(["large"], "1280Ki", "large")


def test_budget_gives_one_pod_1280_kib(board):
    run_largest_pod(board)
    board.power_cycle()
    assert board.count_of("large") == 1
    assert "default/large" in board.fill_store(2000)[1]


@pytest.mark.parametrize("object_bytes", [2000, 9000])
def test_a_pod_of_1280_kib_returns_beside_a_full_store(board, object_bytes):
    run_largest_pod(board)
    stored, _ = board.fill_store(object_bytes)
    board.power_cycle()
    assert board.count_of("large") == 1
    assert board.maps() >= stored


def test_an_update_saves_no_pod_with_hardware_and_restarts_those_that_it_names(board, tmp_path):
    for name, pages, pin in (("driver", 5, {"esp32.io/gpio-4": "1"}), ("app", 10, {})):
        push_pages(board, pages, name)
        limits = {"memory": f"{64 * pages}Ki", **pin}
        container = {"name": "main", "image": name, "resources": {"limits": limits}}
        board.world.json("POST", PODS, {"metadata": {"name": name}, "spec": {"containers": [container]}})
    board.run_pods(["kept"], "8Ki")
    assert [board.count_of(name) for name in ("driver", "app", "kept")] == [1, 1, 1]

    def fill_flash_to(free_bytes):
        found = board.world.json("GET", "/api/v1/nodes/control/proxy/capacity")["flashFreeBytes"]
        padding = "x" * ((found - free_bytes) // 2)
        for part in range(2):
            name = f"filler{free_bytes}-{part}"
            source = SMALL.replace("(module", f'(module (@custom "{name}" "{padding}")')
            board.world.push(name, bytes(wasmtime.wat2wasm(source)))

    def refusal(query=""):
        target = f"/api/v1/nodes/control/proxy/firmware?sha256={'0' * 64}{query}"
        status, _, body = board.http("PUT", target, b"no image")
        return status, json.loads(body)["message"]

    fill_flash_to(800 * KIB)
    assert refusal()[0] == 400  # the image is checked after the flash
    fill_flash_to(640 * KIB)
    status, message = refusal()
    assert status == 507 and message.endswith("without their state: --restart default/app")
    assert refusal("&restart=default/kept")[0] == 507
    assert "not on node control" in refusal("&restart=default/app,default/other")[1]

    update = (
        str(BIN / "kube32-build"),
        "update",
        "control",
        "--image",
        str(image(tmp_path, devkit_program().read_bytes())),
    )
    assert "--restart typo: pod not found" in board.run(*update, "--restart", "typo", code=1)
    assert "is verified" in board.run(*update, "--restart", "app")
    assert [board.count_of(name) for name in ("driver", "app", "kept")] == [1, 1, 2]
