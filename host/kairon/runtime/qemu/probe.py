"""Checks that an accelerator runs a guest. With nested virtualization, /dev/kvm may open and still be unusable."""

import re
import subprocess
import tempfile

TIMEOUT_S = 10.0
# A 64 KiB BIOS whose reset vector is `mov al, 42; out 0xf4, al; hlt`. isa-debug-exit then exits with 2 * 42 + 1.
_BIOS = bytes(0xFFF0) + bytes.fromhex("b02a e6f4 f4").ljust(16, b"\0")
_PASSED = 85


def failure(program: str, accelerator: str, cpu_model: str) -> str:
    """Why QEMU cannot run this CPU model with this accelerator, or "" if it can."""
    try:
        with tempfile.NamedTemporaryFile(prefix="kairon-probe-") as bios:
            bios.write(_BIOS)
            bios.flush()
            command = [
                program,
                "-nodefaults",
                "-no-user-config",
                "-no-reboot",
                "-display",
                "none",
                "-m",
                "16",
            ]
            command += ["-accel", accelerator, "-cpu", f"{cpu_model},enforce"]
            command += ["-bios", bios.name, "-device", "isa-debug-exit,iobase=0xf4"]
            done = subprocess.run(
                command,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                check=False,
                timeout=TIMEOUT_S,
            )
    except subprocess.TimeoutExpired:
        return f"a test guest did not finish within {TIMEOUT_S:g} s"
    except OSError as error:
        return str(error)
    if done.returncode == _PASSED:
        return ""
    missing = dict.fromkeys(re.findall(r"requested feature: \S*?(?:E[A-D]X|\))\.(\S+) \[", done.stderr))
    cause = done.stderr.strip().rpartition("\n")[2].removeprefix(f"{program}: ")
    return (cause or f"{program} exited with status {done.returncode}") + (
        f": {cpu_model} needs {', '.join(missing)}" if missing else ""
    )
