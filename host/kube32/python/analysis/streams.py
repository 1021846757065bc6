"""Finds the calls of `stream`, and the routes that should use it because their response never ends."""

import ast
from collections.abc import Iterator
from pathlib import Path

from kube32.console.findings import Finding, Place
from kube32.contract import ABI
from kube32.model import event_streams
from kube32.python.analysis.certainty import failure
from kube32.python.analysis.flow import Flow
from kube32.python.analysis.values import Call, Container, Values

_SCOPES = (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda, ast.ClassDef)


def declared_by(call: Call, flow: Flow) -> dict[str, set[str]]:
    """The topics of each path of a call of `stream`. Raises UserError."""
    given = call.get(1, "topics")
    if not given or any(isinstance(value, str | bytes) for value in given):
        raise call.place.error('stream() takes a list of topics, as in topics=["device.air", "summary"]', 1)
    paths = _constants(call, call.get(0, "path"), "path")
    is_list = all(isinstance(value, Container) and not value.is_dict for value in given)
    topics = _constants(call, flow.item(given) if is_list else given, "topics")
    for path in paths:
        if not (event_streams.is_path(path) and path.isascii() and path.isprintable() and " " not in path):
            raise call.place.error(
                f'the path of a stream starts with "/", and has only ASCII and no space, "?", ";" or "=": {path!r}',
                1,
            )
    for topic in topics:
        if not event_streams.is_topic(topic) or topic != topic.strip() or "," in topic or ";" in topic:
            raise call.place.error(
                f"a stream cannot carry {topic!r}: a topic has 1 to {ABI.limits['topic_bytes']} bytes, has no comma "
                "or semicolon, and is no MQTT topic",
                1,
            )
    return dict.fromkeys(paths, topics)


def _constants(call: Call, values: Values, argument: str) -> set[str]:
    texts = {value for value in values if isinstance(value, str)}
    if not texts or len(texts) < len(values):
        raise call.place.error(
            f"write the {argument} of stream() as constant text, because deploy reads it", 1
        )
    return texts


def endless_routes(file: Path, tree: ast.Module) -> Iterator[Finding]:
    """A finding for each route that is, or returns, a generator of this file that cannot end."""
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef) and any(map(_is_route, node.decorator_list)):
            own = list(own_nodes(node.body))
            functions = {each.name: each for each in (*tree.body, *own) if isinstance(each, ast.FunctionDef)}
            names = [_called_for_body(each.value) for each in own if isinstance(each, ast.Return)]
            if any(map(_never_ends, [node, *(functions[name] for name in names if name in functions)])):
                yield failure(
                    Place(file, node.lineno),
                    f"the response of {node.name} never ends, so one client would block all other handlers and "
                    'each migration; call stream("/events", topics=["NAME"]), and publish("NAME", value) instead',
                )


def _is_route(decorator: ast.expr) -> bool:
    match decorator:
        case ast.Call(ast.Name("route") | ast.Attribute(ast.Name("kube32"), "route")):
            return True
    return False


def _called_for_body(result: ast.expr | None) -> str:
    """The name of the function whose result is the response's body, or ""."""
    match result:
        case ast.Call(ast.Name("Response") | ast.Attribute(_, "Response"), arguments, keywords):
            bodies = [*arguments[:1], *(each.value for each in keywords if each.arg == "body")]
            return _called_for_body(bodies[0]) if bodies else ""
        case ast.Tuple([body, *_]):
            return _called_for_body(body)
        case ast.Call(ast.Name(name)):
            return name
    return ""


def own_nodes(body: list[ast.stmt], skipped: tuple[type, ...] = ()) -> Iterator[ast.AST]:
    """Without what is inside a nested function or class, or inside a node of the `skipped` types."""
    pending: list[ast.AST] = list(body)
    while pending:
        yield (node := pending.pop())
        if not isinstance(node, _SCOPES + skipped):
            pending += ast.iter_child_nodes(node)


def _never_ends(function: ast.FunctionDef) -> bool:
    """Whether it yields in a loop that nothing leaves. An exception may leave a loop inside a `try`."""
    own = list(own_nodes(function.body))
    guarded = {
        inner for each in own if isinstance(each, ast.Try) and each.handlers for inner in own_nodes(each.body)
    }
    return any(_yields_forever(node) for node in own if node not in guarded)


def _yields_forever(node: ast.AST) -> bool:
    match node:
        case ast.While(ast.Constant(value), body) if value:
            inside = list(own_nodes(body))
            breaks = any(isinstance(each, ast.Break) for each in own_nodes(body, (ast.For, ast.While)))
            leaves = breaks or any(isinstance(each, ast.Return | ast.Raise) for each in inside)
            return not leaves and any(isinstance(each, ast.Yield | ast.YieldFrom) for each in inside)
    return False
