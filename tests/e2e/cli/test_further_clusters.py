"""The temporary clusters of one process share their imports and their firmware build, and nothing else."""

import os
import subprocess
import sys

import pytest

from kube32.system import processes
from tests.conftest import node_program
from tests.patience import PATIENCE_S

pytestmark = pytest.mark.skipif(not processes.CAN_FORK, reason="only Linux forks")

# Each new interpreter records its module. A request for a firmware build succeeds without any work.
SITECUSTOMIZE = """
import os, sys
if "-m" in sys.orig_argv:
    module = sys.orig_argv[sys.orig_argv.index("-m") + 1]
    with open(os.environ["STARTED"], "a") as file:
        print(module, file=file)
    if module == "kube32_build.main":
        os._exit(0)
"""
CASES = """
import asyncio, sys
from kube32.client.cluster import connected
from kube32.model.objects import name_of
from kube32.operations.nodes.joining import invite
from kube32.testing.cluster import WORKER, TemporaryCluster

async def case(name):
    async def fill(cluster):
        await cluster.client.create("Secret", {"metadata": {"name": name, "namespace": "default"}})
        await nodes.add_worker(cluster.server, (await invite(cluster, WORKER))["token"])

    async def show(cluster):
        for kind in ("Node", "Secret"):
            print(*map(name_of, (await cluster.client.list(kind)).items))

    async with TemporaryCluster(*sys.argv[1:]) as nodes:
        await nodes.start()
        await connected(nodes.target, fill)
        await nodes.restart(power_cut=name == "first")
        await connected(nodes.target, show)

for name in ("first", "second"):
    asyncio.run(case(name))
"""


@pytest.mark.parametrize("is_firmware", [False, True], ids=["simulator", "firmware"])
def test_further_clusters_workers_and_restarts_start_no_interpreter(tmp_path, is_firmware):
    (tmp_path / "sitecustomize.py").write_text(SITECUSTOMIZE)
    (tmp_path / "tmp").mkdir()
    environment = {name: value for name, value in os.environ.items() if name != "KUBE32_K32NODE"}
    environment |= {
        "PYTHONPATH": os.pathsep.join([str(tmp_path), *filter(None, [os.environ.get("PYTHONPATH")])]),
        "STARTED": str(tmp_path / "started"),
        "TMPDIR": str(tmp_path / "tmp"),
    }
    options = []
    if is_firmware:
        (tmp_path / "build/native").mkdir(parents=True)
        (tmp_path / "build/native/k32node").symlink_to(node_program())
        environment["KUBE32_BUILD_DIR"] = str(tmp_path / "build")
        options = ["--control-plane", "devkit"]
    command = [sys.executable, "-W", "error", "-c", CASES, *options]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=2 * PATIENCE_S)
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout.splitlines() == ["test test-board", "first", "test test-board", "second"]
    started = (tmp_path / "started").read_text().split()
    assert started == ["kube32.sim.server", *["kube32_build.main"] * is_firmware]
    assert not list((tmp_path / "tmp").iterdir())
