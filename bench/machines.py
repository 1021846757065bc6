"""Bench "machines": 200 virtual machines on 20 nodes, and 50 moves asked for at once.

Control plane and controller are processes as users start them. The nodes' agents and runtimes work in this one, and
their machines have no guest.
"""

import asyncio
import io
import re
import time
import urllib.request
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, redirect_stdout
from pathlib import Path
from typing import Any

from bench.cluster import BIN, BenchCluster, Process
from bench.harness import Report, resident_bytes, sized
from bench.programs import BenchFailed
from kairon.ctl.cluster import Cluster
from kairon.ctl.install import install
from kairon.kinds.tables import MACHINE, MIGRATION
from kairon.node.context import Options
from kairon.node.main import Agent, Registration
from kairon.node.runtime import Runtime
from kairon.runtime.fake import Fake
from kairon.runtime.main import Daemon
from kube32.client.api import ApiClient
from kube32.client.objects import Resource
from kube32.system.sockets import free_port

NODES, FEW, MANY, MOVES = sized(20, 2), sized(50, 2), sized(200, 4), sized(50, 2)
SPACE = "default"
KERNEL = "kernel"
PATIENCE_S = 300.0
Obj = dict[str, Any]


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("machines", f"Virtual machines without guests, {NODES} nodes")
    with BenchCluster() as cluster:
        control = await cluster.control_plane()
        client = cluster.client()
        try:
            with redirect_stdout(io.StringIO()):
                await install(Cluster(client, SPACE))
            port = free_port()
            kubeconfig = str(cluster.folder / "control" / "kubeconfig")
            command = (str(BIN / "kairon-controller"), "--kubeconfig", kubeconfig, "--health-port", str(port))
            controller = cluster.spawn("controller", *command)
            async with _nodes(cluster.folder, client):
                await _measure(report, client)
                await _controller(report, controller, port)
        finally:
            await client.transport.close()
        report.add("resident memory, control plane", resident_bytes(control.popen.pid) / 2**20, "MiB")
    return report.finish()


@asynccontextmanager
async def _nodes(folder: Path, client: ApiClient) -> AsyncIterator[None]:
    """Nodes for eleven machines each."""
    images = folder / "images"
    images.mkdir()
    (images / KERNEL).write_bytes(b"kernel")
    daemons, agents = [], []
    try:
        for number in range(NODES):
            daemon = Daemon(folder / f"n{number}", Fake(), "127.0.0.1:0")
            await daemon.start()
            daemons.append(daemon)
            runtime = Runtime(f"http://127.0.0.1:{daemon.port}", daemon.root / "token")
            size = {"cpu": "11", "memory": "16Gi", "pods": "0"}
            options = Options(node=f"node-{number}", address="127.0.0.1", images=images)
            agents.append(Agent(client, runtime, options, Registration({}, size)))
            await agents[-1].start()
        yield
    finally:
        for agent in agents:
            await agent.stop()
        for daemon in daemons:
            await daemon.stop()


async def _measure(report: Report, client: ApiClient) -> None:
    await _start(client, ["warm"])
    few = await _start(client, [f"few-{number}" for number in range(FEW)])
    await _remove(client)
    names = [f"many-{number}" for number in range(MANY)]
    many = await _start(client, names)
    report.add(f"{MANY} machines asked for at once, until all run", many, "s", aim=30)
    ratio = (many / MANY) / (few / FEW)
    report.add(f"a machine among {MANY} beside one among {FEW}", ratio, "times as long", aim=1.5)
    began = time.perf_counter()
    spec = {"strategy": "cold"}
    await _create(
        client, MIGRATION, {f"move-{name}": {"machineName": name, **spec} for name in names[:MOVES]}
    )
    await _until_all(client, MIGRATION, MOVES, "Succeeded")
    report.add(f"{MOVES} cold moves asked for at once, until all are over", time.perf_counter() - began, "s")


async def _start(client: ApiClient, names: Sequence[str]) -> float:
    """Makes machines; seconds until all run."""
    spec = {"runtime": {"kernel": KERNEL}, "resources": {"cpu": "1", "memory": "512Mi"}}
    began = time.perf_counter()
    await _create(client, MACHINE, dict.fromkeys(names, spec))
    await _until_all(client, MACHINE, len(names), "Running", names[0].partition("-")[0])
    return time.perf_counter() - began


async def _create(client: ApiClient, kind: Resource, specs: dict[str, Obj]) -> None:
    head = {"apiVersion": kind.api_version, "kind": kind.kind}
    bodies = [{**head, "metadata": {"name": name}, "spec": spec} for name, spec in specs.items()]
    await asyncio.gather(*(client.create(kind, body, SPACE) for body in bodies))


async def _until_all(client: ApiClient, kind: Resource, count: int, phase: str, prefix: str = "") -> None:
    deadline = time.perf_counter() + PATIENCE_S
    while True:
        items = (await client.list(kind, SPACE)).items
        phases = [
            (o.get("status") or {}).get("phase") for o in items if o["metadata"]["name"].startswith(prefix)
        ]
        if phases.count(phase) == count:
            return
        if time.perf_counter() > deadline:
            raise BenchFailed(f"{phases.count(phase)} of {count} {kind.plural} are {phase}")
        await asyncio.sleep(0.1)


async def _remove(client: ApiClient) -> None:
    names = [machine["metadata"]["name"] for machine in (await client.list(MACHINE, SPACE)).items]
    await asyncio.gather(*(client.delete(MACHINE, name, SPACE) for name in names))
    while (await client.list(MACHINE, SPACE)).items:  # noqa: ASYNC110 - as a user would look
        await asyncio.sleep(0.1)


async def _controller(report: Report, process: Process, port: int) -> None:
    """What the controller says of its own work."""
    url = f"http://127.0.0.1:{port}/metrics"
    text = await asyncio.to_thread(lambda: urllib.request.urlopen(url).read().decode())
    name = "kairon_reconcile_duration_seconds"
    looks, seconds = (float(re.findall(rf"^{name}_{end} (\S+)$", text, re.M)[0]) for end in ("count", "sum"))
    report.add("reconciles a second of the controller's work", looks / seconds, "/s")
    report.add("resident memory, controller", resident_bytes(process.popen.pid) / 2**20, "MiB")
