"""Reads a Python program: its main file and the project's modules that it imports, compiled."""

import ast
import copy
import os
import re
from collections.abc import Collection, Set
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR, Errors, Finding, Place
from kube32.python import runtime
from kube32.python.analysis import (
    absent,
    certainty,
    description,
    failing,
    headers,
    mistakes,
    socket_imports,
    streams,
    undefined,
    variables,
)
from kube32.python.analysis.advice import advice_for
from kube32.python.analysis.needs import Needs, needs_of
from kube32.python.analysis.socket_use import SocketUse
from kube32.python.heap import declared, large, memory, readings
from kube32.python.packing import adapting, archive, compaction, linked_os, mpy, optional, private_modules
from kube32.python.packing import library as packing_library
from kube32.python.packing.features import computed_imports, expressions, stored_modules
from kube32.python.packing.features import library as features
from kube32.python.source import loader
from kube32.python.source.references import References, references_of
from kube32.python.source.settings import Settings

MAIN = "main.py"
BUILT_IN = frozenset({
    "array", "asyncio", "binascii", "builtins", "collections", "errno", "framebuf", "gc", "hashlib",
    "heapq", "io", "json", "math", "micropython", "random", "re", "struct", "sys", "uctypes",
})  # fmt: skip
"""MicroPython's own modules. The library adds those in firmware/modules/python/lib."""
_WITHOUT_ALIAS = {"builtins", "framebuf", "gc", "math", "micropython", "uctypes"}
# A folder without __init__.py cannot replace these modules.
_RESERVED = {*BUILT_IN, *(name.partition(".")[0] for name in packing_library.FOR_DYNAMIC_CODE)}
_BOOT, _BOOT_PATH = "boot.py", "__boot__.py"  # the port runs the second before MAIN
_INTEGER_BITS = 1 << 18  # a larger literal takes minutes to compile
_CALLBACK_MODULES = ("machine/_timer.py", "machine/_edges.py")
_COMPACTED_BYTES = 12 << 10  # a longer driver cannot fit in one page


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
    warnings: tuple[Finding, ...] = ()
    compact: "Program | None" = None
    is_compact: bool = False
    files: tuple[Path, ...] = ()
    """The sources of `modules`."""
    declared_outputs: tuple[str, ...] = ()
    """The entities that the library makes outputs."""
    variable_reads: tuple[variables.Read, ...] = ()
    settings: Settings = field(default_factory=Settings)
    declarations: description.Declarations | None = None
    """Those of a driver, if its source makes them certain."""
    reading_heap_bytes: int = 0
    """The free heap that a driver with many readings needs for them, or 0."""
    unused_heap_bytes: int = 0
    """The part of `other_heap_bytes` that it does not need. Only its default limit includes that."""
    words: frozenset[str] = frozenset()
    """The names in its code that may stand for a function."""
    has_sockets: bool = False
    """Whether it can import the socket library."""
    certain_places: frozenset[Place] = frozenset()
    """As certainty.places_in."""
    header_reads: dict[str, Place] = field(default_factory=dict)
    """Where it may first read each request header that a Service drops."""

    @property
    def has_callbacks(self) -> bool:
        """Whether it can use `Timer` or `Pin.irq`."""
        return any(path in self.library for path in _CALLBACK_MODULES)

    @property
    def code_bytes(self) -> int:
        """About what it takes of the pod's heap."""
        return sum(map(len, self.modules.values()))

    @property
    def is_large(self) -> bool:
        """Whether its own code decides how much heap and flash it needs."""
        return large.is_large(self.modules)

    def packed(self, flags: int = 0, devices: Collection[str] = ()) -> str:
        """As archive.program. `devices` are those of its project."""
        modules, library = self.modules, linked_os.linked(self.library, self.words)
        if self.is_compact:
            modules = _interned(modules)
            library = _interned(library, memory._RARE)  # these load into a full heap, and must stay short
        modules = modules | private_modules.packed(library)
        if optional.FILESYSTEM in self.library:
            flags |= archive._MAPS_FILES
        if "display" in self.needs.grants:
            is_exclusive = "keyboard" in self.needs.grants or "kube32.screen.clear" in self.needs.names
            flags |= archive._HAS_SCREEN | archive._OWNS_SCREEN * is_exclusive
        return archive.program(modules, flags, self._start(devices))

    def _start(self, devices: Collection[str]) -> archive._Start:
        """It lists only the Devices that the code may call, so that adding another does not restart the program."""
        if compaction.DRIVER in self.library:
            return archive._Start()
        named = {name.partition(".")[0] for name in self.needs.devices}
        called = [name for name in sorted(devices) if name in named or self.needs.unknown_devices]
        return archive._Start(self.needs.routes, self.needs.subscriptions, tuple(called))


