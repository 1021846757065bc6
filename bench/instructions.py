"""Bench "instructions": the CPU work of the firmware's control plane, counted by callgrind.

With KUBE32_BENCH_BASELINE set to the k32node of another revision, it also reports the ratios to that program.
The profiles are kept in build/bench/instructions.
"""

import asyncio
import os
import shutil
import socket
import time
from collections.abc import Awaitable, Callable
from pathlib import Path
from urllib.parse import urlsplit

from kube32_build.compile.build import build

from bench import pods
from bench.callgrind import Callgrind, Profile
from bench.cluster import BIN, BenchCluster
from bench.harness import OUTPUT, Report, sized
from bench.link import plaintext_token
from bench.move import SPACE, pod_of, push, until_running
from bench.programs import output
from kube32.client.kubeconfig import load_kubeconfig
from kube32.contract import LIMITS
from kube32.system.sockets import free_port

HANDSHAKES, MIGRATIONS, PODS = sized(8, 1), sized(4, 1), sized(3, 1)
IDLE_S = sized(60.0, 0.5)
# After a change, kubelets and the journal take up to this long to finish their work.
SETTLE_S = sized(2.5 * LIMITS.node_status_ms / 1000, 0.0)
PAUSE_S = sized(2.0, 0.0)
NODES = ("control", "worker")

HANDSHAKE, IDLE, MIGRATION = "TLS handshake", "idle minute", "migration, in total"
REST = "migration, without TLS handshakes and SHA-256"
AIMS = {IDLE: 12 / 34, MIGRATION: 50 / 150}
_GREETS, _HASHES = r"^mbedtls_ssl_handshake$", r"kube32::Sha256::"


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("instructions", "Instructions of k32node as a control plane, counted by callgrind")
    if shutil.which("valgrind") is None:
        print("no figures of valgrind: it is not installed; run `make deps`")
        return report.finish()
    figures = await measure(build("native", target="k32node") / "k32node", "current")
    for what, count in figures.items():
        report.add(what, count / 1e6, "million")
    if baseline := os.environ.get("KUBE32_BENCH_BASELINE"):
        for what, count in (await measure(Path(baseline).absolute(), "baseline")).items():
            if count:
                note = f"of {count / 1e6:.1f} million"
                report.add(f"{what} / baseline", figures[what] / count, "x", aim=AIMS.get(what), note=note)
    return report.finish()


async def measure(program: Path, label: str) -> dict[str, float]:
    """The figures of one program, which runs the control plane and a plaintext worker."""
    with BenchCluster() as cluster:
        plane = _ControlPlane(cluster, program, OUTPUT / "instructions" / label)
        await plane.populate()
        await asyncio.sleep(SETTLE_S)
        idle, idle_s = await plane.profile("idle", lambda: asyncio.sleep(IDLE_S), 1)
        greeted, greeted_s = await plane.profile("handshakes", plane.handshake, HANDSHAKES)
        moved, moved_s = await plane.profile("migrations", plane.migrate, MIGRATIONS)
    # A shortened run is too short to find the idle rate.
    background = idle.total / idle_s * sized(1.0, 0.0)
    handshakes, migrations = greeted.total - background * greeted_s, moved.total - background * moved_s
    return {
        HANDSHAKE: handshakes / HANDSHAKES,
        IDLE: idle.total / idle_s * 60,
        MIGRATION: migrations / MIGRATIONS,
        REST: (migrations - moved.within(_GREETS) - moved.within(_HASHES)) / MIGRATIONS,
    }


class _ControlPlane:
    """k32node under callgrind, and the operations that are measured."""

    def __init__(self, cluster: BenchCluster, program: Path, profiles: Path) -> None:
        self._cluster, self._program, self._profiles = cluster, program, profiles
        folder = cluster.folder / "control"
        self._kubeconfig = folder / "kubeconfig"
        self._callgrind = Callgrind(cluster.folder)
        self._plain = f"127.0.0.1:{free_port()}"
        self._migrations = 0
        self._process = cluster.sim(
            "control",
            *("--control-plane", "--enable-flash", "--no-ingress"),
            *("--listen", "127.0.0.1:0", "--plain", self._plain),
            program=program,
            under=self._callgrind.command,
        )

    async def populate(self) -> None:
        """Joins the worker and starts the pods."""
        await self._process.until_ready()
        client = self._cluster.client()
        try:
            options = ("--join", f"http://{self._plain}", "--token", await plaintext_token(client, NODES[1]))
            await self._cluster.sim(NODES[1], *options, program=self._program).until_ready()
            await push(client, "counter", pods.stateful(1))
            for number in range(PODS):
                pod = pod_of(f"pod-{number}", 1, NODES[number % 2])
                pod["spec"]["containers"][0]["image"] = "wasm://counter"
                await client.create("Pod", pod, SPACE)
                await until_running(client, f"pod-{number}")
        finally:
            await client.transport.close()

    async def profile(
        self, name: str, operation: Callable[[], Awaitable[None]], times: int
    ) -> tuple[Profile, float]:
        """Repeats an operation; returns the counts and the seconds that they cover."""
        self._callgrind.reset(self._process.popen.pid)
        begun = time.monotonic()
        for _ in range(times):
            await operation()
        seconds = time.monotonic() - begun
        return self._callgrind.dump(self._process.popen.pid, self._profiles / f"{name}.out"), seconds

    async def handshake(self) -> None:
        """Connects without a client certificate, as kubectl with a token does."""
        access = load_kubeconfig(self._kubeconfig)
        server = urlsplit(access.server)
        assert access.ssl_context is not None
        with socket.create_connection((server.hostname, server.port or 443)) as connection:
            access.ssl_context.wrap_socket(connection, server_hostname=server.hostname).close()
        await self._pause()

    async def migrate(self) -> None:
        """Migrates a pod to the other node with the CLI."""
        self._migrations += 1
        target = NODES[self._migrations % 2]
        environment = {**os.environ, "KUBECONFIG": str(self._kubeconfig)}
        output([BIN / "kube32-cli", "move", "pod-0", "--to", target], environment=environment)
        await self._pause()

    async def _pause(self) -> None:
        await asyncio.sleep(PAUSE_S)
        self._callgrind.until_quiet(self._process.popen.pid)
