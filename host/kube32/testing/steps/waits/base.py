"""The base of the conditions of `wait`."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, override

from kube32.testing.action import Action

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True, kw_only=True)
class Wait(Action):
    """`within_ms` is the step's deadline, or 0 for the test's timeout. `within` is that as it was written."""

    within_ms: int = 0
    within: str = ""
    acts = False

    async def repeat[T](self, rig: Rig, attempt: Callable[[], Awaitable[T]]) -> T:
        """Repeats `attempt` while it raises NotYet. Raises UserError at the deadline."""
        return await rig.wait(attempt, self.within_ms / 1000)

    @property
    @override
    def virtual_ms(self) -> int:
        return self.within_ms
