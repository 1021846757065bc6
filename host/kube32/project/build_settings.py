"""Reads the field `build` of a project's devices.yaml."""

import glob
import os
import re
import shlex
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from kube32.console.findings import FIRST_ERROR, Errors, Place
from kube32.contract.data import load
from kube32.formats.quantity import whole_quantity
from kube32.formats.spelling import quoted
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.project.files import BUILD, ProjectFiles
from kube32.project.top_fields import parsed
from kube32.sdk.languages import C_SOURCES, C_SUFFIXES, LANGUAGES

_OWN_FIELDS = ("command", "module")
_MACRO = re.compile(r"[A-Za-z_]\w*(\([\w, .]*\))?", re.ASCII)
_STACK_ALIGNMENT = 16
_LEAST_STACK, _MOST_STACK = 256, 16 << 20


@dataclass(frozen=True, slots=True)
class BuildSettings:
    """Paths are relative to the project's folder. `flags` include the defines. A stack of 0 is the default."""

    sources: tuple[Path, ...] = ()
    includes: tuple[Path, ...] = ()
    flags: tuple[str, ...] = ()
    link_flags: tuple[str, ...] = ()
    stack_bytes: int = 0
    command: str = ""
    module: Path | None = None
    place: Place = field(default_factory=Place)


def read(files: ProjectFiles, errors: Errors = FIRST_ERROR) -> BuildSettings:
    """The defaults if the field is absent or invalid. Raises UserError."""
    found = parsed(files, BUILD, lambda node: _settings(files, node), errors)
    if found is None and files.language == "c":
        return BuildSettings(tuple(_default_sources(files.folder)))
    return found or BuildSettings()


def _settings(files: ProjectFiles, node: yaml.Node) -> BuildSettings:
    given = fields.mapping(node, BUILD, load("project.yaml")["fields"][BUILD]["properties"])
    place = files.settings[BUILD].place
    for_c = [name for name in given if name not in _OWN_FIELDS]
    if len(for_c) < len(given):
        if for_c:
            raise error_at(
                given[for_c[0]], f"{for_c[0]} has no effect beside module or command; remove one of them"
            )
        return _own_build(node, given, place)
    if files.language != "c":
        if files.language:
            cause = f"the project's program is in {LANGUAGES[files.language].title}"
        else:
            cause = "the project has no such program; list its files in sources"
        raise error_at(node, f"without module, build is for C and C++, but {cause}")
    return BuildSettings(
        _sources(files.folder, node, given),
        tuple(_include(files.folder, item) for item in _items(given, "include")),
        (*_defines(given.get("defines")), *_words(given, "flags")),
        tuple(_words(given, "linkFlags")),
        _stack_bytes(given.get("stack")),
        place=place,
    )


def _own_build(node: yaml.Node, given: dict[str, yaml.Node], place: Place) -> BuildSettings:
    if "module" not in given:
        raise error_at(node, "add module, with the path of the .wasm file that the command writes")
    command = _text(given["command"], "command") if "command" in given else ""
    return BuildSettings(command=command, module=Path(_text(given["module"], "module")), place=place)


def _text(node: yaml.Node, what: str) -> str:
    if "\0" in (text := fields.text(node, what)):
        raise error_at(node, f"{what} contains a NUL character")
    return text


def _items(given: dict[str, yaml.Node], name: str) -> list[yaml.Node]:
    return fields.items(given[name], name) if name in given else []


def _matches(folder: Path, pattern: str) -> list[Path]:
    """As in a shell, a wildcard skips hidden names. ** stands for any number of folders."""
    found = glob.glob(pattern, root_dir=folder, recursive=True)  # noqa: PTH207
    return sorted({Path(os.path.normpath(name)) for name in found})


def _default_sources(folder: Path) -> list[Path]:
    found = (path for pattern in C_SOURCES for path in _matches(folder, pattern))
    return sorted(path for path in found if not (folder / path).is_dir())


def _sources(folder: Path, node: yaml.Node, given: dict[str, yaml.Node]) -> tuple[Path, ...]:
    sources = [] if "sources" in given else _default_sources(folder)
    for item in _items(given, "sources"):
        pattern = _text(item, "sources")
        found = [path for path in _matches(folder, pattern) if path.suffix in C_SUFFIXES]
        if not found:
            example = "; for a folder, write FOLDER/**/*.c" if (folder / pattern).is_dir() else ""
            raise error_at(item, f"no C or C++ source matches {quoted(pattern)}{example}")
        sources += found
    for item in _items(given, "exclude"):
        pattern = _text(item, "exclude")
        excluded = set(_matches(folder, pattern))
        if not excluded:
            raise error_at(item, f"no file or folder matches {quoted(pattern)}")
        sources = [path for path in sources if excluded.isdisjoint((path, *path.parents))]
    if not sources:
        raise error_at(node, "no source is left to compile")
    return tuple(dict.fromkeys(sources))


def _include(folder: Path, node: yaml.Node) -> Path:
    name = _text(node, "include")
    if not (folder / name).is_dir():
        raise error_at(node, f"include lists {quoted(name)}, which is not a folder")
    return Path(name)


def _defines(node: yaml.Node | None) -> list[str]:
    """A value is passed as it is written, except that a boolean is 1 or 0, which #if understands."""
    options = []
    for name, value in fields.mapping(node, "defines").items() if node else ():
        if not _MACRO.fullmatch(name):
            raise error_at(value, f"{quoted(name)} is not the name of a macro")
        if not isinstance(value, yaml.ScalarNode):
            raise error_at(value, f"the value of {name} must be a number or a text")
        if value.value:
            written = _text(value, name)
            written = written if value.style else {"true": "1", "false": "0"}.get(written, written)
        else:
            written = "" if value.style else "1"
        options.append(f"-D{name}={written}")
    return options


def _words(given: dict[str, yaml.Node], name: str) -> list[str]:
    """One text is split as a shell does. Each entry of a list is one argument."""
    node = given.get(name)
    if not isinstance(node, yaml.ScalarNode):
        return [_text(item, name) for item in _items(given, name)]
    try:
        return shlex.split(_text(node, name))
    except ValueError as error:
        raise error_at(node, f"{name} cannot be split into options: {str(error).lower()}") from None


def _stack_bytes(node: yaml.Node | None) -> int:
    if node is None:
        return 0
    size = whole_quantity(fields.text(node, "stack"))
    if size is None or not _LEAST_STACK <= size <= _MOST_STACK:
        raise error_at(
            node, f"stack must be a size from {_LEAST_STACK} to {_MOST_STACK >> 20}Mi, such as 4Ki"
        )
    return size + -size % _STACK_ALIGNMENT
