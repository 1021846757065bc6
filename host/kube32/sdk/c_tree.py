"""Builds a tree of C and C++ sources, and compiles again only what has changed.

An object file is named after the digest of its preprocessed source, its options and its compiler. That is right
whatever the times of files are, and also after a new header has begun to hide another one.
"""

import hashlib
import os
import re
import subprocess
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Protocol

from kube32.console.errors import UserError
from kube32.sdk import compilers, sanitizer
from kube32.system import files

_SYSTEM_HEADER = re.compile(r"fatal error: '.*' file not found\n.*#\s*include\s*<")
_MAIN = re.compile(rb"^\s*int\s+main\s*\(", re.MULTILINE)
# The line marker at the start of a header. That of a system header ends with further flags.
_INCLUDED = re.compile(rb'^# 1 "([^<].*)" 1\r?$', re.MULTILINE)
_CXX = ("-std=gnu++17", "-fno-exceptions", "-Wno-missing-field-initializers")  # the wrappers write {0}
_UNOPTIMIZED_IR = (
    *("-S", "-emit-llvm", "-Xclang", "-disable-llvm-passes"),
    *("-femit-all-decls", "-g", "-gcolumn-info", "-w"),
)
_INITIALIZE = """void __wasm_call_ctors(void);
__attribute__((export_name("_initialize"))) void _initialize(void) { __wasm_call_ctors(); }
"""


@dataclass(frozen=True, slots=True)
class Tree:
    """The tools run in `folder`, and the other paths are relative to it, so that a module does not depend on its place.

    `work` is a folder for intermediate files. A `stack_bytes` of 0 is the default.
    """

    folder: Path
    work: Path
    sources: Sequence[Path]
    includes: Sequence[Path] = ()
    flags: Sequence[str] = ()
    link_flags: Sequence[str] = ()
    stack_bytes: int = 0
    sanitize: bool = False
    instrumenter: "Instrumenter | None" = None


class Instrumenter(Protocol):
    """Edits the LLVM IR of each source before it is optimized."""

    runtime: str
    """The C source of the functions that the edited code calls."""

    def edited(self, ir: str, inputs: frozenset[Path]) -> str:
        """Returns the edited IR. `inputs` are the source and its headers, without those of the system."""


@dataclass(frozen=True, slots=True)
class _Unit:
    """A source after preprocessing. `headers` lacks those of the system."""

    source: Path
    command: tuple[str, ...]
    digest: str
    headers: frozenset[Path]
    needs_libc: bool


def build(tree: Tree, target: Path) -> set[Path]:
    """Makes the module `target`, with names and lines. Returns the sources and headers that it was made from.

    Raises UserError, after the compiler's own messages were shown.
    """
    (tree.folder / tree.work / "objects").mkdir(parents=True, exist_ok=True)
    has_cxx = any(map(_is_cxx, tree.sources))
    with ThreadPoolExecutor(os.process_cpu_count()) as pool:
        builder = _Builder(tree, pool, compilers.wasi_compiler(cxx=True) if has_cxx else ())
        units = builder.units()
        if not has_cxx and any(unit.needs_libc for unit in units):
            builder = _Builder(tree, pool, compilers.wasi_compiler())
            units = builder.units()
        builder.link(units, target)
    return {path for unit in units for path in (unit.source, *unit.headers)}


def _is_cxx(source: Path) -> bool:
    return source.suffix != ".c"


