"""The state of a simulated board, and which pod holds what."""

import threading
import time
from collections import deque
from collections.abc import Callable, Collection
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING

from kube32.contract import ABI, text
from kube32.contract.hardware import HARDWARE_LIMITS, SETTINGS
from kube32.hardware.errors import NODEV, TIMEOUT
from kube32.hardware.focus import Focus
from kube32.hardware.history import PinHistory
from kube32.hardware.parts import Parts
from kube32.hardware.peers import Peer
from kube32.hardware.pulses import DebouncedInput, PulseCounter, PulseTrain
from kube32.hardware.saved_outputs import SavedOutputs
from kube32.hardware.signals import EdgeQueue, SpiPeer, SpiTraffic, Strip
from kube32.model.hardware.allocation import Allocation, allocate, read_offer
from kube32.model.hardware.layout import Layout
from kube32.model.hardware.requests import Request
from kube32.model.hardware.screen import Screen
from kube32.model.objects import Obj

if TYPE_CHECKING:
    from kube32.boards.limits import BoardLimits  # slow to import

MODES = ("input", "output", "pull-up", "pull-down")


@dataclass(slots=True)
class Pin:
    """`outside` is the level that the user applies. `reads` counts since the mode was set."""

    has_resistor: bool
    mode: str = "input"
    latch: bool = False
    outside: bool | None = None
    pwm: tuple[int, int] | None = None
    reads: int = 0
    train: PulseTrain = field(default_factory=PulseTrain)
    counter: PulseCounter | None = None
    timeout: tuple[int, bool] | None = None
    """From k32_gpio_timeout: a time in microseconds, and the level that the output takes then."""
    strip: Strip | None = None
    spi_peer: SpiPeer | None = None
    is_newly_selected: bool = True
    """Whether it has fallen, or changed its mode, since the last transfer of a test's SPI part."""
    queues: list[EdgeQueue] = field(default_factory=list)
    on_timeout: Callable[[int], None] | None = None
    listeners: list[Callable[[], None]] = field(default_factory=list)
    """They are called when the user changes an input that has an interrupt."""

    @property
    def duty(self) -> int | None:
        """What the chip drives, with a high level as the full duty. None for an input."""
        if self.pwm:
            return self.pwm[1]
        return self.latch * int(HARDWARE_LIMITS.pwm_max_duty) if self.mode == "output" else None

    @property
    def level(self) -> bool | None:
        """None if it floats."""
        if self.mode == "output":
            return self.latch
        if self.train.edges % 2:
            return self.train.level
        if self.outside is not None:
            return self.outside
        return self.has_resistor or {"pull-up": True, "pull-down": False}.get(self.mode)

    def select(self) -> None:
        """Begins a new frame of the SPI part that has this chip select."""
        self.is_newly_selected = True
        if self.spi_peer:
            self.spi_peer.heard = b""

    def advance(self, now_us: int) -> None:
        """Applies a timeout that has passed, and the edges of the pulse train, each with its exact time."""
        if self.timeout and now_us >= self.timeout[0]:
            due_us, self.latch = self.timeout
            self.timeout = None
            if self.pwm:
                self.mode, self.pwm = "output", None
            if self.strip:
                self.strip.turn_off()
            if self.on_timeout:
                self.on_timeout(due_us)
        for queue in self.queues:
            queue.advance(now_us)
        while self.step(now_us):
            pass

    def step(self, now_us: int) -> bool:
        """Applies the next edge of the train, if it is due."""
        if (at_us := self.train.take_edge(now_us)) is not None:
            self._note_edge(at_us)
        return at_us is not None

    def drive(self, outside: bool | None, train: PulseTrain, now_us: int) -> None:
        """Changes what the user applies."""
        self.advance(now_us)
        self.outside, self.train = outside, train
        self._note_edge(now_us)
        if self.queues or isinstance(self.counter, DebouncedInput):
            for listener in self.listeners:
                listener()

    def _note_edge(self, at_us: int) -> None:
        if self.counter:
            self.counter.see(bool(self.level), at_us)
        for queue in self.queues:
            queue.note(at_us)


@dataclass(slots=True)
class Uart:
    """The last bytes that the pod sent, and those that wait for it."""

    sent: bytes = b""
    received: bytes = b""
    buffer_bytes: int = SETTINGS["uart"]["buffer"][2]
    has_overflowed: bool = False

    def receive(self, data: bytes) -> None:
        """Drops what does not fit into the buffer."""
        free = self.buffer_bytes - len(self.received)
        self.received += data[:free]
        self.has_overflowed |= len(data) > free


@dataclass(slots=True)
class Speaker:
    """What has been played. `busy_until` is the monotonic time at which the last sound ends."""

    tones: deque[Obj] = field(default_factory=lambda: deque(maxlen=HARDWARE_LIMITS.tone_history))
    tone_count: int = 0
    samples: int = 0
    crc32: int = 0
    busy_until: float = 0.0


