"""What a user does on Windows or macOS, from an installed wheel.

On Linux it runs under Wine, with k32node as the board. On those systems it runs the installed commands, and a second
simulator stands in for the board: python -m pytest --noconftest tests/portability/test_journey.py
"""

import os
import platform
import re
import sys
import urllib.request
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.patience import PATIENCE_S
from tests.portability import journey
from tests.portability.journey import DEFAULT, Api, eventually, free_port
from tests.portability.users import HOME, User
from tests.unit.device import images
from tests.unit.device.chip import Chip, Mode
from tests.unit.device.wires import connected

pytestmark = pytest.mark.nightly
TRAPS = Path(__file__).with_name("traps.py")
UNDER_WINE = sys.platform == "linux"


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    folder = tmp_path_factory.mktemp("user")
    if not UNDER_WINE:
        yield User(folder)
        return
    from kube32_build import release

    from tests.portability import wine

    if platform.machine() != "x86_64" or not wine.conda():
        pytest.skip("the Windows Python needs an x86-64 machine, and micromamba, mamba or conda")
    with wine.computer(folder / "wine") as user:
        user.installs(release.make_wheel(folder))
        yield user


@pytest.fixture
def user(installed):
    yield installed
    installed.removes_clusters()
    assert not list(installed.home.glob(".kube32/*/"))


@pytest.fixture(scope="module")
def firmware():
    """The program k32node, or None where it does not run."""
    if not UNDER_WINE:
        return None
    from tests.support.builds import build

    return os.environ.get("KUBE32_NODE_PROGRAM") or build("native", target="k32node") / "k32node"


def up(user, name, *options):
    said = user.types(
        "kube32-sim", "up", name, "--no-ingress", "--listen", f"127.0.0.1:{free_port()}", *options
    )
    return Api(user.kubeconfig), said


def readable_by_others(user, *paths):
    return user.types("python", TRAPS, user.home, *paths).strip() != "[]"


def test_the_traps_of_the_system(user):
    (user.home / "traps").mkdir()
    passed = user.types("python", TRAPS, user.home / "traps").split()
    assert passed == re.findall(r"def (check_\w+)", TRAPS.read_text())


def test_a_board_is_flashed_provisioned_and_monitored(user):
    built, lines = images.write(user.home / "firmware", app_bytes=6000), []

    def console(line):
        lines.append(line)
        status = "K32_STATUS:node=tiny\r\nK32_STATUS:version=0.1.0\r\nK32_STATUS:state=ready\r\n"
        return line and f"{status * ('STATUS' in line)}K32_OK:{line.split(':')[1]}\r\n"

    chip = Chip(firmware=console)
    chip.mode = Mode.ROM
    with connected(chip) as port:
        assert "tiny runs version" in user.types(
            "kube32-build", "flash", "devkit", "--from", built, "--port", port
        )
        assert chip.flash[0x20000:].startswith((built / "kube32.bin").read_bytes())
        assert "tiny: ready" in user.types("kube32-build", "provision", "--name", "tiny", "--port", port)
        assert any("tiny" in line for line in lines)
        assert "node=tiny" in user.types("kube32-build", "monitor", "STATUS", "--port", port)
    example = {"windows": "COM3", "darwin": "/dev/cu.usbmodem"}[user.system]
    assert example in user.types("kube32-build", "monitor", "--help")
    user.types("kube32-build", "keygen", "signing.pem")
    assert not readable_by_others(user, "signing.pem")


def test_pods_and_their_files_migrate_to_a_board_and_back(user, firmware, tmp_path):
    api, _ = up(user, "desk", "--nodes", "2")
    assert api.get("/api/v1/nodes/desk")["status"]["nodeInfo"]["operatingSystem"] == user.system
    with ExitStack() as stack:
        peer = "board" if firmware else "desk-2"
        if firmware:
            credentials = user.home / ".kube32/desk/worker.kubeconfig"
            stack.enter_context(
                journey.k32node(firmware, tmp_path / "board", "--worker", "--kubeconfig", credentials)
            )
        journey.migrate_files(user, api, "desk", peer)
        assert "42" in user.types("kube32-cli", "repl", "notes", keys="6 * 7\n")

        created = user.types("kube32-cli", "new", user.home / "hello", "--lang", "c")
        assert f"cd '{user.path(user.home / 'hello')}'" in created
        assert ("'; kube32-cli build" if user.system == "windows" else "' && kube32-cli build") in created
        assert b"\r" not in (user.home / "hello/main.c").read_bytes() and "\r" not in created
        user.types("kube32-cli", "build", user.home / "hello")
        user.types("kube32-cli", "deploy", "hello", "--node", "desk-2")
        visit = f"{DEFAULT}/services/hello/proxy/"
        assert "visitor 1." in eventually(lambda: api.send(visit))
        for count, node in enumerate(("desk", peer), 2):
            eventually(lambda node=node: api.is_ready(node))
            user.types("kube32-cli", "move", "hello", "--to", node)
            assert f"visitor {count}." in eventually(lambda: api.send(visit))


