"""kube32-sim --worker: joins a cluster, runs nodes until a signal."""

import asyncio
import errno
import os
import socket
from collections.abc import Awaitable, Callable
from contextlib import ExitStack
from functools import partial
from typing import TypeVar
from urllib.parse import urlsplit

from kube32.client.http import HttpTransport
from kube32.client.kubeconfig import ClusterAccess, KubeconfigError, load_kubeconfig
from kube32.client.tasks import Backoff, Tasks
from kube32.console.errors import UserError
from kube32.console.messages import SIM
from kube32.contract import NAMES, Limits, limits_for, text
from kube32.kubelet.node import resumable
from kube32.kubelet.node.status import NodeOptions
from kube32.net import local_kubelets
from kube32.sim import credentials, joining, trust
from kube32.sim._compiled import compiled_dir
from kube32.sim.addresses import own_address_towards
from kube32.sim.node import SimNode, all_ready, facts_of, start_all, stop_all
from kube32.sim.offer import Offer
from kube32.sim.options import Seat, SimOptions
from kube32.sim.pod_port import pod_port
from kube32.sim.process import StopSignal, write_ready_file
from kube32.sim.stopping import hand_in, leave, saving_pods
from kube32.sim.temporary_limits import shortened
from kube32.sim.whereabouts import ControlPlaneAddress, follow, settle
from kube32.wasm import Engine

_JOIN_S = 30.0
_RETRY_FIRST_S = 0.25
_RETRY_MOST_S = 5.0
T = TypeVar("T")
_Issued = dict[str, credentials.WorkerCredentials]
"""The current credentials by node name."""


async def run_worker(options: SimOptions, offers: list[Offer]) -> int:
    """Joins the cluster of --join or --kubeconfig with all nodes and runs them until a signal. Returns an exit code."""
    limits = shortened(limits_for(options.profile))
    access = await _access(options)
    control_plane = ControlPlaneAddress(access.server)
    first = options.seats[0]
    found = await _patiently(access.server, first, lambda: _own_address(access.server))
    offers = settle(options, offers, found)
    engine = Engine(limits, cache_dir=compiled_dir(options.data_dir))
    seats = [seat for seat, _ in offers]
    issued: _Issued = {}
    is_offline = await _join_or_go_offline(access, seats, options.node_ip, issued, limits)
    nodes = [
        _make_node(access, control_plane, seat, offer, options, engine, issued) for seat, offer in offers
    ]
    tasks, stop = Tasks(), StopSignal(can_skip=True)
    registrations = ExitStack()

    async def connect() -> None:
        if is_offline:
            await _join_all(access, seats, options.node_ip, issued)
            for node in nodes:
                node.way[0].credentials = issued[node.name]
        await start_all(nodes)
        for node in nodes:
            registrations.enter_context(local_kubelets.registered(access.server, node.kubelet_port))
        tasks.spawn(_follow, options, nodes, control_plane)

    try:
        async with saving_pods(nodes, ephemeral=options.ephemeral):
            await (_resume_all(nodes) if is_offline else connect())
            async with pod_port(nodes, options, limits) as ports:
                if is_offline and await stop.comes_before(connect()):
                    return 0
                if not await stop.comes_before(all_ready(nodes)):
                    write_ready_file(options.ready_file, {"url": access.server, **facts_of(nodes), **ports})
                    names = ", ".join(node.name for node in nodes)
                    words = f"node {names} serves" if len(nodes) == 1 else f"nodes {names} serve"
                    print(f"kube32-sim: {words} pods for the cluster at {access.server}", flush=True)
                    await stop.wait()
                await stop.skippable(leave(nodes, limits))
        await hand_in(nodes)
    finally:
        registrations.close()
        await tasks.close()
        await stop_all(nodes)
    return 130 if stop.skipped.is_set() else 0


