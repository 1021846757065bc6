"""The steps `stop-control-plane` and `start-control-plane`."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

from kube32.testing.action import Action, Facts, OnCable

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

STOP, START = "stop-control-plane", "start-control-plane"
_OWN = "the board is its own control plane"


@dataclass(frozen=True, slots=True)
class ControlPlane(Action):
    """`kind` is STOP or START."""

    kind: str
    starts_pods = True

    @override
    async def run(self, rig: Rig) -> None:
        if self.kind == STOP:
            await rig.restarts.stop_control_plane()
        else:
            await rig.restarts.start_control_plane()

    @override
    def problem(self, facts: Facts) -> str:
        if self.kind == START and STOP not in facts.earlier:
            return f"{START} needs {STOP} before it"
        if self.kind == START:
            facts.earlier.remove(STOP)
            return ""
        found = problem_while_stopped(STOP, facts)
        facts.earlier.add(STOP)
        return found

    @override
    def cable_problem(self, board: OnCable) -> str:
        return _OWN if board.is_alone else ""

    @override
    def why_skipped(self, rig: Rig) -> str:
        return _OWN if rig.is_control_plane else ""


def problem_while_stopped(kind: str, facts: Facts) -> str:
    """Returns the problem of a step that needs the control plane, or ""."""
    return f"{kind} needs {START} before it" if STOP in facts.earlier else ""
