"""What a planted fault is: a function that alters requests, responses, watch events or objects in place."""

import copy
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from typing import Any

from kube32.contract import RESOURCES

_VERBS = {"POST": "create", "PUT": "update", "PATCH": "patch"}


@dataclass
class Request:
    """Header names are in lower case. `body` is parsed if it is JSON."""

    method: str
    path: str
    query: dict[str, str]
    headers: dict[str, str]
    body: Any
    memory: dict = field(default_factory=dict, compare=False)
    """State that a fault keeps between requests."""

    @property
    def action(self):
        """Such as "list Pod" or "get Pod/log"; outside the resources "get /version"."""
        words = self.path.strip("/").split("/")
        start = 2 if words[0] == "api" else 3
        version, rest = "/".join(words[1:start]), words[start:]
        if len(rest) > 2 and rest[0] == "namespaces" and rest[2] not in ("status", "finalize"):
            rest = rest[2:]
        kind = next((r.kind for r in RESOURCES if [r.api_version, r.plural] == [version, *rest[:1]]), None)
        if kind is None:
            return f"{self.method.lower()} {self.path}"
        if self.method == "DELETE":
            verb = "delete" if rest[1:] else "deletecollection"
        elif self.query.get("watch") in ("true", "1"):
            verb = "watch"
        else:
            verb = _VERBS.get(self.method, "get" if rest[1:] else "list")
        return "/".join([f"{verb} {kind}", *rest[2:3]])

    def ignore(self, option):
        """Removes an option from the query and from the body."""
        self.query.pop(option, None)
        if isinstance(self.body, dict):
            self.body.pop(option, None)


@dataclass
class Response:
    code: int
    headers: dict[str, str]
    body: Any


@dataclass(frozen=True)
class Fault:
    """`target` is a shell pattern for Request.action, or a kind. `scenario` must report it."""

    stage: str
    target: str
    scenario: str
    alter: Callable
    waits: bool
    """It is noticed only by a timeout."""

    @property
    def name(self):
        return self.alter.__name__

    def applied(self, stage, request, value):
        """An altered copy of `value`: the Request, its Response, or a list with one watch event."""
        if self.stage == "object" and stage != "request":
            value = copy.deepcopy(value)
            for obj in _objects(value.body if stage == "response" else value, self.target):
                with suppress(LookupError):
                    self.alter(obj)
        elif self.stage == stage and fnmatchcase(request.action, self.target):
            value = copy.deepcopy(value, {id(request.memory): request.memory})
            with suppress(LookupError, TypeError):  # the message lacks the part that the fault alters
                self.alter(*[request] * (stage != "request"), value)
        return value


def _objects(body, kind):
    if isinstance(body, list):
        return [
            obj for event in body if isinstance(event, dict) for obj in _objects(event.get("object"), kind)
        ]
    if not isinstance(body, dict):
        return []
    return body["items"] if body.get("kind") == f"{kind}List" else [body] * (body.get("kind") == kind)


def _decorator(stage):
    def declare(target, scenario, *, waits=False):
        return lambda alter: Fault(stage, target, scenario, alter, waits)

    return declare


on_request, on_response, on_event, on_object = map(_decorator, ("request", "response", "event", "object"))
# The target is a pattern for the topic of a message that the control plane publishes.
on_mqtt_message = _decorator("message")


def faults_in(*modules):
    return [value for module in modules for value in vars(module).values() if isinstance(value, Fault)]


def shift_version(obj, by):
    obj["metadata"]["resourceVersion"] = str(int(obj["metadata"]["resourceVersion"]) + by)
