"""`Call`, one request for a stored kind as its handler sees it, and helpers for dry runs and responses."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

from kube32.api import tables
from kube32.api.cluster import Cluster
from kube32.api.custom.resource import CustomResource
from kube32.api.data.inline_modules import CARRIERS, InlineModules
from kube32.api.http import Request, Response, UserInfo
from kube32.api.kinds.strategy import Strategy
from kube32.api.routes import RequestInfo
from kube32.api.schema import bodies
from kube32.api.status import Cause, bad_request, dump, invalid, not_found
from kube32.contract import NAMES, STORED, Limits, Resource
from kube32.model.objects import Obj
from kube32.store import Entry, ReadingStore, Store, WatchHub


@dataclass(slots=True)
class Call:
    """One request for a stored kind, with everything its handler needs.

    `warnings` are sent in the Warning header. `applied` are the managedFields that a server-side apply has
    already computed for the object that it writes.
    """

    cluster: Cluster
    request: Request
    info: RequestInfo
    resource: Resource
    user: UserInfo
    warnings: list[str] = field(default_factory=list)
    applied: list[Obj] | None = None
    _modules: InlineModules | None = None
    sent: bytes = b""
    """The request body, once `body` has read it."""

    @property
    def notes(self) -> list[str]:
        """The texts of the response's Warning header."""
        old = self.resource.deprecation if isinstance(self.resource, CustomResource) else ""
        return [old, *self.warnings] if old else self.warnings

    @property
    def strategy(self) -> Strategy:
        """The rules of the kind."""
        return self.cluster.kinds.of(self.resource)

    @property
    def store(self) -> Store:
        """The object store."""
        return self.cluster.store

    @property
    def reads(self) -> ReadingStore:
        """The store to read from: committed objects, or the computed ones for kinds that are computed."""
        return self.cluster.reader(self.resource)[0]

    @property
    def agent(self) -> bool:
        """Whether a node or a controller sent the request. The journal may write their changes with a delay."""
        return self.user.name.startswith((NAMES.user_node_prefix, NAMES.user_controller_prefix))

    @property
    def hub(self) -> WatchHub:
        """The hub that serves watches of this kind."""
        return self.cluster.reader(self.resource)[1]

    @property
    def limits(self) -> Limits:
        """The server's limits."""
        return self.cluster.limits

    @property
    def key(self) -> str:
        """The store key of the object in the URL path."""
        return self.resource.object_key(self.info.namespace, self.info.name)

    @property
    def prefix(self) -> str:
        """The common prefix of the store keys of the collection in the URL path."""
        return (
            f"{self.resource.prefix}{self.info.namespace}/" if self.info.namespace else self.resource.prefix
        )

    def existing(self, name: str = "") -> Entry:
        """Returns the object in the URL path, or `name` in the same collection. Raises ApiFailure 404.

        A write gets the newest version, even if it is not committed yet. An older one would cause a conflict.
        """
        name = name or self.info.name
        source = self.store if self.info.verb != "get" and self.resource.storage == STORED else self.reads
        entry = source.get(self.resource.object_key(self.info.namespace, name))
        if entry is None:
            raise not_found(self.resource, name)
        return self.strategy.shown(self.resource, entry)

    async def body(self) -> bytes:
        """Returns the request body. Raises ApiFailure 413 if it is larger than `api_body_bytes`.

        Long modules in pods and their templates do not count, and are taken out.
        """
        if self.resource.builtin not in CARRIERS:
            self.sent = await self.request.body(self.limits.api_body_bytes)
        else:
            self._modules = InlineModules(self.cluster.modules, self.limits)
            self.sent = await self._modules.body(self.request)
        return self.sent

    async def take_modules(self, value: Any) -> bool:
        """Takes modules out of a parsed object or patch, in place. Returns whether there were any."""
        return self._modules is not None and await self._modules.take(value)

    @property
    def brought_modules(self) -> bool:
        """Whether there were modules in the body."""
        return self._modules is not None and self._modules.held

    def end(self) -> None:
        """The request is over: modules that it brought stay only if an object names them."""
        if self._modules is not None:
            self._modules.release()

    async def object(self) -> Obj:
        """Decodes the request body as an object of the requested kind. Raises ApiFailure 400, 413 or 415."""
        data, media = await self.body(), bodies.media_type(self.request)
        obj = bodies.decode(data, media, self.resource, self.limits)
        await self.take_modules(obj)
        self.check_fields(obj, data if media == bodies.JSON else None)
        return obj

    def check_fields(self, obj: Obj, raw: bytes | None = None) -> None:
        """Decodes an object against its schema and treats unknown fields as fieldValidation asks.

        Raises ApiFailure 400.
        """
        mode = self.request.q("fieldValidation") if self.request.query_string else ""
        try:
            self.warnings.extend(self.strategy.check_fields(self.resource, obj, mode, raw))
        except RecursionError:
            raise bad_request(f"the {self.resource.kind} is nested too deeply") from None


def is_dry_run(call: Call) -> bool:
    """Whether the request is a dry run, which stores nothing. Raises ApiFailure 422 if dryRun is not "All"."""
    return dry_run_of(call.request.query.get("dryRun", ()))


def dry_run_of(values: Iterable[Any]) -> bool:
    """Whether these values of dryRun ask for a dry run. Raises ApiFailure 422 for any value other than "All"."""
    found = [v for v in values if v != ""]
    for value in found:
        if value != "All":
            cause = Cause(
                "dryRun",
                "FieldValueNotSupported",
                f'Unsupported value: "{value}": supported values: "All"',
            )
            raise invalid("Options", "", [cause])
    return bool(found)


def answer(call: Call, status: int, entry: Entry) -> Response:
    """Returns one object in the format that the Accept header asks for. JSON is sent as it is stored."""
    accept = call.request.headers.get("Accept")
    view = tables.View.JSON if accept is None else tables.negotiate(accept)
    if view is tables.View.JSON:
        body = entry.value
    elif view.is_table:
        include = tables.include_of(call.request.q("includeObject"))
        body = dump(tables.row(call.resource, entry.obj, include, view=view))
    else:
        body = dump(tables.partial(entry.obj, view))
    return Response(status, body, warning_headers(call.notes))


def answer_unstored(call: Call, obj: Obj) -> Response:
    """Returns 201 with an object that is never stored, such as a review. Raises ApiFailure 406 if a Table is wanted."""
    view = tables.negotiate(call.request.headers.get("Accept") or "", with_tables=False)
    shown = tables.partial(obj, view) if view.is_partial else obj
    return Response(201, dump(shown), warning_headers(call.warnings))


def warning_headers(warnings: list[str]) -> dict[str, str]:
    """Returns the Warning header, with one value for each text. kubectl prints them."""
    if not warnings:
        return {}
    quoted = (w.replace("\\", "\\\\").replace('"', '\\"') for w in warnings)
    values = (f'299 - "{"".join(c if c.isprintable() else "?" for c in w)}"' for w in quoted)
    return {"Warning": ", ".join(values)}


def unstored(key: str, obj: Obj, revision: int) -> Entry:
    """Returns the object as it would be stored: the response of a dry run."""
    return Entry(key, dump(obj), revision)
