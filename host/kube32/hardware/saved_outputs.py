"""The numbers that pods store with their output pins (k32_gpio_save). Each pin has one file, with "HOLDER VALUE"."""

from dataclasses import dataclass
from pathlib import Path

from kube32.contract import ABI
from kube32.model import output_levels
from kube32.model.output_levels import PinLevel
from kube32.system.disk import write_atomic

_ERRORS = ABI.errors
_MAX_VALUE = 2**31 - 1


def levels_in(folder: Path) -> list[PinLevel]:
    """Returns the numbers of all holders, ordered by pin. Raises OSError."""
    files = [*folder.glob("[0-9]"), *folder.glob("[0-9][0-9]")]
    levels = (output_levels.of_file(file.name, file.read_bytes()) for file in files)
    return sorted(filter(None, levels), key=lambda level: level.pin)


@dataclass(frozen=True, slots=True)
class SavedOutputs:
    """`holder` is the uid of the pod's controller, or of the pod. The methods return results of host functions."""

    folder: Path
    holder: str

    def load(self, pin: int) -> int:
        """Ignores what another holder has saved."""
        try:
            holder, value = (self.folder / str(pin)).read_text().split(" ")
            if holder == self.holder and 0 <= int(value) <= _MAX_VALUE:
                return int(value)
        except OSError, ValueError:
            pass
        return _ERRORS["K32_ERR_NOENT"]

    def save(self, pin: int, value: int) -> int:
        """Writes each change at once: only a board's flash needs a rate limit."""
        if not 0 <= value <= _MAX_VALUE:
            return _ERRORS["K32_ERR_INVAL"]
        try:
            if self.load(pin) != value:
                self.folder.mkdir(parents=True, exist_ok=True, mode=0o700)
                write_atomic(self.folder / str(pin), f"{self.holder} {value}".encode())
        except OSError:
            return _ERRORS["K32_ERR_IO"]
        return 0
