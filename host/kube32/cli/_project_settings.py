"""Reads the fields `timezone`, `storage`, `files` and `callbacks` of a project's devices.yaml."""

import os
import reprlib
import unicodedata
from collections.abc import Iterator
from pathlib import Path

import yaml

from kube32.cli.errors import CliError
from kube32.cli.testing import fields
from kube32.formats import _findings, yaml_io
from kube32.formats.text_files import TextError
from kube32.formats.yaml_io.nodes import error_at
from kube32.python._settings import Settings
from kube32.rules import reader, zones
from kube32.sdk import _imports
from kube32.sdk.projects import DEVICES, Project

DATA_BYTES = 32 << 10
MOST_FILES = 32
_SECRETS = ("secrets.yaml", "secrets.yml")


def given_in(folder: Path) -> dict[str, yaml.Node]:
    """Those of these fields that the project has."""
    text = _imports.text_of(folder / DEVICES)
    keys = [key for key in ("timezone", "storage", "files", "callbacks") if key in text]
    found = _imports.top_level(folder / DEVICES) if keys and Project(folder).uses(DEVICES) else {}
    return {key: found[key] for key in keys if key in found}


def read(folder: Path) -> Settings:
    """Raises CliError."""
    given = given_in(folder)
    table, storage, files, callbacks = "", None, {}, ""
    for key, node in given.items():
        try:
            if key == "timezone":
                table = zones._hex_table_of(reader._zone(node))
            elif key == "storage":
                storage = _storage(node)
            elif key == "callbacks":
                callbacks = _callbacks(node)
            else:
                files = _files(folder, node)
        except TextError as error:
            _findings.report(CliError(f"{folder / DEVICES}:{error.line or 1}: {error.problem}"))
    return Settings(table, storage, files, callbacks)


def _callbacks(node: yaml.Node) -> str:
    if node.value not in ("wait", "interrupt"):
        raise error_at(node, "callbacks must be wait or interrupt")
    return str(node.value)


def _storage(node: yaml.Node) -> bool:
    value = yaml_io.value_of(node) if isinstance(node, yaml.ScalarNode) else None
    if not isinstance(value, bool):
        raise error_at(node, "storage must be true or false")
    return value


def _files(folder: Path, node: yaml.Node) -> dict[str, bytes]:
    if not isinstance(node, yaml.SequenceNode):
        raise error_at(node, "files must be a list, such as [settings.json, www]")
    found: dict[str, bytes] = {}
    for item in node.value:
        written = fields.text(item, "a data file")
        try:
            for file in _expanded(folder, written):
                name = unicodedata.normalize("NFC", file.relative_to(folder).as_posix())
                found[name] = _content(folder, file)
                if len(found) > MOST_FILES or sum(map(len, found.values())) > DATA_BYTES:
                    raise TextError(
                        f"a project can have {MOST_FILES} data files, with {DATA_BYTES} bytes in all"
                    )
        except (OSError, TextError) as error:
            cause = error.strerror if isinstance(error, OSError) else error.problem
            raise error_at(item, f"cannot deploy {reprlib.repr(written)}: {cause}") from None
    return dict(sorted(found.items()))


def _expanded(folder: Path, written: str) -> Iterator[Path]:
    """The file, or the files below a folder without the hidden ones."""
    path = Path(written)
    if path.anchor or ".." in path.parts or not path.parts or not written.isprintable():
        raise TextError("name a file or folder inside the project, without a leading slash")
    if not (folder / path).is_dir():
        yield folder / path
    for parent, folders, names in os.walk(folder / path):
        folders[:] = sorted(name for name in folders if not name.startswith("."))
        links = [name for name in folders if Path(parent, name).is_symlink()]
        yield from (Path(parent, name) for name in sorted(names + links) if not name.startswith("."))


def _content(folder: Path, file: Path) -> bytes:
    file.stat()  # names the cause if it is missing
    if not str(file.relative_to(folder)).isprintable():
        raise TextError(f"rename {file.name!a}, because its name has an unprintable character")
    if not file.is_file() or not file.resolve().is_relative_to(folder.resolve()):
        raise TextError(f"{file.name} is not a regular file inside the project")
    if file.resolve().name.lower() in _SECRETS or file.name in _SECRETS:
        raise TextError("whoever may read the pod can read its data files; read secrets with env()")
    with file.open("rb") as stream:
        return stream.read(DATA_BYTES + 1)
