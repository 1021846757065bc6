"""Type stubs for editors, derived from the annotated library of the Python runtime.

Those of MicroPython's own modules are in templates, as far as they differ from CPython's.
"""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

from kube32.contract import paths
from kube32.python.source import loader
from kube32.python.stubs import interface

_LIBRARY = paths.FIRMWARE / "modules" / "python" / "lib"
_BUILT_IN = Path(__file__).parent / "templates"
MARK = "Written by kube32-cli stubs, which replaces this file."
_WITH_PREFIX_U = (
    "array asyncio binascii collections errno hashlib heapq io json os random re requests select "
    "socket ssl struct sys time"
)
_PRIVATE = re.compile(r"(^|/)_(?!_init__)")


def stubs() -> dict[str, str]:
    """The files by their paths in a project. Pyright and Pylance look in `typings` by default."""
    found = dict(_library_stubs())
    found |= {file.stem: file.read_text(encoding="utf-8") for file in _BUILT_IN.glob("*.j2")}
    found |= {f"u{name}.pyi": f"from {name} import *\n" for name in _WITH_PREFIX_U.split()}
    return {f"typings/{path}": f"# {MARK}\n{text}" for path, text in sorted(found.items())}


def _library_stubs() -> Iterator[tuple[str, str]]:
    """The public modules, and the private ones that their stubs import."""
    unread = {file.relative_to(_LIBRARY).as_posix() for file in _LIBRARY.rglob("*.py")} - {"typing.py"}
    pending = {path for path in unread if not _PRIVATE.search(path)}
    while pending:
        unread.remove(path := pending.pop())
        tree = interface.of_module(ast.parse((_LIBRARY / path).read_text(encoding="utf-8")), path)
        yield f"{path}i", ast.unparse(tree) + "\n"
        for node in tree.body:
            for imported in loader.imports_in(node, path.split("/")[:-1]):
                name = imported.name.replace(".", "/")
                pending |= unread & {f"{name}.py", f"{name.rpartition('/')[0]}.py"}
