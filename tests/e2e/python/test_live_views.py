"""The template live-chart, with viewers on the control plane's node and on a worker."""

import asyncio
import json
import re
import socket
from contextlib import AsyncExitStack, suppress

import pytest

from kube32.conformance.viewers import Viewer, data_of
from kube32.project.new import new_project
from tests.conftest import own_port
from tests.e2e.python.cluster import ask, pod_of, write
from tests.patience import PATIENCE_S

SLOW_ROUTES = """
    import time
    from kube32 import Response, route

    @route("/")
    def index(request):
        return {}

    @route("/late")
    def late(request):
        print("began")
        time.sleep(0.5)
        return Response("x" * 10000, headers={"X-Late": "yes"})

    @route("/rows")
    def rows(request):
        print("began")
        for _ in range(20):
            yield "x" * 1000
            time.sleep(0.05)
"""


async def view(stack, address, port):
    while True:
        with suppress(ConnectionError):
            viewer = await Viewer.open(address, port, "/events")
            stack.callback(viewer.close)
            if viewer.status == 200:
                return viewer
        await asyncio.sleep(0.1)


async def samples_until(viewer, moves):
    """The numbers of the summaries, up to the second after that many migrations. Readings must come between them."""
    samples, readings, after = [], 0, 0
    while after < 2 or not readings:
        event = await viewer.event()
        assert event is not None, "the stream has ended"
        data = json.loads(data_of(event))
        if event.startswith(b"event: summary\n"):
            samples.append(data["samples"])
            after += data["moves"] == moves
        else:
            readings += data["readings"]["temperature_c"] == 40
    return samples


@pytest.mark.both_control_planes
@pytest.mark.parametrize("kind", ["worker", "board"])
async def test_viewers_on_two_nodes_stay_through_migrations_and_a_restart(own_cluster, tmp_path, kind):
    cluster, ingress = own_cluster, own_port()
    arguments = ("--listen", f"127.0.0.1:{own_port()}", "--hardware", "devkit")
    control = cluster.start("control", *arguments, keeps=True)
    new_project(folder := tmp_path / "chart", "", "live-chart")
    node_port = int(re.search(r"next: curl .*:(\d+)/", cluster.cli("deploy", str(folder)))[1])
    getattr(cluster, kind)("other", "--ingress", f"127.0.0.1:{ingress}")
    cluster.kubectl("create", "ingress", "chart", "--rule=/*=chart:80")

    async with AsyncExitStack() as stack, asyncio.timeout(3 * PATIENCE_S):
        viewers = [await view(stack, "127.0.0.1", port) for port in (node_port, ingress) for _ in range(4)]
        seen = [[] for _ in viewers]
        for moves, node in enumerate(("other", "control"), 1):
            await asyncio.to_thread(cluster.cli, "move", "chart", "--to", node)
            for viewer, samples in zip(viewers, seen, strict=True):
                samples += await samples_until(viewer, moves)
        assert all(samples == list(range(samples[0], samples[-1] + 1)) for samples in seen), seen

        assert await asyncio.to_thread(control.stop) == 0
        await asyncio.to_thread(cluster.start, "control", *arguments, keeps=True)
        assert await samples_until(viewers[-1], 3)

        source = folder / "main.py"
        source.write_text(re.sub(r"(?m)^stream\(.*", "", source.read_text()))
        await asyncio.to_thread(cluster.cli, "deploy", str(folder))
        await viewers[-1].rest()


@pytest.mark.both_control_planes
def test_a_client_that_leaves_is_no_exception(own_cluster, tmp_path):
    own_cluster.control_plane()
    printed = own_cluster.cli("deploy", write(tmp_path / "web", {"main.py": SLOW_ROUTES}))
    port = int(re.search(r"next: curl .*:(\d+)/", printed)[1])
    logs = ("logs", pod_of(own_cluster, "web")["metadata"]["name"])
    for count, path in enumerate(("/late", "/rows"), 1):
        with socket.create_connection(("127.0.0.1", port)) as client:
            client.sendall(f"GET {path} HTTP/1.1\r\nHost: a\r\n\r\n".encode())
            own_cluster.until(
                "the route runs", lambda n=count: own_cluster.kubectl(*logs).count("began") == n
            )
        ask(own_cluster, "web")
    assert not re.search("Traceback|Error", own_cluster.kubectl(*logs))
    assert "exception" not in own_cluster.cli("projects")
