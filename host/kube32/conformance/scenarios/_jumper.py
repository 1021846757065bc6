"""Pins, edges, UART and SPI through one wire. Only these scenarios drive the pins of a physical board.

A simulated board has no wires, so there the scenario sets each input to what the output has sent.
"""

from collections.abc import Awaitable, Callable
from functools import wraps

from kube32.conformance._conditions import Needs
from kube32.conformance._jumper import Jumper
from kube32.conformance.board import Bench
from kube32.conformance.errors import Unmet
from kube32.conformance.remote_calls import BUFFER
from kube32.conformance.scenario import Scenario, scenario
from kube32.conformance.scenarios.signals import _take
from kube32.conformance.session import Session
from kube32.contract import ABI

_K32 = ABI.constants
_WIRE = Needs("the board of --jumper", lambda side: side.jumper is not None)
_CLOCK = Needs(
    "a third pin in --jumper, for the clock",
    lambda side: side.jumper is not None and side.jumper.clock is not None,
)
# It has each bit at both levels, and exceeds the 64 bytes that the SPI controller holds.
_DATA = b"\x00\xff\x55\xaa" + bytes(37 * number % 256 for number in range(96))


class _Wired(Bench):
    """The board with the wire. Its pod has the name `a`."""

    def __init__(self, s: Session, jumper: Jumper) -> None:
        node = next(node for node in s.side.nodes if node.name == jumper.node)
        super().__init__(s, node)
        self.out, self.into, self.clock = jumper.out, jumper.into, jumper.clock
        self.is_simulated = node.hardware["simulated"]
        self.gpios = f"esp32.io/gpio-{self.out} esp32.io/gpio-input-{self.into}"

    async def simulate(self, path: str, body: bytes, undo: bytes | None = None) -> None:
        """As `put`, but it is not compared, because a physical board has no such step."""
        if undo is not None:
            self.s.undo_with("PUT", self._path + path, undo)
        await self.s.call("PUT", self._path + path, body)

    async def level(self) -> int:
        """That at the far end of the wire."""
        if self.is_simulated:
            pin = next(pin for pin in (await self.remote.state())["pins"] if pin["pin"] == self.out)
            driven = b"high" if pin["level"] else b"low"
            await self.simulate(f"pins/{self.into}", driven if pin["mode"] == "output" else b"open", b"open")
        return await self.call("a", "esp32_gpio_read", self.into)

    async def set_mode(self, pin: int, mode: str) -> None:
        """`mode` is the end of a constant K32_GPIO_..."""
        await self.expect(0, "a", "esp32_gpio_set_mode", pin, _K32[f"K32_GPIO_{mode}"])

    async def drive(self, level: int) -> None:
        """Sets the output, which the input must follow."""
        await self.expect(0, "a", "esp32_gpio_write", self.out, level)
        self.check(f"the level {level}", await self.level(), level)

    def check(self, what: str, received: object, sent: object) -> None:
        """Ends the scenario at the first difference, because a missing wire would fail every step."""
        if received != sent:
            raise Unmet(
                f"{self.node}: {what} did not pass from GPIO {self.out} to GPIO {self.into}, "
                f"which got {received!r:.60}; check the jumper"
            )


def _with_jumper(needs: Needs = _WIRE) -> Callable[[Callable[[_Wired], Awaitable[None]]], Scenario]:
    def make(steps: Callable[[_Wired], Awaitable[None]]) -> Scenario:
        @wraps(steps)
        async def run(s: Session) -> None:
            assert s.side.jumper is not None
            board = _Wired(s, s.side.jumper)
            await steps(board)
            await board.delete("a")

        return scenario(on_node=True, jumper=True, only_if=needs)(run)

    return make


async def _expect_floating(b: _Wired, when: str) -> None:
    for mode, level in (("INPUT_PULLUP", 1), ("INPUT_PULLDOWN", 0)):
        await b.set_mode(b.into, mode)
        b.s.expect(f"{b.node}: GPIO {b.into} as {mode} {when}", await b.level(), level)


