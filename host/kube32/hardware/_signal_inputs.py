"""The inputs `spi-peers`, `signals` and `encoders` of a simulated board. Each function raises InputError."""

import re
from collections.abc import Callable
from itertools import accumulate

from kube32.contract import text
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.hardware.board import Board
from kube32.hardware.errors import bad_input
from kube32.hardware.peers import Peer
from kube32.hardware.pulses import PulseTrain
from kube32.hardware.signals import SpiPeer

_SIGNAL = re.compile(rb"(low|high) ([0-9]{1,7}) (-|[0-9]{1,7})((?: [0-9]{1,7})+)")
_ENCODER = re.compile(rb"([0-9]{1,7}) (-?[0-9]{1,7}) ([0-9]{1,7})")


def _put_spi_peer(board: Board, number: int, body: bytes) -> None:
    board.pins[number].spi_peer = SpiPeer(Peer(f"spi-peers/{number}", body).replies) if body else None


def _put_signal(board: Board, number: int, body: bytes) -> None:
    """The body is "LEVEL REPEAT TRIGGER DURATION...". The pin has the other level before and after."""
    invalid = bad_input(f"signals/{number}", text.hardware.signal_rule(count=HARDWARE_LIMITS.train_pulses))
    if not (match := _SIGNAL.fullmatch(body.strip())):
        raise invalid
    durations = [int(word) for word in match[4].split()]
    repeat, trigger = int(match[2]), None if match[3] == b"-" else int(match[3])
    if len(durations) % 2 and repeat <= 1:
        durations.append(1)
    count = repeat * len(durations) // 2
    if 0 in durations or len(durations) % 2 or count > HARDWARE_LIMITS.train_pulses:
        raise invalid
    if trigger is not None and trigger not in board.pins:
        raise invalid
    *offsets, period_us = accumulate(durations, initial=0)
    now_us = board.now_us
    train = PulseTrain(match[1] == b"high", count, 0, period_us, now_us, 0, tuple(offsets), trigger)
    train.start_us += HARDWARE_LIMITS.signal_delay_us
    if trigger is not None:
        train.edges = 2 * count
    # A part with one pin for both trigger and echo drives it only during its reply.
    board.pins[number].drive(None if trigger == number else not train.level, train, now_us)
    board.check_contention(number)


def _put_encoder(board: Board, number: int, body: bytes) -> None:
    """The body is "PIN CYCLES PERIOD". Both pins rest high, and in positive cycles this one falls first."""
    match = _ENCODER.fullmatch(body.strip())
    other, cycles, period_us = map(int, match.groups()) if match else (number, 0, 0)
    if (
        other == number
        or other not in board.pins
        or abs(cycles) > HARDWARE_LIMITS.train_pulses
        or period_us < 4
    ):
        raise bad_input(f"encoders/{number}", text.hardware.encoder_rule(count=HARDWARE_LIMITS.train_pulses))
    now_us = board.now_us
    start_us = now_us + HARDWARE_LIMITS.signal_delay_us
    for pin, lags in ((number, cycles < 0), (other, cycles >= 0)):
        train = PulseTrain(False, abs(cycles), period_us // 2, period_us, start_us + lags * period_us // 4)
        board.pins[pin].drive(True, train, now_us)
    for pin in (number, other):
        board.check_contention(pin)


INPUTS: dict[str, Callable[[Board, int, bytes], None]] = {
    "spi-peers": _put_spi_peer,
    "signals": _put_signal,
    "encoders": _put_encoder,
}
