"""The discovery and OpenAPI documents that the firmware embeds. The simulator's own handlers produce them."""

import struct
import zlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache
from itertools import pairwise

import orjson

from kube32.api.discovery import discovery, openapi, openapi_protobuf
from kube32.api.discovery.documents import Document, document
from kube32.api.http import Request
from kube32.api.rbac import aggregation
from kube32.api.schema.catalog import Catalog
from kube32.contract import RESOURCES
from kube32.contract.rbac import builtin_bindings, builtin_roles
from kube32_build.generate import delta

# The firmware answers reviews only about the caller.
_NOT_SERVED = ("SubjectAccessReview", "LocalSubjectAccessReview", "TokenReview")
_AGGREGATED = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
_JSON = "application/json"
# DEFLATE at its best level, without a timestamp (RFC 1952).
_GZIP_HEADER = b"\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\xff"
# A shorter shared part saves less than its own Huffman tables cost.
_SHORTEST_SEGMENT = 4096


@dataclass(frozen=True, slots=True)
class Embedded:
    """A document. `etag` is that of its uncompressed content, and `body` is what the firmware sends.

    `segments` is what it stores: consecutive parts of a gzip body, which documents may share, or else the
    body's delta from `base()`. /version has no segments, because the image itself holds its body.
    """

    path: str
    content_type: str
    etag: str
    body: bytes
    is_gzip: bool = False
    segments: tuple[bytes, ...] = ()


@cache
def catalog() -> Catalog:
    """The kinds that the firmware serves. The second form of a kind is read-only there."""
    served = (replace(r, verbs=("get", "list", "watch")) if r.form else r for r in RESOURCES)
    return Catalog("board-psram", resources=(r for r in served if r.kind not in _NOT_SERVED))


def embedded(platform: str | None) -> list[Embedded]:
    """All documents. `platform` is shown by /version; None is this machine."""
    version = document(discovery.version_info() | ({"platform": platform} if platform else {}))
    return [Embedded("/version", _JSON, version.etag, version.body), *of_kinds()]


@cache
def base() -> bytes:
    """The dictionary of the documents that are sent uncompressed: a typical group and resource list."""
    return _get("/apis/batch") + _get("/apis/batch/v1")


@cache
def grants_by_group() -> str:
    """JSON with the built-in RBAC bindings of each group, and the aggregated rules of their roles."""
    rules = {role["metadata"]["name"]: role["rules"] for role in aggregation.filled(builtin_roles())}
    grants: dict[str, list[object]] = {}
    for binding in builtin_bindings():
        role = binding["roleRef"]["name"]
        for group in binding["subjects"]:
            grant = {"binding": binding["metadata"]["name"], "role": role, "rules": rules[role]}
            grants.setdefault(group["name"], []).append(grant)
    return orjson.dumps(grants).decode()


@cache
def of_kinds() -> tuple[Embedded, ...]:
    """All documents but /version."""
    return (*_discovery(), *_openapi())


def _discovery() -> Iterator[Embedded]:
    paths = [path for path in orjson.loads(_get("/"))["paths"] if path.startswith("/api")]
    yield from (_plain(path, _JSON, _get(path)) for path in ("/", *paths))
    yield from (_plain(path, _AGGREGATED, _get(path, _AGGREGATED)) for path in ("/api", "/apis"))


def _openapi() -> Iterator[Embedded]:
    index = _get("/openapi/v3")
    yield _plain("/openapi/v3", _JSON, index)
    bodies = {name: _get(f"/openapi/v3/{name}") for name in orjson.loads(index)["paths"]}
    for name, body in bodies.items():
        yield _gzipped(f"/openapi/v3/{name}", _JSON, body, [b for b in bodies.values() if b is not body])
    yield _gzipped(
        "/openapi/v2", openapi_protobuf.MEDIA_TYPE, _get("/openapi/v2", openapi_protobuf.MEDIA_TYPE)
    )


def _plain(path: str, content_type: str, body: bytes) -> Embedded:
    return Embedded(path, content_type, Document.of(body).etag, body, False, (delta.encode(base(), body),))


def _gzipped(path: str, content_type: str, body: bytes, others: Sequence[bytes] = ()) -> Embedded:
    """Ends a segment where a prefix that is shared with `others` ends, so that theirs are the same bytes."""
    cuts = [0]
    for shared in sorted(_common_prefix(body, other) for other in others):
        if shared - cuts[-1] >= _SHORTEST_SEGMENT:
            cuts.append(shared)
    segments = [
        delta.encode(body[:start], body[start:end], is_last=end is None)
        for start, end in pairwise([*cuts, None])
    ]
    segments[0] = _GZIP_HEADER + segments[0]
    segments[-1] += struct.pack("<II", zlib.crc32(body), len(body))
    return Embedded(path, content_type, Document.of(body).etag, b"".join(segments), True, tuple(segments))


def _common_prefix(first: bytes, second: bytes) -> int:
    return next((at for at, (a, b) in enumerate(zip(first, second, strict=False)) if a != b), 0)


def _get(path: str, accept: str = _JSON) -> bytes:
    request = Request("GET", path, headers={"Accept": accept})
    response = discovery.handle(catalog(), path, accept) or openapi.handle(catalog(), path, request)
    assert response is not None
    assert isinstance(response.body, bytes)
    return response.body
