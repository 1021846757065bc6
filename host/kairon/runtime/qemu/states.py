"""What each of QEMU's run states means for a machine. A test compares the list with QEMU's QMP schema."""

from dataclasses import dataclass

from kairon.runtime.vmm import DISK_FULL


@dataclass(frozen=True, slots=True)
class RunState:
    """`status` is what the API reports, and `resume` the QMP command that continues the guest.

    `cause` explains a state that nobody asked for. The daemon resumes such a guest, or ends its process if it has
    `failed`. Without `shuts_down` the guest has no writes to save here, and must not run before the process ends.
    """

    status: str
    resume: str = "cont"
    cause: str = ""
    shuts_down: bool = True


RUN_STATES = {
    "running": RunState("running"),
    "paused": RunState("paused"),
    "save-vm": RunState("paused"),
    "restore-vm": RunState("paused"),
    # runtime/qemu/storage.py gives the cause of other errors.
    "io-error": RunState("paused", cause=DISK_FULL),
    # QEMU ignores `cont` in this state.
    "suspended": RunState("paused", "system_wakeup", "the guest has suspended itself"),
    "debug": RunState("paused", cause="a debugger has stopped the guest"),
    "watchdog": RunState("paused", cause="the guest's watchdog has expired"),
    "prelaunch": RunState("paused", shuts_down=False),
    "inmigrate": RunState("receiving", shuts_down=False),
    "finish-migrate": RunState("paused", shuts_down=False),
    "postmigrate": RunState("paused", shuts_down=False),
    "colo": RunState("paused", shuts_down=False),
    # QEMU cannot continue from these without a reset.
    "internal-error": RunState("failed", cause="QEMU reported an internal error", shuts_down=False),
    "guest-panicked": RunState("failed", cause="the guest's kernel panicked", shuts_down=False),
    "shutdown": RunState("failed", cause="the guest shut down, but QEMU did not exit", shuts_down=False),
}


def run_state(name: str) -> RunState:
    """A state that a newer QEMU has added counts as a stall, so that it is reported."""
    return RUN_STATES.get(name) or RunState("paused", cause=f"QEMU is in the unknown run state {name}")
