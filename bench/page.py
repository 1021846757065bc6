"""Bench "page": what the page of the README's thermostat costs the firmware, counted by callgrind."""

import asyncio
import hmac
import shutil
import statistics
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path

import aiohttp
from kube32_build.compile.build import build

from bench.callgrind import Callgrind
from bench.cluster import BIN, BenchCluster
from bench.harness import OUTPUT, Report, sized
from bench.move import SPACE
from bench.programs import BenchFailed, output
from kube32.client.api import ApiClient
from kube32.client.board import RemoteBoard
from kube32.client.devices import RemoteDevice
from kube32.page.format import CONTENT_TYPE

NODE, HEATER_PIN, PASSWORD = "control", 15, "only for the bench"
FILES = {
    "devices.yaml": "page: true\ndevices: {air: {driver: sht4x}, heater: {driver: switch, pins: {pin: 15}}}",
    "rules.yaml": """\
numbers:
  setpoint: {min: 5, max: 30, initial: 23, unit: C}
rules:
- {when: air.temperature_c < setpoint - 0.5, until: air.temperature_c > setpoint + 0.5, then: heater on}
""",
    "secrets.yaml": f"PAGE_PASSWORD: {PASSWORD}",
}
REPEATS, SWITCHES, IDLE_S = sized(50, 2), sized(40, 2), sized(20.0, 0.5)
PAGES, REFRESH_S, SWITCH_PAUSE_S, TIMEOUT_S = 4, 2.0, 0.31, 120
LOAD_AIM_BYTES = 40_000


@dataclass(slots=True)
class _Browser:
    """Sends the page's requests. `received` counts the bytes of headers and bodies."""

    session: aiohttp.ClientSession
    url: str
    key: bytes = PASSWORD.encode()
    nonce: str = ""
    received: int = 0

    def _mac(self, message: bytes) -> bytes:
        return hmac.new(self.key, message, "sha256").hexdigest().encode()

    async def log_in(self) -> None:
        self.key = self._mac(await self.ask("login"))

    async def ask(self, operation: str) -> bytes:
        if not operation:
            return await self._send("GET", "")
        nonce, self.nonce = self.nonce, ""
        nonce = nonce or (await self._send("POST", "nonce")).decode()
        query = f"{operation}&nonce={nonce}"
        return await self._send("POST", query, self._mac(f"{query}\n".encode()))

    async def _send(self, method: str, query: str, body: bytes | None = None) -> bytes:
        async with self.session.request(method, f"{self.url}?{query}", data=body) as response:
            if not response.ok:
                raise BenchFailed(f"the page responded with status {response.status}")
            data = await response.read()
        self.nonce = response.headers.get("Next-Nonce", self.nonce)
        self.received += len(data) + sum(len(b": ".join(header) + b"\r\n") for header in response.raw_headers)
        return data

    async def load(self) -> None:
        for operation in ("", "project", "state", "history"):
            await self.ask(operation)

    async def stay_open(self, delay_s: float) -> None:
        await asyncio.sleep(delay_s)
        while True:
            await self.ask("state")
            await asyncio.sleep(REFRESH_S)


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("page", "The page of three Devices and one rule, on k32node under callgrind")
    if shutil.which("valgrind") is None:
        print("no figures of valgrind: it is not installed; run `make deps`")
        return report.finish()
    program = build("native", target="k32node") / "k32node"
    with BenchCluster() as cluster:
        callgrind = Callgrind(cluster.folder)
        options = ("--control-plane", "--no-ingress", "--listen", "127.0.0.1:0", "--hardware", "devkit")
        node = cluster.sim(NODE, *options, program=program, under=callgrind.command)
        await node.until_ready()
        url, client = _deploy(cluster.folder), cluster.client()
        try:
            async with aiohttp.ClientSession(
                headers={"Content-Type": CONTENT_TYPE}, auto_decompress=False
            ) as session:
                browser = _Browser(session, url)
                await asyncio.sleep(REFRESH_S)
                await browser.log_in()
                await browser.load()
                report.add("size of the first load", browser.received, "B", aim=LOAD_AIM_BYTES)
                await _count(report, browser, callgrind, node.popen.pid)
                await _compare_reactions(report, browser, client)
        finally:
            await client.transport.close()
    return report.finish()


def _deploy(folder: Path) -> str:
    """Returns the page's URL."""
    project = folder / "heating"
    project.mkdir()
    for name, text in FILES.items():
        (project / name).write_text(text, encoding="utf-8")
    said = output([BIN / "kube32-cli", "--kubeconfig", folder / NODE / "kubeconfig", "deploy", project])
    return said.partition("\npage: ")[2].split()[0]


async def _count(report: Report, browser: _Browser, callgrind: Callgrind, pid: int) -> None:
    async def profile(name: str, work: Callable[[], Awaitable[object]], times: int) -> tuple[int, float]:
        callgrind.reset(pid)
        began = time.monotonic()
        for _ in range(times):
            await work()
        seconds = time.monotonic() - began
        return callgrind.dump(pid, OUTPUT / "page" / f"{name}.out").total, seconds

    await asyncio.sleep(IDLE_S)
    idle, idle_s = await profile("idle", lambda: asyncio.sleep(IDLE_S), 1)
    # A shortened run is too short to find the idle rate.
    background = idle / idle_s * sized(1.0, 0.0)
    for name, work in (("refresh", lambda: browser.ask("state")), ("load", browser.load)):
        total, seconds = await profile(name, work, REPEATS)
        report.add(f"instructions of a {name}", (total - background * seconds) / REPEATS / 1e6, "million")
    report.add("instructions of a second without a browser", idle / idle_s / 1e6, "million")


async def _compare_reactions(report: Report, browser: _Browser, client: ApiClient) -> None:
    alone = await _reaction_s(client)
    async with asyncio.TaskGroup() as group:
        pages = [group.create_task(browser.stay_open(REFRESH_S * n / PAGES)) for n in range(PAGES)]
        watched = await _reaction_s(client)
        for page in pages:
            page.cancel()
    report.add(
        "setpoint to pin, four open pages / none", watched / alone, "x", note=f"of {1000 * alone:.0f} ms"
    )


async def _reaction_s(client: ApiClient) -> float:
    """The median time from a new setpoint until the rule has switched the heater."""
    board, times = RemoteBoard(client, NODE), []
    setpoint = RemoteDevice(client, {"metadata": {"namespace": SPACE, "name": "setpoint"}})
    for level in [0, 1] * (SWITCHES // 2):
        await asyncio.sleep(SWITCH_PAUSE_S)
        began = time.perf_counter()
        await setpoint.act({"action": "set", "value": 30 if level else 5})
        while not any(
            (pin["pin"], pin.get("level")) == (HEATER_PIN, level) for pin in (await board.state())["pins"]
        ):
            if time.perf_counter() - began > TIMEOUT_S:
                raise BenchFailed("the rule did not switch the heater")
        times.append(time.perf_counter() - began)
    return statistics.median(times)
