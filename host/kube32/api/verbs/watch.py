"""Handles WATCH: streams changes, one JSON object on each line.

Implements "Versions and watches" of the specification. When a stream ends, the client continues from the last
resourceVersion it has seen.
"""

import asyncio
from collections.abc import AsyncIterator, Callable
from dataclasses import replace
from typing import Any

from kube32.api import selectors, tables
from kube32.api.call import Call, warning_headers
from kube32.api.http import Response
from kube32.api.status import (
    ApiFailure,
    bad_request,
    dump,
    expired,
    internal,
    not_acceptable,
    too_many_requests,
)
from kube32.api.verbs import lists
from kube32.contract import NAMES, Resource, text
from kube32.store import SlowWatcher, TooManyStreams, WatchEvent, WatchExpired, WatchStream
from kube32.system import virtual_time

_FRAME_BYTES = 65536
_INITIAL_END = "k8s.io/initial-events-end"
Encode = Callable[[WatchEvent], bytes]


def handle(call: Call) -> Response:
    """Returns 200 with the stream.

    If the resourceVersion is too old, the stream has a single ERROR event. Raises ApiFailure 400, 406, 422, 429
    or 504.
    """
    request = call.request
    match = selectors.match_of(call.resource, request.q("labelSelector"), request.q("fieldSelector"))
    bookmarks = request.flag("allowWatchBookmarks")
    accept = request.headers.get("Accept") or ""
    view = tables.negotiate(accept)
    if tables.YAML in accept and view is tables.View.JSON and "json" not in accept and "*/*" not in accept:
        raise not_acceptable()  # there is no YAML in frames
    include = tables.include_of(request.q("includeObject")) if view.is_table else ""
    initial = _initial_events(call)
    since = _since(call, initial)
    name = selectors.selected_name(request.q("fieldSelector"))
    one = bool(name) and (bool(call.info.namespace) or not call.resource.namespaced)
    is_node = call.user.name.startswith(NAMES.user_node_prefix)
    timeout_s = _timeout_s(call)  # it may raise, so the stream must not be open yet
    try:
        stream = call.hub.open(
            call.prefix + name if one else call.prefix,
            resource_prefix=call.resource.prefix,
            since=since,
            match=match,
            bookmarks=bookmarks,
            initial_events_end=initial is True,
            counted=request.remote,
            node=is_node,
            identity=(call.user.name, call.prefix, request.q("fieldSelector")) if is_node else None,
        )
    except TooManyStreams as error:
        raise too_many_requests(str(error)) from None
    except WatchExpired as error:
        message = str(error)
        if error.asked > call.reads.revision:
            message = text.answers.future(asked=error.asked, current=call.reads.revision)
        return Response(200, _only(_error_frame(expired(message))))
    encode = _encoder(call.resource, view, include)
    if not call.resource.builtin or call.resource.form:
        encode = _shown(call, encode)
    frames = Frames(stream, encode, timeout_s)
    return Response(200, frames, warning_headers(call.notes))


def _initial_events(call: Call) -> bool | None:
    """Returns sendInitialEvents, or None if it is not set. Raises ApiFailure 422 if options contradict each other."""
    request = call.request
    match, sent = request.q("resourceVersionMatch"), request.q("sendInitialEvents")
    if not sent:
        if match:
            raise lists.forbidden_option(text.requests.match_in_watch())
        return None
    if match != "NotOlderThan":
        if match:
            raise lists.unsupported_match(match, ("NotOlderThan",))
        raise lists.forbidden_option(text.requests.initial_events_match())
    if not request.flag("sendInitialEvents"):
        return False
    if not request.flag("allowWatchBookmarks"):
        raise lists.forbidden_option(text.requests.initial_events_bookmarks(), "sendInitialEvents")
    return True


def _since(call: Call, initial: bool | None) -> int | None:
    """Returns the revision to start from, or None to start with all existing objects."""
    value = call.request.q("resourceVersion")
    if initial:
        lists.check_version(call.reads, value)
        return None
    if value in ("", "0"):
        return call.reads.revision if initial is False else None
    return lists.version_number(value)


