"""SPI, LED strips and timed edges on simulated boards. They need GPIO 0, 1 and 2."""

import asyncio
import struct
import zlib
from itertools import pairwise

from kube32.conformance import pods
from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.errors import Unmet
from kube32.conformance.remote_calls import BUFFER, MEMORY
from kube32.contract import ABI

_PERM, _IO, _BADF, _FAULT, _INVAL = (
    ABI.errors[f"K32_ERR_{name}"] for name in ("PERM", "IO", "BADF", "FAULT", "INVAL")
)
_PINS = "esp32.io/gpio-input-0 esp32.io/gpio-1 esp32.io/gpio-2"
_OUTPUT, _PULL_UP = 1, 2
_RISING, _FALLING, _BOTH = 1, 2, 3
_EDGE = struct.Struct("<IQ")


async def _fall(b: Bench, pin: int) -> None:
    for level in (1, 0):
        await b.expect(0, "a", "esp32_gpio_write", pin, level)


@on_each_board()
async def spi(b: Bench) -> None:
    await b.start("a", f"{_PINS} esp32.io/spi")
    await b.expect(_PERM, "a", "k32_strip_write", 1, BUFFER, 3, 0)
    await b.expect(_BADF, "a", "k32_spi_transfer", 1, BUFFER, 1)
    for result, *arguments in (
        (_PERM, 36, 2, -1, 1000, 0),  # the clock of a Cardputer's display
        (_PERM, 1, 0, -1, 1000, 0),
        (_PERM, 1, 2, 39, 1000, 0),  # the data of its card
        (_INVAL, 1, 2, 2, 1000, 0),
        (_INVAL, 1, 2, 0, 999, 0),
        (_INVAL, 1, 2, 0, 1000, 8),
        (0, 1, 2, -1, 80_000_000, 3),
    ):
        await b.expect(result, "a", "k32_spi_open", *arguments)
    await b.expect_pin(1, mode="output", level=1)
    await b.expect(_PERM, "a", "k32_spi_transfer", 36, BUFFER, 1)
    await b.expect(_FAULT, "a", "k32_spi_transfer", 1, MEMORY - 1, 2)
    await b.expect(_FAULT, "a", "k32_spi_transfer", 1, 0, 0, MEMORY - 1, 2)
    await b.expect(0, "a", "k32_spi_transfer", 1)
    data = bytes(range(250)) * 3
    await b.expect(900, "a", "k32_spi_transfer", 1, BUFFER, 750, BUFFER, 900, 0xA5, data=data)
    sent = data + b"\xa5" * 150
    traffic = {
        "hz": 40_000_000,
        "mode": 3,
        "bytes": 900,
        "crc32": zlib.crc32(sent),
        "sent": sent[-256:].hex(),
    }
    b.s.expect("SPI traffic", (await b.remote.state())["spi"]["1"], traffic)

    async def read(expected: str) -> None:
        count = len(expected) // 2
        await b.expect(count, "a", "k32_spi_transfer", 1, 0, 0, BUFFER, count)
        b.s.expect("received bytes", b.buffer[:count].hex(), expected)

    await b.expect(0, "a", "k32_spi_open", 1, -1, 0, 10_000, 0)  # without MOSI, a part hears ff
    await b.put("spi-peers/2", b"0:1", 400)
    await b.put("spi-peers/2", b":0c8001\nffff:1234\n00:99", undo=b"")
    await b.expect(0, "a", "esp32_gpio_write", 2, 1)
    await read("ffff")
    for _ in range(2):
        await _fall(b, 2)
        await read("0c")
        await read("801234ff")
    await b.delete("a")
    await b.expect_pin(1, mode="input")


async def _shows(b: Bench, pin: int, colors: str, size: int = 3) -> None:
    await b.s.until(
        f"the strip on GPIO {pin} to show {colors:.24}",
        b.remote.state,
        lambda state: state["strips"][str(pin)] == {"pixelBytes": size, "colors": colors},
    )


