"""Bench "board": a worker with the firmware of the boards (k32node) beside one of kube32-sim; moves between the two."""

import statistics
from pathlib import Path

from kube32_build.compile.build import build

from bench import pods
from bench.cluster import BIN, BenchCluster, Process
from bench.harness import Report, machine_load, percentile, resident_bytes, sized
from bench.load import Load, drive, tool
from bench.move import SPACE, WARM_UP, move_pod, pod_of, push, until_running
from bench.requests import expose
from kube32.client.api import ApiClient
from kube32.client.kubeconfig import load_kubeconfig

MOVES, STARTS = sized(30, 2), sized(5, 1)
ROUNDS, ROUND_S = sized(5, 1), sized(2.0, 0.1)
PODS = 3
MANY = 16
READY_AIM_S, MEMORY_AIM_MB = 0.2, 10.0
RATE_AIM, DOWNTIME_AIM = 3.0, 1.0
# Each worker opens the NodePorts on its own loopback address.
ADDRESSES = {"k32node": "127.0.0.2", "kube32-sim": "127.0.0.3"}


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    programs = {
        "k32node": build("native", target="k32node") / "k32node",
        "kube32-sim": BIN / "kube32-sim",
    }
    report = Report("board", f"A worker on two programs, on one machine (load: {tool()})")
    with BenchCluster() as cluster:
        await cluster.control_plane()
        workers = await _starts(report, cluster, programs)
        client = cluster.client()
        try:
            await push(client, "counter", pods.stateful(1))
            for program, worker in workers.items():
                await _pods(report, client, program, worker)
            await _requests(report, cluster, workers)
            await _node_ports(report, cluster, client)
            await _moves(report, client, [worker.name for worker in workers.values()])
            for program, worker in workers.items():
                _memory(report, "after the load", program, worker)
        finally:
            await client.transport.close()
    return report.finish()


async def _starts(report: Report, cluster: BenchCluster, programs: dict[str, Path]) -> dict[str, Process]:
    """Starts workers, in turn; those of the last round stay."""
    times: dict[str, list[float]] = {name: [] for name in programs}
    workers: dict[str, Process] = {}
    for number in range(STARTS):
        for name, program in programs.items():
            worker = cluster.join(f"{name}-{number}", program, "--node-ip", ADDRESSES[name])
            times[name].append(await worker.until_ready())
            if number == STARTS - 1:
                workers[name] = worker
            else:
                worker.stop()
    for name, samples in times.items():
        aim = READY_AIM_S if name == "k32node" else None
        report.add(f"start to Ready, {name}", statistics.median(samples), "s", aim=aim, samples=samples)
    return workers


async def _pods(report: Report, client: ApiClient, program: str, worker: Process) -> None:
    """Three pods of 64 KiB, and what the worker takes with them."""
    for number in range(PODS):
        pod = pod_of(f"{program}-{number}", 1, worker.name)
        pod["metadata"]["labels"] = {"app": f"{program}-{number}"}
        pod["spec"]["containers"][0]["image"] = "wasm://counter"
        await client.create("Pod", pod, SPACE)
        await until_running(client, f"{program}-{number}")
    _memory(report, f"with {PODS} pods", program, worker)


def _memory(report: Report, when: str, program: str, worker: Process) -> None:
    aim = MEMORY_AIM_MB if program == "k32node" else None
    resident_mb = resident_bytes(worker.popen.pid) / 1e6
    report.add(f"resident memory {when}, {program}", resident_mb, "MB", aim=aim)


async def _requests(report: Report, cluster: BenchCluster, workers: dict[str, Process]) -> None:
    """Requests by way of the API server, whose share is the same for both."""
    access = load_kubeconfig(cluster.folder / "control" / "kubeconfig")
    proxy = f"{access.server}/api/v1/namespaces/{SPACE}/pods/{{}}-0/proxy/"
    for connections in (1, MANY):
        loads = {program: Load(proxy.format(program), access.token or "", connections) for program in workers}
        await _rates(report, "requests to a pod", loads, cluster.folder)


async def _node_ports(report: Report, cluster: BenchCluster, client: ApiClient) -> None:
    """Requests to each worker's own NodePort, for a pod on that worker."""
    urls = {program: await expose(client, f"{program}-0", address) for program, address in ADDRESSES.items()}
    for connections in (1, MANY):
        loads = {program: Load(url, connections=connections) for program, url in urls.items()}
        rates = await _rates(report, "requests through its NodePort", loads, cluster.folder)
        report.add(
            f"NodePort rate, k32node / kube32-sim, {connections} at once",
            rates["k32node"] / rates["kube32-sim"],
            "x",
            aim=RATE_AIM if connections == MANY else None,
            more_is_better=True,
            note="" if tool() == "wrk" else "limited by the client: install wrk",
        )


async def _rates(report: Report, what: str, loads: dict[str, Load], folder: Path) -> dict[str, float]:
    """Reports and returns each program's median rate. Their rounds alternate."""
    rates: dict[str, list[float]] = {program: [] for program in loads}
    for _ in range(ROUNDS):
        for program, load in loads.items():
            rates[program].append((await drive(load, ROUND_S, folder)).per_second)
    medians = {program: statistics.median(samples) for program, samples in rates.items()}
    for program, load in loads.items():
        report.add(
            f"{what}, {program}, {load.connections} at once", medians[program], "/s", samples=rates[program]
        )
    return medians


async def _moves(report: Report, client: ApiClient, nodes: list[str]) -> None:
    """A pod of 64 KiB goes to and fro."""
    board, simulator = nodes
    times: dict[str, list[float]] = {board: [], simulator: []}
    for number in range(2 * (WARM_UP + MOVES)):
        target = (simulator, board)[number % 2]
        freeze_ms, _ = await move_pod(client, "k32node-0", target)
        if number >= 2 * WARM_UP:
            times[target].append(freeze_ms)
    for target, name in ((board, "the board"), (simulator, "the simulator")):
        samples = times[target]
        note = machine_load()
        report.add(f"freeze to Running, to {name}, median", percentile(samples, 0.5), "ms", samples=samples)
        report.add(f"freeze to Running, to {name}, p90", percentile(samples, 0.9), "ms", note=note)
    ratio = percentile(times[board], 0.5) / percentile(times[simulator], 0.5)
    report.add("downtime, to k32node / to kube32-sim", ratio, "x", aim=DOWNTIME_AIM)
