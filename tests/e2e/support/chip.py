"""The chip of a k32node that runs with KUBE32_CHIP: its pins, crashes, hangs and access point.

The layout is that of `ChipModel::File` in firmware/platform/posix/node/chip_model.hpp.
"""

from dataclasses import dataclass
from pathlib import Path

from kube32.contract.hardware import HARDWARE_LIMITS
from tests.support.waiting import poll

_HAS_CRASHED, _HANGS, _IS_HUNG, _ACCESS_POINT, _SAFE_BOOT, _PINS = 0, 1, 2, 3, 4, 12
_LEVELS = {ord("0"): 0, ord("1"): 1, ord("p"): "pwm"}


@dataclass
class Chip:
    file: Path

    def __post_init__(self):
        self.file.parent.mkdir(parents=True, exist_ok=True)
        self.file.write_bytes(bytes(_PINS + HARDWARE_LIMITS.pin_count))

    def _write(self, offset, data):
        with self.file.open("r+b") as file:
            file.seek(offset)
            file.write(bytes(data))

    def pins(self):
        """The level of each pin that the chip drives, also while its process hangs or is gone."""
        probes = self.file.read_bytes()[_PINS:]
        return {pin: _LEVELS[probe] for pin, probe in enumerate(probes) if probe}

    def lose_power(self):
        """Call it after the process has ended."""
        self._write(_HAS_CRASHED, [0])
        self._write(_PINS, bytes(HARDWARE_LIMITS.pin_count))

    def crash(self, *, is_first=False):
        """Call it after the process has ended. The pins keep their levels."""
        self._write(_HAS_CRASHED, [1])
        if is_first:
            self._write(_SAFE_BOOT, bytes(_PINS - _SAFE_BOOT))

    def hang(self):
        """Returns when the node's task has stopped."""
        self._write(_HANGS, [1])
        poll("the node's task hangs", lambda: self.file.read_bytes()[_IS_HUNG])

    def end_hang(self):
        self._write(_HANGS, [0])

    def set_access_point(self, is_on):
        self._write(_ACCESS_POINT, [not is_on])

    def stall_access_point(self):
        """The chip keeps connecting, and reports no failure."""
        self._write(_ACCESS_POINT, [2])
