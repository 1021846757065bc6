"""Whether a migration may begin, and to where. Blocked ones are asked again when something has changed."""

from kairon.controller import sandboxes
from kairon.controller.addresses import tap_refusal
from kairon.controller.decisions import cluster_without
from kairon.controller.nodes import Refusal, choose, cores_for
from kairon.controller.offers import cpu_refusal, missing_hardware, takes_live, version_refusal
from kairon.controller.view import View
from kairon.kinds import boot, window
from kairon.kinds.device_claims import allocated_claims
from kairon.kinds.machine import (
    Impossible,
    backend_of,
    discards_disk,
    has_guest,
    has_own_disk,
    holder_of,
    is_sandbox,
    machine_of,
    node_of,
    nodes_of,
    pending_edits,
    ready_reason,
    refusal_of,
    specified_power,
    wanted,
    wants_power,
)
from kairon.kinds.tables import MIGRATION, NAMES, TEXTS, move, moved, phase_of, words
from kairon.kinds.volumes import bound_volumes, driver_of, migrates_live
from kube32.client.objects import (
    Obj,
    annotation,
    condition,
    is_deleting,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
    uid_of,
)

_MOVES_LIVE = ("auto", "qemu")
_SENDABLE = ("Running", "Paused", "Halted")


class Refused(Exception):
    """The migration cannot begin now. str() says why."""


class Pointless(Exception):
    """The machine is where it should go. Waiting would bring it back after a later move, which nobody expects."""


