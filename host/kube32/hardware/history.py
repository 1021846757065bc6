"""For tests: appends each change of an output to the file that KUBE32_PIN_HISTORY names.

A line is `MICROSECONDS NODE PIN DUTY`. The time is that of the computer's monotonic clock, so several nodes can share
a file. A low pin has the duty 0, a high one 65535, and one that is not driven `open`. A node starts with the line
`MICROSECONDS NODE all open`. Each line is one unbuffered write, so it survives a kill of the process.

The simulator records the end of a time limit when it next looks at the pins, with the exact time. So sort the lines by
their times. firmware/platform/posix/node/models/pin_history.cpp writes the same format.
"""

import os
from pathlib import Path

from kube32.system import files, virtual_time

VARIABLE = "KUBE32_PIN_HISTORY"


class PinHistory:
    """Raises OSError if the file cannot be written."""

    def __init__(self, file: Path, node: str, now_us: int) -> None:
        self._file = files.open_fd(file, os.O_WRONLY | os.O_APPEND | os.O_CREAT)
        self._node = node
        self._duties: dict[int, int | None] = {}
        self._append(now_us, "all", None)

    def record(self, at_us: int, pin: int, duty: int | None) -> None:
        """`duty` is None if the pin is not driven."""
        if self._duties.get(pin) != duty:
            self._duties[pin] = duty
            self._append(at_us, str(pin), duty)
            if virtual_time.current:
                virtual_time.current.note_pin_change()

    def _append(self, at_us: int, pin: str, duty: int | None) -> None:
        os.write(self._file, f"{at_us} {self._node} {pin} {'open' if duty is None else duty}\n".encode())
