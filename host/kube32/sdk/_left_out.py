"""Tells which of a project's files are not deployed, and why."""

import re
from pathlib import Path

from kube32.formats._user_files import file_at
from kube32.sdk._languages import LANGUAGES
from kube32.sdk._project_files import (
    DEVICES,
    MANIFEST,
    MISNAMED,
    RULES,
    ProjectFiles,
)

_DEPLOYABLE = re.compile(r"^(?:kind|rules|devices):", re.MULTILINE)
_APPLIED_SEPARATELY = re.compile(r"^#.*\b(?:kubectl|kube32-cli rules) apply\b", re.MULTILINE)


def foreign(files: ProjectFiles) -> list[Path]:
    """Those that have the name of a project's file, but seem to be another tool's."""
    named = [files.folder / name for name in (DEVICES, RULES, *MISNAMED)]
    return [file for file in named if file.exists() and not files.uses(file.name)]


def unreadable(files: ProjectFiles) -> list[Path]:
    """The project's YAML files that are broken links."""
    named = [files.folder / name for name in (DEVICES, RULES, MANIFEST)]
    return [file for file in named if file.is_symlink() and not file.exists()]


def notes(files: ProjectFiles, used: set[Path]) -> list[str]:
    """A line for the files in the folder and in its lib that look like part of the project, for each cause."""
    causes: dict[str, list[str]] = {}
    for file in sorted([*files.folder.iterdir(), *files.folder.glob("lib/*.py")]):
        is_candidate = file not in used and not file.name.startswith(".") and file.is_file()
        if is_candidate and (cause := _cause(files, file)):
            causes.setdefault(cause, []).append(str(file) if file.name.isprintable() else ascii(str(file)))
    return [
        f"{', '.join(names)} {'are' if names[1:] else 'is'} left out: {cause}"
        for cause, names in causes.items()
    ]


def _cause(files: ProjectFiles, file: Path) -> str:
    if file.name in ("pod.yml", "secrets.yml", *MISNAMED):
        return "a project's files end in .yaml"
    if file in foreign(files) and file.name == DEVICES and files.foreign_setting:
        return f"it seems to be another tool's, because its {files.foreign_setting} is not valid for Kube32"
    if file in foreign(files):
        return "it defines no Devices or rules for Kube32"
    text = file_at(file).text if file.suffix in (".yaml", ".yml") else ""
    if _DEPLOYABLE.search(text) and not _APPLIED_SEPARATELY.search(text):
        return "apply other manifests with kubectl, and other rules with kube32-cli rules apply"
    if files.language:
        own = LANGUAGES[files.language]
        others = {mark for kind in LANGUAGES.values() if kind != own for mark in kind.marks}
        return f"the project's program is in {own.title}" if file.name in others else ""
    if file.suffix != ".py" or files.value("program") == "none":
        return ""
    return "no program or driver imports this code"
