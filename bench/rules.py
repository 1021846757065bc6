"""Bench "rules": the memory of 32 rules on a Cardputer, and how soon an edit is in effect."""

import asyncio
import statistics
import time
from pathlib import Path

from kube32_build.compile.build import build, need_32_bits

from bench.cluster import BIN, BenchCluster
from bench.harness import Report, sized
from bench.memory import heap_of
from bench.move import SPACE
from bench.programs import BenchFailed
from kube32.client.board import RemoteBoard
from kube32.client.cluster import Cluster
from kube32.contract import limits_for
from kube32.deploy import rules
from kube32.deploy.plan import Options
from kube32.formats import quantity
from kube32.model.footprint import pool_overhead
from kube32.model.objects import Obj
from kube32.operations import rollout
from kube32.rules.objects import MEMORY

NODE = "card"
HELD, TIMED, EDITED = 3, 4, 5
DEVICES: dict[str, Obj] = {
    "air": {"driver": "sht4x"},
    "button": {"driver": "button", "pins": {"pin": 0}},
    "heater": {"driver": "switch", "pins": {"pin": HELD}},
    "valve": {"driver": "switch", "pins": {"pin": TIMED}},
    "fan": {"driver": "switch", "pins": {"pin": EDITED}},
}
EDITS, TIMER_S = sized(10, 1), sized(40, 5)
MEMORY_AIM_BYTES, EDIT_AIM_MS = 16 << 10, 1000.0


def rules_text(edit: int) -> str:
    """An odd edit turns the fan on, and an even one turns it off. The simulated air has 22 °C."""
    entries = [
        "when: air.temperature_c < 25, until: air.temperature_c > 26, then: heater on",
        f"when: button.pressed, then: [wait {TIMER_S}s, valve on]",
        f"while: air.temperature_c > {10 if edit % 2 else 30}.{edit}, then: fan on",
    ]
    for number in range(29):
        when = (
            f"at 03:{number:02} on weekends",
            f"air.humidity_pct > {60 + number}",
            f"air.temperature_c > {30 + number}",
        )[number % 3]
        entries.append(f"when: {when}, if: not heater.on, then: valve on for {number % 5 + 1}m")
    return "timezone: Europe/Berlin\nrules:\n" + "".join(f"- {{{entry}}}\n" for entry in entries)


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    need_32_bits("cardputer")
    program = build("cardputer", target="k32node") / "k32node"
    report = Report("rules", "32 rules and five Devices on a Cardputer, in its counted heap")
    with BenchCluster() as cluster:
        await cluster.control_plane()
        console = cluster.folder / "console"
        hardware = ("--hardware", "cardputer-adv", "--sim-i2c", "sht4x", "--console", str(console))
        await cluster.join(NODE, program, *hardware).until_ready()
        client = cluster.client()
        try:
            await _measure(report, cluster, Cluster(client, SPACE, "", "", ""), console)
        finally:
            await client.transport.close()
    return report.finish()


async def _measure(report: Report, bench: BenchCluster, cluster: Cluster, console: Path) -> None:
    file, board = bench.folder / "rules.yaml", RemoteBoard(cluster.client, NODE)
    kubeconfig = bench.folder / "control" / "kubeconfig"

    async def level(number: int) -> bool:
        return bool(next(pin["level"] for pin in (await board.state())["pins"] if pin["pin"] == number))

    async def used() -> int:
        """The least of several samples, which leaves out requests in progress and spare connections."""
        heaps = [await heap_of(console) for _ in range(3)]
        return min(heap["usedBytes"] + heap["podPoolOccupiedBytes"] for heap in heaps)

    async def edit_ms(edit: int, *, is_command: bool) -> float:
        file.write_text(rules_text(edit))
        began = time.perf_counter()
        if is_command:
            words = (BIN / "kube32-cli", "--kubeconfig", kubeconfig, "rules", "apply", file)
            await (await asyncio.create_subprocess_exec(*words, stdout=asyncio.subprocess.DEVNULL)).wait()
        else:
            await rules.apply(cluster, file, Options(), report=lambda _: None)
        taken = time.perf_counter() - began
        if await level(EDITED) != edit % 2:
            raise BenchFailed("the edit was not in effect when apply returned")
        return 1000 * taken

    for name, spec in DEVICES.items():
        device = {"metadata": {"name": name}, "spec": spec | {"nodeName": NODE}}
        await rollout.wait_for_driver(cluster, await cluster.client.create("Device", device, SPACE))
    before = await used()
    await edit_ms(0, is_command=False)
    budget = int(quantity.parse(MEMORY)) + pool_overhead(limits_for("board"))
    report.add("32 rules, of the pod budget", budget, "B", aim=MEMORY_AIM_BYTES, note="limit and overhead")
    report.add("32 rules, heap and pool", await used() - before, "B", aim=MEMORY_AIM_BYTES)

    await board.request("PUT", "pins", "0", body=b"low")
    pressed = time.monotonic()
    await asyncio.sleep(0.5)
    for what, is_command in (("edit in effect", False), ("edit in effect, with the command's start", True)):
        times = [await edit_ms(edit, is_command=is_command) for edit in range(1, 2 * ((EDITS + 1) // 2) + 1)]
        report.add(what, statistics.median(times), "ms", aim=EDIT_AIM_MS, samples=times)
    was_running = not await level(TIMED)
    while time.monotonic() - pressed < 3 * TIMER_S:
        if await level(TIMED):
            break
        await asyncio.sleep(0.02)
    late_s = time.monotonic() - pressed - TIMER_S
    log = await cluster.client.raw("GET", f"/api/v1/namespaces/{SPACE}/pods/rules/log")
    async with log:
        disturbed = (
            (await log.read()).count(b"heater off")
            + (not await level(HELD))
            + (was_running and abs(late_s) > 1)
        )
    note = (
        f"a timer of {TIMER_S} s was {late_s:.2f} s late"
        if was_running
        else "the timer ended during the edits"
    )
    report.add("outputs and timers disturbed", disturbed, "", aim=0, note=note)
