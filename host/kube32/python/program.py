"""Reads a Python program: its main file and the project's modules that it imports, compiled."""

import ast
import re
import warnings
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path

from kube32.formats.text_files import TextError, read_text
from kube32.python import _compaction, _library, _memory, _mistakes, _mpy, archive, runtime
from kube32.python._advice import advice_for
from kube32.python._references import References, references_of
from kube32.python.needs import Needs, needs_of, nodes_of
from kube32.sdk.errors import SdkError

MAIN = "main.py"
BUILT_IN = frozenset({
    "array", "asyncio", "binascii", "builtins", "collections", "errno", "framebuf", "gc", "hashlib",
    "heapq", "io", "json", "math", "micropython", "random", "re", "struct", "sys", "uctypes",
})  # fmt: skip
"""MicroPython's own modules. The library adds those in firmware/modules/python/lib."""
_WITHOUT_ALIAS = {"builtins", "framebuf", "gc", "math", "micropython", "uctypes"}
# A folder without __init__.py cannot replace these modules.
_RESERVED = {*BUILT_IN, *(name.partition(".")[0] for name in _library.FOR_DYNAMIC_CODE)}
_BOOT, _BOOT_PATH = "boot.py", "__boot__.py"  # the port runs the second before MAIN
_INTEGER_BITS = 1 << 18  # a larger literal cannot fit a module, and takes minutes to compile
_SOURCE_BYTES = 1 << 18
_COMPACTED_BYTES = 12 << 10  # a longer driver cannot fit in one page
# The runtime has no machine code emitter, and this decorator only asks for speed.
_NATIVE = re.compile(r"^[ \t]*@micropython\.native[ \t]*$", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class Program:
    """`modules` has the compiled code by the path from which the runtime imports it. `library` has, in the same way,
    the library modules that it reaches. `other_heap_bytes` estimates what they and its buffers take.
    `compact` is the same driver with a library that takes less heap, but lacks the functions that it does not name.
    """

    file: Path
    modules: dict[str, bytes]
    needs: Needs
    library: dict[str, bytes] = field(default_factory=dict)
    other_heap_bytes: int = 0
    warnings: tuple[str, ...] = ()
    compact: "Program | None" = None
    is_compact: bool = False

    @property
    def code_bytes(self) -> int:
        """About what it takes of the pod's heap."""
        return sum(map(len, self.modules.values()))

    def packed(self, flags: int = 0) -> str:
        """As archive.program."""
        modules = self.modules | self.library
        if self.is_compact:
            for path in modules.keys() - _memory._RARE:  # those load into a full heap, and must stay short
                modules[path] = _mpy.Module(modules[path]).interned()
        return archive.program(modules, flags)


@cache
def available() -> frozenset[str]:
    """The top-level modules that a program can import. Most built-in ones also have a name with the prefix u."""
    library = {path.stem for path in (runtime.OWN / "lib").iterdir()}
    return frozenset(
        {*BUILT_IN, *(f"u{name}" for name in BUILT_IN - _WITHOUT_ALIAS), *library, "__main__", "_k32"}
    )


def read(file: Path) -> Program:
    """Other modules are beside the file, or in `lib` there. Raises SdkError with the file and the line."""
    found, boot = _read(file, None), file.with_name(_BOOT)
    if file.name != MAIN or _BOOT in found.modules or not boot.is_file():
        return found
    try:
        return _read(file, boot)
    except SdkError as error:  # a board's boot.py often only sets up what the node manages
        return replace(found, warnings=(*found.warnings, f"{_BOOT} does not run: {error}"))


def _read(file: Path, boot: Path | None) -> Program:
    modules: dict[str, bytes] = {}
    trees: dict[Path, ast.Module] = {}
    references: dict[str, References] = {}
    pending: dict[str, Path | None] = {MAIN: file, _BOOT_PATH: boot} if boot else {MAIN: file}
    while pending:
        path, source = pending.popitem()
        if path in modules:
            continue
        if source is None:  # a package without __init__.py
            modules[path] = runtime.compiler().compile(path, "")
            references[path] = References()
            continue
        modules[path], trees[source] = _compiled(source, source.name if source in (file, boot) else path)
        references[path] = references_of(trees[source], path)
        package = path.split("/")[:-1]
        for line, name, is_required in _imports(trees[source], package, source == file):
            found = _located(file.parent, name)
            if is_required and not found and name[0] not in available():
                advice = advice_for(name[0])
                raise SdkError(f"{source}:{line}: there is no module {name[0]}; {advice}", 1)
            pending |= found
    if boot:  # both files have the same variables
        trees[file].body[:0] = [
            node for node in trees[boot].body if isinstance(node, ast.Import | ast.ImportFrom)
        ]
    library = _library.modules_for(references)
    notes = _checked(file, trees) if "kube32/__init__.py" in library else ()
    heap_bytes = _memory.other_heap_bytes(references, trees.values())
    whole = Program(file, dict(sorted(modules.items())), needs_of(trees, file), library, heap_bytes, notes)
    if _compaction.DRIVER not in library or whole.code_bytes > _COMPACTED_BYTES:
        return whole
    return replace(whole, compact=_compacted(whole, references, list(trees.values())))


def _compacted(whole: Program, references: dict[str, References], trees: list[ast.Module]) -> Program:
    library = _compaction.library_for(whole.library, trees, whole.modules.values(), is_tight=False)
    heap_bytes = _memory.other_heap_bytes(references, trees, library)
    if _memory.is_tight(whole.code_bytes, heap_bytes):
        library = _compaction.library_for(whole.library, trees, whole.modules.values(), is_tight=True)
    return replace(whole, library=library, other_heap_bytes=heap_bytes, is_compact=True)


def _checked(main: Path, trees: dict[Path, ast.Module]) -> tuple[str, ...]:
    """Returns warnings. Raises SdkError only for the main file, because another one may never run."""
    for message in _mistakes.unknown_names(main, trees[main]):
        raise SdkError(message, 1)
    checks = (_mistakes.unknown_names, _mistakes.routes_without_request)
    return tuple(message for file, tree in trees.items() for check in checks for message in check(file, tree))


def _parsed(text: str) -> ast.Module:
    with warnings.catch_warnings(action="ignore"):
        try:
            return ast.parse(text)
        except TabError:  # MicroPython accepts a mix of tabs and spaces
            return ast.parse(re.sub(r"(?m)^[ \t]+", lambda indent: indent[0].expandtabs(), text))


def _check_integers(file: Path, text: str) -> None:
    if max(map(len, re.findall(r"\w+", text)), default=0) > _INTEGER_BITS // 4:
        for node in ast.walk(_parsed(text)):
            if isinstance(node, ast.Constant) and isinstance(node.value, int) and node.value >> _INTEGER_BITS:
                raise SdkError(f"{file}:{node.lineno}: the number has too many digits", 1)


def _compiled(file: Path, name: str) -> tuple[bytes, ast.Module]:
    try:
        text = _NATIVE.sub("", read_text(file, _SOURCE_BYTES).replace("\r\n", "\n"))
        _check_integers(file, text)
        code = runtime.compiler().compile(name, text, str(file))
        tree = _parsed(text)
    except OSError as error:
        raise SdkError(f"{file}: {error.strerror}") from None
    except TextError as error:
        raise SdkError(f"{file}:{error.line or 1}: {error.problem}") from None
    except SyntaxError as error:
        raise SdkError(f"{file}:{error.lineno or 1}: SyntaxError: {error.msg}", 1) from None
    except (ValueError, RecursionError, MemoryError) as error:
        raise SdkError(f"{file}: cannot be parsed: {error}", 1) from None
    if len(code) > archive.MODULE_BYTES:
        raise SdkError(
            f"{file} compiles to {len(code)} bytes, and the limit of a module is {archive.MODULE_BYTES}", 1
        )
    if len(name.encode()) > archive.PATH_BYTES:
        raise SdkError(f"{file}: the path of a module can have at most {archive.PATH_BYTES} bytes")
    return code, tree


def _imports(tree: ast.Module, package: list[str], is_main: bool) -> Iterator[tuple[int, list[str], bool]]:
    """The line, the dotted name, and whether the import always runs."""
    for node in nodes_of(tree, is_main):
        if isinstance(node, ast.Import):
            yield from ((node.lineno, alias.name.split("."), node in tree.body) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            base = package[: max(0, len(package) + 1 - node.level)] if node.level else []
            base += node.module.split(".") if node.module else []
            for alias in node.names:
                yield node.lineno, [*base, alias.name], node in tree.body


def _located(folder: Path, name: list[str]) -> dict[str, Path | None]:
    """The project's files that an import runs: each package on the way, and the module."""
    for root in (folder, folder / "lib"):
        found: dict[str, Path | None] = {}
        for length in range(1, len(name) + 1):
            path = "/".join(name[:length])
            if (root / path / "__init__.py").is_file():
                found[f"{path}/__init__.py"] = root / path / "__init__.py"
            elif (root / f"{path}.py").is_file():
                found[f"{path}.py"] = root / f"{path}.py"
                break
            elif name[0] not in _RESERVED and any((root / path).glob("**/*.py")):
                found[f"{path}/__init__.py"] = None
            else:
                break
        if found:
            return found
    return {}
