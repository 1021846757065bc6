"""Translated code in flash: k32node in a Cardputer's heap, over TLS, with a board's partitions.

`make large-modules` runs the long versions. firmware/tests/node/code_cache_test.cpp counts erases and cuts the
power in every flash operation, with torn pages.
"""

import hashlib
import os
import random
import signal
from itertools import count

import pytest

from kube32 import __version__
from tests.conftest import BIN, SimCluster
from tests.e2e.support.cardputer import cardputer, provision
from tests.e2e.support.desk import Desk
from tests.e2e.support.flash_board import PODS, Board, followed_log
from tests.e2e.support.large_modules import large
from tests.e2e.support.ota_images import NEXT

DEPLOYS = int(os.environ.get("KUBE32_LARGE_DEPLOYS", "0"))
SEED = int(os.environ.get("KUBE32_LARGE_SEED", "1"))
# The node stores no spec for such a pod, so only its module and code can be written to the partition.
UNSTORED = {"restartPolicy": "Never"}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    cardputer()
    found = SimCluster(tmp_path_factory.mktemp("large"))
    try:
        found.control_plane()
        yield found
    finally:
        found.close()


@pytest.fixture
def board(cluster, monkeypatch, numbers=count()):  # noqa: B008
    monkeypatch.setenv("KUBE32_TRIAL_MS", "500 600000")
    found = Board(cluster, f"board{next(numbers)}")
    provision(cluster, found.name)
    found.boot()
    yield found
    cluster.http("DELETE", "/apis/kube32.io/v1/namespaces/default/devices")
    cluster.http("DELETE", f"{PODS}?gracePeriodSeconds=0")
    assert found.process.stop() == 0, found.process.log


def test_200_kb_of_code_run_and_are_written_once(board):
    module = large(200_000)
    board.run("app", module, "64Ki", **UNSTORED)
    written = board.writes()
    for _ in range(DEPLOYS or 2):
        board.delete("app")
        board.run("app", module, "64Ki", **UNSTORED)
    assert board.writes() == written


def test_a_function_that_exceeds_the_heap_is_translated_in_the_pod_pool(board):
    board.run("app", large(50_000, function_bytes=50_000), "64Ki")
    board.delete("app")
    board.create("app", large(120_000, function_bytes=120_000))
    waiting = board.cluster.until(
        "the refusal", lambda: "function" in str(found := board.waiting("app")) and found
    )
    assert waiting["reason"] == "OutOfmemory"
    assert "function 9, which has 119990 bytes" in waiting["message"]


def test_deploys_of_mixed_sizes_among_devices_and_connections_need_no_reboot(board):
    """Three Devices start first. The app then takes the third one's place."""
    cluster, desk, chance = board.cluster, Desk(board.cluster), random.Random(SEED)
    boot_id = board.boot_id()
    place = {"nodeSelector": {"kubernetes.io/hostname": board.name}}
    wiring = {"bme688": {}, "button": {"pins": {"pin": 0}}, "chip-temp": {}}
    services = [desk.create(name, driver=name, **place, **spec) for name, spec in wiring.items()]
    drivers = [pod["metadata"]["name"] for pod in board.world.json("GET", PODS)["items"]]
    with followed_log(cluster, drivers[0]), followed_log(cluster, drivers[1]):
        cluster.kubectl("delete", "device", "chip-temp")
        desk.wait(PODS, lambda pods: len(pods["items"]) == 2)
    del services[2], drivers[2]
    sizes = [20_000, 200_000, 500, 47_000, 3_000, 120_000]
    with followed_log(cluster, drivers[0]):
        for number in range(DEPLOYS or len(sizes)):
            size = (
                sizes[number] if number < len(sizes) else int(chance.choice(sizes) * chance.uniform(0.5, 1))
            )
            board.run("app", large(size, SEED + number))
            with followed_log(cluster, "app"):
                board.delete("app")
            desk.wait(chance.choice(services), lambda answer: answer.get("ok"))
    for name in drivers:
        assert board.world.pod(name)["status"]["containerStatuses"][0]["restartCount"] == 0
    cluster.kubectl("delete", "device", "bme688", "button")
    desk.wait(PODS, lambda pods: not pods["items"])
    board.run("app", large(200_000), "64Ki")
    assert board.boot_id() == boot_id
    assert "does not fit" not in board.process.log


