"""Finds out whether the device at an open port is the link's board. Nothing is sent before it shows Kube32."""

import re
import time
from collections.abc import Callable

from kube32.formats.link_frames import LINK_LIMITS
from kube32_build.device.console import KUBE32, shown
from kube32_build.device.port_names import mac_of, shown_mac
from kube32_build.link.records import Record

_QUERIES = ("STATUS", "NET")
_IDENTITY = ("mac", "node", "role", "linkPorts")
_RESPONSE = re.compile(r"K32_(?:(STATUS|NET):(\w+)=(.*)|OK:(STATUS|NET))")
_ROM = re.compile(r"ESP-ROM:|rst:0x|waiting for download|invalid header")
_ASK_S = 0.8  # shorter than the interval of the beacon, which prompts the next request
_RESPONSE_S = 5
# A board whose link was killed prints nothing readable until its session has timed out.
_SILENT_S: float = LINK_LIMITS.silence_ms / 1000 + 5
_BOOT_S = 60  # the first boot formats the storage


class Recognition:
    """`on_own` gets the facts of the link's board, each time that it has been recognized."""

    def __init__(
        self,
        write: Callable[[bytes], None],
        record: Callable[[], Record],
        on_own: Callable[[dict[str, str]], None],
    ) -> None:
        self.was_own = False
        """Whether the link's board has responded since the port was opened."""
        self.other = ""
        """Names the other board that has responded."""
        self.shows_chip = False
        """Whether the device has printed what Kube32 or its chip prints."""
        self._write, self._record, self._on_own = write, record, on_own
        self._is_current = False
        self._awaited: set[str] = set()
        self._facts: dict[str, str] = {}
        self._previous: dict[str, str] | None = None
        self._asked_at = -_ASK_S
        self._deadline = time.monotonic() + _SILENT_S

    @property
    def is_foreign(self) -> bool:
        """Whether the device has had its time to show Kube32."""
        return not self.was_own and time.monotonic() > self._deadline

    def may_greet(self) -> bool:
        """Asks the board, unless it has been recognized since the last session."""
        if not self._is_current and time.monotonic() - self._asked_at >= _ASK_S:
            self._ask()
        return self._is_current

    def expire(self) -> None:
        """The next session may be with another board: an adapter's wires can be moved."""
        self._is_current = False

    def take(self, raw: bytes) -> bool:
        """Reads a line of the console. Returns whether it responds to the link's own request."""
        line = shown(raw)
        if KUBE32.search(line) or _ROM.search(line):
            self.shows_chip = True
            self._deadline = time.monotonic() + _BOOT_S
        response = _RESPONSE.fullmatch(line)
        if response and self._awaited and not self._is_overdue():
            is_awaited = (response[1] or response[4]) in self._awaited
            self._collect(response)
            return is_awaited
        # A board on Wi-Fi prints no beacon. It is not asked in the middle of its response to a command.
        if line.startswith(("K32_OK", "K32_ERR", "K32_BOOT")) and not self.was_own:
            self.may_greet()
        return False

    def _is_overdue(self) -> bool:
        return time.monotonic() - self._asked_at > _RESPONSE_S

    def _ask(self) -> None:
        self._asked_at, self._awaited, self._facts = time.monotonic(), set(_QUERIES), {}
        self._write("".join(f"\nK32_CMD:{query}" for query in _QUERIES).encode() + b"\n")

    def _collect(self, response: re.Match[str]) -> None:
        if response[1]:
            self._facts[response[2]] = response[3]
        elif response[4] == _QUERIES[-1]:
            self._awaited.clear()
            self._judge({name: self._facts[name] for name in _IDENTITY if name in self._facts})
        else:
            self._awaited.discard(response[4])

    def _judge(self, facts: dict[str, str]) -> None:
        """Text has no checksum. So apart from the recorded address, only what is reported twice counts."""
        record = self._record()
        is_repeated = "node" in facts and facts == self._previous
        is_first, self._previous = self._previous is None, facts
        has_address = bool(record.port.mac) and mac_of(facts) == record.port.mac
        if has_address or (is_repeated and record.is_of(facts)):
            self._is_current = self.was_own = True
            self._previous = None
            self._on_own(facts if is_repeated else {})
        elif is_repeated:
            self.other = f"node {facts['node']}" + (f", {shown_mac(mac_of(facts))}" if mac_of(facts) else "")
        elif is_first:
            self._ask()
