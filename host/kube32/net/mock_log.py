"""A test's mocks and the requests that they have received, in files that the test shares with its nodes."""

import base64
from dataclasses import dataclass
from http import HTTPStatus
from http.client import responses
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import orjson

from kube32.contract import ABI
from kube32.net.service_call import ServiceCall
from kube32.net.transfer import head_of
from kube32.system.files import read_shared

_SUFFIX = ".calls"
_UNMOCKED_SUFFIX = ".unmocked"
_FORBIDDEN_SUFFIX = ".only"
_PEERS_SUFFIX = ".peers"
PEER_HOST = "127.0.0.1"


@dataclass(frozen=True, slots=True)
class Call:
    """The names of `headers` are in lower case."""

    method: str
    url: str
    headers: dict[str, str]
    body: str


@dataclass(frozen=True, slots=True)
class Reply:
    """Without a `reason`, it has the usual one for its status. It is sent after `delay_s`."""

    status: int
    body: bytes = b""
    reason: str | None = None
    headers: tuple[tuple[str, str], ...] = ()
    delay_s: float = 0

    def head(self) -> bytes:
        """The same on every node, with no header but its own and the body's length."""
        reason = responses.get(self.status, "") if self.reason is None else self.reason
        headers = [*self.headers, ("Content-Length", str(len(self.body)))]
        return head_of(
            self.status, reason.encode(), [(name.encode(), value.encode()) for name, value in headers]
        )


def url_matches(pattern: str, url: str) -> bool:
    """A pattern without a query matches any query."""
    wanted, given = urlsplit(pattern), urlsplit(url)
    has_origin = (wanted.scheme, wanted.hostname, wanted.port) == (given.scheme, given.hostname, given.port)
    return has_origin and (wanted.path or "/") == (given.path or "/") and wanted.query in ("", given.query)


def _mocks_in(mocks_file: Path) -> list[dict[str, Any]]:
    try:
        return list(orjson.loads(read_shared(mocks_file)))
    except FileNotFoundError:
        return []


def admit(mocks_file: Path, host: str) -> HTTPStatus:
    """OK if a host has a mock, or BAD_GATEWAY if its newest one is unreachable.

    Otherwise it records the host, and is FORBIDDEN, or NOT_FOUND for a real call.
    """
    for mock in reversed(_mocks_in(mocks_file)):
        if urlsplit(mock["url"]).hostname == host:
            return HTTPStatus.BAD_GATEWAY if mock["is_unreachable"] else HTTPStatus.OK
    return _admit_real(mocks_file, host)


def add_peer(mocks_file: Path, target: str, port: int) -> None:
    """Sends the sockets for `target`, which is HOST:PORT[/udp], to a port of PEER_HOST."""
    with mocks_file.with_suffix(_PEERS_SUFFIX).open("ab", buffering=0) as file:
        file.write(orjson.dumps([target, port]) + b"\n")


def review_peer(mocks_file: Path, target: str) -> dict[str, Any]:
    """The egress review's verdict on a socket, or nothing if it may go to the real host, which is then recorded."""
    ports = dict(orjson.loads(row) for row in _rows(mocks_file.with_suffix(_PEERS_SUFFIX)))
    if target in ports:
        return {"address": PEER_HOST, "port": ports[target], "node": False, "mock": True}
    if _admit_real(mocks_file, target) == HTTPStatus.FORBIDDEN:
        return {"error": ABI.errors["K32_ERR_PERM"], "cause": "the test has no peer for this address"}
    return {}


def _admit_real(mocks_file: Path, host: str) -> HTTPStatus:
    with mocks_file.with_suffix(_UNMOCKED_SUFFIX).open("ab", buffering=0) as file:
        file.write(host.encode() + b"\n")  # the rest of a real call may hold credentials
    is_forbidden = mocks_file.with_suffix(_FORBIDDEN_SUFFIX).exists()
    return HTTPStatus.FORBIDDEN if is_forbidden else HTTPStatus.NOT_FOUND


def respond(mocks_file: Path, call: ServiceCall) -> Reply:
    """Records a call of a mocked host. Returns the response of the newest mock that matches, or 404."""
    append(mocks_file, call)
    for mock in reversed(_mocks_in(mocks_file)):
        is_match = url_matches(mock["url"], call.url) and mock["method"] in ("", call.method)
        if is_match and not mock["is_unreachable"]:
            headers = tuple(map(tuple, mock["headers"]))
            return Reply(
                mock["status"], base64.b64decode(mock["body"]), mock["reason"], headers, mock["delay_s"]
            )
    return Reply(int(HTTPStatus.NOT_FOUND))


def append(mocks_file: Path, call: ServiceCall) -> None:
    """Uses a single write, because several nodes share the file."""
    headers = {name.lower(): value for name, value in call.headers}
    record = Call(call.method, call.url, headers, call.body.decode(errors="replace"))
    with mocks_file.with_suffix(_SUFFIX).open("ab", buffering=0) as file:
        file.write(orjson.dumps(record) + b"\n")


def read(mocks_file: Path) -> list[Call]:
    """The calls in order."""
    return [Call(**orjson.loads(row)) for row in _rows(mocks_file.with_suffix(_SUFFIX))]


def _rows(file: Path) -> list[bytes]:
    """Without one that is still being written."""
    try:
        return file.read_bytes().split(b"\n")[:-1]
    except FileNotFoundError:
        return []


def unmocked_hosts(mocks_file: Path) -> list[str]:
    """The hosts without a mock that pods have called or tried to call, each once."""
    return list(dict.fromkeys(row.decode() for row in _rows(mocks_file.with_suffix(_UNMOCKED_SUFFIX))))


def forbid_unmocked(mocks_file: Path) -> None:
    """Makes the nodes refuse every call of a host without a mock."""
    mocks_file.with_suffix(_FORBIDDEN_SUFFIX).touch()