def _interned(modules: dict[str, bytes], excepted: Set[str] = frozenset()) -> dict[str, bytes]:
    paths = modules.keys() - excepted - {archive._DATA}
    return modules | {path: mpy.Module(modules[path]).interned() for path in paths}


@cache
def available() -> frozenset[str]:
    """The top-level modules that a program can import. Most built-in ones also have a name with the prefix u."""
    library = {path.stem for path in (runtime.OWN / "lib").iterdir()} - private_modules.names()
    return frozenset(
        {*BUILT_IN, *(f"u{name}" for name in BUILT_IN - _WITHOUT_ALIAS), *library, "__main__", "_k32"}
    )


def read(file: Path, *, settings: Settings | None = None, errors: Errors = FIRST_ERROR) -> Program:
    """Other modules are beside the file, or in `lib` there. Raises UserError with the file and the line."""
    settings, boot = settings or Settings(), file.with_name(_BOOT)
    has_boot = file.name == MAIN and os.path.lexists(boot)
    runs_boot = has_boot and _BOOT not in loader.load(file, reserved=_RESERVED)  # an import runs it only once
    try:
        return _read(file, boot if runs_boot else None, settings, errors)
    except RecursionError:  # the analysis and the library's `ast` module recurse for each level
        sources = loader.load(file, {_BOOT_PATH: boot} if runs_boot else {}, reserved=_RESERVED)
        place = loader.deepest_place(sources.values())
        raise place.error("this code is nested too deeply; split it into several statements", 1) from None


def _imports_without_lines(tree: ast.Module) -> list[ast.stmt]:
    """Copies at line 0, so that a finding about one is not taken for another file's line."""
    imports = [copy.deepcopy(node) for node in tree.body if isinstance(node, ast.Import | ast.ImportFrom)]
    for node in imports:
        for part in (node, *node.names):
            part.lineno = part.end_lineno = 0
    return list(imports)


def _read(file: Path, boot: Path | None, settings: Settings, errors: Errors) -> Program:
    modules: dict[str, bytes] = {}
    trees: dict[Path, ast.Module] = {}
    references: dict[str, References] = {}
    sources, warnings = _sources_of(file, boot)
    always_run = loader.always_run(sources, (loader.MAIN_PATH, _BOOT_PATH))
    must_compile = always_run | loader.always_run(sources, _imported_as_main(sources))
    built_in = available()
    importable = {*built_in, *(packing_library.module_name(path).partition(".")[0] for path in sources)}
    for path, source in sources.items():
        is_first = source.file in (file, boot)
        name = source.file.name if source.file and is_first else path
        with errors.tolerated():
            modules[path] = (
                _compiled(source, name)
                if path in must_compile
                else _compiled_or_failing(source, name, warnings)
            )
        references[path] = references_of(source.tree, path)
        if source.file:
            trees[source.file] = source.tree
        if source.file and path in always_run:
            for problem in failing.of_imports(source.file, source.tree, importable):
                errors.report(problem)
        for problem in _missing_modules(source, built_in):
            if path in always_run:
                errors.report(problem)
            else:
                warnings.append(_if_imported(problem))
    warnings += _undefined_names(trees, file, boot, references)
    started = {each.file: each.tree for path, each in sources.items() if each.file and path in must_compile}
    certain = certainty.places_in(started, [file, boot or file])
    if boot:  # both files have the same variables
        trees[file].body[:0] = _imports_without_lines(trees[boot])
    data_files = None if settings.has_unread_files else settings.files
    needs = needs_of(trees, file, data_files=data_files, settings=settings, errors=errors)
    if "socket" not in socket_imports.built_in(sources):
        needs.sockets = SocketUse()
    replaced = features.replacements(references, needs, settings)
    references |= {path: packing_library.references(each) for path, each in replaced.items()}
    has_sockets = _has_sockets(sources, references, needs, settings)
    without = frozenset() if has_sockets else socket_imports.PATHS
    library = packing_library.modules_for(references, without)
    if "kube32/__init__.py" in library:
        warnings += _misuses_of_kube32(trees)
    if "kube32/_async_routes.py" in library and "asyncio/__init__.py" not in library:
        errors.report(mistakes.async_route_without_loop(trees))
    heap_bytes = memory.other_heap_bytes(references, trees.values(), without=without)
    replacements = features.compiled(replaced)
    heap_bytes += memory.code_heap_bytes(replacements.values())
    heap_bytes += large.further_heap_bytes(modules)
    warnings += [
        place.note(f"no chip has GPIO {pin}, so it is not requested, and opening it fails")
        for place, pin in needs.dropped_pins
    ]
    warnings += needs.failing_calls
    warnings += [note for each, tree in trees.items() for note in mistakes.stars_after_keywords(each, tree)]
    if "requests.py" in library and compaction.DRIVER not in library:
        own = {each: tree for each, tree in trees.items() if not each.is_relative_to(file.parent / "lib")}
        warnings += [note for item in own.items() for note in mistakes.calls_that_hold_tasks(*item)]
    warnings += absent.findings(trees, file, set(map(packing_library.module_name, references)))
    warnings += stored_modules.notes(needs)
    if stored_modules.is_checked(needs, settings):
        library |= stored_modules.module(
            [each.relative_to(file.parent).as_posix() for each in trees], settings
        )
        text = (sources[_BOOT_PATH].text if _BOOT_PATH in modules else "") + stored_modules.CHECK
        (modules if boot else library)[_BOOT_PATH] = runtime.compiler().compile(_BOOT, text)
    whole = Program(
        file,
        dict(sorted(modules.items())),
        needs,
        library,
        heap_bytes,
        tuple(certainty.graded((each for each in warnings if each.place != Place(file)), certain, errors)),
        files=tuple(trees),
        unused_heap_bytes=memory.unused_output_bytes(trees.values()),
        words=_words_in(references),
        settings=settings,
        variable_reads=tuple(each for item in trees.items() for each in variables.reads_in(*item)),
        declared_outputs=declared.outputs_in(trees.values()),
        has_sockets=has_sockets,
        certain_places=certain,
        header_reads=headers.dropped_in(trees) if has_sockets else {},
    )
    is_parsed = not any(source.parse_error or source.read_error for source in sources.values())
    if compaction.DRIVER in library and is_parsed:
        whole = replace(whole, declarations=description.declared_in(trees[file], trees.values()))
        whole = replace(whole, reading_heap_bytes=readings.bytes_for(trees.values()))
    added = _optional_modules(whole, references)
    if compaction.DRIVER not in library:  # a compact library cannot take a variant of `Device`
        added |= optional.for_fades(library, trees.values())
    added |= (
        features.variants(library | added, added, trees.values(), needs, settings, replaced) | replacements
    )
    if compaction.DRIVER not in library or whole.code_bytes > _COMPACTED_BYTES:
        return _extended(whole, added)
    return _extended(replace(whole, compact=_compacted(whole, references, list(trees.values()))), added)


