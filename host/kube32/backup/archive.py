"""Reads and writes the backup file, a ZIP archive (docs/internals/formats.md)."""

import hashlib
import re
import sys
import tempfile
import zipfile
import zlib
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path, PurePosixPath
from typing import IO, Any
from urllib.parse import quote, urlsplit

import orjson

from kube32.backup import credentials
from kube32.backup.model import (
    FIRMWARE,
    SIMULATOR,
    SIMULATOR_LIMITS,
    Backup,
    BackupError,
    Source,
    Volume,
    typed,
)
from kube32.contract import CONSTANTS, RESOURCES
from kube32.model import output_levels, state_records
from kube32.model.names import is_dns_subdomain
from kube32.model.objects import Obj
from kube32.model.output_levels import PinLevel
from kube32.model.state_records import StateRecord

FORMAT, VERSION = "kube32-backup", 1
DIGEST = re.compile(r"[0-9a-f]{64}")
MOST_MODULE_BYTES = SIMULATOR_LIMITS.module_bytes
MOST_FILE_BYTES = SIMULATOR_LIMITS.storage_file_bytes
_VALUES = "values.json"
_VOLUME_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]*")
_MANIFEST, _CREDENTIALS, _OBJECTS = "backup.json", "credentials.json", "objects.jsonl"
_LINE = re.compile(rb"\S[^\r\n]*")
_MAGIC = b"PK\x03\x04"
_MOST_JSON_BYTES = 4 << 20
_MOST_OBJECT_BYTES = 4 * SIMULATOR_LIMITS.journal_live_bytes
_MOST_PIPED_BYTES = 4 << 30
_MOST_KEY_BYTES = 1024
_MOST_REVISION = 1 << 62
_YEAR_9999_S = 253402300799
_BUILT_IN = tuple({resource.prefix for resource in RESOURCES})
_ZIP_ERRORS = (zipfile.BadZipFile, zlib.error, EOFError, RuntimeError, ValueError, OSError)


def _module_member(digest: str) -> str:
    return f"modules/{digest}.wasm"


def _states_member(node: str) -> str:
    return f"states/{node}"


def _file_member(node: str, volume: str, path: str) -> str:
    return f"volumes/{node}/{volume}/{quote(path)}"


class Writer:
    """Writes modules as they arrive, and the rest in `finish`. Without that call, the file is not a backup."""

    def __init__(self, archive: zipfile.ZipFile) -> None:
        self._archive = archive
        self.module_sizes: dict[str, int] = {}

    def add_module(self, digest: str, data: bytes) -> None:
        """Raises OSError."""
        self._archive.writestr(_module_member(digest), data)
        self.module_sizes[digest] = len(data)

    def _add_values(self, backup: Backup) -> None:
        for node, records in backup.states.items():
            self._archive.writestr(_states_member(node), state_records.join(records))
        described: Obj = {}
        for node, volumes in backup.volumes.items():
            for name, volume in volumes.items():
                described.setdefault(node, {})[name] = {"sizes": volume.sizes, "omitted": volume.omitted}
                for path in (path for path in volume.sizes if not path.endswith("/")):
                    self._archive.writestr(_file_member(node, name, path), volume.read(path))
        levels = {node: [one.encoded().decode() for one in found] for node, found in backup.levels.items()}
        values = {"levels": levels, "volumes": described, "carried": backup.carried}
        self._archive.writestr(_VALUES, orjson.dumps(values, option=orjson.OPT_INDENT_2))

    def finish(self, backup: Backup) -> None:
        """Raises OSError."""
        source, secrets, objects = backup.source, backup.credentials, backup.objects
        self._add_values(backup)
        manifest = {
            "format": FORMAT,
            "version": VERSION,
            "created": source.created,
            "createdMs": source.created_ms,
            "controlPlane": source.control_plane,
            "ownNodes": source.own_nodes,
            "server": source.server,
            "plainPort": source.plain_port,
            "mdnsName": source.mdns_name,
            "revision": source.revision,
            "objects": len(objects),
            "modules": sorted(self.module_sizes),
            "savedStates": list(backup.states),
            "values": True,
        }
        lines = (orjson.dumps({"key": key, "object": obj}) + b"\n" for key, obj in objects.items())
        self._archive.writestr(_OBJECTS, b"".join(lines))
        self._archive.writestr(_CREDENTIALS, orjson.dumps(secrets, option=orjson.OPT_INDENT_2))
        self._archive.writestr(_MANIFEST, orjson.dumps(manifest, option=orjson.OPT_INDENT_2))


