"""The step `wait: {mock: ...}`, which checks a request that a mock has received."""

from dataclasses import dataclass

import yaml

from kube32.formats.yaml_io import fields
from kube32.net.mock_log import Call, url_matches
from kube32.testing import world


@dataclass(frozen=True, slots=True)
class ExpectedCall:
    """An empty `method` matches all. The names of `headers` are in lower case."""

    url: str
    method: str
    contains: tuple[str, ...]
    headers: dict[str, str]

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
    """The step's summary and action. Raises TextError."""
    known = ("url", "method", "contains", "headers")
    given = {"url": node} if isinstance(node, yaml.ScalarNode) else fields.mapping(node, "mock", known)
    url = world._outside_url(node, given)
    headers = fields.mapping(given["headers"], "headers") if "headers" in given else {}
    return f"mock {url}", ExpectedCall(
        url,
        world.method_of(given, ""),
        tuple(fields.texts(given["contains"], "contains")) if "contains" in given else (),
        {name.lower(): fields.text(value, name) for name, value in headers.items()},
    )
