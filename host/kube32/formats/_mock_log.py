"""The requests that mocks have received: nodes append them to a file beside the mocks, and the test reads it."""

from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

import orjson

from kube32.formats.service_call import ServiceCall

_SUFFIX = ".calls"
_UNMOCKED_SUFFIX = ".unmocked"
_FORBIDDEN_SUFFIX = ".only"


@dataclass(frozen=True, slots=True)
class Call:
    """The names of `headers` are in lower case."""

    method: str
    url: str
    headers: dict[str, str]
    body: str


def url_matches(pattern: str, url: str) -> bool:
    """A pattern without a query matches any query."""
    wanted, given = urlsplit(pattern), urlsplit(url)
    has_origin = (wanted.scheme, wanted.hostname, wanted.port) == (given.scheme, given.hostname, given.port)
    return has_origin and (wanted.path or "/") == (given.path or "/") and wanted.query in ("", given.query)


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


def append_unmocked(mocks_file: Path, host: str) -> None:
    """Records only the host, because the rest of a real call may hold credentials."""
    with mocks_file.with_suffix(_UNMOCKED_SUFFIX).open("ab", buffering=0) as file:
        file.write(host.encode() + b"\n")


def unmocked_hosts(mocks_file: Path) -> list[str]:
    """The hosts without a mock that pods have called or tried to call, each once."""
    return list(dict.fromkeys(row.decode() for row in _rows(mocks_file.with_suffix(_UNMOCKED_SUFFIX))))


def forbid_unmocked(mocks_file: Path) -> None:
    """Makes the nodes refuse every call of a host without a mock."""
    mocks_file.with_suffix(_FORBIDDEN_SUFFIX).touch()


def is_unmocked_forbidden(mocks_file: Path) -> bool:
    """Whether `forbid_unmocked` has been called."""
    return mocks_file.with_suffix(_FORBIDDEN_SUFFIX).exists()
