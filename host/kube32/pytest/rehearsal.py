"""Decides from a case's run on the simulator whether it can run on a physical board, before that is touched."""

from dataclasses import dataclass, replace

import pytest

from kube32.model.objects import Obj
from kube32.testing.cabled.board_test import BoardTest
from kube32.testing.cabled.cable import Cabling
from kube32.testing.cabled.support import MOST_MINUTES, Unsupported
from kube32.testing.run import Run
from kube32.testing.session import Session
from kube32.testing.step import Step


@dataclass(frozen=True, slots=True)
class Rehearsal:
    """What a case has done on the simulator. `node` and `pods` show the pins that its project gets."""

    setup: list[Step]
    steps: list[Step]
    length_ms: int
    node: Obj
    pods: list[Obj]
    causes: list[str]
    """Why its other calls cannot work on a board."""

    def board_test(self, run: Run, cabling: Cabling) -> BoardTest:
        """Raises Unsupported, or UserError if the user has not allowed the pins."""
        subject = run.subject or run.check()
        steps = replace(run.plan, setup=self.setup, steps=self.steps)
        cable = cabling.cable_for(run.plan.hardware, run.test.output)
        causes = list(self.causes)
        if self.length_ms > 60_000 * MOST_MINUTES:
            causes.append(f"it takes {self.length_ms // 60_000} minutes, and a board allows {MOST_MINUTES}")
        if causes:
            raise Unsupported(causes)
        board = BoardTest(cable, cabling.allowed_pins, steps, subject, is_alone=not run.plan.is_worker)
        board.check_grants(self.node, self.pods)
        return board


async def grants_in(session: Session) -> tuple[Obj, list[Obj]]:
    """Returns the Node of the tested board, and all Pods."""
    client = session.rig.cluster.client
    return await client.get("Node", session.rig.node), (await client.list("Pod")).items


REHEARSALS: pytest.StashKey[dict[str, Rehearsal]] = pytest.StashKey()
"""Those of the cases that have passed on the simulator, by their folders of results."""
