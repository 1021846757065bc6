"""A simulated node, of which a control plane and a worker may each have several."""

import asyncio
import errno
from collections.abc import Iterable, Sequence
from typing import Any, Protocol

from kube32.client.api import ApiClient
from kube32.client.transport import Transport
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.kubelet.endpoints.server import Credentials
from kube32.kubelet.kubelet import Kubelet
from kube32.kubelet.node.departure import Departure
from kube32.kubelet.node.keeper import Keeper
from kube32.kubelet.node.status import NodeOptions
from kube32.sim.listeners import make_listeners, start_listeners, tell_ingress
from kube32.sim.offer import real_board
from kube32.sim.options import Seat, SimOptions
from kube32.wasm import Engine


class Connect(Protocol):
    """Makes a connection to the API server, with the node's own credentials or with none."""

    def __call__(self, *, as_node: bool = True) -> Transport: ...


class SimNode:
    """A kubelet and the ways to Services, for clients and for its pods.

    All nodes of a process have the same address, so one of them listens for NodePorts and the Ingress. Call `start`
    once, and `stop` in any case.
    """

    def __init__(
        self,
        seat: Seat,
        options: SimOptions,
        *,
        engine: Engine,
        offer: NodeOptions,
        credentials: Credentials,
        connect: Connect,
    ) -> None:
        limits = engine.limits
        if board := real_board(offer):
            limits = limits.simulating(board.limits)
        self.name = seat.name
        self._seat = seat
        self._options = options
        self._offer = offer
        self._is_open = False
        self._transport = connect()
        self._for_pods = connect(as_node=False)
        self._kubelet = Kubelet(
            name=seat.name,
            client=ApiClient(self._transport),
            lease_transport=connect,
            engine=engine,
            limits=limits,
            data_dir=seat.directory,
            credentials=credentials,
            host=options.bind,
            port=seat.kubelet_port,
            options=offer,
        )
        self._listeners = make_listeners(
            seat, options, self._kubelet, self._transport, self._for_pods, limits
        )

    @property
    def kubelet_port(self) -> int:
        """The port of the kubelet's endpoints, after `start`."""
        return self._kubelet.port

    @property
    def ingress(self) -> str:
        """HOST:PORT where it listens for Ingresses, "" if it does not."""
        return self._offer.annotations.get(NAMES.ann_ingress, "")

    @property
    def way(self) -> tuple[Kubelet, Transport]:
        """The kubelet, and the connection to the API server with the node's credentials."""
        return self._kubelet, self._transport

    async def resume(self) -> None:
        """Serves the pods that may run without the control plane. Optional, before `start`."""
        await self._open()
        await self._kubelet.resume()

    async def _open(self) -> None:
        self._seat.directory.mkdir(parents=True, exist_ok=True, mode=0o700)
        if self._seat.first and not self._is_open:
            await start_listeners(self._listeners, self._options, self._offer)
        self._is_open = True

    async def start(self) -> None:
        """Listens, registers the node and runs its pods, in the background. Raises UserError if a port is taken."""
        await self._open()
        try:
            await self._kubelet.start()
        except OSError as error:
            if error.errno == errno.ENOMEM:
                raise UserError(str(error.strerror)) from None
            where = f"{self._options.bind}:{self._seat.kubelet_port}"
            raise UserError(
                f"the kubelet of node {self.name} cannot listen on {where}: {error.strerror or error}; "
                "see --node-ip and --kubelet-port"
            ) from None

    @property
    def is_connected(self) -> bool:
        """Whether the control plane has heard of the node lately."""
        return self._kubelet.is_connected

    def take_address(self, address: str) -> None:
        """This computer's address has changed: the Node says the new one from now on."""
        self._offer.node_ip = address
        tell_ingress(self._listeners, self._offer)
        self._kubelet.tell_address()

    @property
    def keeper(self) -> Keeper:
        """Saves the state of its pods, before `stop`."""
        return self._kubelet.keeper

    def departure(self) -> Departure:
        """Takes the node out of its cluster, before `stop`."""
        return self._kubelet.departure()

    async def ready(self) -> None:
        """Returns when the node is registered and runs its pods."""
        await self._kubelet.ready.wait()

    async def stop(self) -> None:
        """Ends the calls of its pods, and everything else."""
        await self._listeners.stop()
        await self._kubelet.stop()
        await self._transport.close()
        await self._for_pods.close()


async def start_all(nodes: Iterable[SimNode]) -> None:
    """Starts the nodes of a process side by side. Raises UserError when all have tried."""
    for failure in await asyncio.gather(*(node.start() for node in nodes), return_exceptions=True):
        if failure is not None:
            raise failure


async def all_ready(nodes: Iterable[SimNode]) -> None:
    """Returns when every node is Ready."""
    await asyncio.gather(*(node.ready() for node in nodes))


def facts_of(nodes: Sequence[SimNode]) -> dict[str, Any]:
    """What the ready file says of the nodes. `node`, `kubeletPort` and `ingress` are those of the first."""
    return {
        "ingress": nodes[0].ingress,
        "node": nodes[0].name,
        "kubeletPort": nodes[0].kubelet_port,
        "nodes": [node.name for node in nodes],
    }


async def stop_all(nodes: Iterable[SimNode]) -> None:
    """Stops the nodes, all at the same time: each may wait for calls of its pods."""
    await asyncio.gather(*(node.stop() for node in nodes))
