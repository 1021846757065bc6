"""A whole API server without a socket: real store, hub, security, modules and pool behind `dispatch`."""

import asyncio
from pathlib import Path
from typing import Any

import orjson
from tests.patience import PATIENCE_S

from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response
from kube32.api.identity.credentials import Credentials
from kube32.api.kinds.kinds import Kinds
from kube32.api.kinds.strategy import Strategy
from kube32.api.schema.catalog import Catalog
from kube32.api.server import ApiServer
from kube32.contract import Limits, Resource, limits_for, resource_of
from kube32.store import Journal, Store

JSON = "application/json"


class Answer:
    """A response with its body read."""

    def __init__(self, response: Response, body: bytes) -> None:
        self.status = response.status
        self.headers = response.headers
        self.content_type = response.content_type
        self.body = body

    @property
    def json(self) -> Any:
        return orjson.loads(self.body)

    @property
    def message(self) -> str:
        status = self.json
        assert status["kind"] == "Status" and status["apiVersion"] == "v1" and status["code"] == self.status
        assert status["metadata"] == {}
        return str(status["message"])


class Frames:
    """The frames of a watch, one at a time."""

    def __init__(self, response: Response) -> None:
        assert response.status == 200, response.body
        assert not isinstance(response.body, bytes)
        self.body: Any = response.body
        self._lines: list[bytes] = []

    async def next(self) -> dict[str, Any]:
        while not self._lines:
            async with asyncio.timeout(PATIENCE_S):
                self._lines = (await anext(self.body)).splitlines()
        frame: dict[str, Any] = orjson.loads(self._lines.pop(0))
        return frame

    async def ended(self) -> bool:
        try:
            async with asyncio.timeout(PATIENCE_S):
                await anext(self.body)
        except StopAsyncIteration:
            return True
        return False

    async def close(self) -> None:
        await self.body.aclose()


class Api:
    """Requests of the admin, or of whoever has `token`."""

    def __init__(self, server: ApiServer) -> None:
        self.server = server
        self.token = server.cluster.credentials.admin_token

    async def send(
        self,
        method: str,
        path: str,
        body: Any = None,
        *,
        media: str | None = JSON,
        headers: dict[str, str] | None = None,
        token: str | None = None,
    ) -> Answer:
        response = await self.response(method, path, body, media=media, headers=headers, token=token)
        if isinstance(response.body, bytes):
            return Answer(response, response.body)
        return Answer(response, b"".join([bytes(piece) async for piece in response.body]))

    async def response(
        self,
        method: str,
        path: str,
        body: Any = None,
        *,
        media: str | None = JSON,
        headers: dict[str, str] | None = None,
        token: str | None = None,
        remote: bool = False,
    ) -> Response:
        data = body if isinstance(body, bytes) or body is None else orjson.dumps(body)
        token = self.token if token is None else token
        all_headers = {"Authorization": f"Bearer {token}"} if token else {}
        if data is not None and media is not None:
            all_headers["Content-Type"] = media
        all_headers.update(headers or {})
        path, _, query = path.partition("?")
        request = Request(method, path, query_string=query, headers=all_headers, body=data, remote=remote)
        return await self.server.dispatch(request)

    async def get(self, path: str, **more: Any) -> Answer:
        return await self.send("GET", path, **more)

    async def create(self, path: str, body: Any, **more: Any) -> Any:
        answer = await self.send("POST", path, body, **more)
        assert answer.status == 201, answer.body
        return answer.json

    async def patch(self, path: str, body: Any, kind: str = "merge", **more: Any) -> Answer:
        media = {"json": "json-patch", "merge": "merge-patch", "strategic": "strategic-merge-patch"}[kind]
        return await self.send("PATCH", path, body, media=f"application/{media}+json", **more)

    async def watch(self, path: str, **more: Any) -> Frames:
        return Frames(await self.response("GET", path, **more))


def make_server(data_dir: Path, limits: Limits, journal: Journal | None = None) -> ApiServer:
    """A server that has not been started."""
    store = Store(limits, journal=journal)
    credentials = Credentials.create(data_dir, limits, advertise=[])
    return ApiServer(Cluster.open(store, credentials, data_dir, limits))


class Modules:
    """Stored modules by name, as admission asks for them."""

    def __init__(self, **digests: str) -> None:
        self.digests = digests

    def digest_of(self, name: str) -> str | None:
        return self.digests.get(name)

    def min_release(self, digest: str) -> str:
        return ""


def strategy_of(kind: str | Resource, profile: str = "sim") -> Strategy:
    """A kind's rules, in a cluster that is empty."""
    resource, limits = resource_of(kind) if isinstance(kind, str) else kind, limits_for(profile)
    return Kinds(Store(limits), Modules(), Catalog(profile), limits).of(resource)


def default(resource: Resource, obj: dict[str, Any]) -> None:
    """Fills in what a client left out."""
    strategy_of(resource).default(resource, obj)


def validate_update(resource: Resource, old: dict[str, Any], new: dict[str, Any]) -> None:
    """ApiFailure for a change that is not allowed."""
    strategy_of(resource).validate_update(resource, old, new)


async def read(response: Response) -> bytes:
    """A Response's body, read as a listener does."""
    if isinstance(response.body, bytes):
        return response.body
    return b"".join([bytes(chunk) async for chunk in response.body])
