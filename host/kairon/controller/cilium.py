"""Mirrors a MachineNetworkPolicy into a CiliumNetworkPolicy, which is garbage-collected with it."""

from kairon.kinds.network import rules_of
from kairon.kinds.network_values import port_range
from kairon.kinds.tables import NAMES, NETWORK_POLICY, words
from kube32.client.api import ApiClient, ApiError
from kube32.client.kinds import custom
from kube32.client.objects import Obj, key_of, metadata_of, spec_of, status_of, uid_of

CILIUM_POLICY = custom("cilium.io", "v2", "CiliumNetworkPolicy", "ciliumnetworkpolicies")
# The limit of Cilium's schema.
_PORTS_PER_RULE = 40
_ECHO_REQUEST = 8


def translate(policy: Obj) -> Obj:
    """Returns the spec of the CiliumNetworkPolicy, {} if there is nothing to enforce. Raises ValueError."""
    rules, spec = rules_of(policy), spec_of(policy)
    if rules["audit"] or (rules["default_allow"] and not rules["deny_cidrs"]):
        return {}
    labels = {NAMES.label_machine: spec["machineName"]} if spec.get("machineName") else spec["selector"]
    found: Obj = {"endpointSelector": {"matchLabels": labels}}
    if rules["default_allow"]:
        found["enableDefaultDeny"] = {"egress": False}
    else:
        found["egress"] = _allowed(rules) or [{}]  # an empty rule turns on default deny
    if rules["deny_cidrs"]:
        found["egressDeny"] = [{"toCIDR": rules["deny_cidrs"]}]
    return found


def _allowed(rules: Obj) -> list[Obj]:
    peers = {"toCIDR": rules["allow_cidrs"]} if rules["allow_cidrs"] else {"toEntities": ["all"]}
    if rules["allow_cidrs"] and not rules["allow_ports"]:
        return [peers]
    ports = [
        {"protocol": protocol.upper(), "port": str(first), **({"endPort": last} if last > first else {})}
        for protocol, first, last in map(port_range, rules["allow_ports"])
    ]
    found: list[Obj] = [
        {**peers, "toPorts": [{"ports": ports[at : at + _PORTS_PER_RULE]}]}
        for at in range(0, len(ports), _PORTS_PER_RULE)
    ]
    if rules["allow_icmp"]:
        found.append({**peers, "icmps": [{"fields": [{"family": "IPv4", "type": _ECHO_REQUEST}]}]})
    return found


async def sync(client: ApiClient, policy: Obj, wanted: bool) -> tuple[str, str]:
    """Creates, updates or deletes the mirror. Returns its name, "" for none, and a message for the status."""
    before = status_of(policy).get("ciliumNetworkPolicyRef", "")
    try:
        spec = translate(policy) if wanted else {}
        await _write(client, policy, spec)
    except ValueError as error:
        return before, str(error)
    except ApiError as error:
        if error.is_conflict or error.is_temporary:
            raise
        if error.is_not_found:
            return "", words("cilium_missing") if wanted else ""
        return before, error.message
    given = spec_of(policy)["policy"]
    omitted = [
        field for field in ("auditMode", "maxEgressMbps", "maxEgressPps") if wanted and given.get(field)
    ]
    return key_of(policy)[1] if spec else "", words(
        "cilium_partial", fields=", ".join(omitted)
    ) if omitted else ""


async def _write(client: ApiClient, policy: Obj, spec: Obj) -> None:
    namespace, name = key_of(policy)
    owner = {
        "apiVersion": NETWORK_POLICY.api_version,
        "kind": NETWORK_POLICY.kind,
        "name": name,
        "uid": uid_of(policy),
    }
    found = await client.find(CILIUM_POLICY, name, namespace)
    if found is None:
        if spec:
            kind = {"apiVersion": CILIUM_POLICY.api_version, "kind": CILIUM_POLICY.kind}
            metadata = {"name": name, "ownerReferences": [owner]}
            await client.create(CILIUM_POLICY, {**kind, "metadata": metadata, "spec": spec}, namespace)
    elif owner not in (metadata_of(found).get("ownerReferences") or []):
        if spec:
            raise ValueError(words("cilium_foreign", name=name))
    elif not spec:
        await client.delete(CILIUM_POLICY, name, namespace, uid=uid_of(found))
    elif spec_of(found) != spec:
        await client.update(CILIUM_POLICY, {**found, "spec": spec})
