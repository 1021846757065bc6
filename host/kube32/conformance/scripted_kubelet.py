"""A node whose kubelet is an HTTPS server of the scenario, so that it can answer what no healthy kubelet would."""

import asyncio
import ssl
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import wraps
from typing import Any

import orjson
from aiohttp import web

from kube32.conformance import credentials
from kube32.conformance.errors import Skipped
from kube32.conformance.scenario import Scenario, scenario
from kube32.conformance.session import Session
from kube32.conformance.stand_ins import StandIn
from kube32.contract import JOIN_PATH, NODE_CREDENTIALS_PATH
from kube32.model.objects import status_of
from kube32.net import local_kubelets

HOST = "127.0.0.1"


@dataclass(frozen=True, slots=True)
class Received:
    method: str
    target: str
    headers: dict[str, str]
    """By their names in lower case."""
    body: bytes


class ScriptedKubelet(StandIn):
    """It answers by the first segment of the path, and with 404 if `replies` has none for it."""

    def __init__(self, s: Session, title: str) -> None:
        super().__init__(s, title)
        self.port = 0
        self.received: list[Received] = []
        self.replies: dict[str, tuple[int, Any]] = {}
        """A status, and a body that is sent as JSON unless it is bytes."""
        self.headers: dict[str, str] = {}
        """Of each reply."""
        self.connection: asyncio.Transport | None = None
        """Of the latest request."""

    def requests(self, endpoint: str) -> list[Received]:
        return [one for one in self.received if one.target.startswith(f"/{endpoint}")]

    async def start(self, invitation: credentials.Credential) -> None:
        """Joins for a serving certificate, listens, and registers the Node."""
        s = self._s
        key, request = credentials.certificate_request(credentials.node_subject(self.name))
        s.undo_with("DELETE", NODE_CREDENTIALS_PATH.format(node=self.name))
        async with credentials.session_as(s, invitation) as node:
            body = credentials.join_body(self.name, request=request, addresses=[HOST])
            issued = (await node.call("POST", JOIN_PATH, body))["status"]
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cadata=issued["ca"])
        context.verify_mode = ssl.CERT_REQUIRED
        (file := s.folder / "kubelet.pem").write_text(key + issued["servingCertificate"])
        context.load_cert_chain(file)
        file.unlink()
        runner = web.ServerRunner(web.Server(self._serve, access_log=None), shutdown_timeout=0.1)
        await runner.setup()
        s.cleanup.push_async_callback(runner.cleanup)
        await web.TCPSite(runner, HOST, 0, ssl_context=context).start()
        self.port = runner.addresses[0][1]
        s.cleanup.enter_context(local_kubelets.registered(s.side.access.server, self.port))
        endpoints = {"kubeletEndpoint": {"Port": self.port}}
        await self.register(addresses=[{"type": "InternalIP", "address": HOST}], daemonEndpoints=endpoints)

    async def _serve(self, request: web.BaseRequest) -> web.Response:
        self.connection = request.transport
        headers = {name.lower(): value for name, value in request.headers.items()}
        self.received.append(Received(request.method, request.raw_path, headers, await request.read()))
        status, body = self.replies.get(request.path.split("/")[1], (404, {}))
        data = body if isinstance(body, bytes) else orjson.dumps(body)
        return web.Response(status=status, body=data, headers=self.headers, content_type="application/json")


def with_kubelets(*titles: str) -> Callable[[Callable[..., Awaitable[None]]], Scenario]:
    """Makes a scenario of steps that take the Session and a ScriptedKubelet for each title."""

    def make(steps: Callable[..., Awaitable[None]]) -> Scenario:
        @wraps(steps)
        async def run(s: Session) -> None:
            if HOST not in [one["address"] for one in status_of(s.side.nodes[0].obj).get("addresses", ())]:
                raise Skipped(
                    "needs a control plane on this computer, which can connect to the scenario's server"
                )
            invitation = await credentials.invite(s, len(titles))
            kubelets = [ScriptedKubelet(s, title) for title in titles]
            for kubelet in kubelets:
                await kubelet.start(invitation)
            await steps(s, *kubelets)

        return scenario(disruptive=True, may_skip=True)(run)

    return make
