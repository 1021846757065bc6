"""Pulse counting, and the drivers for a pulse meter, a DHT11 and OLED displays."""

import asyncio
import struct
from typing import Any

from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.remote_calls import BUFFER, MEMORY
from kube32.contract import ABI
from kube32.model.hardware.parts import from_option
from kube32.model.objects import Obj

PERM, IO, FAULT, BUSY, INVAL = (
    ABI.errors[f"K32_ERR_{name}"] for name in ("PERM", "IO", "FAULT", "BUSY", "INVAL")
)
_PULL_UP = ABI.constants["K32_GPIO_INPUT_PULLUP"]


@on_each_board()
async def pulse_counter(b: Bench) -> None:
    async def reaches(result: int) -> None:
        await b.s.until(
            f"k32_pulse_count to return {result}",
            lambda: b.call("a", "k32_pulse_count", 1, 0, 1000, BUFFER),
            result.__eq__,
        )

    more = [pin for pin in b.layout.free if pin > 3][:4]
    await b.start("a", " ".join(f"esp32.io/gpio-{pin}" for pin in (1, *more)))
    await b.expect(0, "a", "esp32_gpio_set_mode", 1, _PULL_UP)
    await reaches(0)
    await b.put("pulses/1", b"low 20 5000 10000")
    await reaches(20)
    latest, previous, now = struct.unpack_from("<3Q", b.buffer)
    b.s.expect("microseconds between the last two pulses", (latest - previous, now > latest), (10000, True))
    await b.put("pulses/1", b"low 0 1 2")
    await b.put("pulses/1", b"low 100000 1 2")
    await reaches(IO)
    await b.put("pulses/1", b"low 0 1 2")
    await reaches(20)
    for train in (b"low 1 5 5", b"open 1 5 9", b"low 100001 5 9", b"low 1 0 9", b"low 1 5", b"low -1 5 9"):
        await b.put("pulses/1", train, 400)
    await b.put("pulses/19", b"low 1 5 9", 404)
    for result, *arguments in (
        (PERM, 2, 0, 0, BUFFER),
        (FAULT, 1, 0, 0, MEMORY - 23),
        (INVAL, 1, 2, 0, BUFFER),
        (INVAL, 1, 0, 1000001, BUFFER),
    ):
        await b.expect(result, "a", "k32_pulse_count", *arguments)
    for pin, result in zip(more, (0, 0, 0, BUSY), strict=False):
        await b.expect(0, "a", "esp32_gpio_set_mode", pin, _PULL_UP)
        b.s.expect(f"counter on GPIO {pin}", await b.call("a", "k32_pulse_count", pin, 0, 0, BUFFER), result)
    await b.expect(0, "a", "esp32_gpio_set_mode", 1, ABI.constants["K32_GPIO_OUTPUT"])
    await b.expect(INVAL, "a", "k32_pulse_count", 1, 0, 1000, BUFFER)
    await b.expect(0, "a", "esp32_gpio_set_mode", 1, _PULL_UP)
    await reaches(0)


@on_each_board()
async def debounced_input(b: Bench) -> None:
    async def reads(*levels: int) -> None:
        for level in levels:
            await b.expect(level, "a", "esp32_gpio_read", 1)

    per_ms = ABI.constants["K32_GPIO_DEBOUNCE_MS"]
    more = [pin for pin in b.layout.free if pin > 3][: b.limits.node_debounced_inputs]
    await b.start("a", " ".join(f"esp32.io/gpio-{pin}" for pin in (1, *more)))
    for mode in (ABI.constants["K32_GPIO_OUTPUT"] + per_ms, _PULL_UP + 1001 * per_ms, 4 + per_ms, -per_ms):
        await b.expect(INVAL, "a", "esp32_gpio_set_mode", 1, mode)
    await b.expect(0, "a", "esp32_gpio_set_mode", 1, _PULL_UP + 30 * per_ms)
    # Nobody reads the pin during a train, as if the node had stalled.
    for train, levels in ((b"low 12 3000 16000", (1, 1)), (b"low 1 100000 200000", (0, 1, 1))):
        await reads(1)
        await b.put("pulses/1", train)
        await asyncio.sleep(0.25)
        await reads(*levels)
    for count, pin in enumerate(more, 2):
        result = BUSY if count > b.limits.node_debounced_inputs else 0
        await b.expect(result, "a", "esp32_gpio_set_mode", pin, _PULL_UP + per_ms)
    b.s.expect("a counter beside them", await b.call("a", "k32_pulse_count", 1, 0, 1000, BUFFER), 0)


async def _start(b: Bench, driver: str, **spec: Any) -> None:
    if (await b.s.send("GET", b.s.path("Module", f"driver-{driver}"))).code == 404:
        b.s.delete_afterwards("Module", f"driver-{driver}")
    await b.s.create("Device", driver, spec={"driver": driver, "nodeName": b.node, "intervalMs": 250, **spec})


async def _shows(b: Bench, *texts: str) -> None:
    async def read() -> Obj:
        return dict(await b.remote.screens(await b.remote.state()))

    await b.s.until(f"the display to show {texts}", read, lambda found: all(map(found["oled"].shows, texts)))
    b.s.observe(f"pixels with {texts}", (await b.remote.state())["parts"]["oled"])


@on_each_board()
async def display_of_readings(b: Bench) -> None:
    """A Cardputer has no pins to spare, so it shows its chip's temperature."""
    has_pins = {4, 5} <= set(b.layout.free)
    chip = "ssd1306" if has_pins else "sh1106"
    await b.plug({"oled": from_option(chip)[chip]} | from_option("dht11:4" if has_pins else ""))
    lines = {"line1": "{dht11.temperature_c:.1f} °C", "size1": 2, "line2": "{pulse-meter.energy_kwh} kWh"}
    await _start(b, chip, config=lines | {"line3": "Chip: {chip-temp.temperature_c:.0f}"})
    await _shows(b, "-- °C", "-- kWh", "Chip: --")
    pod = await b.s.get("Pod", f"{chip}-driver")
    b.s.observe("the driver's topics", pod["metadata"]["annotations"]["kube32.io/event-topics"])
    b.s.observe("the driver's container", pod["spec"]["containers"])
    drivers = ["dht11", "pulse-meter"] if has_pins else ["chip-temp"]
    if has_pins:
        await b.put("parts/dht11", {"temperature_c": -3.4})
        await _start(b, "dht11", pins={"pin": 4})
        await _start(b, "pulse-meter", pins={"pin": 5})
        await _shows(b, "-3.4 °C", "0 kWh")
        await b.put("pulses/5", b"low 25 5000 10000")
        await _shows(b, "-3.4 °C", "0.025 kWh")
    else:
        await _start(b, "chip-temp")
        await _shows(b, "Chip: 40")
    await b.s.call(
        "POST", b.s.path("Pod", f"{chip}-driver", "proxy") + "/", {"action": "show", "text": "Grüße"}
    )
    await _shows(b, "Grüße")
    for driver in (chip, *drivers):
        await b.s.delete("Device", driver)
        await b.delete(f"{driver}-driver")
