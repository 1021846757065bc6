"""Handles POST /apis/kube32.io/v1/backup, which streams the cluster's state (docs/internals/formats.md)."""

import asyncio
from collections import deque
from collections.abc import Iterator

import orjson

from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response
from kube32.api.rbac.authorizer import attributes, refusal
from kube32.api.rbac.rules import Attributes
from kube32.api.routes import RequestInfo
from kube32.contract import K32S, text

_PIECE_BYTES = 1 << 16


async def handle(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Raises ApiFailure 403 unless the user may do everything: whoever has the CA key can."""
    assert request.user is not None
    if not cluster.access.decide(request.user, Attributes("*", "*", "*")).allowed:
        raise refusal(request.user, attributes(info), text.backup.admin_only())
    async with cluster.credentials.joining:
        return Response(200, _Stream(cluster), {}, K32S.content_type)


class _Stream:
    """The state at the time of construction. Its modules are held until it is closed, even if nobody reads it."""

    def __init__(self, cluster: Cluster) -> None:
        self._modules = cluster.modules
        entries, revision = cluster.store.settled.scan("/registry/")
        self._digests = cluster.modules.hold_all()
        facts = {
            "controlPlane": "simulator",
            "ownNodes": cluster.credentials.local_nodes(),
            "revision": revision,
            "plain": cluster.plain,
            "mdns": cluster.mdns_name,
            "credentials": cluster.credentials.export(),
        }
        self._records = deque([("cluster", orjson.dumps(facts)), *((e.key, e.value) for e in entries)])
        self._pieces = self._read()

    def _read(self) -> Iterator[bytes]:
        batch = bytearray()
        while self._records:
            name, value = self._records.popleft()
            batch += _head(name, len(value)) + value
            if len(batch) >= _PIECE_BYTES or not self._records:
                yield bytes(batch)
                batch.clear()
        for digest in list(self._digests):
            if (file := self._modules.open(digest)) is not None:
                with file:
                    module = file.read()
                yield _head(digest, len(module))
                for at in range(0, len(module), _PIECE_BYTES):
                    yield module[at : at + _PIECE_BYTES]
        yield _head("end", 0)

    def __aiter__(self) -> "_Stream":
        return self

    async def __anext__(self) -> bytes:
        if piece := await asyncio.to_thread(next, self._pieces, b""):
            return piece
        await self.aclose()
        raise StopAsyncIteration

    async def aclose(self) -> None:
        digests, self._digests = self._digests, []
        self._modules.release(digests)


def _head(name: str, size: int) -> bytes:
    return b"%d %d\n%s" % (len(name.encode()), size, name.encode())
