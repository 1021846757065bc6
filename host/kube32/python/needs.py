"""Finds what a program needs of its pod, so that it gets no other permission.

Topics, pins and ports count if they are literals, or names that a file assigns one literal.
"""

import ast
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from kube32.contract import NAMES
from kube32.sdk.errors import SdkError

_GRANTS = {
    "kube32.Device": "call",
    "kube32.keyboard": "keyboard",
    "kube32.led": "led",
    "kube32.mqtt.publish": "ipc",
    "kube32.publish": "ipc",
    "kube32.screen": "display",
    "kube32.tone": "speaker",
    "requests": "call",
    "urequests": "call",
}
_MQTT = "mqtt."
_MAIN_TESTS = ("__name__ == '__main__'", "'__main__' == __name__")


@dataclass(slots=True)
class Needs:
    """`buses` has the known settings of each, by a name such as uart-1. `unknown` has the places of topics and
    Devices that are no literals, by the annotation that must list them.
    """

    names: set[str] = field(default_factory=set)
    grants: set[str] = field(default_factory=set)
    topics: set[str] = field(default_factory=set)
    mqtt_topics: set[str] = field(default_factory=set)
    devices: set[str] = field(default_factory=set)
    outputs: set[int] = field(default_factory=set)
    inputs: set[int] = field(default_factory=set)
    analog: set[int] = field(default_factory=set)
    buses: dict[str, dict[str, int]] = field(default_factory=dict)
    paths: set[str] = field(default_factory=set)
    unknown: dict[str, str] = field(default_factory=dict)


def nodes_of(tree: ast.AST, is_main: bool) -> Iterator[ast.AST]:
    """As ast.walk, but without the demonstration that a module runs only as the main program."""
    pending = [tree]
    while pending:
        node = pending.pop()
        if is_main or not (isinstance(node, ast.If) and ast.unparse(node.test) in _MAIN_TESTS):
            yield node
            pending += reversed(list(ast.iter_child_nodes(node)))


def needs_of(trees: Mapping[Path, ast.Module], main: Path) -> Needs:
    """Raises SdkError for code that cannot work in a pod."""
    needs = Needs()
    for file, tree in trees.items():
        _File(file, main.parent, list(nodes_of(tree, file == main)), needs).scan()
    needs.grants = {grant for name, grant in _GRANTS.items() if name in needs.names}
    taken = {bus[role] for bus in needs.buses.values() for role in ("sda", "scl", "tx", "rx") if role in bus}
    needs.outputs -= taken | needs.analog
    needs.inputs -= taken | needs.analog | needs.outputs
    return needs


