"""The response to GET hardware: docs/reference/hardware.md."""

from kube32.contract.hardware import COLORS
from kube32.hardware.board import Board
from kube32.hardware.buses import UART_DEFAULTS, pins_of
from kube32.model.hardware.allocation import Allocation
from kube32.model.objects import Obj

_LIT = 0xFFFFFF  # a plain LED that is on


def describe(board: Board, *, ready: bool) -> Obj:
    """A board without a display shows on its LED whether the node is `ready`."""
    speaker = board.speaker
    status_color = (
        0 if "display" in board.layout.parts else COLORS.led_ready if ready else COLORS.led_not_ready
    )
    color = status_color if board.led is None else board.led
    if board.layout.has_plain_led:
        is_off = color == 0 or (board.led is None and not ready)
        color = 0 if is_off else _LIT
    details: dict[str, Obj] = {
        "display": {
            "width": board.screen.width,
            "height": board.screen.height,
            "version": board.screen_version,
        },
        "keyboard": {},
        "speaker": {"toneCount": speaker.tone_count, "tones": list(speaker.tones)},
        "led": {"color": f"#{color:06x}"},
    }
    state = {
        "board": board.layout.name,
        "simulated": True,
        "change": board.change,
        "pins": [_pin(board, number) for number in board.pins],
        **{name: {"owners": board.owners(name), **details[name]} for name in board.layout.devices},
        "batteryPercent": board.battery_percent,
        "milliDegrees": board.milli_degrees,
        "adc": {str(channel): value for channel, value in sorted(board.adc.items())},
        "parts": board.parts.describe(),
        "uart": {str(port): uart.sent.hex() for port, uart in sorted(board.uarts.items())},
        "uartSettings": _uart_settings(board) or None,
        "infrared": board.infrared,
        "spi": {str(pin): traffic.describe() for pin, traffic in sorted(board.spi.items())} or None,
        "strips": {str(n): pin.strip.describe() for n, pin in board.pins.items() if pin.strip} or None,
        "audio": {"samples": speaker.samples, "crc32": speaker.crc32},
        "warnings": sorted(board.warnings),
    }
    return {name: value for name, value in state.items() if value is not None}


def _uart_settings(board: Board) -> Obj:
    buses = {name: settings for claim in board.claims for name, settings in claim.allocation.buses.items()}
    return {str(port): UART_DEFAULTS | buses[f"uart-{port}"] for port in sorted(board.uarts)}


def _pin(board: Board, number: int) -> Obj:
    pin = board.pins[number]
    pin.advance(board.now_us)
    holders = [claim.allocation for claim in board.claims if number in claim.allocation.pins]
    found: Obj = {"pin": number, "owners": [holder.owner for holder in holders]}
    if pin.pwm:
        return found | {"mode": "pwm", "hz": pin.pwm[0], "duty": pin.pwm[1]}
    if holders and number not in holders[0].outputs | holders[0].inputs:
        return found | {"mode": _peripheral(holders[0], number)}
    return found | {"mode": pin.mode, "level": int(bool(pin.level))}


def _peripheral(holder: Allocation, pin: int) -> str:
    for name, settings in holder.buses.items():
        if pin in pins_of(settings):
            return name.partition("-")[0]
    return "adc" if pin - 1 in holder.channels else "infrared"
