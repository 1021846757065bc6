"""Turns the settings in a project's devices.yaml into those of its Python code."""

import os
import reprlib
import unicodedata
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import yaml

from kube32.console.findings import FIRST_ERROR, Errors
from kube32.formats.text_files import TextError
from kube32.formats.user_files import file_at
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.project import socket_settings
from kube32.project.files import RULES, files_of
from kube32.project.migrations import check_defaults
from kube32.project.top_fields import parsed
from kube32.python.source.settings import Settings
from kube32.rules import reader, zones
from kube32.rules.objects import FILE_BYTES
from kube32.rules.project_zone import zone_in

DATA_BYTES = 32 << 10
MOST_FILES = 32
_SECRETS = ("secrets.yaml", "secrets.yml")


def read(folder: Path, errors: Errors = FIRST_ERROR) -> Settings:
    """Reports each mistake in the settings. Raises UserError."""
    files = files_of(folder)
    for problem in files.problems():
        errors.report(problem)
    if setting := files.settings.get("defaults"):
        check_defaults("defaults", str(setting.node.value), errors.at(setting.place))
    of_rules = None if files[RULES].exceeds(FILE_BYTES) else zone_in(files[RULES])
    zone = parsed(files, "timezone", reader.read_zone, errors) or of_rules
    data = parsed(files, "files", partial(_files, folder), errors)
    is_unread = files.has_unread_settings or ("files" in files.settings and data is None)
    return Settings(
        zones.hex_table_of(zone) if zone else "",
        files.value("storage", None),
        data or {},
        files.value("callbacks"),
        is_unread,
        zones.names_of(zone) if zone else {},
        socket_settings.read(folder, errors).wants_sockets,
        files.value("broker"),
    )


def _files(folder: Path, node: yaml.Node) -> dict[str, bytes]:
    found: dict[str, bytes] = {}
    for item in fields.sequence(node, "files", example="[settings.json, www]"):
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
            cause = error.strerror if isinstance(error, OSError) else error.message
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
    return file_at(file).start(DATA_BYTES + 1)
