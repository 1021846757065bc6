"""The API client: Kubernetes verbs on plain JSON objects, over any Transport.

A kind is named as in the contract ("Pod"), or by its Resource, which discovery also has for custom kinds.
"""

import re
from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import aclosing
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any, cast
from urllib.parse import quote

import orjson

from kube32.client.stream import json_lines
from kube32.client.transport import Body, ClientResponse, Query, Transport
from kube32.contract import CONSTANTS, Constants, Resource, resource_of
from kube32.model.objects import Obj
from kube32.system import virtual_time

JsonPatch = list[Obj]
WatchItem = tuple[str, Obj]

_PATCH_TYPES = {
    "merge": "application/merge-patch+json",
    "json": "application/json-patch+json",
    "strategic": "application/strategic-merge-patch+json",
}
_JSON = {"Accept": "application/json"}
_LIST_PAGE = 500
_WARNING = re.compile(r'299 \S+ "((?:[^"\\]|\\.)*)"')
# A watch has lost its server if even bookmarks are late by this much.
_BOOKMARK_SLACK_MS = 10_000


class ApiError(Exception):
    """The API server refused a request. `body` is the whole Status; `code`, `reason` and `message` are from it."""

    def __init__(
        self, code: int, reason: str, message: str, body: Obj | None = None, retry_after_s: float = 0
    ) -> None:
        super().__init__(message or f"HTTP {code} {reason}".strip())
        self.code = code
        self.reason = reason
        self.message = message
        self.body: Obj = body if body is not None else {}
        self.retry_after_s = retry_after_s

    @property
    def is_not_found(self) -> bool:
        """Whether the object does not exist, or its kind does not."""
        return self.code == HTTPStatus.NOT_FOUND

    @property
    def is_conflict(self) -> bool:
        """Whether the object exists already, or is no longer the one that the request was about."""
        return self.code == HTTPStatus.CONFLICT

    @property
    def is_outdated(self) -> bool:
        """Whether the object has gone or changed meanwhile: look at it again before the next write."""
        return self.is_not_found or self.is_conflict

    @property
    def is_temporary(self) -> bool:
        """Whether the server was busy or at fault: the same request may succeed later."""
        return self.code == HTTPStatus.TOO_MANY_REQUESTS or self.code >= HTTPStatus.INTERNAL_SERVER_ERROR

    def has_cause(self, reason: str) -> bool:
        """Whether the Status, or the refusal of a kubelet, has this one of `text.causes`."""
        details = self.body.get("details")
        causes = details.get("causes") if isinstance(details, dict) else None
        return self.body.get("cause") == reason or (
            isinstance(causes, list)
            and any(isinstance(c, dict) and c.get("reason") == reason for c in causes)
        )

    @classmethod
    def from_status(
        cls, code: int, body: bytes | Obj, headers: Mapping[str, str] | None = None
    ) -> "ApiError":
        """Makes the error of an answer. A body that is not a Status becomes the message."""
        status: Any = body
        if isinstance(body, bytes):
            try:
                status = orjson.loads(body)
            except orjson.JSONDecodeError:
                status = None
        if not isinstance(status, dict):
            words = body.decode("utf-8", "replace").strip() if isinstance(body, bytes) else ""
            status = {"message": words[:1000]}
        after = (headers or {}).get("Retry-After", "")
        return cls(
            int(status.get("code") or code),
            str(status.get("reason") or ""),
            str(status.get("message") or ""),
            status,
            float(after) if after.isdigit() else 0,
        )


@dataclass(frozen=True, slots=True)
class ObjectList:
    """The result of a LIST. Each item has its kind and apiVersion; watch from `resource_version`."""

    items: list[Obj]
    resource_version: str


def _resource(kind: str | Resource) -> Resource:
    return resource_of(kind) if isinstance(kind, str) else kind


def _path(resource: Resource, namespace: str, name: str = "", subresource: str = "") -> str:
    space = quote(namespace, safe="")
    if not name:
        return resource.collection_path(space)
    return resource.object_path(space, quote(name, safe=""), subresource)


def _object_path(kind: str | Resource, namespace: str, name: str, subresource: str = "") -> str:
    """An empty name, as of a variable that a script has not set, would mean all objects: to delete, for example."""
    resource = _resource(kind)
    if not name:
        raise ApiError(HTTPStatus.BAD_REQUEST, "BadRequest", f"the name of the {resource.kind} is empty")
    return _path(resource, namespace, name, subresource)


def _typed(resource: Resource, item: Obj, metadata_only: bool) -> Obj:
    """Sets kind and apiVersion, which items of a list may lack, and which metadata alone has of its own."""
    if metadata_only:
        item["kind"], item["apiVersion"] = resource.kind, resource.api_version
    else:
        item.setdefault("kind", resource.kind)
        item.setdefault("apiVersion", resource.api_version)
    return item


