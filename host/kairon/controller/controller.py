"""All work of the controller: what has changed leads to one decision after the other."""

import asyncio
from collections.abc import Awaitable, Callable

from kairon.controller._admitted import is_admitted, oldest_first
from kairon.controller.budgets import Evacuation, report_blocked_evacuation
from kairon.controller.claims import Claims
from kairon.controller.drain import DrainGuards
from kairon.controller.lost_snapshots import LostSnapshots
from kairon.controller.metrics import Metrics
from kairon.controller.migrations import Migrations
from kairon.controller.network_policies import NetworkPolicies
from kairon.controller.placement import Placement
from kairon.controller.reach import Reach
from kairon.controller.restores import Restores
from kairon.controller.snapshots import Snapshots
from kairon.controller.tallies import Tallies
from kairon.controller.view import Settings, View
from kairon.controller.volume_grants import bound_volume, update_grants
from kairon.kinds.health import Health
from kairon.kinds.machine import claims_of, holder_of, machine_of, node_of, refusal_of
from kairon.kinds.tables import NAMES, phase_of
from kube32.client.api import ApiClient, ApiError
from kube32.client.objects import Key, Obj, annotation, is_deleting, key_of, labels_of, spec_of, status_of
from kube32.client.queue import NotYet, WorkQueue
from kube32.client.tasks import Tasks

_AGAIN_S = 10.0
# Counting is not urgent, and one change seldom comes alone.
_TALLY_S = 1.0
Task = tuple[str, Key]
_DRAIN: Task = ("drain", ("", "guards"))
_GRANTS: Task = ("grants", ("", "volumes"))


