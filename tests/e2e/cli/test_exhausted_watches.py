"""Commands poll when other clients, such as k9s, hold all watch and log streams."""

import asyncio
import http.client
from contextlib import ExitStack, aclosing, closing

import pytest

from kube32.client.api import ApiClient
from kube32.client.http import HttpTransport
from kube32.client.polling import followed_log
from kube32.ui.feed import Feed
from kube32.ui.rights import rights_of
from kube32.ui.watches import Watches
from tests.conftest import SimCluster
from tests.patience import PATIENCE_S

# Logs the first 6 bytes of each request twice.
POD = """(module (import "env" "k32_log" (func $log (param i32 i32)))
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32))) (memory 1 1)
  (func (export "k32_alloc") (param i32) (result i32) i32.const 8)
  (func (export "k32_handle") (param i32 i32)
    (call $log (i32.const 8) (i32.const 6)) (call $log (i32.const 8) (i32.const 6))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))))"""
PODS = "/api/v1/namespaces/default/pods"


@pytest.fixture(scope="module")
def full(tmp_path_factory):
    with closing(SimCluster(tmp_path_factory.mktemp("full"))) as cluster, ExitStack() as streams:
        cluster.control_plane("control", "--profile", "sim", "--nodes", "2")
        for name in ("mover", "logger"):
            cluster.deploy_wat(cluster.folder, name, POD)
        host, port, token, context = cluster.access
        while True:
            connection = streams.enter_context(
                closing(http.client.HTTPSConnection(host, port, context=context))
            )
            connection.request("GET", f"{PODS}?watch=1", headers={"Authorization": f"Bearer {token}"})
            if streams.enter_context(connection.getresponse()).status != 200:
                break
        yield cluster
        assert cluster.http("GET", f"{PODS}?watch=1&timeoutSeconds=1")[0] == 429


@pytest.fixture
async def client(full):
    host, port, token, context = full.access
    transport = HttpTransport(f"https://{host}:{port}", ssl_context=context, token=token)
    yield ApiClient(transport)
    await transport.close()


def test_move_checkpoint_and_restore(full, tmp_path):
    source = full.get("pod/mover")["spec"]["nodeName"]
    full.cli("move", "mover")
    assert full.get("pod/mover")["spec"]["nodeName"] != source
    full.cli("checkpoint", "mover", "-o", str(tmp_path / "a.k32s"))
    full.cli("restore", str(tmp_path / "a.k32s"), "--name", "twin")
    assert full.get("pod/twin")["status"]["phase"] == "Running"


async def test_a_log_has_each_line_once_and_ends_with_its_pod(full, client):
    full.http("GET", f"{PODS}/logger/proxy/a")
    async with (
        asyncio.timeout(PATIENCE_S),
        followed_log(client, "logger", "default", {"tailLines": "1"}) as log,
    ):
        assert await anext(log) == b"GET /a\n"
        for path in "bb":
            full.http("GET", f"{PODS}/logger/proxy/{path}")
            assert await anext(log) == b"GET /b\n" * 2
        await client.delete("Pod", "logger", "default")
        assert b"".join([chunk async for chunk in log]) == b""


async def test_the_web_ui_sees_changes(client):
    feed = Feed()
    rights = await rights_of(client, "default", False)
    task = asyncio.create_task(Watches(client, feed, rights, {"server": ""}, lambda: "").run())
    try:
        async with asyncio.timeout(PATIENCE_S), aclosing(feed.lines(1)) as lines:
            while not feed.all("node"):
                await anext(lines)
            await client.create("Node", {"metadata": {"name": "added"}})
            while "added" not in [node["name"] for node in feed.all("node")]:
                await anext(lines)
    finally:
        task.cancel()
        await asyncio.wait([task])
