"""Benchmark "qemu": Kairon's downtime against bare QEMU, and a sandbox from a warm pool against a cold boot.

Both go through the API server, the controller and the node agents, which run as separate processes.
"""

import asyncio
import io
import os
import statistics
import time
from collections import defaultdict
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack, redirect_stdout, suppress
from functools import partial
from pathlib import Path

import aiohttp
from kube32_build.guest import guest
from kube32_build.rigs.guest_processes import kill_guests

from bench.cluster import BIN, BenchCluster
from bench.harness import Report, machine_load, sized
from bench.programs import BenchFailed
from bench.qemu_bare import BareGuest, Trace
from kairon.ctl import machines, migrations, tickets
from kairon.ctl.cluster import Cluster
from kairon.ctl.install import certificate, install
from kairon.kinds.tables import MACHINE
from kairon.runtime import records
from kairon.runtime.qemu.host import Certificates
from kairon.ui.sandboxes import guest_session
from kube32.client.objects import status_of
from kube32.system.sockets import free_port

MIGRATIONS, STARTS = sized(9, 1), sized(5, 1)
NODES = {"a": "127.0.43.1", "b": "127.0.43.2"}
# Whether each has Kairon's limits, and its encryption.
BASELINES = {
    "QEMU's defaults": (False, False),
    "tuned QEMU": (True, False),
    "tuned QEMU with TLS": (True, True),
}
TIMEOUT_S = 300
_machine = partial(machines.NewMachine, "", "1", "128Mi", guest_agent=True, node="a")
Samples = dict[str, list[float]]


async def run() -> Path:
    """Measures, prints the table, and returns the path of the JSON."""
    report = Report("qemu", f"A 128 MiB Linux guest on QEMU, {machine_load()}")
    images = guest().parent
    async with AsyncExitStack() as stack:
        stack.enter_context(redirect_stdout(io.StringIO()))
        bench = stack.enter_context(BenchCluster())
        stack.callback(_kill_guests, bench)
        trace = Trace(bench.folder / "trace")
        await bench.control_plane()
        cluster = Cluster(bench.client(), "default")
        stack.push_async_callback(cluster.client.transport.close)
        await _start_kairon(bench, cluster, images, trace)
        downtime = await _downtimes(bench, cluster, images, trace)
        starts = await _starts(cluster)
    ms = {}
    for what, values in (downtime | {f"first response, {side}": starts[side] for side in starts}).items():
        ms[what] = statistics.median(values)
        report.add(what, ms[what], "ms", note=f"{min(values):.1f} to {max(values):.1f}", samples=values)
    for side in BASELINES:
        ratio = ms["downtime, Kairon"] / ms[f"downtime, {side}"]
        report.add(f"downtime, Kairon / {side}", ratio, "times", aim=1.5)
    ratio = ms["first response, cold boot"] / ms["first response, warm pool"]
    report.add("cold boot / warm pool", ratio, "times", aim=10, more_is_better=True)
    return report.finish()


async def _start_kairon(bench: BenchCluster, cluster: Cluster, images: Path, trace: Trace) -> None:
    await install(cluster)
    client = ("--kubeconfig", str(bench.folder / "control" / "kubeconfig"), "--health-port=0")
    bench.spawn("controller", str(BIN / "kairon-controller"), *client)
    (bench.folder / "claims").mkdir()
    port, peer_port = free_port(), free_port()
    for name, address in NODES.items():
        await certificate(cluster, name, [address], bench.folder / name / "certificates", "", False)
        node = (f"--root={bench.folder / name}", f"--address={address}", f"--images={images}")
        path = f"PATH={trace.program.parent}{os.pathsep}{os.environ['PATH']}"
        bench.spawn(name, "env", path, str(BIN / "kairon-runtime"), *node, f"--listen={address}:{port}")
        bench.spawn(
            f"{name}-agent",
            *(str(BIN / "kairon-node"), *client, *node, f"--name={name}", "--register", "--relay-port=0"),
            *(
                f"--runtime=http://{address}:{port}",
                f"--peer-port={peer_port}",
                f"--claims={bench.folder}/claims",
            ),
        )
        await _until(f"node {name}", partial(cluster.client.find, "Node", name))


def _kill_guests(bench: BenchCluster) -> None:
    """Guests outlive their runtime, which is stopped first so that it starts no more."""
    for process in reversed(bench.processes):
        process.stop()
    for root in bench.folder.glob("*/"):
        kill_guests(root)


