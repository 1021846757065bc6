"""What a run does through the board's serial port. Everything here blocks, and raises DeviceError."""

import time
from contextlib import closing, suppress

import serial

from kube32.formats.components import CONTROL_PLANE
from kube32_build.device import provisioning
from kube32_build.device._diagnosis import Diagnosis
from kube32_build.device.console import opened
from kube32_build.device.errors import DeviceError, Exit
from kube32_build.device.loader import _has_lines
from kube32_build.device.ports import Port, open_port, whereabouts
from kube32_build.link import _control

_PULSE_S = 0.2
_RELEASE = ("ROLE:worker", "API:", "TOKEN:", "LINK:", "NAME:")


def ask(port: Port, *commands: str) -> dict[str, dict[str, str]]:
    """The facts of each command, up to the first that the board does not answer."""
    found = {}
    with opened(whereabouts(port), Diagnosis(lambda _: None)) as console:
        for command in commands:
            answer = provisioning._ask(console, command, provisioning.ANSWER_S / 2)
            if answer is None:
                break
            found[command] = answer.facts
    return found


def has_reset_line(port: Port) -> bool:
    with closing(open_port(whereabouts(port))) as device:
        return _has_lines(device)


def reset(port: Port, patience_s: float) -> bool:
    """Pulses the chip's reset through RTS. Returns False if the board has run on, as one without that wiring does."""
    began = time.monotonic()
    with _control.borrowed(port), closing(open_port(whereabouts(port))) as device:
        _pulse(device)
    while time.monotonic() < began + patience_s:
        with suppress(DeviceError):
            if status := ask(port, "STATUS").get("STATUS"):
                return provisioning._lives_since(began, status)
        time.sleep(_PULSE_S)
    return True


def _pulse(device: serial.Serial) -> None:
    with suppress(serial.SerialException, OSError):  # the chip's own USB port disappears
        device.dtr = False
        device.rts = True
        time.sleep(_PULSE_S)
        device.rts = False


def release(port: Port, patience_s: float) -> None:
    """Takes the board out of the run's cluster. A control plane deletes its objects when it boots as a worker."""
    answered = ask(port, *_RELEASE)
    if len(answered) < len(_RELEASE):
        raise DeviceError(f"the board at {port.path} is not responding on its console", Exit.BOARD)
    with suppress(DeviceError), opened(whereabouts(port)) as console:
        console.ask(
            "REBOOT:force", provisioning.ANSWER_S
        )  # the chip's own USB port is gone before it answers
    deadline = time.monotonic() + patience_s
    while time.monotonic() < deadline:
        with suppress(DeviceError):
            status = ask(port, "STATUS").get("STATUS", {})
            has_left = status.get("role") != CONTROL_PLANE and "tls" not in status and "link" not in status
            if status and has_left:
                return
        time.sleep(_PULSE_S)
    raise DeviceError(f"the board at {port.path} has not restarted without its settings", Exit.NOT_SEEN)
