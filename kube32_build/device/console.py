"""A board's serial console: `K32_CMD:` lines and their answers, between whatever the firmware logs.

It understands the public Kube32's boards too, whose answers have a space where ours have a colon.
"""

import re
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field

import serial

from kube32.console.errors import UserError
from kube32.contract import limits_for
from kube32.formats.link_frames import NAMES, WHOLE_FRAME
from kube32_build.device import _status
from kube32_build.device.diagnosis import Diagnosis
from kube32_build.device.port_names import PortGone
from kube32_build.device.ports import Port, open_port
from kube32_build.link import control

_END = re.compile(r"K32_(OK|ERR)[: ]?(.*)")
_END_OF = re.compile(r"K32_(?:OK|ERR):([A-Z]+)(?::|$)")
# Refusals that do not name the command. Only their text identifies them.
_UNKNOWN = re.compile(r'K32_ERR:unknown command "(.*?)"(?:;|$)')
_NO_COMMAND, _TOO_LONG = "K32_ERR:commands begin with", "K32_ERR:a line may have at most"
# Not K32_CMD, which other firmware may echo.
KUBE32 = re.compile(r"32_(?:STATUS|NET|OK|ERR|BOOT|WAITING)")
_UNREADABLE = re.compile(rb"[^\t\r\n\x1b -~]")
_STATUS_ROUNDS = 6
_PAIR = re.compile(r'(\w+)=("[^"]*"|\S*)')
_LONGEST = 4096
_DRAIN_S = 0.5
# Not printable: a terminal might obey it.
_CONTROL = {code: None for code in (*range(0x20), 0x7F, *range(0x80, 0xA0)) if code != 0x09}


@dataclass(slots=True)
class Answer:
    """What a board answered to one command."""

    facts: dict[str, str] = field(default_factory=dict)
    text: str = ""
    refused: bool = False
    is_upstream: bool = False
    """It was one line, as the public Kube32 sends it."""
    is_damaged: bool = False
    """Another line lay between its lines, or two of them were joined."""

    @property
    def restarts(self) -> bool:
        """The public Kube32's boards restart by themselves after each setting."""
        return "reboot" in self.text


