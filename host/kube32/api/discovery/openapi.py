"""Serves OpenAPI v3 at /openapi/v3, one document for each group and version, and v2 at /openapi/v2.

kubectl's apply, create and explain read v3, and v2 in protobuf for kinds that they do not find there. They need
x-kubernetes-group-version-kind on operations and schemas, the query parameter fieldValidation on each PATCH, and
merge keys on lists.
"""

from functools import partial

from kube32.api.custom import openapi as custom
from kube32.api.custom.resource import CustomResource
from kube32.api.discovery import openapi_paths, openapi_protobuf, openapi_schemas
from kube32.api.discovery.discovery import version_info
from kube32.api.discovery.documents import Document, document
from kube32.api.http import Request, Response
from kube32.api.schema.catalog import Catalog
from kube32.api.status import not_acceptable
from kube32.api.tables import YAML, accepted
from kube32.model.objects import Obj

# YAML is made of JSON in server.py.
_JSON = ("application/json", "application/*", "*/*", YAML)
_V3, _V2 = "/openapi/v3", "/openapi/v2"


def handle(catalog: Catalog, path: str, request: Request) -> Response | None:
    """Answers a GET below /openapi. Returns None for unknown paths. Raises ApiFailure 406 if JSON is not accepted."""
    path = path.rstrip("/")
    name = path.removeprefix(f"{_V3}/")
    if path not in (_V2, _V3) and name not in _names(catalog):
        return None
    known = request.headers.get("If-None-Match") or ""
    forms = (*_JSON, *openapi_protobuf.MEDIA_TYPES) if path == _V2 else _JSON
    wanted = [media for media, _ in accepted(request.headers.get("Accept") or "*/*") if media in forms]
    if not wanted:
        raise not_acceptable()
    if wanted[0] in openapi_protobuf.MEDIA_TYPES:
        found = catalog.derived("swagger protobuf", lambda: _swagger_protobuf(catalog))
        return found.response(known, content_type=openapi_protobuf.MEDIA_TYPE)
    if path == _V2:
        return catalog.derived("swagger", lambda: _swagger(catalog)).response(known)
    if path == _V3:
        return catalog.derived("openapi", lambda: _index(catalog)).response(known)
    found, asked = _document(catalog, *_names(catalog)[name]), request.q("hash")
    if asked and asked != found.etag:
        # The hash belongs to an older document: redirect the client to the current one.
        return Response(301, b"", {"Location": _url(name, found)})
    return found.response(known, immutable=bool(asked))


def _url(name: str, found: Document) -> str:
    return f"{_V3}/{name}?hash={found.etag}"


def _index(catalog: Catalog) -> Document:
    paths = {
        name: {"serverRelativeURL": _url(name, _document(catalog, *found))}
        for name, found in _names(catalog).items()
    }
    return document({"paths": paths})


def _names(catalog: Catalog) -> dict[str, tuple[str, str]]:
    """Returns group and version of each document by its name in the index ("api/v1", "apis/kube32.io/v1")."""
    return catalog.derived(
        "openapi names",
        lambda: {f"apis/{g}/{v}" if g else f"api/{v}": (g, v) for g, v in catalog.group_versions()},
    )


def _document(catalog: Catalog, group: str, version: str) -> Document:
    return catalog.derived(("openapi", version), lambda: document(_v3(catalog, group, version)), group=group)


def _info() -> Obj:
    return {"title": "Kube32", "version": version_info()["gitVersion"]}


def _v3(catalog: Catalog, group: str, version: str) -> Obj:
    resources = catalog.resources_of(group, version)
    return {
        "openapi": "3.0.0",
        "info": _info(),
        "components": {
            "securitySchemes": {"BearerToken": {"type": "http", "scheme": "bearer"}},
            "schemas": openapi_schemas.shared_first(openapi_schemas.components(resources)),
        },
        "paths": openapi_paths.paths(resources, catalog.profile),
    }


def _swagger(catalog: Catalog) -> Document:
    """Returns one Swagger 2.0 document for all groups, for tools that cannot read v3."""
    definitions: Obj = {}
    paths: Obj = {}
    for group, version in catalog.group_versions():
        made, more = _swagger_parts(catalog, group, version)
        paths.update(made)
        definitions.update(more)
    return document({**_swagger_head(), "paths": paths, "definitions": definitions})


def _swagger_protobuf(catalog: Catalog) -> Document:
    """Returns the same in protobuf. The parts of a group are encoded again only when its kinds change."""
    encode = openapi_protobuf.encode

    def part(group: str, version: str) -> tuple[bytes, dict[str, bytes]]:
        paths, schemas = _swagger_parts(catalog, group, version)
        return encode({"paths": paths}), {
            n: encode({"definitions": {n: schema}}) for n, schema in schemas.items()
        }

    body = [encode(_swagger_head())]
    definitions: dict[str, bytes] = {}
    for group, version in catalog.group_versions():
        paths, more = catalog.derived(
            ("swagger protobuf", version), partial(part, group, version), group=group
        )
        body.append(paths)
        definitions.update(more)
    return Document.of(b"".join((*body, *definitions.values())))


def _swagger_head() -> Obj:
    return {
        "swagger": "2.0",
        "info": _info(),
        "securityDefinitions": {"BearerToken": {"type": "apiKey", "name": "authorization", "in": "header"}},
        "security": [{"BearerToken": []}],
    }


def _swagger_parts(catalog: Catalog, group: str, version: str) -> tuple[Obj, Obj]:
    """Returns the paths and definitions of one API version in Swagger 2.0."""

    def make() -> tuple[Obj, Obj]:
        resources = catalog.resources_of(group, version)
        paths = openapi_paths.paths(resources, catalog.profile)
        schemas = openapi_schemas.components(resources)
        for resource in resources:
            if isinstance(resource, CustomResource):
                schemas[resource.openapi] = custom.component_v2(resource)
        schemas = openapi_schemas.to_v2(schemas)
        return {path: openapi_paths.to_v2(item) for path, item in paths.items()}, schemas

    return catalog.derived(("swagger", version), make, group=group)