def test_a_killed_cluster_recovers_and_a_backup_restores_it(user):
    other = user.home / "other config"
    storage = ("--", "--storage", user.home / "card")
    api, _ = up(user, "home", "--hardware", "devkit", *storage)
    user.types("kube32-cli", "new", "garden", "--template", "sprinkler")
    user.types("kube32-cli", "deploy", "garden", "--node", "home")
    stored = {"blobs/NUL": "one", "blobs/nul": "two\n"}
    for path, text in stored.items():
        api.send(f"/api/v1/nodes/home/proxy/storage/{path}", text.encode(), "PUT")
    user.types("kubectl", "create", "configmap", "last", f"--from-literal=word={HOME}")
    user.kills(int((user.home / ".kube32/home/lock").read_text()))
    eventually(lambda: "running" not in user.types("kube32-sim", "ls").lower())
    assert "not shut down cleanly" in user.types("kube32-sim", "start", "home")
    assert api.get(f"{DEFAULT}/configmaps/last")["data"] == {"word": HOME}
    assert {path: api.send(f"/api/v1/nodes/home/proxy/storage/{path}") for path in stored} == stored
    assert "sprinkler" in user.types("kube32-cli", "projects")

    with (
        user.starts("kube32-cli", "ui", "--no-browser", "--port", str(free_port())) as page,
        urllib.request.urlopen(page.stdout.readline().decode().strip(), timeout=PATIENCE_S) as answer,
    ):
        assert b"<!doctype html>" in answer.read().lower()

    user.types("kube32-cli", "backup", "create", "home.backup")
    keys = [file for file in user.home.glob(".kube32/home/**/*") if file.is_file() and file.name != "lock"]
    keys = [file for file in keys if re.search(b"PRIVATE KEY|token: ", file.read_bytes())]
    assert len(keys) > 4
    assert not readable_by_others(user, "home.backup", user.kubeconfig, user.home / ".kube32/home", *keys)
    user.types("kube32-sim", "rm", "home")
    said = user.types("kube32-sim", "up", "--restore", "home.backup", "--no-ingress", "--kubeconfig", other)
    hint = "$env:KUBECONFIG = '{}'" if user.system == "windows" else "export KUBECONFIG='{}'"
    assert hint.format(user.path(other)) in said
    assert Api(other).get(f"{DEFAULT}/configmaps/last")["data"] == {"word": HOME}


@pytest.mark.parametrize("language", ["c", "python"])
def test_a_project_passes_its_own_test(user, language):
    user.types("kube32-cli", "new", f"in-{language}", "--lang", language)
    said = user.types("kube32-cli", "test", f"in-{language}", "--timeout", str(PATIENCE_S))
    assert said.endswith(" 0 failed, 0 skipped\n"), said


def test_conformance_against_a_board(user, firmware, tmp_path):
    with ExitStack() as stack:
        kubeconfig = user.kubeconfig
        if firmware:
            options = ("--control-plane", "--listen", f"127.0.0.1:{free_port()}", "--no-ingress")
            stack.enter_context(journey.k32node(firmware, tmp_path / "board", *options))
            kubeconfig = tmp_path / "board" / "kubeconfig"
        else:
            up(user, "board")
        invitation = user.types("kube32-cli", "--kubeconfig", kubeconfig, "node", "invite")
        user.types(
            "kube32-sim", *re.search(r"join \S+ --token \S+", invitation)[0].split(), "--name", "laptop"
        )
        chosen = ("kubectl/namespaces", "migration/files-and-configuration", "migration/rollback")
        options = [f"--only={name}" for name in chosen]
        user.types("kube32-cli", "--kubeconfig", kubeconfig, "conformance", "--strict", *options)


def test_what_needs_linux_says_so_in_one_line(user):
    for command in ("kube32-sim up --board cardputer", "kube32-sim up --board devkit --qemu", "kairon-node"):
        said = user.types(*command.split(), code=2)
        assert "needs Linux" in said and said.count("\n") == 1, said
