"""The library modules that only a project's settings add, so that no other program pays for them."""

import ast
from collections.abc import Collection, Iterable, Mapping

from kube32.contract import ABI
from kube32.python.packing import archive, asyncio_edits
from kube32.python.packing import library as packing_library
from kube32.python.source.references import References

FILESYSTEM, LOCAL_TIME = "_filesystem.py", "_local_time.py"
STRFTIME, _ZONE_TEXT = "_strftime.py", "_zone_text.py"
LOCAL_TIME_WORDS = frozenset({"localtime", "mktime", "strftime"})
_ENABLED = "# deploy may enable: "
_OS = "os/__init__.py"
_NET, _NETWORK = "_net.py", "network.py"
_SELECT, _SELECT_REST = "select.py", "_select.py"
_DEVICES, _FADES = "kube32/_devices.py", "kube32/_fades.py"
_FILE_PARTS = ("_folders.py", "_volume.py", "_files.py")


def variant(path: str, *, is_enabled: bool = True, **values: object) -> dict[str, bytes]:
    """A module with these values for its constants and, by default, with the code that its comments have."""
    source = packing_library.with_values(packing_library.sources()[path], values)
    source = source.replace(_ENABLED, "") if is_enabled else source
    return {path: packing_library.compiled_text(path, source)}


def _plain(*paths: str) -> dict[str, bytes]:
    return {path: packing_library.compiled(path) for path in paths}


def for_zone(table: str) -> dict[str, bytes]:
    """The module `time` with local time, and its parts."""
    return variant("time.py") | variant(LOCAL_TIME, _TABLE=table) | _plain("_calendar.py", "_strftime.py")


def for_zone_directives(names: Mapping[int, str]) -> dict[str, bytes]:
    """A `strftime` with %z and %Z. `names` is as in Settings."""
    return variant(STRFTIME) | variant(_ZONE_TEXT, _NAMES=dict(names or {0: "UTC"})) | _plain("_calendar.py")


def for_sockets(library: Collection[str], files: Collection[References]) -> dict[str, bytes]:
    """The whole of `select`, an asyncio for sockets, and an `ifconfig` that knows the node's address."""
    has_sockets = _NET in library
    names_select = any(_names_select(file) for file in files)
    added: dict[str, bytes] = {}
    if _SELECT in library and (has_sockets or names_select):
        added |= variant(_SELECT) | _plain(_SELECT_REST)
    if has_sockets:
        added |= asyncio_edits.edited(set(library))
    if _NETWORK in library and has_sockets:
        added |= variant(_NETWORK)
    return added


def _names_select(file: References) -> bool:
    names = {name for _, name in file.bindings}
    names |= {f"{name}.select" for variable, name in file.bindings if (variable, "select") in file.attributes}
    return not names.isdisjoint({"select.select", "uselect.select"})


def for_fades(library: Collection[str], trees: Iterable[ast.Module]) -> dict[str, bytes]:
    """A `Device` that sends `over_s` only to a driver that declares it, for a program that has this word."""
    is_needed = _DEVICES in library and any(_names_fade(node) for tree in trees for node in ast.walk(tree))
    return variant(_DEVICES) | _plain(_FADES) if is_needed else {}


def _names_fade(node: ast.AST) -> bool:
    match node:
        case ast.keyword("over_s") | ast.Constant("over_s"):
            return True
    return False


def for_files(files: Mapping[str, bytes]) -> dict[str, bytes]:
    """The modules behind `open` and `os`, and the data files, for a pod without volumes of its own."""
    found = filesystem(files, ("/python",), "") | _plain(_OS, *_FILE_PARTS)
    if files:
        found |= _plain("_data_file.py") | {archive._DATA: b"".join(files.values())}
    return found


def filesystem(files: Mapping[str, bytes], mounts: Collection[str], root: str) -> dict[str, bytes]:
    """The module that knows a pod's volumes. `root` is the path of its PVC, or ""."""
    index, start = {}, archive._DATA_AT
    for name, content in files.items():
        index[name] = (start, len(content))
        start += len(content)
    constants = {"_REWRITE_BYTES": ABI.limits["file_rewrite_bytes"]}
    constants |= {"_USES_DATA": int(bool(files)), "_USES_ROOT": int(bool(root))}
    ordered = tuple(dict.fromkeys([root, *mounts] if root else mounts))
    return variant(FILESYSTEM, is_enabled=True, DATA=index, _MOUNTS=ordered, ROOT=root, **constants)


def migration(root: str, *, is_root_folder: bool) -> dict[str, bytes]:
    """The code that converts the stored files of the PVC at `root`, by the path at which the port runs it."""
    (code,) = variant("_migration.py", _ROOT=f"{root}/".encode() * is_root_folder).values()
    return {"__migration__.py": code}


def heap_bytes(added: Mapping[str, bytes], library: Collection[str]) -> int:
    """Estimates what the added modules take beside the usual library: twice their code."""
    loaded = [
        FILESYSTEM,
        LOCAL_TIME,
        _ZONE_TEXT,
        _SELECT_REST,
        _FADES,
        "_data_file.py",
        *["_folders.py", "_volume.py"] * (_OS in library),
    ]
    return sum(2 * len(added.get(path, b"")) for path in loaded)