class _Builder:
    """`wasi` is the compiler that has a C library, or () for a freestanding build."""

    def __init__(self, tree: Tree, pool: ThreadPoolExecutor, wasi: tuple[str, ...]) -> None:
        self._tree = tree
        self._pool = pool
        self._wasi = wasi
        self._compiler = wasi or compilers.c_compiler().compile
        self._version = _version(self._compiler)
        self._checks = sanitizer.options(self._compiler) if tree.sanitize else ()

    def units(self) -> list[_Unit]:
        """A source that another one includes is not compiled by itself."""
        sources = self._tree.sources
        units = list(self._pool.map(self._preprocessed, sources, map(self._command, sources)))
        included = {header for unit in units for header in unit.headers if header != unit.source}
        return [unit for unit in units if unit.source not in included] or units

    def link(self, units: list[_Unit], target: Path) -> None:
        if instrumenter := self._tree.instrumenter:
            objects = self._instrumented(units, instrumenter)
        else:
            objects = list(self._pool.map(self._compiled, units))
        if self._tree.sanitize:
            # It comes first, or the linker would take the C library's handler for the stack too.
            objects.insert(0, self._generated("sanitizer.c", sanitizer.runtime()))
        self._run_linker(units, objects, target)
        if not self._wasi and compilers.CONSTRUCTOR_WRAPPER in target.read_bytes():
            objects.append(self._generated("initialize.c", _INITIALIZE))
            self._run_linker(units, objects, target)
        kept = {path.name for path in objects}
        for path in (self._tree.folder / self._tree.work / "objects").iterdir():
            if path.name not in kept:
                files.remove(path)

    def _base_command(self) -> tuple[str, ...]:
        options = compilers.WASI_OPTIONS if self._wasi else compilers.FREESTANDING_OPTIONS
        return *self._compiler, *options, "-g"

    def _command(self, source: Path) -> tuple[str, ...]:
        """A -std= among the flags applies only to its own language."""
        is_cxx = _is_cxx(source)
        flags = [
            flag for flag in self._tree.flags if not flag.startswith("-std=") or ("++" in flag) == is_cxx
        ]
        includes = [f"-I{folder.as_posix()}" for folder in self._tree.includes]
        language = _CXX if is_cxx else ()
        return *self._base_command(), *language, *self._checks, *includes, "-iquote", "src", *flags

    def _preprocessed(self, source: Path, command: tuple[str, ...]) -> _Unit:
        done = self._run(*command, "-E", _argument(source))
        digest = hashlib.sha256(repr((self._version, command, done.returncode)).encode() + done.stdout)
        headers = frozenset(map(_marked_path, set(_INCLUDED.findall(done.stdout))))
        needs_libc = bool(_SYSTEM_HEADER.search(done.stderr.decode(errors="replace").replace("\r", "")))
        return _Unit(source, command, digest.hexdigest()[:24], headers, needs_libc)

    def _compiled(self, unit: _Unit) -> Path:
        folder = self._tree.folder
        path = self._tree.work / "objects" / f"{unit.source.name}-{unit.digest}.o"
        if (folder / path).exists():
            return path
        draft = path.with_suffix(".part.o")
        colors = ["-fcolor-diagnostics"] if sys.stderr.isatty() else []
        done = self._run(*unit.command, *colors, "-c", "-o", draft, _argument(unit.source))
        _show(done, f"{folder / unit.source} does not compile")
        if self._preprocessed(unit.source, unit.command).digest != unit.digest:
            return draft  # a file was saved meanwhile, so the digest may not be that of this code
        files.replace(folder / draft, folder / path)
        return path

    def _instrumented(self, units: list[_Unit], instrumenter: Instrumenter) -> list[Path]:
        listings = zip(units, self._pool.map(self._unoptimized_ir, units), strict=True)
        edited = [instrumenter.edited(ir, unit.headers | {unit.source}) for unit, ir in listings]
        objects = list(self._pool.map(self._compiled_ir, units, edited))
        return [*objects, self._generated("instrumentation.c", instrumenter.runtime)]

    def _unoptimized_ir(self, unit: _Unit) -> str:
        """It includes the static and inline functions that nothing calls."""
        path = self._tree.work / "objects" / f"{unit.digest}.ll"
        done = self._run(*unit.command, *_UNOPTIMIZED_IR, "-o", path, _argument(unit.source))
        _show(done, f"{self._tree.folder / unit.source} does not compile")
        return (self._tree.folder / path).read_text(encoding="latin-1")

    def _compiled_ir(self, unit: _Unit, ir: str) -> Path:
        folder = self._tree.folder
        digest = hashlib.sha256((unit.digest + ir).encode()).hexdigest()[:24]
        path = self._tree.work / "objects" / f"{unit.source.name}-{digest}.o"
        if not (folder / path).exists():
            source, draft = path.with_suffix(".ll"), path.with_suffix(".part.o")
            (folder / source).write_text(ir, encoding="latin-1")
            done = self._run(*unit.command, "-w", "-Qunused-arguments", "-c", "-o", draft, source)
            _show(done, f"{folder / unit.source} does not compile after its instrumentation")
            files.replace(folder / draft, folder / path)
        return path

    def _generated(self, name: str, text: str) -> Path:
        source = self._tree.work / name
        (self._tree.folder / source).write_text(text, encoding="utf-8")
        return self._compiled(self._preprocessed(source, (*self._base_command(), "-g0")))

    def _run_linker(self, units: list[_Unit], objects: list[Path], target: Path) -> None:
        tree = self._tree
        default = compilers.WASI_STACK_BYTES if self._wasi else compilers.STACK_BYTES
        stack = f"stack-size={tree.stack_bytes or default}"
        if self._wasi:
            has_main = any(_MAIN.search((tree.folder / unit.source).read_bytes()) for unit in units)
            linker = compilers.wasi_linker(self._wasi, has_main=has_main, cxx=any(map(_is_cxx, tree.sources)))
            options = [f"-Wl,-z,{stack}", *map(_for_driver, tree.link_flags)]
        else:
            linker = (*compilers.c_compiler().link, "--no-entry", "--stack-first", compilers.EXPORT_HEAP_BASE)
            options = ["-z", stack, *tree.link_flags]
        # In a terminal, zig shows its progress while it compiles its libraries for the first time.
        done = self._run(
            *linker, "-o", target.absolute(), *objects, *options, capture=not sys.stderr.isatty()
        )
        advice = "if a source is missing, list them all in build.sources of devices.yaml"
        _show(done, f"{tree.folder.resolve().name} cannot be linked from {_listed(units)}; {advice}")

    def _run(self, *command: str | Path, capture: bool = True) -> subprocess.CompletedProcess[bytes]:
        return subprocess.run(
            command, cwd=self._tree.folder, stdin=subprocess.DEVNULL, capture_output=capture, check=False
        )