class Console:
    """An open console, whose lines all pass through `diagnosis`. Raises UserError when the board is gone."""

    def __init__(self, port: Port, device: serial.Serial, diagnosis: Diagnosis | None = None) -> None:
        self.diagnosis = diagnosis or Diagnosis()
        self._port = port
        self._device = device
        self._pending = b""
        self.shows_kube32 = False
        """Whether any line has come from Kube32, even a damaged one."""
        self.refusal = ""
        """With which the board has last refused STATUS."""
        self._binary_bytes = 0
        self._has_beacon = False
        self._last_status: _status.Summary | None = None
        # By verb. An answer can begin during one `ask` and end during the next.
        self._partial: dict[str, dict[str, str]] = {}
        self._is_damaged = False

    @property
    def unreadable(self) -> int:
        """The number of bytes that were not text, or have not become a line. It grows at a wrong baud rate."""
        return self._binary_bytes + len(self._pending)

    def _resume(self, device: serial.Serial) -> None:
        """Continues on a port that was reopened."""
        self._device, self._pending, self._partial, self._last_status = device, b"", {}, None

    def send(self, line: str) -> None:
        """Sends one line. It is dropped if the board accepts no data, so that the board counts as silent."""
        try:
            self._device.write(f"{line}\n".encode())
        except serial.SerialTimeoutException:
            _discard_output(self._device)
        except serial.SerialException, OSError:
            raise self._gone() from None

    def read(self) -> list[str]:
        """Returns the lines that have come, after a short wait if there are none."""
        try:
            data = self._device.read(max(1, self._device.in_waiting))
        except serial.SerialException, OSError:
            raise self._gone() from None
        self._binary_bytes += len(_UNREADABLE.findall(data))
        *lines, self._pending = (self._pending + data).replace(b"\r", b"\n").split(b"\n")
        if len(self._pending) > _LONGEST:
            lines, self._pending = [*lines, self._pending], b""
        # A board sends frames until it notices that its link has gone.
        texts = [shown(rest) for line in lines if (rest := WHOLE_FRAME.sub(b"", line))]
        self.shows_kube32 = self.shows_kube32 or any(map(KUBE32.search, texts))
        if NAMES.beacon in texts:  # a board without its link repeats this every second
            texts = [text for text in texts if text != NAMES.beacon] + [NAMES.beacon] * (not self._has_beacon)
            self._has_beacon = True
        for text in texts:
            self.diagnosis.read(text)
        return texts

    def take_unfinished(self) -> str:
        """Returns the text that has come since the last line end, and forgets it."""
        pending, self._pending = self._pending, b""
        return shown(pending)

    @property
    def pending_bytes(self) -> int:
        """The length of the line that has not ended yet."""
        return len(self._pending)

    def ask(self, command: str, patience_s: float, others: list[str] | None = None) -> Answer | None:
        """Returns the response, or None after a timeout or in a boot loop. `others` gets all other lines."""
        self.send(f"\nK32_CMD:{command}")
        ends = time.monotonic() + patience_s
        while time.monotonic() < ends:
            if answers := [answer for line in self.read() if (answer := self._parse(line, command, others))]:
                return answers[0]
            if self.diagnosis.is_looping:
                break
        return None

    def status(self, patience_s: float, others: list[str] | None = None) -> dict[str, str] | None:
        """A STATUS that is complete, and agrees with the one before. None if the board stops responding, or gives none.

        `patience_s` applies to each request.
        """
        for _ in range(_STATUS_ROUNDS):
            if (answer := self.ask("STATUS", patience_s, others)) is None:
                break
            self.refusal = answer.text if answer.refused else ""
            is_intact = not answer.refused and not answer.is_damaged and _status.is_complete(answer.facts)
            if is_intact or answer.is_upstream:
                previous, self._last_status = self._last_status, _status.summary(answer.facts)
                if previous == self._last_status:
                    return answer.facts
        return None

    def _parse(self, line: str, command: str, others: list[str] | None) -> Answer | None:
        """Returns the answer that this line completes, if any."""
        verb = command.partition(":")[0]
        if line.startswith(f"K32_{verb}:"):
            name, _, value = line.removeprefix(f"K32_{verb}:").partition("=")
            facts = self._partial.setdefault(verb, {})
            if name == next(iter(facts), None):  # a reset cut the previous answer off
                facts.clear()
            is_joined = bool(KUBE32.search(f"{name}={value}"))
            self._is_damaged = is_joined or (self._is_damaged and bool(facts))
            facts[name] = value
        elif line.startswith(f"K32_{verb} "):
            return Answer({name: value.strip('"') for name, value in _PAIR.findall(line)}, is_upstream=True)
        elif (late := _END_OF.match(line)) and late[1] != verb:
            self._partial.pop(late[1], None)  # the answer to an earlier command that timed out
        elif _refuses_another_line(line, command):
            pass
        elif match := _END.match(line):
            facts = self._partial.pop(verb, {})
            return Answer(facts, match[2], match[1] == "ERR", is_damaged=self._is_damaged and bool(facts))
        else:
            self._is_damaged = True
            if others is not None:
                others.append(line)
        return None

    def _gone(self) -> UserError:
        return PortGone(f"the board at {self._port.path} was disconnected")


def _refuses_another_line(line: str, command: str) -> bool:
    """A board also refuses its own output, which a new tty echoes, and a command that arrives damaged."""
    if unknown := _UNKNOWN.match(line):
        verb = command.partition(":")[0].strip()
        return unknown[1] != verb and verb.isascii() and verb.isprintable()
    if line.startswith(_TOO_LONG):
        return len(f"K32_CMD:{command}".encode()) <= limits_for("board").console_line_bytes
    return line.startswith(_NO_COMMAND)


def shown(raw: bytes) -> str:
    """A line as a terminal may show it."""
    return raw.decode("utf-8", "replace").translate(_CONTROL)


@contextmanager
def opened(port: Port, diagnosis: Diagnosis | None = None) -> Iterator[Console]:
    """The console at a port. Opening it disturbs neither the board nor its USB link. Raises UserError."""
    device = control.console(port) or open_port(port)
    try:
        yield Console(port, device, diagnosis)
    finally:
        _close(device)


def _close(device: serial.Serial) -> None:
    """Linux would wait 30 s for output that the board does not accept."""
    deadline = time.monotonic() + _DRAIN_S
    with suppress(serial.SerialException, OSError):
        while getattr(device, "out_waiting", 0):  # network ports lack it
            if time.monotonic() > deadline:
                _discard_output(device)
                break
            time.sleep(0.01)
    with suppress(serial.SerialException, OSError):
        device.close()


def _discard_output(device: serial.Serial) -> None:
    with suppress(Exception):  # an unplugged port raises termios.error, which exists only on Unix
        device.reset_output_buffer()


def describe(port: Port, patience_s: float = 1) -> str:
    """What runs at a port, for a list of ports: a node's name, or "". Never raises."""
    with suppress(UserError), opened(port, Diagnosis(lambda _: None)) as console:
        if facts := console.status(patience_s / 2) or console.status(patience_s / 2):
            return " ".join(f"{name} {facts[name]}" for name in ("node", "version", "mac") if name in facts)
    return ""