@on_each_board()
async def strips(b: Bench) -> None:
    await b.start("a", f"{_PINS} esp32.io/strip")
    for result, *arguments in (
        (_PERM, 0, BUFFER, 3, 0),
        (_FAULT, 1, MEMORY - 2, 3, 0),
        (_INVAL, 1, BUFFER, 0, 0),
        (_INVAL, 1, BUFFER, 4, 0),
        (_INVAL, 1, BUFFER, 3, 2),
        (_INVAL, 1, BUFFER, 3, 8),
    ):
        await b.expect(result, "a", "k32_strip_write", *arguments)
    await b.expect(900, "a", "k32_strip_write", 1, BUFFER, 900, 0, data=b"\x12\xff\x81" * 300)
    await b.expect(8, "a", "k32_strip_write", 2, BUFFER, 8, 7, data=bytes(range(8)))
    await b.expect(3, "a", "k32_strip_write", 1, BUFFER, 3, 0, data=b"\x01\x02\x03")
    await _shows(b, 1, "020103" + "ff1281" * 299)
    await b.expect_pin(1, mode="output", level=0)
    await b.expect(0, "a", "k32_gpio_timeout", 1, 0, 20)
    await _shows(b, 1, "00" * 900)
    await _shows(b, 2, "0001020304050607", 4)
    await b.delete("a")
    await _shows(b, 2, "00" * 8, 4)
    await b.expect_pin(2, mode="input")

    if {4, 5, 6} <= set(b.layout.free):
        for name, pin in (("b", 4), ("c", 5), ("d", 6)):
            await b.start(name, "esp32.io/rmt-tx", rmt_tx=f"pin={pin}")
        await b.expect_unschedulable("not enough free RMT channels", "esp32.io/gpio-1 esp32.io/strip")
        await b.delete("b")  # the channel with DMA is not the one that becomes free
        await b.start("a", "esp32.io/gpio-1 esp32.io/strip")
        await b.expect(3, "a", "k32_strip_write", 1, BUFFER, 3, 0, data=b"abc")
        await b.expect(1, "d", "esp32_rmt_send", BUFFER, 1, data=b"\x09")
        await b.expect_unschedulable("not enough free RMT channels", "esp32.io/rmt-tx", rmt_tx="pin=4")


@on_each_board()
async def strip_driver(b: Bench) -> None:
    await b.device("shelf", "strip", pins={"pin": 1}, config={"pixels": 300})
    await pods.ready(b.s, "shelf-driver")
    path = b.s.path("Pod", "shelf-driver", "proxy/")
    await b.s.call("POST", path, {"action": "set", "on": True, "color": "#FF8000", "brightness_pct": 50})
    await _shows(b, 1, "402000" * 300)
    await b.s.compare("an invalid color", 400, "POST", path, {"action": "set", "color": "red"})
    await b.delete_device("shelf")
    await _shows(b, 1, "00" * 900)


async def _take(b: Bench, count: int) -> tuple[list[int], list[tuple[int, int]]]:
    """The microseconds between the next edges, and each one's pin and levels."""
    found: list[tuple[int, int]] = []
    while len(found) < count:
        taken = await b.call("a", "k32_edges_read", BUFFER, _EDGE.size * min(80, count - len(found)), 1000)
        if taken <= 0:
            raise Unmet(f"{b.node}: k32_edges_read returned {taken} after {len(found)} of {count} edges")
        found += _EDGE.iter_unpack(b.buffer[: _EDGE.size * taken])
    gaps = [(later - earlier) % 2**32 for (earlier, _), (later, _) in pairwise(found)]
    return gaps, [(word & 0xFF, word >> 8) for _, word in found]