def _timeout_s(call: Call) -> float:
    longest = virtual_time.stretched(call.limits.watch_timeout_ms / 1000)
    value = call.request.q("timeoutSeconds")
    if not value:
        return longest
    if not value.isascii() or not value.isdigit() or len(value) > 10:
        raise bad_request(text.requests.bad_timeout(value=value))
    return min(int(value) or longest, longest)


class Frames:
    """The response body of a watch. Events that are ready at the same time are sent together."""

    def __init__(self, stream: WatchStream, encode: Encode, timeout_s: float) -> None:
        self._stream = stream
        self._encode = encode
        self._ended = False
        self._timer = asyncio.get_running_loop().call_later(timeout_s, stream.close)

    def __aiter__(self) -> "Frames":
        return self

    async def __anext__(self) -> bytes:
        if self._ended:
            raise StopAsyncIteration
        try:
            event = await anext(self._stream)
        except SlowWatcher:
            await self.aclose()
            raise StopAsyncIteration from None
        except StopAsyncIteration:
            await self.aclose()
            raise
        frame = self._encoded(event)
        parts, size = [frame], len(frame)
        while size < _FRAME_BYTES and not self._ended:
            try:
                more = self._stream.poll()
            except SlowWatcher:
                await self.aclose()
                break
            if more is None:
                break
            frame = self._encoded(more)
            parts.append(frame)
            size += len(frame)
        return parts[0] if len(parts) == 1 else b"".join(parts)

    def _encoded(self, event: WatchEvent) -> bytes:
        try:
            return self._encode(event)
        except Exception as error:  # a printer failed: report the error and end this watch
            self._ended = True
            self._stream.close()
            return _error_frame(internal(f"cannot encode the object: {error}"))

    async def aclose(self) -> None:
        """Ends the stream and releases its slot."""
        self._ended = True
        self._timer.cancel()
        self._stream.close()


async def _only(frame: bytes) -> AsyncIterator[bytes]:
    yield frame


def _error_frame(failure: ApiFailure) -> bytes:
    return dump({"type": "ERROR", "object": failure.status()}) + b"\n"


def _encoder(resource: Resource, view: tables.View, include: str) -> Encode:
    """Returns a function that encodes events. Only the first Table has column definitions."""
    if view is tables.View.JSON:
        return lambda event: _frame(event.type, _json(resource, event))
    first = True

    def encode(event: WatchEvent) -> bytes:
        nonlocal first
        obj = _bookmark(resource, event) if event.entry is None else event.entry.obj
        if view.is_partial:
            return _frame(event.type, dump(tables.partial(obj, view)))
        headers, first = first, False
        return _frame(event.type, dump(tables.row(resource, obj, include, view=view, headers=headers)))

    return encode


def _shown(call: Call, encode: Encode) -> Encode:
    """Converts objects of custom kinds to the requested version."""

    def shown(event: WatchEvent) -> bytes:
        if event.entry is not None:
            event = replace(event, entry=call.strategy.shown(call.resource, event.entry))
        return encode(event)

    return shown


def _frame(kind: str, obj: bytes) -> bytes:
    return b"".join((b'{"type":"', kind.encode(), b'","object":', obj, b"}\n"))


def _json(resource: Resource, event: WatchEvent) -> bytes:
    return dump(_bookmark(resource, event)) if event.entry is None else event.entry.value


def _bookmark(resource: Resource, event: WatchEvent) -> dict[str, Any]:
    """Returns the object of a BOOKMARK event. It only contains the revision to continue from."""
    meta: dict[str, Any] = {"resourceVersion": str(event.revision), "creationTimestamp": None}
    if event.initial_end:
        meta["annotations"] = {_INITIAL_END: "true"}
    return {"kind": resource.kind, "apiVersion": resource.api_version, "metadata": meta}