def _words_in(references: dict[str, References]) -> frozenset[str]:
    words = {word for file in references.values() for word in file.words}
    if any(name in ("os.*", "uos.*") for file in references.values() for name, _ in file.imports):
        words.add(linked_os.ALL_NAMES)
    return frozenset(words)


def _sources_of(file: Path, boot: Path | None) -> tuple[dict[str, loader.Source], list[Finding]]:
    """The program's files as they are compiled, and warnings."""
    first = {_BOOT_PATH: boot} if boot else {}
    sources = loader.load(file, first, reserved=_RESERVED)
    if computed := computed_imports.candidates(sources):
        sources = loader.load(file, first | computed, reserved=_RESERVED)
    warnings = adapting.adapt(sources)
    expressions.rewrite(sources)
    return sources, warnings


def _imported_as_main(sources: dict[str, loader.Source]) -> list[str]:
    """The paths of the modules that the main file imports below `if __name__ == "__main__"`."""
    body = sources[loader.MAIN_PATH].tree.body
    tests = [node for node in body if isinstance(node, ast.If) and loader.is_main_test(node.test)]
    names = [f"{each.name}." for test in tests for line in test.body for each in loader.imports_in(line, ())]
    return [
        path
        for path in sources
        if any(name.startswith(f"{packing_library.module_name(path)}.") for name in names)
    ]


def _has_sockets(
    sources: dict[str, loader.Source], references: dict[str, References], needs: Needs, settings: Settings
) -> bool:
    """The settings are for the project's program, and not for its drivers."""
    is_app = "kube32.driver" not in needs.names
    imported = {name.partition(".")[0] for file in references.values() for name, _ in file.imports}
    imports_them = not imported.isdisjoint(socket_imports.built_in(sources))
    is_requested = is_app and (settings.wants_sockets or needs.sockets.has_streams or imports_them)
    return is_requested or socket_imports.is_certain(sources, (loader.MAIN_PATH, _BOOT_PATH))


