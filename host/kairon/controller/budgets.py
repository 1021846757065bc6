"""Disruption budgets, and the emptying of cordoned nodes: one machine after the other, as the budgets allow."""

import math
from collections.abc import Iterable

from kairon.controller.view import View
from kairon.kinds.machine import holder_of, machine_of, node_of, wanted, wants_power
from kairon.kinds.tables import NAMES, TEXTS, phase_of
from kube32.client.objects import (
    Key,
    Obj,
    annotation,
    is_deleting,
    key_of,
    labels_of,
    metadata_of,
    name_of,
    namespace_of,
    seconds_since,
    spec_of,
    status_of,
    uid_of,
)


def counts(budget: Obj, machines: Iterable[Obj], moving: set[Key]) -> Obj:
    """Returns the status of a budget. Machines on their way count as away."""
    own = [machine for machine in machines if _covers(budget, machine) and _is_expected(machine, moving)]
    healthy = sum(status_of(m).get("phase") == "Running" and key_of(m) not in moving for m in own)
    least = _share(spec_of(budget).get("minAvailable"), len(own))
    if least is None:
        away = _share(spec_of(budget).get("maxUnavailable"), len(own))
        least = len(own) - (away or 0)
    return {
        "expectedMachines": len(own),
        "currentHealthy": healthy,
        "desiredHealthy": max(0, least),
        "disruptionsAllowed": max(0, healthy - max(0, least)),
    }


def _is_expected(machine: Obj, moving: set[Key]) -> bool:
    """A cold migration stops its machine, which still counts as disrupted."""
    return wants_power(machine) or (wanted(machine) == "Stopped" and key_of(machine) in moving)


def _covers(budget: Obj, machine: Obj) -> bool:
    labels = labels_of(machine)
    same = namespace_of(machine) == namespace_of(budget)
    return same and all(labels.get(key) == value for key, value in spec_of(budget)["selector"].items())


def _share(value: object, total: int) -> int | None:
    """Reads a number or a percentage, rounded up as Kubernetes does."""
    text = "" if value is None else str(value)
    if not text:
        return None
    return math.ceil(int(text[:-1]) * total / 100) if text.endswith("%") else int(text)


def report_blocked_evacuation(view: View, migration: Obj, old: Obj | None) -> None:
    """Names a machine that keeps a drain waiting, in an Event of its Node."""
    node = view.nodes.get("", annotation(migration, NAMES.ann_evacuate) or "")
    why = status_of(migration).get("message")
    is_new = old is not None and why != status_of(old).get("message")
    if node is not None and is_new and phase_of(migration).name in ("Blocked", "Failed"):
        about = {"machine": "/".join(machine_of(migration)), "node": name_of(node), "why": why}
        view.events.record(node, TEXTS["evacuation_blocked"], **about)


class Evacuation:
    """Live-migrates the VMs of cordoned nodes. A stopped machine has none, and is placed again when it starts."""

    def __init__(self, view: View) -> None:
        self._view = view
        self._told: set[tuple[str, str]] = set()

    async def reconcile(self, key: Key) -> None:
        """Starts the next migrations from a node, if it is cordoned."""
        view, node = self._view, self._view.nodes.items.get(key)
        if node is None:
            return
        if not spec_of(node).get("unschedulable"):
            return
        moving = {machine_of(m) for m in view.migrations() if not phase_of(m).terminal}
        for machine in list(view.machines()):
            here = node_of(machine) == holder_of(machine) == name_of(node) and not is_deleting(machine)
            if here and key_of(machine) not in moving and not self._was_tried(machine):
                if wants_power(machine) and (budget := self._hinders(machine, moving)):
                    self._say_held(machine, node, budget)
                    continue
                await view.evacuate(machine)
                view.events.record(machine, TEXTS["evacuation"], node=name_of(node))
                moving.add(key_of(machine))

    def _say_held(self, machine: Obj, node: Obj, budget: Obj) -> None:
        if (found := (uid_of(machine), uid_of(budget))) not in self._told:
            self._told.add(found)
            text = TEXTS["evacuation_held"]
            self._view.events.record(machine, text, node=name_of(node), budget=name_of(budget))

    def _was_tried(self, machine: Obj) -> bool:
        """Whether a migration of the machine has begun lately, and ended without moving it."""
        for migration in self._view.migrations():
            if machine_of(migration) == key_of(machine) and phase_of(migration).terminal:
                age = seconds_since(metadata_of(migration).get("creationTimestamp"))
                if (
                    age is not None
                    and age < NAMES.evacuation_retry_s
                    and phase_of(migration).name != "Succeeded"
                ):
                    return True
        return False

    def _hinders(self, machine: Obj, moving: set[Key]) -> Obj | None:
        """Returns a budget that does not let the machine go now."""
        for budget in self._view.watches["MachineDisruptionBudget"].items.values():
            if not _covers(budget, machine):
                continue
            if counts(budget, self._view.machines(), moving)["disruptionsAllowed"] < 1:
                return budget
        return None