@dataclass(frozen=True, slots=True, eq=False)
class Claim:
    """What one pod holds."""

    allocation: Allocation
    devices: set[str]
    saved: SavedOutputs | None = None
    deployed_buses: dict[str, dict[str, int]] = field(default_factory=dict, kw_only=True)


class Board:
    """Pods' threads and the event loop share it: hold `lock` except for `claim`, `reset_outputs` and `release`."""

    def __init__(self, layout: Layout) -> None:
        self.layout = layout
        self.real_limits: BoardLimits | None = (
            None  # set if they apply to pods, although the node has its own
        )
        self.debounced_inputs: int = HARDWARE_LIMITS.pin_count  # a node lowers it to its own limit
        self.flash_storage_bytes = 0  # set if the node's claims are limited to a board's flash
        self.lock = threading.Lock()
        self.clock: Callable[[], float] = time.monotonic
        self.claims: list[Claim] = []
        self.pins = {number: Pin(number in layout.input) for number in sorted(layout.free + layout.input)}
        self.adc_waves: dict[int, tuple[int, int]] = {}  # the amplitude and frequency of a sine around `adc`
        self.adc = {pin - 1: 0 for pin in layout.free if 1 <= pin <= HARDWARE_LIMITS.adc_channels}
        if "battery" in layout.parts:
            self.adc[layout.parts["battery"]["pin"] - 1] = HARDWARE_LIMITS.simulated_battery
        self.milli_degrees = ABI.limits["chip_milli_degrees"]
        self.screen = Screen(*layout.parts.get("display", {}).get("size", (0, 0)))
        self.screen_version = 0
        self.keys: deque[int] = deque()
        self.focus = Focus(self.keys, self._clear_screen)
        self.led: int | None = None  # until a pod sets it
        self.speaker = Speaker()
        self.parts = Parts(layout.free)
        self.default_scan = ""  # for a Node without the label kube32.io/i2c-scan
        self.open_mux = 0  # the address of a multiplexer that may still have a channel selected
        self.uarts: dict[int, Uart] = {}
        self.uart_peers: dict[int, Peer] = {}
        self.infrared: Obj | None = None
        self.spi: dict[int, SpiTraffic] = {}
        self.warnings: set[str] = set()
        self.change = 1
        self.listeners: set[Callable[[], object]] = set()  # each is called once, at the next change
        self._history: PinHistory | None = None
        self._reset(self.pins)

    def keep_history(self, history: PinHistory) -> None:
        """Records each later change of an output."""

        def record(number: int, at_us: int) -> None:
            history.record(at_us, number, self.pins[number].duty)

        self._history = history
        for number, pin in self.pins.items():
            pin.on_timeout = partial(record, number)

    def _record(self, number: int) -> None:
        """Time limits that have passed come first, so that a history that a kill ends has no gap."""
        if self._history:
            now_us = self.apply_timeouts()
            self._history.record(now_us, number, self.pins[number].duty)

    def apply_timeouts(self) -> int:
        """Ends the time limits that have passed. Returns the time."""
        now_us = self.now_us
        for pin in self.pins.values():
            if pin.timeout:
                pin.advance(now_us)
        return now_us

    def note_change(self) -> None:
        """Wakes those who wait for a change."""
        self.change += 1
        while self.listeners:
            self.listeners.pop()()

    @property
    def now_us(self) -> int:
        """The time for pulses."""
        return round(1e6 * self.clock())

    def owners(self, device: str) -> list[str]:
        """The pods that share a device."""
        return [claim.allocation.owner for claim in self.claims if device in claim.devices]

    @property
    def battery_percent(self) -> int | None:
        """None without a battery."""
        if (battery := self.layout.parts.get("battery")) is None:
            return None
        millivolts = (
            self.adc[battery["pin"] - 1]
            * HARDWARE_LIMITS.adc_full_scale_mv
            // HARDWARE_LIMITS.adc_max
            * battery["factor"]
        )
        return int(
            max(
                0,
                min(
                    100,
                    (millivolts - HARDWARE_LIMITS.battery_empty_mv) // HARDWARE_LIMITS.battery_mv_per_percent,
                ),
            )
        )

    def set_mode(self, number: int, mode: str) -> None:
        """Also ends PWM and the pin's interrupts."""
        pin = self.pins[number]
        pin.advance(self.now_us)
        if mode != pin.mode:
            pin.select()
        pin.mode, pin.pwm, pin.reads = mode, None, 0
        self._record(number)
        self.end_interrupts(number)
        self.check_contention(number)

    def set_pwm(self, number: int, hz: int, duty: int) -> None:
        """Also ends the pin's interrupts."""
        self.pins[number].advance(self.now_us)
        self.pins[number].pwm = hz, duty
        self._record(number)
        self.end_interrupts(number)

    def end_interrupts(self, number: int) -> None:
        """Ends the counting, debouncing or recording of a pin's edges. A pin has only one of them."""
        self.pins[number].counter = None
        for queue in self.pins[number].queues:
            queue.watches.pop(number, None)

    def write(self, number: int, level: bool) -> None:
        """Sets a latch. An output that falls selects its SPI part, and starts the signals that it triggers."""
        pin, now_us = self.pins[number], self.now_us
        pin.advance(now_us)
        falls = pin.mode == "output" and pin.latch and not level
        pin.latch = level
        self._record(number)
        if not falls:
            return
        pin.select()
        for other in self.pins.values():
            if other.train.trigger == number:
                train = replace(other.train, edges=0, start_us=now_us + HARDWARE_LIMITS.signal_delay_us)
                other.drive(other.outside, train, now_us)

    def check_contention(self, number: int) -> None:
        """Records a warning if two outputs meet."""
        pin = self.pins[number]
        pin.advance(self.now_us)
        if pin.mode == "output" and (pin.outside is not None or pin.train.edges < 2 * pin.train.count):
            self.warnings.add(text.hardware.contention(pin=number))

    def transfer(self, device: dict[str, int], data: bytes, count: int) -> bytes | int:
        """A transfer on any I2C bus, through the device's multiplexer. The bytes read, or an error of the pod ABI."""
        found = self._deselect()
        if not found and device["mux"] >= 0:
            self.open_mux = device["mux"]
            found = self.parts.transfer(device["mux"], bytes([1 << device["channel"]]), 0)
        found = found or self.parts.transfer(device["addr"], data, count)
        if found != TIMEOUT:
            self._deselect()
        return found

    def receive_on_uart(self, port: int, data: bytes) -> None:
        """The bytes are lost if no pod has the port."""
        if port in self.uarts:
            self.uarts[port].receive(data)

    @property
    def has_free_rmt_channel(self) -> bool:
        """Whether the LED, the strips and the infrared outputs leave a transmitter."""
        has_ws2812 = "led" in self.layout.parts and not self.layout.has_plain_led
        senders = sum(bool(claim.allocation.infrared) for claim in self.claims)
        senders += any(claim.allocation.has_strips for claim in self.claims)
        return bool(senders + has_ws2812 <= HARDWARE_LIMITS.infrared_outputs)

    def _deselect(self) -> bytes | int:
        if self.open_mux and (error := self.parts.transfer(self.open_mux, b"\0", 0)) and error != NODEV:
            return error
        self.open_mux = 0
        return 0

    def _reset(self, numbers: Collection[int]) -> None:
        for number in self.pins.keys() & numbers:
            self.pins[number].advance(self.now_us)
            self.pins[number].timeout = None
            self.set_mode(
                number, "pull-up" if number in self.layout.pulled_up + self.layout.input else "input"
            )
            self.pins[number].latch = False
            if strip := self.pins[number].strip:
                strip.turn_off()

    def claim(
        self, request: Request, preferred: Collection[int] = (), saved: SavedOutputs | None = None
    ) -> Claim:
        """The first holder of the display or the keyboard finds it empty. Raises Refused."""
        with self.lock:
            held = [claim.allocation for claim in self.claims]
            allocation = allocate(read_offer(self.layout.offer), held, request, preferred)
            claim = Claim(allocation, request.devices.intersection(self.layout.devices), saved)
            claim.deployed_buses.update(allocation.buses)
            if "display" in claim.devices and not self.owners("display"):
                self._clear_screen()
            if "keyboard" in claim.devices:
                self.focus.add(allocation)
            self.uarts |= {
                port: Uart(buffer_bytes=allocation.buses[f"uart-{port}"]["buffer"])
                for port in range(HARDWARE_LIMITS.uart_ports)
                if allocation.buses.get(f"uart-{port}", {}).get("tx", -1) >= 0
            }
            for number in allocation.outputs:  # something else may be wired to it now
                if strip := self.pins[number].strip:
                    strip.is_stale = True
                self.spi.pop(number, None)
            self.claims.append(claim)
            self.note_change()
        return claim

    def _clear_screen(self) -> None:
        self.screen = Screen(self.screen.width, self.screen.height)
        self.screen_version += 1
        self.note_change()

    def reset_outputs(self, pins: Collection[int]) -> None:
        """Makes them inputs, ends their PWM and turns their strips off. Their pod keeps them."""
        with self.lock:
            self._reset(pins)
            self.note_change()

    def release(self, claim: Claim) -> None:
        """Its pins become inputs."""
        with self.lock:
            self.claims.remove(claim)
            self.focus.remove(claim.allocation)
            self._reset(claim.allocation.pins)
            self.uarts = {
                n: uart for n, uart in self.uarts.items() if f"uart-{n}" not in claim.allocation.buses
            }
            self.note_change()
