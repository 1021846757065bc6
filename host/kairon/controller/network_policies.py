"""Writes the status of MachineNetworkPolicies from what the nodes report on the selected Machines."""

from kairon.controller import cilium
from kairon.controller.view import View
from kairon.kinds.machine import is_sandbox, pending_edits
from kairon.kinds.network import address_of, rules_for, rules_of, selects
from kairon.kinds.network_values import fingerprint
from kairon.kinds.tables import NETWORK_POLICY, words
from kube32.client.informer import Informer
from kube32.client.objects import Key, Obj, metadata_of, name_of, spec_of, status_of
from kube32.client.status import Written

# CiliumNetworkPolicies are polled, because their CRD may be absent.
_RESYNC_S = 60.0
_NAMES_SHOWN = 5


class NetworkPolicies:
    """The caller runs `watch`."""

    def __init__(self, view: View) -> None:
        self._view = view
        self._written = Written(view.client, NETWORK_POLICY)
        self.watch = Informer(view.client, NETWORK_POLICY)

    async def reconcile(self, key: Key) -> None:
        """Reports whether a policy is enforced."""
        if (seen := self.watch.items.get(key)) is not None:
            policy = self._written.newest(seen)
            await self._written.change_status(policy, status_of(policy) | self._enforcement(policy))

    async def sync_cilium(self, key: Key) -> float | None:
        """Updates a policy's CiliumNetworkPolicy. Returns the seconds until the next sync."""
        if (seen := self.watch.items.get(key)) is None:
            return None
        policy = self._written.newest(seen)
        wanted = bool((spec_of(policy).get("cilium") or {}).get("sync"))
        name, message = status_of(policy).get("ciliumNetworkPolicyRef", ""), ""
        if self._view.settings.cilium_policy_sync:
            name, message = await cilium.sync(self._view.client, policy, wanted)
        elif wanted or name:
            message = words("cilium_disabled")
        report = {"ciliumNetworkPolicyRef": name, "ciliumSyncMessage": message}
        await self._written.change_status(policy, status_of(policy) | report)
        return _RESYNC_S if wanted or name else None

    def _enforcement(self, policy: Obj) -> Obj:
        machines = [
            machine
            for machine in self._view.machines()
            if selects(policy, machine)
            and status_of(machine).get("runtimeID")
            and status_of(machine).get("phase") != "Halted"
        ]
        waiting = [machine for machine in machines if not self._is_current(machine)]
        is_audit = (spec_of(policy).get("policy") or {}).get("auditMode")
        if is_audit and (untapped := [machine for machine in machines if not address_of(machine)]):
            phase, message = "Error", words("policy_cannot_audit", machines=_names(untapped))
        elif disconnected := [machine for machine in waiting if _network(machine).get("linkDown")]:
            phase, message = "Error", words("policy_needs_tap", machines=_names(disconnected))
        elif waiting:
            phase, message = "Pending", words("policy_pending", machines=_names(waiting))
        else:
            phase, message = "Applied", "" if machines else words("policy_unused")
        try:
            rules_of(policy)
        except ValueError as error:
            phase, message = "Error", words("policy_invalid", why=error)
        return {
            "phase": phase,
            "message": message,
            "observedGeneration": metadata_of(policy).get("generation"),
            "observedMachines": len(machines) - len(waiting),
            "effectiveSynced": phase == "Applied" and bool(machines),
        }

    def _is_current(self, machine: Obj) -> bool:
        if is_sandbox(machine) and "spec.sandbox" not in pending_edits(machine):
            return not spec_of(machine)["sandbox"].get("egress")
        dataplane = _network(machine).get("dataplane") or {}
        return dataplane.get("policyFingerprint") == fingerprint(
            rules_for(machine, self.watch.items.values())
        )


def _network(machine: Obj) -> Obj:
    return status_of(machine).get("network") or {}


def _names(machines: list[Obj]) -> str:
    names = sorted(map(name_of, machines))
    return ", ".join(names[:_NAMES_SHOWN] + ["..."] * (len(names) > _NAMES_SHOWN))
