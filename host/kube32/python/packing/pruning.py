"""Removes the library's functions that a program never names."""

import ast
import re
from collections.abc import Iterable, Iterator, Mapping

# C code calls into the other modules by name.
_PRUNED = ("kube32/", "machine/", "time.py")
_CALLED_BY_CLI = "_simulate"
_REFLECTION = {"*", "__dict__", "__import__", "compile", "dir", "eval", "exec", "getattr", "hasattr"}


def _members_in(tree: ast.AST) -> set[str]:
    """The names that code gets from an object or a module."""
    found = set()
    for node in ast.walk(tree):
        match node:
            case ast.Attribute(ast.Name("self"), name):
                found.add(f"self.{name}")
            case ast.Attribute(_, name):
                found.add(name)
            case ast.ImportFrom(_, aliases):
                found.update(alias.name for alias in aliases)
            case ast.Call(ast.Name("getattr" | "hasattr"), [_, ast.Constant(str(name)), *_]):
                found.add(name)
    return found


def _variables_in(tree: ast.AST) -> set[str]:
    return {node.id for node in ast.walk(tree) if isinstance(node, ast.Name)}


def uses_reflection(tree: ast.Module) -> bool:
    """Whether a file may reach a name that is not in its text."""
    literal: set[ast.AST] = set()
    for node in ast.walk(tree):  # a call comes before its function
        match node:
            case ast.Call(ast.Name("getattr" | "hasattr") as function, [_, ast.Constant(), *_]):
                literal.add(function)
            case ast.Attribute(ast.Name("re" | "ure"), "compile"):
                pass
            case ast.Name(name) | ast.alias(name) | ast.Attribute(_, name):
                if name in _REFLECTION and node not in literal:
                    return True
    return False


def _statements(body: list[ast.stmt]) -> Iterator[ast.stmt]:
    for node in body:
        match node:
            case ast.ClassDef(bases=[], decorator_list=[]):
                yield from _statements(node.body)
            case ast.If(ast.Constant(False), _, []):
                pass
            case _:
                yield node


def _defined_by(node: ast.stmt) -> set[str]:
    """Empty for a statement that must stay."""
    names: set[str] = set()
    match node:
        case ast.FunctionDef(name, decorator_list=[]) | ast.AsyncFunctionDef(name, decorator_list=[]):
            names = {name}
        case ast.ImportFrom("_k32", aliases):
            names = {alias.asname or alias.name for alias in aliases}
        case ast.Assign([ast.Name(name)], ast.Name()):
            names = {name}
    return set() if any(name.startswith("__") for name in names) else names


def unused_in(sources: Mapping[str, str], program: Iterable[ast.Module]) -> dict[ast.stmt, str]:
    """The definitions that the program does not reach, in their order, each with the path of its module."""
    members = {_CALLED_BY_CLI}.union(*map(_members_in, program))
    variables: dict[str, set[str]] = {path: set() for path in sources}
    unused = {node: path for path, text in sources.items() for node in _statements(ast.parse(text).body)}

    def is_used(node: ast.stmt, path: str) -> bool:
        names = _defined_by(node) if path.startswith(_PRUNED) else set()
        if node.col_offset:  # in a class
            names |= {f"self.{name}" for name in names}
        return not names or bool(names & members or names & variables[path])

    while used := [node for node, path in unused.items() if is_used(node, path)]:
        for node in used:
            members.update(_members_in(node))
            variables[unused.pop(node)].update(_variables_in(node))
    return unused


def specialized(sources: Mapping[str, str], program: Iterable[ast.Module]) -> dict[str, str]:
    """Clears each constant _USES_WORD of the library whose word is in no name or string of the program.

    A coroutine or a generator function counts as the word "async".
    """
    nodes = [node for tree in program for node in ast.walk(tree)]
    values = [value for node in nodes for _, value in ast.iter_fields(node)]
    values += [
        "async" for node in nodes if isinstance(node, ast.AsyncFunctionDef | ast.Yield | ast.YieldFrom)
    ]
    words = " ".join(value for value in values if isinstance(value, str)).upper()

    def definition(found: re.Match[str]) -> str:
        return f"_USES_{found[1]} = const({int(found[1] in words)})"

    return {path: re.sub(r"_USES_(\w+) = const\(1\)", definition, text) for path, text in sources.items()}


def pruned(sources: Mapping[str, str], program: Iterable[ast.Module]) -> dict[str, str]:
    """`sources` has the library modules by path. The program must not use reflection."""
    unused = unused_in(sources, program)
    lines = {path: text.split("\n") for path, text in sources.items()}
    for node, path in reversed(unused.items()):
        lines[path][node.lineno - 1 : node.end_lineno] = [" " * node.col_offset + "pass"]
    return {path: "\n".join(each) for path, each in lines.items()}
