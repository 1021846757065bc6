"""Handles pods/portforward, pods/exec and pods/attach: negotiates the protocol and starts the code for it."""

from collections.abc import Mapping

from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response, failure_response
from kube32.api.listener.channel import Channel, Upgrade
from kube32.api.listener.https import Front
from kube32.api.routes import RequestInfo
from kube32.api.status import ApiFailure, bad_request
from kube32.api.streams.portforward import Forward, serve_channels
from kube32.api.streams.refusal import refuse_on_spdy, refuse_on_websocket
from kube32.api.subresources import proxy
from kube32.contract import offers, resource_of, text
from kube32.net.urls import path_fault

_SPDY = "SPDY/3.1"
_FORWARD = "portforward.k8s.io"
_TUNNEL = f"{_SPDY}+{_FORWARD}"
_CHANNELS = (
    "v5.channel.k8s.io",
    "v4.channel.k8s.io",
    "v3.channel.k8s.io",
    "v2.channel.k8s.io",
    "channel.k8s.io",
)
_FORWARD_CHANNELS = "v4.channel.k8s.io"
_MOST_PORTS = 64
_CANNOT_RUN = 126


async def port_forward(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Forwards connections to a running pod, over WebSocket or SPDY. Raises ApiFailure 400, 404, 405, 429 or 503."""
    if not offers(cluster.limits.profile, "port_forward"):
        path = resource_of("Pod").object_path(info.namespace, info.name, "proxy/")
        raise ApiFailure(405, text.answers.port_forward_refused(path=path))
    kind, offered = _asked(request)
    proxy.running_on(cluster, info.namespace, info.name)
    protocol = next((p for p in (_TUNNEL, _FORWARD, _FORWARD_CHANNELS) if p in offered), "")
    # A WebSocket client that names no protocol (kr8s, older Python clients) means channels too.
    channels = protocol == _FORWARD_CHANNELS or (kind != _SPDY and not offered)
    if not (protocol or channels) or (kind == _SPDY) != (protocol == _FORWARD):
        raise bad_request(f"unable to upgrade: unable to negotiate protocol: client supports {offered}")
    ports = _ports(request) if channels else []
    cluster.forwards.check()
    front = Front(_Dispatch(cluster, info), cluster.limits, remote=False)

    async def serve(channel: Channel) -> None:
        with cluster.forwards.taken():
            if channels:
                await serve_channels(channel, ports, front.connections, cluster.limits)
            else:
                await Forward(channel, front.connections, cluster.limits).run()

    return Upgrade(101, b"", kind=kind, protocol=protocol, serve=serve)


async def refuse(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Refuses exec and attach.

    The reason is sent in the client's streaming protocol. It is a Status if the client did not ask for an
    upgrade, or asked for a WebSocket without offering a channel protocol older than v5.
    """
    proxy.existing_pod(cluster, info.namespace, info.name)
    # Clients look for an exit code here, as after a command that could not be run.
    causes = [{"reason": "ExitCode", "message": str(_CANNOT_RUN)}]
    failure = ApiFailure(405, text.answers.exec_refused(), details={"causes": causes})
    try:
        kind, offered = _asked(request)
    except ApiFailure:
        raise failure from None
    # Both SPDY and WebSocket clients list the newest version first.
    protocol = next((p for p in offered if p in _CHANNELS), "")
    if kind == _SPDY:
        streams = 1 + sum(request.flag(name) for name in ("stdin", "stdout"))
        streams += 1 if request.flag("tty") or request.flag("stderr") else 0

        async def serve(channel: Channel) -> None:
            await refuse_on_spdy(channel, failure, protocol, streams)

    else:
        # kubectl offers only v5. Some versions discard a message that arrives before their streams are set up,
        # and then exit with 0. After a refused handshake they retry with SPDY, where the server can wait for them.
        if not protocol or offered == ["v5.channel.k8s.io"]:
            raise failure

        async def serve(channel: Channel) -> None:
            await refuse_on_websocket(channel, failure, protocol)

    return Upgrade(101, b"", kind=kind, protocol=protocol, serve=serve)


def _asked(request: Request) -> tuple[str, list[str]]:
    """Returns the protocol to switch to and the subprotocols that the client supports. Raises ApiFailure 400."""
    headers = request.headers
    asked = headers.get("Upgrade", "").strip()
    if "upgrade" in headers.get("Connection", "").lower():
        if asked.lower() == "websocket":
            return "websocket", _listed(headers, "Sec-WebSocket-Protocol")
        if asked.upper() == _SPDY:
            return _SPDY, _listed(headers, "X-Stream-Protocol-Version")
    raise bad_request("unable to upgrade: missing upgrade headers in request")


def _listed(headers: Mapping[str, str], name: str) -> list[str]:
    getall = getattr(headers, "getall", None)
    values = getall(name, []) if getall is not None else [headers.get(name, "")]
    return [part for value in values for p in value.split(",") if (part := p.strip())]


def _ports(request: Request) -> list[int]:
    found = [p for value in request.query.get("ports", ()) for p in value.split(",")]
    if not found:
        raise bad_request('query parameter "ports" is required')
    if len(found) > _MOST_PORTS:
        raise bad_request(f'query parameter "ports" has {len(found)} ports, but the limit is {_MOST_PORTS}')
    for port in found:
        if not port.isascii() or not port.isdigit() or not 0 < int(port[:6]) < 65536:
            raise bad_request(
                f'query parameter "ports" contains "{port[:20]}", which is not a port number (1 to 65535)'
            )
    return [int(port) for port in found]


class _Dispatch:
    """Sends requests from a forwarded connection to the pod."""

    def __init__(self, cluster: Cluster, info: RequestInfo) -> None:
        self._cluster = cluster
        self._info = info

    async def __call__(self, request: Request) -> Response:
        if fault := path_fault(request.path):
            return failure_response(bad_request(fault))
        info = RequestInfo(
            "get",
            resource_of("Pod"),
            "proxy",
            self._info.namespace,
            self._info.name,
            request.path.removeprefix("/"),
            has_rest=True,
        )
        try:
            return await proxy.pod_proxy(self._cluster, request, info)
        except ApiFailure as failure:
            return failure_response(failure)
