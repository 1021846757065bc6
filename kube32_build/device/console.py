"""A board's serial console: `K32_CMD:` lines and their answers, between whatever the firmware logs.

It understands the public Kube32's boards too, whose answers have a space where ours have a colon.
"""

import re
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field

import serial

from kube32.formats._link_frames import NAMES
from kube32_build.device._diagnosis import Diagnosis
from kube32_build.device.errors import DeviceError, Exit
from kube32_build.device.ports import Port, open_port
from kube32_build.link import _control

_END = re.compile(r"K32_(OK|ERR)[: ]?(.*)")
_END_OF = re.compile(r"K32_(?:OK|ERR):([A-Z]+)(?::|$)")
_COMMAND_LIST = 'K32_ERR:unknown command "?"'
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

    @property
    def restarts(self) -> bool:
        """The public Kube32's boards restart by themselves after each setting."""
        return "reboot" in self.text


class Console:
    """An open console, whose lines all pass through `diagnosis`. Raises DeviceError when the board is gone."""

    def __init__(self, port: Port, device: serial.Serial, diagnosis: Diagnosis | None = None) -> None:
        self.diagnosis = diagnosis or Diagnosis()
        self._port = port
        self._device = device
        self._pending = b""
        self._has_beacon = False
        # By verb. An answer can begin during one `ask` and end during the next.
        self._partial: dict[str, dict[str, str]] = {}

    def send(self, line: str) -> None:
        """Sends one line. It is dropped if the board accepts no data, so that the board counts as silent."""
        try:
            self._device.write(f"{line}\n".encode())
        except serial.SerialTimeoutException:
            _discard_output(self._device)
        except (serial.SerialException, OSError):
            raise self._gone() from None

    def read(self) -> list[str]:
        """Returns the lines that have come, after a short wait if there are none."""
        try:
            data = self._device.read(max(1, self._device.in_waiting))
        except (serial.SerialException, OSError):
            raise self._gone() from None
        *lines, self._pending = (self._pending + data).replace(b"\r", b"\n").split(b"\n")
        if len(self._pending) > _LONGEST:
            lines, self._pending = [*lines, self._pending], b""
        texts = [shown(line) for line in lines if line]
        if NAMES.beacon in texts:  # a board without its link repeats this every second
            texts = [text for text in texts if text != NAMES.beacon] + [NAMES.beacon] * (not self._has_beacon)
            self._has_beacon = True
        for text in texts:
            self.diagnosis.read(text)
        return texts

    def ask(self, command: str, patience_s: float, others: list[str] | None = None) -> Answer | None:
        """Returns the response, or None after a timeout or in a boot loop. `others` gets all other lines."""
        verb = command.partition(":")[0]
        self.send(f"\nK32_CMD:{command}")
        ends = time.monotonic() + patience_s
        while time.monotonic() < ends:
            if answers := [answer for line in self.read() if (answer := self._parse(line, verb, others))]:
                return answers[0]
            if self.diagnosis.is_looping:
                break
        return None

    def _parse(self, line: str, verb: str, others: list[str] | None) -> Answer | None:
        """Returns the answer that this line completes, if any."""
        if line.startswith(f"K32_{verb}:"):
            name, _, value = line.removeprefix(f"K32_{verb}:").partition("=")
            facts = self._partial.setdefault(verb, {})
            if name == next(iter(facts), None):  # a reset cut the previous answer off
                facts.clear()
            facts[name] = value
        elif line.startswith(f"K32_{verb} "):
            return Answer({name: value.strip('"') for name, value in _PAIR.findall(line)})
        elif (late := _END_OF.match(line)) and late[1] != verb:
            self._partial.pop(late[1], None)  # the answer to an earlier command that timed out
        elif line.startswith(_COMMAND_LIST) and verb != "?":
            pass  # also a late answer: a busy board gets "?" more than once
        elif match := _END.match(line):
            return Answer(self._partial.pop(verb, {}), match[2], refused=match[1] == "ERR")
        elif others is not None:
            others.append(line)
        return None

    def _gone(self) -> DeviceError:
        return DeviceError(f"the board at {self._port.path} was disconnected", Exit.PORT)


def shown(raw: bytes) -> str:
    """A line as a terminal may show it."""
    return raw.decode("utf-8", "replace").translate(_CONTROL)


@contextmanager
def opened(port: Port, diagnosis: Diagnosis | None = None) -> Iterator[Console]:
    """The console at a port. Opening it disturbs neither the board nor its USB link. Raises DeviceError."""
    device = _control.console(port) or open_port(port)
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
    with suppress(DeviceError), opened(port, Diagnosis(lambda _: None)) as console:
        if answer := console.ask("STATUS", patience_s):
            return " ".join(
                f"{name} {answer.facts[name]}" for name in ("node", "version", "mac") if name in answer.facts
            )
    return ""
