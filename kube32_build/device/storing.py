"""Stores one setting through a console that may lose bytes.

Firmware whose STATUS has `settings=checked` takes a setting with its CRC-32, and refuses a damaged one. Other firmware
stores whatever arrives, so its role and SSID are read back.
"""

import zlib
from collections.abc import Mapping

from kube32.boards.components import CONTROL_PLANE
from kube32_build.device.console import Answer, Console, shown

VERBS = (
    *("WIFI", "WIFIHEX", "LINK", "NAME", "API", "TOKEN", "ADDRESS"),
    *("ROLE", "PLAIN", "BUDGET", "DISABLE", "BOARD", "TIME", "TEST"),
)
ATTEMPTS = 6
_SILENCES = 3
# The refusal of this budget is the only response that depends on the stored role. STATUS has the running one.
_ROLE_PROBE = "BUDGET:what is the stored role of this board"
_ROLES_BY_REFUSAL = {
    "BUDGET: only a control plane": "worker",
    "BUDGET: expected a size": CONTROL_PLANE,
}


def with_checksum(command: str) -> str:
    """The command that stores a setting only if it arrives intact."""
    return f"SET:{zlib.crc32(command.encode()):08x}:{command}"


def store(console: Console, command: str, status: Mapping[str, str], timeout_s: float) -> Answer | None:
    """Repeats a setting until the board with this STATUS has stored or refused it. None if it did neither."""
    if "settings" in status:  # its value may have arrived damaged
        return _store_checked(console, command, timeout_s)
    if command == f"ROLE:{CONTROL_PLANE}":
        return _store_control_plane_role(console, command, status, timeout_s)
    return _store_unchecked(console, command, timeout_s)


def _store_checked(console: Console, command: str, timeout_s: float) -> Answer | None:
    verb = command.partition(":")[0]
    for _ in range(ATTEMPTS):
        answer = console.ask(with_checksum(command), timeout_s)
        # Any other response is damaged, late, or about a damaged line.
        if answer is not None and answer.text.split(":")[:2] == ["SET", verb]:
            return Answer(text=answer.text.removeprefix("SET:"), refused=answer.refused)
    return None


def _store_unchecked(console: Console, command: str, timeout_s: float) -> Answer | None:
    """A refusal counts only if it is repeated, because a damaged value may be invalid."""
    refusals, silences = set(), 0
    for _ in range(ATTEMPTS):
        answer = console.ask(command, timeout_s)
        if answer is None:
            silences += 1
            if silences == _SILENCES:
                break
        elif answer.refused:
            if answer.text in refusals:
                return answer
            refusals.add(answer.text)
        elif answer.restarts or not _has_another_ssid(console, command, timeout_s):
            return answer
    return None


def _has_another_ssid(console: Console, command: str, timeout_s: float) -> bool:
    verb, _, value = command.partition(":")
    if verb != "WIFI" or (answer := console.ask("NET", timeout_s)) is None:
        return False
    ssid = shown(value.partition(":")[0].encode())
    return answer.facts.get("network", ssid) != ssid


def _store_control_plane_role(
    console: Console, command: str, status: Mapping[str, str], timeout_s: float
) -> Answer | None:
    """This firmware takes a role that has lost its value for `worker`, so a control plane is not sent its role."""
    known = status.get("role")
    for _ in range(ATTEMPTS):
        if (_stored_role(console, timeout_s) or known) == CONTROL_PLANE:
            return Answer(text="ROLE")
        answer = _store_unchecked(console, command, timeout_s)
        if answer is None or answer.refused:
            return answer
        known = CONTROL_PLANE
    return None


def _stored_role(console: Console, timeout_s: float) -> str | None:
    """None if the board does not tell."""
    for _ in range(_SILENCES):
        answer = console.ask(_ROLE_PROBE, timeout_s)
        for refusal, role in _ROLES_BY_REFUSAL.items():
            if answer is not None and answer.text.startswith(refusal):
                return role
    return None
