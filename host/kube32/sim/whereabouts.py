"""Addresses that change while the process runs: a laptop has slept and wakes in another network.

This computer's own address is looked up all the time, and its Nodes say it. The control plane's is harder, since
nobody can tell a worker that has lost it: a control plane whose address has changed therefore calls its workers, whose
addresses it knows, and a worker that has lost it tries the address that the call came from. Whoever answers there has
to prove itself as before.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from urllib.parse import urlsplit

from kube32.net.hosts import https_url, is_loopback
from kube32.sim.addresses import everywhere
from kube32.sim.node import SimNode
from kube32.sim.offer import Offer
from kube32.sim.options import SimOptions
from kube32.system.sockets import is_free

_LOOK_S = 2.0
_LOOKS_AT_EACH = 5
_KUBELET_PORT = 10250
"""Kubernetes' own: a firewall may know it. Further kubelets take the next free ones."""


class ControlPlaneAddress:
    """Where a worker finds the control plane."""

    def __init__(self, url: str) -> None:
        self.url = self._told = url
        self._other = ""

    def called_from(self, address: str) -> None:
        """The API server has called from this address, and has proved itself."""
        parts = urlsplit(self.url)
        if address != parts.hostname and not is_loopback(address):
            self._other = https_url(address, parts.port or 443)

    def look_elsewhere(self) -> None:
        """It does not answer at `url`: the other address that is known, if there is one, gets its turn."""
        if self._other:
            self.url, self._other = self._other, self.url

    def tell(self) -> None:
        """It answers at `url`. Says so if it had another one before."""
        if self.url != self._told:
            self._told = self.url
            print(f"kube32-sim: the control plane is now at {self.url}", flush=True)


def settle(options: SimOptions, offers: list[Offer], address: str, bind: str = "") -> list[Offer]:
    """Gives the nodes the address that was found for them, unless --node-ip has said one.

    Where others can reach them they listen on all of this computer's addresses (or on `bind`), since the one may
    change, and the kubelets have ports that a firewall can be told.
    """
    if not options.node_ip:
        options.node_ip, options.node_ip_found = address, True
        options.bind = bind or (address if is_loopback(address) else everywhere(address))
    elif not is_free(options.node_ip, 0):
        options.bind = everywhere(
            options.node_ip
        )  # that of a router in front, which passes on to this computer
    port = options.kubelet_port or _KUBELET_PORT
    settled = []
    for seat, offer in offers:
        offer.node_ip = options.node_ip
        if not options.kubelet_port and not is_loopback(options.bind):
            while not is_free(options.bind, port):
                port += 1
            seat = replace(seat, kubelet_port=port)
            port += 1
        settled.append((seat, offer))
    return settled


async def follow(
    options: SimOptions,
    nodes: Sequence[SimNode],
    find: Callable[[], Awaitable[str]],
    changed: Callable[[str], Awaitable[None]] | None = None,
    control_plane: ControlPlaneAddress | None = None,
) -> None:
    """Keeps the addresses up to date until cancelled. `find` returns this computer's, "" while it has no network."""
    if is_loopback(options.bind):
        return
    follows = options.node_ip_found
    lost = 0
    while True:
        await asyncio.sleep(_LOOK_S)
        if control_plane is not None:
            if nodes[0].is_connected:
                lost = 0
                control_plane.tell()
            else:
                if lost % _LOOKS_AT_EACH == 0:
                    control_plane.look_elsewhere()
                lost += 1
        found = await find() if follows else ""
        if found and found != options.node_ip:
            print(
                f"kube32-sim: this computer's address changed from {options.node_ip} to {found}", flush=True
            )
            options.node_ip = found
            for node in nodes:
                node.take_address(found)
            if changed is not None:
                await changed(found)
