"""The step `request`, which sends the program an HTTP request and checks its response."""

from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from typing import TYPE_CHECKING, override
from urllib.parse import quote

import yaml

from kube32.console.errors import UserError
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing import world
from kube32.testing.action import NEEDS_CODE, Action, Facts
from kube32.testing.incidents import Later, Period
from kube32.testing.not_yet import NotYet

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig
    from kube32.testing.rig.workload import Response

_URL_CHARACTERS = "/?&=%:@!$'()*+,;"
_POD_HEADERS = ("Content-Type", "X-Request-Id")  # the API server's proxy removes Cookie


@dataclass(frozen=True, slots=True)
class Request(Action):
    """The request, and the expected response."""

    path: str
    method: str = "GET"
    headers: tuple[tuple[str, str], ...] = ()
    body: bytes | None = None
    status: int = 200
    contains: tuple[str, ...] = ()
    eventually: bool = False
    compare: bool = True

    @override
    async def run(self, rig: Rig) -> Response:
        response = await rig.until(lambda: self._attempt(rig))
        if self.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
            start_s = rig.previous_start_s if self.eventually else rig.start_s
            rig.record.incidents.failing_requests.append(Period(start_s, rig.time.unix_s()))
        return response

    async def _attempt(self, rig: Rig) -> Response:
        """A request that has reached the pod is repeated only with `eventually`, since it may change state."""
        response = await rig.workload.request(self.method, self.path, dict(self.headers), self.body)
        missing = [repr(part) for part in self.contains if part.encode() not in response.body]
        if response.status == self.status and not missing:
            return response
        expected = " with ".join([f"status {self.status}", *([" and ".join(missing)] * bool(missing))])
        problem = f"expected {expected}, got {response}"
        raise NotYet(problem) if self.eventually else UserError(problem, 1)

    @override
    def problem(self, facts: Facts) -> str:
        return "" if facts.has_code else NEEDS_CODE

    @property
    @override
    def is_compared(self) -> bool:
        return self.compare

    @property
    @override
    def expects(self) -> Later:
        return Later(is_next_any=self.eventually and self.status >= HTTPStatus.INTERNAL_SERVER_ERROR)


def read(node: yaml.Node, _: Path) -> tuple[str, Request]:
    known = ("path", "method", "headers", "body", "status", "contains", "eventually", "compare")
    given = {"path": node} if isinstance(node, yaml.ScalarNode) else fields.mapping(node, "request", known)
    path = fields.text(given["path"], "path") if "path" in given else "/"
    segments = path.partition("?")[0].lower().replace("%2e", ".").split("/")
    if segments[0] or {".", ".."} & set(segments):
        raise error_at(given["path"], 'path must start with "/" and have no "." or ".." segment')
    method = world.method_of(given, "GET")
    status = fields.whole(given["status"], "status", 200, 599) if "status" in given else 200
    return f"{method} {path}", Request(
        quote(path, _URL_CHARACTERS),
        method,
        _headers(given["headers"]) if "headers" in given else (),
        fields.text(given["body"], "body").encode() if "body" in given else None,
        status,
        tuple(fields.texts(given["contains"], "contains")) if "contains" in given else (),
        fields.flag(given.get("eventually"), "eventually", False),
        fields.flag(given.get("compare"), "compare", True),
    )


def _headers(node: yaml.Node) -> tuple[tuple[str, str], ...]:
    found = []
    for name, value in fields.mapping(node, "headers").items():
        if name.lower() not in map(str.lower, _POD_HEADERS):
            raise error_at(value, f"only the headers {' and '.join(_POD_HEADERS)} reach the pod in a test")
        if not (content := fields.text(value, name)).isprintable():
            raise error_at(value, f"{name} must be one line of printable characters")
        found.append((name, content))
    return tuple(found)
