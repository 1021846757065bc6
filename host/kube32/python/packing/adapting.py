"""Rewrites valid MicroPython that the runtime cannot take as it is. Every line keeps its number."""

import ast
import re
from collections.abc import Collection, Iterator, Mapping

from kube32.console.findings import Finding, Place
from kube32.python.analysis.certainty import failure
from kube32.python.packing import library
from kube32.python.packing.features import viper
from kube32.python.source import loader
from kube32.python.source.references import references_of

_MACHINE_CODE = re.compile(r"viper|asm_\w+")
_VIPER = "@micropython.viper"
_LAZY_PACKAGES = ("machine", "kube32")


def adapt(sources: Mapping[str, loader.Source]) -> list[Finding]:
    """Changes the text and the tree of a program's files. Returns the findings."""
    warnings: list[Finding] = []
    has_own_hashlib = "hashlib" in map(library.module_name, sources)
    needs_sha1 = not has_own_hashlib and any("sha1" in each.text for each in sources.values())
    for source in sources.values():
        if source.read_error or source.parse_error:
            continue
        lines = source.text.split("\n")
        _expand_stars(source.tree, lines, sources)
        warnings += [
            failure(Place(source.file, line), message)
            for line, message in _replace_machine_code(source.tree, lines)
        ]
        if needs_sha1:
            _rename_uhashlib(source.tree, lines)
        if (text := "\n".join(lines)) != source.text:
            source.text, source.tree = text, loader._parenthesized(text)
    return warnings


def _expand_stars(tree: ast.Module, lines: list[str], sources: Mapping[str, loader.Source]) -> None:
    """These packages load each name on first use, so `import *` must list those that the program uses."""
    for node in ast.walk(tree):
        match node:
            case ast.ImportFrom(str(package), [ast.alias("*")], 0) if package in _LAZY_PACKAGES:
                if not sources.keys().isdisjoint({f"{package}.py", f"{package}/__init__.py"}):
                    continue
                names = ", ".join(sorted(_exported_by(package) & _unbound_names(sources.values())))
                statement = f"from {package} import {names}" if names else "pass"
                pattern = rf"from\s+{package}\s+import\s*\*"
                lines[node.lineno - 1] = re.sub(pattern, statement, lines[node.lineno - 1])


def _rename_uhashlib(tree: ast.Module, lines: list[str]) -> None:
    """The older name always stands for the module in C, which has no SHA-1."""
    for node in ast.walk(tree):
        match node:
            case ast.ImportFrom("uhashlib"):
                lines[node.lineno - 1] = lines[node.lineno - 1].replace("uhashlib", "hashlib", 1)
            case ast.alias("uhashlib", variable):
                renamed = "hashlib" if variable else "hashlib as uhashlib"
                lines[node.lineno - 1] = lines[node.lineno - 1].replace("uhashlib", renamed, 1)


def _exported_by(package: str) -> set[str]:
    path = library.paths()[package]
    functions = re.findall(r"^def ([a-z]\w*)", library.sources()[path], re.MULTILINE)
    return {*functions, *library.references(path).lazy}


def _unbound_names(sources: Collection[loader.Source]) -> set[str]:
    """The names that some file uses without importing them, or assigning them at its top level."""
    found: set[str] = set()
    for source in sources:
        file = references_of(source.tree, "")
        bound = {variable for variable, _ in file.bindings}
        for node in source.tree.body:
            if isinstance(node, ast.Assign):
                assignment = references_of(ast.Module([node], []), "")
                bound |= assignment.assigned - assignment.values - dict(assignment.attributes).keys()
        found |= {node.id for node in ast.walk(source.tree) if isinstance(node, ast.Name)} - bound
    return found


def _emitter_of(function: ast.FunctionDef) -> str:
    for decorator in function.decorator_list:
        match decorator:
            case ast.Attribute(ast.Name("micropython"), name) if _MACHINE_CODE.fullmatch(name):
                return f"@micropython.{name}"
    return ""


def _replace_machine_code(tree: ast.Module, lines: list[str]) -> Iterator[tuple[int, str]]:
    """Makes each such function raise an error, unless it is translated. As it is, it could compute other results."""
    for node in ast.walk(tree):
        if not (isinstance(node, ast.FunctionDef) and (emitter := _emitter_of(node))):
            continue
        if not lines[node.lineno - 1]:  # it was inside another one
            continue
        cause, advice = f"a pod cannot run {emitter}", "rewrite it in plain Python"
        if emitter == _VIPER:
            try:
                translation = viper.translated(node, tree, lines)
            except viper.UntranslatedError as error:
                cause += f" with {error}"
            else:
                lines[:] = translation
                continue
        indent = lines[node.lineno - 1].partition("def")[0]
        for at in range(node.decorator_list[0].lineno - 1, node.end_lineno or node.lineno):
            lines[at] = ""
        lines[node.lineno - 1] = f"{indent}def {node.name}(*_, **__): raise NotImplementedError({cause!r})"
        yield node.lineno, f"a call of {node.name} will fail, because {cause}: {advice}"
