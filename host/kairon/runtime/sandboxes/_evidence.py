"""What is observed of a sandbox's guest without its agent, which also responds after a reboot."""

from kairon.runtime.errors import VmmFault
from kairon.runtime.held import Held

_CONSOLE_BYTES = 300


def check_copy(held: Held) -> None:
    """Raises VmmFault if a template's copy has rebooted, since it then has the template's disk but not its memory."""
    has_rebooted = getattr(held.live, "has_rebooted", False)  # other VMMs may lack this attribute
    if has_rebooted:
        raise VmmFault(
            f"a copy of template {held.record.request.template} rebooted and lost the saved memory, "
            f"so it was discarded. Last console output: {last_console_output(held)!r}"
        )


def last_console_output(held: Held) -> str:
    """The end of the console log, for the error that deletes the machine and that log."""
    try:
        output = (held.folder / "console.log").read_bytes()
    except OSError:
        return ""
    return output[-_CONSOLE_BYTES:].decode(errors="replace")