@_with_jumper()
async def pins(b: _Wired) -> None:
    """An output overrides both resistors, the node ends its time limit, and it floats once its pod is gone."""
    await b.start("a", b.gpios)
    await b.set_mode(b.out, "INPUT")
    await _expect_floating(b, "without an output")
    await b.set_mode(b.out, "OUTPUT")
    for mode in ("INPUT_PULLUP", "INPUT_PULLDOWN"):
        await b.set_mode(b.into, mode)
        await b.drive(0)
        await b.drive(1)
    await b.expect(0, "a", "k32_gpio_timeout", b.out, 0, 100)
    await b.s.until(f"the time limit of GPIO {b.out} to end", b.level, lambda level: level == 0)
    await b.drive(1)
    await b.delete("a")
    await b.start("a", f"esp32.io/gpio-input-{b.into}")
    await b.expect(ABI.errors["K32_ERR_PERM"], "a", "esp32_gpio_write", b.out, 1)
    await _expect_floating(b, "after the output's pod has ended")
    if not b.is_simulated:
        response = await b.s.send("PUT", f"{b._path}pins/{b.into}", b"high")
        b.s.expect(f"{b.node} refuses a simulated input", response.code, 409)


@_with_jumper()
async def edges(b: _Wired) -> None:
    """Each edge of the chosen kind is recorded once and in order, with its level."""
    await b.start("a", f"{b.gpios} esp32.io/edges")
    await b.set_mode(b.out, "OUTPUT")
    await b.set_mode(b.into, "INPUT_PULLDOWN")
    await b.drive(0)
    rising, falling = _K32["K32_EDGE_RISING"], _K32["K32_EDGE_FALLING"]
    for kind, levels in ((rising | falling, [1, 0, 1, 0]), (rising, [1, 1]), (falling, [0, 0])):
        await b.expect(0, "a", "k32_edges_watch", b.into, kind, 0)
        for level in (1, 0, 1, 0):
            await b.drive(level)
        gaps, taken = await _take(b, len(levels))
        found = [(pin, bits >> pin & 1) for pin, bits in taken]
        b.s.expect(f"{b.node}: edges of the kind {kind}", found, [(b.into, level) for level in levels])
        b.s.expect(f"{b.node}: their times rise", all(0 < gap < 2**31 for gap in gaps))
        await b.expect(0, "a", "k32_edges_read", BUFFER, 12, 5)


async def _receive(b: _Wired, count: int) -> bytes:
    received = b""
    while len(received) < count:
        taken = await b.call("a", "k32_uart_receive", 1, BUFFER, 2 * count, 1000)
        if taken <= 0:
            break
        received += b.buffer[:taken]
    return received


@_with_jumper()
async def uart(b: _Wired) -> None:
    """A port receives what it sends, at several speeds and in several formats."""
    await b.start("a", "esp32.io/uart-1", uart_1=f"tx={b.out},rx={b.into},baud=9600")
    for baud, flags in ((19200, _K32["K32_UART_EVEN"]), (115200, _K32["K32_UART_STOP_2"]), (9600, 0)):
        await b.expect(baud, "a", "k32_uart_setup", 1, b.out, b.into, baud, flags, _K32["K32_PIN_NONE"], 0)
        await b.call("a", "k32_uart_receive", 1, BUFFER, 16, 20)  # connecting a pin may look like a byte
        await b.expect(len(_DATA), "a", "esp32_uart_write", 1, BUFFER, len(_DATA), data=_DATA)
        if b.is_simulated:
            sent = bytes.fromhex((await b.remote.state())["uart"]["1"])
            await b.simulate("uart/1", sent[-len(_DATA) :])
        b.check(f"the data at {baud} baud", await _receive(b, len(_DATA)), _DATA)
        await b.expect(0, "a", "k32_uart_receive", 1, BUFFER, 1, 5)


@_with_jumper(_CLOCK)
async def spi(b: _Wired) -> None:
    """MISO receives the data and the fill bytes of MOSI, in each mode."""
    assert b.clock is not None
    await b.start("a", f"{b.gpios} esp32.io/gpio-{b.clock} esp32.io/spi")
    sent = _DATA + b"\xa5" * 40
    for hz, mode in (
        (100_000, 0),
        (1_000_000, 1),
        (1_000_000, 2),
        (4_000_000, 3 | _K32["K32_SPI_LSB_FIRST"]),
    ):
        await b.expect(0, "a", "k32_spi_open", b.clock, b.out, b.into, hz, mode)
        if b.is_simulated:  # MOSI rests low, so it can select a scripted part
            await b.simulate(f"spi-peers/{b.out}", b":" + sent.hex().encode(), b"")
        arguments = (b.clock, BUFFER, len(_DATA), BUFFER, len(sent), sent[-1])
        await b.expect(len(sent), "a", "k32_spi_transfer", *arguments, data=_DATA)
        b.check(f"the data in the mode {mode}", b.buffer[: len(sent)], sent)
        if b.is_simulated:
            traffic = (await b.remote.state())["spi"][str(b.clock)]
            b.s.expect(f"{b.node}: MOSI has sent the data", traffic["sent"].endswith(sent.hex()))
