"""Loads the files of a Python program, and resolves their imports as the runtime does.

Nothing here fails on a faulty file, so that it still counts as the project's. Whoever compiles it raises its error.
"""

import ast
import re
import warnings
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.findings import Place
from kube32.formats.user_files import file_at

_SOURCE_BYTES = 2 << 20  # a font or an image takes four characters for each byte
MAIN_PATH = "main.py"
"""The path from which the runtime imports a program's first file, whatever its name."""
MAIN_TESTS = ("__name__ == '__main__'", "'__main__' == __name__")
_IMPORT = re.compile(r"\b(?:from[ \t]+[\w.]+[ \t]+import\b|import[ \t][\w., \t]+)")
_MOST_BARE_GENERATORS = 50
# The runtime has no machine code emitter, and this decorator only asks for speed.
_NATIVE = re.compile(r"^[ \t]*@micropython\.native[ \t]*$", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class Import:
    """`name` is absolute and dotted. A statement assigns what the dotted name `value` stands for to `variable`."""

    name: str
    variable: str = ""
    value: str = ""


@dataclass(slots=True)
class Source:
    """One module. `file` is None for a package without __init__.py.

    After a `parse_error`, the tree has only the import statements that could be recognized.
    """

    file: Path | None
    text: str = ""
    tree: ast.Module = field(default_factory=lambda: ast.Module([], []))
    read_error: UserError | None = None
    parse_error: UserError | None = None
    imports: set[str] = field(default_factory=set)
    """All dotted names that it imports."""
    required: dict[str, int] = field(default_factory=dict)
    """The top-level modules outside the project that it always imports, each with its line."""
    always_imported: set[str] = field(default_factory=set)
    """The paths of the project's modules that it always imports."""


def imports_in(node: ast.AST, package: Sequence[str]) -> Iterator[Import]:
    """What a statement or a literal call of __import__ imports, in a file of this package."""
    match node:
        case ast.Import(aliases):
            for alias in aliases:
                value = alias.name if alias.asname else alias.name.partition(".")[0]
                yield Import(alias.name, alias.asname or value, value)
        case ast.ImportFrom(module, aliases, level):
            base = package[: max(0, len(package) + 1 - level)] if level else []
            for alias in aliases:
                name = ".".join(filter(None, [*base, module, alias.name]))
                yield Import(name, alias.asname or alias.name, name)
        case ast.Call(ast.Name("__import__"), [ast.Constant(str(name)), *_]):
            if re.fullmatch(r"[\w-]+(\.[\w-]+)*", name):
                yield Import(name)


def is_main_test(test: ast.expr) -> bool:
    """Whether a condition holds only in the main file."""
    if not isinstance(test, ast.Compare):
        return False
    has_name = any(getattr(side, "id", "") == "__name__" for side in (test.left, *test.comparators))
    with suppress(RecursionError):
        return has_name and ast.unparse(test) in MAIN_TESTS
    return False


def nodes_of(tree: ast.AST, is_main: bool) -> Iterator[ast.AST]:
    """As ast.walk, but without the demonstration that a module runs only as the main program."""
    pending = [tree]
    while pending:
        node = pending.pop()
        if not is_main and isinstance(node, ast.If) and is_main_test(node.test):
            pending += reversed(node.orelse)
        else:
            yield node
            pending += reversed(list(ast.iter_child_nodes(node)))


def load(
    main: Path,
    others: Mapping[str, Path] | None = None,
    *,
    reserved: Collection[str] = (),
) -> dict[str, Source]:
    """The file, the `others` and the project's modules that they import, by the path from which the runtime does.

    A folder without __init__.py cannot replace the `reserved` modules.
    """
    sources: dict[str, Source] = {}
    pending: dict[str, Path | None] = {MAIN_PATH: main, **(others or {})}
    while pending:
        path, file = pending.popitem()
        if path in sources:
            continue
        source = sources[path] = read(file) if file else Source(None)
        for node in nodes_of(source.tree, file == main):
            package = path.split("/")[:-1]
            for imported in (*imports_in(node, package), *_computed_imports(node, source, package)):
                parts = imported.name.split(".")
                found = _located(main.parent, parts, reserved)
                pending |= found
                source.imports.add(imported.name)
                if isinstance(node, ast.stmt) and node in source.tree.body:
                    source.always_imported.update(found)
                    if not found:
                        source.required.setdefault(parts[0], node.lineno)
    return sources


def _computed_imports(node: ast.AST, source: Source, package: Sequence[str]) -> Iterator[Import]:
    """For a relative __import__, the modules beside the file that its strings name, also after a constant prefix."""
    match node:
        case ast.Call(ast.Name("__import__"), [name, _, _, _, ast.Constant(1)]) if package and source.file:
            prefixes = {"", *_strings_in(name)}
            stems = {prefix + text for prefix in prefixes for text in _strings_in(source.tree)}
            for file in sorted(source.file.parent.glob("*.py")):
                if file.stem in stems - {"__init__", "__main__"}:
                    yield Import(".".join([*package, file.stem]))


def _strings_in(tree: ast.AST) -> set[str]:
    return {
        node.value
        for node in ast.walk(tree)
        if isinstance(node, ast.Constant) and isinstance(node.value, str)
    }


def always_run(sources: Mapping[str, Source], first: Collection[str]) -> set[str]:
    """The paths of the `first` files, and of the modules that they import without a condition."""
    found: set[str] = set()
    pending = set(first) & sources.keys()
    while pending:
        found |= pending
        pending = {
            each for path in pending for each in sources[path].always_imported if each in sources
        } - found
    return found


def deepest_place(sources: Iterable[Source]) -> Place:
    """That of the statement or expression which is inside the most others."""
    level: list[tuple[Path | None, ast.AST]] = [(source.file, source.tree) for source in sources]
    place = Place()
    while level := [(file, child) for file, node in level for child in ast.iter_child_nodes(node)]:
        lined = (Place(file, node.lineno) for file, node in level if isinstance(node, ast.stmt | ast.expr))
        place = next(lined, place)
    return place


def read(file: Path) -> Source:
    """Returns the text and the tree of one file, without resolving its imports."""
    source = Source(file)
    try:
        source.text = _NATIVE.sub("", re.sub(r"\r\n?", "\n", file_at(file).read_text(_SOURCE_BYTES)))
    except UserError as error:
        source.read_error = error
    try:
        source.tree = _parenthesized(source.text)
    except SyntaxError as error:
        source.parse_error = UserError(f"SyntaxError: {error.msg}", 1, file=file, line=error.lineno or 1)
    except (ValueError, RecursionError, MemoryError) as error:
        source.parse_error = UserError(f"cannot be parsed: {error}", 1, file=file)
    if source.parse_error:
        for start in _IMPORT.findall(source.text):
            with suppress(SyntaxError):
                source.tree.body += _parsed(f"{start} _" if start.startswith("from") else start).body
    return source


def _parenthesized(text: str) -> ast.Module:
    """Parses a file. MicroPython accepts a bare generator beside other arguments, so this adds its parentheses."""
    for _ in range(_MOST_BARE_GENERATORS):
        try:
            return _parsed(text)
        except SyntaxError as error:
            if error.msg != "Generator expression must be parenthesized":
                raise
        text = _with_first_error_in_parentheses(text)
    return _parsed(text)


def _with_first_error_in_parentheses(text: str) -> str:
    lines = text.split("\n")
    try:  # only in ASCII do all versions of Python count an error's columns alike
        with warnings.catch_warnings(action="ignore"):
            ast.parse(re.sub(r"[^\x00-\x7f]", "z", text))
    except TabError:
        return _without_tabs(text)
    except SyntaxError as error:
        for line, column, mark in (
            (error.end_lineno, error.end_offset, ")"),
            (error.lineno, error.offset, "("),
        ):
            if line and column:
                lines[line - 1] = lines[line - 1][: column - 1] + mark + lines[line - 1][column - 1 :]
    return "\n".join(lines)


def _without_tabs(text: str) -> str:
    return re.sub(r"(?m)^[ \t]+", lambda indent: indent[0].expandtabs(), text)


def _parsed(text: str) -> ast.Module:
    with warnings.catch_warnings(action="ignore"):
        try:
            return ast.parse(text)
        except TabError:  # MicroPython accepts a mix of tabs and spaces
            return ast.parse(_without_tabs(text))


def _located(folder: Path, name: list[str], reserved: Collection[str]) -> dict[str, Path | None]:
    """The project's files that an import runs: each package on the way, and the module."""
    for root in (folder, folder / "lib"):
        with suppress(OSError):  # such as a name that is too long for a file
            if found := dict(_files_below(root, name, reserved)):
                return found
    return {}


def _files_below(root: Path, name: list[str], reserved: Collection[str]) -> Iterator[tuple[str, Path | None]]:
    for length in range(1, len(name) + 1):
        path = "/".join(name[:length])
        if (root / path / "__init__.py").is_file():
            yield f"{path}/__init__.py", root / path / "__init__.py"
        elif (root / f"{path}.py").is_file():
            yield f"{path}.py", root / f"{path}.py"
            return
        elif name[0] not in reserved and any((root / path).glob("**/*.py")):
            yield f"{path}/__init__.py", None
        else:
            return
