"""Machines without a node get one, and each change of a machine is passed: only then its node carries it out."""

from contextlib import suppress

from kairon.controller import sandboxes
from kairon.controller.addresses import status_with_address, tap_refusal
from kairon.controller.decisions import cluster_without
from kairon.controller.nodes import choose, cores_for, growth_refusal
from kairon.controller.offers import cpu_refusal, version_refusal
from kairon.controller.quotas import refusals
from kairon.controller.view import View
from kairon.controller.volume_grants import update_grants
from kairon.kinds.device_claims import allocated_claims
from kairon.kinds.machine import (
    Impossible,
    claims_of,
    cores,
    holder_of,
    node_of,
    requested_size,
    template_of,
    wanted,
    wants_power,
)
from kairon.kinds.tables import MACHINE, NAMES, TEXTS, action, phase_of, ready_text, words
from kairon.kinds.volumes import bound_volumes
from kube32.client.conditions import with_condition
from kube32.client.finalizers import has_finalizer, remove_finalizer
from kube32.client.objects import (
    Key,
    Obj,
    condition,
    is_deleting,
    labels_of,
    metadata_of,
    name_of,
    namespace_of,
    seconds_since,
    spec_of,
    status_of,
    uid_of,
)

_ARRIVING = ("Restarting", "Adopting")
_RUNS = ("Running", "Starting", "Paused")


def _left_s(machine: Obj) -> float | None:
    ttl_s = spec_of(machine).get("ttlSeconds")
    age_s = seconds_since(metadata_of(machine).get("creationTimestamp"))
    return None if not ttl_s or age_s is None or is_deleting(machine) else float(ttl_s) - age_s