@cache
def _version(compiler: tuple[str, ...]) -> bytes:
    return subprocess.run([*compiler, "--version"], capture_output=True, check=False).stdout


def _argument(source: Path) -> str:
    """A name that starts with - or @ would be an option."""
    name = source.as_posix()
    return f"./{name}" if name.startswith(("-", "@")) else name


def _marked_path(marked: bytes) -> Path:
    """A line marker has the escapes of a string in C."""
    name = os.fsdecode(marked.decode("unicode_escape").encode("latin-1"))
    return Path(os.path.normpath(name))


def _for_driver(option: str) -> str:
    """An argument of wasm-ld, as the compiler's driver takes it."""
    is_input = option.startswith(("-l", "-L")) or option.endswith((".a", ".o"))
    return option if is_input else f"-Wl,{option}"


def _listed(units: list[_Unit]) -> str:
    names = [unit.source.as_posix() for unit in units]
    return ", ".join(names) if len(names) <= 5 else f"its {len(names)} sources"


def _show(done: subprocess.CompletedProcess[bytes], failure: str) -> None:
    """Prints a tool's messages in one piece, because several tools run at once. Raises UserError if it has failed."""
    sys.stdout.flush()
    sys.stderr.write(b"".join(filter(None, (done.stdout, done.stderr))).decode(errors="replace"))
    sys.stderr.flush()
    if done.returncode:
        raise UserError(failure, 1)
