"""Bench "link": a live migration to a Cardputer over TLS and in plaintext, in turn."""

import statistics
from pathlib import Path

import orjson
from kube32_build.compile.build import build, need_32_bits

from bench import pods
from bench.cluster import BenchCluster
from bench.harness import Report, machine_load, sized
from bench.move import SPACE, move_pod, pod_of, push, until_running
from bench.programs import BenchFailed
from kube32.client.api import ApiClient
from kube32.contract import JOIN_PATH
from kube32.system.sockets import free_port

ROUNDS = sized(30, 1)
LINKS = ("tls", "plaintext")
TARGET_RATIO = 1.5


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    need_32_bits("cardputer")
    program = build("cardputer", target="k32node") / "k32node"
    if not program.exists():
        raise BenchFailed("the Cardputer's k32node needs mbedTLS in 32 bits")
    report = Report("link", f"Migrations of a 64 KiB pod to a Cardputer in its counted heap ({ROUNDS} each)")
    times: dict[str, list[tuple[float, float]]] = {link: [] for link in LINKS}
    with BenchCluster() as cluster:
        plain = f"127.0.0.1:{free_port()}"
        await cluster.sim("control", "--listen", "127.0.0.1:0", "--plain", plain, "--ephemeral").until_ready()
        client = cluster.client()
        try:
            await cluster.join("tls", program).until_ready()
            join = ("--join", f"http://{plain}", "--token", await plaintext_token(client, "plaintext"))
            await cluster.sim("plaintext", *join, program=program).until_ready()
            await push(client, "pod", pods.stateful(1))
            pod = pod_of("pod", 1, "control")
            await client.create("Pod", pod, SPACE)
            await until_running(client, "pod")
            for number in range(ROUNDS + 1):
                for link in LINKS if number % 2 else reversed(LINKS):
                    measured = await move_pod(client, "pod", link)
                    await move_pod(client, "pod", "control")
                    if number:  # the first round downloads the module
                        times[link].append(measured)
        finally:
            await client.transport.close()
    for column, what in enumerate(("downtime", "whole migration")):
        medians = []
        for link in LINKS:
            samples = [row[column] for row in times[link]]
            medians.append(statistics.median(samples))
            report.add(f"{what}, {link}", medians[-1], "ms", samples=samples)
        ratio = medians[0] / medians[1]
        report.add(f"{what}, TLS / plaintext", ratio, "x", aim=TARGET_RATIO, note=machine_load())
    return report.finish()


async def plaintext_token(client: ApiClient, node: str) -> str:
    """Adds a plaintext worker and returns its token."""
    join = {"apiVersion": "kube32.io/v1", "kind": "Join", "spec": {"nodeName": node, "plain": True}}
    headers = {"Content-Type": "application/json"}
    async with await client.raw("POST", JOIN_PATH, headers=headers, body=orjson.dumps(join)) as response:
        await client.check(response)
        return str(orjson.loads(await response.read())["status"]["token"])
