"""Rewrites the expressions that need a module of the library. Every line keeps its number."""

import ast
import re
from collections.abc import Iterator, Mapping

from kube32.python.analysis import uses
from kube32.python.source import loader
from kube32.python.source.references import references_of

_COMPLEX = '__import__("_k32complex").complex'
_ENTERED = '__import__("_thread")._entered'
_AWAITED = '__import__("kube32._async_routes", None, None, True).awaited'
_F_STRING_QUOTE = re.compile(rb"""(?i)(?<![\w"'])r?fr?(["'])""")

_Edit = tuple[ast.expr, str]


def rewrite(sources: Mapping[str, loader.Source]) -> None:
    """Changes the text and the tree of a program's files."""
    parsed = [each for each in sources.values() if not (each.read_error or each.parse_error)]
    shares_locks = _shares_locks(sources)
    for source in parsed:
        edits = list(_complex_numbers(source.tree))
        if "async" in source.text:
            edits += _async_routes(source.tree)
        if shares_locks:
            edits += _possible_locks(source.tree)
        if edits:
            source.text = _edited(source.text, edits)
            source.tree = loader._parenthesized(source.text)


def _shares_locks(sources: Mapping[str, loader.Source]) -> bool:
    """Whether the program gets the `_thread` with a second thread, and has a lock."""
    if not any("_thread" in source.text for source in sources.values()):
        return False
    files = {path: references_of(source.tree, path) for path, source in sources.items()}
    return uses.starts_thread(files) and any("allocate_lock" in file.words for file in files.values())


def _evaluated(tree: ast.Module) -> Iterator[ast.AST]:
    """Leaves out annotations, which MicroPython ignores."""
    pending: list[ast.AST] = [tree]
    while pending:
        node = pending.pop()
        yield node
        skipped = (getattr(node, "annotation", None), getattr(node, "returns", None))
        pending += [child for child in ast.iter_child_nodes(node) if child not in skipped]


def _complex_numbers(tree: ast.Module) -> Iterator[_Edit]:
    names: list[ast.Name] = []
    is_redefined = False
    for node in _evaluated(tree):
        match node:
            case ast.Constant(complex() as value):
                yield node, f"{_COMPLEX}(0, {ast.unparse(ast.Constant(value.imag))})"
            case ast.Name("complex", ast.Load()):
                names.append(node)
            case (
                ast.Name("complex")
                | ast.arg("complex")
                | ast.FunctionDef("complex")
                | ast.ClassDef("complex")
            ):
                is_redefined = True
            case ast.alias(name, variable) if (variable or name) == "complex":
                is_redefined = True
    if not is_redefined:
        yield from ((name, _COMPLEX) for name in names)


def _possible_locks(tree: ast.Module) -> Iterator[_Edit]:
    for statement in (node for node in ast.walk(tree) if isinstance(node, ast.With)):
        for item in statement.items:
            is_variable = isinstance(item.context_expr, ast.Name | ast.Attribute | ast.Subscript)
            if is_variable and not item.optional_vars:
                yield item.context_expr, f"{_ENTERED}({ast.unparse(item.context_expr)})"


def _async_routes(tree: ast.Module) -> Iterator[_Edit]:
    bindings = references_of(tree, loader.MAIN_PATH).bindings
    names = {variable for variable, value in bindings if value == "kube32.route"}
    names |= {f"{variable}.route" for variable, value in bindings if value == "kube32"}
    for function in (node for node in ast.walk(tree) if isinstance(node, ast.AsyncFunctionDef)):
        for decorator in function.decorator_list:
            if isinstance(decorator, ast.Call) and ast.unparse(decorator.func) in names:
                arguments = [*decorator.args, *(each.value for each in decorator.keywords)]
                yield from ((last, f"{ast.unparse(last)}, _wrap={_AWAITED}") for last in arguments[-1:])


def _edited(text: str, edits: list[_Edit]) -> str:
    lines = [line.encode() for line in text.split("\n")]
    for node, replacement in sorted(edits, key=lambda edit: edit[0].col_offset, reverse=True):
        line = lines[node.lineno - 1]
        if _is_at(node, line):
            before, after = line[: node.col_offset], line[node.end_col_offset :]
            lines[node.lineno - 1] = before + _requoted(replacement, before).encode() + after
    return b"\n".join(lines).decode()


def _requoted(replacement: str, before: bytes) -> str:
    """An expression in an f-string cannot contain that string's quote."""
    follows_double_quote = _F_STRING_QUOTE.findall(before)[-1:] == [b'"']
    return replacement.replace(_COMPLEX, _COMPLEX.replace('"', "'")) if follows_double_quote else replacement


def _is_at(node: ast.expr, line: bytes) -> bool:
    """The loader changes some lines before it parses them, and the tree then has other columns."""
    try:
        found = ast.parse(line[node.col_offset : node.end_col_offset], mode="eval").body
    except SyntaxError, ValueError:
        return False
    return ast.dump(found) == ast.dump(node)