def _accept(suffix: str, metadata_only: bool) -> str:
    """The Accept header. Servers that do not know PartialObjectMetadata send whole objects."""
    plain = _JSON["Accept"]
    if not metadata_only:
        return plain
    return f"{plain};as=PartialObjectMetadata{suffix};g=meta.k8s.io;v=v1,{plain}"


def _selectors(label_selector: str, field_selector: str) -> dict[str, str]:
    query = {"labelSelector": label_selector, "fieldSelector": field_selector}
    return {k: v for k, v in query.items() if v}


class ApiClient:
    """The verbs of one API server.

    They raise ApiError if it refuses, TransportError or TimeoutError if it does not answer. `bookmark_s` is how often
    the server sends bookmarks, if it is not ours: Kubernetes does once a minute.
    """

    def __init__(
        self, transport: Transport, limits: Constants = CONSTANTS, *, bookmark_s: float | None = None
    ) -> None:
        self.transport = transport
        every_ms = limits.watch_bookmark_ms if bookmark_s is None else bookmark_s * 1000
        self._idle_s = (every_ms + _BOOKMARK_SLACK_MS) / 1000
        # Kubernetes sends none for a kind of which nothing has changed since it was started.
        self._may_be_silent = bookmark_s is not None

    async def get(self, kind: str | Resource, name: str, namespace: str = "") -> Obj:
        """Returns an object."""
        return await self._call("GET", _object_path(kind, namespace, name))

    async def find(self, kind: str | Resource, name: str, namespace: str = "") -> Obj | None:
        """Returns an object, or None if the API server says that it does not exist. A proxy's 404 is an error."""
        try:
            return await self.get(kind, name, namespace)
        except ApiError as error:
            if error.is_not_found and (error.body.get("details") or {}).get("name") == name:
                return None
            raise

    async def list(
        self,
        kind: str | Resource,
        namespace: str = "",
        *,
        label_selector: str = "",
        field_selector: str = "",
        metadata_only: bool = False,
    ) -> ObjectList:
        """Returns every object of a namespace, or of all namespaces. Long lists are read in pages.

        With `metadata_only` the objects have apiVersion, kind and metadata, nothing else.
        """
        resource = _resource(kind)
        query = {**_selectors(label_selector, field_selector), "limit": str(_LIST_PAGE)}
        items: list[Obj] = []
        while True:
            page = await self._call(
                "GET", _path(resource, namespace), query=query, accept=_accept("List", metadata_only)
            )
            for item in page.get("items") or []:
                items.append(_typed(resource, item, metadata_only))
            metadata = page.get("metadata") or {}
            if not metadata.get("continue"):
                return ObjectList(items, str(metadata.get("resourceVersion", "")))
            query["continue"] = metadata["continue"]

    async def create(
        self, kind: str | Resource, obj: Obj, namespace: str = "", subresource: str = "", name: str = ""
    ) -> Obj:
        """Creates an object, or POSTs the body of a subresource if `name` and `subresource` are given."""
        space = namespace or obj.get("metadata", {}).get("namespace", "")
        return await self._call("POST", _path(_resource(kind), space, name, subresource), obj)

    async def update(
        self, kind: str | Resource, obj: Obj, subresource: str = "", *, dry_run: bool = False
    ) -> Obj:
        """Replaces an object or one of its subresources. The server checks a resourceVersion in it."""
        meta = obj["metadata"]
        path = _object_path(kind, meta.get("namespace", ""), meta["name"], subresource)
        return await self._call("PUT", path, obj, query={"dryRun": "All"} if dry_run else None)

    async def patch(
        self,
        kind: str | Resource,
        name: str,
        patch: Obj | JsonPatch,
        namespace: str = "",
        *,
        subresource: str = "",
        type: str = "merge",
    ) -> Obj:
        """Patches an object or one of its subresources; `type` is merge, json or strategic."""
        path = _object_path(kind, namespace, name, subresource)
        return await self._call("PATCH", path, patch, content_type=_PATCH_TYPES[type])

    async def apply(
        self,
        kind: str | Resource,
        obj: Obj,
        namespace: str = "",
        *,
        manager: str,
        dry_run: bool = False,
        warn: Callable[[str], None] | None = None,
    ) -> Obj:
        """Applies an object on the server's side: creates it, or changes what it says. `manager` owns these fields.

        With `dry_run` the server only says whether it would. `warn` gets each of the server's warnings.
        """
        return await self._call(
            "PATCH",
            _object_path(kind, namespace, obj["metadata"]["name"]),
            obj,
            query={"fieldManager": manager, "force": "true", **({"dryRun": "All"} if dry_run else {})},
            content_type="application/apply-patch+yaml",
            warn=warn,
        )

    async def delete(
        self,
        kind: str | Resource,
        name: str,
        namespace: str = "",
        *,
        uid: str = "",
        resource_version: str = "",
        grace_s: int | None = None,
        propagation: str = "",
    ) -> Obj:
        """Deletes an object, if it still has the `uid` and `resource_version` given. `grace_s` 0 removes a pod at once.

        `propagation` is Background, Foreground or Orphan; "" leaves the choice to the server.
        """
        options: Obj = {"kind": "DeleteOptions", "apiVersion": "v1"}
        conditions = {k: v for k, v in (("uid", uid), ("resourceVersion", resource_version)) if v}
        if conditions:
            options["preconditions"] = conditions
        if grace_s is not None:
            options["gracePeriodSeconds"] = grace_s
        if propagation:
            options["propagationPolicy"] = propagation
        return await self._call("DELETE", _object_path(kind, namespace, name), options)

    async def delete_collection(
        self, kind: str | Resource, namespace: str = "", *, label_selector: str = "", propagation: str = ""
    ) -> None:
        """Deletes every object of a namespace, or all of a cluster-scoped kind."""
        options: Obj = {"kind": "DeleteOptions", "apiVersion": "v1"}
        if propagation:
            options["propagationPolicy"] = propagation
        path = _path(_resource(kind), namespace)
        await self._call("DELETE", path, options, query=_selectors(label_selector, ""))

    async def watch(
        self,
        kind: str | Resource,
        namespace: str = "",
        *,
        resource_version: str = "",
        label_selector: str = "",
        field_selector: str = "",
        timeout_s: float | None = None,
        bookmarks: bool = True,
        metadata_only: bool = False,
    ) -> AsyncGenerator[WatchItem, None]:
        """Yields (type, object) until the server ends the stream. Raises ApiError for an ERROR event.

        With bookmarks our server is never silent for long; if it is, the stream is dead and TimeoutError is raised. A
        stream of Kubernetes, which may be silent, just ends then: the next one finds out.
        """
        bookmarks = bookmarks and not virtual_time.is_steady()
        query = {"watch": "1", **_selectors(label_selector, field_selector)}
        if resource_version:
            query["resourceVersion"] = resource_version
        if bookmarks:
            query["allowWatchBookmarks"] = "true"
        if timeout_s is not None:
            query["timeoutSeconds"] = str(max(1, round(timeout_s)))
        idle_s = self._idle_s if bookmarks else None
        resource = _resource(kind)
        headers = {"Accept": _accept("", metadata_only)}
        response = await self.raw(
            "GET", _path(resource, namespace), query=query, headers=headers, timeout_s=None
        )
        async with response:
            await self.check(response)
            async with aclosing(self._frames(response, idle_s)) as frames:
                async for frame in frames:
                    if frame["type"] == "ERROR":
                        raise ApiError.from_status(HTTPStatus.INTERNAL_SERVER_ERROR, frame["object"])
                    obj = frame["object"]
                    yield frame["type"], _typed(resource, obj, True) if metadata_only else obj

    async def _frames(self, response: ClientResponse, idle_s: float | None) -> AsyncGenerator[Obj, None]:
        try:
            async with aclosing(json_lines(response, idle_s)) as frames:
                async for frame in frames:
                    yield frame
        except TimeoutError:
            if not self._may_be_silent:
                raise

    async def raw(
        self,
        method: str,
        path: str,
        *,
        query: Query | None = None,
        headers: Mapping[str, str] | None = None,
        body: Body | None = None,
        timeout_s: float | None = 30,
    ) -> ClientResponse:
        """Sends any request. The caller checks the status, for example with `check`, and closes the response."""
        return await self.transport.send(
            method, path, query=query, headers=headers, body=body, timeout_s=timeout_s
        )

    async def check(self, response: ClientResponse) -> None:
        """Raises ApiError, with the Status of the body, unless the response is a success."""
        if response.status // 100 != 2:
            raise ApiError.from_status(response.status, await response.read(), response.headers)

    async def _call(
        self,
        method: str,
        path: str,
        body: Obj | JsonPatch | None = None,
        *,
        query: Query | None = None,
        content_type: str = "application/json",
        accept: str = _JSON["Accept"],
        warn: Callable[[str], None] | None = None,
    ) -> Obj:
        headers = {"Accept": accept}
        if body is not None:
            headers["Content-Type"] = content_type
        response = await self.raw(
            method, path, query=query, headers=headers, body=None if body is None else orjson.dumps(body)
        )
        async with response:
            await self.check(response)
            if warn:
                for quoted in _WARNING.findall(",".join(response.headers.getall("Warning", ()))):
                    warn(re.sub(r"\\(.)", r"\1", quoted))
            return cast(Obj, orjson.loads(await response.read()))