def test_an_app_that_started_before_two_devices_is_replaced_in_its_own_gap_of_the_pool(board):
    desk, place = Desk(board.cluster), {"nodeSelector": {"kubernetes.io/hostname": board.name}}
    board.run("app", large(500), "16Ki")
    for name in ("bme688", "chip-temp"):
        desk.create(name, driver=name, **place)
    with followed_log(board.cluster, "bme688-driver"):
        for number in range(1, 4):
            board.delete("app")
            board.run("app", large(500, number), "16Ki")


def test_a_pod_that_exceeds_the_budget_names_that_cause_and_starts_when_a_device_is_deleted(board):
    desk, place = Desk(board.cluster), {"nodeSelector": {"kubernetes.io/hostname": board.name}}
    for name in ("bme688", "chip-temp"):
        desk.create(name, driver=name, **place)
    module = large(500)
    board.run("other", module, "64Ki")
    with followed_log(board.cluster, "bme688-driver"):
        board.create("app", module, "44Ki")
        waiting = board.cluster.until(
            "the refusal", lambda: (found := board.waiting("app")).get("reason") == "OutOfmemory" and found
        )
    assert "bytes of memory left for pods" in waiting["message"]
    board.cluster.kubectl("delete", "device", "chip-temp")
    board.serves("app", module, 1)


def test_a_power_cut_during_a_translation_ends_in_a_correct_run(board, monkeypatch):
    """The module's download and its code take about 45 flash operations."""
    for operation in range(1, 60) if DEPLOYS else (20, 33):
        module = large(3_000, operation)
        assert board.process.stop() == 0
        monkeypatch.setenv("KUBE32_POWER_CUT", str(operation))
        board.boot()
        os.kill(board.pid(), signal.SIGUSR1)
        board.create("app", module)

        def is_cut():
            return board.process.popen.poll() is not None

        board.cluster.until(
            "a cut or a start", lambda: is_cut() or board.world.pod("app")["status"]["phase"] == "Running"
        )
        assert is_cut() or operation > 33
        board.process.stop(signal.SIGKILL)
        monkeypatch.delenv("KUBE32_POWER_CUT")
        board.boot()
        board.serves("app", module, 1)
        board.delete("app")


def test_damaged_code_and_an_ota_update_are_translated_again(board, tmp_path):
    module = large(100_000)
    board.run("app", module)
    board.cluster.kubectl("annotate", "pod", "app", "kube32.io/migration=Never")
    board.cluster.kubectl("cordon", "control")
    assert board.process.stop() == 0
    image = bytearray(board.flash.read_bytes())
    image[image.index(module.wasm) + len(module.wasm) + 50_000] ^= 1
    board.flash.write_bytes(image)
    board.boot()
    board.serves("app", module, 2)

    def code_files():
        journal, name = (
            board.flash.with_name("journal.img").read_bytes(),
            hashlib.sha256(module.wasm).hexdigest(),
        )
        return {part[:16] for part in journal.split(f"/code/{name}.".encode())[1:]}

    assert len(code_files()) == 1
    version = NEXT
    program = cardputer().read_bytes().replace(f"v{__version__}".encode(), version.encode())
    (tmp_path / "image").write_bytes(program)
    said = board.cluster.run(
        str(BIN / "kube32-build"), "update", board.name, "--image", str(tmp_path / "image")
    )
    assert "is verified" in said
    board.serves("app", module, 3)
    assert hashlib.sha256(program).hexdigest()[:16].encode() in code_files()
    board.cluster.kubectl("uncordon", "control")


def test_a_large_pod_migrates_from_a_control_planes_flash_to_a_target_that_has_preloaded_it(tmp_path):
    """tests/unit/controllers/test_checkpoint_moves.py shows that the preload comes before the freeze."""
    cardputer()
    cluster = SimCluster(tmp_path, control_plane_kind="firmware")
    try:
        cluster.control_plane()
        board, module = Board(cluster, "tiny"), large(200_000)
        provision(cluster, "tiny")
        board.boot()
        digest = board.world.push("app", module.wasm)
        board.world.pod_of("app", "app", "control", memory="64Ki", spec=UNSTORED)
        board.serves("app", module, 1)
        preload = "/api/v1/nodes/tiny/proxy/preload?image=wasm://app&digest="
        assert "64 hex digits" in board.world.json("POST", f"{preload}../code/x", code=400)["message"]
        assert board.world.json("POST", preload + "0" * 64, code=404)["reason"] == "NotFound"
        board.world.json("POST", preload + digest)
        written = board.writes()
        board.world.moved("app", "tiny")
        board.serves("app", module, 2)
        assert board.writes() == written
    finally:
        cluster.close()
