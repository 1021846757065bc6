"""Finds the Python files that belong to a project, without compiling them.

Nothing here fails on a faulty file, so that it still counts as the project's, and its error is reported later.
"""

import ast
import re
import warnings
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

import yaml

from kube32.formats.text_files import TextError, read_text
from kube32.formats.yaml_io.nodes import compose_all

_TEXT_BYTES = 1 << 18
_IMPORT = re.compile(r"\b(?:from[ \t]+[\w.]+[ \t]+import\b|import[ \t][\w., \t]+)")


def text_of(file: Path) -> str:
    """The start of a regular file in any encoding, or ""."""
    with suppress(OSError, ValueError):
        if file.is_file():
            with suppress(TextError):
                return read_text(file, _TEXT_BYTES)
            with file.open("rb") as stream:
                return stream.read(_TEXT_BYTES).replace(b"\0", b"").decode("ascii", "ignore")
    return ""


def top_level(file: Path) -> dict[str, yaml.Node]:
    """The fields of a YAML file's first document."""
    with suppress(TextError):
        for root in compose_all(text_of(file))[:1]:
            if isinstance(root, yaml.MappingNode):
                return {str(key.value): value for key, value in root.value}
    return {}


def setting(file: Path, key: str) -> str:
    """A top-level text of a YAML file, or ""."""
    node = top_level(file).get(key) if key in text_of(file) else None
    return str(node.value) if isinstance(node, yaml.ScalarNode) else ""


def reachable(folder: Path, roots: Sequence[str], skipped: Sequence[str] = ()) -> dict[Path, set[str]]:
    """The files `roots` and the project's modules that they import, each with the dotted names that it imports."""
    found: dict[Path, set[str]] = {}
    pending = [folder / root for root in roots]
    while pending:
        file = pending.pop()
        if file in found or any(file == folder / name for name in skipped):
            continue
        found[file] = set(_imported(text_of(file)))
        for name in found[file]:
            level = len(name) - len(name.lstrip("."))
            for base in file.parents[level - 1 : level] if level else (folder, folder / "lib"):
                pending += _files(base, name[level:].split("."))
    return found


def is_for_pods(name: str) -> bool:
    """Whether a dotted name is of a pod's library, and not of the package kube32 on a computer."""
    top, *rest = name.split(".")
    host = {path.name for path in Path(__file__).parents[1].iterdir()} if top == "kube32" else set()
    is_host = bool(rest) and rest[0] in host and (rest[0] != "mqtt" or len(rest) > 2)  # both have kube32.mqtt
    return top in ("kube32", "machine", "umachine") and not is_host


def _files(base: Path, parts: list[str]) -> Iterator[Path]:
    with suppress(OSError):
        for part in parts:
            yield from (file for file in (base / f"{part}.py", base / part / "__init__.py") if file.is_file())
            base /= part


def _parsed(text: str) -> list[ast.AST]:
    with (
        suppress(SyntaxError, ValueError, RecursionError, MemoryError),
        warnings.catch_warnings(action="ignore"),
    ):
        return list(ast.walk(ast.parse(text)))
    return []


def _imported(text: str) -> Iterator[str]:
    statements = (f"{found} _" if found.startswith("from") else found for found in _IMPORT.findall(text))
    for node in _parsed(text) or [node for statement in statements for node in _parsed(statement)]:
        match node:
            case ast.Import(names):
                yield from (alias.name for alias in names)
            case ast.ImportFrom(module, names, level):
                prefix = "." * level + (f"{module}." if module else "")
                yield from (prefix + alias.name for alias in names)
            case ast.Call(ast.Name("__import__"), [ast.Constant(str(name)), *_]) if "/" not in name:
                yield name
