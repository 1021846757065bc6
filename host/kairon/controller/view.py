"""What the controller knows of the cluster: its watches, and its own writes that these do not show yet."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from kairon.controller._admitted import is_admitted
from kairon.kinds.machine import machine_of, node_of, nodes_of, wants_power
from kairon.kinds.offers import in_lease
from kairon.kinds.tables import (
    BUDGET,
    INSTANCE_TYPE,
    MACHINE,
    MIGRATION,
    NAMES,
    POLICY,
    QUOTA,
    RESTORE,
    SNAPSHOT,
    phase_of,
)
from kube32.client.api import ApiClient
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.objects import Key, Obj, key_of, name_of, spec_of, status_of, uid_of
from kube32.client.status import Written


@dataclass(frozen=True, slots=True)
class Settings:
    """How the controller was started. A limit of 0 is none."""

    migrations_per_cluster: int = 0
    migrations_per_node: int = 0
    cilium_policy_sync: bool = False
    pause_image: str = "registry.k8s.io/pause:3.10"


class View:
    """The cluster's objects. Machines and migrations are as we wrote them, if the watch does not show that yet."""

    def __init__(self, client: ApiClient, settings: Settings, now: Callable[[], float]) -> None:
        self.client = client
        self.settings = settings
        self.events = EventRecorder(client, "kairon-controller")
        self.nodes = Informer(client, "Node", transform=_without_heartbeat)
        self.leases = Informer(client, "Lease", namespace=NAMES.system_namespace)
        self.watches = {
            kind.kind: Informer(client, kind)
            for kind in (MACHINE, MIGRATION, QUOTA, BUDGET, POLICY, INSTANCE_TYPE, SNAPSHOT, RESTORE)
        }
        self.claims = Informer(client, "PersistentVolumeClaim")
        self.written_claims = Written(client, "PersistentVolumeClaim")
        self.written_machines = Written(client, MACHINE)
        self.written_migrations = Written(client, MIGRATION)
        self.written_snapshots = Written(client, SNAPSHOT)
        self._now = now
        # Migrations that we have made and that the watch does not show yet.
        self._made: dict[Key, Obj] = {}
        self.watches["MachineMigration"].subscribe(self._on_migration)
        # When each agent's Lease last changed, by our own clock: those of others may be wrong.
        self._renewed: dict[str, float] = {}
        self.leases.subscribe(self._on_lease)

    def _on_lease(self, kind: str, lease: Obj, old: Obj | None) -> None:
        name = name_of(lease).removeprefix(NAMES.lease_node_prefix)
        if kind == "DELETED":
            self._renewed.pop(name, None)
        else:
            self._renewed[name] = self._now()

    def _on_migration(self, kind: str, migration: Obj, old: Obj | None) -> None:
        self._made.pop(key_of(migration), None)

    def machines(self) -> Iterator[Obj]:
        """Every Machine."""
        newest = self.written_machines.newest
        return (newest(machine) for machine in self.watches["Machine"].items.values())

    def machine(self, key: Key) -> Obj | None:
        """One Machine, None if there is none."""
        found = self.watches["Machine"].items.get(key)
        return None if found is None else self.written_machines.newest(found)

    def machine_for(self, operation: Obj) -> Obj | None:
        """The Machine of a migration or snapshot. A later one of the same name does not count."""
        found = self.machine(machine_of(operation))
        return found if found and status_of(operation).get("machineUID") in (None, uid_of(found)) else None

    def migrations(self) -> Iterator[Obj]:
        """Every MachineMigration."""
        newest = self.written_migrations.newest
        yield from (newest(migration) for migration in self.watches["MachineMigration"].items.values())
        yield from self._made.values()

    async def evacuate(self, machine: Obj) -> None:
        """Asks for a machine to be live-migrated, as long as its node is cordoned."""
        namespace, name = key_of(machine)
        body = {
            "apiVersion": MIGRATION.api_version,
            "kind": MIGRATION.kind,
            "metadata": {
                "generateName": f"evacuate-{name}-",
                "namespace": namespace,
                "annotations": {NAMES.ann_evacuate: node_of(machine)},
            },
            "spec": {"machineName": name, "strategy": "live"},
        }
        made = await self.client.create(MIGRATION, body, namespace)
        if key_of(made) not in self.watches["MachineMigration"].items:
            self._made[key_of(made)] = made

    def migration(self, key: Key) -> Obj | None:
        """One MachineMigration, None if there is none."""
        found = self.watches["MachineMigration"].items.get(key)
        return None if found is None else self.written_migrations.newest(found)

    def migration_of(self, machine: Obj) -> Obj | None:
        """The migration of a machine that is under way."""
        key = key_of(machine)
        return next((m for m in self.migrations() if phase_of(m).active and machine_of(m) == key), None)

    def snapshot_of(self, machine: Obj) -> Obj | None:
        """The snapshot for which the machine's guest is frozen, or about to be."""
        for snapshot in map(self.written_snapshots.newest, self.watches["MachineSnapshot"].items.values()):
            if machine_of(snapshot) == key_of(machine) and phase_of(snapshot).name in ("Freezing", "Thawing"):
                return snapshot
        return None

    def lives(self, node: str) -> bool:
        """Whether the node's agent has renewed its Lease lately."""
        return self._now() - self._renewed.get(node, float("-inf")) < NAMES.agent_lease_s

    def offers(self, node: str) -> Obj:
        """What the node's runtime can do, {} if its agent does not say."""
        lease = self.leases.get(NAMES.system_namespace, f"{NAMES.lease_node_prefix}{node}")
        return in_lease(lease or {})

    def placed(self) -> Iterator[tuple[str, Obj]]:
        """Yields (node, machine) for each admitted machine, and for both ends of a migration."""
        coming = {machine_of(m): nodes_of(m)[1] for m in self.migrations() if phase_of(m).active}
        for machine in self.machines():
            node, target = node_of(machine), coming.get(key_of(machine), "")
            if is_admitted(machine) or (target and node and wants_power(machine)):
                yield node, machine
            if target and target != node:
                yield target, machine


def _without_heartbeat(node: Obj) -> Obj:
    """Keeps of a Node what placement asks for, so that a heartbeat changes nothing."""
    status = node.get("status") or {}
    conditions = [{"type": c.get("type"), "status": c.get("status")} for c in status.get("conditions") or []]
    kept = {
        "conditions": conditions,
        "allocatable": status.get("allocatable") or {},
        "addresses": status.get("addresses") or [],
    }
    return {**node, "spec": spec_of(node), "status": kept}