async def _access(options: SimOptions) -> ClusterAccess:
    """The way to the control plane. One that this worker has joined before may be away."""
    if options.kubeconfig is not None:
        try:
            return load_kubeconfig(options.kubeconfig)
        except KubeconfigError as error:
            raise UserError(f"--kubeconfig: {error}") from None
    server, token = joining.server_url(options.join), joining.JoinToken.read(options.token)
    kept = credentials.load(credentials.file_of(options.seats[0]))
    if kept is not None and joining.JoinToken.make(kept.ca_pem, token.secret) == token:
        return trust.access_by(server, kept.ca_pem, token)
    try:
        return await trust.trusted(server, token)
    except (OSError, TimeoutError) as error:
        raise UserError(joining.why_silent(server, error)) from None


async def _own_address(server: str) -> str:
    """The address by which this computer reaches the control plane. Raises OSError if there is no way to it."""
    parts = urlsplit(server)
    loop = asyncio.get_running_loop()
    rows = await loop.getaddrinfo(parts.hostname, parts.port, type=socket.SOCK_STREAM)
    theirs = sorted((str(address[0]) for *_, address in rows), key=lambda address: ":" in address)
    found = next(filter(None, map(own_address_towards, theirs)), "")
    if not found:
        raise OSError(errno.ENETUNREACH, os.strerror(errno.ENETUNREACH))
    return found


async def _follow(options: SimOptions, nodes: list[SimNode], control_plane: ControlPlaneAddress) -> None:
    async def find() -> str:
        try:
            return await _own_address(control_plane.url)
        except OSError:
            return ""

    await follow(options, nodes, find, control_plane=control_plane)


async def _join_all(access: ClusterAccess, seats: list[Seat], address: str, issued: _Issued) -> None:
    for seat in seats:
        issued[seat.name] = await _patiently(
            access.server, seat, partial(credentials.join, access, seat, address)
        )


async def _join_or_go_offline(
    access: ClusterAccess, seats: list[Seat], address: str, issued: _Issued, limits: Limits
) -> bool:
    """Fills `issued`. True: with stored credentials, because the control plane is away and some pods can run."""
    issued |= {seat.name: stored for seat in seats if (stored := credentials.load(credentials.file_of(seat)))}
    if len(issued) == len(seats) and any(resumable.exist(seat.directory) for seat in seats):
        first, *seats = seats
        try:
            async with asyncio.timeout(limits.node_offline_start_ms / 1000):
                issued[first.name] = await credentials.join(access, first, address)
        except OSError, TimeoutError:
            return True
    await _join_all(access, seats, address, issued)
    return False


async def _resume_all(nodes: list[SimNode]) -> None:
    for node in nodes:
        await node.resume()
        SIM.say(text.statuses.resumed_offline(node=node.name))


def _make_node(
    access: ClusterAccess,
    control_plane: ControlPlaneAddress,
    seat: Seat,
    offer: NodeOptions,
    options: SimOptions,
    engine: Engine,
    issued: _Issued,
) -> SimNode:
    """One node, which is not started yet."""

    def connect(*, as_node: bool = True) -> HttpTransport:
        return HttpTransport(
            lambda: control_plane.url,
            ssl_context=access.ssl_context,
            token=(lambda: issued[seat.name].token) if as_node else None,
            server_hostname=access.server_hostname,
            user_agent=NAMES.agent_kubelet,
        )

    node = SimNode(seat, options, engine=engine, offer=offer, credentials=issued[seat.name], connect=connect)
    node.way[0].called_from = control_plane.called_from
    return node


async def _patiently(server: str, seat: Seat, ask: Callable[[], Awaitable[T]]) -> T:
    """What `ask` returns. A node that has joined before waits for a control plane that is away: after a power failure
    both come back, in any order.
    """
    joined_before, told = credentials.file_of(seat).exists(), ""
    backoff = Backoff(_RETRY_FIRST_S, _RETRY_MOST_S)
    while True:
        try:
            async with asyncio.timeout(_JOIN_S):
                return await ask()
        except (OSError, TimeoutError) as error:
            cause = joining.why_silent(server, error)
            if not joined_before:
                raise UserError(cause) from None
            if told != cause:
                SIM.say(f"node {seat.name} cannot connect and keeps retrying: {cause}")
                told = cause
        await backoff.wait()
