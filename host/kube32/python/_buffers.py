"""Finds the largest buffer that the library allocates for the functions that a program names."""

import ast
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cache

from kube32.python import _library

_SMALL_BYTES = 1024  # the margin of every limit covers buffers up to this size
# A buffer needs one free block. A logger with three times its size free still failed now and then.
_HEAP_PER_BUFFER_BYTE = 4


@dataclass(frozen=True, slots=True)
class Call:
    """A function of the library, and the free heap that it needs."""

    name: str = ""
    heap_bytes: int = 0


@dataclass(frozen=True, slots=True)
class _Function:
    name: str
    buffer_bytes: int
    words: frozenset[str]


@cache
def largest_call(words: frozenset[str], paths: frozenset[str]) -> Call:
    """`words` are the names in a program, and `paths` are its library modules."""
    by_name: dict[str, list[_Function]] = {}
    for path in sorted(paths & _library.sources().keys()):
        for function in _functions_in(path):
            by_name.setdefault(function.name, []).append(function)
    sizes = {name: _largest_buffer(name, by_name) for name in sorted(words & by_name.keys())}
    name = max(sizes, key=lambda name: (sizes[name], name == "listdir"), default="")
    if sizes.get(name, 0) <= _SMALL_BYTES:
        return Call()
    return Call(f"{name}()", sizes[name] * _HEAP_PER_BUFFER_BYTE)


def _largest_buffer(name: str, by_name: dict[str, list[_Function]]) -> int:
    """Of the functions with this name, and of those that they may call."""
    seen, pending, largest = {name}, [name], 0
    while pending:
        for function in by_name.get(pending.pop(), ()):
            largest = max(largest, function.buffer_bytes)
            pending += function.words - seen
            seen |= function.words
    return largest


@cache
def _functions_in(path: str) -> list[_Function]:
    """Only those at the top level, because the names of methods are too common."""
    tree = ast.parse(_library.sources()[path])
    constants = _numbers_assigned(tree.body, {})
    found = []
    for function in (node for node in tree.body if isinstance(node, ast.FunctionDef)):
        calls = [node for node in ast.walk(function) if isinstance(node, ast.Call)]
        words = {str(getattr(call.func, "id", None) or getattr(call.func, "attr", "")) for call in calls}
        # An argument such as `_volume.names` is a function that the callee calls.
        words |= {given.attr for call in calls for given in call.args if isinstance(given, ast.Attribute)}
        variables = constants | _numbers_assigned(ast.walk(function), constants)
        sizes = [_buffer_bytes(call, variables) for call in calls]
        found.append(_Function(function.name, max(sizes, default=0), frozenset(words)))
    return found


def _numbers_assigned(nodes: Iterable[ast.AST], constants: dict[str, int]) -> dict[str, int]:
    """A loop's variable has the largest of its values."""
    found = {}
    for node in nodes:
        match node:
            case ast.Assign([ast.Name(name)], value) | ast.For(ast.Name(name), value):
                found[name] = _number(value, constants)
            case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)):
                for target, value in zip(targets, values, strict=False):
                    found[getattr(target, "id", "")] = _number(value, constants)
    return found


def _buffer_bytes(call: ast.Call, constants: dict[str, int]) -> int:
    match call:
        case ast.Call(ast.Name("bytearray") | ast.Attribute(_, "read"), [size]):
            return _number(size, constants)
    return 0


def _number(node: ast.expr, constants: dict[str, int]) -> int:
    match node:
        case ast.Constant(int(value)) | ast.Call(ast.Name("const"), [ast.Constant(int(value))]):
            return value
        case ast.Name(name):
            return constants.get(name, 0)
        case ast.Tuple(items):
            return max((_number(item, constants) for item in items), default=0)
    return 0
