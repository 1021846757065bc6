"""Finds Espressif's QEMU, and gives it the options that `idf.py qemu` of ESP-IDF 5.5 uses."""

import os
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path

from kube32.boards.catalog import Board
from kube32.console.errors import UserError

PROGRAM = "qemu-system-xtensa"
INSTALL = (
    "Install Espressif's QEMU with `python $IDF_PATH/tools/idf_tools.py install qemu-xtensa`, or put the bin folder "
    "of a release from https://github.com/espressif/qemu/releases on PATH"
)
FLASH_FILE, EFUSE_FILE = "flash.bin", "efuse.bin"
LOOPBACK = "127.0.0.1"

_MIB = 1 << 20
_FLASH_MIB = (2, 4, 8, 16)
_PSRAM_MIB = {"esp32": (0, 2, 4), "esp32s3": (0, 2, 4, 8, 16, 32)}
# The size of the eFuse file, and its bytes that are not zero: chip revision 3 and 0.3.
_EFUSES = {"esp32": (124, {13: 0x80, 22: 0x10}), "esp32s3": (1024, {38: 0x0C})}
# The gateway of this network is the host's loopback. Pods may not call link-local addresses, so they cannot reach it.
_NETWORK = "169.254.32.0/24"
_PROBE_S = 60


def check(board: Board) -> None:
    """Raises UserError if QEMU has no such flash or PSRAM."""
    for what, size, known in (
        ("flash", board.flash_bytes, _FLASH_MIB),
        ("PSRAM", board.psram_bytes, _PSRAM_MIB[board.chip]),
    ):
        if size not in [each * _MIB for each in known]:
            raise UserError(
                f"{board.id} has {size / _MIB:g} MB of {what}, but QEMU's {board.chip} can have only "
                f"{', '.join(map(str, known))} MB"
            )


def find(chip: str) -> Path:
    """The first QEMU that emulates this chip: on PATH, then among ESP-IDF's tools. Raises UserError."""
    problems = []
    for program in _candidates():
        if not (problem := _problem(program, chip)):
            return program
        problems.append(f"{program} {problem}")
    raise UserError(f"{'; '.join(problems) or f'{PROGRAM} is not installed'}. {INSTALL}")


def _candidates() -> Iterator[Path]:
    tools = Path(os.environ.get("IDF_TOOLS_PATH") or "~/.espressif").expanduser()
    folders = [
        *map(Path, os.get_exec_path()),
        *sorted(tools.glob("tools/qemu-xtensa/*/qemu/bin"), reverse=True),
    ]
    for program in dict.fromkeys((folder / PROGRAM).resolve() for folder in folders):
        if program.is_file() and os.access(program, os.X_OK):
            yield program


def _problem(program: Path, chip: str) -> str:
    """Why this program cannot run the chip; "" if it can."""
    for options, wanted, problem in (
        (["-M", "help"], chip, f"does not emulate the {chip}"),
        (["-M", "none", "-netdev", "help"], "user", "has no user-mode networking"),
    ):
        try:
            done = subprocess.run(
                [program, *options], capture_output=True, text=True, errors="replace", timeout=_PROBE_S
            )
        except (OSError, subprocess.TimeoutExpired) as error:
            return f"does not run: {error}"
        if done.returncode != 0:
            cause = done.stderr.strip().partition("\n")[0]
            return f"does not run: {cause or f'exit code {done.returncode}'}"
        if wanted not in (line.partition(" ")[0] for line in done.stdout.splitlines()):
            return problem
    return ""


def efuses(chip: str) -> bytes:
    """The content of a new eFuse file."""
    size, set_bytes = _EFUSES[chip]
    return bytes(set_bytes.get(offset, 0) for offset in range(size))


def forwarding(host_port: int, guest_port: int) -> str:
    """The rule that forwards a TCP port of the host's loopback to the chip."""
    return f"tcp:{LOOPBACK}:{host_port}-:{guest_port}"


def arguments(board: Board, ports: Iterable[tuple[int, int]], monitor_fd: int) -> list[str]:
    """QEMU's options, for the current folder. `ports` are pairs of a host port and a port of the chip."""
    forwards = "".join(f",hostfwd={forwarding(*pair)}" for pair in ports)
    return [
        *("-M", board.chip),
        *(("-m", f"{board.psram_bytes // _MIB}M") if board.psram_bytes else ()),
        *("-drive", f"file={FLASH_FILE},if=mtd,format=raw"),
        *("-drive", f"file={EFUSE_FILE},if=none,format=raw,id=efuse"),
        *("-global", f"driver=nvram.{board.chip}.efuse,property=drive,value=efuse"),
        *("-global", f"driver=timer.{board.chip}.timg,property=wdt_disable,value=true"),
        *(
            ("-global", "driver=ssi_psram,property=is_octal,value=true")
            if board.psram_mode == "octal"
            else ()
        ),
        *("-nic", f"user,model=open_eth,net={_NETWORK},ipv6=off{forwards}"),
        *("-display", "none"),
        # The UART drops what it cannot write at once. A pipe buffers 64 KiB, and a socket only 300 single bytes.
        *("-chardev", "stdio,id=uart,signal=off", "-serial", "chardev:uart"),
        *("-chardev", f"socket,id=monitor,fd={monitor_fd}", "-mon", "chardev=monitor,mode=control"),
    ]
