"""Waits for a request that a mock has received."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override
from urllib.parse import urlsplit

import yaml

from kube32.formats.yaml_io import fields
from kube32.net.mock_log import Call, url_matches
from kube32.testing import world
from kube32.testing.action import Facts, OnCable
from kube32.testing.not_yet import NotYet
from kube32.testing.steps.mock import NO_MOCKS, read_url
from kube32.testing.steps.waits.base import Wait

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

_SHOWN_CALLS = 5


@dataclass(frozen=True, slots=True)
class ExpectedCall(Wait):
    """An empty `method` matches all. The names of `headers` are in lower case."""

    url: str
    method: str
    contains: tuple[str, ...]
    headers: dict[str, str]

    @override
    async def run(self, rig: Rig) -> None:
        await self.repeat(rig, lambda: self._match(rig))

    async def _match(self, rig: Rig) -> None:
        """Each call satisfies one wait."""
        others = []
        for number, call in enumerate(rig.nodes.mock_calls()):
            if number in rig.matched_calls:
                continue
            if self.matches(call):
                rig.matched_calls.add(number)
                return
            others.append(f"received: {self.describe(call)}")
        raise NotYet(
            "\n".join(["the mock has received no new request that matches", *others[-_SHOWN_CALLS:]])
        )

    @override
    def problem(self, facts: Facts) -> str:
        if (world.Mock, urlsplit(self.url).hostname) in facts.earlier:
            return ""
        return "the test has no mock for this host; add a mock step before this one"

    @override
    def cable_problem(self, board: OnCable) -> str:
        return NO_MOCKS if board.is_alone else ""

    def matches(self, call: Call) -> bool:
        return (
            url_matches(self.url, call.url)
            and self.method in ("", call.method)
            and all(part in call.body for part in self.contains)
            and self.headers.items() <= call.headers.items()
        )

    def describe(self, call: Call) -> str:
        """A call with only the headers that the step names, because others may hold credentials."""
        headers = "".join(f", {name}: {call.headers.get(name, '(absent)')}" for name in self.headers)
        return f"{call.method} {call.url}{headers}, body {call.body!r:.400}"


def read(node: yaml.Node) -> tuple[str, ExpectedCall]:
    known = ("url", "method", "contains", "headers")
    given = {"url": node} if isinstance(node, yaml.ScalarNode) else fields.mapping(node, "mock", known)
    url = read_url(node, given)
    headers = fields.mapping(given["headers"], "headers") if "headers" in given else {}
    return f"mock {url}", ExpectedCall(
        url,
        world.method_of(given, ""),
        tuple(fields.texts(given["contains"], "contains")) if "contains" in given else (),
        {name.lower(): fields.text(value, name) for name, value in headers.items()},
    )