@contextmanager
def writing(file: IO[bytes]) -> Iterator[Writer]:
    """A Writer for a file or a pipe."""
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as archive:
        yield Writer(archive)


def may_be_backup(path: Path) -> bool:
    """Whether the path is a regular file that begins as a backup does, or that cannot be read."""
    if not path.is_file():
        return False
    try:
        with path.open("rb") as file:
            return file.read(len(_MAGIC)) == _MAGIC
    except OSError:
        return True


@contextmanager
def opened(path: str, advice: str = "") -> Iterator[Backup]:
    """The backup in a file, or on stdin for "-", after all of it has been verified.

    Raises BackupError, whose message ends with `advice` if the file is not a valid backup.
    """
    with ExitStack() as stack:
        try:
            backup = _read(stack.enter_context(_zip_file(_seekable(path, stack))))
        except OSError as error:
            raise BackupError(f"{path}: {error.strerror or error}") from None
        except BackupError as error:
            raise BackupError("; ".join(filter(None, (f"{path}: {error}", advice)))) from None
        yield backup


def _seekable(path: str, stack: ExitStack) -> IO[bytes]:
    file = sys.stdin.buffer if path == "-" else stack.enter_context(Path(path).open("rb"))  # noqa: SIM115
    piece = file.read(len(_MAGIC))
    if piece != _MAGIC:
        hint = "; to restore a pod's snapshot, use kube32-cli restore" if piece == b"K32S" else ""
        raise BackupError(f"it is not a Kube32 backup{hint}" if piece else "it is empty")
    if file.seekable():
        return file
    copy = stack.enter_context(tempfile.TemporaryFile())  # noqa: SIM115
    while piece:
        copy.write(piece)
        if copy.tell() > _MOST_PIPED_BYTES:
            raise BackupError(
                f"a piped backup must not exceed {_MOST_PIPED_BYTES} bytes; save it to a file and pass the path"
            )
        piece = file.read(1 << 20)
    return copy


def _zip_file(file: IO[bytes]) -> zipfile.ZipFile:
    try:
        return zipfile.ZipFile(file)
    except _ZIP_ERRORS:
        raise BackupError("the backup is truncated or damaged: its table of contents is unreadable") from None


def _member(archive: zipfile.ZipFile, name: str, most_bytes: int) -> bytes:
    """Reading a member to its end verifies its CRC."""
    try:
        info = archive.getinfo(name)
        if info.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
            raise BackupError(f"{name} has an unknown compression method")
        with archive.open(info) as file:
            data = file.read(most_bytes + 1)
    except KeyError:
        raise BackupError(f"the backup is incomplete: it has no {name}") from None
    except _ZIP_ERRORS as error:
        raise BackupError(f"the backup is damaged in {name}: {error}") from None
    if len(data) > most_bytes:
        raise BackupError(f"{name} has more than {most_bytes} bytes, the limit for this file in a backup")
    return data


def _module(archive: zipfile.ZipFile, digest: str) -> bytes:
    data = _member(archive, _module_member(digest), MOST_MODULE_BYTES)
    if hashlib.sha256(data).hexdigest() != digest:
        raise BackupError(f"the backup is damaged: module {digest} does not match its SHA-256")
    return data


def parsed(data: bytes, what: str) -> Obj:
    """A JSON object. Raises BackupError."""
    try:
        return typed(orjson.loads(data.removeprefix(b"\xef\xbb\xbf")), dict, what)
    except orjson.JSONDecodeError as error:
        raise BackupError(f"{what} is not JSON: {error.msg}") from None


