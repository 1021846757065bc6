"""kube32-sim up --qemu, with stand-ins for QEMU and the image. `make conformance-chip` runs the real ones."""

import json
import os
import shlex
import signal
import sys
import time
from pathlib import Path

import pytest
from kube32_build.generate import project

from kube32.boards import catalog
from kube32.sim.clusters import process_of
from tests.conftest import BIN, ROOT, node_program, own_port
from tests.e2e.support.home import ASK
from tests.e2e.support.home import home as home
from tests.patience import PATIENCE, PATIENCE_S
from tests.unit.build.device import images

STAND_IN = ROOT / "tests" / "e2e" / "support" / "qemu_stand_in.py"


def install_qemu(folder, script):
    program = folder / "qemu-system-xtensa"
    folder.mkdir(parents=True, exist_ok=True)
    program.write_text(f"#!/bin/sh\n{script}\n")
    program.chmod(0o755)


def built(home, name, seed=1):
    """As if ESP-IDF had just built the board's project."""
    board = catalog.board(f"{name}-qemu")
    folder = Path(home.environment["KUBE32_BUILD_DIR"], "firmware", board.id)
    project.write(board, folder)
    return images.write(folder / "build", seed, 6000, board.firmware_kind) / "kube32.bin"


@pytest.fixture
def user(home, tmp_path):
    install_qemu(tmp_path / "bin", 'echo "sim    sim machine"')  # Debian's
    home.environment |= {
        "PATH": f"{BIN}{os.pathsep}{tmp_path / 'bin'}",
        "KUBE32_BUILD_DIR": str(tmp_path / "build"),
        "IDF_TOOLS_PATH": str(tmp_path / "espressif"),
    }
    return home


@pytest.fixture
def equipped(user, tmp_path):
    command = shlex.join([sys.executable, str(STAND_IN), str(Path(node_program()).absolute())])
    install_qemu(tmp_path / "espressif/tools/qemu-xtensa/esp_develop_9/qemu/bin", f'exec {command} "$@"')
    return user


