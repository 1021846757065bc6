"""A Machine's tap network, and the rules of the MachineNetworkPolicies that select it."""

from collections.abc import Iterable

from kairon.kinds.network_values import canonical_cidr, canonical_ports
from kube32.client.objects import Obj, labels_of, name_of, namespace_of, spec_of, status_of

_UNSUPPORTED = ("allowFqdns", "groups", "labels", "entities", "sampleRate")


def wants_tap(machine: Obj) -> bool:
    """Whether the spec asks for a tap network."""
    return (spec_of(machine).get("network") or {}).get("mode") == "tap"


def address_of(machine: Obj) -> str:
    """The machine's allocated tap address, "" for none."""
    return str((status_of(machine).get("network") or {}).get("guestIP") or "")


def selects(policy: Obj, machine: Obj) -> bool:
    """Whether the policy applies to the machine."""
    spec = spec_of(policy)
    if namespace_of(policy) != namespace_of(machine):
        return False
    if spec.get("machineName"):
        return bool(spec["machineName"] == name_of(machine))
    return "selector" in spec and spec["selector"].items() <= labels_of(machine).items()


def rules_of(policy: Obj) -> Obj:
    """Returns a policy in the runtime's format. Raises ValueError if it is invalid."""
    spec = spec_of(policy)
    given = spec["policy"]
    if not spec.get("machineName") and "selector" not in spec:
        raise ValueError("spec.machineName or spec.selector is required to select machines")
    if spec.get("cnp"):
        raise ValueError("spec.cnp is not supported: put the rules in spec.policy")
    for field in _UNSUPPORTED:
        if given.get(field):
            raise ValueError(f"spec.policy.{field} is not supported: remove it")
    return {
        "name": name_of(policy),
        "audit": bool(given.get("auditMode")),
        "default_allow": bool(given.get("defaultAllow"))
        and not (given.get("allowCidrs") or given.get("allowPorts")),
        "allow_cidrs": [canonical_cidr(text) for text in given.get("allowCidrs") or []],
        "deny_cidrs": [canonical_cidr(text) for text in given.get("denyCidrs") or []],
        "allow_ports": [canonical_ports(text) for text in given.get("allowPorts") or []],
        "allow_icmp": bool(given.get("allowIcmp")),
        "max_egress_mbps": given.get("maxEgressMbps") or 0,
        "max_egress_pps": given.get("maxEgressPps") or 0,
    }


def unenforceable(rules: Iterable[Obj]) -> list[str]:
    """The names of the policies that a machine in mode user cannot obey, because only a tap can be filtered."""
    return [rule["name"] for rule in rules if not rule["audit"]]


def rules_for(machine: Obj, policies: Iterable[Obj]) -> list[Obj]:
    """Returns the rules of the policies that select a machine. An invalid policy denies every destination."""
    found = []
    for policy in sorted((one for one in policies if selects(one, machine)), key=name_of):
        try:
            found.append(rules_of(policy))
        except ValueError:
            closed = {"denyCidrs": ["0.0.0.0/0"], "auditMode": spec_of(policy)["policy"].get("auditMode")}
            found.append(rules_of({**policy, "spec": {"selector": {}, "policy": closed}}))
    return found
