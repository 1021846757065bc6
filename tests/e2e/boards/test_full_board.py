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
from kube32.contract import NAMES
from kube32.model.footprint import pool_overhead
from kube32.sim.boards import room
from tests.conftest import BIN, SimCluster
from tests.e2e.support.cardputer import cardputer, provision
from tests.e2e.support.desk import CORE
from tests.e2e.support.flash_board import PODS
from tests.e2e.support.full_board import LIMITS, WIRING, FullBoard, has_never_been_short, has_spare_heap
from tests.e2e.support.large_modules import large
from tests.e2e.support.ota_images import NEXT
from tests.e2e.support.pausing import pausing

DEPLOYS = int(os.environ.get("KUBE32_FULL_DEPLOYS", "8"))
SEED = int(os.environ.get("KUBE32_FULL_SEED", "1"))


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


def test_seven_devices_run_beside_an_app_of_64_kib_and_the_board_still_takes_commands_and_an_update(
    board, tmp_path, monkeypatch
):
    board.deploy("app", large(20_000), "64Ki")
    for driver in WIRING:
        board.add_device(driver)
    has_spare_heap(board)
    assert not board.fits(8)
    version = NEXT.encode()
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


@pytest.mark.tier("nightly")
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


def test_a_pod_with_a_large_object_can_be_deleted(board):
    board.create("large", large(500, pages=2), "128Ki", notes="x" * 12_000)
    board.world.ready("large")
    board.delete("large")
    board.cluster.until("its memory is free", lambda: not board.capacity()["pods"])


def test_a_pod_whose_object_does_not_fit_says_so_and_holds_up_no_other(board):
    module, cause = large(500), "KiB) does not fit in the node's free memory"
    for name in ("deleted", "shortened"):
        board.create(name, module, "8Ki", notes="x" * 50_000)
    board.deploy("other", module, "8Ki")
    board.cluster.until(
        "it shows the cause", lambda: cause in board.world.pod("shortened")["status"].get("message", "")
    )
    board.cluster.until(
        "an Event has it", lambda: cause.encode() in board.cluster.http("GET", f"{CORE}/events")[2]
    )
    board.delete("deleted")
    board.world.json("PATCH", f"{PODS}/shortened", {"metadata": {"annotations": {"notes": None}}})
    board.serves("shortened", module, 1)
    assert not {"reason", "message"} & board.world.pod("shortened")["status"].keys()


def test_a_pod_keeps_its_saved_state_while_its_object_does_not_fit(board):
    board.deploy("app", large(500), "8Ki")
    board.process.stop(signal.SIGTERM)
    board.world.json("PATCH", f"{PODS}/app", {"metadata": {"annotations": {"notes": "x" * 50_000}}})
    board.boot()
    board.world.json("PATCH", f"{PODS}/app", {"metadata": {"annotations": {"notes": None}}})
    board.ask("app")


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