class Placement:
    """Looks at one machine at a time."""

    def __init__(self, view: View) -> None:
        self._view = view

    async def reconcile(self, key: Key) -> float | None:
        """Looks at a machine. Returns in how many seconds its life ends, None if spec.ttlSeconds does not say so."""
        machine = self._view.machine(key)
        if machine is None:
            return None
        left_s = _left_s(machine)
        if left_s is not None and left_s <= 0:
            self._view.events.record(machine, TEXTS["expired"])
            where = name_of(machine), namespace_of(machine)
            await self._view.client.delete(MACHINE, *where, uid=uid_of(machine))
            return None
        await self._decide(machine)
        return left_s

    async def _decide(self, machine: Obj) -> None:
        """Assigns the machine to a node, if it needs one, and passes it as it is now."""
        if is_deleting(machine):
            if not node_of(machine):
                # It has no node that could clean up, or a person has said that its node is off.
                await remove_finalizer(self._view.written_machines, machine, NAMES.finalizer_runtime)
            return
        if (migration := self._view.migration_of(machine)) is not None:
            # The migration has chosen the node. Quotas count the machine already, unless it has grown.
            if phase_of(migration).name in _ARRIVING and not self._is_passed(machine):
                await self._admit_arrival(machine, migration)
            return
        try:
            machine = await self._with_resources(machine)
            if not wants_power(machine) or (wanted(machine) != "Running" and not node_of(machine)):
                await self._leave_off(machine)
            elif self._is_passed(machine):
                return
            elif reason := next(refusals(machine, self._view.machines(), self._quotas()), ""):
                await self._refuse(machine, "over_quota", reason)
            else:
                await self._place(machine)
        except Impossible as error:
            await self._refuse(machine, "unscheduled", str(error))

    async def _admit_arrival(self, machine: Obj, migration: Obj) -> None:
        vcpus, mib = (status_of(migration).get(field, 0) for field in ("vcpus", "memoryMiB"))
        reason = ""
        with suppress(Impossible):  # the target node reports it
            new_vcpus, new_mib = requested_size(machine)
            if wants_power(machine) and (new_vcpus > vcpus or new_mib > mib):
                reason = next(refusals(machine, self._view.machines(), self._quotas()), "")
        if reason:
            await self._refuse(machine, "over_quota", reason)
        else:
            await self._pass_if_it_fits(machine, (vcpus, mib))

    async def _pass_if_it_fits(self, machine: Obj, current: tuple[int, int]) -> None:
        """Admits a machine that already has `current` vCPUs and MiB on its node, unless it outgrows that node."""
        reason = ""
        with suppress(Impossible):  # the node reports an unreadable size
            if wants_power(machine):
                reason = growth_refusal(machine, current, cluster_without(self._view, machine))
        await (self._refuse(machine, "over_capacity", reason) if reason else self._pass(machine))

    def _quotas(self) -> list[Obj]:
        return list(self._view.watches["MachineQuota"].items.values())

    @staticmethod
    def _is_passed(machine: Obj) -> bool:
        passed = condition(machine, "Scheduled") or {}
        now = metadata_of(machine).get("generation")
        assigned = labels_of(machine).get(NAMES.label_assigned_node) == node_of(machine) != ""
        return assigned and passed.get("status") == "True" and passed.get("observedGeneration") == now

    async def _with_resources(self, machine: Obj) -> Obj:
        """Fills in the resources of the machine's instance type or template, once."""
        spec = spec_of(machine)
        name, own = spec.get("instanceTypeName"), spec.get("resources") or {}
        if not (name or template_of(machine)) or (own.get("cpu") and own.get("memory")):
            return machine
        if not name:
            resources = sandboxes.template_resources(self._view, machine) | own
            return await self._view.written_machines.change(machine, {"spec": {"resources": resources}})
        found = self._view.watches["MachineInstanceType"].get(namespace_of(machine), str(name))
        if found is None:
            raise Impossible(words("no_instance_type", name=name))
        patch = {"spec": {"resources": {**spec_of(found), **own}}}
        return await self._view.written_machines.change(machine, patch)

    async def _leave_off(self, machine: Obj) -> None:
        """A machine that has no node and needs none. Others are told of by their nodes."""
        node = node_of(machine)
        if node:
            if labels_of(machine).get(NAMES.label_assigned_node) != node:
                await self._assign(machine, node, cores(machine) or None)
            return
        now = action(wanted(machine), "none")
        text = words(ready_text(now.reason))
        conditions = with_condition(
            status_of(machine).get("conditions") or [], "Ready", "False", now.reason, text
        )
        status = {**status_of(machine), "phase": now.phase, "message": text, "conditions": conditions}
        await self._view.written_machines.change_status(machine, status)

    async def _place(self, machine: Obj) -> None:
        view, node, status = self._view, node_of(machine), status_of(machine)
        if node and status.get("phase") in _RUNS and status.get("nodeName") == node:
            # The machine already runs there, so its node judges every change but growth.
            current = status.get("appliedVCPUs", 0), status.get("appliedMemoryMiB", 0)
            await self._pass_if_it_fits(machine, current)
            return
        cluster = cluster_without(view, machine)
        # Whoever takes its node out of the spec by hand does not take the machine from there.
        node = node or holder_of(machine)
        # A halted machine has its disk there. Any other may go elsewhere, unless a person has chosen the node.
        bound = bool(node) and (
            bool(status_of(machine).get("runtimeID")) or "nodeName" not in status_of(machine)
        )
        claims = await allocated_claims(view.client, machine)
        volumes = await bound_volumes(view.client, machine)
        choice = choose(
            machine,
            cluster,
            only=node if bound else "",
            claims=claims,
            volumes=volumes,
            # An existing VM depends neither on its template nor on its node's version.
            more=lambda one: (
                (None if holder_of(machine) else sandboxes.refusal(view, machine, one))
                or (None if holder_of(machine) else version_refusal(name_of(one), view.offers(name_of(one))))
                or tap_refusal(view, machine, one)
                or cpu_refusal(view.offers(name_of(one)), machine)
            ),
        )
        if not choice.nodes:
            await self._refuse(machine, "unscheduled", choice.reason)
            return
        best = node if node in choice.nodes else sandboxes.warm_first(view, machine, choice.nodes)[0]
        target = next(found for found in cluster.nodes if name_of(found) == best)
        # A halted VM restarts on the cores in its runtime's record.
        kept = cores(machine) if holder_of(machine) == best else []
        machine = await self._assign(machine, best, kept or cores_for(machine, target, cluster))
        await self._pass(machine)

    async def _assign(self, machine: Obj, node: str, pinned: list[int] | None) -> Obj:
        """Writes node and cores at once."""
        own = (spec_of(machine).get("resources") or {}).get("allocatedCpuSet")
        if own == pinned and node_of(machine) == node == labels_of(machine).get(NAMES.label_assigned_node):
            return machine
        spec: Obj = {"nodeName": node}
        if own != pinned:
            spec["resources"] = {"allocatedCpuSet": pinned}
        meta: Obj = {"labels": {NAMES.label_assigned_node: node}}
        if not has_finalizer(machine, NAMES.finalizer_runtime):
            # The node would write it first of all.
            meta["finalizers"] = [*(metadata_of(machine).get("finalizers") or []), NAMES.finalizer_runtime]
        patch = {"metadata": meta, "spec": spec}
        return await self._view.written_machines.change(machine, patch)

    async def _pass(self, machine: Obj) -> None:
        try:
            before = status_with_address(self._view, machine)
        except Impossible as error:
            await self._refuse(machine, "unscheduled", str(error))
            return
        if claims_of(machine):
            await update_grants(self._view)  # the node acts as soon as the machine is admitted
        generation = metadata_of(machine).get("generation")
        text = words("scheduled", node=node_of(machine))
        conditions = with_condition(
            before.get("conditions") or [], "Scheduled", "True", "Scheduled", text, generation
        )
        status = {**before, "conditions": conditions}
        if before.get("phase") in (None, "", "Pending"):
            status |= {"phase": "Pending", "message": ""}
        new = (condition(machine, "Scheduled") or {}).get("message") != text
        await self._view.written_machines.change_status(machine, status)
        if new:
            self._view.events.record(machine, TEXTS["scheduled"], node=node_of(machine))

    async def _refuse(self, machine: Obj, name: str, reason: str) -> None:
        """Says why the machine does not run. One that runs already goes on as it was."""
        before, why = status_of(machine), TEXTS[name].reason
        conditions = with_condition(before.get("conditions") or [], "Scheduled", "False", why, reason)
        phase = before.get("phase") if before.get("phase") in (*_RUNS, "Halted") else "Pending"
        old = condition(machine, "Scheduled") or {}
        status = {**before, "phase": phase, "message": reason, "conditions": conditions}
        await self._view.written_machines.change_status(machine, status)
        if (old.get("reason"), old.get("message")) != (why, reason):
            self._view.events.record(machine, TEXTS["unscheduled"], why=reason)
