"""The host functions for hardware. firmware/src/hardware/calls.cpp gives the same results."""

import math
import struct
import time
import zlib
from collections.abc import Callable, Sequence
from typing import Protocol

from kube32.contract import ABI, text
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.hardware import forwarded_parts
from kube32.hardware._signal_calls import SignalCalls
from kube32.hardware.board import MODES, Board, Claim, Uart
from kube32.hardware.buses import Buses, frame_bits
from kube32.hardware.errors import AGAIN, BUSY, DENIED, FAULT, INVALID, IO, NODEV, TIMEOUT
from kube32.hardware.keys import ascii_of
from kube32.hardware.pulses import DebouncedInput, PulseCounter
from kube32.hardware.sensors.single_wire import WireSensor, bits_of, bytes_of
from kube32.hardware.signals import EdgeQueue
from kube32.model.hardware.requests import FAMILIES
from kube32.model.hardware.screen import Screen

_RGB565 = 1
_PALETTE_BYTES = 2 * 256
_QUEUED_SAMPLES = 1536  # a board's DMA buffers
_UART_POLL_S = 0.005
_DISCONNECTED = ABI.errors["K32_ERR_BADF"]
_ONEWIRE_RESET, _ONEWIRE_BITS = ABI.constants["K32_ONEWIRE_RESET"], ABI.constants["K32_ONEWIRE_BITS"]
_PULSE_TIMES = struct.Struct("<3Q")
_RESET_US, _SLOT_US, _ONEWIRE_TIMEOUT_S = 500, 72, 0.1
_RESET_IDLE_US, _SLOT_IDLE_US, _FRAME_SLOTS = 600, 100, 32
_OPEN_MS = 1


