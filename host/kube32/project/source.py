"""Folders with a pod's source: the languages, and what is in a folder."""

from dataclasses import dataclass
from pathlib import Path
from typing import Any

from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.project import build_settings, manifest_file
from kube32.project.files import MANIFEST, OWN_BUILD, files_of
from kube32.sdk.languages import LANGUAGES

PYTHON = "python"
"""Python is not among LANGUAGES, because a project in it has no module of its own."""
LANGUAGE_NAMES = (*LANGUAGES, PYTHON)

WORK = Path("build", "kube32")
"""The part of a project's folder for intermediate files. Another build system may use the rest of `build`."""

TEMPLATES = {
    "http": "It serves HTTP requests and counts its visitors.",
    "screen": "It draws on a Cardputer's screen and reads its keyboard.",
    "sensor": "It reads an I2C thermometer and a button, and serves the temperature over HTTP.",
    "driver": "It is a Device driver for an I2C thermometer.",
}
"""The description of each project template."""

DEVICE_TEMPLATES = ("garage-door", "sprinkler", "energy-meter", "plant-sensor", "oled-thermometer")
"""The projects without source code, by their folders in examples/."""
PYTHON_TEMPLATES = ("live-chart",)
"""The projects in examples/ with Devices and a Python program."""
EMPTY_TEMPLATE = "empty"


@dataclass(frozen=True, slots=True)
class Project:
    """A folder with Devices, rules, a program, or several of these."""

    folder: Path

    @property
    def has_devices(self) -> bool:
        """Whether it has devices.yaml or rules.yaml. A file that has only settings does not count."""
        return files_of(self.folder).has_devices

    def uses(self, name: str) -> bool:
        """Whether the folder has this file for Kube32. Beside compiled code, it may be another tool's."""
        return files_of(self.folder).uses(name)

    @property
    def is_python(self) -> bool:
        """Whether its program is in Python."""
        return files_of(self.folder).program is not None

    @property
    def is_compiled(self) -> bool:
        """Whether its program is a module of its own."""
        return bool(files_of(self.folder).language)

    @property
    def has_build_command(self) -> bool:
        """Whether a valid field `build` gives one."""
        return bool(build_settings.read(files_of(self.folder), Findings()).command)

    @property
    def python_drivers(self) -> list[str]:
        """The Python files that devices.yaml names as drivers."""
        return list(files_of(self.folder).python_drivers)

    @property
    def has_only_devices(self) -> bool:
        """Whether it has devices.yaml or rules.yaml, and neither a pod.yaml nor source code."""
        return files_of(self.folder).has_only_devices

    @property
    def language(self) -> str:
        """The key of LANGUAGES, or OWN_BUILD. Raises UserError if nothing in the folder can be built."""
        if not self.folder.is_dir():
            cause = "is not a directory" if self.folder.exists() else "does not exist"
            raise UserError(
                f"{self.folder} {cause}: give a project's directory, or create one with kube32-cli new"
            )
        if language := files_of(self.folder).language:
            return language
        if self.has_only_devices:
            raise UserError(
                f"{self.folder.resolve()} has only Devices and rules, which need no build: run kube32-cli deploy"
            )
        raise UserError(
            f"{self.folder.resolve()} has nothing to build: no main.py, C or C++ source, Cargo.toml, asconfig.json "
            "or main.zig. To create a project: kube32-cli new hello --lang c"
        )

    @property
    def manifests(self) -> list[dict[str, Any]]:
        """The objects of pod.yaml, [] without one. Raises UserError if it is not YAML with Kubernetes objects."""
        return manifest_file.read(self.folder / MANIFEST)

    @property
    def name(self) -> str:
        """The name of the first object of pod.yaml, else the folder's."""
        manifests = self.manifests
        return str(manifests[0]["metadata"]["name"]) if manifests else self.folder.resolve().name

    @property
    def module(self) -> Path:
        """The module that is deployed. Raises UserError if the field `build` is invalid."""
        files = files_of(self.folder)
        if files.sanitized_module:
            return files.sanitized_module
        if files.language != OWN_BUILD:
            return self.folder / "build" / f"{self.name}.wasm"
        settings = build_settings.read(files)
        if settings.module and not settings.command:
            return self.folder / settings.module
        return self.folder / WORK / f"{self.name}.wasm"
