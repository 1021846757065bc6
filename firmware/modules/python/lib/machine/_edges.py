"""Selects the edges that the node records. port/pins.c calls their handlers."""

import sys

import _k32

import machine._pin as pins
from kube32 import _call

handlers = {}  # by pin number: the handler, the Pin and the trigger
pulses = {}  # the state of time_pulse_us, by pin number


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
        _k32.hook(4, handlers)
    elif handlers.pop(pin._number, None) and pin._number not in pulses:
        _k32.edges_watch(pin._number, 0, 0)


pins._edges = sys.modules[__name__]
_k32.hook(5, lambda coroutine: _call(lambda: coroutine))
