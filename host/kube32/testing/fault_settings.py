"""The field `faults` of a test file, which tells the sweep about a project's outputs."""

from dataclasses import dataclass

import yaml

from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.formats.yaml_io import fields


@dataclass(frozen=True, slots=True)
class FaultSettings:
    """`ignored` has names of outputs and numbers of GPIOs. `active_low` has the GPIOs on which low means on."""

    ignored: tuple[str, ...] = ()
    active_low: tuple[int, ...] = ()


def read(node: yaml.Node) -> FaultSettings:
    """Raises TextError."""
    given = fields.mapping(node, "faults", ("ignore", "active-low"))
    ignored = fields.texts(given["ignore"], "ignore") if "ignore" in given else []
    pins = fields.items(given["active-low"], "active-low") if "active-low" in given else []
    last = HARDWARE_LIMITS.pin_count - 1
    return FaultSettings(
        tuple(ignored), tuple(fields.whole(pin, "each active-low pin", 0, last) for pin in pins)
    )