def wait_for(condition):
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def count(user):
    user.type("kubectl", "wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    return json.loads(user.type(*ASK))["count"]


def test_a_cluster_in_qemu_keeps_its_pods_through_a_restart_and_a_new_image(equipped):
    user, folder = equipped, equipped.folder / ".kube32" / "lab"
    first = built(user, "devkit").read_bytes()
    built(user, "cardputer")
    said = user.sim(
        "up", "lab", "--control-plane", "devkit", "--qemu", "--nodes", "2", "--board", "cardputer"
    )
    assert "(devkit in QEMU)" in said and "(cardputer in QEMU)" in said and "Plaintext listener" not in said
    nodes = user.type("kubectl", "get", "nodes", "-o", "name").split()
    assert nodes == ["node/lab", "node/lab-2", "node/lab-cardputer"]
    assert (folder / "flash.bin").read_bytes()[0x20000:].startswith(first)

    user.type("kube32-cli", "deploy", "examples/counter/counter.wasm", "--name", "counter", "--node", "lab")
    assert count(user) == 1
    for expected, node in enumerate(("lab-2", "lab-cardputer", "lab"), 2):
        user.type("kube32-cli", "move", "counter", "--to", node)
        assert count(user) == expected

    user.type("kubectl", "create", "service", "nodeport", "counter", "--tcp=80")
    port = user.type("kubectl", "get", "service", "counter", "-o", "jsonpath={.spec.ports[0].nodePort}")
    monitors = [node / "stand-in.jsonl" for node in (folder, folder.with_name("lab-cardputer"))]
    rule = f"hostfwd_add tcp:127.0.0.1:{port}-:{port}"
    user.sim("stop", "lab-2")  # the stand-ins share this computer's ports, and one of them must get it
    wait_for(lambda: any(rule in file.read_text() for file in monitors))

    assert "state=ready" in user.type(
        "kube32-build", "monitor", "STATUS", "--port", str(folder / "console")
    ).replace(" ", "=")
    log = user.sim("logs", "lab")
    assert "K32_BOOT" in log and "\x1b" not in log and "K32_KUBECONFIG" not in log and "K32_NET" not in log

    user.sim("stop", "lab")
    second = built(user, "devkit", seed=2).read_bytes()
    assert "(devkit in QEMU)" in user.sim("up", "lab", "--control-plane", "devkit")
    assert (folder / "flash.bin").read_bytes()[0x20000:].startswith(second)
    assert count(user) == 5

    os.kill(process_of(folder), signal.SIGKILL)
    wait_for(lambda: process_of(folder) is None)  # QEMU holds the lock too
    assert "was not shut down cleanly" in user.sim("start", "lab")
    assert user.type("kubectl", "get", "services", "counter", "-o", "name") == "service/counter\n"

    assert "cannot be converted" in user.sim("up", "lab", "--control-plane", "devkit-octal", code=2)
    user.sim("rm", "lab")
    assert not list(folder.parent.iterdir())


@pytest.mark.tier("nightly")
def test_a_board_that_was_added_with_plain_stays_a_plaintext_node(equipped, tmp_path_factory):
    user = equipped
    built(user, "cardputer")

    def tls(node):
        console = tmp_path_factory.mktemp("c") / "console"  # a socket's path has at most 107 bytes
        console.symlink_to(user.folder / ".kube32" / node / "console")
        report = user.type("kube32-build", "monitor", "STATUS", "--port", str(console)).replace("=", " ")
        return report.partition("tls ")[2].split()[0]

    assert "Plaintext listener" in user.sim("up", "lab", "--board", "cardputer", "--qemu", "--plain")
    user.sim("stop", "lab")
    user.sim("up", "lab", "--board", "cardputer", "--board", "cardputer", "--qemu")
    assert (tls("lab-cardputer"), tls("lab-cardputer-2")) == ("off", "on")


@pytest.mark.tier("nightly")
def test_a_running_board_in_qemu_follows_its_cluster_to_a_new_address(equipped):
    built(equipped, "devkit")
    built(equipped, "cardputer")
    up = ("up", "lab", "--control-plane", "devkit", "--qemu", "--board", "cardputer", "--listen")
    equipped.sim(*up, f"127.0.0.1:{own_port()}")
    folder = equipped.folder / ".kube32" / "lab"
    os.kill(process_of(folder), signal.SIGTERM)
    wait_for(lambda: process_of(folder) is None)
    assert "Restarting lab-cardputer" in equipped.sim(*up, f"127.0.0.1:{own_port()}")
    equipped.type(
        "kube32-cli",
        "deploy",
        "examples/counter/counter.wasm",
        "--name",
        "counter",
        "--node",
        "lab-cardputer",
    )
    assert count(equipped) == 1


def test_an_unsuitable_or_missing_qemu_gives_the_install_command_before_any_build(user, tmp_path):
    command = ("up", "lab", "--control-plane", "devkit", "--qemu")
    error = user.sim(*command, code=2)
    assert "does not emulate the esp32s3" in error and "idf_tools.py install qemu-xtensa" in error
    install_qemu(tmp_path / "bin", "echo 'libslirp.so.0: cannot open shared object file' >&2; exit 127")
    assert "does not run: libslirp.so.0" in user.sim(*command, code=2)
    assert "qemu-system-xtensa is not installed" in user.sim(*command, code=2, PATH=str(BIN))
    assert not (tmp_path / "build").exists() and not (user.folder / ".kube32" / "lab").exists()


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("", "--qemu needs --control-plane BOARD or --board BOARD"),
        ("--board native", "native has no ESP32 chip"),
        ("--control-plane devkit --network", "--network does not apply"),
        ("--control-plane devkit --hardware devkit", "--hardware does not apply"),
        ("--control-plane devkit --listen 0.0.0.0:6443", "must listen on 127.0.0.1"),
    ],
)
def test_an_option_that_qemu_cannot_follow_is_refused(user, options, message):
    assert message in user.sim("up", "lab", "--qemu", *options.split(), code=2)


def test_a_qemu_that_exits_leaves_its_message_and_no_cluster(user, tmp_path):
    script = 'case "$*" in *help) echo esp32s3; echo user;; *) echo "ROM not found" >&2; exit 1;; esac'
    install_qemu(tmp_path / "bin", script)
    built(user, "devkit")
    error = user.sim("up", "lab", "--control-plane", "devkit", "--qemu", code=2)
    assert "QEMU exited with code 1: ROM not found" in error
    assert not (user.folder / ".kube32" / "lab").exists()
