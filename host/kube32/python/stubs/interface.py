"""Reduces a module of the Python runtime's library to a stub that accepts every correct program."""

import ast
import re
from collections.abc import Iterator

_NATIVE_PREFIX = "_k32"
# They list every name that they load on first use, so a misspelled one can be an error.
_COMPLETE = ("kube32/__init__.py", "machine/__init__.py")
_BUFFER = re.compile(r"(?<![\[\w])(bytes|bytearray)(?![\]\w])")


def of_module(tree: ast.Module, path: str) -> ast.Module:
    """The public definitions without their code, and the imports that they need."""
    body = list(_definitions(tree.body))
    if path in _COMPLETE:
        body = [node for node in body if getattr(node, "name", "") != "__getattr__"]
    used = {node.id for each in body for node in ast.walk(each) if isinstance(node, ast.Name)}
    for node in list(body):
        if isinstance(node, ast.Import | ast.ImportFrom):
            node.names = [each for each in node.names if _is_needed(each, used)]
            if not node.names:
                body.remove(node)
    body.insert(bool(ast.get_docstring(tree)), _statement("from typing import Any"))
    return ast.Module(body, [])


def _is_needed(alias: ast.alias, used: set[str]) -> bool:
    return alias.asname == alias.name or (alias.asname or alias.name) in used


def _statement(text: str) -> ast.stmt:
    return ast.parse(text).body[0]


def _is_public(name: str) -> bool:
    return not name.startswith("_") or name.endswith("__")


def _definitions(body: list[ast.stmt]) -> Iterator[ast.stmt]:
    for node in body:
        match node:
            case ast.If(ast.Constant(False), for_editors):
                yield from _definitions(for_editors)
            case ast.ImportFrom(str(module), aliases) if module.startswith(_NATIVE_PREFIX):
                yield from (_statement(f"{each.name}: Any") for each in aliases if _is_needed(each, set()))
            case ast.Import() | ast.ImportFrom() | ast.Expr(ast.Constant(str())):
                yield node
            case ast.ClassDef():
                yield _class(node)
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) if _is_public(name):
                yield _function(node)
            case ast.AnnAssign(ast.Name(name), annotation) if _is_public(name):
                yield _statement(f"{name}: {_text_of(annotation)}")
            case ast.Assign(targets, value):
                for target in targets:
                    yield from _variables(target, value)


def _variables(target: ast.expr, value: ast.expr | None) -> Iterator[ast.stmt]:
    match target, value:
        case ast.Tuple(names), ast.Tuple(values):
            for pair in zip(names, values, strict=True):
                yield from _variables(*pair)
        case ast.Tuple(names), _:
            for each in names:
                yield from _variables(each, None)
        case ast.Name(name), ast.Constant(int() | str() as constant) if _is_public(name):
            yield _statement(f"{name}: {type(constant).__name__} = {constant!r}")
        case ast.Name(name), ast.Name(other) if _is_public(name) and _is_public(other):
            yield _statement(f"{name} = {other}")
        case ast.Name(name), _ if _is_public(name):
            yield _statement(f"{name}: Any")


def _class(node: ast.ClassDef) -> ast.ClassDef:
    attributes = set()
    for each in ast.walk(node):
        match each:
            case ast.Attribute(ast.Name("self"), name, ast.Store()) if _is_public(name):
                attributes.add(name)
    # MicroPython's streams have other signatures than CPython's.
    node.bases = [base for base in node.bases if ast.unparse(base) != "io.IOBase"]
    node.body = list(_definitions(node.body))
    for member in node.body:
        match member:
            case ast.AnnAssign(ast.Name(name)) | ast.FunctionDef(name):
                attributes.discard(name)
    node.body += [_statement(f"{name}: Any") for name in sorted(attributes)]
    node.body = node.body or [_statement("...")]
    return node


def _function(node: ast.FunctionDef | ast.AsyncFunctionDef) -> ast.stmt:
    for argument in ast.walk(node.args):
        if isinstance(argument, ast.arg) and argument.annotation:
            text = _BUFFER.sub(r"\1 | bytearray | memoryview", _text_of(argument.annotation))
            argument.annotation = _expression(text.replace("bytearray | bytearray", "bytearray"))
    node.args.defaults = [_public_default(each) for each in node.args.defaults]
    if node.returns:
        # Whether a result such as that of Pin.value is None depends on the call, so it needs no test.
        node.returns = _expression(re.sub(r"\| None$", "| Any", _text_of(node.returns)))
    node.body = [*node.body[: bool(ast.get_docstring(node))], _statement("...")]
    return node


def _public_default(value: ast.expr) -> ast.expr:
    """A stub lacks the private constants."""
    is_private = isinstance(value, ast.Name) and not _is_public(value.id)
    return _expression("...") if is_private else value


def _text_of(annotation: ast.expr) -> str:
    """The library writes `object` for a value of any type, but a checker allows no operation on that."""
    return re.sub(r"\bobject\b", "Any", ast.unparse(annotation))


def _expression(text: str) -> ast.expr:
    return ast.parse(text, mode="eval").body
