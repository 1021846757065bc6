"""Removes from an observation what differs between any two clusters.

UIDs, generated names, addresses and ports become numbered tokens, so that references must still match.
"""

import re
from collections import defaultdict
from typing import Any

from kube32.conformance._engine import common_conditions

_UID = re.compile(r"\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b")
# Scenarios send addresses from 192.0.2.0/24 and times in 2001, which are compared as they are.
_ADDRESS = re.compile(r"\b(?!192\.0\.2\.)\d{1,3}(?:\.\d{1,3}){3}\b")
_TIME = re.compile(r"\b(?!2001)\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z")
_VOLATILE = frozenset(("resourceVersion", "continue", "containerID", "podTimeMs", "order", "token", "ca"))
_MANAGER = ("manager", "operation", "subresource")
_PORTS = frozenset(("nodePort", "healthCheckNodePort"))


class Normalizer:
    """Numbers the tokens of one scenario on one cluster. `run` is the random prefix of the run's object names."""

    def __init__(self, run: str) -> None:
        self._run = run
        self._numbers: dict[str, dict[str, int]] = defaultdict(dict)
        self._generated: dict[str, str] = {}

    def generated(self, name: str, prefix: str) -> None:
        """Declares that the server chose the rest of `name`."""
        self._generated[name] = prefix

    def restart(self) -> None:
        """Numbers from 1 again, so that one difference does not shift the tokens of unrelated observations."""
        self._numbers.clear()

    def __call__(self, value: Any, key: str = "") -> Any:
        if isinstance(value, dict):
            name, prefix = value.get("name"), value.get("generateName")
            if isinstance(name, str) and isinstance(prefix, str) and prefix and name.startswith(prefix):
                self.generated(name, prefix)
            return {self._text(name): self(value[name], name) for name in sorted(value)}
        if isinstance(value, list | tuple):
            if key == "managedFields":  # servers order them by the second of their last change
                value = sorted(value, key=lambda entry: [entry.get(name, "") for name in _MANAGER])
            if key == "conditions":
                value = common_conditions(value)
            return [self(item) for item in value]
        if key in _VOLATILE and isinstance(value, str | int) and value != "":
            return f"<{type(value).__name__}>"
        if key in _PORTS and value:
            return self._token("port", str(value))
        return self._text(value) if isinstance(value, str) else value

    def _text(self, text: str) -> str:
        for name, prefix in self._generated.items():
            if name in text:
                text = text.replace(name, prefix + self._token("name", name))
        if len(text) < len("0.0.0.0"):
            return text
        text = _UID.sub(lambda match: self._token("uid", match[0]), text)
        text = _ADDRESS.sub(lambda match: self._token("address", match[0]), text)
        text = _TIME.sub(lambda match: "<precise time>" if match[1] else "<time>", text)
        return text.replace(self._run, "conformance")

    def _token(self, kind: str, value: str) -> str:
        numbers = self._numbers[kind]
        return f"<{kind} {numbers.setdefault(value, len(numbers) + 1)}>"


def without(value: Any, *keys: str) -> Any:
    """A copy of a JSON value without these keys, at any depth."""
    if isinstance(value, dict):
        return {key: without(item, *keys) for key, item in value.items() if key not in keys}
    return [without(item, *keys) for item in value] if isinstance(value, list) else value


def without_numbers(text: str) -> str:
    """A message without its durations, sizes and counts."""
    text = re.sub(r"\b(?:\d+[smhdy])+ old\b", "<n> old", text)  # an age has other units from two minutes on
    return re.sub(r"(?<![\w.-])\d+(?:[.,]\d+)*(?: ?(?:ms|s)\b|(?![\w-]))", "<n>", text)
