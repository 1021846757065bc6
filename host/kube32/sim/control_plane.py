"""kube32-sim as a control plane: store, API server, controllers and nodes in one process."""

import asyncio
import errno
import ipaddress
from contextlib import AsyncExitStack, suppress
from dataclasses import asdict
from http import HTTPStatus

from kube32.api.cluster import Cluster
from kube32.api.identity.credentials import Credentials
from kube32.api.listener.https import HttpsListener
from kube32.api.plain_door import PlainDoor
from kube32.api.server import ApiServer
from kube32.api.status import ApiFailure
from kube32.client.api import ApiClient
from kube32.client.kubeconfig import render_kubeconfig
from kube32.client.tasks import Tasks
from kube32.console.errors import UserError
from kube32.contract import NAMES, Limits, resource_of, text
from kube32.controllers.manager import Controllers
from kube32.egress.dialer import Dialer
from kube32.egress.slots import Slots
from kube32.kubelet.node.status import NodeOptions
from kube32.model.objects import controller_of, key_of, node_of, uid_of
from kube32.mqtt.bridge import bridging
from kube32.net.hosts import https_url, is_loopback
from kube32.net.outside_tls import is_board
from kube32.sim._compiled import compiled_dir
from kube32.sim.addresses import ANYWHERE, own_addresses
from kube32.sim.console import Console
from kube32.sim.durable import limits_of, open_store, store_facts
from kube32.sim.inprocess import InProcessTransport
from kube32.sim.joining import Invitation, JoinToken
from kube32.sim.mdns_responder import answering
from kube32.sim.node import SimNode, all_ready, facts_of, start_all, stop_all
from kube32.sim.offer import Offer, real_board
from kube32.sim.options import Seat, SimOptions
from kube32.sim.pod_port import pod_port
from kube32.sim.process import StopSignal, write_private, write_ready_file
from kube32.sim.stopping import moves_end, saving_pods
from kube32.sim.whereabouts import follow, settle
from kube32.store import Store
from kube32.system import shell
from kube32.wasm import Engine, interp_mops

_CALLS = 60
_CALL_AGAIN_S = 5.0
_CALL_MS = 10_000


async def run_control_plane(options: SimOptions, offers: list[Offer]) -> None:
    """Runs a control plane until a signal. What was started is stopped in the reverse order."""
    if (options.data_dir / NAMES.restore_marker).exists():
        raise UserError(text.backup.incomplete(folder=options.data_dir))
    limits = limits_of(options)
    found = _own_address(options.host)
    offers = settle(options, offers, found, options.host if options.host in ANYWHERE else found)
    engine = Engine(limits, cache_dir=compiled_dir(options.data_dir))
    board = real_board(offers[0][1])
    if board and board.is_control_plane:
        limits = limits.simulating(board.limits)
    async with AsyncExitStack() as stack:
        # The nodes tell how fast they are: it is measured while the API server starts.
        loop = asyncio.get_running_loop()
        measured = loop.run_in_executor(None, interp_mops, engine, limits.interp_mops_ms)
        # If that fails, it fails again when the first node starts, and is reported then.
        stack.push_async_callback(lambda: asyncio.gather(measured, return_exceptions=True))
        server, credentials, port = await _serve(options, limits, stack)
        if options.mdns:
            server.cluster.mdns_name = options.mdns
            await stack.enter_async_context(answering(options.mdns, lambda: options.node_ip))
        if options.console is not None:
            console = Console(options.console, {"STORE": lambda: store_facts(server.cluster.store)}, limits)
            await console.start()
            stack.push_async_callback(console.stop)
        ca_pem = "" if limits.profile.startswith("board") else credentials.ca_pem
        client = ApiClient(
            InProcessTransport(server, credentials.controller_token, loop, NAMES.agent_controllers)
        )
        controllers = Controllers(client, limits, ca_pem)
        controllers.own_nodes.update(seat.name for seat, _ in offers)
        await controllers.start()
        server.cluster.no_target = controllers.no_restore_target
        server.cluster.device_event = controllers.device_event
        stack.push_async_callback(controllers.stop)
        await stack.enter_async_context(bridging(server.cluster, client, controllers.broker_changed))
        nodes = [_make_node(seat, offer, options, server, credentials, engine) for seat, offer in offers]
        stack.push_async_callback(stop_all, nodes)
        stop = StopSignal()
        async with saving_pods(nodes, ephemeral=options.ephemeral):
            await _run_nodes(nodes, options, server, credentials, port, stack, stop)
            print("kube32-sim: stopping", flush=True)
            if not options.ephemeral:
                await moves_end(server.cluster.store)


