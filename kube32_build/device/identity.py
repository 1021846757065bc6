"""Which board a command means, and where that board is now.

A board is its MAC address. A port's name only says where to look, so after a port has vanished, the board at it is
asked again before it is sent a command or reset.
"""

import platform
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import Self, TypeVar

import serial
from esp_pylib.serial_reset import hard_reset, uses_hardware_flow_control

from kube32.console.errors import UserError
from kube32.formats.link_frames import LINK_LIMITS
from kube32_build.device import port_names, ports
from kube32_build.device.console import Answer, Console, _close, describe
from kube32_build.device.diagnosis import Diagnosis
from kube32_build.device.errors import Exit
from kube32_build.device.port_names import PortGone, mac_of, shown_mac
from kube32_build.device.ports import Port, has_lines, open_port
from kube32_build.link import control, lookup

RETURN_S = 5.0
"""How long a port that has vanished is waited for."""
SILENCE_S = 5.0
"""How long a board must be silent to count as one without pods."""
_POLL_S = 0.1
_ASKS = 4  # within one timeout
# In timeouts. A board whose link was killed keeps the link's baud rate until its session times out.
_UNDECIDED = LINK_LIMITS.silence_ms // 5000 + 1
_AGAIN = "run the command again with the right --port; kube32-build monitor STATUS names the board at a port"
T = TypeVar("T")


def select(path: str = "", mac: str = "") -> Port:
    """The usable port that --port and --mac mean, or that of the only board. Raises UserError."""

    def attempt(_waited_s: float) -> Port:
        linked = lookup.served_port(port_names.digits(mac)) if mac and not path else None
        port = linked or ports.choose(path, mac, describe)
        ports.look(port)
        return port

    if path and mac and not port_names.is_mac(mac):
        raise UserError(f'--mac "{mac}": give a MAC address, such as f4:12:fa:01:02:03')
    found = _waiting(attempt, RETURN_S)
    meant = replace(found, mac=port_names.digits(mac) or port_names.usb_mac(found))
    check_mac(meant, port_names.usb_mac(found))
    return meant


def with_port(port: Port, use: Callable[[Port], T], patience_s: float | None = None) -> T:
    """Calls `use` with the port's present place, and waits if it has vanished. Raises UserError."""
    limit_s = RETURN_S if patience_s is None else patience_s

    def attempt(waited_s: float) -> T:
        return use(port_names.locate(port, by_name=waited_s >= min(limit_s, RETURN_S)))

    try:
        return _waiting(attempt, limit_s)
    except PortGone as error:
        raise PortGone(f"{error}{wsl_advice()}") from None


def _waiting(attempt: Callable[[float], T], patience_s: float) -> T:
    """A port that has just returned can also be busy or forbidden for a moment."""
    began, was_gone = time.monotonic(), False
    while True:
        waited_s = time.monotonic() - began
        try:
            return attempt(waited_s)
        except UserError as error:
            was_gone = was_gone or isinstance(error, PortGone)
            if not was_gone or error.code != Exit.PORT or waited_s >= patience_s:
                raise
        time.sleep(_POLL_S)


def wsl_advice() -> str:
    """Under WSL, a further sentence for a port that has not returned."""
    if "microsoft" not in platform.release().lower():
        return ""
    return ". WSL loses a board at each reset: run usbipd attach --wsl --auto-attach --busid BUSID in Windows"


def check_mac(port: Port, mac: str) -> None:
    """Raises UserError if `mac`, which the board at this port reports, is not that of the board that is meant."""
    if port.mac and mac and port_names.digits(mac) != port.mac:
        raise UserError(
            f"another board ({shown_mac(mac)}) is at {port.path} instead of {shown_mac(port.mac)}; {_AGAIN}",
            Exit.BOARD,
        )


class Connection(Console):
    """The console of one board. When the port vanishes, a command gets no response, and the next one reopens it."""

    def __init__(self, port: Port, diagnosis: Diagnosis | None = None, *, direct: bool = False) -> None:
        """`direct` bypasses the USB link, from which the port must be borrowed. Raises UserError."""
        self.port = port
        """Where the board is, and its MAC address once that is known."""
        self.losses = 0
        """How often the port has vanished."""
        self.is_shared = False
        self._is_direct = direct
        self._is_lost = self._is_checked = False
        device = with_port(port, self._open)
        super().__init__(self.port, device, diagnosis)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if not self._is_lost:
            _close(self._device)

    def _open(self, found: Port) -> serial.Serial:
        if not found.mac and not port_names.is_same_place(self.port, found):
            raise UserError(
                f"{found.path} was reconnected, and may now be another board; {_AGAIN}", Exit.BOARD
            )
        shared = None if self._is_direct else control.console(found)
        device = shared or open_port(found)
        if shared is not None:  # a link follows its board, so a response does not show who is at this path
            found = replace(found, appearance=self.port.appearance)
        self.port, self.is_shared, self._is_lost = found, shared is not None, False
        self._is_checked = found.mac in ("", port_names.usb_mac(found))
        return device

    def ask(self, command: str, patience_s: float, others: list[str] | None = None) -> Answer | None:
        """Only STATUS is sent before the board is known to be the right one. Raises UserError."""
        if self._is_lost:
            self._resume(with_port(self.port, self._open))
        if command != "STATUS" and not self._is_checked and self.status(patience_s) is None:
            return None
        try:
            return super().ask(command, patience_s, others)
        except PortGone:
            _close(self._device)
            self._is_lost = True
            self.losses += 1
            return None

    def status(self, patience_s: float, others: list[str] | None = None) -> dict[str, str] | None:
        """Raises UserError if another board responds."""
        facts = super().status(patience_s, others)
        if facts is not None and not port_names.usb_mac(self.port):
            check_mac(self.port, mac_of(facts))
            self.port = replace(self.port, mac=self.port.mac or mac_of(facts))
        self._is_checked = self._is_checked or facts is not None
        return facts


