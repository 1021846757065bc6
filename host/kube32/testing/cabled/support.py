"""Finds the steps that cannot run on a physical board."""

from collections.abc import Mapping

from kube32.console.errors import UserError
from kube32.contract.hardware import PARTS
from kube32.model.objects import Obj, spec_of
from kube32.testing.cabled import stays
from kube32.testing.cabled.stand_ins import Change, StandIns, changes_of
from kube32.testing.device_steps import Operate
from kube32.testing.plan import SIMULATOR_ONLY, START, STOP, Disruption, Plan
from kube32.testing.time_steps import Advance

MOST_MINUTES = 60
_UNRECORDED = "the board can follow only a pin, a switch, a light that is off, and a stand-in"
_SCREEN = "the board cannot read its screen back"
_SCRIPTED = "the board has no scripted parts"
_TIMED = "the board cannot send timed signals to its own pins"
_SOCKETS = "the USB link carries no sockets of pods"
# By the first words of a step's summary.
_REASONS = {
    "screenshot": _SCREEN,
    "wait text": _SCREEN,
    "wait strip": "the board does not record the colors of a strip",
    "wait spi": "the board does not record what it sends over SPI",
    **dict.fromkeys(("uart", "i2c", "spi"), _SCRIPTED),
    **dict.fromkeys(("pulse", "signal", "encoder"), _TIMED),
    **dict.fromkeys(("peer", "wait peer", "send"), _SOCKETS),
}
_REASONS_OF_A_CONTROL_PLANE = {
    **dict.fromkeys((STOP, START), "the board is its own control plane"),
    **dict.fromkeys(("mock", "wait mock"), "only a control plane on this computer has mocks"),
}


def check(
    plan: Plan,
    devices: Mapping[str, Obj],
    elsewhere: Mapping[str, str],
    stand_ins: StandIns,
    *,
    is_alone: bool,
) -> None:
    """Raises UserError with all such steps. `devices` are on the board, and those `elsewhere` on simulated ones."""
    reasons = _REASONS | (_REASONS_OF_A_CONTROL_PLANE if is_alone else {})
    lines = []
    left_ms = 60_000 * MOST_MINUTES
    for step in (*plan.setup, *plan.steps):
        found = [reason for words, reason in reasons.items() if f"{step.summary} ".startswith(f"{words} ")]
        for target, change in changes_of(step.action).items():
            if target not in elsewhere and not _is_settable(target, change, devices, stand_ins):
                found.append(f"no stand-in driver can do this for {target}")
        if isinstance(step.action, Operate) and step.action.device in stand_ins.names:
            found.append(f"{step.action.device} has a stand-in driver, which takes no actions")
        condition = step.action.condition if isinstance(step.action, Advance) else None
        if condition and not stays.is_checkable(condition, devices, stand_ins.names):
            found.append(_UNRECORDED)
        elif isinstance(step.action, Disruption) and step.action.outage_ms:
            found.append("the cable cannot keep the board without power")
        elif step.virtual_ms > left_ms:
            found.append(
                f"advance and stays wait in real time there, for at most {MOST_MINUTES} minutes in all"
            )
        else:
            left_ms -= step.virtual_ms
        if found:
            lines.append(f"  {step.title}: {found[0]}")
    lines += [f"  {never.title}: the board keeps no record of the whole test" for never in plan.never]
    if lines:
        advice = f'To leave a step out there, add "{SIMULATOR_ONLY}: true" to it.'
        raise UserError(
            "\n".join(["these steps cannot run on the board, which has not been touched:", *lines, advice])
        )


def _is_settable(target: str, change: Change, devices: Mapping[str, Obj], stand_ins: StandIns) -> bool:
    """A Python driver's library has its own stand-in, and a contact follows the pull resistor of its pin."""
    spec = spec_of(devices.get(target, {}))
    is_contact = spec.get("driver") in ("button", "cover") and not spec.get("image")
    is_python = "python" in spec and not (change is True and target in PARTS)
    return (
        bool(stand_ins.resolve(target, change)) or is_python or (is_contact and not isinstance(change, bool))
    )