async def _run_nodes(
    nodes: list[SimNode],
    options: SimOptions,
    server: ApiServer,
    credentials: Credentials,
    port: int,
    stack: AsyncExitStack,
    stop: StopSignal,
) -> None:
    """Starts the nodes, says where everything is, and returns when it is to stop."""
    await start_all(nodes)
    if options.bind in ANYWHERE:
        # Also while this computer has no network.
        server.cluster.kubelets.near = {node.name: _reach(options.bind) for node in nodes}
    url = _url(options, port)
    kubeconfig = _write_kubeconfigs(options, credentials, url)
    credentials.on_join_token_rotated = lambda: _write_kubeconfigs(options, credentials, url)
    print(f"kube32-sim: serving {url}; {shell.set_variable('KUBECONFIG', kubeconfig)}", flush=True)
    if nodes[0].ingress:
        print(f"kube32-sim: Ingresses are at http://{nodes[0].ingress}", flush=True)
    invitation = _invitation(options, credentials, port)
    for line in invitation.lines() if invitation else ():
        print(f"kube32-sim: {line}", flush=True)
    tasks = Tasks()
    stack.push_async_callback(tasks.close)
    tasks.spawn(_follow, options, nodes, server, port)
    ports = await stack.enter_async_context(pod_port(nodes, options, server.cluster.limits))
    if await stop.comes_before(all_ready(nodes)):
        return
    write_ready_file(
        options.ready_file,
        {
            **facts_of(nodes),
            **ports,
            "url": url,
            "kubeconfig": str(kubeconfig),
            "workerKubeconfig": str(options.data_dir / "worker.kubeconfig"),
            **({"invitation": asdict(invitation)} if invitation else {}),
        },
    )
    await stop.wait()


def _own_address(host: str) -> str:
    """The address of the control plane's own nodes: where others reach them, if the API server listens for others."""
    if host in ANYWHERE:
        found = [address for address in own_addresses() if (":" in address) == (host == "::")]
        return found[0] if found else _reach(host)
    with suppress(ValueError):
        return str(ipaddress.ip_address(host))
    return _reach("0.0.0.0")


def _invitation(options: SimOptions, credentials: Credentials, port: int) -> Invitation | None:
    """What joins other computers, None if the API server listens for this one alone."""
    if is_loopback(options.host):
        return None
    token = JoinToken.make(credentials.ca_pem, credentials.join_token)
    return Invitation(options.host, port, str(token), next(iter(options.advertise), ""))


async def _follow(options: SimOptions, nodes: list[SimNode], server: ApiServer, port: int) -> None:
    """Follows this computer's address. Workers are called from the new one, so that they find the control plane."""
    cluster, tasks = server.cluster, Tasks()

    async def find() -> str:
        found = _own_address(options.host)
        return "" if is_loopback(found) else found

    async def changed(address: str) -> None:
        cluster.views.set_api_server(address, port)
        # What was connected from the old address gets no answer any more.
        await cluster.kubelets.close()
        for name in cluster.credentials.joined_nodes():
            tasks.spawn(_call, cluster, name)

    try:
        await follow(options, nodes, find, changed)
    finally:
        await tasks.close()


async def _call(cluster: Cluster, node: str) -> None:
    """Calls a worker until it answers: it learns where the call comes from."""
    for _ in range(_CALLS):
        try:
            answer = await cluster.kubelets.request(node, "GET", "/healthz", answer_ms=_CALL_MS)
            await answer.aclose()
            return
        except ApiFailure as failure:
            if failure.code == HTTPStatus.NOT_FOUND:
                return
        await asyncio.sleep(_CALL_AGAIN_S)


def _make_node(
    seat: Seat,
    offer: NodeOptions,
    options: SimOptions,
    server: ApiServer,
    credentials: Credentials,
    engine: Engine,
) -> SimNode:
    """One of the control plane's own nodes, with credentials that live as long as this process."""
    own = credentials.local_node_credentials(seat.name)
    loop = asyncio.get_running_loop()

    def connect(*, as_node: bool = True) -> InProcessTransport:
        return InProcessTransport(server, own.token if as_node else "", loop, NAMES.agent_kubelet)

    return SimNode(seat, options, engine=engine, offer=offer, credentials=own, connect=connect)