def _lines(data: bytes) -> Iterator[tuple[int, bytes]]:
    """Each line that is not blank, with its number. A list of all lines can take many times the size of the data."""
    number, counted = 1, 0
    for line in _LINE.finditer(data):
        gap = counted, line.start()
        number += data.count(b"\n", *gap) + data.count(b"\r", *gap) - data.count(b"\r\n", *gap)
        counted = line.end()
        if line.end() - line.start() > _MOST_JSON_BYTES:
            raise BackupError(f"line {number} of {_OBJECTS} has more than {_MOST_JSON_BYTES} bytes")
        yield number, line[0]


def _read(archive: zipfile.ZipFile) -> Backup:
    manifest = parsed(_member(archive, _MANIFEST, _MOST_JSON_BYTES), _MANIFEST)
    if manifest.get("format") != FORMAT:
        raise BackupError("it is not a Kube32 backup")
    if (version := manifest.get("version")) != VERSION:
        raise BackupError(f"the backup has format version {version!r}; this Kube32 reads version {VERSION}")
    source = source_of(manifest)
    secrets = credentials.normalized(parsed(_member(archive, _CREDENTIALS, _MOST_JSON_BYTES), _CREDENTIALS))
    objects = {}
    for number, line in _lines(_member(archive, _OBJECTS, _MOST_OBJECT_BYTES)):
        row = parsed(line, f"line {number} of {_OBJECTS}")
        key = typed(row.get("key"), str, f"the key in line {number} of {_OBJECTS}")
        objects[key] = checked_object(key, row.get("object"))
    if len(objects) != manifest.get("objects"):
        raise BackupError(
            f"the backup is damaged: {_OBJECTS} has {len(objects)} objects, "
            f"but {_MANIFEST} states {manifest.get('objects')!r}"
        )
    digests = typed(manifest.get("modules"), list, "the list of modules")
    if not all(isinstance(digest, str) and DIGEST.fullmatch(digest) for digest in digests):
        raise BackupError("the list of modules has an invalid digest")
    sizes = {digest: len(_module(archive, digest)) for digest in set(digests)}
    nodes = typed(manifest.get("savedStates", []), list, "the list of nodes with saved state")
    states = {node: _states(archive, node) for node in map(_node_name, nodes)}
    values = parsed(_member(archive, _VALUES, _MOST_OBJECT_BYTES), _VALUES) if manifest.get("values") else {}
    levels = {node: _levels(lines) for node, lines in _by_node(values, "levels", list)}
    volumes = {
        node: {name: _volume(archive, node, name, described) for name, described in found.items()}
        for node, found in _by_node(values, "volumes", dict)
    }
    carried = dict(_by_node(values, "carried", dict))
    if not all(_is_number(ms, 1000 * _YEAR_9999_S) for times in carried.values() for ms in times.values()):
        raise BackupError(f"a time in {_VALUES} is invalid")
    modules = dict(sorted(sizes.items()))
    return Backup(
        source, secrets, objects, modules, partial(_module, archive), states, levels, volumes, carried
    )


def _node_name(value: Any) -> str:
    if not _is_name(value):
        raise BackupError(f"{str(value)[:80]!r} is not a valid node name")
    return str(value)


def _by_node[T](values: Obj, field: str, kind: type[T]) -> Iterator[tuple[str, T]]:
    for node, value in typed(values.get(field, {}), dict, f"{field} in {_VALUES}").items():
        yield _node_name(node), typed(value, kind, f"{field} of node {node} in {_VALUES}")


def _levels(lines: list[Any]) -> list[PinLevel]:
    levels = [level for line in lines if (level := output_levels.parse(str(line).encode()))]
    if len(levels) != len(lines):
        raise BackupError(f"the level of an output in {_VALUES} is invalid")
    return levels


