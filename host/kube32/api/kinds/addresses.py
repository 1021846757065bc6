"""Allocates cluster IPs and node ports of Services, and keeps them when a Service is updated.

There is no separate record of allocations: an address is taken if a Service in the store has it.
"""

import ipaddress
import secrets
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import TypeVar

from kube32.api.status import Cause, internal, invalid
from kube32.contract import NAMES, Limits, resource_of, text
from kube32.model.objects import Obj
from kube32.store import Store

T = TypeVar("T")
_KIND = "Service"
_HEADLESS = "None"
_WITH_PORTS = ("NodePort", "LoadBalancer")
_RANGE = ipaddress.IPv4Network(NAMES.service_cidr)
_FAMILY_FIELDS = ("ipFamilies", "ipFamilyPolicy", "internalTrafficPolicy")
_BALANCER_FIELDS = ("allocateLoadBalancerNodePorts", "loadBalancerClass")
# The cluster IP of the API server's own Service.
FIRST = str(_RANGE[1])


def _spec(service: Obj) -> Obj:
    return service.get("spec") or {}


def _has_address(spec: Obj) -> bool:
    return spec.get("type") != "ExternalName"


def _has_node_ports(spec: Obj) -> bool:
    if spec.get("type") == "LoadBalancer":
        return spec.get("allocateLoadBalancerNodePorts") is not False
    return spec.get("type") == "NodePort"


# --- before validation ---


def complete(service: Obj) -> None:
    """Copies the older field clusterIP to the newer clusterIPs."""
    spec = _spec(service)
    if spec.get("clusterIP") and not spec.get("clusterIPs"):
        spec["clusterIPs"] = [spec["clusterIP"]]


def keep(old: Obj, new: Obj) -> None:
    """Keeps values that the client left out, and drops unchanged values that the new Service type does not support."""
    before, after = _spec(old), _spec(new)
    _keep_address(before, after)
    if _has_node_ports(before) and _has_node_ports(after):
        _keep_node_ports(before, after)
    _drop(before, after)


def _keep_address(before: Obj, after: Obj) -> None:
    was = before.get("clusterIP") or ""
    if _has_address(before) and _has_address(after) and not after.get("clusterIP"):
        after["clusterIP"] = was
    now = after.get("clusterIP") or ""
    if not after.get("clusterIPs") or (now != was and after["clusterIPs"] == before.get("clusterIPs")):
        after["clusterIPs"] = before.get("clusterIPs") if now == was else [now] if now else []
    for field in ("clusterIP", "clusterIPs"):
        if not after.get(field):
            after.pop(field, None)
    if _has_address(before) and _has_address(after):
        for field in ("ipFamilies", "ipFamilyPolicy"):
            if not after.get(field) and before.get(field):
                after[field] = before[field]


def _keep_node_ports(before: Obj, after: Obj) -> None:
    """Keeps node ports by the name of the port, as kube-apiserver does."""
    known = {p.get("name", ""): p.get("nodePort", 0) for p in before.get("ports") or ()}
    used = set(known.values()) & {p.get("nodePort", 0) for p in after.get("ports") or ()}
    for port in after.get("ports") or ():
        held = known.get(port.get("name", ""), 0)
        if not port.get("nodePort") and held and held not in used:
            port["nodePort"] = held
            used.add(held)


def _drop(before: Obj, after: Obj) -> None:
    def drop(fields: tuple[str, ...]) -> None:
        for field in fields:
            if after.get(field) == before.get(field):
                after.pop(field, None)

    if _has_address(before) and not _has_address(after):
        drop(("clusterIP", "clusterIPs", *_FAMILY_FIELDS))
    if _has_node_ports(before) and after.get("type") not in _WITH_PORTS:
        held = [[p.get("nodePort", 0) for p in spec.get("ports") or ()] for spec in (before, after)]
        if sorted(held[0]) == sorted(held[1]):
            for port in after.get("ports") or ():
                port.pop("nodePort", None)
    if before.get("type") in _WITH_PORTS and after.get("type") not in _WITH_PORTS:
        drop(("externalTrafficPolicy",))
    if before.get("type") == "LoadBalancer" and after.get("type") != "LoadBalancer":
        drop(_BALANCER_FIELDS)


# --- after validation ---


@dataclass(slots=True)
class _Taken:
    """What other Services use."""

    addresses: set[str]
    ports: set[int]


