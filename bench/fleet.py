"""Bench "fleet": sites behind upstream Kubernetes. Cost per pod at two sizes, the bridge's latency, idle traffic."""

import asyncio
import json
import statistics
import tempfile
import time
from contextlib import aclosing
from pathlib import Path

import psutil
from kube32_build.rigs.fleet import Fleet

from bench.harness import ROOT, Report, resident_bytes, sized
from kube32.bridge.node import HEARTBEAT_S
from kube32.client.api import ApiClient
from kube32.client.connect import connect
from kube32.model.objects import Obj, name_of

SITES = (sized(2, 1), sized(20, 2))
PODS_PER_SITE, ROUNDS = sized(50, 2), sized(20, 3)
IDLE_S = HEARTBEAT_S * sized(6, 2)
MODULE = ROOT / "examples" / "echo" / "echo.wasm"
UNITS = {"time": "ms", "CPU time": "ms", "memory": "MB", "bridge memory": "MB"}
AUDIT = {
    "apiVersion": "audit.k8s.io/v1",
    "kind": "Policy",
    "omitStages": ["ResponseStarted", "ResponseComplete"],
    "rules": [{"level": "Metadata", "userGroups": ["system:serviceaccounts"]}],
}


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("fleet", "Sites as virtual nodes of kube-apiserver and etcd")
    small, large = [await _measure(report, count) for count in SITES]
    for what in UNITS:
        report.add(f"growth of {what} per pod", large[what] / small[what], "x", aim=1.5)
    return report.finish()


async def _measure(report: Report, count: int) -> dict[str, float]:
    sites = [f"site-{number}" for number in range(count)]
    with tempfile.TemporaryDirectory(prefix="kube32-bench-") as folder:
        policy, audit = Path(folder) / "audit.json", Path(folder) / "audit.log"
        policy.write_text(json.dumps(AUDIT), encoding="utf-8")
        with Fleet(
            Path(folder), flags=[f"--audit-policy-file={policy}", f"--audit-log-path={audit}"]
        ) as fleet:
            image = f"{fleet.registry()}/bench/echo:1"
            fleet.run("kube32-cli", "push", MODULE, "--to", image)
            fleet.run("kubectl", "create", "serviceaccount", "default")
            for site in sites:
                fleet.site(site, "--ephemeral")
                fleet.bridge(site, fleet.account(site))
            upstream, _ = connect(fleet.kubernetes.kubeconfig)
            try:
                costs = await _costs(fleet, upstream, sites, image)
                for what, value in costs.items():
                    report.add(
                        f"{what} per pod, {count} sites, {count * PODS_PER_SITE} pods", value, UNITS[what]
                    )
                writes = sum(map(_is_status_write, audit.read_bytes().split(b"\n")[:-1]))
                report.add(f"status writes per pod, {count} sites", writes / count / PODS_PER_SITE, "", aim=1)
                if count == SITES[0]:
                    await _latency(report, fleet, upstream, sites[0], image)
                    await _idle(report, audit, count)
            finally:
                await upstream.transport.close()
    return costs


def _is_status_write(line: bytes) -> bool:
    about = json.loads(line).get("objectRef", {})
    return (about.get("resource"), about.get("subresource")) == ("pods", "status")


def _pod(name: str, image: str, **spec: str) -> Obj:
    container = {"name": "main", "image": image, "resources": {"limits": {"memory": "64Ki"}}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name},
        "spec": {"containers": [container], **spec},
    }


async def _start(client: ApiClient, pods: list[Obj]) -> float:
    """Creates the pods and returns the seconds until a watch has shown all as Running."""
    version = (await client.list("Pod", "default", label_selector="none")).resource_version
    waiting = set(map(name_of, pods))

    async def create(share: list[Obj]) -> None:
        for pod in share:
            await client.create("Pod", pod, "default")

    begun = time.perf_counter()
    async with asyncio.timeout(900), asyncio.TaskGroup() as group:
        for first in range(8):
            group.create_task(create(pods[first::8]))
        while waiting:
            async with aclosing(client.watch("Pod", "default", resource_version=version)) as events:
                async for _, pod in events:
                    version = pod["metadata"]["resourceVersion"]
                    if pod.get("status", {}).get("phase") == "Running":
                        waiting.discard(name_of(pod))
                    if not waiting:
                        break
    return time.perf_counter() - begun


async def _costs(fleet: Fleet, upstream: ApiClient, sites: list[str], image: str) -> dict[str, float]:
    """CPU time includes Kubernetes; memory is that of sites and bridges."""

    def cpu_s() -> float:
        processes = (fleet.processes | fleet.kubernetes.processes).values()
        return sum(sum(psutil.Process(process.pid).cpu_times()[:2]) for process in processes)

    def memory_mb(prefix: str) -> float:
        return sum(resident_bytes(fleet.processes[prefix + site].pid) for site in sites) / 1e6

    pods = [
        _pod(f"{site}-{number}", image, nodeName=site, runtimeClassName="kube32")
        for number in range(PODS_PER_SITE)
        for site in sites
    ]
    before = cpu_s()
    totals = {
        "time": 1000 * await _start(upstream, pods),
        "CPU time": 1000 * (cpu_s() - before),
        "memory": memory_mb("") + memory_mb("bridge-"),
        "bridge memory": memory_mb("bridge-"),
    }
    return {what: total / len(pods) for what, total in totals.items()}


async def _latency(report: Report, fleet: Fleet, upstream: ApiClient, site: str, image: str) -> None:
    fleet.run("kube32-cli", "push", MODULE, site=site)
    client, _ = connect(fleet.folder / site / "kubeconfig")
    direct, bridged = [], []
    try:
        for number in range(ROUNDS):
            direct.append(1000 * await _start(client, [_pod(f"one-{number}", "wasm://echo")]))
            pod = _pod(f"one-{number}", image, nodeName=site, runtimeClassName="kube32")
            bridged.append(1000 * await _start(upstream, [pod]))
    finally:
        await client.transport.close()
    report.add("creation to Running, in the site", statistics.median(direct), "ms", samples=direct)
    target = statistics.median(direct) + 100
    note = "the bridge may add 100 ms"
    report.add(
        "binding to Running, in Kubernetes",
        statistics.median(bridged),
        "ms",
        aim=target,
        note=note,
        samples=bridged,
    )


async def _idle(report: Report, audit: Path, sites: int) -> None:
    await asyncio.sleep(3)
    seen = audit.read_bytes().count(b"\n")
    await asyncio.sleep(IDLE_S)
    resources = [
        json.loads(line)["objectRef"]["resource"] for line in audit.read_bytes().split(b"\n")[seen:-1]
    ]
    report.add("requests of an idle site", len(resources) / sites * 60 / IDLE_S, "per minute")
    report.add(
        "heartbeats among them",
        100 * resources.count("leases") / len(resources),
        "%",
        aim=100,
        more_is_better=True,
    )