async def _serve(
    options: SimOptions, limits: Limits, stack: AsyncExitStack
) -> tuple[ApiServer, Credentials, int]:
    """Starts the API server; returns it with its credentials and port."""
    # The certificate names each address by which others may come; the first one is that of Service default/kubernetes.
    others = [options.node_ip, *own_addresses()] if options.host in ANYWHERE else []
    advertise = [*options.advertise, *others, _reach(options.host), *filter(None, [options.mdns])]
    credentials = await asyncio.to_thread(Credentials.create, options.data_dir, limits, advertise=advertise)
    store = await open_store(options, limits)
    stack.push_async_callback(store.close)
    _check_dropped_nodes(options, store)
    await _take_names(options, credentials, store)
    try:
        cluster = Cluster.open(store, credentials, options.data_dir, limits, snapshot_dir=options.snapshots)
    except OSError as error:
        where = str(error.filename or options.data_dir)
        wanted = options.snapshot_dir
        flag = "--snapshot-dir " if wanted is not None and where.startswith(str(wanted)) else ""
        raise UserError(f"{flag}{where}: {error.strerror or error}") from None
    stack.push_async_callback(cluster.kubelets.close)
    if options.psram_bytes:
        cluster.has_board_limits = True
        cluster.modules.capacity_bytes = limits.cluster_module_bytes
    slots = Slots(limits.board_relayed_calls) if is_board(limits) else None
    cluster.dialer = Dialer(
        options.egress_allow, options.egress_roots, is_board=is_board(limits), slots=slots
    )
    server = ApiServer(cluster)
    await server.start()
    stack.push_async_callback(server.close)
    listener = HttpsListener(
        server.dispatch, options.host, options.port, credentials.server_ssl_context(), limits
    )
    try:
        await listener.start()
    except OSError as error:
        where = f"{options.host}:{options.port}"
        if error.errno == errno.EADDRINUSE:
            raise UserError(f"{where} is in use; choose another with --listen HOST:PORT") from None
        raise UserError(f"--listen {where}: {error.strerror or error}") from None
    cluster._api_hosts.update(advertise)
    cluster._api_ports.add(listener.bound_port)
    if options.plain is not None:
        await _open_plain_door(options.plain, server, stack)
    address = _address(advertise)
    if address:
        cluster.views.set_api_server(address, listener.bound_port)
    stack.push_async_callback(listener.stop)
    # First of these three: the listener waits for what is under way, and watches are without end.
    stack.callback(cluster.hub.close)
    return server, credentials, listener.bound_port


async def _open_plain_door(place: tuple[str, int], server: ApiServer, stack: AsyncExitStack) -> None:
    """Serves nodes without TLS, and calls their kubelets without it."""
    host, port = place
    cluster = server.cluster
    listener = HttpsListener(PlainDoor(server).dispatch, host, port, None, cluster.limits)
    try:
        await listener.start()
    except OSError as error:
        raise UserError(f"--plain {host}:{port}: {error.strerror or error}") from None
    stack.push_async_callback(listener.stop)
    shown = f"[{host}]" if ":" in host else host
    cluster.plain = f"{shown}:{listener.bound_port}"
    cluster._api_ports.add(listener.bound_port)
    cluster.kubelets.proof_of = cluster.credentials.proof_of
    print(f"kube32-sim: {text.answers.plain_open(address=cluster.plain)}", flush=True)


def _check_dropped_nodes(options: SimOptions, store: Store) -> None:
    """Raises UserError if a lower --nodes would abandon a pod, whose state its replacement would not get."""
    for entry in store.scan(resource_of("Pod").prefix)[0]:
        pod = entry.obj
        name, _, number = node_of(pod).rpartition("-")
        is_dropped = name == options.name and number.isdecimal() and int(number) > options.nodes
        is_movable = (controller_of(pod) or {}).get("kind") != "DaemonSet"
        kept = options.data_dir / f"node-{number}" / "pods" / uid_of(pod) / "kept"
        if is_dropped and is_movable and any(kept.glob("*.k32s")):
            raise UserError(
                f"node {node_of(pod)} has the saved pod {'/'.join(key_of(pod))}; start with --nodes {number} "
                "and drain that node first"
            )


async def _take_names(options: SimOptions, credentials: Credentials, store: Store) -> None:
    """Raises UserError if a worker has the name of one of this process' nodes: two kubelets would run its pods.

    A deleted Node frees its name; its worker, should it come back, is refused.
    """
    joined = [seat.name for seat in options.seats if credentials.has_joined(seat.name)]
    for name in joined:
        if store.journal is None or store.get(resource_of("Node").object_key("", name)) is not None:
            free = (
                ""
                if store.journal is None
                else f", or start with the previous flags and free the name with kubectl delete node {name}"
            )
            raise UserError(
                f'a worker has joined as node "{name}": choose another --name or fewer --nodes{free}'
            )
    if joined:
        await asyncio.to_thread(credentials.forget_nodes, joined)


def _reach(host: str) -> str:
    """The address by which a listener on `host` is reached from this machine."""
    return {"0.0.0.0": "127.0.0.1", "::": "::1"}.get(host, host)


def _address(hosts: list[str]) -> str:
    """The first IP address among the hosts, "" if there is none: endpoints have no names."""
    for host in hosts:
        with suppress(ValueError):
            return str(ipaddress.ip_address(host))
    return ""


def _url(options: SimOptions, port: int) -> str:
    return https_url(options.advertise[0] if options.advertise else _reach(options.host), port)


def _write_kubeconfigs(options: SimOptions, credentials: Credentials, url: str) -> str:
    """Writes DIR/kubeconfig (admin) and DIR/worker.kubeconfig (join token only); returns the path of the first."""
    for name, user, token in (
        ("kubeconfig", "admin", credentials.admin_token),
        ("worker.kubeconfig", "worker", credentials.join_token),
    ):
        content = render_kubeconfig(
            url,
            credentials.ca_pem,
            user=user,
            token=token,
            context=f"kube32-{options.name}",
            for_people=user == "admin",
        )
        write_private(options.data_dir / name, content)
    return str(options.data_dir / "kubeconfig")