class Admission:
    """Looks at one Pending or Blocked migration at a time."""

    def __init__(self, view: View) -> None:
        self._view = view

    async def admit(self, migration: Obj) -> None:
        """Lets the migration begin, or says why not."""
        view = self._view
        machine = view.machine_for(migration)
        name = machine_of(migration)[1]
        if machine is not None and self._is_called_off(migration, machine):
            await view.client.delete(MIGRATION, name_of(migration), namespace_of(migration))
            return
        try:
            if machine is None and phase_of(migration).name == "Pending":
                await self._write(migration, "impossible", why=words("why_no_machine", machine=name))
            elif machine is None or is_deleting(machine):
                await self._write(migration, "gone", machine=name)
            else:
                await self._begin(migration, machine)
        except Pointless as error:
            await self._write(migration, "impossible", why=str(error))
        except (Refused, Impossible) as error:
            await self._write(migration, "blocked", why=str(error))

    def _is_called_off(self, migration: Obj, machine: Obj) -> bool:
        """Whether it was made to empty a node that may keep its machines now, or that this one has left."""
        emptied = annotation(migration, NAMES.ann_evacuate)
        if emptied is None:
            return False
        node = self._view.nodes.get("", emptied)
        return holder_of(machine) != emptied or node is None or not spec_of(node).get("unschedulable")

    async def _write(self, migration: Obj, event: str, **values: object) -> None:
        before = status_of(migration)
        status = moved(migration, event, **values)
        if event == "blocked":
            status = {k: v for k, v in status.items() if k not in ("targetNode", "targetCpuSet")}
            status["machineUID"] = uid_of(self._view.machine_for(migration) or {})
        written = await self._view.written_migrations.change_status(migration, status)
        if status_of(written).get("message") != before.get("message"):
            step = move(MIGRATION.kind, phase_of(migration).name, event).text
            self._view.events.record(migration, TEXTS[step], **values)

    async def _begin(self, migration: Obj, machine: Obj) -> None:
        source_name = node_of(machine)
        if not source_name:
            raise Refused(words("why_not_placed", machine=name_of(machine)))
        self._check_limits(migration, machine, source_name)
        source = self._view.nodes.get("", source_name)
        if source is None:
            raise Refused(words("why_target_missing", node=source_name))
        if not self._view.lives(source_name):
            raise Refused(words("agent_silent", node=source_name))
        if why := window.problem(source_name, self._view.offers(source_name)):
            raise Refused(why)
        if snapshot := self._view.snapshot_of(machine):
            raise Refused(words("why_snapshot", snapshot=name_of(snapshot)))
        if ready_reason(machine) == "Stalled" and spec_of(migration).get("strategy") != "cold":
            raise Refused(words("why_stalled", why=(condition(machine, "Ready") or {}).get("message")))
        live, target, cores = await self._choose(migration, machine, source)
        self._check_node_limit(target)
        await self._start(migration, machine, live, target, cores)

    def _check_limits(self, migration: Obj, machine: Obj, source: str) -> None:
        view = self._view
        active = [m for m in view.migrations() if phase_of(m).active and uid_of(m) != uid_of(migration)]
        for other in active:
            if machine_of(other) == key_of(machine):
                raise Refused(words("why_other_migration", migration=name_of(other)))
        # One that waits for a person holds up its two nodes, not the cluster.
        running = [m for m in active if phase_of(m).name != "NeedsRecovery"]
        most = view.settings.migrations_per_cluster
        if most and len(running) >= most:
            raise Refused(words("why_cluster_limit", active=len(running), most=most))
        self._check_node_limit(source)
        for policy in self._policies(machine):
            own, limit = key_of(policy), int(spec_of(policy).get("maxConcurrent") or 0)
            count = sum(own in map(key_of, self._policies(view.machine(machine_of(m)))) for m in running)
            if limit and count >= limit:
                raise Refused(words("why_policy_limit", active=count, policy=name_of(policy), most=limit))

    def _check_node_limit(self, node: str) -> None:
        most = self._view.settings.migrations_per_node
        active = sum(phase_of(m).active and node in nodes_of(m) for m in self._view.migrations())
        if most and active >= most:
            raise Refused(words("why_node_limit", active=active, node=node, most=most))

    def _policies(self, machine: Obj | None) -> list[Obj]:
        """Returns the MigrationPolicies that count for a machine."""
        if machine is None:
            return []
        labels = labels_of(machine)
        return [
            policy
            for policy in self._view.watches["MigrationPolicy"].items.values()
            if namespace_of(policy) == namespace_of(machine)
            and all(labels.get(k) == v for k, v in spec_of(policy)["selector"].items())
        ]

    async def _choose(self, migration: Obj, machine: Obj, source: Obj) -> tuple[bool, str, list[int] | None]:
        """Returns whether the machine moves live, its target, and its cores there. Raises Refused."""
        strategy, only = (
            spec_of(migration).get("strategy") or "auto",
            spec_of(migration).get("targetNode") or "",
        )
        if only and self._view.nodes.get("", only) is None:
            raise Refused(words("why_target_missing", node=only))
        if only == name_of(source):
            raise Pointless(words("why_target_source", machine=name_of(machine), node=only))
        obstacle = _obstacle(migration, machine)
        for volume in await bound_volumes(self._view.client, machine):
            if not obstacle and not migrates_live(volume):
                obstacle = words("why_volume", driver=driver_of(volume))
        if strategy == "live" and obstacle:
            raise Refused(obstacle)
        is_halted = status_of(machine).get("phase") == "Halted"
        if strategy == "auto" and is_halted and not (has_own_disk(machine) or pending_edits(machine)):
            strategy = "cold"  # nothing of it is on its node
        if strategy != "cold" and not obstacle:
            found = await self._target(machine, source, only, live=True)
            if isinstance(found, tuple):
                return True, *found
            if strategy == "live" or isinstance(await self._target(machine, source, only, live=False), str):
                raise Refused(found)  # no node would take it cold either: what follows would be bad advice
            obstacle = found
        is_asked = spec_of(migration).get("strategy") == "cold"
        why = obstacle.removesuffix(".") or words("why_cold")
        if boot.cold_migration_loses_disk(machine) and not (is_asked and discards_disk(migration)):
            raise Refused(words("why_own_disk", why=why))
        if not is_asked and (edits := pending_edits(machine)):
            raise Refused(words("why_pending_edits", fields=", ".join(edits)))
        if (condition(machine, "Scheduled") or {}).get("reason") == TEXTS["over_quota"].reason and refusal_of(
            machine
        ):
            raise Refused(refusal_of(machine))  # it would be stopped and could not restart
        if wanted(machine) == "Paused":
            raise Refused(words("why_paused", machine=name_of(machine)))
        found = await self._target(machine, source, only, live=False)
        if isinstance(found, str):
            raise Refused(found)
        may_run = holder_of(machine) and (wants_power(machine) or has_guest(machine))
        if may_run and not is_asked:
            raise Refused(words("why_reboot", why=why))
        return False, *found

    async def _target(
        self, machine: Obj, source: Obj, only: str, *, live: bool
    ) -> tuple[str, list[int] | None] | str:
        """Returns the best node and the machine's cores there, or why there is none."""
        view, cluster = self._view, cluster_without(self._view, machine)

        def more(node: Obj) -> Refusal | None:
            if refusal := tap_refusal(view, machine, node):
                return refusal
            ours, theirs = view.offers(name_of(source)), view.offers(name_of(node))
            if refusal := version_refusal(name_of(node), theirs) or cpu_refusal(
                theirs, machine, recreated=not live
            ):
                return refusal
            if live and not takes_live(ours, theirs, machine):
                return "placement_live", ()
            if live and (missing := missing_hardware(theirs, machine, ours)):
                return "placement_hardware", (("missing", missing),)
            return None if live else _devices(machine, node, source) or sandboxes.refusal(view, machine, node)

        claims = await allocated_claims(view.client, machine) if wanted(machine) != "Stopped" else []
        volumes = await bound_volumes(view.client, machine, recreated=not live)
        choice = choose(machine, cluster, only=only, source=source, claims=claims, volumes=volumes, more=more)
        if not choice.nodes:
            return choice.reason
        best = next(node for node in cluster.nodes if name_of(node) == choice.nodes[0])
        return choice.nodes[0], cores_for(machine, best, cluster)

    async def _start(
        self, migration: Obj, machine: Obj, live: bool, target: str, cores: list[int] | None
    ) -> None:
        view, source = self._view, node_of(machine)
        patch: Obj = {"metadata": {"labels": {NAMES.label_source_node: source}}}
        speeds = [
            spec_of(p)["bandwidthMbps"] for p in self._policies(machine) if spec_of(p).get("bandwidthMbps")
        ]
        if speeds and not spec_of(migration).get("bandwidthMbps"):
            patch["spec"] = {"bandwidthMbps": min(speeds)}
        if labels_of(migration).get(NAMES.label_source_node) != source or "spec" in patch:
            migration = await view.written_migrations.change(migration, patch)
        event = "live" if live else "cold"
        status = moved(migration, event, source=source, target=target)
        status |= {
            "machineUID": uid_of(machine),
            "sourceNode": source,
            "targetNode": target,
            "effectiveStrategy": event,
            "powerState": specified_power(machine),
            "vcpus": status_of(machine).get("appliedVCPUs", 0),
            "memoryMiB": status_of(machine).get("appliedMemoryMiB", 0),
            "attempt": int(status_of(migration).get("attempt") or 0) + 1,
        }
        if cores is not None:
            status["targetCpuSet"] = cores
        await view.written_migrations.change_status(migration, status)
        text = TEXTS["migration_starting" if live else "migration_stopping"]
        view.events.record(migration, text, source=source, target=target)


def _obstacle(migration: Obj, machine: Obj) -> str:
    """Returns why no node could take the machine while it runs, "" if one may."""
    if backend_of(machine) not in _MOVES_LIVE:
        return words("why_backend", backend=backend_of(machine))
    if is_sandbox(machine):
        return words("why_sandbox")
    if spec_of(machine).get("deviceClaims"):
        return words("why_devices")
    if spec_of(migration).get("mode") == "post-copy":
        return words("why_post_copy")
    if network := spec_of(migration).get("migrationNetwork"):
        return words("why_network", network=network)
    phase = str(status_of(machine).get("phase") or "Pending")
    return "" if phase in _SENDABLE else words("why_not_sendable", phase=phase)


def _devices(machine: Obj, node: Obj, source: Obj) -> Refusal | None:
    """A machine with devices goes where the node's owner says that there are the same."""
    if not spec_of(machine).get("deviceClaims"):
        return None
    here, there = (labels_of(n).get(NAMES.label_vfio_devices) for n in (node, source))
    return None if here and here == there else ("placement_devices", ())
