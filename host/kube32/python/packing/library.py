"""Selects and compiles the library modules that a program reaches. They are packed with the program."""

import ast
import re
from collections.abc import Iterable, Iterator, Mapping, Set
from functools import cache, lru_cache

import orjson

from kube32.contract import ABI
from kube32.contract.hardware import latin1_columns
from kube32.python import runtime
from kube32.python.packing import private_modules
from kube32.python.source.references import References, references_of

ALIASES = {f"u{name}": name for name in ("asyncio", "os", "requests", "select", "time")}
FOR_DYNAMIC_CODE = (
    *("__future__", "asyncio.?", "kube32.?", "os", "requests", "select", "time", "typing", *ALIASES),
    *(f"machine.{name}" for name in ("Pin", "I2C", "SoftI2C", "UART", "PWM", "ADC")),
)
"""What text that is passed to `exec` or `eval` can always import. A `?` stands for every name of a package."""
_DENIED = "_denied"  # the port imports it when a host function lacks its grant
_MICROPYTHON_EXTRAS = {
    f"micropython.{name}" for name in ("alloc_emergency_exception_buf", "mem_info", "schedule", "?")
}
_GLYPHS = "kube32/_glyphs.py"
_DRIVER = "kube32.driver"  # works only in a Device, whose program must name it


def module_name(path: str) -> str:
    """Such as `a.b` for a/b.py and a/b/__init__.py."""
    return path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")


@cache
def sources() -> dict[str, str]:
    """Our modules and MicroPython's, by path. Raises UserError."""
    folder = runtime.OWN / "lib"
    found: dict[str, str] = orjson.loads(runtime.runtime().file.with_name(runtime.SOURCES).read_bytes())
    for file in folder.rglob("*.py"):
        found[file.relative_to(folder).as_posix()] = file.read_text(encoding="utf-8")
    found[_GLYPHS] = with_values(found[_GLYPHS], {"_FONT": latin1_columns()})
    return found


def with_values(source: str, values: Mapping[str, object]) -> str:
    """Replaces the top-level assignments of these variables."""
    lines = source.split("\n")
    for at, line in enumerate(lines):
        if (name := line.partition(" = ")[0]) in values:
            is_constant = line.startswith(f"{name} = const(")
            lines[at] = f"{name} = const({values[name]!r})" if is_constant else f"{name} = {values[name]!r}"
    return "\n".join(lines)


@cache
def paths() -> dict[str, str]:
    """The path of each module, by its dotted name."""
    return {module_name(path): path for path in sources()}


@cache
def references(path: str) -> References:
    """Those of a library module."""
    return references_of(ast.parse(sources()[path]), path)


@cache
def compiled(path: str) -> bytes:
    """A library module, without line numbers."""
    return compiled_text(path, _shortened(sources()[path]))


@lru_cache(256)
def compiled_text(path: str, source: str) -> bytes:
    """Tracebacks show the module's name, which is interned anyway, instead of its path."""
    source = source.replace("from micropython import const\n", "")  # the compiler knows it without its import
    return runtime.compiler().compile(module_name(path), source, is_stripped=True)


@cache
def _shared_names() -> set[str]:
    """The private names that appear as an attribute, in an import or as a string."""
    uses = re.findall(
        r"""[."']_\w+|import \([^)]*\)|^ *(?:from|import) .*""", "\n".join(sources().values()), re.MULTILINE
    )
    return set(re.findall(r"\b_\w+", " ".join(uses)))


def _shortened(source: str) -> str:
    """Each distinct name takes about 20 bytes of a pod's heap, so all modules call their variables _0, _1 and so on."""
    targets = " ".join(re.findall(r"^(_[\w, =]*) = (?!const\()", source, re.MULTILINE))
    private = sorted(set(re.findall(r"\b_[A-Za-z]\w*", targets)) - _shared_names())
    names = {name: f"_{number}" for number, name in enumerate(private)}
    return re.sub(r"\b_\w+", lambda word: names.get(word[0], word[0]), source)


def modules_for(program: Mapping[str, References], without: Set[str] = frozenset()) -> dict[str, bytes]:
    """The compiled modules to pack with a program's files. Both are by path."""
    is_dynamic = any(file.can_import_anything for file in program.values())
    return {path: compiled(path) for path in reached(program, is_dynamic=is_dynamic, without=without)}


def reached(
    program: Mapping[str, References], *, is_dynamic: bool = False, without: Set[str] = frozenset()
) -> list[str]:
    """The paths of the library modules that a program's files may import, directly or through others."""
    private = private_modules.names()  # in a program, such a name stands for a module of its own
    names = {name for file in program.values() for name, _ in file.imports}
    names.update(_attributes(list(program.values())), FOR_DYNAMIC_CODE * is_dynamic, ["_repl"])
    names = {name for name in names if name.partition(".")[0] not in private}
    own = {path for path in program if module_name(path) not in private}
    words = {word for file in program.values() for word in file.words | file.values | file.strings}
    found: set[str] = set()
    while more := {path for name in names for path in _run_by(name, own)} - found - without:
        found |= more
        for file in map(references, more):
            words |= file.words
        for file in map(references, found - {f"{alias}.py" for alias in ALIASES}):
            active = {name for name, user in file.imports if is_dynamic or not user or user in words}
            active |= {name.partition(".")[0] for name in active}
            names.update(active, (name for name in _attributes([file]) if name.rpartition(".")[0] in active))
        if names & _granted_functions():
            names.add(_DENIED)
        if names & _MICROPYTHON_EXTRAS:
            names.add("_micropython")
    return sorted(found)


@cache
def _granted_functions() -> set[str]:
    return {f"_k32.{name.partition('_')[2]}" for name, each in ABI.functions.items() if each.grant}


def _attributes(files: list[References]) -> Iterator[str]:
    """The dotted names that are reached through imported modules. Files may share these variables."""
    used: dict[str, set[str]] = {}
    for file in files:
        for owner, name in [*file.attributes, *((value, "?") for value in file.values)]:
            used.setdefault(owner, set()).add(name)
    for variable, module in {binding for file in files for binding in file.bindings}:
        yield from (f"{module}.{name}" for name in used.get(variable, ()))


def _run_by(name: str, own: Iterable[str]) -> Iterator[str]:
    """The paths of the library modules on the way to a dotted name. The program's `own` files take precedence."""
    parts = name.split(".")
    if parts[0] in ALIASES and f"{parts[0]}.py" not in own:
        yield paths()[parts[0]]
        parts[0] = ALIASES[parts[0]]
    for length in range(1, len(parts) + 1):
        stem = "/".join(parts[:length])
        if f"{stem}.py" in own:
            return
        if f"{stem}/__init__.py" in own or not (path := paths().get(module_name(stem))):
            continue
        yield path
        if path.endswith("/__init__.py") and length < len(parts):
            for lazy, target in references(path).lazy.items():
                is_named = parts[length] == lazy or (parts[length] == "?" and target != _DRIVER)
                if is_named and target != name:
                    yield from _run_by(target, own)
