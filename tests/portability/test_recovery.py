"""The journey's kills, backups and traps.

Covers host/kube32/system.
"""

import re
import urllib.request
from pathlib import Path

import pytest

from kube32.system.sockets import free_port
from tests.patience import PATIENCE_S
from tests.portability.journey import DEFAULT, Api, eventually, passes_test, readable_by_others, up
from tests.portability.users import HOME

pytestmark = pytest.mark.tier("nightly")
TRAPS = Path(__file__).with_name("traps.py")
SLOW_TO_EXIT = """
import asyncio, os, pathlib, signal, time
from kube32.sim.process import DataDirLock
from kube32.system import loop

async def serve():
    stopped = asyncio.Event()
    loop.on_signal(signal.SIGTERM, stopped.set)
    print("ready", flush=True)
    await stopped.wait()

os.chdir(".kube32/slow")
with open("log.txt", "ab"):
    with DataDirLock(pathlib.Path.cwd()):
        asyncio.run(serve())
    time.sleep(15)
"""


def test_the_traps_of_the_system(user):
    (user.home / "traps").mkdir()
    passed = user.types("python", TRAPS, user.home / "traps").split()
    assert passed == re.findall(r"def (check_\w+)", TRAPS.read_text())


def test_rm_waits_for_a_worker_that_is_slow_to_exit(user):
    folder = user.home / ".kube32/slow"
    (folder / "node").mkdir(parents=True)
    (folder / "node/credentials.json").touch()
    with user.starts("python", "-c", SLOW_TO_EXIT) as worker:
        assert worker.stdout.readline().strip() == b"ready"
        assert "Worker slow is deleted" in user.types("kube32-sim", "rm", "slow")
    assert not folder.exists()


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


def test_a_python_project_is_tested_through_a_power_cut(user):
    user.types("kube32-cli", "new", "page", "--lang", "python")
    visit = {"request": {"path": "/", "contains": " 1."}}
    passes_test(user, "page", visit, "migrate", "power-cut", visit)
