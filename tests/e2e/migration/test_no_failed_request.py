"""Requests at a steady rate, by every way, while the only pod of their Service moves and its nodes are drained.

`make moves` does the same with 200 requests a second, 20 moves and 3 drains.
"""

import asyncio
import json
import os
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

import aiohttp

from kube32.contract import LIMITS, limits_for
from tests.conftest import SimCluster
from tests.patience import PATIENCE, PATIENCE_S
from tests.plugins import control_planes

MOVES = int(os.environ.get("KUBE32_STEADY_MOVES", "6"))
DRAINS = int(os.environ.get("KUBE32_STEADY_DRAINS", "1"))
RATE = int(os.environ.get("KUBE32_STEADY_RATE", "40"))
# A machine that cannot keep up with the rate gets fewer requests, not ever more.
CONNECTIONS = RATE // 2
if control_planes.DEFAULT == "firmware":  # a board answers further requests with 503
    CONNECTIONS = limits_for("board-psram").proxy_held_requests
COUNTER = "examples/counter/counter.wasm"
NODES = ["node-b", "control", "node-a"]


@dataclass
class Clients:
    """Many clients that each ask once. They do not wait for each other."""

    urls: list[str]
    session: aiohttp.ClientSession
    counts: list[int] = field(default_factory=list)
    failed: list[str] = field(default_factory=list)
    late: list[str] = field(default_factory=list)

    async def ask(self, url: str) -> None:
        """Notes the pod's count, or why there is none. Who has waited for as long as it is promised may fail."""
        begun = time.monotonic()
        failed: list[str] = []
        try:
            async with self.session.get(url) as answer:
                body = await answer.read()
            if answer.status == 200:
                self.counts.append(json.loads(body)["count"])
                return
            failed.append(f"{url}: {answer.status} {body.decode()}")
        except (aiohttp.ClientError, OSError, TimeoutError) as error:
            failed.append(f"{url}: {error!r}")
        waited_ms = (time.monotonic() - begun) * 1000
        (self.failed if waited_ms < LIMITS.proxy_hold_ms else self.late).extend(failed)

    @asynccontextmanager
    async def asking(self) -> AsyncIterator[None]:
        """Sends requests while the context is open, then waits for their answers."""
        async with asyncio.TaskGroup() as group:
            sender = group.create_task(self._send(group))
            yield
            sender.cancel()

    async def _send(self, group: asyncio.TaskGroup) -> None:
        loop, number = asyncio.get_running_loop(), 0
        begun, room = loop.time(), asyncio.Semaphore(CONNECTIONS)
        while True:
            await room.acquire()
            task = group.create_task(self.ask(self.urls[number % len(self.urls)]))
            task.add_done_callback(lambda _: room.release())
            number += 1
            await asyncio.sleep(begun + number / RATE - loop.time())


async def test_no_request_fails_while_the_only_pod_of_a_service_moves(cluster: SimCluster) -> None:
    cluster.cli("deploy", COUNTER, "--name", "busy", "--node", "node-a", "--memory", "64Ki")
    cluster.kubectl("wait", "--for=condition=Ready", "pod/busy", PATIENCE)
    cluster.kubectl("create", "service", "nodeport", "busy", "--tcp=80")
    node_port = cluster.get("service", "busy")["spec"]["ports"][0]["nodePort"]
    host, port, token, context = cluster.access
    proxies = f"https://{host}:{port}/api/v1/namespaces/default"
    urls = [
        f"http://127.0.0.1:{node_port}/",
        f"{proxies}/pods/busy/proxy/",
        f"{proxies}/services/busy/proxy/",
    ]
    connector = aiohttp.TCPConnector(ssl=context, limit=CONNECTIONS)
    patience = aiohttp.ClientTimeout(total=PATIENCE_S)
    headers = {"Authorization": f"Bearer {token}"}
    async with aiohttp.ClientSession(connector=connector, headers=headers, timeout=patience) as session:
        clients = Clients(urls, session)
        while not clients.counts:  # the NodePort opens
            await clients.ask(urls[0])
        clients.failed.clear()
        async with clients.asking():
            for number in range(MOVES):
                target = NODES[number % len(NODES)]
                await asyncio.to_thread(cluster.cli, "move", "busy", "--to", target)
            for _ in range(DRAINS):
                await asyncio.to_thread(drain, cluster)
    assert clients.failed == []
    # Each request was answered once, and the pod saw no other.
    assert sorted(clients.counts) == list(range(1, len(clients.counts) + 1))
    print(
        f"{len(clients.counts)} answers, {len(clients.late)} after the wait, {MOVES} moves, {DRAINS} drains"
    )
    cluster.kubectl("delete", "pod,service", "busy")


def drain(cluster: SimCluster) -> None:
    """Empties the pod's node. The pod goes elsewhere, with its state."""
    node = cluster.get("pod", "busy")["spec"]["nodeName"]
    flags = ["--force", "--ignore-daemonsets", "--delete-emptydir-data", "--pod-selector=app=busy"]
    cluster.kubectl("drain", node, *flags)
    cluster.until("the pod is elsewhere", lambda: cluster.get("pod", "busy")["spec"]["nodeName"] != node)
    cluster.kubectl("wait", "--for=condition=Ready", "pod/busy", PATIENCE)
    cluster.kubectl("uncordon", node)
