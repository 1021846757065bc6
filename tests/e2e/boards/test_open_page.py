"""Power cuts of a full Cardputer that runs a Python program and a page.

KUBE32_POWER_CUTS=200 runs that many cuts with the page open.
"""

import json
import os
import random
import shutil
import signal
import string
import threading
import time
from contextlib import contextmanager, nullcontext, suppress

import pytest

from kube32.contract import text
from kube32.model.objects import is_true
from kube32.python import runtime
from tests.e2e.support.bad_link import cluster_on_a_small_link, losing
from tests.e2e.support.cardputer import provision
from tests.e2e.support.desk import CORE
from tests.e2e.support.full_board import FullBoard, has_never_been_short
from tests.e2e.support.page import Phone
from tests.e2e.support.projects import House

CUTS = int(os.environ.get("KUBE32_POWER_CUTS", "2"))
REFRESH_S = 2
FLAGS = 14
# With the first, only some boots succeed, and slowly. The second leaves too little heap for any.
LARGE_CARD_BYTES, OVERSIZED_CARD_BYTES = 30_000, 50_000
DEVICES = {
    "button": {"driver": "button", "pins": {"pin": 0}},
    "chip": {"driver": "chip-temp"},
    "air": {"driver": "bme688"},
    "damp": {"driver": "sht4x"},
    "lux": {"driver": "bh1750"},
    "away": {"driver": "flag"},
}
PROGRAM = """
from kube32 import keyboard, route, screen

@keyboard.on_key
def show(key):
    screen.text(4, 4, key)

route("/")(lambda request: [len(HELP)])
HELP = %r
"""


@pytest.fixture(autouse=True)
def built_runtime():
    """Its build downloads MicroPython, which fails inside the test's network namespace."""
    runtime.runtime()


def deploy_full_project(house):
    """Six Devices, a Python program and a page. Returns what deploy prints."""
    folder = house.write("full", json.dumps({"node": "card", "page": "public", "devices": DEVICES}))
    rng = random.Random(1)
    lines = tuple("".join(rng.choices(string.ascii_letters, k=60)) for _ in range(50))
    (house.cluster.folder / "projects/full/main.py").write_text(PROGRAM % (lines,))
    return house.cluster.cli("deploy", folder, "--memory", "50Ki")


@contextmanager
def left_open(phone):
    is_closed = threading.Event()

    def refresh():
        while not is_closed.wait(REFRESH_S):
            with suppress(OSError):
                phone.ask("state")

    thread = threading.Thread(target=refresh, daemon=True)
    thread.start()
    try:
        yield
    finally:
        is_closed.set()
        thread.join()


def has_returned(house, phone):
    """The pods respond themselves, because their statuses may still be those from before the cut."""
    house.wait("/api/v1/nodes/card", lambda node: is_true(node, "Ready"))
    house.cluster.until(
        "the page has all reports", lambda: phone.ask("state")[1].count(b'"ok":true') == len(DEVICES)
    )
    house.cluster.until(
        "the program responds", lambda: house.cluster.http("GET", f"{CORE}/services/full/proxy/")[0] == 200
    )
    house.wait(f"{CORE}/pods", lambda pods: all(is_true(pod, "Ready") for pod in pods["items"]))
    for name in DEVICES:
        house.has_health(name, "Healthy")


def cut_power_repeatedly(tmp_path, monkeypatch, check, *, has_loss, has_card=True):
    """Calls `check` with the board each time that it has returned. With `has_loss`, each boot loses 10%."""
    with cluster_on_a_small_link(tmp_path, monkeypatch, "simulator", margin_bytes=0) as cluster:
        cluster.control_plane("control", "--hardware", "devkit")
        house, board = House(cluster), FullBoard(cluster)
        provision(cluster, board.name)
        board.boot()
        flags = {f"flag-{number}": {"driver": "flag"} for number in range(FLAGS)}
        cluster.cli("deploy", house.write("other", json.dumps({"node": "control", "devices": flags})))
        phone = Phone(deploy_full_project(house)).wait(cluster)
        assert not board.fits(8)
        if not has_card:
            shutil.rmtree(board.process.folder / "card")
        monkeypatch.setenv("KUBE32_CPU_SLOWDOWN", "20")
        with left_open(phone):
            for cut in range(CUTS):
                board.process.stop(signal.SIGKILL)
                began = time.monotonic()
                with losing(10) if has_loss else nullcontext():
                    board.boot()
                    has_returned(house, phone)
                print(f"cut {cut}: {time.monotonic() - began:.0f} s", board.heap(), flush=True)
                check(board)


def has_booted_with_its_reserve(board):
    assert text.links.heap_restart() not in board.process.log
    has_never_been_short(board)


def test_every_pod_of_a_full_board_with_an_open_page_returns(tmp_path, monkeypatch):
    cut_power_repeatedly(tmp_path, monkeypatch, has_booted_with_its_reserve, has_loss=False)


@pytest.mark.tier("nightly")
def test_a_full_board_without_a_card_keeps_its_reserve_on_a_lossy_link(tmp_path, monkeypatch):
    cut_power_repeatedly(tmp_path, monkeypatch, has_booted_with_its_reserve, has_loss=True, has_card=False)


@pytest.mark.tier("nightly")
def test_a_full_board_with_an_open_page_keeps_its_reserve_and_its_pods(tmp_path, monkeypatch):
    cut_power_repeatedly(tmp_path, monkeypatch, has_booted_with_its_reserve, has_loss=True)


@pytest.mark.tier("nightly")
def test_a_board_whose_boot_lacks_heap_restarts_itself(tmp_path, monkeypatch):
    with cluster_on_a_small_link(tmp_path, monkeypatch, "simulator") as cluster:
        cluster.control_plane()
        house, board = House(cluster), FullBoard(cluster)
        provision(cluster, board.name)
        board.boot()
        phone = Phone(deploy_full_project(house)).wait(cluster)
        board.process.stop(signal.SIGKILL)
        with monkeypatch.context() as patch:
            patch.setenv("KUBE32_CARD_HEAP_BYTES", str(OVERSIZED_CARD_BYTES))
            board.boot()
            cluster.until("it restarts", lambda: text.links.heap_restart() in board.process.log)
        board.process.stop(signal.SIGKILL)
        board.boot()
        has_returned(house, phone)
        assert not (board.process.folder / "settings/heap-restarts").exists()


@pytest.mark.tier("nightly")
def test_a_board_that_barely_boots_does_not_stay_half_started(tmp_path, monkeypatch):
    with cluster_on_a_small_link(tmp_path, monkeypatch, "simulator") as cluster:
        cluster.control_plane()
        house, board = House(cluster), FullBoard(cluster)
        provision(cluster, board.name)
        board.boot()
        Phone(deploy_full_project(house)).wait(cluster)
        board.process.stop(signal.SIGKILL)
        monkeypatch.setenv("KUBE32_CARD_HEAP_BYTES", str(LARGE_CARD_BYTES))
        board.boot()

        def has_recovered():
            has_restarted = text.links.heap_restart() in board.process.log
            return has_restarted or cluster.http("GET", f"{CORE}/services/full/proxy/")[0] == 200

        cluster.until("it restarts, or its program responds", has_recovered)
