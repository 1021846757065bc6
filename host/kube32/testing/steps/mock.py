"""The step `mock`, which responds in place of an outside host."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override
from urllib.parse import urlsplit

import yaml

from kube32.formats.text_files import TextError, read_bounded
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.net.headers import is_for_callers
from kube32.testing.action import Action, Facts, OnCable
from kube32.testing.world import Mock, method_of

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

NO_MOCKS = "only a control plane on this computer has mocks"
_BODY_BYTES = 1 << 20
_HEADERS_BYTES = 4096
_REASON_BYTES = 100
_HEADER_NAME = re.compile(r"[\w!#$%&'*+.^`|~-]+", re.ASCII)


@dataclass(frozen=True, slots=True)
class AddMock(Action):
    mock: Mock
    acts = False
    is_input = True
    suits_setup = True

    @override
    async def run(self, rig: Rig) -> None:
        rig.nodes.add_mock(self.mock)

    @override
    def problem(self, facts: Facts) -> str:
        facts.earlier.add((Mock, urlsplit(self.mock.url).hostname))
        return ""

    @override
    def cable_problem(self, board: OnCable) -> str:
        return NO_MOCKS if board.is_alone else ""


def read(node: yaml.Node, folder: Path) -> tuple[str, AddMock]:
    known = ("url", "method", "status", "reason", "headers", "body", "file", "delay", "unreachable")
    given = fields.mapping(node, "mock", known)
    url = read_url(node, given)
    if fields.flag(given.pop("unreachable", None), "unreachable", False):
        if others := [name for name in given if name != "url"]:
            raise error_at(given[others[0]], f"an unreachable host sends no response, so omit {others[0]}")
        return f"{url} unreachable", AddMock(Mock(url, "", 0, b"", is_unreachable=True))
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
    return url, AddMock(Mock(url, method_of(given, ""), status, body, reason, headers, delay_s))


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


def read_url(node: yaml.Node, given: Mapping[str, yaml.Node]) -> str:
    url = fields.text(given["url"], "url") if "url" in given else ""
    if not _outside_host(url):
        raise error_at(
            given.get("url", node), "mock needs the url of an outside host, such as https://example.com/today"
        )
    return url
