"""The way into the cluster for nodes without TLS (kube32-sim --plain): plain HTTP, and only for them.

Whoever listens on that network reads all that passes. So people and other nodes are turned away, even if their
credential is right. A node reads Secrets only of its own pods, as everywhere.
"""

from http import HTTPStatus

from kube32.api.http import Request, Response, failure_response
from kube32.api.server import ApiServer
from kube32.api.status import ApiFailure
from kube32.contract import text


class PlainDoor:
    """Passes on what nodes without TLS may ask."""

    def __init__(self, server: ApiServer) -> None:
        self._server = server

    async def dispatch(self, request: Request) -> Response:
        """As ApiServer.dispatch."""
        scheme, _, token = request.headers.get("Authorization", "").partition(" ")
        cluster = self._server.cluster
        if scheme.lower() != "bearer" or cluster.credentials.plain_node(token.strip()) is None:
            refusal = ApiFailure(HTTPStatus.FORBIDDEN, text.answers.plain_only())
            return failure_response(refusal.with_cause(text.causes.plaintext_refused()))
        return await self._server.dispatch(request)
