"""What a run does through the board's serial port. Everything here blocks, and raises UserError."""

import time
from collections.abc import Callable
from contextlib import closing, suppress

from kube32.boards.components import CONTROL_PLANE
from kube32.console.errors import UserError
from kube32.contract import text
from kube32_build.device import identity, provisioning
from kube32_build.device.diagnosis import Diagnosis
from kube32_build.device.errors import Exit
from kube32_build.device.ports import Port, has_lines, open_port

_POLL_S = 0.2
_RELEASE = ("ROLE:worker", "API:", "TOKEN:", "LINK:", "NAME:")
Facts = dict[str, str]


def ask(port: Port, *commands: str) -> dict[str, Facts]:
    """The facts of each command. Raises UserError if the board does not carry one out."""
    found = {}
    with connection(port) as console:
        for command in commands:
            answer = provisioning.ask(console, command, provisioning.ANSWER_S)
            if answer is None:
                raise UserError(f"the board at {port.path} is not responding on its console", Exit.BOARD)
            if answer.refused:
                raise UserError(f"the board rejected {answer.text}", Exit.BOARD)
            found[command] = answer.facts
    return found


def store(port: Port, *settings: str) -> None:
    """Raises UserError unless the board has stored them all."""
    with connection(port) as console:
        provisioning.store_commands(
            console, settings, provisioning.await_status(console, provisioning.ANSWER_S)
        )


def started(port: Port, status: Facts, patience_s: float) -> Facts:
    """`status`, or a later one if the board is still starting, since it does not yet tell whether it has a cluster."""

    def has_started(facts: Facts) -> bool:
        return facts.get("state") != text.board.starting()

    return status if has_started(status) else _await_status(port, patience_s, has_started) or status


def has_reset_line(port: Port) -> bool:
    with closing(identity.with_port(port, open_port)) as device:
        return has_lines(device)


def reset(port: Port, patience_s: float) -> bool:
    """Returns False if the board has run on, as one does whose RTS line is not connected to its reset."""
    began = time.monotonic()
    identity.reset(port)
    status = _await_status(port, patience_s, bool)
    return status is None or provisioning.lives_since(began, status)


def release(port: Port, patience_s: float) -> None:
    """Takes the board out of the run's cluster. A control plane deletes its objects when it boots as a worker."""

    def has_left(status: Facts) -> bool:
        return status.get("role") != CONTROL_PLANE and "tls" not in status and "link" not in status

    store(port, *_RELEASE)
    clear_test(port)
    with connection(port) as console:
        console.ask(
            "REBOOT:force", provisioning.ANSWER_S
        )  # the chip's own USB port is gone before it answers
    if _await_status(port, patience_s, has_left) is None:
        raise UserError(f"the board at {port.path} has not restarted without its settings", Exit.NOT_SEEN)


def release_or_tell(port: Port, patience_s: float, say: Callable[[str], None]) -> None:
    """A failure changes no verdict, because the next run recognizes the board."""
    try:
        release(port, patience_s)
    except UserError as error:
        say(f"Note: the board keeps this run's settings until the next run: {error}")


def clear_test(port: Port) -> None:
    """From its next boot, the board needs no test lease. Firmware that has no such lease refuses this."""
    with connection(port) as console:
        provisioning.ask(console, "TEST:", provisioning.ANSWER_S)


def _await_status(port: Port, patience_s: float, holds: Callable[[Facts], bool]) -> Facts | None:
    """The first STATUS of which `holds` is true; None after the timeout."""
    deadline = time.monotonic() + patience_s
    while time.monotonic() < deadline:
        with suppress(UserError), connection(port) as console:
            if (status := console.status(1)) is not None and holds(status):
                return status
        time.sleep(_POLL_S)
    return None


def connection(port: Port) -> identity.Connection:
    """The console log of the run has whatever a diagnosis would print."""
    return identity.Connection(port, Diagnosis(lambda _: None))
