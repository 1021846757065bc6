"""Passes the edges that the node has recorded to their handlers.

A handler runs after its edge. Until it sleeps, polls or sets a pin, it sees the time and the levels of that edge.
"""

import sys

import _k32

import machine._interrupts as interrupts
import machine._pin as pins
from kube32 import _call

handlers = {}  # by pin number: the handler, the Pin and the trigger
pulses = {}  # for time_pulse_us, by pin number: the time and the level of its last edges
written_us = None  # when a pin was last set
_edge, _edge_us = None, 0


def watch(number: int) -> None:
    """Starts to record the edges that somebody needs. A change of the pin's mode ends that."""
    if number in pulses or number in handlers:
        _k32.edges_watch(number, 3 if number in pulses else handlers[number][2], 0)


def set_handler(pin: pins.Pin, handler: object, trigger: int) -> None:
    """Pin.irq."""
    if handler and trigger:
        if trigger not in (1, 2, 3):
            raise ValueError("the triggers are IRQ_RISING and IRQ_FALLING")
        handlers[pin._number] = handler, pin, trigger
        watch(pin._number)
    elif handlers.pop(pin._number, None) and pin._number not in pulses:
        _k32.edges_watch(pin._number, 0, 0)


def _level(edge: bytearray, number: int) -> int:
    return edge[5 + (number >> 3)] >> (number & 7) & 1


def level_of(pin: pins.Pin) -> int:
    """Pin.value."""
    if _edge and pin._mode <= pin.IN and _k32.ticks_us() == _edge_us:
        return _level(_edge, pin._number)
    return _k32.gpio_read(pin._number)


def note_write() -> None:
    """Ends the replay, because inputs may respond to the output."""
    global written_us, _edge
    _edge = None
    _k32.hold_us(-1)
    written_us = _k32.ticks_us()


def take(wait_ms: int) -> bool:
    """Handles the oldest edge. Returns whether there was one."""
    global _edge, _edge_us
    try:
        if not _k32.edges_read(edge := bytearray(12), wait_ms):
            return False
    except OSError as error:
        if error.errno != 5:  # EIO marks an overflow, which the node logs
            raise
        for history in pulses.values():
            history.clear()
        return True
    number, at_us = edge[4], edge[0] | edge[1] << 8 | edge[2] << 16 | (edge[3] & 0x3F) << 24
    level = _level(edge, number)
    if number in pulses:
        pulses[number].append((at_us, level))
        del pulses[number][:-8]
    handler, pin, trigger = handlers.get(number, (None, None, 0))
    if handler and (number not in pulses or trigger & 2 - level):
        _edge, _edge_us = edge, at_us
        _k32.hold_us(at_us)
        _call(handler, pin)
        _k32.hold_us(-1)
        _edge = None
    return True


def _tick() -> None:
    for _ in range(128):  # further edges bring the next tick forward
        if interrupts.is_disabled or not take(0):
            break


pins._edges = sys.modules[__name__]
_k32.hook(4, _tick)
