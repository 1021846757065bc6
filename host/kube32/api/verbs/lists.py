"""Handles LIST: returns a collection as a whole or, if the client sets a limit, in pages.

Each page reads the current store but has the resourceVersion of the first page. A watch from that version
repeats all changes made in the meantime, so that a client that lists and then watches misses nothing.
"""

import base64
import binascii
from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Any

import orjson

from kube32.api import selectors, tables
from kube32.api.call import Call, warning_headers
from kube32.api.http import Request, Response
from kube32.api.status import Cause, bad_request, dump, expired, invalid, version_too_large
from kube32.contract import text
from kube32.store import Entry, ReadingStore

_MATCHES = ("Exact", "NotOlderThan")
_SCAN_ITEMS = 500
_WHOLE_BYTES = 4 << 20
_PIECE_BYTES = 256 << 10


@dataclass(slots=True)
class Page:
    """A list or one page of it: objects, the list's revision, the continue token, the number of remaining objects.

    The token is "" on the last page. `remaining` is None if unknown.
    """

    entries: list[Entry]
    revision: int
    token: str = ""
    remaining: int | None = None


@dataclass(slots=True)
class Position:
    """The content of a continue token.

    It has the revision of the first page, the last key without its prefix, and the number of objects so far.
    """

    revision: int = 0
    last: str = ""
    seen: int = 0


def handle(call: Call) -> Response:
    """Returns 200 with the list. Raises ApiFailure 400, 406, 410, 422 or 504."""
    tables.negotiate(call.request.headers.get("Accept") or "")
    return answer(call, read(call))


def answer(call: Call, page: Page) -> Response:
    """Returns 200 with a page in the format that the Accept header asks for. Raises ApiFailure 400 or 406."""
    request = call.request
    view = tables.negotiate(request.headers.get("Accept") or "")
    include = tables.include_of(request.q("includeObject")) if view.is_table else ""
    body: bytes | AsyncIterator[bytes]
    if view is tables.View.JSON:
        body = _json(call, page)
    else:
        objects = (entry.obj for entry in page.entries)
        if view.is_table:
            made = tables.table(
                call.resource,
                objects,
                page.revision,
                include,
                continue_token=page.token,
                remaining=page.remaining,
                view=view,
            )
        else:
            made = tables.partial_list(
                objects, page.revision, continue_token=page.token, remaining=page.remaining, view=view
            )
        body = dump(made)
    return Response(200, body, warning_headers(call.notes))


def _json(call: Call, page: Page) -> bytes | AsyncIterator[bytes]:
    """Returns the list as it is stored. A long one is sent in pieces, so that it needs no memory of its own."""
    meta: dict[str, Any] = {"resourceVersion": str(page.revision)}
    if page.token:
        meta["continue"] = page.token
    if page.remaining is not None:
        meta["remainingItemCount"] = page.remaining
    resource = call.resource
    head = {"kind": resource.list_kind, "apiVersion": resource.api_version, "metadata": meta}
    begin, items = orjson.dumps(head)[:-1] + b',"items":[', [entry.value for entry in page.entries]
    if sum(map(len, items)) > _WHOLE_BYTES:
        return _pieces(begin, items)
    return b"".join((begin, b",".join(items), b"]}"))


async def _pieces(begin: bytes, items: list[bytes]) -> AsyncIterator[bytes]:
    piece, size = [begin], 0
    for number, item in enumerate(items):
        piece += (b",", item) if number else (item,)
        size += len(item)
        if size > _PIECE_BYTES:
            yield b"".join(piece)
            piece, size = [], 0
    yield b"".join((*piece, b"]}\n"))


def read(call: Call) -> Page:
    """Reads a list, or one page of it if the request has a limit. Raises ApiFailure 400, 410, 422 or 504."""
    request = call.request
    if not request.query_string:
        return _page(call, None, 0, Position())
    match = selectors.match_of(call.resource, request.q("labelSelector"), request.q("fieldSelector"))
    check_options(request)
    check_version(call.reads, request.q("resourceVersion"))
    if request.q("resourceVersionMatch") == "Exact":
        asked, current = int(request.q("resourceVersion")), call.reads.revision
        if asked < current:
            raise expired(text.answers.expired(asked=asked, oldest=current))
    position = _decode(request.q("continue"))
    if position.revision > call.reads.revision:
        raise expired(text.answers.future(asked=position.revision, current=call.reads.revision))
    return _page(call, match, _limit(request), position)