def allocate(store: Store, limits: Limits, service: Obj, old: Obj | None = None) -> None:
    """Gives a valid Service the cluster IP and node ports that it lacks.

    Raises ApiFailure 422 if a requested value is not available, 500 if none are left.
    """
    spec, before = _spec(service), _spec(old or {})
    if not _needs(spec, before):
        return
    taken = _taken(store, service)
    faults: list[Cause] = []
    if _has_address(spec):
        _allocate_address(spec, before, taken, faults)
    if _has_node_ports(spec):
        _allocate_ports(spec, before, taken, faults, limits)
    if faults:
        raise invalid(resource_of(_KIND), service["metadata"].get("name", ""), faults)


def _needs(spec: Obj, before: Obj) -> bool:
    """Whether anything must be allocated. Most updates change other things."""
    if not _has_address(spec):
        return False
    if (
        spec.get("clusterIP") != before.get("clusterIP")
        or not spec.get("clusterIP")
        or not spec.get("ipFamilies")
    ):
        return True
    return _has_node_ports(spec) and (0 in _ports(spec) or bool(_ports(spec) - _ports(before)))


def _ports(spec: Obj) -> set[int]:
    return {p.get("nodePort", 0) for p in spec.get("ports") or ()}


def _taken(store: Store, service: Obj) -> _Taken:
    resource, meta = resource_of(_KIND), service["metadata"]
    own = resource.object_key(meta.get("namespace", ""), meta.get("name", ""))
    found = _Taken(set(), set())
    for entry in store.scan(resource.prefix)[0]:
        if entry.key != own:
            spec = _spec(entry.obj)
            found.addresses.update(spec.get("clusterIPs") or [spec.get("clusterIP", "")])
            found.ports |= _ports(spec)
    return found


def _allocate_address(spec: Obj, before: Obj, taken: _Taken, faults: list[Cause]) -> None:
    spec.setdefault("ipFamilyPolicy", "SingleStack")
    if not spec.get("ipFamilies"):
        spec["ipFamilies"] = ["IPv4"]
    asked = spec.get("clusterIP") or ""
    if asked in (_HEADLESS, before.get("clusterIP") or _HEADLESS):
        spec["clusterIPs"] = spec.get("clusterIPs") or [asked]
        return
    if asked:
        refusal = _refusal(asked, taken)
        if refusal:
            said = f'Invalid value: ["{asked}"]: {refusal}'
            faults.append(Cause("spec.clusterIPs", "FieldValueInvalid", said))
    else:
        size = _RANGE.num_addresses - 2
        asked = _free(size, lambda i: str(_RANGE[i + 1]), taken.addresses, text.validation.ip_full())
    spec["clusterIP"], spec["clusterIPs"] = asked, [asked]


def _refusal(asked: str, taken: _Taken) -> str:
    address = ipaddress.ip_address(asked)
    if address not in _RANGE or address in (_RANGE.network_address, _RANGE.broadcast_address):
        return text.validation.ip_outside(ip=asked, cidr=_RANGE)
    return text.validation.ip_taken(ip=asked) if asked in taken.addresses else ""


def _free(size: int, at: Callable[[int], T], taken: set[T], full: str) -> T:
    """Returns a free item out of `size`.

    The search starts at random, so that released items are not reused at once.
    """
    start = secrets.randbelow(size)
    for step in range(size):
        found = at((start + step) % size)
        if found not in taken:
            return found
    raise internal(full)


def _allocate_ports(spec: Obj, before: Obj, taken: _Taken, faults: list[Cause], limits: Limits) -> None:
    low, high = limits.node_port_min, limits.node_port_max
    given: dict[int, int] = {}
    own = _ports(before)
    for index, port in enumerate(spec.get("ports") or ()):
        asked = port.get("nodePort", 0)
        if asked in own and asked:
            continue
        said = ""
        if asked and not low <= asked <= high:
            said = text.validation.node_port_outside(low=low, high=high)
        elif asked and asked in taken.ports:
            said = text.validation.node_port_taken()
        if said:
            path = f"spec.ports[{index}].nodePort"
            faults.append(Cause(path, "FieldValueInvalid", f"Invalid value: {asked}: {said}"))
    used = taken.ports | _ports(spec)
    for port in _unset(spec):
        # The same port number with another protocol gets the same node port.
        number = given.get(port.get("port", 0))
        if number is None:
            number = _free(high - low + 1, lambda i: low + i, used, text.validation.node_port_full())
            given[port.get("port", 0)] = number
            used.add(number)
        port["nodePort"] = number


def _unset(spec: Obj) -> Iterator[Obj]:
    return (p for p in spec.get("ports") or () if not p.get("nodePort"))
