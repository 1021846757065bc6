"""The discovery and OpenAPI documents that the firmware embeds. The simulator's own handlers produce them."""

import zlib
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cache

import orjson

from kube32.api.discovery import discovery, openapi, openapi_protobuf
from kube32.api.discovery.documents import Document, document
from kube32.api.http import Request
from kube32.api.rbac import aggregation
from kube32.api.schema.catalog import Catalog
from kube32.contract import RESOURCES
from kube32.contract.rbac import builtin_bindings, builtin_roles

# The firmware answers reviews only about the caller.
_NOT_SERVED = ("SubjectAccessReview", "LocalSubjectAccessReview", "TokenReview")
_AGGREGATED = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
_JSON = "application/json"
_GZIP_WINDOW = 31


@dataclass(frozen=True, slots=True)
class Embedded:
    """A document. `etag` is that of its uncompressed content."""

    path: str
    content_type: str
    etag: str
    body: bytes
    is_gzip: bool = False


@cache
def catalog() -> Catalog:
    """The kinds that the firmware serves. The second form of a kind is read-only there."""
    served = (replace(r, verbs=("get", "list", "watch")) if r.form else r for r in RESOURCES)
    return Catalog("board-psram", resources=(r for r in served if r.kind not in _NOT_SERVED))


def embedded(platform: str | None) -> list[Embedded]:
    """All documents. `platform` is shown by /version; None is this machine."""
    version = document(discovery.version_info() | ({"platform": platform} if platform else {}))
    return [Embedded("/version", _JSON, version.etag, version.body), *_of_kinds()]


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
def _of_kinds() -> tuple[Embedded, ...]:
    return (*_discovery(), *_openapi())


def _discovery() -> Iterator[Embedded]:
    root = _get("/")
    yield root
    yield from (_get(path) for path in orjson.loads(root.body)["paths"] if path.startswith("/api"))
    yield from (_get(path, _AGGREGATED) for path in ("/api", "/apis"))


def _openapi() -> Iterator[Embedded]:
    index = _get("/openapi/v3")
    yield index
    yield from (_get(f"/openapi/v3/{name}", compress=True) for name in orjson.loads(index.body)["paths"])
    yield _get("/openapi/v2", openapi_protobuf.MEDIA_TYPE, compress=True)


def _get(path: str, accept: str = _JSON, *, compress: bool = False) -> Embedded:
    request = Request("GET", path, headers={"Accept": accept})
    response = discovery.handle(catalog(), path, accept) or openapi.handle(catalog(), path, request)
    assert response is not None
    assert isinstance(response.body, bytes)
    # zlib's gzip header has no timestamp, so the bytes are reproducible.
    body = zlib.compress(response.body, 9, _GZIP_WINDOW) if compress else response.body
    return Embedded(path, accept, Document.of(response.body).etag, body, compress)