class Controller:
    """The active copy. It decides one thing at a time, so that two requests never see the same free place."""

    def __init__(self, client: ApiClient, settings: Settings, health: Health, metrics: Metrics) -> None:
        self._health, self._metrics = health, metrics
        self.view = View(client, settings, asyncio.get_running_loop().time)
        self._queue: WorkQueue[Task] = WorkQueue()
        self._tasks = Tasks()
        tallies, placement, reach = Tallies(self.view), Placement(self.view), Reach(self.view)
        self._policies = NetworkPolicies(self.view)
        lost = LostSnapshots(self.view, self._tasks, lambda key: self._queue.add(("VolumeSnapshot", key)))
        self._work: dict[str, Callable[[Key], Awaitable[float | None]]] = {
            "Machine": placement.reconcile,
            "MachineMigration": Migrations(self.view).reconcile,
            "Node": Evacuation(self.view).reconcile,
            "MachineQuota": tallies.quota,
            "MachineDisruptionBudget": tallies.budget,
            "MachineSnapshot": Snapshots(self.view).reconcile,
            "VolumeSnapshot": lost.reconcile,
            "MachineSnapshotRestore": Restores(self.view).reconcile,
            "PersistentVolumeClaim": Claims(self.view).reconcile,
            "MachineNetworkPolicy": self._policies.reconcile,
            "CiliumNetworkPolicy": self._policies.sync_cilium,
            "reach": reach.reconcile,
            "drain": DrainGuards(self.view).reconcile,
            "grants": lambda key: update_grants(self.view),
        }

    async def run(self) -> None:
        """Works until cancelled."""
        view = self.view
        watches = [view.nodes, view.leases, view.claims, *view.watches.values()]
        try:
            for watch in watches:
                self._tasks.spawn(watch.run, name=f"watch {watch.kind}")
            await asyncio.gather(*(watch.synced.wait() for watch in watches))
            for machine in oldest_first(view.machines()):
                self._queue.add(("Machine", key_of(machine)))
            view.watches["Machine"].subscribe(self._on_machine)
            view.watches["MachineMigration"].subscribe(self._on_migration)
            view.watches["MachineMigration"].subscribe(self._metrics.on_migration, replay=False)
            view.nodes.subscribe(self._on_node)
            for kind in ("MachineSnapshot", "MachineSnapshotRestore"):
                view.watches[kind].subscribe(
                    lambda kind, obj, old: self._queue.add((obj["kind"], key_of(obj)))
                )
            view.watches["MachineSnapshot"].subscribe(self._on_snapshot)
            view.leases.subscribe(self._on_lease, replay=False)
            view.claims.subscribe(self._on_claim)
            for kind in ("MachineQuota", "MachineDisruptionBudget", "MachineInstanceType", "MigrationPolicy"):
                view.watches[kind].subscribe(self._on_rule)
            self._policies.watch.subscribe(self._on_network_policy)
            self._tasks.spawn(self._policies.watch.run)
            self._tasks.spawn(self._look_for_ever)
            self._queue.add(_DRAIN)
            self._queue.add(_GRANTS)
            await self._queue.run(self._decide)
        finally:
            await self._tasks.close()
            await view.events.close()

    def _on_machine(self, kind: str, machine: Obj, old: Obj | None) -> None:
        self._queue.add(("Machine", key_of(machine)))
        for migration in self.view.migrations():
            if machine_of(migration) == key_of(machine) and not phase_of(migration).terminal:
                self._queue.add(("MachineMigration", key_of(migration)))
        if kind == "DELETED" or holder_of(machine) != holder_of(old or {}):
            self._queue.add(_DRAIN)
        if kind == "DELETED" or _volume_use(machine) != _volume_use(old or {}):
            self._queue.add(_GRANTS)
        if kind == "DELETED" or (is_admitted(old or {}) and not is_admitted(machine)):
            self._wake_waiting()
        self._tally()

    def _on_migration(self, kind: str, migration: Obj, old: Obj | None) -> None:
        self._queue.add(("MachineMigration", key_of(migration)))
        if kind == "DELETED" or old is None or phase_of(old).active != phase_of(migration).active:
            self._queue.add(_DRAIN)
        report_blocked_evacuation(self.view, migration, old)
        if old is None or not phase_of(old).active:
            return
        if kind == "DELETED" or phase_of(migration).name != phase_of(old).name:
            # What was changed in the machine may be passed in this phase, and was not in the last one.
            self._queue.add(("Machine", machine_of(migration)))
        if kind == "DELETED" or not phase_of(migration).active:
            self._wake_waiting()

    def _on_snapshot(self, kind: str, snapshot: Obj, old: Obj | None) -> None:
        self._queue.add(("VolumeSnapshot", key_of(snapshot)))
        for migration in self.view.migrations():
            if machine_of(migration) == machine_of(snapshot) and phase_of(migration).name == "Blocked":
                self._queue.add(("MachineMigration", key_of(migration)))

    def _on_node(self, kind: str, node: Obj, old: Obj | None) -> None:
        self._queue.add(("Node", key_of(node)))
        if old is None or kind == "DELETED" or _facts(node) != _facts(old):
            self._wake_waiting()

    def _on_lease(self, kind: str, lease: Obj, old: Obj | None) -> None:
        offers, before = (annotation(one, NAMES.ann_capabilities) for one in (lease, old or {}))
        if kind == "ADDED" or offers != before:
            self._wake_waiting()

    def _on_rule(self, kind: str, rule: Obj, old: Obj | None) -> None:
        if old is None or spec_of(rule) != spec_of(old) or kind == "DELETED":
            self._wake_waiting()
            self._tally()

    def _on_network_policy(self, kind: str, policy: Obj, old: Obj | None) -> None:
        if kind != "MODIFIED" or spec_of(policy) != spec_of(old or {}):
            self._queue.add(("CiliumNetworkPolicy", key_of(policy)))
            self._tally()

    def _on_claim(self, kind: str, claim: Obj, old: Obj | None) -> None:
        if kind == "DELETED" or bound_volume(claim) != bound_volume(old or {}):
            self._queue.add(_GRANTS)
        self._look_at_claim(claim)

    def _look_at_claim(self, claim: Obj) -> None:
        if is_deleting(claim):
            self._queue.add(("PersistentVolumeClaim", key_of(claim)))

    def _wake_waiting(self) -> None:
        """Something has changed that may help those who wait: for a node, for their turn, for a budget."""
        for machine in oldest_first(self.view.machines()):
            waits = status_of(machine).get("phase") == "Pending" or refusal_of(machine)
            if waits or not spec_of(machine).get("nodeName"):
                self._queue.add(("Machine", key_of(machine)))
            if waits and _volume_use(machine):
                self._queue.add(_GRANTS)  # the role may have been installed or emptied since
        for migration in self.view.migrations():
            if phase_of(migration).name == "Blocked":
                self._queue.add(("MachineMigration", key_of(migration)))
        for key in self.view.nodes.items:
            self._queue.add(("Node", key))
        for claim in self.view.claims.items.values():
            self._look_at_claim(claim)

    def _tally(self) -> None:
        for key in self._policies.watch.items:
            self._queue.add_after(("MachineNetworkPolicy", key), _TALLY_S)
        for kind in ("MachineQuota", "MachineDisruptionBudget"):
            for key in self.view.watches[kind].items:
                self._queue.add_after((kind, key), _TALLY_S)

    async def _look_for_ever(self) -> None:
        """Notices what no watch tells: that an agent has fallen silent, or is there again."""
        while True:
            await asyncio.sleep(_AGAIN_S)
            self._wake_waiting()
            for key in self.view.watches["Machine"].items:
                self._queue.add(("reach", key))

    async def _decide(self, task: Task) -> None:
        kind, key = task
        try:
            with self._health.look(kind):
                again_s = await self._work[kind](key)
        except ApiError as error:
            if not error.is_outdated:
                raise
            # The watch brings the newest soon.
            raise NotYet(f"{kind} {key[1]} or a related object was changed or deleted concurrently") from None
        if again_s is not None:
            self._queue.add_after(task, again_s)


def _volume_use(machine: Obj) -> list[tuple[str, Key]]:
    """Returns each PVC of an assigned machine, together with the node."""
    return [(node_of(machine), claim) for claim in claims_of(machine) if node_of(machine)]


def _facts(node: Obj) -> tuple[object, ...]:
    """What placement asks of a node."""
    return labels_of(node), spec_of(node), status_of(node)
