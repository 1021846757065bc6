"""The files beside the JUnit report: the board's console log, its decoded crashes, and its least heap and stack."""

import json
import re
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import cache
from pathlib import Path

from kube32.console.errors import UserError
from kube32.system import files
from kube32.system.disk import write_atomic
from kube32_build.conformance import cable
from kube32_build.device import decoding
from kube32_build.device.firmware import Firmware
from kube32_build.device.ports import Port
from kube32_build.link import control, records

_CRASH = re.compile(
    r"Guru Meditation|Backtrace:|abort\(\) was called|\bPC\s*: 0x|The firmware crashed|ELF file SHA"
)
_STACK = re.compile(r"stackFreeBytes (\d+)")


class Logbook:
    """It reads the console from the log of the board's link, which omits the answers that may hold credentials."""

    def __init__(self, junit: Path) -> None:
        self.console_file = junit.with_name(f"{junit.stem}-console.log")
        self.crash_file = junit.with_name(f"{junit.stem}-crashes.txt")
        self.memory_file = junit.with_name(f"{junit.stem}-memory.json")
        self._parts: list[str] = []
        self._read_bytes = 0
        self._crash_records: list[str] = []
        self._heap: dict[str, int] = {}
        self._stacks: dict[str, int] = {}

    def clear(self) -> None:
        """Deletes the files of an earlier run. Raises OSError."""
        for file in (self.console_file, self.crash_file, self.memory_file):
            files.remove(file)

    def read(self, link_log: Path, title: str) -> str:
        """Returns the lines since the last call, and keeps them under `title`."""
        content = _content(link_log)
        new = content[self._read_bytes :]
        if len(content) < self._read_bytes:  # the link has begun a new file
            new = _content(link_log.with_name(f"{link_log.name}.1"))[self._read_bytes :] + content
        self._read_bytes = len(content)
        text = new.decode(errors="replace")
        if text:
            self._parts.append(f"--- {title}\n{text}")
        return text

    def read_link(self, title: str) -> str:
        """As `read`, for the only link in the run's own KUBE32_HOME."""
        links = records.folders()
        return self.read(links[0] / control.LOG, title) if links else ""

    def read_memory(self, port: Port) -> None:
        """Call it before each reset."""
        with suppress(UserError):
            facts = cable.ask(port, "HEAP", "TASKS")
            self.note_memory(facts["HEAP"], facts["TASKS"])

    def close(self, port: Port, explain: Callable[[str], list[str]], say: Callable[[str], None]) -> None:
        """Reads the board for the last time, and writes the files. Raises OSError."""
        self.read_memory(port)
        self.read_link("end")
        for line in self.write(explain):
            say(line)

    def note_crashes(self, lines: Iterable[str]) -> None:
        """Takes the crash records that the board has reported otherwise than on its console."""
        self._crash_records += [line for line in lines if _CRASH.search(line)]

    def note_memory(self, heap: dict[str, str], tasks: dict[str, str]) -> None:
        """Takes the facts of HEAP and TASKS. The board's own minimums are reset at each boot."""
        for name, value in heap.items():
            if "leastfree" in name.lower() and value.isdecimal():
                self._heap[name] = min(int(value), self._heap.get(name, int(value)))
        for name, value in tasks.items():
            if found := _STACK.match(value):
                self._stacks[name] = min(int(found[1]), self._stacks.get(name, int(found[1])))

    def write(self, explain: Callable[[str], list[str]]) -> list[str]:
        """Writes the files that have content, and returns a line about each. Raises OSError."""
        console, said = "".join(self._parts), []
        if console:
            _write(self.console_file, console)
            said.append(f"Console log: {self.console_file}")
        crashes = [*filter(_CRASH.search, console.splitlines()), *self._crash_records]
        if crashes:
            lines = [one for line in crashes for one in (line, *(f"    {place}" for place in explain(line)))]
            _write(self.crash_file, "".join(f"{line}\n" for line in lines))
            said.append(f"Crashes: {self.crash_file}")
        if self._heap or self._stacks:
            figures = {"heap": self._heap, "stackLeastFreeBytes": self._stacks}
            _write(self.memory_file, json.dumps(figures, indent=2) + "\n")
            said.append(f"Least free heap and stack: {self.memory_file}")
        return said


def explainer(image: Firmware, sha256: str) -> Callable[[str], list[str]]:
    """What decodes a line of a crash. The symbols are read only if there is one."""

    @cache
    def load() -> Callable[[str], list[str]]:
        try:
            return decoding.of_image(image.source, sha256).explain
        except UserError as error:
            cause = f"not decoded: {error}"
            return lambda _: [cause]

    return lambda line: load()(line)


def _content(file: Path) -> bytes:
    with suppress(OSError):
        return files.read_shared(file)
    return b""


def _write(file: Path, text: str) -> None:
    write_atomic(file, text.encode(), mode=0o644, durable=False)
