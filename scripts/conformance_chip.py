"""make conformance-chip: runs `kube32-cli conformance` against a board's image as the control plane, in QEMU.

Usage: conformance_chip.py BOARD [OPTION...]. The options are passed to the command.
"""

import os
import shlex
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

BIN = Path(sys.executable).parent


def run(board: str, options: list[str], home: Path) -> int:
    """Returns the command's exit code."""
    tools = {"IDF_TOOLS_PATH": Path.home() / ".espressif", "PLATFORMIO_CORE_DIR": Path.home() / ".platformio"}
    environment = {name: str(path) for name, path in tools.items()} | dict(os.environ)
    environment |= {"HOME": str(home), "KUBECONFIG": str(home / "kubeconfig")}

    def call(program: str, *arguments: str) -> int:
        with subprocess.Popen(
            [BIN / program, *arguments], env=environment, start_new_session=True
        ) as command:
            for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):  # it cleans up after itself
                signal.signal(number, lambda received, _: command.send_signal(received))
            return command.wait()

    # The lock file names the process that owns QEMU, and killing that cuts the chip's power.
    lock = shlex.quote(str(home / ".kube32" / "chip" / "lock"))
    sim = shlex.quote(str(BIN / "kube32-sim"))
    power_cycle = f'kill -KILL "$(cat {lock})" && flock {lock} true && {sim} start chip'
    try:
        if code := call("kube32-sim", "up", "chip", "--control-plane", board, "--qemu", "--nodes", "3"):
            return code
        checks = (
            "--strict",
            "--disruptive",
            "--rotate-join-token",
            "--timeout",
            "300",
            "--power-cycle",
            power_cycle,
        )
        if code := call("kube32-cli", "conformance", *checks, *options):
            log = (home / ".kube32" / "chip" / "log.txt").read_text(errors="replace")
            print(f"End of the control plane's log:\n{log[-4000:]}", file=sys.stderr)
        return code
    finally:
        if (home / ".kube32" / "chip").exists():
            call("kube32-sim", "rm", "chip")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="kube32-chip-") as folder:
        raise SystemExit(run(sys.argv[1], sys.argv[2:], Path(folder)))
