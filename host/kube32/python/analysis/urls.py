"""Finds the URLs that a program passes to `requests`."""

import ast
import re
from dataclasses import dataclass

from kube32.console.findings import Place
from kube32.python.analysis.values import Call

MODULES = ("requests", "urequests")
_METHODS = ("get", "post", "put", "patch", "delete", "head")
_WITH_HOST = re.compile(r"https?://[^/?]+[/?]")
_VARIABLE_READERS = ("env", "getenv")
_MOST_STEPS = 32


@dataclass(frozen=True, slots=True)
class Request:
    """`url` may be only the start of a computed URL. It is "" unless it has the whole host."""

    place: Place
    text: str
    url: str
    is_from_environment: bool = False


def is_request(function: str) -> bool:
    """Whether a dotted name is a function that sends a request."""
    module, _, name = function.partition(".")
    return module in MODULES and name in (*_METHODS, "request")


def requests_of(function: str, call: Call, assigned: dict[str, ast.expr | None]) -> list[Request]:
    """One for each URL that the call may get. `assigned` is what `assignments_in` returns for its file."""
    position = int(function.endswith(".request"))
    values = call.get(position, "url")
    known = sorted(value for value in values if isinstance(value, str))
    found = [Request(call.place, call.text, url) for url in known]
    if len(known) < len(values) and isinstance(call.node, ast.Call):
        named = [each.value for each in call.node.keywords if each.arg == "url"]
        argument = next(iter(call.node.args[position:] + named), None)
        found.append(_computed(call, _first_part(argument, assigned)))
    return found


def _computed(call: Call, start: ast.expr | None) -> Request:
    match start:
        case ast.Constant(str(text)) if origin := _WITH_HOST.match(re.split(r"[%{]", text)[0]):
            return Request(call.place, call.text, origin[0])
        case ast.Call(ast.Name(name) | ast.Attribute(_, name)) if name in _VARIABLE_READERS:
            return Request(call.place, call.text, "", is_from_environment=True)
    return Request(call.place, call.text, "")


def _first_part(node: ast.expr | None, assigned: dict[str, ast.expr | None]) -> ast.expr | None:
    """The expression with which a concatenated or formatted text starts."""
    for _ in range(_MOST_STEPS):
        match node:
            case ast.BinOp(first) | ast.JoinedStr([first, *_]) | ast.FormattedValue(first):
                node = first
            case ast.Call(ast.Attribute(first, "format")):
                node = first
            case ast.Name(name):
                node = assigned.get(name)
            case _:
                break
    return node


def assignments_in(tree: ast.Module) -> dict[str, ast.expr | None]:
    """The value of each variable that a file assigns exactly once. The other variables and the parameters have None."""
    values: dict[ast.AST, ast.expr] = {}
    found: dict[str, ast.expr | None] = {}
    for node in ast.walk(tree):
        match node:
            case ast.Assign([target], value):
                values[target] = value
            case ast.Name(name, ast.Store()) | ast.arg(name):
                found[name] = None if name in found else values.get(node)
    return found
