"""Enforces MachineNetworkPolicies: a tap is filtered, and a machine in mode user loses its network link."""

from collections.abc import Callable

from kairon.kinds.machine import Impossible, is_sandbox
from kairon.kinds.network import address_of, rules_for, unenforceable, wants_tap
from kairon.kinds.network_values import fingerprint
from kairon.kinds.tables import NETWORK_POLICY, words
from kairon.node.context import Context
from kairon.node.runtime import Record
from kube32.client.informer import Informer
from kube32.client.objects import Key, Obj, namespace_of, spec_of


async def watch_policies(context: Context, enqueue: Callable[[Key], None]) -> None:
    """Enqueues the machines that a changed policy may affect, until cancelled."""

    def changed(event: str, policy: Obj, old: Obj | None) -> None:
        if event != "MODIFIED" or spec_of(policy) != spec_of(old or {}):
            for key, machine in context.machines.items.items():
                if namespace_of(machine) == namespace_of(policy):
                    enqueue(key)

    policies = Informer(context.client, NETWORK_POLICY)
    policies.subscribe(changed)
    await policies.run()


async def current_rules(context: Context, machine: Obj) -> list[Obj]:
    """Reads from the API server: a stale watch would let a guest boot without a policy that precedes it."""
    return rules_for(machine, (await context.client.list(NETWORK_POLICY, namespace_of(machine))).items)


async def rules_at_creation(context: Context, machine: Obj) -> list[Obj]:
    """Returns the rules for a new VM's tap. Raises Impossible if it would open connections without a filter."""
    rules = await current_rules(context, machine)
    if wants_tap(machine):
        return rules
    has_egress = not is_sandbox(machine) or spec_of(machine)["sandbox"].get("egress")
    if has_egress and (names := unenforceable(rules)):
        raise Impossible(words("policy_refuses_start", policies=", ".join(names)))
    return []


async def enforce(context: Context, machine: Obj, record: Record) -> Record:
    """Updates the rules or the link of an existing VM, and returns its record."""
    if not record.id:
        return record
    rules = await current_rules(context, machine)
    if tap := _tap(record):
        if rules == tap["policies"]:
            return record
        return Record.of(await context.runtime.post(record, "network/policy", {"policies": rules}))
    sandbox = record.request.get("sandbox")
    has_egress = sandbox is None or sandbox["egress"]
    is_down = bool(has_egress and unenforceable(rules))
    if is_down == record.link_down:
        return record
    return Record.of(await context.runtime.post(record, "network/link", {"down": is_down}))


def network_status(machine: Obj, record: Record) -> Obj | None:
    """Returns status.network. The address stays allocated while there is no VM."""
    if tap := _tap(record):
        dataplane = {"policyFingerprint": fingerprint(tap["policies"])}
        return {"guestIP": tap["address"], "tapName": record.tap_name, "dataplane": dataplane}
    status = {"guestIP": address_of(machine), "linkDown": record.link_down}
    return {field: value for field, value in status.items() if value} or None


def _tap(record: Record) -> Obj:
    return (record.request.get("network") or {}).get("tap") or {}
