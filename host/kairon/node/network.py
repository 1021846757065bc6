"""Keeps the rules of this node's tap machines equal to their MachineNetworkPolicies."""

from collections.abc import Callable

from kairon.kinds.network import address_of, rules_for
from kairon.kinds.network_values import fingerprint
from kairon.kinds.tables import NETWORK_POLICY
from kairon.node.context import Context
from kairon.node.runtime import Record
from kube32.client.informer import Informer
from kube32.client.objects import Key, Obj, namespace_of, spec_of


async def watch_policies(context: Context, enqueue: Callable[[Key], None]) -> None:
    """Enqueues the machines that a changed policy may affect, until cancelled."""

    def changed(event: str, policy: Obj, old: Obj | None) -> None:
        if event != "MODIFIED" or spec_of(policy) != spec_of(old or {}):
            for key, machine in context.machines.items.items():
                if address_of(machine) and namespace_of(machine) == namespace_of(policy):
                    enqueue(key)

    policies = Informer(context.client, NETWORK_POLICY)
    policies.subscribe(changed)
    await policies.run()


async def current_rules(context: Context, machine: Obj) -> list[Obj]:
    """Reads from the API server: a stale watch would let a guest boot without a policy that precedes it."""
    return rules_for(machine, (await context.client.list(NETWORK_POLICY, namespace_of(machine))).items)


async def enforce(context: Context, machine: Obj, record: Record) -> Record:
    """Updates the rules of a VM that has a tap, and returns its record."""
    if (tap := _tap(record)) and (rules := await current_rules(context, machine)) != tap["policies"]:
        return Record.of(await context.runtime.post(record, "network/policy", {"policies": rules}))
    return record


def network_status(machine: Obj, record: Record) -> Obj | None:
    """Returns status.network. The address stays allocated while there is no VM."""
    if tap := _tap(record):
        dataplane = {"policyFingerprint": fingerprint(tap["policies"])}
        return {"guestIP": tap["address"], "tapName": record.tap_name, "dataplane": dataplane}
    return {"guestIP": address_of(machine)} if address_of(machine) else None


def _tap(record: Record) -> Obj:
    return (record.request.get("network") or {}).get("tap") or {}
