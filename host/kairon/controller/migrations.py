"""Migrations under way, as far as the controller carries them: cold ones whole, live ones from the cutover on."""

import asyncio

from kairon.controller.admission import Admission
from kairon.controller.view import View
from kairon.kinds import boot
from kairon.kinds.machine import discards_disk, machine_of, node_of, nodes_of, wanted
from kairon.kinds.tables import NAMES, TEXTS, action, move, moved, phase_of, words
from kube32.client.finalizers import add_finalizer, remove_finalizer
from kube32.client.objects import (
    Key,
    Obj,
    annotation,
    is_deleting,
    metadata_of,
    name_of,
    spec_of,
    status_of,
)

_BACKOFF_S = (1, 2, 4, 8, 16, 32, 60)
_TIMER_SLACK_S = 0.01
_NO_CONSENT = {NAMES.ann_discard_disk: None, NAMES.ann_keep_variables: None}


class Migrations:
    """Looks at one migration at a time."""

    def __init__(self, view: View) -> None:
        self._view = view
        self._admission = Admission(view)
        self._retry_at: dict[Key, float] = {}
        self._steps = {
            "Stopping": self._stop,
            "Restarting": self._restart,
            "Cutover": self._cut_over,
            "Adopting": self._adopt,
        }

    async def reconcile(self, key: Key) -> float | None:
        """Does the next step of the migration, if it is the controller's. Returns the seconds until a retry."""
        migration = self._view.migration(key)
        if (pause_s := self._backoff_s(key, migration)) > 0:
            return pause_s
        if migration is None:
            return None
        if phase_of(migration).terminal:
            await remove_finalizer(self._view.written_migrations, migration, NAMES.finalizer_restart)
            return None
        # Who has a machine under way keeps a deleted migration until that is over.
        if is_deleting(migration) and not phase_of(migration).active:
            return None
        phase = phase_of(migration).name
        machine = self._view.machine_for(migration)
        if machine is not None and _is_taken(migration, machine):
            await self._go(migration, "fenced")
        elif phase in ("Pending", "Blocked"):
            await self._admission.admit(migration)
        elif phase in self._steps:
            if machine is None:
                await self._go(migration, "gone", machine=machine_of(migration)[1])
            else:
                await self._steps[phase](migration, machine)
        return None

    def _backoff_s(self, key: Key, migration: Obj | None) -> float:
        """How long a migration that its target refused still waits. Admission's own refusals have no target."""
        if migration is None or phase_of(migration).name != "Blocked" or not nodes_of(migration)[1]:
            self._retry_at.pop(key, None)
            return 0
        now, attempt = asyncio.get_running_loop().time(), int(status_of(migration).get("attempt") or 1)
        left_s = self._retry_at.setdefault(key, now + _BACKOFF_S[min(attempt, len(_BACKOFF_S)) - 1]) - now
        if left_s < _TIMER_SLACK_S:
            del self._retry_at[key]
            return 0
        return left_s

    async def _go(self, migration: Obj, event: str, **values: object) -> None:
        """Writes the next phase, and an Event about it."""
        source, target = nodes_of(migration)
        values |= {"source": source, "target": target}
        text = TEXTS[move("MachineMigration", phase_of(migration).name, event).text]
        await self._view.written_migrations.change_status(migration, moved(migration, event, **values))
        self._view.events.record(migration, text, **values)

    async def _stop(self, migration: Obj, machine: Obj) -> None:
        """Cold: the source node deletes the runtime; then the machine may go."""
        if node_of(machine) == nodes_of(migration)[1]:
            await self._go(migration, "stopped")
            return
        if wanted(machine) != "Stopped":
            await self._power_off(migration, machine)
            return
        status, generation = status_of(machine), metadata_of(machine).get("generation")
        is_off = status.get("phase") == "Stopped" and status.get("observedGeneration") == generation
        if node_of(machine) and not is_off:  # without a node: a person has said that the source is off
            return
        await self._assign(migration, machine, _former_power(migration), _NO_CONSENT)
        await self._go(migration, "stopped")

    async def _power_off(self, migration: Obj, machine: Obj) -> None:
        """Cold: stops the machine, and passes on the migration's consent to the loss of its disk."""
        machines = self._view.written_machines
        if boot.cold_migration_loses_disk(machine) and not discards_disk(migration):
            # It was still being created when the migration began.
            await machines.change(
                machine, {"metadata": {"annotations": _NO_CONSENT}, "spec": _former_power(migration)}
            )
            await self._go(migration, "failed", why=words("why_own_disk", why=words("why_cold")))
            return
        await add_finalizer(self._view.written_migrations, migration, NAMES.finalizer_restart)
        marks = {
            NAMES.ann_discard_disk: "true" if discards_disk(migration) else None,
            NAMES.ann_keep_variables: "true" if boot.carries_variables(machine) else None,
        }
        await machines.change(
            machine, {"metadata": {"annotations": marks}, "spec": {"powerState": "Stopped"}}
        )

    async def _assign(self, migration: Obj, machine: Obj, spec: Obj, annotations: Obj | None = None) -> None:
        """Gives the machine to the target: node, cores and all else in one write."""
        target = nodes_of(migration)[1]
        pinned = status_of(migration).get("targetCpuSet")
        if pinned != (spec_of(machine).get("resources") or {}).get("allocatedCpuSet"):
            spec = {**spec, "resources": {"allocatedCpuSet": pinned}}
        meta = {"labels": {NAMES.label_assigned_node: target}, "annotations": annotations or {}}
        await self._view.written_machines.change(
            machine, {"metadata": meta, "spec": {**spec, "nodeName": target}}
        )

    async def _restart(self, migration: Obj, machine: Obj) -> None:
        """Cold: waits until the target says that the machine is as it was before."""
        status, target = status_of(machine), nodes_of(migration)[1]
        if status.get("nodeName") != target or node_of(machine) != target:
            return
        power = wanted(machine)
        expected = "Running" if power == "Running" else action(power, "none").phase
        if status.get("phase") == expected:
            await self._go(migration, "arrived")
        elif status.get("phase") == "Error":
            await self._go(migration, "no_start", why=status.get("message"))

    async def _cut_over(self, migration: Obj, machine: Obj) -> None:
        """Live: the target runs the machine. From this write on it is the target's."""
        if node_of(machine) != nodes_of(migration)[1]:
            marks = {NAMES.ann_adopt_only: "true", NAMES.ann_migration: name_of(migration)}
            await self._assign(migration, machine, {}, marks)
        await self._go(migration, "assigned")

    async def _adopt(self, migration: Obj, machine: Obj) -> None:
        """Live: waits until the target has found the machine at its runtime, which may make one again from then on."""
        status, target = status_of(machine), nodes_of(migration)[1]
        if node_of(machine) != target:
            await self._assign(migration, machine, {})  # changed by hand: the machine is there all the same
            return
        if status.get("nodeName") != target or status.get("phase") != wanted(machine):
            return
        if annotation(machine, NAMES.ann_migration) is not None:
            marks = {NAMES.ann_adopt_only: None, NAMES.ann_migration: None}
            await self._view.written_machines.change(machine, {"metadata": {"annotations": marks}})
        await self._go(migration, "arrived")


def _former_power(migration: Obj) -> Obj:
    return {"powerState": status_of(migration).get("powerState") or "Running"}


def _is_taken(migration: Obj, machine: Obj) -> bool:
    """Whether a person has taken the machine from the node that has it in this phase, and that is off.

    `kaironctl fence` says so in the status too. A node that was changed by hand counts only when the migration is over,
    but for a cold one, which has left nothing that could be lost.
    """
    source, target = nodes_of(migration)
    places = {
        "Restarting": (target,),
        "Starting": (source,),
        "Running": (source,),
        "NeedsRecovery": (source,),
        "Adopting": (target, source),
    }
    phase = phase_of(migration).name
    if phase not in places or node_of(machine) == places[phase][0]:
        return False
    return phase == "Restarting" or status_of(machine).get("nodeName") not in places[phase]
