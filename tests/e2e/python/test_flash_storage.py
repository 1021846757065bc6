"""A program's files in the flash of a board without a card slot, on k32node in a board's heap."""

import re
import signal
from contextlib import closing

import pytest

from kube32.boards import catalog
from kube32.contract import CONSTANTS, NAMES
from kube32.model.hardware import layout_file
from tests.e2e.python.cluster import ask, write
from tests.e2e.support import cardputer
from tests.e2e.support.devkit import Devkit, devkit_program

PROGRAM = """
    import kube32

    held = []

    @kube32.route("/")
    def index(request):
        try:
            with open("log.txt", "a") as file:
                file.write("x")
            with open("log.txt") as file:
                return [file.read()]
        except OSError as error:
            return [error.errno]

    @kube32.route("/hold")
    def hold(request):
        held.append(open("log.txt", "w"))
        held[-1].write("open")
        if "flush" in request.query:
            held[-1].flush()
        return [True]

    @kube32.route("/fill")
    def fill(request):
        with open("large", "wb") as file:
            try:
                while True:
                    file.write(bytes(1024))
            except OSError as error:
                return [error.errno, file.tell()]
"""
DEVKIT = ("--hardware", "devkit")
EPERM, ENOSPC = 1, 28


@pytest.fixture
def notes(tmp_path):
    return write(tmp_path / "notes", {"main.py": PROGRAM})


def shows_capacity(cluster, size):
    def is_shown():
        return cluster.get("pvc", "notes")["status"]["capacity"] == {"storage": size}

    cluster.until(f"the PVC has {size}", is_shown)


def test_a_control_plane_keeps_files_through_power_cuts_until_its_flash_is_full(tmp_path, notes):
    with closing(Devkit(tmp_path)) as devkit:

        def restart(number):
            devkit.processes["control"].stop(number)
            devkit.boot(*DEVKIT, program=devkit_program())

        devkit.boot(*DEVKIT, program=devkit_program())
        assert devkit.http("GET", "/api/v1/nodes/control/proxy/capacity")[0] == 200
        assert set((tmp_path / "control/storage.img").read_bytes()) == {0xFF}
        assert "warning" not in devkit.cli("deploy", notes, "--node", "control", code=None)
        assert ask(devkit, "notes") == ["x"]
        shows_capacity(devkit, "184Ki")
        restart(signal.SIGKILL)
        assert ask(devkit, "notes") == ["xx"]
        for path, number in (("hold?flush=1", signal.SIGKILL), ("hold", signal.SIGTERM)):
            ask(devkit, "notes", path)
            restart(number)
            assert ask(devkit, "notes") == ["openx"]

        assert ask(devkit, "notes", "fill") == [ENOSPC, 181 * 1024]
        upload = "PUT", "/api/v1/nodes/control/proxy/storage/blobs/a", bytes(170 * 1024)
        status, _, body = devkit.http(*upload)
        assert status == 507 and b"the flash storage is full" in body
        assert "kubectl delete pvc notes" in devkit.cli("remove", notes, "--yes")
        devkit.kubectl("delete", "pvc", "notes")
        assert devkit.http(*upload)[0] == 201


def test_files_move_to_and_from_a_worker_without_psram(own_cluster, notes):
    def move(node):
        said = own_cluster.cli("deploy", notes, "--node", node, code=None)
        assert "next:" in said, said
        return said

    own_cluster.control_plane("control")
    cardputer.provision(own_cluster, "small")
    layouts = own_cluster.folder / "hardware.json"
    layouts.write_bytes(layout_file.encode(catalog.board("devkit").hardware))
    arguments = own_cluster, "small", "--worker-flash", *DEVKIT, "--hardware-file", str(layouts)
    board = cardputer.boot(*arguments, keeps=True)
    move("control")
    assert ask(own_cluster, "notes") == ["x"]
    assert "warning" not in move("small")
    shows_capacity(own_cluster, "184Ki")
    assert ask(own_cluster, "notes", "fill")[0] == ENOSPC
    board.stop(signal.SIGKILL)
    cardputer.boot(*arguments, keeps=True)
    assert ask(own_cluster, "notes") == ["xx"]
    move("control")
    assert ask(own_cluster, "notes") == ["xxx"]
    shows_capacity(own_cluster, "1Gi")
    said = own_cluster.cli("deploy", notes, "--node", "small", "--plan", code=1)
    assert re.search(
        r"stay on node control, because the copy needs \S+, and the flash of node small has", said
    )


def test_foreign_data_is_erased_only_on_request(own_cluster, notes):
    foreign = b"FAT " * (CONSTANTS.flash_storage_partition_bytes // 4)
    image = own_cluster.folder / "used/storage.img"
    image.parent.mkdir()
    image.write_bytes(foreign)
    own_cluster.control_plane("control")
    own_cluster.board("used", *DEVKIT)
    said = own_cluster.cli("deploy", notes, "--node", "used", code=None)
    erase = re.search(r"node used has no storage.* kubectl delete --raw '(\S+)'", said)[1]
    assert ask(own_cluster, "notes") == [EPERM]
    own_cluster.cli("remove", notes, "--yes")
    own_cluster.kubectl("delete", "pvc", "notes", "--ignore-not-found")
    assert own_cluster.http("DELETE", erase.partition("?")[0])[0] == 503
    assert image.read_bytes() == foreign

    own_cluster.kubectl("delete", "--raw", erase)
    own_cluster.until(
        "the node has storage",
        lambda: own_cluster.get("node", "used")["metadata"]["annotations"][NAMES.ann_storage] == "true",
    )
    own_cluster.cli("deploy", notes, "--node", "used")
    assert ask(own_cluster, "notes") == ["x"]
    assert own_cluster.http("DELETE", erase)[0] == 409
    ask(own_cluster, "notes", "hold")
    own_cluster.until("the open file is stored", lambda: b"open" in image.read_bytes())
