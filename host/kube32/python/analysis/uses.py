"""Finds the code that needs an optional part of the library."""

import ast
from collections.abc import Iterable, Mapping

from kube32.python.packing import library as packing_library
from kube32.python.source.references import References

CLIENTS = ("umqtt.simple.MQTTClient", "umqtt.robust.MQTTClient")


def may_omit_stop(node: ast.AST) -> bool:
    """Whether it is a call that may write to an I2C bus without a stop."""
    match node:
        case ast.Call(ast.Attribute(_, "writeto" | "writevto"), arguments, keywords):
            stops = [*arguments[2:], *(each.value for each in keywords if each.arg == "stop")]
            return any(not (isinstance(each, ast.Constant) and each.value) for each in stops)
    return False


def needs_soft_bus(trees: Iterable[ast.Module]) -> bool:
    """Whether code may call `start` and `stop` of an I2C that has no id, or -1."""
    methods, has_bus = set(), False
    for node in (node for tree in trees for node in ast.walk(tree)):
        match node:
            case ast.Call(ast.Name("I2C") | ast.Attribute(_, "I2C"), arguments):
                has_bus |= not arguments or ast.unparse(arguments[0]) == "-1"
            case ast.Call(ast.Attribute(_, name), [], []):
                methods.add(name)
    return has_bus and {"start", "stop"} <= methods


def attribute_names(trees: Iterable[ast.Module]) -> set[str]:
    """The names after a dot, and the strings, which `hasattr` may get."""
    names = set()
    for node in (node for tree in trees for node in ast.walk(tree)):
        match node:
            case ast.Attribute(_, name) | ast.Constant(str(name)):
                names.add(name)
    return names


def starts_thread(files: Mapping[str, References]) -> bool:
    """Whether a program may start a thread of the built-in module. A driver needs that thread for its readings."""
    return _is_in_app(files, {"start_new_thread", "to_thread"}, "_thread.py")


def awaits_thread(files: Mapping[str, References]) -> bool:
    """The same for `asyncio.to_thread`."""
    return _is_in_app(files, {"to_thread"}, "asyncio/__init__.py")


def _is_in_app(files: Mapping[str, References], words: set[str], module_path: str) -> bool:
    if not any(words & file.words for file in files.values()):
        return False
    library = packing_library.reached(files)
    return module_path in library and "kube32/driver.py" not in library
