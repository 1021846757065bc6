"""Compiles the library for one driver, so that it takes less of the pod's heap."""

import ast
import re
from collections.abc import Collection, Iterable, Mapping

from kube32.python import runtime
from kube32.python.heap import declared, memory
from kube32.python.packing import library, mpy, omitted, pruning

DRIVER = "kube32/driver.py"
_COLLECTION_BYTES = 768
# Constants, and functions of math. The runtime never looks these up in an object of the library.
_SPARE_NAME = re.compile(
    rb"\0([A-Z][A-Z0-9_]{3,}|a?(?:sin|cos|tan)h?|atan2|log(?:2|10)|l?gamma|erfc?|expm1|(?:fr|ld)exp|fabs|fmod|modf"
    rb"|copysign|degrees|radians|is(?:close|finite|inf|nan))(?=\0)"
)


def library_for(
    paths: Iterable[str], trees: Collection[ast.Module], own: Iterable[bytes], *, is_tight: bool
) -> dict[str, bytes]:
    """The library modules with these paths. `trees` and `own` are the program's files, parsed and compiled."""
    sources = {path: library.sources()[path] for path in paths}
    sources = {path: _without(text, "not in a compact library") for path, text in sources.items()}
    has_reflection = any(map(pruning.uses_reflection, trees))
    if not has_reflection:
        sources = pruning.specialized(sources, trees)
        if not declared.may_set_levels(trees):
            sources = {path: _without(text, "only if `set` takes levels") for path, text in sources.items()}
    sources = {path: library._shortened(text) for path, text in sources.items()}
    if memory._OUTPUT in sources and memory.is_output(trees):
        # At the end of the driver's set-up, the heap may have no free block of this module's size.
        sources[DRIVER] += f"__import__({library.module_name(memory._OUTPUT)!r})\n"
    if is_tight:  # frequent collections keep the free heap in one piece
        sources[DRIVER] += f"__import__('gc').threshold({_COLLECTION_BYTES})\n"
    if has_reflection:
        return {path: library.compiled_text(path, text) for path, text in sources.items()}
    sources = pruning.pruned(sources, trees)
    modules = {path: mpy.Module(library.compiled_text(path, text)) for path, text in sources.items()}
    in_library, in_program = _texts(modules.values()), _texts(map(mpy.Module, own))
    # A name that the runtime already has, such as that of a constant of uctypes, takes no heap.
    built_in = runtime.runtime().data
    spare = set(_SPARE_NAME.findall(built_in)) - in_library - in_program
    renamable = _private_names(sources, with_functions=is_tight) & in_library - in_program
    private = [name for name in renamable if name + b"\0" not in built_in]
    private.sort(key=lambda name: (-len(name), name))
    new_names = dict(zip(private, sorted(spare), strict=False))
    renamed = {path: module.renamed(new_names) for path, module in modules.items()}
    return renamed | omitted.table_for(new_names)


def _without(source: str, comment: str) -> str:
    """Removes each `if` statement whose line ends with the comment."""
    return re.sub(rf"(?m)^( *)if .*  # {comment}\n(?:\n|\1 .*\n)+", r"\1pass\n", source)


def _texts(modules: Iterable[mpy.Module]) -> set[bytes]:
    return {
        text for module in modules for text in (*module.names, *module.strings) if isinstance(text, bytes)
    }


def _private_names(sources: Mapping[str, str], *, with_functions: bool) -> set[bytes]:
    """The variables, attributes and parameters whose spelling neither a caller nor a traceback depends on.

    `with_functions` adds the functions of the driver's parts, although a traceback then shows their new names.
    """
    private: set[str] = set()
    kept = {part for name in library.paths() for part in name.split(".")}
    for path, text in sources.items():
        is_internal = path.startswith("kube32/_driver_")
        for node in ast.walk(ast.parse(text)):
            match node:
                case ast.FunctionDef(name, arguments) | ast.AsyncFunctionDef(name, arguments):
                    (private if is_internal and with_functions else kept).add(name)
                    group = private if is_internal or _is_private(name) else kept
                    group.update(each.arg for each in (*arguments.args, *arguments.kwonlyargs))
                case ast.ClassDef(name) | ast.Constant(str(name)) | ast.keyword(str(name)):
                    kept.add(name)
                case ast.alias(name) if not is_internal and not _is_private(name):  # `repl` may compile it
                    kept.add(name)
                case ast.Attribute(_, name, ast.Store()) if is_internal:
                    private.add(name)
                case ast.Assign(targets, col_offset=0) if is_internal:
                    private.update(pruning._variables_in(ast.Tuple(targets)))
                case ast.Name(name) | ast.Attribute(_, name) if _is_private(name):
                    private.add(name)
    return {name.encode() for name in private - kept}


def _is_private(name: str) -> bool:
    return name.startswith("_") and not name.startswith("__")
