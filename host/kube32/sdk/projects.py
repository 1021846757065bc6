"""Folders with a pod's source: the languages, and what is in a folder."""

import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from kube32.sdk import _imports, _loader, manifests
from kube32.sdk.errors import SdkError

MANIFEST = "pod.yaml"
DEVICES, RULES = "devices.yaml", "rules.yaml"
PYTHON, PYTHON_MAIN = "python", "main.py"
"""Python is not among LANGUAGES, because a project in it has no module of its own."""
MISNAMED = {"devices.yml": DEVICES, "rules.yml": RULES}  # refused, so that they are not ignored
# These fields need no Devices.
_SETTINGS = frozenset({"callbacks", "defaults", "timezone", "storage", "files"})
# Each valid file has one of these keys, or an empty list.
_OWN_KEYS = {
    DEVICES: re.compile(r"""\b(?:driver|kind|defaults)["']?\s*:|\bdevices["']?\s*:\s*\{\s*\}"""),
    RULES: re.compile(
        r"""\b(?:when|while|then|numbers|flags|interlocks)["']?\s*:|\brules["']?\s*:\s*\[\s*\]"""
    ),
}
_PYTHON_DRIVER = re.compile(r"""^[^#\n]*\bdriver["']?:\s*["']?([^\n"',{}]*\.py)\b""", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class Language:
    """What a project in a language consists of. `marks` are the files, as patterns, that tell it from others."""

    title: str
    main: str
    abi: str
    ignored: str
    marks: tuple[str, ...]
    others: tuple[str, ...] = ()


LANGUAGES = {
    "c": Language("C", "main.c", "runtime/k32_app_abi.h", "/build/", ("*.c",)),
    "rust": Language(
        "Rust",
        "src/lib.rs",
        "src/kube32.rs",
        "/build/\n/target/",
        ("Cargo.toml",),
        ("Cargo.toml", ".cargo/config.toml"),
    ),
    "assemblyscript": Language(
        "AssemblyScript",
        "assembly/index.ts",
        "assembly/kube32.ts",
        "/build/\n/node_modules/",
        ("asconfig.json",),
        ("package.json", "asconfig.json"),
    ),
    "zig": Language("Zig", "main.zig", "kube32.zig", "/build/\n/.zig-cache/", ("main.zig",)),
}

LANGUAGE_NAMES = (*LANGUAGES, PYTHON)

TEMPLATES = {
    "http": "It serves HTTP requests and counts its visitors.",
    "screen": "It draws on a Cardputer's screen and reads its keyboard.",
    "sensor": "It reads an I2C thermometer and a button, and serves the temperature over HTTP.",
    "driver": "It is a Device driver for an I2C thermometer.",
}
"""The description of each project template."""

DEVICE_TEMPLATES = ("garage-door", "sprinkler", "energy-meter", "plant-sensor", "oled-thermometer")
"""The projects without source code, by their folders in examples/."""
EMPTY_TEMPLATE = "empty"


@dataclass(frozen=True, slots=True)
class Project:
    """A folder with Devices, rules, a program, or several of these."""

    folder: Path

    @property
    def has_devices(self) -> bool:
        """Whether it has devices.yaml or rules.yaml. A file that has only settings does not count."""
        names, file = [RULES, *MISNAMED], self.folder / DEVICES
        text = _imports.text_of(file)
        given = _imports.top_level(file) if any(key in text for key in _SETTINGS) else {}
        if not given or given.keys() - _SETTINGS:
            names.append(DEVICES)
        return any(map(self.uses, names))

    def uses(self, name: str) -> bool:
        """Whether the folder has this file for Kube32. Beside compiled code, it may be another tool's."""
        file = self.folder / name
        if not file.exists():
            return False
        marks = (mark for kind in LANGUAGES.values() for mark in kind.marks)
        if not any(any(self.folder.glob(mark)) for mark in marks):
            return True
        if name in _OWN_KEYS:
            return bool(_OWN_KEYS[name].search(_imports.text_of(file)))
        return name not in MISNAMED

    @property
    def is_python(self) -> bool:
        """Whether its pod is main.py. Beside Devices, that file could also be a driver or a tool for a computer."""
        marks = (mark for kind in LANGUAGES.values() for mark in kind.marks)
        if not (self.folder / PYTHON_MAIN).is_file() or any(any(self.folder.glob(mark)) for mark in marks):
            return False
        if not self.has_devices or (self.folder / MANIFEST).exists():
            return True
        if chosen := _imports.setting(self.folder / DEVICES, "program"):
            return chosen == PYTHON_MAIN
        drivers = [self.folder / name for name in self.python_drivers]
        sources = _loader.load(self.folder / PYTHON_MAIN, skipped=drivers).values()
        return any(_loader.is_for_pods(name) for source in sources for name in source.imports)

    @property
    def python_drivers(self) -> list[str]:
        """The Python files that devices.yaml names as drivers."""
        return _PYTHON_DRIVER.findall(_imports.text_of(self.folder / DEVICES))

    @property
    def has_only_devices(self) -> bool:
        """Whether it has devices.yaml or rules.yaml, and neither a pod.yaml nor source code."""
        marks = (MANIFEST, *(mark for kind in LANGUAGES.values() for mark in kind.marks))
        return self.has_devices and not self.is_python and not any(any(self.folder.glob(m)) for m in marks)

    @property
    def language(self) -> str:
        """The key of LANGUAGES. Raises SdkError if nothing in the folder can be built."""
        if not self.folder.is_dir():
            cause = "is not a directory" if self.folder.exists() else "does not exist"
            raise SdkError(
                f"{self.folder} {cause}: give a project's directory, or create one with kube32-cli new"
            )
        for name, kind in LANGUAGES.items():
            if any(any(self.folder.glob(mark)) for mark in kind.marks):
                return name
        if self.has_only_devices:
            raise SdkError(
                f"{self.folder.resolve()} has only Devices and rules, which need no build: run kube32-cli deploy"
            )
        raise SdkError(
            f"{self.folder.resolve()} has nothing to build: no main.py, *.c, Cargo.toml, asconfig.json or main.zig. "
            "To create a project: kube32-cli new hello --lang c"
        )

    @property
    def manifests(self) -> list[dict[str, Any]]:
        """The objects of pod.yaml, [] without one. Raises SdkError if it is not YAML with Kubernetes objects."""
        return manifests.read(self.folder / MANIFEST)

    @property
    def name(self) -> str:
        """The name of the first object of pod.yaml, else the folder's."""
        manifests = self.manifests
        return str(manifests[0]["metadata"]["name"]) if manifests else self.folder.resolve().name

    @property
    def module(self) -> Path:
        """Where `build` puts the module."""
        return self.folder / "build" / f"{self.name}.wasm"

    @property
    def _deployed_module(self) -> Path:
        """Until `build` has run, a module of the same name beside the source is used, as in the examples."""
        built = self.module
        prebuilt = self.folder / built.name
        return prebuilt if not built.exists() and prebuilt.is_file() else built

    def newer_source(self) -> Path | None:
        """A source that changed after the module was built."""
        kind = LANGUAGES[self.language]
        main = self.folder / kind.main
        sources = [p for p in main.parent.glob(f"*{main.suffix}") if p.is_file()]
        built = self._deployed_module.stat().st_mtime_ns
        return next((p for p in sources if p.stat().st_mtime_ns > built), None)
