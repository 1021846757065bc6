"""Recognizes in a board's console output why it crashes or does not boot.

Only the text that a pattern matches is kept, so the evidence has no passwords, names or network addresses.
"""

import re
import sys
import time
from collections import deque
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from kube32.contract import limits_for, text

_CRASHES = limits_for("board").board_crashes
# The first boot, one after each crash up to the safe boot, and one more.
_LOOP_BOOTS = _CRASHES + 2
_LOOP_S = 60
_EVIDENCE_LINES = 20
_RESET = re.compile(r"rst:0x[0-9a-f]+ \(\w+\)")
_DETAIL = re.compile(r"Backtrace:(?: ?0x[0-9a-fA-F]+:0x[0-9a-fA-F]+)+|ELF file SHA256: +[0-9a-f]+")


@dataclass(frozen=True, slots=True)
class _Sign:
    """`pattern` is what the ROM or ESP-IDF prints, and `resets` are values of `reset` in STATUS."""

    pattern: str
    message: str
    resets: tuple[str, ...] = ()


# The most specific first: ESP-IDF follows several of these with a panic.
_SIGNS = (
    _Sign(
        r"Brownout detector was triggered|rst:0xf \(\w+\)",
        "the supply voltage has dropped (brownout): use a shorter cable, another USB port or a stronger supply, "
        "and power LED strips and motors separately",
        ("brownout",),
    ),
    _Sign(
        r"External RAM failed memory test|Failed to init external RAM!",
        "the PSRAM does not work: check that the image is for this board's PSRAM, quad or octal "
        "(kube32-build boards), and that nothing is wired to its pins",
    ),
    _Sign(
        r"Octal Flash option selected, but EFUSE not configured|smaller than the size in the binary image header",
        "the image is for another type or size of flash: flash the right one (kube32-build boards)",
    ),
    _Sign(
        r"invalid header: 0x[0-9a-f]+|No bootable app|ets_loader\.c \d+|flash read err",
        "the bootloader found no application that it can read: flash the board again, and if that does not help, "
        "set flash_mode: dio in a board file",
    ),
    _Sign(
        r"Guru Meditation Error: Core +\d panic'ed \([\w ]+\)|abort\(\) was called at PC 0x[0-9a-f]+"
        r"|assert failed: [\w:]+|A stack overflow in task|Task watchdog got triggered",
        "the firmware has crashed: attach the file of kube32-build report to a bug report; "
        "kube32-build decode names the functions in its backtrace",
        ("panic",),
    ),
    _Sign(
        r"wrong PSRAM line mode|PSRAM ID read error",
        "no PSRAM was found: if this board has some, flash the image for its mode, quad or octal (kube32-build boards)",
    ),
)
_LOOP = "it restarts in a loop"


def _warn(message: str) -> None:
    print(f"warning: {message}", file=sys.stderr, flush=True)


def is_safe_boot(status: Mapping[str, str]) -> bool:
    """The firmware reports this only as text."""
    return status.get("state") == text.board.safe(count=_CRASHES)


class Diagnosis:
    """Reads every line of a console, also across reconnections. `say` gets each cause once, as soon as it is seen."""

    def __init__(self, say: Callable[[str], None] = _warn) -> None:
        self.evidence: deque[str] = deque(maxlen=_EVIDENCE_LINES)
        self.is_looping = False
        self._say = say
        self._seen: set[_Sign] = set()
        # A chip's own USB port can lose the ROM's line, so each sign is counted as well.
        self._times: dict[_Sign | None, deque[float]] = {}

    @property
    def cause(self) -> str:
        """The most specific cause with its remedy, or "" if nothing is wrong."""
        found = [sign.message for sign in _SIGNS if sign in self._seen]
        if not self.is_looping:
            return found[0] if found else ""
        return f"{_LOOP}; {found[0] if found else 'check its power supply, and disconnect everything from its pins'}"

    def explained(self, problem: str) -> str:
        """A problem with its cause, and the evidence on further lines."""
        if not self.cause:
            return problem
        return "\n    ".join([f"{problem}: {self.cause}", *self.evidence])

    def read(self, line: str) -> None:
        """A response to a command shows that a boot has succeeded."""
        if line.startswith("K32_"):
            self._times.clear()
            self.is_looping = False
            return
        for sign in _SIGNS:
            if found := re.search(sign.pattern, line):
                self._keep(found[0])
                self._note(sign, f'the console shows "{found[0]}"')
                self._count(sign)
        if found := _RESET.search(line):
            self._keep(found[0])
            self._count(None)
        if found := _DETAIL.search(line):
            self._keep(found[0])

    def read_status(self, status: Mapping[str, str]) -> None:
        """Learns of a reset whose output was not seen."""
        for sign in _SIGNS:
            if status.get("reset") in sign.resets:
                self._note(sign, f"the board reports reset={status['reset']}")

    def _keep(self, evidence: str) -> None:
        if evidence not in self.evidence:
            self.evidence.append(evidence)

    def _note(self, sign: _Sign, source: str) -> None:
        if sign not in self._seen:
            self._seen.add(sign)
            self._say(f"{source}, so {sign.message}")

    def _count(self, sign: _Sign | None) -> None:
        times = self._times.setdefault(sign, deque(maxlen=_LOOP_BOOTS))
        times.append(time.monotonic())
        is_frequent = len(times) == _LOOP_BOOTS and times[-1] - times[0] < _LOOP_S
        if is_frequent and not self.is_looping:
            self.is_looping = True
            self._say(f"the board does not finish booting: {_LOOP}")
