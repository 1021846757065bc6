"""What a user does to a simulated board. Each function raises InputError."""

import asyncio
import re
from collections.abc import Callable
from contextlib import suppress

import orjson

from kube32.contract import text
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.hardware._signal_inputs import INPUTS
from kube32.hardware.board import Board
from kube32.hardware.errors import InputError, bad_input, no_input
from kube32.hardware.keys import events_of
from kube32.hardware.peers import Peer
from kube32.hardware.pulses import PulseTrain
from kube32.model.hardware.parts import normalized

_POLL_MS = 2
_LEVELS = {b"low": False, b"high": True, b"open": None}
_TRAIN = re.compile(rb"(low|high) ([0-9]{1,9}) ([0-9]{1,9}) ([0-9]{1,9})")


async def _soon(condition: Callable[[], bool], most_ms: int) -> bool:
    for _ in range(most_ms // _POLL_MS):
        if condition():
            return True
        await asyncio.sleep(_POLL_MS / 1000)
    return condition()


async def type_keys(board: Board, codes: bytes) -> None:
    """Waits for space in the key queue, so that no key of a script is lost."""

    def has_space() -> bool:
        if not board.owners("keyboard"):
            raise InputError("Conflict", text.hardware.no_listener(), text.causes.no_listener())
        return bool(len(board.keys) < HARDWARE_LIMITS.key_queue)

    if "keyboard" not in board.layout.parts:
        raise no_input("keyboard")
    for event in events_of(codes):
        if not await _soon(has_space, HARDWARE_LIMITS.key_wait_ms):
            raise InputError("Conflict", text.hardware.queue_full())
        board.keys.append(event)


async def set_input(board: Board, path: str, body: bytes) -> None:
    """A pod that polls a pin must see a press before the script goes on to the release, so this waits for a read."""
    kind, _, name = path.partition("/")
    number = int(name) if re.fullmatch("[0-9]{1,7}", name) else -1
    reads = 0
    with board.lock:
        if kind == "pins" and number in board.pins:
            if body.strip() not in _LEVELS:
                raise bad_input(path, "low, high or open")
            reads = board.pins[number].reads
            board.pins[number].drive(_LEVELS[body.strip()], board.pins[number].train, board.now_us)
            board.check_contention(number)
        elif kind == "pulses" and number in board.pins:
            train = _train(path, body, board.now_us)
            board.pins[number].drive(board.pins[number].outside, train, train.start_us)
            board.check_contention(number)
        elif kind in INPUTS and number in board.pins:
            INPUTS[kind](board, number, body)
        elif kind == "adc" and number in board.adc:
            _set_analog(board, number, path, body.strip())
        elif path == "temperature":
            board.milli_degrees = _number(path, body, -40000, 125000)
        elif kind == "uart" and number in board.uarts:
            board.uarts[number].receive(body)
        elif kind in ("uart-peers", "i2c-peers") and 0 <= number < 128:
            peers = board.uart_peers if kind == "uart-peers" else board.parts.peers
            if body:
                peers[number] = Peer(path, body, peers.get(number))
            else:
                peers.pop(number, None)
        elif kind == "parts":
            _put_part(board, name, body)
        else:
            raise no_input(path)
        board.note_change()
    if reads:
        await _soon(lambda: board.pins[number].reads != reads, HARDWARE_LIMITS.input_wait_ms)


def remove_input(board: Board, path: str) -> None:
    """Removes a part, or the warnings."""
    with board.lock:
        if path == "warnings":
            board.warnings.clear()
        elif path.startswith("parts/"):
            board.parts.remove(path.removeprefix("parts/"))
        else:
            raise no_input(path)
        board.note_change()


def _set_analog(board: Board, channel: int, path: str, body: bytes) -> None:
    """The body is "VALUE" or "MEAN AMPLITUDE HZ"."""
    words = [*body.split(b" ", 2), b""][:3] if b" " in body else [body, b"0", b"0"]
    mean, amplitude, hz = (_number(path, word, 0, HARDWARE_LIMITS.adc_max) for word in words)
    board.adc[channel] = mean
    board.adc_waves[channel] = amplitude, hz


def _number(path: str, body: bytes, least: int, most: int) -> int:
    if not re.fullmatch(rb"-?[0-9]{1,9}", body.strip()) or not least <= int(body) <= most:
        raise bad_input(path, f"{least} to {most}")
    return int(body)


def _train(path: str, body: bytes, now_us: int) -> PulseTrain:
    most, longest_us = HARDWARE_LIMITS.train_pulses, HARDWARE_LIMITS.train_period_us
    if match := _TRAIN.fullmatch(body.strip()):
        count, width_us, period_us = map(int, match.groups()[1:])
        if count <= most and 0 < width_us < period_us <= longest_us:
            return PulseTrain(match[1] == b"high", count, width_us, period_us, now_us)
    raise bad_input(path, text.hardware.train_rule(count=most, period=longest_us))


def _put_part(board: Board, name: str, body: bytes) -> None:
    fields = None
    with suppress(ValueError):
        fields = orjson.loads(body)
    if isinstance(fields, dict) and "address" not in fields:
        board.parts.change(name, fields)
        return
    try:
        board.parts.define(name, normalized(name, fields))
    except ValueError as error:
        raise InputError("BadRequest", str(error)) from None
