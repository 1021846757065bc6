"""The steps `stop-control-plane` and `start-control-plane`."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

from kube32.testing.action import START, STOP, Action, Facts, OnCable

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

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
        if self.kind == START:
            found = "" if START in facts.stopped else f"{START} needs {STOP} before it"
            facts.stopped.discard(START)
            return found
        found = facts.while_stopped(STOP)
        facts.stopped.add(START)
        return found

    @override
    def cable_problem(self, board: OnCable) -> str:
        return _OWN if board.is_alone else ""

    @override
    def why_skipped(self, rig: Rig) -> str:
        return _OWN if rig.is_control_plane else ""
