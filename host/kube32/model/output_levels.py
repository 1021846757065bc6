"""The saved levels of outputs with `restore`, and the same levels with each output off.

A built-in driver saves its level with its pin (/savedOutputs in kubelet.yaml). A user's driver appends its levels to
its saved state (firmware/modules/drivers/output_part.h). Either number is `brightness << 1 | is_on`.
"""

import re
from dataclasses import dataclass, replace

from kube32.contract.devices import PIN_COUNT
from kube32.model.state_records import StateRecord, without_levels

LINE_BYTES = 96
_LINE = re.compile(rb"([0-9]{1,2}) ([a-z0-9.-]+) ([0-9]{1,10})")
_MAX_NUMBER = 2**31 - 1
_RECORD_BYTES = 9


@dataclass(frozen=True, slots=True)
class PinLevel:
    """A number that k32_gpio_save has stored. `holder` is the uid of the pod's controller, or of the pod."""

    pin: int
    holder: str
    number: int

    def encoded(self) -> bytes:
        """Returns the line of /savedOutputs, without its end."""
        return b"%d %b" % (self.pin, self.file_content())

    def file_content(self) -> bytes:
        """Returns the content of the pin's file in a node's folder `outputs`."""
        return f"{self.holder} {self.number}".encode()

    def turned_off(self) -> PinLevel:
        """Returns a built-in driver's level with the same brightness, but off."""
        return replace(self, number=self.number & ~1)


def parse(line: bytes) -> PinLevel | None:
    """Returns None if the line is invalid."""
    found = _LINE.fullmatch(line)
    if found is None or len(line) > LINE_BYTES or int(found[1]) >= PIN_COUNT or int(found[3]) > _MAX_NUMBER:
        return None
    return PinLevel(int(found[1]), found[2].decode(), int(found[3]))


def of_file(name: str, content: bytes) -> PinLevel | None:
    """Returns None if the file is damaged, or is not that of a pin."""
    return parse(name.encode(errors="replace") + b" " + content)


def join(levels: list[PinLevel]) -> bytes:
    """Returns the response to GET /savedOutputs."""
    return b"".join(level.encoded() + b"\n" for level in levels)


def split(data: bytes) -> list[PinLevel]:
    """Reads what `join` wrote. It skips damaged lines, as the node does when a pod loads them."""
    return [level for level in map(parse, data.splitlines()) if level]


def with_outputs_off(record: StateRecord) -> StateRecord:
    """Returns the saved state with each output of its Device off. The rest of the state is unchanged."""
    if record.workload.path.split("/")[1] != "devices":
        return record
    value = bytearray(record.value)
    for start in range(len(without_levels(record.value)), len(value), _RECORD_BYTES):
        end = min(start + _RECORD_BYTES, len(value))  # the main output's record comes last, and is shorter
        value[end - 1] &= ~1
    return replace(record, value=bytes(value))