class _File:
    def __init__(self, file: Path, folder: Path, nodes: list[ast.AST], needs: Needs) -> None:
        self._file, self._folder, self._nodes, self._needs = file, folder, nodes, needs
        self._imported: dict[str, str] = {}
        self._starred: list[str] = []
        stores = Counter(n.id for n in nodes if isinstance(n, ast.Name) and isinstance(n.ctx, ast.Store))
        stores.update(node.arg for node in nodes if isinstance(node, ast.arg))
        self._assigned: dict[str, ast.expr] = {}
        for node in nodes:
            match node:
                case ast.Import(aliases):
                    for alias in aliases:
                        top = alias.name.partition(".")[0]
                        self._imported[alias.asname or top] = alias.name if alias.asname else top
                case ast.ImportFrom(str(module), aliases, 0):
                    self._starred += [module for alias in aliases if alias.name == "*"]
                    self._imported |= {
                        alias.asname or alias.name: f"{module}.{alias.name}" for alias in aliases
                    }
                case ast.Assign([ast.Name(name)], value) | ast.AnnAssign(
                    ast.Name(name), _, ast.expr() as value
                ):
                    if stores[name] == 1:
                        self._assigned[name] = value

    def scan(self) -> None:
        if "kube32" in self._starred or "machine" in self._starred:
            raise SdkError(
                f"{self._file}: kube32 and machine do not support import *: name what you import", 1
            )
        for node in self._nodes:
            if isinstance(node, ast.Name | ast.Attribute):
                parts = self._name(node).split(".")
                self._needs.names |= {".".join(parts[:length]) for length in range(1, len(parts) + 1)}
            if isinstance(node, ast.Attribute) and node.attr == "on_reading":
                self._on_reading(node)
            elif isinstance(node, ast.Call):
                self._call(node)
            elif isinstance(node, ast.AsyncFunctionDef):
                for name in (
                    self._name(each.func) for each in node.decorator_list if isinstance(each, ast.Call)
                ):
                    if name == "kube32.route" or name.startswith("kube32.driver."):
                        raise SdkError(f"{self._place(node)}: a function for {name} cannot be async", 1)

    def _place(self, node: ast.expr | ast.stmt) -> str:
        return f"{self._file}:{node.lineno}"

    def _name(self, node: ast.expr | None) -> str:
        """The dotted name of something that was imported, or ""."""
        if isinstance(node, ast.Attribute):
            return (base := self._name(node.value)) and f"{base}.{node.attr}"
        return self._imported.get(node.id, "") if isinstance(node, ast.Name) else ""

    def _value(self, node: ast.expr | None, depth: int = 0) -> Any:
        """A literal, the number of a Pin or the name of a Device. None if it is not known."""
        if isinstance(node, ast.Constant):
            return node.value
        if depth > len(self._assigned) + 2:  # a = b; b = a
            return None
        if isinstance(node, ast.Name):
            return self._value(self._assigned.get(node.id), depth + 1)
        if isinstance(node, ast.Call) and node.args:
            is_const = isinstance(node.func, ast.Name) and node.func.id == "const"
            if is_const or self._name(node.func) in ("machine.Pin", "kube32.Device", "micropython.const"):
                return self._value(node.args[0], depth + 1)
        return None

    def _numbers(self, call: ast.Call, *parameters: str) -> dict[str, int]:
        values = {name: self._value(_argument(call, at, name)) for at, name in enumerate(parameters)}
        return {name: value for name, value in values.items() if type(value) is int}

    def _text(self, call: ast.Call, annotation: str, prefix: str = "") -> set[str]:
        first = next(iter([*call.args, *(keyword.value for keyword in call.keywords)]), None)
        if isinstance(value := self._value(first), str):
            return {prefix + value}
        self._needs.unknown.setdefault(annotation, self._place(call))
        return set()

    def _on_reading(self, node: ast.Attribute) -> None:
        if isinstance(name := self._value(node.value), str):
            self._needs.topics.add(NAMES.device_topic_prefix + name)
        else:
            self._needs.unknown.setdefault(NAMES.ann_topics, self._place(node))

    def _call(self, call: ast.Call) -> None:
        needs = self._needs
        match self._name(call.func) or (call.func.id if isinstance(call.func, ast.Name) else ""):
            case "kube32.on":
                needs.topics |= self._text(call, NAMES.ann_topics)
            case "kube32.mqtt.subscribe":
                needs.topics |= self._text(call, NAMES.ann_topics, _MQTT)
            case "kube32.mqtt.publish":
                needs.mqtt_topics |= self._text(call, NAMES.ann_mqtt_publish)
            case "kube32.Device":
                needs.devices |= {name} if isinstance(name := self._value(call), str) else set()
            case "machine.Pin":
                is_input = self._name(_argument(call, 1, "mode")) == "machine.Pin.IN"
                (needs.inputs if is_input else needs.outputs).update(self._numbers(call, "id").values())
            case "machine.PWM":
                needs.outputs.update(self._numbers(call, "dest").values())
            case "machine.ADC":
                needs.analog.update(self._numbers(call, "pin").values())
            case "machine.I2C":
                settings = self._numbers(call, "id", "scl", "sda", "freq")
                if "id" in settings or _argument(call, 0, "id") is None:
                    self._bus(f"i2c-{settings.pop('id', 0)}", settings)
            case "machine.SoftI2C":
                self._bus("i2c-0", self._numbers(call, "scl", "sda", "freq"))
            case "machine.UART":
                settings = self._numbers(call, "id", "baudrate", "", "", "", "tx", "rx", "rxbuf")
                if "id" in settings:
                    self._bus(f"uart-{settings.pop('id')}", settings)
            case "open" | "io.open":
                self._open(call)

    def _bus(self, name: str, settings: dict[str, int]) -> None:
        renamed = {"freq": "hz", "baudrate": "baud", "rxbuf": "buffer"}
        self._needs.buses.setdefault(name, {}).update(
            {renamed.get(k, k): v for k, v in settings.items() if k}
        )

    def _open(self, call: ast.Call) -> None:
        path, mode = self._value(_argument(call, 0, "file")), self._value(_argument(call, 1, "mode"))
        if not isinstance(path, str) or "\0" in path:
            return
        if not path.startswith("/") and "r" in str(mode or "r") and (self._folder / path).is_file():
            raise SdkError(
                f"{self._place(call)}: only the project's Python files are deployed, not {path}: "
                "put its content in a module, or mount a ConfigMap",
                1,
            )
        self._needs.paths.add(path)


def _argument(call: ast.Call, position: int, name: str) -> ast.expr | None:
    if position < len(call.args):
        return call.args[position]
    return next((keyword.value for keyword in call.keywords if keyword.arg == name), None)
