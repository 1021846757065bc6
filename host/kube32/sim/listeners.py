"""The listeners of a simulated node: NodePorts on its address, and the Ingress where --ingress says."""

from functools import partial
from http import HTTPStatus

from kube32.client.api import ApiClient
from kube32.client.transport import Transport
from kube32.console.errors import UserError
from kube32.contract import NAMES, Limits, text
from kube32.egress.dialer import Dialer
from kube32.egress.slots import Slots
from kube32.kubelet.calls.calls import NotDelivered as Refused
from kube32.kubelet.endpoints.local_calls import LocalCalls
from kube32.kubelet.kubelet import Kubelet
from kube32.kubelet.node.status import NodeOptions
from kube32.kubelet.state.publisher import announce_viewers
from kube32.net.outside_tls import is_board
from kube32.net.pod_failures import failure_in_words, is_known, pod_failure
from kube32.proxy.calls import ServiceCalls, service_links
from kube32.proxy.egress import Egress
from kube32.proxy.listeners import Listeners
from kube32.proxy.pods import NotDelivered, PodAnswer, PodRequest, RemotePods, failed
from kube32.proxy.socket_gateway import SocketGateway
from kube32.sim.options import INGRESS_PORT, Seat, SimOptions

_PORTS_TRIED = 100


class LocalPods:
    """The pods of this node's kubelet, called without a socket."""

    def __init__(self, calls: LocalCalls, limits: Limits) -> None:
        self._calls = calls
        self._limits = limits

    async def call(self, namespace: str, pod: str, request: PodRequest) -> PodAnswer:
        """As proxy.pods.Pods.call."""
        try:
            status, headers, body = await self._calls.call(
                namespace, pod, request.method, request.target, list(request.headers.items()), request.body
            )
        except Refused as refused:
            limits = self._limits
            limit = (
                limits.pod_request_bytes_held if refused.kind == "busy_bytes" else limits.pod_request_queue
            )
            if refused.kind == "headers_too_many":
                limit = limits.pod_request_headers
            words = text(
                "answers",
                refused.kind,
                pod=pod,
                namespace=namespace,
                limit=limit,
                found=len(request.headers),
                cause=refused.cause,
            )
            if refused.status == HTTPStatus.SERVICE_UNAVAILABLE or refused.kind == "no_handler":
                kind = refused.kind
                is_absent = kind == "not_running"
                raise NotDelivered(
                    words,
                    soon=kind == "frozen" or (is_absent and self._calls._is_expected(namespace, pod)),
                    busy=kind in ("busy", "busy_bytes"),
                    elsewhere=is_absent and self._calls._may_have_left(namespace, pod),
                ) from None
            known = is_known(refused.kind)
            return failed(pod_failure(refused.kind) if known else failure_in_words(refused.status, words))
        if isinstance(body, (bytes, bytearray)):
            return PodAnswer(status, headers, body)
        return PodAnswer(status, headers, stream=body, borrow=body.borrow)


def make_listeners(
    seat: Seat,
    options: SimOptions,
    kubelet: Kubelet,
    transport: Transport,
    for_pods: Transport,
    limits: Limits,
) -> Listeners:
    """A node's listeners, not yet started. Its kubelet passes them their route tables.

    `transport` has the node's credentials; `for_pods` has none.
    """
    anywhere = (options.bind, INGRESS_PORT) if options.any_ingress else None
    listeners = Listeners(
        seat.name,
        local=LocalPods(LocalCalls(kubelet.registry, limits), limits),
        remote=RemotePods(transport, limits.kubelet_answer_ms / 1000),
        limits=limits,
        file=seat.directory / "routes.json",
        host=options.bind,
        announce_viewers=partial(announce_viewers, ApiClient(transport)),
        ingress=(options.ingress or anywhere) if seat.first else None,
    )
    room = listeners.forwarder.room
    kubelet.take_routes = listeners.replace
    kubelet.registry.show = listeners.viewers.send
    kubelet.lacks_broker = lambda: listeners.table.lacks_broker
    kubelet.count_held = lambda: (room.waiting, room.total)
    # The control plane makes the calls of a real board without TLS sessions.
    has_slots = limits.board is not None and limits.board.node_tls_sessions > 0
    slots = Slots(limits.board_outside_calls) if has_slots else None
    dialer = Dialer(options.egress_allow, options.egress_roots, is_board=is_board(limits), slots=slots)
    egress = Egress(transport, dialer, works_offline=limits.node_tls_sessions > 0)
    kubelet._gateway = SocketGateway(egress, dialer, lambda: listeners.table)
    kubelet.call_service = ServiceCalls(listeners.forwarder, for_pods, limits, egress)
    kubelet.service_links = lambda namespace: service_links(listeners.table, namespace)
    return listeners


async def start_listeners(listeners: Listeners, options: SimOptions, offer: NodeOptions) -> None:
    """Starts them and writes the address of the Ingress into the Node.

    Raises UserError if the address that the user chose cannot be had; else the next free port is taken.
    """
    following = iter(
        (*range(INGRESS_PORT + 1, INGRESS_PORT + _PORTS_TRIED), 0) if options.any_ingress else ()
    )
    while True:
        try:
            await listeners.start()
            break
        except OSError as error:
            port = next(following, None)
            if port is None or listeners.ingress is None:
                where = (
                    f"--ingress {options.ingress[0]}:{options.ingress[1]}"
                    if options.ingress
                    else "cannot start the Ingress listener"
                )
                raise UserError(f"{where}: {error.strerror or error}") from None
            listeners.ingress.port = port
    tell_ingress(listeners, offer)


def tell_ingress(listeners: Listeners, offer: NodeOptions) -> None:
    """Has the Node say where its Ingress is, if it listens for one."""
    if listeners.ingress is not None:
        host = {"0.0.0.0": offer.node_ip, "::": offer.node_ip}.get(
            listeners.ingress.host, listeners.ingress.host
        )
        shown = f"[{host}]" if ":" in host else host
        offer.annotations[NAMES.ann_ingress] = f"{shown}:{listeners.ingress.port}"
