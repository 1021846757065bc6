"""Ends the guests of a demo, a benchmark or a test, which outlive their kairon-runtime."""

import json
from contextlib import suppress
from pathlib import Path

from kube32.system import processes


def kill_guests(root: Path) -> None:
    """Kills the QEMU processes of the runtime with this `--root`.

    The record of a stopped machine keeps its process ID, which another process may have by now.
    """
    for record in root.glob("vms/*/vm.json"):
        with suppress(OSError, ValueError):  # the machine has ended, or was deleted meanwhile
            pid = json.loads(record.read_bytes())["pid"]
            command = Path(f"/proc/{pid}/cmdline").read_bytes()
            is_this_machine = f"/vms/{record.parent.name}/".encode() in command
            if is_this_machine:
                processes.send_signal(pid, processes.KILL)
