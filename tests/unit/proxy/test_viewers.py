"""Event streams over real sockets. Conformance compares their format and their routing with the firmware's."""

import asyncio
from contextlib import AsyncExitStack

import orjson
import pytest
from tests.support.waiting import until

from kube32.conformance.viewers import Viewer
from kube32.contract import CONSTANTS, limits_for
from kube32.contract.limits import Constants
from kube32.proxy import viewers as module
from kube32.proxy.listeners import Listeners
from kube32.system.processes import allow_many_connections

RULE = {"host": "", "path": "/", "pathType": "Prefix", "service": "web", "port": 80}
TABLE = {"services": [], "ingresses": [{"namespace": "home", "rules": [RULE], "streams": "/events=news"}]}


class Node:
    def __init__(self, folder, stack):
        self.folder, self.stack = folder, stack
        self.announced = []

    async def start(self, profile):
        self.listeners = Listeners(
            "here",
            local=None,
            remote=None,
            limits=limits_for(profile),
            file=self.folder / "routes.json",
            host="127.0.0.1",
            ingress=("127.0.0.1", 0),
            announce_viewers=lambda namespace: self.announce(namespace),
        )
        await self.listeners.start()
        self.stack.push_async_callback(self.listeners.stop)
        await self.listeners.replace(orjson.dumps(TABLE))

    async def announce(self, namespace):
        self.announced.append(namespace)

    async def view(self, **options):
        viewer = await Viewer.open("127.0.0.1", self.listeners.ingress.port, "/events", **options)
        self.stack.callback(viewer.close)
        return viewer

    def send(self, payload):
        self.listeners.viewers.send("home", "news", payload)


@pytest.fixture
async def node(tmp_path):
    async with AsyncExitStack() as stack:
        yield Node(tmp_path, stack)


def shorten(monkeypatch, **values):
    monkeypatch.setattr(module, "CONSTANTS", Constants({**CONSTANTS, **values}))
    monkeypatch.setattr(module, "_LOOK_S", 0.01)


@pytest.mark.tier("medium")
async def test_the_simulator_serves_500_viewers_and_then_drops_the_oldest(node):
    allow_many_connections()
    await node.start("laptop")
    oldest = await node.view()
    others = [viewer for _ in range(5) for viewer in await asyncio.gather(*(node.view() for _ in range(100)))]
    node.send(b"all")
    assert await oldest.rest() == []
    assert [await viewer.event() for viewer in others] == [b"data: all"] * 500


async def test_a_board_without_psram_refuses_a_viewer(node):
    await node.start("board")
    assert (await node.view()).status == 503
    assert node.announced == []


async def test_comments_and_announcements_repeat_only_while_there_is_a_viewer(node, monkeypatch):
    shorten(monkeypatch, viewer_heartbeat_ms=10)
    await node.start("board-psram")
    before = asyncio.all_tasks()
    viewer = await node.view()
    assert [await viewer.block() for _ in range(3)] == [b":"] * 3
    assert node.announced[:3] == ["home"] * 3
    viewer.close()
    await until(lambda: asyncio.all_tasks() <= before and node.listeners.viewers._looking is None)


async def test_a_silent_control_plane_delays_no_local_event(node, monkeypatch):
    shorten(monkeypatch, viewer_announce_ms=10)
    await node.start("board-psram")
    node.announce = lambda namespace: asyncio.Event().wait()
    viewer = await node.view()
    node.send(b"local")
    assert await viewer.event() == b"data: local"


async def test_a_viewer_that_stalls_is_dropped_before_its_backlog_is_full(node, monkeypatch):
    shorten(monkeypatch, viewer_stall_ms=30, viewer_backlog_bytes=1 << 20)
    monkeypatch.setattr(module, "_set_option", lambda *_: None)
    await node.start("board-psram")
    viewer = await node.view(is_slow=True)
    for _ in range(60):
        node.send(bytes(16000))
    await until(lambda: not node.listeners.viewers._all)
    assert len(await viewer.rest()) < 60
