"""The option --jumper: the only pins of a physical board that scenarios may use."""

import json
import re
from dataclasses import dataclass

from kube32.conformance.errors import CannotRun
from kube32.contract import NAMES
from kube32.model.objects import Obj, annotation, name_of


@dataclass(frozen=True, slots=True)
class Jumper:
    """A wire leads from `out` to `into`, which is never driven. `clock` is not connected."""

    node: str
    out: int
    into: int
    clock: int | None = None


def parse_pins(text: str) -> list[int]:
    """Reads OUT,IN or OUT,IN,CLOCK. Raises CannotRun."""
    if not re.fullmatch(r"[0-9]{1,2}(,[0-9]{1,2}){1,2}", text):
        raise CannotRun(f'--jumper "{text}": give the GPIO numbers as OUT,IN or OUT,IN,CLOCK, such as 4,5,6')
    pins = [int(number) for number in text.split(",")]
    if len(set(pins)) < len(pins):
        raise CannotRun(f'--jumper "{text}": the pins must differ')
    return pins


def jumper_on(node: Obj, hardware: Obj, text: str) -> Jumper:
    """`hardware` is the state of the node's board. Raises CannotRun unless the pins are free."""
    pins, name = parse_pins(text), name_of(node)
    offered = json.loads(annotation(node, NAMES.ann_hardware) or "{}").get("pins", [])
    owners = {each["pin"]: each["owners"] for each in hardware["pins"]}
    for pin in pins:
        if pin not in offered:
            listed = ", ".join(map(str, offered)) or "none"
            raise CannotRun(f"--jumper: node {name} does not offer GPIO {pin}; its pins are {listed}")
        if owners.get(pin):
            raise CannotRun(
                f"--jumper: pod {owners[pin][0]} uses GPIO {pin} of node {name}; choose another pin"
            )
    return Jumper(name, *pins)