def _onewire_ms(presence: Sequence[int] | None, slots: int) -> int:
    """Returns the time of a transfer on the firmware, which opens the line and polls each frame every millisecond.

    A driver's period includes that time, so any difference would add up in a long test.
    """
    frames_us = [] if presence is None else [_RESET_US + sum(presence) + _RESET_IDLE_US]
    for first in range(0, slots, _FRAME_SLOTS):
        frames_us.append(min(_FRAME_SLOTS, slots - first) * _SLOT_US + _SLOT_IDLE_US)
    return _OPEN_MS + sum(-(-frame_us // 1000) for frame_us in frames_us)


def _i2c_bytes_within(ms: int, hz: int) -> int:
    """A byte takes nine clock cycles."""
    return ms * hz // (9 * 1000)


class Memory(Protocol):
    """A pod's linear memory."""

    def holds(self, pointer: int, length: int) -> bool:
        """Whether the range is inside it."""

    def read(self, pointer: int, length: int) -> bytes:
        """Copies a range."""

    def write(self, pointer: int, data: bytes) -> None:
        """Overwrites a range."""


def _signed(*values: int) -> list[int]:
    return [(value + 2**31) % 2**32 - 2**31 for value in values]


def _scaled(sample: int, percent: int) -> int:
    return int(sample * ABI.constants["K32_SPEAKER_MAX_PCT"] * min(percent, 100) / 10000)


class Calls:
    """One container's. Each host function is the method of its name after an underscore."""

    def __init__(
        self,
        board: Board,
        claim: Claim,
        memory: Memory,
        sleep: Callable[[float], None],
        log: Callable[[str], None] = lambda _line: None,
        outputs: set[int] | None = None,
        edges: EdgeQueue | None = None,
        clock_offset_us: Callable[[], int] = lambda: 0,
    ) -> None:
        """`log` writes to the container's log, and `outputs` collects the pins that it sets."""
        self._log = log
        self._outputs = set() if outputs is None else outputs
        self._buses = Buses(board, claim, self._outputs)
        self._board = board
        self._held = claim.allocation
        self._saved = claim.saved
        self._memory = memory
        self._sleep_unlocked = sleep
        self._signals = SignalCalls(
            board, self._held, memory, self._sleep, log, self._outputs, edges or EdgeQueue(), clock_offset_us
        )
        self.grants = {
            "gpio",
            "adc",
            "i2c",
            "uart",
            *FAMILIES,
            *claim.devices,
            *(["rmt-tx"] if self._held.infrared else []),
        }

    def call(self, function: str, *arguments: int) -> int:
        """Runs a host function of one of its `grants`."""
        with self._board.lock:
            if ABI.functions[function].grant in FAMILIES:
                return int(getattr(self._signals, function)(*arguments))
            return int(getattr(self, f"_{function}")(*arguments))

    def _sleep(self, seconds: float) -> None:
        self._board.lock.release()
        try:
            self._sleep_unlocked(seconds)
        finally:
            self._board.lock.acquire()

    def _changed(self, result: int = 0) -> int:
        self._board.note_change()
        return result

    # --- pins ---

    def _pin_changed(self, pin: int) -> int:
        self._outputs.add(pin)
        return self._changed()

    def _esp32_gpio_set_mode(self, pin: int, mode: int) -> int:
        if pin not in self._held.outputs and (pin not in self._held.inputs or mode == MODES.index("output")):
            return DENIED
        debounce_ms, mode = divmod(mode, ABI.constants["K32_GPIO_DEBOUNCE_MS"])
        if (
            mode >= len(MODES)
            or 1000 * debounce_ms > ABI.constants["K32_PULSE_MAX_FILTER_US"]
            or (debounce_ms and MODES[mode] == "output")
        ):
            return INVALID
        self._board.set_mode(pin, MODES[mode])
        result = self._pin_changed(pin)
        if debounce_ms:
            if self._counters(DebouncedInput) >= self._board.debounced_inputs:
                return BUSY
            now_us = self._board.now_us
            level = self._level(pin, now_us)
            self._board.pins[pin].counter = DebouncedInput(1000 * debounce_ms, level, now_us)
        return result

    def _counters(self, kind: type[PulseCounter]) -> int:
        return sum(type(pin.counter) is kind for pin in self._board.pins.values())

    def _esp32_gpio_write(self, pin: int, level: int) -> int:
        if pin not in self._held.outputs:
            return DENIED
        self._board.write(pin, level != 0)
        if self._board.pins[pin].pwm:
            self._board.set_mode(pin, "output")
        return self._pin_changed(pin)

    def _esp32_gpio_read(self, pin: int) -> int:
        if pin not in self._held.outputs and pin not in self._held.inputs:
            return DENIED
        state, now_us = self._board.pins[pin], self._board.now_us
        state.reads += 1
        level = self._level(pin, now_us)
        return state.counter.read(level, now_us) if isinstance(state.counter, DebouncedInput) else level

    def _level(self, pin: int, now_us: int) -> bool:
        state = self._board.pins[pin]
        state.advance(now_us)
        if state.level is None:
            self._board.warnings.add(text.hardware.floating(pin=pin))
        return bool(state.level)

    def _k32_shift_in(self, clock: int, data: int, bits: int, when_low: int) -> int:
        may_read = data in self._held.outputs or data in self._held.inputs
        if clock not in self._held.outputs or not may_read:
            return DENIED
        pins = self._board.pins
        pins[clock].advance(self._board.now_us)
        is_plain_output = pins[clock].mode == "output" and not pins[clock].pwm
        is_input = pins[data].mode != "output" and not pins[data].pwm
        if not (0 < bits <= HARDWARE_LIMITS.shift_bits and is_plain_output and is_input):
            return INVALID
        if when_low and self._clocked_level(data, 0):
            return AGAIN
        value = 0
        for pulses in range(1, bits + 1):
            self._board.write(clock, level=True)
            self._board.write(clock, level=False)
            value = value << 1 | self._clocked_level(data, pulses)
        return value

    def _clocked_level(self, pin: int, pulses: int) -> bool:
        sensor = self._board.parts.on_pin(pin)
        driven = False if sensor is None else sensor.clocked_level(pulses)
        return bool(self._esp32_gpio_read(pin)) if driven is None else driven

    def _k32_pulse_count(self, pin: int, active: int, min_us: int, times: int) -> int:
        if pin not in self._held.outputs and pin not in self._held.inputs:
            return DENIED
        if not self._memory.holds(times, _PULSE_TIMES.size):
            return FAULT
        state, now_us = self._board.pins[pin], self._board.now_us
        if (
            active > 1
            or min_us > ABI.constants["K32_PULSE_MAX_FILTER_US"]
            or state.mode == "output"
            or state.pwm
        ):
            return INVALID
        if type(state.counter) is not PulseCounter:
            self._board.end_interrupts(pin)
        counter = state.counter
        if not counter and self._counters(PulseCounter) >= HARDWARE_LIMITS.pulse_counters:
            return BUSY
        level = self._level(pin, now_us)
        if not counter or (counter.active, counter.min_us) != (active, min_us):
            counter = state.counter = PulseCounter(bool(active), min_us, level)
        if not counter.poll(level, now_us):
            return IO
        self._memory.write(times, _PULSE_TIMES.pack(counter.latest_us, counter.previous_us, now_us))
        return counter.count % 2**31

    def _k32_pwm_set(self, pin: int, hz: int, duty: int) -> int:
        if pin not in self._held.outputs:
            return DENIED
        if (
            not HARDWARE_LIMITS.pwm_min_hz <= hz <= HARDWARE_LIMITS.pwm_max_hz
            or duty > HARDWARE_LIMITS.pwm_max_duty
        ):
            return INVALID
        others = [other.pwm[0] for number, other in self._board.pins.items() if other.pwm and number != pin]
        # Outputs of the same frequency share a timer.
        if len(others) >= HARDWARE_LIMITS.pwm_outputs or len({hz, *others}) > HARDWARE_LIMITS.pwm_timers:
            return BUSY
        self._board.set_pwm(pin, hz, duty)
        return self._pin_changed(pin)

    def _k32_gpio_timeout(self, pin: int, level: int, ms: int) -> int:
        if pin not in self._held.outputs:
            return DENIED
        if ms > HARDWARE_LIMITS.timeout_max_ms:
            return INVALID
        state, now_us = self._board.pins[pin], self._board.now_us
        state.advance(now_us)
        state.timeout = (now_us + 1000 * ms, level != 0) if ms else None
        return self._pin_changed(pin)

    def _k32_gpio_save(self, pin: int, value: int) -> int:
        if pin not in self._held.outputs:
            return DENIED
        return self._saved.save(pin, value) if self._saved else NODEV

    def _k32_gpio_load(self, pin: int) -> int:
        if pin not in self._held.outputs:
            return DENIED
        return self._saved.load(pin) if self._saved else NODEV

    def _esp32_adc_read(self, channel: int) -> int:
        if channel not in self._held.channels:
            return DENIED
        amplitude, hz = self._board.adc_waves.get(channel, (0, 0))
        offset = round(amplitude * math.sin(math.tau * hz * self._board.now_us / 1e6))
        return min(max(self._board.adc[channel] + offset, 0), int(HARDWARE_LIMITS.adc_max))

    def _k32_adc_millivolts(self, channel: int) -> int:
        raw = self._esp32_adc_read(channel)
        return raw if raw < 0 else int(raw * HARDWARE_LIMITS.adc_full_scale_mv // HARDWARE_LIMITS.adc_max)

    def _k32_led_set(self, led: int, color: int) -> int:
        if led != 0:
            return INVALID
        self._board.led = color & 0xFFFFFF
        return self._changed()

    def _k32_key_read(self) -> int:
        event = self._board.focus.read(self._held)
        return AGAIN if event is None else ascii_of(event)

    def _k32_key_event(self) -> int:
        event = self._board.focus.read(self._held)
        return AGAIN if event is None else event

    # --- buses ---

    def _k32_i2c_setup(self, bus: int, sda: int, scl: int, hz: int) -> int:
        sda, scl = _signed(sda, scl)
        return self._buses.set_up_i2c(bus, {"sda": sda, "scl": scl}, hz)

    def _k32_uart_setup(
        self, port: int, tx: int, rx: int, baud: int, flags: int, direction: int, buffer: int
    ) -> int:
        tx, rx, direction = _signed(tx, rx, direction)
        pins = {"tx": tx, "rx": rx, "direction": direction}
        return self._buses.set_up_uart(port, pins, baud, flags, buffer)

    def _k32_bus_release(self, pin: int) -> int:
        return self._buses.release(pin)

    def _esp32_i2c_write(self, bus: int, address: int, data: int, length: int) -> int:
        return self._k32_i2c_transfer(bus, address, data, length, 0, 0)

    def _esp32_i2c_read(self, bus: int, address: int, out: int, count: int) -> int:
        return self._k32_i2c_transfer(bus, address, 0, 0, out, count)

    def _k32_i2c_transfer(self, bus: int, address: int, data: int, length: int, out: int, count: int) -> int:
        settings, device = self._held.buses.get(f"i2c-bus-{bus}"), self._held.device
        if device is None or device["bus"] != bus:
            device = {"bus": bus, "addr": address, "mux": -1}
        if settings is None or address != device["addr"]:
            return DENIED
        if not self._memory.holds(data, length) or not self._memory.holds(out, count):
            return FAULT
        if settings["sda"] < 0:
            return _DISCONNECTED
        most = min(
            HARDWARE_LIMITS.i2c_bytes, _i2c_bytes_within(HARDWARE_LIMITS.i2c_transfer_ms, settings["hz"])
        )
        is_too_long = length + count > most
        is_short = max(length, count) <= HARDWARE_LIMITS.i2c_short_bytes
        if address > 0x7F:
            return INVALID
        if is_too_long:
            return TIMEOUT if is_short else INVALID
        fifo_load = min(length + count, HARDWARE_LIMITS.i2c_fifo_bytes)
        if fifo_load > _i2c_bytes_within(HARDWARE_LIMITS.i2c_timeout_ms, settings["hz"]):
            return TIMEOUT
        self._board.parts.stretched_ms = 0
        found = self._board.transfer(device, self._memory.read(data, length), count)
        if self._board.parts.stretched_ms:
            self._sleep(self._board.parts.stretched_ms / 1000)
        if found == TIMEOUT:
            self._sleep(
                (HARDWARE_LIMITS.i2c_timeout_ms if length + count else HARDWARE_LIMITS.i2c_probe_timeout_ms)
                / 1000
            )
        if isinstance(found, int):
            return found
        self._memory.write(out, found)
        return count or length

    def _check_uart(self, port: int, role: str, pointer: int, length: int) -> int:
        if f"uart-{port}" not in self._held.buses:
            return DENIED
        if not self._memory.holds(pointer, length):
            return FAULT
        return _DISCONNECTED if self._held.buses[f"uart-{port}"][role] < 0 else 0

    def _esp32_uart_write(self, port: int, data: int, length: int) -> int:
        if error := self._check_uart(port, "tx", data, length):
            return error
        uart = self._board.uarts[port]
        settings = self._held.buses[f"uart-{port}"]
        wire_ms = 1000 * frame_bits(settings) * length // settings["baud"]
        is_forwarded = length > 0 and forwarded_parts.on_uart(port, self._memory.read(data, length), wire_ms)
        self._sleep(frame_bits(settings) * length / settings["baud"])
        uart.sent = (uart.sent + self._memory.read(data, length))[-HARDWARE_LIMITS.uart_buffer_bytes :]
        if length and not is_forwarded and port in self._board.uart_peers:
            uart.receive(self._board.uart_peers[port].reply_on_uart(uart.sent))
        return self._changed(length)

    def _esp32_uart_read(self, port: int, out: int, length: int) -> int:
        if error := self._check_uart(port, "rx", out, length):
            return error
        return self._take_bytes(self._wait_for_bytes(port, length, HARDWARE_LIMITS.uart_read_ms), out, length)

    def _k32_uart_receive(self, port: int, out: int, length: int, timeout_ms: int) -> int:
        if error := self._check_uart(port, "rx", out, length):
            return error
        if timeout_ms > ABI.constants["K32_UART_MAX_TIMEOUT_MS"]:
            return INVALID
        uart = self._wait_for_bytes(port, 1, timeout_ms)
        return self._take_bytes(uart, out, length) if length else len(uart.received)

    def _wait_for_bytes(self, port: int, count: int, timeout_ms: int) -> Uart:
        uart, end_us = self._board.uarts[port], self._board.now_us + 1000 * timeout_ms
        if uart.has_overflowed:
            uart.has_overflowed = False
            self._log(text.hardware.uart_overflow(port=port, bytes=uart.buffer_bytes))
        while len(uart.received) < count and (left_us := end_us - self._board.now_us) > 0:
            self._sleep(min(_UART_POLL_S, left_us / 1e6))
        return uart

    def _take_bytes(self, uart: Uart, out: int, length: int) -> int:
        taken, uart.received = uart.received[:length], uart.received[length:]
        self._memory.write(out, taken)
        return len(taken)

    def _esp32_rmt_send(self, pointer: int, count: int) -> int:
        if not 0 < count <= ABI.constants["K32_RMT_MAX_DURATIONS"]:
            return INVALID
        if not self._memory.holds(pointer, 2 * count):
            return FAULT
        durations = struct.unpack(f"<{count}H", self._memory.read(pointer, 2 * count))
        if 0 in durations or sum(durations) > ABI.constants["K32_RMT_MAX_FRAME_US"]:
            return INVALID
        self._sleep(sum(durations) / 1e6)
        # A receiver cannot see where the last space ends.
        self._board.infrared = {**(self._held.infrared or {}), "durations": durations[: count - 1 | 1]}
        return self._changed(count)

    # --- single wires ---

    def _open_line(self, pin: int, timeout_s: float, *, drives: bool) -> WireSensor | int:
        """The part on the pin, or an error. No simulated part sends without being asked."""
        self._board.set_mode(pin, "pull-up")
        self._pin_changed(pin)
        if drives and not self._board.has_free_rmt_channel:
            return BUSY
        sensor = self._board.parts.on_pin(pin)
        if sensor is None or not drives or self._board.pins[pin].outside is False:
            self._sleep(timeout_s)
            return TIMEOUT
        return sensor

    def _k32_onewire_transfer(
        self, pin: int, flags: int, data: int, length: int, out: int, count: int
    ) -> int:
        written, read = (size * (1 if flags & _ONEWIRE_BITS else 8) for size in (length, count))
        if pin not in self._held.outputs:
            return DENIED
        if not self._memory.holds(data, (written + 7) // 8) or not self._memory.holds(out, (read + 7) // 8):
            return FAULT
        if (
            flags > _ONEWIRE_RESET | _ONEWIRE_BITS
            or max(written, read) > 8 * ABI.constants["K32_ONEWIRE_MAX_BYTES"]
        ):
            return INVALID
        sensor = self._open_line(pin, _ONEWIRE_TIMEOUT_S, drives=True)
        if isinstance(sensor, int):
            return sensor if flags & _ONEWIRE_RESET or written + read or sensor == BUSY else 0
        presence = sensor.respond(_RESET_US) if flags & _ONEWIRE_RESET else None
        if presence is not None and not presence:
            return NODEV
        bits = bits_of(self._memory.read(data, (written + 7) // 8))[:written] + [True] * read
        self._memory.write(out, bytes_of([sensor.slot(bit) for bit in bits][written:]))
        self._sleep(_onewire_ms(presence, len(bits)) / 1000)
        return count or length

    def _k32_pulse_capture(
        self, pin: int, start_us: int, idle_us: int, timeout_ms: int, out: int, most: int
    ) -> int:
        if pin not in self._held.outputs and (start_us or pin not in self._held.inputs):
            return DENIED
        if not (
            start_us < idle_us <= ABI.constants["K32_PULSE_MAX_IDLE_US"]
            and 0 < timeout_ms <= ABI.constants["K32_PULSE_MAX_TIMEOUT_MS"]
            and 0 < most <= ABI.constants["K32_PULSE_MAX_DURATIONS"]
        ):
            return INVALID
        if not self._memory.holds(out, 2 * most):
            return FAULT
        sensor = self._open_line(pin, timeout_ms / 1000, drives=start_us > 0)
        if isinstance(sensor, int):
            return sensor
        durations = [start_us, *sensor.respond(start_us)]
        frame_ms = (sum(durations) + idle_us) / 1000
        self._sleep((_OPEN_MS + min(frame_ms, timeout_ms)) / 1000)
        if frame_ms > timeout_ms:
            return TIMEOUT
        del durations[most:]
        self._memory.write(out, struct.pack(f"<{len(durations)}H", *durations))
        return len(durations)

    # --- display ---

    def _screen(self) -> Screen:
        if self._board.focus.is_hidden(self._held):
            return Screen(0, 0)
        self._board.screen_version += 1
        self._board.note_change()
        return self._board.screen

    def _k32_display_info(self, *pointers: int) -> int:
        if not self._memory.holds(max(pointers), 4):
            return FAULT
        screen = self._board.screen
        for pointer, value in zip(pointers, (screen.width, screen.height, _RGB565), strict=True):
            self._memory.write(pointer, value.to_bytes(4, "little"))
        return 0

    def _k32_display_text(self, x: int, y: int, pointer: int, length: int, ink: int, paper: int) -> int:
        if length > HARDWARE_LIMITS.text_bytes or not self._memory.holds(pointer, length):
            return FAULT
        x, y = _signed(x, y)
        self._screen().text(x, y, self._memory.read(pointer, length), ink, paper)
        return 0

    def _k32_display_rect(self, x: int, y: int, width: int, height: int, color: int) -> int:
        return self._k32_display_bar(x, y, width, height, 0, color, color)

    def _k32_display_bar(
        self, x: int, y: int, width: int, height: int, percent: int, ink: int, paper: int
    ) -> int:
        x, y, width, height = _signed(x, y, width, height)
        screen = self._screen()
        screen.fill(x, y, width, height, paper)
        screen.fill(x, y, width * min(percent, 100) // 100, height, ink)
        return 0

    def _k32_display_blit(self, x: int, y: int, width: int, height: int, pointer: int) -> int:
        return self._k32_display_blit_pal(x, y, width, height, pointer, None)

    def _k32_display_blit_pal(
        self, x: int, y: int, width: int, height: int, pointer: int, palette: int | None
    ) -> int:
        if not all(0 < side <= HARDWARE_LIMITS.bitmap_side for side in (width, height)):
            return INVALID
        memory, size = self._memory, width * height * (2 if palette is None else 1)
        if not memory.holds(pointer, size) or (
            palette is not None and not memory.holds(palette, _PALETTE_BYTES)
        ):
            return FAULT
        pixels = memory.read(pointer, size)
        if palette is not None:
            colors, expanded = memory.read(palette, _PALETTE_BYTES), bytearray(2 * size)
            expanded[::2], expanded[1::2] = pixels.translate(colors[::2]), pixels.translate(colors[1::2])
            pixels = bytes(expanded)
        x, y = _signed(x, y)
        self._screen().blit(x, y, width, pixels)
        return 0

    # --- sound ---

    def _k32_tone(self, hz: int, ms: int, percent: int) -> int:
        if 0 in (hz, ms, percent):
            return 0
        if not self._speaker_is_free():
            return BUSY
        rate, speaker = HARDWARE_LIMITS.tone_rate, self._board.speaker
        hz, ms = min(hz, rate // 2), min(ms, HARDWARE_LIMITS.tone_max_ms)
        count, peak = ms * rate // 1000, _scaled(32767, percent)
        fade = min(HARDWARE_LIMITS.tone_fade_samples, count // 2)
        speaker.tones.append({"hz": hz, "ms": ms})
        speaker.tone_count += 1
        levels = (peak * min(fade, i, count - 1 - i) // fade for i in range(count))
        self._play([-level if 2 * i * hz // rate % 2 else level for i, level in enumerate(levels)], rate, 0)
        return 0

    def _k32_audio_play(self, pointer: int, count: int, rate: int, percent: int) -> int:
        if count > HARDWARE_LIMITS.audio_max_rate or not self._memory.holds(pointer, 2 * count):
            return FAULT
        if not HARDWARE_LIMITS.audio_min_rate <= rate <= HARDWARE_LIMITS.audio_max_rate:
            return INVALID
        if not self._speaker_is_free():
            return BUSY
        count = min(count, rate)
        samples = struct.unpack(f"<{count}h", self._memory.read(pointer, 2 * count))
        self._play([_scaled(sample, percent) for sample in samples], rate, _QUEUED_SAMPLES)
        return count

    def _speaker_is_free(self) -> bool:
        """Whether the sounds of other pods end in time; if not, after waiting that time."""
        most_s = HARDWARE_LIMITS.speaker_wait_ms / 1000
        if self._board.speaker.busy_until <= time.monotonic() + most_s:
            return True
        self._sleep(most_s)
        return False

    def _play(self, samples: Sequence[int], rate: int, queued: int) -> None:
        """Returns when all but `queued` samples have been played."""
        speaker = self._board.speaker
        speaker.busy_until = max(speaker.busy_until, time.monotonic()) + len(samples) / rate
        speaker.samples += len(samples)
        speaker.crc32 = zlib.crc32(struct.pack(f"<{len(samples)}h", *samples), speaker.crc32)
        self._changed()
        self._sleep(speaker.busy_until - queued / rate - time.monotonic())
