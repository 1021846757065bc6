"""Type stubs for editors, derived from the annotated library of the Python runtime."""

import ast

from kube32.contract import paths

_LIBRARY = paths.FIRMWARE / "modules" / "python" / "lib"
_PATTERNS = (
    "kube32/*.py",
    "machine/*.py",
    "requests.py",
    "umqtt/*.py",
    "dht.py",
    "ds18x20.py",
    "esp32.py",
    "neopixel.py",
    "network.py",
    "onewire.py",
)


def stubs() -> dict[str, str]:
    """The files by their paths in a project. Pyright and Pylance look in `typings` by default."""
    found = {}
    for file in sorted(file for pattern in _PATTERNS for file in _LIBRARY.glob(pattern)):
        tree = ast.parse(file.read_text(encoding="utf-8"))
        tree.body = _interface(tree.body)
        found[f"typings/{file.relative_to(_LIBRARY).as_posix()}i"] = ast.unparse(tree) + "\n"
    return found


def _interface(body: list[ast.stmt]) -> list[ast.stmt]:
    """The public definitions, without their code."""
    kept: list[ast.stmt] = []
    for node in body:
        match node:
            case ast.If(ast.Constant(False), imports):
                kept += imports
            case ast.ImportFrom(str(module)) if module.startswith(("machine.", "umqtt.", "onewire")):
                kept.append(node)
            case ast.ClassDef(name) if not name.startswith("_"):
                node.body = _interface(node.body)
                kept.append(node)
            case ast.FunctionDef(name) if not name.startswith("_") or name == "__init__":
                node.body = [*node.body[: bool(ast.get_docstring(node))], ast.Expr(ast.Constant(...))]
                kept.append(node)
            case ast.Assign([target]) | ast.AnnAssign(target) if ast.unparse(target).strip("(")[0] != "_":
                kept.append(node)
            case ast.Expr(ast.Constant(str())):
                kept.append(node)
    return kept
