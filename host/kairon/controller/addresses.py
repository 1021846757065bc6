"""Allocates tap addresses. They are recorded in the Machines' status, which users cannot write."""

from ipaddress import IPv4Address, IPv4Network

from kairon.controller.nodes import Refusal, fnv1a
from kairon.controller.view import View
from kairon.kinds.machine import Impossible, holder_of, node_of
from kairon.kinds.network import address_of, wants_tap
from kairon.kinds.network_values import guest_addresses
from kairon.kinds.tables import words
from kube32.client.objects import Obj, name_of, status_of, uid_of


def tap_refusal(view: View, machine: Obj, node: Obj) -> Refusal | None:
    """Rejects a node that has no tap network for the machine. An existing VM stays on its network."""
    subnet = view.offers(name_of(node)).get("tapNetwork")
    if holder_of(machine) and (address := address_of(machine)):
        fits = subnet and IPv4Address(address) in IPv4Network(subnet)
    else:
        fits = subnet or not wants_tap(machine)
    return None if fits else ("placement_tap", ())


def status_with_address(view: View, machine: Obj) -> Obj:
    """Returns the status with an address of the node's network, if the machine needs one. Raises Impossible."""
    status = dict(status_of(machine))
    if holder_of(machine):
        return status
    if not wants_tap(machine):
        status.pop("network", None)
    elif subnet := view.offers(node_of(machine)).get("tapNetwork"):
        status["network"] = {"guestIP": _allocate(view, machine, IPv4Network(subnet))}
    return status


def _allocate(view: View, machine: Obj, subnet: IPv4Network) -> str:
    pool, own = guest_addresses(subnet), address_of(machine)
    if own and int(IPv4Address(own)) in pool:
        return own
    taken = set(map(address_of, view.machines()))
    # Starting at a hash avoids reusing the address of a machine that was just deleted.
    start = fnv1a(uid_of(machine))
    for step in range(len(pool)):
        if (address := str(IPv4Address(pool[(start + step) % len(pool)]))) not in taken:
            return address
    raise Impossible(words("tap_exhausted", subnet=subnet))
