"""What a project's folder holds: the one value from which every command takes its answers.

Nothing here fails on a faulty file. See docs/internals/architecture.md.
"""

import os
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

import yaml

from kube32.console.errors import UserError
from kube32.console.findings import Place
from kube32.contract.data import load
from kube32.formats import user_files
from kube32.formats.text_files import TextError
from kube32.formats.user_files import UserFile
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at, line_of
from kube32.model.names import is_dns_subdomain
from kube32.sdk.languages import C_SOURCES, LANGUAGES

MANIFEST = "pod.yaml"
DEVICES, RULES, SECRETS = "devices.yaml", "rules.yaml", "secrets.yaml"
PYTHON_MAIN, PYTHON_BOOT = "main.py", "boot.py"
BUILD = "build"
OWN_BUILD = "own"
"""In place of a language, for a module that the field `build` names."""
_PYTHON_DRIVER = re.compile(r"""\bdriver["']?:\s*+["']?([^\n"',{}:]*\.py)\b""")


@dataclass(frozen=True, slots=True)
class Setting:
    """A top-level field of devices.yaml.

    `value` is that of a text, a boolean or an enumeration. It is None for other types, and after a `problem`.
    """

    node: yaml.Node
    place: Place
    value: Any = None
    problem: str = ""


def files_of(folder: Path) -> "ProjectFiles":
    """Within `user_files.read_once`, this is always the same value."""
    return user_files.shared((ProjectFiles, folder), lambda: ProjectFiles(folder))


class ProjectFiles:
    """Each answer is computed when it is first needed."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._files: dict[str, UserFile] = {}
        self.sanitized_module: Path | None = None
        """If this command has built one, it is deployed in place of the usual module."""

    def __getitem__(self, name: str) -> UserFile:
        return self._files.setdefault(name, user_files.file_at(self.folder / name))

    @cached_property
    def language(self) -> str:
        """The key of LANGUAGES, OWN_BUILD, or "" without compiled code."""
        build = fields.members(self.settings[BUILD].node) if BUILD in self.settings else {}
        if "module" in build or "command" in build:
            return OWN_BUILD
        if "sources" in build:
            return "c"
        for name, kind in LANGUAGES.items():
            if self._has_any(kind.marks):
                return name
        # Beside Python, C++ and the folder src may well belong to another tool.
        is_python = "program" in self.settings or self.uses(PYTHON_MAIN) or self.uses(PYTHON_BOOT)
        return "c" if not is_python and self._has_any(C_SOURCES) else ""

    def _has_any(self, patterns: Iterable[str]) -> bool:
        return any(any(self.folder.glob(pattern)) for pattern in patterns)

    def uses(self, name: str) -> bool:
        """Whether the folder has this file."""
        return (self.folder / name).exists()

    def unusable(self) -> Iterator[UserError]:
        """An error for each of the project's files that is misnamed or a broken link, so that none is ignored."""
        for name in (DEVICES, RULES, MANIFEST, SECRETS):
            file = self.folder / name
            if file.is_symlink() and not file.exists():
                yield Place(file).error(f"it is a link to {file.readlink()}, which does not exist")
            if (misnamed := file.with_suffix(".yml")).exists():
                yield Place(misnamed).error(
                    f"rename it to {name}, or move it out of the folder if it is another tool's"
                )

    @cached_property
    def settings(self) -> dict[str, Setting]:
        """Those of contract/project.yaml that devices.yaml has."""
        given = self[DEVICES].fields if self.uses(DEVICES) else {}
        return {
            name: _setting(name, node, Place(self.folder / DEVICES, line_of(node)))
            for name, node in given.items()
            if name in _schemas()
        }

    def value(self, name: str, default: Any = "") -> Any:
        """That of a setting, or the default if it is absent or invalid."""
        value = self.settings[name].value if name in self.settings else None
        return default if value is None else value

    def problems(self) -> Iterator[UserError]:
        """An error for each setting whose value has the wrong type."""
        return (each.place.error(each.problem) for each in self.settings.values() if each.problem)

    @property
    def has_unread_settings(self) -> bool:
        """Whether a syntax error hides the settings, so that none can be called missing."""
        return self.uses(DEVICES) and self[DEVICES].documents is None

    @cached_property
    def has_devices(self) -> bool:
        """Whether it has rules.yaml, or a devices.yaml with more than the settings of a program."""
        of_program = _schemas().keys() - set(load("project.yaml")["of_project"])
        given = self[DEVICES].fields.keys()
        has_only_settings = bool(given) and given <= of_program
        return self._has_rules or (self.uses(DEVICES) and not has_only_settings)

    @property
    def _has_rules(self) -> bool:
        return any(map(self.uses, (RULES, "rules.yml", "devices.yml")))

    @cached_property
    def lists_devices(self) -> bool:
        """Whether devices.yaml lists a Device or, because it is faulty, may be meant to."""
        given = self[DEVICES].fields
        if not given or given.keys() - _schemas().keys():
            return self.uses(DEVICES)
        listed = given.get("devices")
        return listed is not None and not (isinstance(listed, yaml.MappingNode) and not listed.value)

    @cached_property
    def python_drivers(self) -> list[str]:
        """The Python files that devices.yaml names as drivers."""
        file = self[DEVICES]
        if file.documents is None:
            return _PYTHON_DRIVER.findall(file.yaml_text)
        drivers = [fields.child(node, "driver") for node in file.nodes()]
        names = [str(node.value) for node in drivers if isinstance(node, yaml.ScalarNode)]
        return [name for name in reversed(names) if name.endswith(".py")]

    @cached_property
    def program(self) -> Path | None:
        """The first file of its Python program: main.py or, without one, boot.py. A Device's driver is no program."""
        choice = self.value("program")
        if self.language or (choice == "none" and not (self.folder / MANIFEST).exists()):
            return None
        names = [PYTHON_MAIN] if choice else [PYTHON_MAIN, PYTHON_BOOT]
        first = next((self.folder / name for name in names if os.path.lexists(self.folder / name)), None)
        is_driver = first in [self.folder / name for name in self.python_drivers]
        return None if is_driver and not choice else first

    @property
    def has_only_devices(self) -> bool:
        """Whether it has devices.yaml or rules.yaml, and neither a pod.yaml nor source code."""
        has_code = self.language or self.program or (self.folder / MANIFEST).exists()
        return self.has_devices and not has_code


def _schemas() -> dict[str, Any]:
    schemas: dict[str, Any] = load("project.yaml")["fields"]
    return schemas


def _setting(name: str, node: yaml.Node, place: Place) -> Setting:
    try:
        return Setting(node, place, _simple_value(name, node))
    except TextError as error:
        return Setting(node, place, problem=error.message)


def _simple_value(name: str, node: yaml.Node) -> Any:
    """That of a text, a boolean or an enumeration, or None for another type. Raises TextError."""
    schema = _schemas()[name]
    if "enum" in schema:
        return fields.choice(node, name, schema["enum"])
    if schema.get("type") == "boolean":
        return fields.flag(node, name, False)
    if schema.get("type") != "string":
        return None
    text = fields.text(node, name)
    if name in ("node", "programNode") and not is_dns_subdomain(text):
        raise error_at(node, f"{name} must be the name of a node, such as shed")
    return text
