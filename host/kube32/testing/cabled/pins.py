"""The GPIOs that a test would drive, for which it needs the user's consent (--drive)."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable
from contextlib import suppress

from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.model.hardware import allocation
from kube32.model.hardware.requests import request_of
from kube32.model.objects import Obj, labels_of, name_of, node_of
from kube32.testing.step import Step

Uses = dict[int, list[str]]
"""What each GPIO is used for."""
_BUSES = {"i2c-bus": "I2C bus", "uart": "UART"}
_BUS_PINS = ("sda", "scl", "tx", "rx")


def parse(listed: str) -> frozenset[int]:
    """The value of --drive. Raises UserError."""
    numbers = [word.strip() for word in listed.split(",")] if listed else []
    if not all(
        re.fullmatch("[0-9]{1,2}", word) and int(word) < HARDWARE_LIMITS.pin_count for word in numbers
    ):
        last = HARDWARE_LIMITS.pin_count - 1
        raise UserError(f'--drive "{listed}": give GPIO numbers from 0 to {last}, such as 8,9,15')
    return frozenset(map(int, numbers))


def uses_of(node: Obj, pods: Iterable[Obj], steps: Iterable[Step]) -> Uses:
    """The pins that `node` grants to those of the pods that it runs, and those that the steps set.

    An input counts, because its pull resistor can switch a load. An ADC input has none.
    """
    uses: Uses = defaultdict(list)
    offer = allocation.offer_of(node)
    held: list[allocation.Allocation] = []
    for pod in pods:
        request = request_of(pod)
        if offer is None or request is None or node_of(pod) != name_of(node):
            continue
        with suppress(allocation.Refused):  # the board refuses it too
            held.append(made := allocation.allocate(offer, held, request))
            for pin in made.pins - {channel + 1 for channel in made.channels}:
                uses[pin].append(_user(pod) + _role(made, pin))
    for step in steps:
        for pin in step.action.driven_pins:
            if not uses[pin]:
                uses[pin].append(f"the step {step.title}")
    return uses


def check(uses: Uses, allowed: Collection[int]) -> None:
    """Raises UserError unless all pins are allowed."""
    if not (missing := sorted(uses.keys() - allowed)):
        return
    lines = [f"  GPIO {pin}: {', '.join(uses[pin])}" for pin in missing]
    listed = ",".join(map(str, sorted({*uses, *allowed})))
    raise UserError(
        "\n".join(
            [
                "the test would drive these pins of the board, which has not been touched:",
                *lines,
                f"Check what is wired to them, and then add: --drive {listed}",
            ]
        )
    )


def _user(pod: Obj) -> str:
    device = labels_of(pod).get(NAMES.label_device)
    return f"the Device {device}" if device else f"the pod {name_of(pod)}"


def _role(held: allocation.Allocation, pin: int) -> str:
    for bus, settings in held.buses.items():
        kind, _, number = bus.rpartition("-")
        for role in _BUS_PINS:
            if settings.get(role) == pin:
                return f" ({role.upper()} of {_BUSES[kind]} {number})"
    return " (an input)" if pin in held.inputs else ""
