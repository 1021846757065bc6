"""Chooses a program's default memory limit for the flat runtime, from the code that it loads."""

import ast
from collections.abc import Collection, Mapping, Set

from kube32.python.packing import library
from kube32.python.source.references import References

RUNTIME_BYTES = 39_420
"""What a pod with one page of the flat runtime uses before it loads any code."""
_PAGE_BYTES = 64 << 10
_SMALL_BYTES = 60 << 10  # two such pods fit a Cardputer
_MEDIUM_BYTES = 62 << 10  # fits a Cardputer beside a small pod
_HEAP_PER_CODE_BYTE, _HEAP_PER_MODULE = 1.5, 300
# The same for a compact library, and the part of it that does not grow with its code.
_COMPACT_PER_CODE_BYTE, _COMPACT_PER_MODULE, _COMPACT_FIXED_BYTES = 1.25, 270, 1320
REQUEST_BYTES = 3 << 10
"""The least free heap with which a driver can respond."""
_TIGHT_BYTES = 6 << 10
# A driver's data is a few readings, whereas nothing is known about an app's.
_DRIVER_MARGIN_BYTES, _APP_MARGIN_BYTES = 4 << 10, 7 << 10
# Longer programs also keep more data.
_LONG_DRIVER_BYTES, _LONG_APP_BYTES = 3584, 4608
_SHORT_DRIVER_BYTES = 1536
# These are loaded for an error, a command or a rare setting, and fit in the margin.
_RARE = {
    "_repl.py",
    "_denied.py",
    "_files.py",
    "_http_errors.py",
    "_listing.py",
    "_redirects.py",
    "kube32/_calibration.py",
    "kube32/_glyphs.py",
    "kube32/_device_names.py",
    "kube32/_driver_async.py",
    "kube32/_driver_metrics.py",
    "kube32/_driver_simulation.py",
}
_OUTPUT = "kube32/_driver_switch.py"
_OUTPUT_BYTES, _MOST_OUTPUTS = 600, 16  # the heap for each, and how many a Device can have
_FEATURE_SUFFIXES = ("_speed_pct", "_preset", "_color", "_effect")  # as in _driver_group.py
# What each type of entity loads, beside _OUTPUT and _driver_group.py. The key "on" is for a main fan or light.
_PARTS_BY_TYPE = {
    **dict.fromkeys(("switch", "valve", "light", "fan"), ("outputs",)),
    "on": ("features",),
    "climate": ("outputs", "climate", "features"),
    "cover": ("outputs", "cover"),
}


def other_heap_bytes(
    files: Mapping[str, References],
    trees: Collection[ast.Module],
    compact: Mapping[str, bytes] | None = None,
    without: Set[str] = frozenset(),
) -> int:
    """What a program needs beside its own code: its library modules, and the buffers whose sizes are literals.

    `compact` is its library, if that is from compaction.py. It does not get the modules `without`.
    """
    words = {word for file in files.values() for word in file.words | file.strings}
    loaded = library.reached(files, without=_RARE | _unused_parts(trees) | set(without))
    buffers = [_size(node) for tree in trees for node in ast.walk(tree) if isinstance(node, ast.Call)]
    largest_buffer = max((size for size in buffers if size <= _PAGE_BYTES), default=0)
    output_count = min(len(_output_types(trees)), _MOST_OUTPUTS) + (_OUTPUT in loaded)
    data_bytes = largest_buffer + _OUTPUT_BYTES * output_count
    if compact:
        if not words & {"gmtime", "localtime", "mktime", "strftime"}:
            loaded = [path for path in loaded if path != "_calendar.py"]
        if "strftime" not in words:
            loaded = [path for path in loaded if path != "_strftime.py"]
        code_heap = int(sum(len(compact[path]) for path in loaded) * _COMPACT_PER_CODE_BYTE)
        return (
            _COMPACT_FIXED_BYTES + code_heap + _COMPACT_PER_MODULE * (len(loaded) + len(files)) + data_bytes
        )
    code_bytes = sum(len(library.compiled(path)) for path in loaded)
    return int(code_bytes * _HEAP_PER_CODE_BYTE) + _HEAP_PER_MODULE * (len(loaded) + len(files)) + data_bytes


def code_heap_bytes(modules: Collection[bytes]) -> int:
    """What these compiled modules take once they are loaded."""
    return int(sum(map(len, modules)) * _HEAP_PER_CODE_BYTE)


def _output_types(trees: Collection[ast.Module]) -> list[str]:
    """The key of _PARTS_BY_TYPE for each output that a driver may declare. A computed name may stand for many."""
    found: list[str] = []
    for node in (node for tree in trees for node in ast.walk(tree)):
        match node:
            case ast.Call(ast.Attribute(_, "outputs") | ast.Name("outputs"), names):
                is_literal = all(isinstance(each, ast.Constant) for each in names)
                found += ["switch"] * (len(names) if is_literal else _MOST_OUTPUTS)
            case ast.Call(ast.Attribute(_, "entity") | ast.Name("entity"), arguments, keywords):
                given = dict(zip(("name", "type"), arguments, strict=False))
                given |= {str(each.arg): each.value for each in keywords}
                name = getattr(given.get("name"), "value", "")
                kind = given.get("type", ast.Constant("sensor"))
                type_name = str(kind.value) if isinstance(kind, ast.Constant) else "switch"
                if name == "on":
                    found.append("on" if type_name in ("fan", "light") else "")
                elif "category" not in given:
                    found += [type_name] * (1 if name else _MOST_OUTPUTS)
    return [kind for kind in found if kind in _PARTS_BY_TYPE]