async def _until(what: str, check: Callable[[], Awaitable[object]], interval_s: float = 0.1) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while time.monotonic() < deadline:
        with suppress(aiohttp.ClientError, OSError):
            if await check():
                return
        await asyncio.sleep(interval_s)
    raise BenchFailed(f"timed out waiting for {what}")


async def _responds(address: str, port: int) -> bool:
    async with asyncio.timeout(2), aiohttp.request("GET", f"http://{address}:{port}/") as response:
        return response.ok


async def _downtimes(bench: BenchCluster, cluster: Cluster, images: Path, trace: Trace) -> Samples:
    """Both guests write to a database on a shared disk."""
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "32Mi"}}}
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": spec}
    await cluster.client.create("PersistentVolumeClaim", claim, cluster.namespace)
    port, samples = free_port(), defaultdict(list)
    new = _machine(kernel="vmlinuz", claims=["data"], forwards=[f"{port}:80"])
    if await machines.create(cluster, "vm", new, TIMEOUT_S):
        raise BenchFailed("the machine did not start")
    bare = BareGuest(bench, records.read(next(bench.folder.glob("a/vms/*"))), images, trace)

    issued = (bench.folder / "a" / "certificates" / name for name in ("ca.crt", "tls.crt", "tls.key"))
    tls = Certificates(*issued).lay_out(bench.folder / "bare-tls")

    async def settle(address: str) -> None:
        await _until("the guest", partial(_responds, address, port))
        await asyncio.sleep(sized(0.5, 0))

    def record(side: str) -> None:
        for part, ms in trace.last_downtime_ms().items():
            samples[f"{part}, {side}"].append(ms)

    try:
        await bare.start()
        await asyncio.gather(settle(bare.address), settle(NODES["a"]))
        for number in range(MIGRATIONS):
            if await migrations.migrate(cluster, "vm", {"strategy": "live"}, TIMEOUT_S):
                raise BenchFailed("a migration failed")
            await settle(NODES["ba"[number % 2]])
            record("Kairon")
            for side, (tuned, encrypted) in BASELINES.items():
                await bare.migrate(tuned, tls if encrypted else None)
                await settle(bare.address)
                record(side)
    finally:
        await bare.close()
    await _delete(cluster, "vm")
    return samples


async def _starts(cluster: Cluster) -> Samples:
    node = partial(tickets.call, cluster, node="a")
    commands = ["until wget -qO- http://127.0.0.1/; do sleep 1; done"]
    await node(
        "POST", "templates", json={"name": "t", "kernel": "vmlinuz", "memory_mib": 128, "commands": commands}
    )
    await node("POST", "pools", json={"name": "p", "template": "t", "size": 1})

    async def full() -> object:
        return (await node("GET", "pools"))["items"][0]["ready"]

    sides = {
        "cold boot": _machine(kernel="vmlinuz", http_ports=[80]),
        "template": _machine(template="t", http_ports=[80], egress=True),  # does not match the pool
        "warm pool": _machine(template="t", http_ports=[80]),
    }
    samples = defaultdict(list)
    for _ in range(STARTS):
        for side, new in sides.items():
            await _until("the pool", full)
            samples[side].append(await _first_response_ms(cluster, new))
            await _delete(cluster, "s")
    return samples


async def _first_response_ms(cluster: Cluster, new: machines.NewMachine) -> float:
    """From the creation of the Machine to a response through the HTTP proxy."""

    async def running() -> bool:
        return status_of(await cluster.machine("s")).get("phase") == "Running"

    async def responds() -> bool:
        # QEMU would resend a SYN that the booting guest missed only after seconds, so the request is repeated.
        timeout_s = max(0.25, (time.perf_counter() - began) / 20)
        async with guest_session(cluster, "s", 80) as session, asyncio.timeout(timeout_s):
            with suppress(aiohttp.ClientError):  # the service does not listen yet
                return bool(await (await session.get("http://localhost/")).read())
        return False

    began = time.perf_counter()
    await cluster.client.create(MACHINE, machines.manifest("s", cluster.namespace, new), cluster.namespace)
    await _until("the sandbox", running, 0.01)
    await _until("the sandbox's service", responds, 0.02)
    return (time.perf_counter() - began) * 1000


async def _delete(cluster: Cluster, name: str) -> None:
    async def gone() -> bool:
        return await cluster.client.find(MACHINE, name, cluster.namespace) is None

    await cluster.client.delete(MACHINE, name, cluster.namespace)
    await _until(f"the deletion of {name}", gone)
