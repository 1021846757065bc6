"""Names the entries of spec.config that a user's own driver does not read. It judges by the driver's code."""

import ast
from collections.abc import Callable, Iterator
from fnmatch import fnmatchcase
from pathlib import Path

from kube32.console.findings import Finding, device_warning
from kube32.contract.devices import setting_key
from kube32.contract.mqtt import OUTPUT_TYPES
from kube32.model.devices import variable_name
from kube32.model.objects import Obj, name_of, spec_of
from kube32.python.source import loader

_PREFIX = "CONFIG_"
_OF_OUTPUTS = ("max-on-s", "initial", "restore")


def in_python(device: Obj, file: Path) -> list[Finding]:
    """A warning for each setting. `file` is the driver's main file."""
    patterns = (
        ["max-age-s", "rmt-pin.*", "callbacks-wait", "kube32-id", *_patterns(list(_nodes(file)))]
        if spec_of(device).get("config")
        else []
    )
    return _warnings(device, lambda key: any(fnmatchcase(setting_key(key), setting_key(p)) for p in patterns))


def in_module(device: Obj, module: bytes) -> list[Finding]:
    """The same for a compiled driver, whose data has the name of each variable that it reads."""
    encodings = ("utf-8", "utf-16-le")  # the second is AssemblyScript's

    def is_used(key: str) -> bool:
        # The C template computes the variable of OUTPUT.KEY from the bare prefix and that of KEY.
        if setting_key(rest := key.partition(".")[2]) in _OF_OUTPUTS and f"{_PREFIX}\0".encode() in module:
            key = rest
        return any(variable_name(_PREFIX, key).encode(each).rstrip(b"\0") in module for each in encodings)

    return _warnings(device, is_used)


def _warnings(device: Obj, is_used: Callable[[str], bool]) -> list[Finding]:
    config = spec_of(device).get("config")
    found = []
    for key in map(str, config if isinstance(config, dict) else ()):
        # The API server refuses keys that are not printable, and output_settings a limit without an output.
        if key.isprintable() and not is_used(key) and setting_key(key.rpartition(".")[2]) != "max-on-s":
            cause = ", because it declares no output" if setting_key(key) in _OF_OUTPUTS else ""
            message = f"its driver does not use the setting {key}{cause}"
            found.append(device_warning(name_of(device), message, key))
    return found


def _nodes(file: Path) -> Iterator[ast.AST]:
    for source in loader.load(file).values():
        yield from ast.walk(source.tree)


def _patterns(nodes: list[ast.AST]) -> Iterator[str]:
    """The keys that the code may read. If it computes one, that may be any of its strings."""
    texts = [text for text in map(_pattern, nodes) if text.strip("*")]
    yield from (text.removeprefix(_PREFIX) or "*" for text in texts if text.startswith(_PREFIX))
    aliases = {node.asname or node.name: node.name for node in nodes if isinstance(node, ast.alias)}
    calls: dict[str, list[ast.Call]] = {}
    for node in nodes:
        if isinstance(node, ast.Call):
            calls.setdefault(_name(node.func, aliases), []).append(node)
        if isinstance(node, ast.FunctionDef):
            for decorator in node.decorator_list:
                calls.setdefault(_name(decorator, aliases), [])
    for call in calls.get("setting", ()):
        key = _pattern(call.args[0]) if call.args else "*"
        yield from [key] if key.strip("*") else texts

    def takes(function: str, keyword: str) -> bool:
        return any(each.arg in (keyword, None) for call in calls.get(function, ()) for each in call.keywords)

    calls["action"] = [c for c in calls.get("action", ()) if c.args and _pattern(c.args[0]) in ("set", "*")]
    if "output" in calls or (takes("action", "on") and takes("readings", "on")):
        yield from (prefix + key for prefix in ("", "on.", "all.") for key in _OF_OUTPUTS)
    if "outputs" in calls or ("entity" in calls and {*texts} & {*OUTPUT_TYPES}):
        yield from (f"*{key}" for key in _OF_OUTPUTS)  # the running driver tells which outputs there are
    if takes("output", "dimmable") or takes("outputs", "dimmable"):
        yield "brightness-pct"


def _name(node: ast.expr, aliases: dict[str, str]) -> str:
    """The function of kube32.driver that an expression may stand for."""
    match node:
        case ast.Name(name):
            return aliases.get(name, "")
        case ast.Attribute(ast.Name(owner) | ast.Attribute(_, owner), name):
            return name if aliases.get(owner, owner).endswith("driver") else ""
    return ""


def _pattern(node: ast.AST) -> str:
    """A shell pattern for the text that an expression gives."""
    match node:
        case ast.Constant(str(text)):
            return text
        case ast.JoinedStr(parts):
            return "".join(map(_pattern, parts))
        case ast.BinOp(ast.Constant(str(text))):
            return text.partition("%")[0] + "*"
        case ast.Call(ast.Attribute(ast.Constant(str(text)), "format")):
            return text.partition("{")[0] + "*"
    return "*"
