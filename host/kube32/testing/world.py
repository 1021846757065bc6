"""The steps `clock` and `mock`, which change what is outside the board."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import date, datetime, time, tzinfo
from pathlib import Path
from urllib.parse import urlsplit

import yaml

from kube32.contract import CONSTANTS
from kube32.formats.duration import duration_ms
from kube32.formats.text_files import TextError, read_bounded
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.net.headers import is_for_callers

METHODS = ("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS")
_MOST_SHIFT_MS = 366 * 86_400_000
_BODY_BYTES = 1 << 20
_HEADERS_BYTES = 4096
_REASON_BYTES = 100
_HEADER_NAME = re.compile(r"[\w!#$%&'*+.^`|~-]+", re.ASCII)
_MOMENT = re.compile(r"(?:(\d{4}-\d\d-\d\d)[ T])?(\d\d:\d\d(?::\d\d)?(?:Z|[-+]\d\d:\d\d)?)", re.ASCII)


@dataclass(frozen=True, slots=True)
class Clock:
    """Sets the wall clock of pods. Without `time_of_day` it is unset; without `day` the date stays.

    With `shift_ms`, it moves the clock by that much instead.
    """

    day: date | None
    time_of_day: time | None
    shift_ms: int = 0

    def unix_s(self, now_s: float, zone: tzinfo) -> float:
        """The new time, 0 for an unset clock. `zone` applies unless the step has a UTC offset."""
        if self.shift_ms:
            return now_s + self.shift_ms / 1000
        if self.time_of_day is None:
            return 0
        zone = self.time_of_day.tzinfo or zone
        day = self.day or datetime.fromtimestamp(now_s, zone).date()
        return datetime.combine(day, self.time_of_day, zone).timestamp()


@dataclass(frozen=True, slots=True)
class Mock:
    """The response to a pod's calls of a URL. An empty `method` matches all.

    One that `is_unreachable` stands for its whole host, until a newer mock names that host.
    """

    url: str
    method: str
    status: int
    body: bytes
    reason: str | None = None
    headers: tuple[tuple[str, str], ...] = ()
    delay_s: float = 0
    is_unreachable: bool = False


def read_clock(node: yaml.Node, _: Path) -> tuple[str, Clock]:
    """The step's summary and action. Raises TextError."""
    written = fields.text(node, "clock")
    if written == "unset":
        return written, Clock(None, None)
    problem = error_at(
        node,
        "clock must be a time such as 05:59:58 or 2026-03-29 01:59:58, a shift such as -2m or +1h, or unset",
    )
    if written[0] in "+-":
        if not 0 < (length_ms := duration_ms(written[1:]) or 0) <= _MOST_SHIFT_MS:
            raise problem
        return written, Clock(None, None, -length_ms if written[0] == "-" else length_ms)
    if not (found := _MOMENT.fullmatch(written)):
        raise problem
    try:
        clock = Clock(date.fromisoformat(found[1]) if found[1] else None, time.fromisoformat(found[2]))
    except ValueError:
        raise problem from None
    first = date.fromtimestamp(CONSTANTS.wall_clock_min_s).year + 1
    if clock.day and not first <= clock.day.year < 2100:
        raise error_at(node, f"the year must be from {first} to 2099")
    return written, clock


def method_of(given: Mapping[str, yaml.Node], default: str) -> str:
    """The field `method` of a step. Raises TextError."""
    if "method" not in given:
        return default
    if (method := fields.text(given["method"], "method").upper()) not in METHODS:
        raise error_at(given["method"], f"method must be one of {', '.join(METHODS)}")
    return method


def _outside_host(url: str) -> str:
    """The host of a URL, or "" if the URL is invalid or that of a Service."""
    try:
        parts = urlsplit(url)
        is_valid = parts.scheme in ("http", "https") and parts.port != 0
    except ValueError:
        return ""
    host = parts.hostname or ""
    is_service = "." not in host or host.endswith((".svc", ".svc.cluster.local"))
    return host if is_valid and not is_service else ""


def _outside_url(node: yaml.Node, given: Mapping[str, yaml.Node]) -> str:
    url = fields.text(given["url"], "url") if "url" in given else ""
    if not _outside_host(url):
        raise error_at(
            given.get("url", node), "mock needs the url of an outside host, such as https://example.com/today"
        )
    return url


def read_mock(node: yaml.Node, folder: Path) -> tuple[str, Mock]:
    """The step's summary and action. Raises TextError."""
    known = ("url", "method", "status", "reason", "headers", "body", "file", "delay", "unreachable")
    given = fields.mapping(node, "mock", known)
    url = _outside_url(node, given)
    if fields.flag(given.pop("unreachable", None), "unreachable", False):
        if others := [name for name in given if name != "url"]:
            raise error_at(given[others[0]], f"an unreachable host sends no response, so omit {others[0]}")
        return f"{url} unreachable", Mock(url, "", 0, b"", is_unreachable=True)
    if "body" in given and "file" in given:
        raise error_at(given["file"], "give either body or file")
    body = fields.text(given["body"], "body").encode() if "body" in given else b""
    if "file" in given:
        file = folder / fields.text(given["file"], "file")
        try:
            body = read_bounded(file, _BODY_BYTES)
        except OSError as error:
            raise error_at(given["file"], f"{file}: {error.strerror}") from None
        except (TextError, ValueError) as error:
            raise error_at(given["file"], f"{file}: {error}") from None
    status = fields.whole(given["status"], "status", 200, 599) if "status" in given else 200
    reason = _one_line(given["reason"], "reason") if "reason" in given else None
    if reason and len(reason.encode()) > _REASON_BYTES:
        raise error_at(given["reason"], f"reason can have at most {_REASON_BYTES} bytes")
    headers = _response_headers(given["headers"]) if "headers" in given else ()
    delay_s = fields.seconds(given["delay"], "delay") if "delay" in given else 0
    return url, Mock(url, method_of(given, ""), status, body, reason, headers, delay_s)


def _one_line(node: yaml.Node, name: str) -> str:
    if not (written := fields.text(node, name)).isprintable():
        raise error_at(node, f"{name} must be one line of printable characters")
    return written.strip()


def _response_headers(node: yaml.Node) -> tuple[tuple[str, str], ...]:
    found = []
    for name, value in fields.mapping(node, "headers").items():
        if not _HEADER_NAME.fullmatch(name):
            raise error_at(value, f"{name!r} is not the name of a header")
        if not is_for_callers(name):
            raise error_at(value, f"a mock cannot give the header {name}, because the node controls it")
        found.append((name, _one_line(value, name)))
    if sum(len(f"{name}: {value}\r\n".encode()) for name, value in found) > _HEADERS_BYTES:
        raise error_at(node, f"the headers of a mock can have at most {_HEADERS_BYTES} bytes together")
    return tuple(found)