@on_each_board()
async def edges(b: Bench) -> None:
    await b.start("a", f"{_PINS} esp32.io/edges")
    await b.expect(_PERM, "a", "k32_edges_watch", 4, _BOTH, 0)
    await b.expect(_INVAL, "a", "k32_edges_watch", 1, 4, 0)
    await b.expect(_INVAL, "a", "k32_edges_watch", 1, _BOTH, 2049)
    await b.expect(_FAULT, "a", "k32_edges_read", MEMORY - 11, 12, 0)
    await b.expect(_INVAL, "a", "k32_edges_read", BUFFER, 11, 0)
    await b.expect(_INVAL, "a", "k32_edges_read", BUFFER, 12, 1001)
    for body in (b"low 1 -", b"low 2 - 5", b"low 1 - 0", b"low 1 19 5", b"low 100001 - 5 5"):
        await b.put("signals/1", body, 400)
    for body in (b"1 1 4000", b"19 1 4000", b"2 1 3", b"2 -100001 4000"):
        await b.put("encoders/1", body, 400)
    for pin in (1, 2):
        await b.put(f"pins/{pin}", b"high", undo=b"open")
        await b.expect(0, "a", "k32_edges_watch", pin, _BOTH, 200)
    await b.expect(0, "a", "k32_edges_read", BUFFER, 12, 5)
    await b.put("encoders/1", b"2 50 4000")
    forward = [(1, 0b101), (2, 0b001), (1, 0b011), (2, 0b111)]
    b.s.expect("an encoder at 1,000 edges a second", await _take(b, 200), ([1000] * 199, forward * 50))

    await b.put("encoders/1", b"2 -51 4")
    await b.expect(0, "a", "k32_edges_watch", 0, _BOTH, 0)
    await asyncio.sleep(0.01)  # the turn has ended then
    backward = [(2, 0b011), (1, 0b001), (2, 0b101), (1, 0b111)]
    b.s.expect("the edges before an overflow", (await _take(b, 200))[1], backward * 50)
    await b.expect(_IO, "a", "k32_edges_read", BUFFER, 12, 0)
    await b.put("signals/2", b"low 2 - 9000 4500 560 40000")
    b.s.expect("received pulses", (await _take(b, 8))[0], [9000, 4500, 560, 40000, 9000, 4500, 560])

    await b.expect(0, "a", "esp32_gpio_set_mode", 2, _PULL_UP)
    await b.expect(0, "a", "k32_edges_watch", 1, _FALLING, 0)
    await b.put("encoders/1", b"2 2 400")
    b.s.expect("only the falling edges of one pin", await _take(b, 2), ([400], [(1, 0b101)] * 2))
    await b.expect(0, "a", "k32_edges_read", BUFFER, 12, 5)

    await b.put("pins/2", b"open")
    await b.expect(0, "a", "esp32_gpio_set_mode", 2, _OUTPUT)
    await b.expect(_INVAL, "a", "k32_edges_watch", 2, _RISING, 0)
    await b.expect(0, "a", "k32_edges_watch", 1, 0, 0)
    await b.put("signals/1", b"high 1 2 5800", undo=b"high 0 - 1")
    await b.expect(0, "a", "k32_edges_watch", 1, _BOTH, 0)
    for _ in range(2):
        await _fall(b, 2)
        b.s.expect("an echo", await _take(b, 2), ([5800], [(1, 0b011), (1, 0b001)]))


@on_each_board()
async def edge_limits(b: Bench) -> None:
    """A container watches at most 16 pins. Its queue lasts from the first watch to the last."""
    pins = b.layout.free[:17]
    await b.start("a", " ".join(["esp32.io/edges", *(f"esp32.io/gpio-{pin}" for pin in pins)]))
    await b.expect(0, "a", "k32_edges_watch", 1, 0, 0)
    await b.put("pins/1", b"high", undo=b"open")
    await b.expect(0, "a", "k32_edges_watch", 1, _BOTH, 0)
    await b.put("pins/1", b"low")
    await b.expect(0, "a", "k32_edges_watch", 1, 0, 0)
    await b.expect(0, "a", "k32_edges_read", BUFFER, 12, 0)
    for count, pin in enumerate(pins):
        await b.expect(0 if count < 16 else ABI.errors["K32_ERR_BUSY"], "a", "k32_edges_watch", pin, _BOTH, 0)
