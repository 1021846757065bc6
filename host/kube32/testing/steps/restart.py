"""The step `restart`, which stops all nodes gracefully and starts them again."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

from kube32.testing.action import Action, Facts

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class Restart(Action):
    starts_pods = True

    @override
    async def run(self, rig: Rig) -> None:
        await rig.restarts.restart_all(power_cut=False)

    @override
    def problem(self, facts: Facts) -> str:
        return facts.while_stopped("restart")
