"""Finds code that is valid in CPython, but can only fail in a pod."""

import ast
import difflib
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.findings import Finding, Place
from kube32.python.analysis.certainty import failure
from kube32.python.analysis.streams import own_nodes
from kube32.python.packing import library

_REQUESTS = ("request", "get", "head", "post", "put", "patch", "delete")


def package_names(package: str) -> list[str]:
    """The functions of a package of the library, and the names that it loads on first use."""
    path = f"{package}/__init__.py"
    body = ast.parse(library.sources()[path]).body
    return [
        *library.references(path).lazy,
        *(each.name for each in body if isinstance(each, ast.FunctionDef)),
    ]


def unknown_names(file: Path, tree: ast.Module) -> Iterator[Finding]:
    """A finding for each name that the top level imports from kube32, and that does not exist."""
    for node in tree.body:
        if isinstance(node, ast.ImportFrom) and (node.module, node.level) == ("kube32", 0):
            known = package_names("kube32")
            for name in (alias.name for alias in node.names):
                if name not in known and not name.startswith(("_", "*")):
                    advice = "".join(
                        f"; did you mean {close}?" for close in difflib.get_close_matches(name, known, 1)
                    )
                    yield failure(Place(file, node.lineno), f"kube32 has no {name}{advice}")


def stars_after_keywords(file: Path, tree: ast.Module) -> Iterator[Finding]:
    """A finding for each call like `f(key=1, *items)`, in which MicroPython 1.25 takes the keyword for a value."""
    for call in ast.walk(tree):
        if not (isinstance(call, ast.Call) and call.keywords and call.args):
            continue
        star, keyword = call.args[-1], call.keywords[0]
        if (star.lineno, star.col_offset) > (keyword.lineno, keyword.col_offset):
            yield failure(
                Place(file, star.lineno),
                f"MicroPython passes wrong arguments if {ast.unparse(star)} follows a "
                "keyword argument; put it before the keywords",
            )


def colons_in_f_strings(file: Path, tree: ast.Module) -> Iterator[UserError]:
    """An error for each expression of an f-string that MicroPython ends at a colon."""
    for node in ast.walk(tree):
        if isinstance(node, ast.FormattedValue):
            with suppress(RecursionError, ValueError):
                if _has_exposed_colon(expression := ast.unparse(node.value)):
                    yield Place(file, node.lineno).error(
                        f"SyntaxError: MicroPython takes the colon in this f-string's "
                        f"expression for the start of a format; assign {expression} to a variable first",
                        1,
                    )


def _has_exposed_colon(expression: str) -> bool:
    """MicroPython counts only square brackets and braces, and ignores quotes and parentheses."""
    depth = 0
    for character in expression:
        depth += (character in "[{") - (character in "]}")
        if character == ":" and depth == 0:
            return True
    return False


def routes_without_request(file: Path, tree: ast.Module) -> Iterator[Finding]:
    """A finding for each function that `route` decorates directly, and that takes too few arguments."""
    for node in ast.walk(tree):
        if not isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            continue
        match node.decorator_list:
            case [
                *_,
                ast.Call(
                    ast.Name("route") | ast.Attribute(ast.Name("kube32"), "route"),
                    [ast.Constant(str(path)), *_],
                ),
            ]:
                wanted = ["request", *(part[1:-1] for part in path.split("/") if part.startswith("<"))]
                given = node.args
                if not (given.vararg or given.kwarg) and len(given.args + given.kwonlyargs) < len(wanted):
                    kind = "async def" if isinstance(node, ast.AsyncFunctionDef) else "def"
                    header = f"{kind} {node.name}({', '.join(wanted)})"
                    yield failure(Place(file, node.lineno), f"each request will fail: write {header}")


def async_route_without_loop(trees: Mapping[Path, ast.Module]) -> UserError:
    """The error for a program that has an async route, and does not import asyncio."""
    place = next(
        Place(file, node.lineno)
        for file, tree in trees.items()
        for node in ast.walk(tree)
        if isinstance(node, ast.AsyncFunctionDef) and node.decorator_list
    )
    return place.error("an async route needs asyncio.run() in the main program", 1)


def calls_that_hold_tasks(file: Path, tree: ast.Module) -> Iterator[Finding]:
    """A note for the first call of `requests` in the body of a coroutine."""
    coroutines = (node for node in ast.walk(tree) if isinstance(node, ast.AsyncFunctionDef))
    for node in (node for coroutine in coroutines for node in own_nodes(coroutine.body)):
        match node:
            case ast.Call(ast.Attribute(ast.Name("requests" | "urequests"), name)) if name in _REQUESTS:
                yield Place(file, node.lineno).note(
                    "no other task runs during this call; to let them run, write "
                    f"await asyncio.to_thread({ast.unparse(node.func)}, ...)"
                )
                return