def _volume(archive: zipfile.ZipFile, node: str, name: str, described: Any) -> Volume:
    """Verifies each file, and that no path leads outside the volume."""
    what = f"volume {name[:100]!r} in {_VALUES}"
    sizes = typed(typed(described, dict, what).get("sizes"), dict, f"the list of files of {what}")
    omitted = typed(described.get("omitted", []), list, f"the list of omitted files of {what}")
    if not _VOLUME_NAME.fullmatch(name):
        raise BackupError(f"the name of {what} is invalid")

    def read(path: str) -> bytes:
        return _member(archive, _file_member(node, name, path), MOST_FILE_BYTES)

    for path, size in sizes.items():
        is_plain = "\0" not in path and {"", ".", ".."}.isdisjoint(path.removesuffix("/").split("/"))
        folders = [*map(str, PurePosixPath(path).parents), *[path.removesuffix("/")] * path.endswith("/")]
        if not is_plain or not _is_number(size, MOST_FILE_BYTES) or any(one in sizes for one in folders):
            raise BackupError(f"the file {path[:100]!r} of {what} is invalid")
        if not path.endswith("/") and len(read(path)) != size:
            raise BackupError(f"the backup is damaged: the file {path[:100]!r} of {what} has another size")
    return Volume(sizes, read, tuple(map(str, omitted)))


def _states(archive: zipfile.ZipFile, node: str) -> list[StateRecord]:
    try:
        return state_records.split(_member(archive, _states_member(node), _MOST_JSON_BYTES), is_strict=True)
    except ValueError as error:
        raise BackupError(f"the backup is damaged in {_states_member(node)}: {error}") from None


def source_of(manifest: Obj) -> Source:
    """Raises BackupError if a field is missing or invalid."""
    own_nodes, mdns_name = manifest.get("ownNodes"), manifest.get("mdnsName")
    valid = {
        "controlPlane": manifest.get("controlPlane") in (SIMULATOR, FIRMWARE),
        "ownNodes": isinstance(own_nodes, list) and own_nodes and all(map(_is_name, own_nodes)),
        "server": _is_url(manifest.get("server")),
        "plainPort": _is_number(manifest.get("plainPort"), 0xFFFF),
        "mdnsName": mdns_name == "" or _is_name(mdns_name),
        "revision": _is_number(manifest.get("revision"), _MOST_REVISION),
        "created": _is_number(manifest.get("created"), _YEAR_9999_S),
        "createdMs": _is_number(manifest.get("createdMs", 0), 1000 * _YEAR_9999_S),
    }
    for name, is_valid in valid.items():
        if not is_valid:
            raise BackupError(f"the backup's manifest field {name} is missing or invalid")
    return Source(
        manifest["controlPlane"],
        tuple(manifest["ownNodes"]),
        manifest["server"],
        manifest["plainPort"],
        manifest["mdnsName"],
        manifest["revision"],
        manifest.get("createdMs", 1000 * manifest["created"]),
    )


def _is_name(value: Any) -> bool:
    return isinstance(value, str) and is_dns_subdomain(value, CONSTANTS.node_name_chars)


def _is_number(value: Any, most: int) -> bool:
    return isinstance(value, int) and 0 <= value <= most


def _is_url(value: Any) -> bool:
    try:
        parts = urlsplit(value if isinstance(value, str) else "")
        return bool(parts.hostname) and parts.port != 0
    except ValueError:
        return False


def checked_object(key: str, obj: Any) -> Obj:
    """Returns `obj` if it has the shape that restoring relies on. Raises BackupError."""
    if not key.startswith("/registry/") or len(key.encode()) > _MOST_KEY_BYTES:
        raise BackupError(f"{key[:80]!r} is not a valid object key")
    metadata = typed(typed(obj, dict, f"the object {key}").get("metadata"), dict, f"the metadata of {key}")
    if not key.endswith(f"/{typed(metadata.get('name'), str, f'the name of {key}')}"):
        raise BackupError(f"the name of the object {key} does not match its key")
    if not re.fullmatch(
        r"\d{1,19}", typed(metadata.get("resourceVersion"), str, f"metadata.resourceVersion of {key}")
    ):
        raise BackupError(f"metadata.resourceVersion of {key} is invalid")
    for field in ("labels", "annotations"):
        typed(metadata.get(field) or {}, dict, f"metadata.{field} of {key}")
    for field in ("ownerReferences", "managedFields"):
        for item in typed(metadata.get(field) or [], list, f"metadata.{field} of {key}"):
            typed(item, dict, f"metadata.{field} of {key}")
    for field in ("spec", "status") if key.startswith(_BUILT_IN) else ():
        typed(obj.get(field) or {}, dict, f"{field} of {key}")
    found: Obj = obj
    return found
