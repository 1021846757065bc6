"""Finds the code whose behavior a row of the release defaults changes."""

import ast
from collections.abc import Iterable, Iterator, Mapping
from itertools import pairwise
from pathlib import Path

from kube32.contract._release_defaults import remedy
from kube32.formats._findings import Note
from kube32.python import _library
from kube32.python._references import References
from kube32.python._settings import Settings
from kube32.python._values import Call, one

CLIENTS = ("umqtt.simple.MQTTClient", "umqtt.robust.MQTTClient")
_SLEEPS = ("sleep", "sleep_ms", "sleep_us")
# What the earlier behavior does there. The other rows fail visibly, or have a finding of their own.
_EARLIER = {
    "broker": "umqtt uses the cluster's broker, and ignores this server, its credentials and its TLS",
    "wlan": "the station stays connected after this call",
    "i2c-writes": "this write is sent only with the next transfer, after the sleep",
    "spi-pins": "this bus has no pins, so a transfer fails",
}


def places_in(calls: Iterable[tuple[str, Call]], trees: Mapping[Path, ast.Module]) -> dict[str, str]:
    """The first file and line for each row."""
    found: dict[str, str] = {}
    for name, call in calls:
        if call.is_live and (row := _row_of(name, call)):
            found.setdefault(row, call.place)
    for file, tree in trees.items():
        for write in _writes_before_sleeps(tree):
            found.setdefault("i2c-writes", f"{file}:{write.lineno}")
    return found


def notes(places: Mapping[str, str], settings: Settings) -> Iterator[Note]:
    """One for each row that the project lacks, and that would change what its program does."""
    for row, place in places.items():
        is_chosen = row == "broker" and settings.broker
        if not (settings.has(row) or is_chosen):
            yield Note(f"{place}: {_EARLIER[row]}; {remedy(row)}")


def _row_of(name: str, call: Call) -> str:
    if name in CLIENTS and any(call.get(1, "server")):
        return "broker"
    is_turned_off = name == "network.WLAN.active" and call.get(0, "is_active") == one(False)
    return "wlan" if name == "network.WLAN.disconnect" or is_turned_off else ""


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
    if not any("start_new_thread" in file.words for file in files.values()):
        return False
    library = _library.reached(files)
    return "_thread.py" in library and "kube32/driver.py" not in library


def _writes_before_sleeps(tree: ast.Module) -> Iterator[ast.stmt]:
    for node in ast.walk(tree):
        body = getattr(node, "body", None)
        for first, second in pairwise(body if isinstance(body, list) else ()):
            if may_omit_stop(getattr(first, "value", first)) and _is_sleep(second):
                yield first


def _is_sleep(statement: ast.stmt) -> bool:
    value = getattr(statement, "value", None)
    match value.value if isinstance(value, ast.Await) else value:
        case ast.Call(ast.Name(name) | ast.Attribute(_, name)):
            return name in _SLEEPS
    return False