def unused_output_bytes(trees: Collection[ast.Module]) -> int:
    """What `other_heap_bytes` counts too much for `outputs(*NAMES)`, if NAMES is a literal tuple."""
    nodes = [node for tree in trees for node in ast.walk(tree)]
    stores = [node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)]
    lengths, surplus = dict[str, int](), 0
    for node in nodes:
        match node:
            case ast.Assign([ast.Name(name)], ast.Tuple(items)) if stores.count(name) == 1:
                if all(isinstance(item, ast.Constant) for item in items):
                    lengths[name] = len(items)
    for node in nodes:
        match node:
            case ast.Call(ast.Attribute(_, "outputs") | ast.Name("outputs"), [ast.Starred(ast.Name(name))]):
                surplus += _MOST_OUTPUTS - lengths.get(name, _MOST_OUTPUTS)
    assumed = len(_output_types(trees))
    return _OUTPUT_BYTES * (min(assumed, _MOST_OUTPUTS) - min(assumed - surplus, _MOST_OUTPUTS))


def _has_named_features(trees: Collection[ast.Module]) -> bool:
    """Whether a member of `set` may be the speed or the color of a named output."""
    for node in (node for tree in trees for node in ast.walk(tree)):
        match node:
            case ast.keyword(str(name)) | ast.Constant(str(name)) if name.endswith(_FEATURE_SUFFIXES):
                return True
    return False


def _unused_parts(trees: Collection[ast.Module]) -> set[str]:
    """The modules for outputs that a driver does not load."""
    parts = {"group"}.union(*_PARTS_BY_TYPE.values())
    used = {part for kind in _output_types(trees) for part in ("group", *_PARTS_BY_TYPE[kind])}
    if "outputs" in used and _has_named_features(trees):
        used.add("features")
    return {f"kube32/_driver_{part}.py" for part in parts - used} | (set() if is_output(trees) else {_OUTPUT})


def is_output(trees: Collection[ast.Module]) -> bool:
    """Whether a driver with these files may load the output logic."""
    for node in (node for tree in trees for node in ast.walk(tree)):
        match node:
            case ast.Attribute(_, "output") | ast.alias("output") | ast.Call(ast.Name("output")):
                return True
            case ast.Call(ast.Attribute(_, "action"), [ast.Name()], [_, *_]):  # its name may be "set"
                return True
            case ast.Call(_, [ast.Constant("set")], members) if any(
                each.arg in ("on", None) for each in members
            ):
                return True
    return bool(_output_types(trees))


def _size(call: ast.Call) -> int:
    match call:
        case ast.Call(ast.Name("bytearray" | "bytes"), [length]):
            return _number(length)
    return 0


def _number(node: ast.expr, depth: int = 8) -> int:
    match node:
        case ast.Constant(int(value)):
            return value
        case ast.BinOp(left, ast.Mult(), right) if depth:
            return _number(left, depth - 1) * _number(right, depth - 1)
    return 0


def loaded_bytes(code_bytes: int, other_bytes: int) -> int:
    """What a pod uses once its program has started, without a margin."""
    return RUNTIME_BYTES + int(code_bytes * _HEAP_PER_CODE_BYTE) + other_bytes


def is_tight(code_bytes: int, other_bytes: int) -> bool:
    """Whether a driver leaves so little of one page free that fragmentation can fail its requests."""
    return 0 < _PAGE_BYTES - loaded_bytes(code_bytes, other_bytes) < _TIGHT_BYTES


def default_bytes(
    code_bytes: int, other_bytes: int, *, is_device: bool, is_compact: bool = False, makes_calls: bool = False
) -> int:
    """Above one page, a node gives memory only in whole pages."""
    needed = loaded_bytes(code_bytes, other_bytes)
    wanted = needed + (_DRIVER_MARGIN_BYTES if is_device else _APP_MARGIN_BYTES)
    is_short = code_bytes <= _SHORT_DRIVER_BYTES
    allows_medium = is_compact and is_short and not makes_calls  # the estimate omits a call's buffer
    if wanted <= _SMALL_BYTES and (is_short or not is_compact):
        size = _SMALL_BYTES
    elif wanted <= _MEDIUM_BYTES and allows_medium:
        size = _MEDIUM_BYTES
    elif is_compact and needed + REQUEST_BYTES <= _PAGE_BYTES:  # a second page would fill a Cardputer
        size = _PAGE_BYTES
    else:
        size = -(-(needed + _DRIVER_MARGIN_BYTES) // _PAGE_BYTES) * _PAGE_BYTES
    is_long = code_bytes > (_LONG_DRIVER_BYTES if is_device else _LONG_APP_BYTES)
    return max(size, 2 * _PAGE_BYTES * is_long)
