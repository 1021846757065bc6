"""Each change of a pod costs Kubernetes one status write."""

import asyncio

import pytest

from kube32.model.objects import is_true

pytestmark = pytest.mark.tier("medium")


@pytest.fixture
async def writes(pair):
    found = []

    async def count(method, path):
        if method != "GET" and "/pods/" in path and path.partition("?")[0].endswith("/status"):
            found.append(path)

    pair.uplink.before = count
    await pair.start()
    return found


async def start_slowly(pair, monkeypatch, reason):
    """Creates a pod whose container waits in the site. Returns the function that starts it."""
    node = pair.site.kubelets.nodes["a"]
    on_pod = node.on_pod
    monkeypatch.setattr(node, "on_pod", lambda pod: None)
    await pair.create("web")
    await pair.site.until(lambda: pair.site.pod("web", "k8s-default")["spec"].get("nodeName"))
    await asyncio.sleep(0.5)
    copy = pair.site.pod("web", "k8s-default")
    row = {"name": "main", "image": "wasm://m", "imageID": "", "ready": False, "restartCount": 0}
    await pair.site.set_status(
        copy, {"containerStatuses": [row | {"state": {"waiting": {"reason": reason}}}]}
    )
    await asyncio.sleep(0.5)
    return lambda: pair.site.set_status(copy, on_pod(copy))


def waiting(pair):
    rows = pair.upstream.pod("web")["status"].get("containerStatuses")
    return rows and rows[0]["state"]["waiting"]["reason"]


async def test_a_start_and_an_end_take_one_write_each(pair, writes, monkeypatch):
    run = await start_slowly(pair, monkeypatch, "ContainerCreating")
    await run()
    await pair.upstream.until(lambda: is_true(pair.upstream.pod("web"), "Ready"))
    await asyncio.sleep(60)
    assert len(writes) == 1
    await pair.end("web", "Succeeded", 0)
    await pair.upstream.until(lambda: pair.upstream.pod("web")["status"]["phase"] == "Succeeded")
    await pair.stop()
    await pair.start()
    await asyncio.sleep(60)
    assert len(writes) == 2


async def test_a_long_start_is_reported(pair, writes, monkeypatch):
    await start_slowly(pair, monkeypatch, "ContainerCreating")
    await asyncio.sleep(10)
    assert (waiting(pair), len(writes)) == ("ContainerCreating", 1)


async def test_a_failed_start_is_reported_at_once(pair, writes, monkeypatch):
    await start_slowly(pair, monkeypatch, "CreateContainerConfigError")
    assert (waiting(pair), len(writes)) == ("CreateContainerConfigError", 1)