def check_version(store: ReadingStore, value: str) -> None:
    """Raises ApiFailure 400 if a resourceVersion is not a number, 504 if it is from the future."""
    if value in ("", "0"):
        return
    version = version_number(value)
    if version > store.revision:
        raise version_too_large(version, store.revision)


def version_number(value: str) -> int:
    """Parses a resourceVersion. Raises ApiFailure 400."""
    if not value.isascii() or not value.isdigit() or len(value) > 20:
        raise bad_request(text.requests.bad_version(value=value))
    return int(value)


def check_options(request: Request) -> None:
    """Raises ApiFailure 400 or 422 if the list options contradict each other."""
    match, version = request.q("resourceVersionMatch"), request.q("resourceVersion")
    if request.q("continue"):
        if version not in ("", "0"):
            raise bad_request(text.requests.version_with_continue())
        if match:
            raise forbidden_option(text.requests.match_with_continue())
    if match:
        if not version:
            raise forbidden_option(text.requests.match_without_version())
        if match not in _MATCHES:
            raise unsupported_match(match, _MATCHES)
        if match == "Exact" and version == "0":
            raise forbidden_option(text.requests.exact_zero())
    if request.q("sendInitialEvents"):
        raise forbidden_option(text.requests.initial_events_in_list(), "sendInitialEvents")


def forbidden_option(why: str, option: str = "resourceVersionMatch") -> Exception:
    """The 422 for an option that is not allowed here."""
    return _invalid_options(Cause(option, "FieldValueForbidden", f"Forbidden: {why}"))


def unsupported_match(value: str, supported: tuple[str, ...]) -> Exception:
    """The 422 for an unknown resourceVersionMatch."""
    names = ", ".join(f'"{s}"' for s in supported)
    message = text.requests.unsupported_value(value=value, supported=names)
    return _invalid_options(Cause("resourceVersionMatch", "FieldValueNotSupported", message))


def _invalid_options(cause: Cause) -> Exception:
    return invalid("ListOptions.meta.k8s.io", "", [cause])


def _limit(request: Request) -> int:
    value = request.q("limit")
    if not value:
        return 0
    digits = value.removeprefix("-")  # negative means no limit
    if not digits.isascii() or not digits.isdigit() or len(digits) > 18:
        raise bad_request(text.requests.bad_limit(value=value))
    return max(int(value), 0)


def _page(call: Call, match: selectors.Match | None, limit: int, position: Position) -> Page:
    prefix, store = call.prefix, call.reads
    after = prefix + position.last if position.last else ""
    wanted = limit + 1 if limit else 0
    if match is None:
        found, revision = store.scan(prefix, after=after, limit=wanted)
    else:
        found, revision = _matching(store, prefix, after, match, wanted)
    chosen = found[:limit] if limit else found
    page = Page([call.strategy.shown(call.resource, e) for e in chosen], position.revision or revision)
    if limit and len(found) > limit:
        seen = position.seen + limit
        page.token = _encode(Position(page.revision, page.entries[-1].key.removeprefix(prefix), seen))
        if match is None:
            page.remaining = max(store.count(prefix) - seen, 1)
    return page


def _matching(
    store: ReadingStore, prefix: str, after: str, match: selectors.Match, wanted: int
) -> tuple[list[Entry], int]:
    found: list[Entry] = []
    revision = store.revision
    while True:
        entries, _ = store.scan(prefix, after=after, limit=_SCAN_ITEMS)
        for entry in entries:
            if match(entry.obj):
                found.append(entry)
                if len(found) == wanted:
                    return found, revision
        if len(entries) < _SCAN_ITEMS:
            return found, revision
        after = entries[-1].key


def _encode(position: Position) -> str:
    made = orjson.dumps({"rv": position.revision, "last": position.last, "seen": position.seen})
    return base64.urlsafe_b64encode(made).decode().rstrip("=")


def _decode(token: str) -> Position:
    if not token:
        return Position()
    try:
        value = orjson.loads(base64.b64decode(token + "=" * (-len(token) % 4), altchars=b"-_", validate=True))
        position = Position(value["rv"], value["last"], value["seen"])
    except ValueError, binascii.Error, KeyError, TypeError:
        raise bad_request(text.requests.bad_continue()) from None
    kinds = (type(position.revision), type(position.last), type(position.seen))
    if kinds != (int, str, int) or position.revision < 1 or position.seen < 0:
        raise bad_request(text.requests.bad_continue())
    return position
