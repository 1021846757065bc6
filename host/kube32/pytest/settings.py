"""Finds the project of a pytest case, and reads the case's markers and pytest's options."""

import hashlib
import re
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, override

import pytest

from kube32.cli.port_options import PortOptions
from kube32.console.errors import UserError
from kube32.console.findings import Place
from kube32.formats.spelling import unknown
from kube32.formats.yaml_io import fields
from kube32.project.files import MANIFEST
from kube32.project.source import Project
from kube32.testing import plan, written
from kube32.testing.cabled.cable import Cabling
from kube32.testing.conditions import length_ms
from kube32.testing.plan import Plan
from kube32.testing.suite import TestFile

_MARKER_FIELDS = (
    "hardware",
    "timeout",
    "strict",
    "worker",
    "secrets",
    "projects",
    "never",
    "folder",
    "migrates",
)
_FAULTS_FIELDS = ("budget", "ignore", "active_low")
_NAME_LENGTH = 80


@dataclass(frozen=True, slots=True, kw_only=True)
class CaseFile(TestFile):
    """A case in a Python file. `case` names its folder of results, and is the same on each engine."""

    folder: Path
    case: str

    @property
    @override
    def project(self) -> Path:
        return self.folder

    @property
    @override
    def name(self) -> str:
        return self.path.name

    @property
    @override
    def is_main(self) -> bool:
        return True

    @property
    @override
    def output(self) -> Path:
        return self.folder / "build" / "test" / "pytest" / self.case


@dataclass(frozen=True, slots=True)
class Settings:
    """`plan` has no steps. `budget_s` is that of the sweep, 0 for no limit, and None without a sweep."""

    file: CaseFile
    plan: Plan
    budget_s: float | None


def read(item: pytest.Item) -> Settings:
    """Raises UserError."""
    place = Place(item.path, (item.location[1] or 0) + 1)
    given = _marked(item, "kube32", _MARKER_FIELDS, place) or {}
    folder = _folder_of(item.path, given.pop("folder", None), place)
    migrates = fields.flag(written.node_of(given.pop("migrates", False), place), "migrates", False)
    faults = _marked(item, "kube32_faults", _FAULTS_FIELDS, place)
    budget_s = None
    if faults is not None:
        budget = faults.pop("budget", None)
        budget_s = (
            0
            if budget is None
            else length_ms(written.node_of(written.duration(budget), place), "budget") / 1000
        )
        given["faults"] = {name.replace("_", "-"): value for name, value in faults.items()}
    settings = plan.without_steps(given, place, folder)
    file = CaseFile(item.path, folder=folder, case=_case_name(item))
    return Settings(file, replace(settings, is_open=True, is_virtual=True, may_migrate=migrates), budget_s)


def cabling_of(config: pytest.Config) -> Cabling | None:
    """Raises UserError."""
    option = config.option
    return PortOptions(
        option.kube32_port,
        option.kube32_drive,
        option.kube32_from,
        option.kube32_sha256,
        option.kube32_take,
        option.kube32_power_cycle,
        option.kube32_wait,
    ).cabling()


def in_pytests_words(message: str) -> str:
    """Replaces the options of `kube32-cli test` in a message about a board."""
    return re.sub(r"(?<![\w-])--(port|drive|from|sha256|take|power-cycle|wait)\b", r"--kube32-\1", message)


def _marked(item: pytest.Item, name: str, known: tuple[str, ...], place: Place) -> dict[str, Any] | None:
    """Joins the fields of all markers with this name, of which the nearest wins. None if there is no such marker."""
    markers = list(item.iter_markers(name))
    if any(marker.args for marker in markers):
        raise place.error(f"the marker {name} takes only keyword arguments: {', '.join(known)}")
    given = {field: value for marker in reversed(markers) for field, value in marker.kwargs.items()}
    for field in given.keys() - known:
        raise place.error(str(unknown("field", field, known, f"the marker {name}")))
    return given if markers else None


def _folder_of(file: Path, chosen: str | Path | None, place: Place) -> Path:
    if chosen is not None:
        return (file.parent / chosen).resolve()
    for folder in (plan.project_of(file), *file.parent.parents):
        found = Project(folder)
        if found.has_devices or found.is_python or found.is_compiled or found.uses(MANIFEST):
            return folder
    raise UserError(
        "no folder above this file is a Kube32 project. Move the file into one, "
        'or name it with pytestmark = pytest.mark.kube32(folder="../heating")',
        file=place.file,
    )


def _case_name(item: pytest.Item) -> str:
    """A name that had to be changed gets a digest, so that two cases never share a folder."""
    engine = getattr(getattr(item, "callspec", None), "params", {}).get("kube32_engine")
    name, _, parameters = item.nodeid.partition("[")
    ids = parameters.removesuffix("]").split("-") if parameters else []
    if engine in ids:
        ids.remove(engine)
    wanted = "-".join([item.path.stem, *name.split("::")[1:], *ids])
    safe = re.sub(r"[^A-Za-z0-9_.=+-]+", "_", wanted)[:_NAME_LENGTH]
    if safe == wanted.lower():
        return safe
    return f"{safe}-{hashlib.sha256(wanted.encode()).hexdigest()[:8]}"
