"""A worker that a control plane at its limit of objects refuses names that limit, and joins once it can."""

from contextlib import closing
from itertools import count

import pytest

from kube32.contract import text
from tests.e2e.support.console import command
from tests.e2e.support.devkit import CONFIG_MAPS, Devkit, k32node


@pytest.fixture
def full(tmp_path):
    with closing(Devkit(tmp_path)) as cluster:
        cluster.boot("--profile", "board-psram")
        body = '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "c%d"}}'
        for number in count():
            if cluster.http("POST", CONFIG_MAPS, (body % number).encode())[0] != 201:
                break
        yield cluster


@pytest.mark.parametrize("kind", ["firmware", "simulator"])
def test_the_worker_names_the_limit_and_then_joins(full, kind):
    if kind == "firmware":
        token = full.join("late", plain=True)[1]["status"]["token"]
        join = ("--join", f"http://127.0.0.1:{full.plain_port}", "--token", token)
        worker = full.start(
            "late", *join, "--console", str(full.folder / "console"), program=k32node(), wait=False
        )
    else:
        kubeconfig = str(full.folder / "control" / "worker.kubeconfig")
        worker = full.start("late", "--worker", "--kubeconfig", kubeconfig, wait=False)
    refusal = text.backup.register_failed(node="late", cause="")
    full.until("it has a log", (worker.folder / "log.txt").exists)
    full.until("the refusal is logged", lambda: refusal in worker.log)
    assert "500" in worker.log.partition(refusal)[2].splitlines()[0]
    if kind == "firmware":
        full.until("STATUS has it", lambda: refusal in "".join(command(full, "K32_CMD:STATUS")))

    full.kubectl("delete", "configmap", *(f"c{number}" for number in range(8)))
    full.until("the Node exists", lambda: full.http("GET", "/api/v1/nodes/late")[0] == 200)
    full.kubectl("wait", "--for=condition=Ready", "node/late", "--timeout=120s")
    assert worker.log.count(refusal) == 1
