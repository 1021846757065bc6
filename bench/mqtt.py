"""Bench "mqtt": from a button to a subscriber of mosquitto, and from an MQTT command to a pin."""

import asyncio
import base64
import statistics
import time
from collections.abc import Callable
from contextlib import AsyncExitStack
from pathlib import Path

import orjson
from kube32_build.compile.build import build

from bench.cluster import BIN, BenchCluster
from bench.harness import Report, percentile, sized
from bench.move import SPACE
from bench.programs import BenchFailed
from kube32.client.board import RemoteBoard
from kube32.conformance.broker import USERNAME, Broker, Recorder, find_mosquitto

ROUNDS = sized(50, 2)
AIM_MS = 50.0
BASE = f"kube32/default/{SPACE}"
BUTTON, RELAY = 0, 4


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    if find_mosquitto() is None:
        raise BenchFailed("mosquitto is not installed; run make deps")
    firmware = build("native", target="k32node") / "k32node"
    report = Report("mqtt", "Devices on a k32node worker, through each control plane and mosquitto")
    for name, program, options in (
        ("kube32-sim", BIN / "kube32-sim", ()),
        ("k32node", firmware, ("--control-plane",)),
    ):
        async with AsyncExitStack() as stack:
            cluster = stack.enter_context(BenchCluster())
            await cluster.sim(
                "control", "--listen", "127.0.0.1:0", "--ephemeral", *options, program=program
            ).until_ready()
            await cluster.join("desk", firmware, "--hardware", "devkit").until_ready()
            for what, times in (await _measure(cluster, stack)).items():
                report.add(f"{what}, {name}", statistics.median(times), "ms", aim=AIM_MS, samples=times)
                report.add(f"{what}, 95th percentile, {name}", percentile(times, 0.95), "ms", aim=AIM_MS)
    return report.finish()


async def _measure(cluster: BenchCluster, stack: AsyncExitStack) -> dict[str, list[float]]:
    broker, api = Broker(cluster.folder / "broker"), cluster.client()
    stack.push_async_callback(api.transport.close)
    stack.push_async_callback(broker.stop)
    await broker.start()
    client = await stack.enter_async_context(broker.client())
    data = {"url": broker.url, "username": USERNAME, "password": broker.password}
    encoded = {key: base64.b64encode(value.encode()).decode() for key, value in data.items()}
    await api.create("Secret", {"metadata": {"name": "kube32-mqtt"}, "data": encoded}, "kube-system")
    for driver, pin in (("button", BUTTON), ("switch", RELAY)):
        spec = {"driver": driver, "nodeName": "desk", "pins": {"pin": pin}}
        await api.create("Device", {"metadata": {"name": driver}, "spec": spec}, SPACE)
        await _until(client, f"{driver}/availability", lambda payload: payload == "online")
    board = RemoteBoard(api, "desk")
    return {
        "button to broker": [await _press_ms(board, client, number) for number in range(ROUNDS)],
        "command to pin": [await _command_ms(board, client, number % 2 == 0) for number in range(ROUNDS)],
    }


async def _until(client: Recorder, topic: str, holds: Callable[[str], bool]) -> None:
    async with asyncio.timeout(120):
        while not ((payload := client.latest.get(f"{BASE}/{topic}")) and holds(payload)):
            client.arrived.clear()
            await client.arrived.wait()


async def _press_ms(board: RemoteBoard, client: Recorder, number: int) -> float:
    """It includes the request that sets the simulated pin, and the driver's polling and debouncing."""

    async def set_level(level: bytes) -> float:
        await asyncio.sleep(0.1 + number * 7 % 50 / 1000)  # so that presses fall on every phase of the tick
        began = time.perf_counter()
        request = asyncio.create_task(board.request("PUT", "pins", str(BUTTON), body=level))
        await _until(
            client,
            "button/state",
            lambda state: orjson.loads(state)["readings"]["pressed"] == (level == b"low"),
        )
        taken = time.perf_counter() - began
        await request
        return 1000 * taken

    pressed_ms = await set_level(b"low")
    await set_level(b"open")
    return pressed_ms


async def _command_ms(board: RemoteBoard, client: Recorder, is_on: bool) -> float:
    """Until the driver's report of the new state is back, so it is an upper bound. The pin is checked afterwards."""
    await asyncio.sleep(0.05)
    began = time.perf_counter()
    await client.publish(f"{BASE}/switch/set", "on" if is_on else "off")
    await _until(client, "switch/state", lambda state: orjson.loads(state)["readings"]["on"] == is_on)
    taken = time.perf_counter() - began
    if next(pin["level"] for pin in (await board.state())["pins"] if pin["pin"] == RELAY) != is_on:
        raise BenchFailed("the switch reported a state that its pin does not have")
    return 1000 * taken
