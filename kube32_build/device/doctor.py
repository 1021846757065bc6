"""What this computer lacks for work with boards, and the command that mends it."""

import os
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from importlib import metadata
from pathlib import Path

from kube32.boards.catalog import board
from kube32.console.errors import UserError
from kube32_build.compile import esp, pio
from kube32_build.generate import project

_ESPTOOL = (5, 7)
BUILDERS = ("ESP-IDF", "PlatformIO")
# Programs that open serial ports by themselves, and disturb whoever writes a board.
_MEDDLERS = {
    "ModemManager": "it probes new serial ports as modems. Run sudo systemctl disable --now ModemManager",
    "brltty": "it claims CH340 and CP210x adapters. Run sudo apt remove brltty",
}


@dataclass(frozen=True, slots=True)
class Finding:
    """One thing that was looked at. `remedy` is empty if it is all right."""

    what: str
    found: str
    remedy: str = ""
    is_needed: bool = True
    """Without it no board can be written."""


def findings() -> Iterator[Finding]:
    """Looks at everything that writing a board and building for it needs."""
    yield _esptool()
    if "win" not in sys.platform:
        yield from _meddlers()
    yield from _ports()
    yield _builder()


def _esptool() -> Finding:
    install = "pip install --upgrade 'esptool>=5.7'"
    try:
        version = metadata.version("esptool")
    except metadata.PackageNotFoundError:
        return Finding("esptool", "not installed", install)
    numbers = tuple(int(part) for part in version.split(".")[:2] if part.isdigit())
    return Finding(
        "esptool",
        version,
        ""
        if numbers >= _ESPTOOL
        else f"version {'.'.join(map(str, _ESPTOOL))} or later is needed: {install}",
    )


def _meddlers() -> Iterator[Finding]:
    for process in Path("/proc").glob("[0-9]*/comm"):
        try:
            name = process.read_text().strip()
        except OSError:
            continue
        if name in _MEDDLERS:
            yield Finding(name, "is running", _MEDDLERS[name], is_needed=False)


def _ports() -> Iterator[Finding]:
    try:
        from kube32_build.device import ports
    except ModuleNotFoundError:
        return
    boards = ports.boards()
    if not boards:
        yield Finding(
            "boards",
            "none is connected",
            "try another USB cable, port or hub; many cables carry only power",
            False,
        )
    for port in boards:
        try:
            ports.look(port)
            yield Finding(port.path, f"{port.kind}, {port.serial or 'without a serial number'}")
        except UserError as error:
            yield Finding(port.path, port.kind, str(error))


def _builder() -> Finding:
    """The tool that a build would use."""
    if idf := esp.idf_command(os.environ):
        if problem := esp.unsupported_idf(os.environ):
            return Finding("ESP-IDF", problem, esp.IDF_ADVICE, is_needed=False)
        return Finding("ESP-IDF", idf[-1])
    program = pio.platformio()
    try:
        obstacles = esp.obstacles(os.environ, project.default_folder(board("devkit")).parent)
    except UserError as error:
        obstacles = [str(error)]
    if obstacles or program is None:
        found = f"{program} cannot build the firmware" if program else "not installed"
        return Finding("PlatformIO", found, ". ".join(obstacles), is_needed=False)
    return Finding("PlatformIO", program)