def inspect(port: Port, timeout_s: float, *, direct: bool = False) -> tuple[Port, dict[str, str]]:
    """The board's port, and its STATUS and NET, without a reset. Raises UserError.

    The facts are empty only if the board is in a boot loop, or has shown no sign of Kube32 for `timeout_s`.
    """
    # A blank chip fails to boot, which needs no warning before it is flashed.
    with Connection(port, Diagnosis(lambda _: None), direct=direct) as console:
        if (status := _await_status(console, timeout_s)) is not None:
            network = console.ask("NET", timeout_s / 2) or console.ask("NET", timeout_s / 2)
            return console.port, (network.facts if network else {}) | status
    if console.diagnosis.is_looping:
        return console.port, {}
    if console.shows_kube32:
        raise UserError(
            f"the board at {console.port.path} runs Kube32, but gave no complete STATUS, so it may run pods. "
            "Check the cable and run this again, or discard its pods' memory with kube32-build flash BOARD --force",
            Exit.BOARD,
        )
    if console.is_shared:  # the link passes on only lines of text
        with control.borrowed(console.port):
            return inspect(console.port, timeout_s, direct=True)
    return console.port, {}


def _await_status(console: Connection, timeout_s: float) -> dict[str, str] | None:
    """Silence counts only while the port is there, and restarts after any sign of Kube32 or unreadable byte."""
    began = time.monotonic()
    quiet_asks = 0
    while True:
        losses, unreadable = console.losses, console.unreadable
        if (status := console.status(timeout_s / _ASKS)) is not None:
            return status
        if console.shows_kube32 or console.unreadable > unreadable:
            quiet_asks = 0
        elif console.losses == losses:
            quiet_asks += 1
        limit_s = (_UNDECIDED + min(console.losses, _UNDECIDED)) * timeout_s
        if console.diagnosis.is_looping or quiet_asks >= _ASKS or time.monotonic() - began >= limit_s:
            return None
        time.sleep(timeout_s / 10)


def has_joined(status: dict[str, str]) -> bool:
    """Whether the board's kubelet runs."""
    return {"node", "version", "tls"} <= status.keys()  # only a running kubelet reports "tls"


def has_pods(status: dict[str, str]) -> bool:
    """Whether a reset would lose pod state."""
    return has_joined(status) and status.get("pods", "0") != "0"


def check_no_pods(port: Port, remedy: str) -> None:
    """Raises UserError with `remedy`, which may name {node}, if a reset would lose what a restart keeps."""
    _, status = inspect(port, SILENCE_S)
    count = status.get("statefulPods", status.get("pods"))  # nodes of 0.9.0 report only the second
    if has_pods(status) and count != "0":
        node = status["node"]
        pods = "a pod" if count == "1" else f"{count} pods"
        raise UserError(
            f"{node} runs {pods}, whose memory a reset would discard. {remedy.format(node=node)}", Exit.BOARD
        )


def check_before_reset(meant: Port, found: Port, timeout_s: float) -> None:
    """Raises UserError if another Kube32 board has taken the place of `meant`. The port must be borrowed."""
    if usb_mac := port_names.usb_mac(found):
        check_mac(replace(meant, path=found.path), usb_mac)
        if meant.mac:
            return
    if found.appearance == meant.appearance:
        return
    there, facts = inspect(replace(found, mac=""), timeout_s, direct=True)
    if (
        port_names.appearance(found.device or found.path) != found.appearance
    ):  # its path may be another's by now
        raise PortGone(f"{found.path} keeps disconnecting; check its USB cable")
    check_mac(replace(meant, path=found.path), mac_of(facts))
    is_recognized = bool(meant.mac) and mac_of(facts) == meant.mac
    if facts.get("pods", "0") != "0" and not is_recognized:
        raise UserError(
            f"{there.path} was reconnected, and now has the node {facts['node']}, which runs pods; {_AGAIN}",
            Exit.BOARD,
        )


def reset(port: Port) -> None:
    """Resets the board through DTR and RTS, as its button would. Raises UserError."""
    with control.borrowed(port):
        with_port(port, lambda found: _pulse_reset(port, found))


def _pulse_reset(meant: Port, found: Port) -> None:
    check_before_reset(meant, found, RETURN_S)
    refusal = UserError(f"{found.path} has no DTR and RTS lines, so it cannot reset the board", Exit.PORT)
    if not port_names.can_have_lines(found):
        raise refusal
    device = open_port(found)
    try:
        if not has_lines(device):
            raise refusal
        has_flow_control = uses_hardware_flow_control((found.vendor, found.product))
        with suppress(OSError):  # the chip's own USB port may be gone before the pulse ends
            hard_reset(device, 2 * _POLL_S, flow_control=has_flow_control)
    finally:
        _close(device)
