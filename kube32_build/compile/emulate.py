"""Runs the firmware's core on an emulated Xtensa: QEMU with semihosting, so that files and streams are the caller's."""

import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from kube32.console.errors import UserError
from kube32_build.compile import xtensa

_TIMEOUT_S = 600
# The program's name; the second makes it say at its end how many instructions ran (start.cpp).
_NAME, _COUNTING_NAME = "k32core", "k32core:count"
# Without sleep=off the clock also follows the host whenever the processor is not running yet.
_COUNTED = "shift=0,sleep=off"


def command(arguments: Sequence[str], *, count: bool = False, program: Path | None = None) -> list[str]:
    """The emulator's command line. With `count` its clock ticks with instructions, and the program says their number at
    its end on standard error: "instructions N".
    """
    config = ["enable=on", "target=native", f"arg={_COUNTING_NAME if count else _NAME}"]
    config += [f"arg={argument.replace(',', ',,')}" for argument in arguments]
    return [
        "qemu-system-xtensa", "-M", "sim", "-cpu", "de233_fpu", "-m", "1152M",
        "-nographic", "-monitor", "none", "-serial", "none",
        *(["-icount", _COUNTED] if count else []),
        "-semihosting-config", ",".join(config),
        "-device", f"loader,file={program or xtensa.program()},cpu-num=0",
    ]  # fmt: skip


def run(arguments: Sequence[str], *, count: bool = False, timeout_s: int = _TIMEOUT_S) -> int:
    """Runs a verb of k32core and returns its exit code. Raises UserError if nothing is built or it takes too long."""
    if not xtensa.program().exists():
        raise UserError(
            f"the firmware for {xtensa.BOARD} is not built; run kube32-build build --board {xtensa.BOARD}"
        )
    sys.stdout.flush()
    try:
        return subprocess.run(command(arguments, count=count), check=False, timeout=timeout_s).returncode
    except FileNotFoundError:
        raise UserError("qemu-system-xtensa is missing (Debian: apt install qemu-system-misc)") from None
    except subprocess.TimeoutExpired:
        raise UserError(f"the emulated program did not exit within {timeout_s} s") from None
