"""The step that waits until a Python function returns true."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import override

from kube32.pytest.bridge import Bridge
from kube32.system.virtual_time.protocol import Kind
from kube32.testing.not_yet import NotYet
from kube32.testing.rig.rig import Rig
from kube32.testing.steps.waits.base import Wait


@dataclass(frozen=True, slots=True)
class Until(Wait):
    """It asks after each step of a model, and at each change of a pin, a reading or the log."""

    condition: Callable[[], object]
    bridge: Bridge

    @override
    async def run(self, rig: Rig) -> None:
        async def attempt() -> None:
            answers: list[bool] = []
            async with rig.models.lock:
                await rig.models.catch_up(rig.time.test_ms)
                await self.bridge.call_back(lambda: answers.append(bool(self.condition())))
            if not answers[0]:
                raise NotYet("the condition is still false")

        rig.models.after_step = rig.record.wake
        try:
            with rig.record.awaiting(Kind.PIN | Kind.EVENT | Kind.LINE, lambda: True):
                await self.repeat(rig, attempt)
        finally:
            rig.models.after_step = lambda: None