def _optional_modules(program: Program, references: dict[str, References]) -> dict[str, bytes]:
    """Those for the project's settings. A driver has little heap, so it gets only what it names."""
    settings, is_app = program.settings, compaction.DRIVER not in program.library
    words = {word for file in references.values() for word in file.words}
    added = optional.for_sockets(program.library, references.values())
    if settings.zone_table and (is_app or words & optional.LOCAL_TIME_WORDS):
        added |= optional.for_zone(settings.zone_table)
    has_zone_directive = any("%z" in text.lower() for file in references.values() for text in file.strings)
    if has_zone_directive and optional.STRFTIME in program.library:
        added |= optional.for_zone_directives(settings.zone_names)
    may_read_data = settings.files and (is_app or program.needs.opens)
    may_rewrite_code = stored_modules.may_rewrite_code(program.needs, settings, references.values())
    has_root_folder = is_app and (settings.storage or "chdir" in words or may_rewrite_code)
    if may_read_data or has_root_folder:
        added |= optional.for_files(settings.files)
        added |= stored_modules.write_guard(
            [each.relative_to(program.file.parent).as_posix() for each in program.files]
        )
    own = set(map(packing_library.module_name, program.modules)) - private_modules.names()
    return {path: code for path, code in added.items() if packing_library.module_name(path) not in own}


def _extended(program: Program, added: dict[str, bytes]) -> Program:
    return replace(
        program,
        library=program.library | added,
        other_heap_bytes=program.other_heap_bytes + optional.heap_bytes(added, program.library),
        compact=program.compact and _extended(program.compact, added),
    )


def _undefined_names(
    trees: dict[Path, ast.Module], main: Path, boot: Path | None, references: dict[str, References]
) -> list[Finding]:
    """The installed packages in `lib` are not the user's to fix."""
    first = [tree for file, tree in trees.items() if file in (main, boot)]
    imported = {name for file in references.values() for name, _ in file.imports}
    may_be_defined = bool(imported & {"builtins", "__main__"})  # by another file
    found: list[Finding] = []
    for file, tree in trees.items():
        if not file.is_relative_to(main.parent / "lib"):
            found += undefined.names_in(file, tree, first if tree in first else [], available())
    return [each.place.warning(each.message) for each in found] if may_be_defined else found


def _missing_modules(source: loader.Source, built_in: frozenset[str]) -> list[UserError]:
    if source.parse_error:  # its imports are only guessed
        return []
    return [
        Place(source.file, line).error(f"there is no module {name}; {advice_for(name)}", 1)
        for name, line in source.required.items()
        if name not in built_in
    ]


def _compacted(whole: Program, references: dict[str, References], trees: list[ast.Module]) -> Program:
    library = compaction.library_for(whole.library, trees, whole.modules.values(), is_tight=False)
    without = socket_imports.PATHS - whole.library.keys()
    heap_bytes = memory.other_heap_bytes(references, trees, library, without)
    if memory.is_tight(whole.code_bytes, heap_bytes):
        library = compaction.library_for(whole.library, trees, whole.modules.values(), is_tight=True)
    return replace(whole, library=library, other_heap_bytes=heap_bytes, is_compact=True)


def _misuses_of_kube32(trees: dict[Path, ast.Module]) -> list[Finding]:
    checks = (mistakes.unknown_names, mistakes.routes_without_request, streams.endless_routes)
    return [message for file, tree in trees.items() for check in checks for message in check(file, tree)]


def _check_integers(source: loader.Source) -> None:
    if max(map(len, re.findall(r"\w+", source.text)), default=0) > _INTEGER_BITS // 4:
        if source.parse_error:
            raise source.parse_error
        for node in ast.walk(source.tree):
            if isinstance(node, ast.Constant) and isinstance(node.value, int) and node.value >> _INTEGER_BITS:
                raise UserError("the number has too many digits", 1, file=source.file, line=node.lineno)


def _if_imported(error: UserError) -> Finding:
    message = f"{error.message}. The program fails only if it imports this file."
    return Place(error.file, error.line).warning(message)


def _compiled_or_failing(source: loader.Source, name: str, warnings: list[Finding]) -> bytes:
    """For a module that may never be imported. One that does not compile raises SyntaxError then, as on a board."""
    try:
        return _compiled(source, name)
    except UserError as error:
        if len(name.encode()) > archive.PATH_BYTES:
            raise
        warnings.append(_if_imported(error))
        cause = f"{Place(Path(name), error.line)}: {error.message.removeprefix('SyntaxError: ')}"
        return runtime.compiler().compile(name, f"raise SyntaxError({cause!r})")


def _compiled(source: loader.Source, name: str) -> bytes:
    """MicroPython's message about a syntax error takes precedence over CPython's."""
    file = source.file or Path(name)
    if source.read_error:
        raise source.read_error
    _check_integers(source)
    try:
        code = runtime.compiler().compile(name, source.text, file)
    except UserError as error:
        raise next(mistakes.colons_in_f_strings(file, source.tree), error) from None
    if source.parse_error:
        raise source.parse_error
    if len(name.encode()) > archive.PATH_BYTES:
        raise UserError(f"the path of a module can have at most {archive.PATH_BYTES} bytes", file=Path(file))
    return code
