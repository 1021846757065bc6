"""Finds the steps that cannot run on a physical board."""

from collections.abc import Mapping

from kube32.console.errors import UserError
from kube32.contract.hardware import PARTS
from kube32.model.objects import Obj, spec_of
from kube32.testing.action import OnCable
from kube32.testing.cabled.stand_ins import StandIns
from kube32.testing.changes import Change
from kube32.testing.plan import Plan
from kube32.testing.step import SIMULATOR_ONLY

MOST_MINUTES = 60


class Unsupported(UserError):
    """`causes` has a line for each step that cannot run on the board."""

    def __init__(self, causes: list[str]) -> None:
        lines = [f"  {cause}" for cause in causes]
        advice = f'To leave a step out there, add "{SIMULATOR_ONLY}: true" to it.'
        super().__init__(
            "\n".join(["these steps cannot run on the board, which has not been touched:", *lines, advice])
        )
        self.causes = causes


def check(
    plan: Plan,
    devices: Mapping[str, Obj],
    elsewhere: Mapping[str, str],
    stand_ins: StandIns,
    *,
    is_alone: bool,
) -> None:
    """Raises Unsupported. `devices` are on the board, and those `elsewhere` on simulated ones."""
    board = OnCable(devices, stand_ins.names, is_alone)
    causes = []
    left_ms = 60_000 * MOST_MINUTES
    for step in (*plan.setup, *plan.steps):
        found = list(filter(None, [step.action.cable_problem(board)]))
        for target, change in step.action.changes.items():
            if target not in elsewhere and not _is_settable(target, change, devices, stand_ins):
                found.append(f"no stand-in driver can do this for {target}")
        if step.action.virtual_ms > left_ms:
            found.append(
                f"advance and stays wait in real time there, for at most {MOST_MINUTES} minutes in all"
            )
        elif not found:
            left_ms -= step.action.virtual_ms
        if found:
            causes.append(f"{step.title}: {found[0]}")
    causes += [f"{never.title}: the board keeps no record of the whole test" for never in plan.never]
    if causes:
        raise Unsupported(causes)


def _is_settable(target: str, change: Change, devices: Mapping[str, Obj], stand_ins: StandIns) -> bool:
    """A Python driver's library has its own stand-in, and a contact follows the pull resistor of its pin."""
    spec = spec_of(devices.get(target, {}))
    is_contact = spec.get("driver") in ("button", "cover") and not spec.get("image")
    is_python = "python" in spec and not (change is True and target in PARTS)
    return (
        bool(stand_ins.resolve(target, change)) or is_python or (is_contact and not isinstance(change, bool))
    )
