"""The step `redeploy`, which replaces pods as the deployment of an edit does."""

from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.model.objects import Obj, controller_of, name_of, uid_of
from kube32.testing.action import NEEDS_CODE, Action, Facts
from kube32.testing.not_yet import NotYet

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

PROGRAM, RULES = "program", "rules"
_STOPS_S = 60
_PAUSE_MS = 2000  # a board takes about as long to replace a pod


@dataclass(frozen=True, slots=True)
class Redeploy(Action):
    """`names` has Devices, PROGRAM and RULES. Without any, the step replaces everything."""

    names: tuple[str, ...] = ()
    starts_pods = True

    @override
    async def run(self, rig: Rig) -> None:
        await rig.started()
        pods = await self._pods(rig)
        async with rig.restarts.disrupting():
            async with rig.time.taking(_PAUSE_MS, holds_pods=True):
                await _stop(rig, pods)
            if not all(map(controller_of, pods)):
                await rig.send(rig.cluster)
            await rig.started()

    async def _pods(self, rig: Rig) -> list[Obj]:
        """A Device takes precedence over the words for the program and the rules."""
        names = [f"{name}-driver" for name in self.names or rig.specs if name in rig.specs]
        others = set(self.names) - rig.specs.keys() if self.names else {PROGRAM, RULES}
        names += rig.rules.values() if RULES in others else ()
        pods = [await rig.cluster.client.get("Pod", name, rig.cluster.namespace) for name in names]
        if PROGRAM in others and rig.name and not rig.has_rules:
            pods.append(await rig.workload.running_pod())
        return list({uid_of(pod): pod for pod in pods}.values())

    @override
    def problem(self, facts: Facts) -> str:
        for name in self.names:
            if name in facts.devices:
                continue
            if name == PROGRAM and not facts.has_code:
                return NEEDS_CODE
            if name == RULES and not facts.has_rules:
                return "the project has no rules"
            if name not in (PROGRAM, RULES):
                return facts.unknown_device(name) or f"name the whole Device instead of {name}"
        has_only_devices = bool(self.names) and facts.devices.keys() >= {*self.names}
        return (
            facts.without_control_plane("redeploy") if has_only_devices else facts.while_stopped("redeploy")
        )


async def _stop(rig: Rig, pods: list[Obj]) -> None:
    for pod in pods:
        await rig.cluster.client.delete("Pod", name_of(pod), rig.cluster.namespace, uid=uid_of(pod))
    rig.inputs.note_new_drivers()
    for pod in pods:
        await rig.until(partial(_check_gone, rig, pod), _STOPS_S)


async def _check_gone(rig: Rig, pod: Obj) -> None:
    found = await rig.cluster.client.find("Pod", name_of(pod), rig.cluster.namespace)
    if found is not None and uid_of(found) == uid_of(pod):
        raise NotYet(f"pod {name_of(pod)} has not stopped")


def read(node: yaml.Node, _: Path) -> tuple[str, Redeploy]:
    names = fields.texts(node, "redeploy")
    return " ".join(names), Redeploy(tuple(names))
