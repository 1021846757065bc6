"""Tells which of a project's files are not deployed, and why."""

import re
from pathlib import Path

from kube32.console.findings import Finding, Place
from kube32.formats.user_files import file_at
from kube32.project.files import BUILD, DEVICES, OWN_BUILD, ProjectFiles
from kube32.project.source import Project
from kube32.sdk.languages import LANGUAGES

_DEPLOYABLE = re.compile(r"^(?:kind|rules|devices):", re.MULTILINE)
_APPLIED_SEPARATELY = re.compile(r"^#.*\b(?:kubectl|kube32-cli rules) apply\b", re.MULTILINE)
_OF_PYTEST = re.compile(r"test_.*|.*_test|conftest")


def warnings(files: ProjectFiles, used: set[Path]) -> list[Finding]:
    """One for the files in the folder and in its lib that look like part of the project, for each cause."""
    causes: dict[str, list[Path]] = {}
    for file in sorted([*files.folder.iterdir(), *files.folder.glob("lib/*.py")]):
        is_candidate = file not in used and not file.name.startswith(".") and file.is_file()
        if is_candidate and (cause := _cause(files, file)):
            causes.setdefault(cause, []).append(file)
    return [warning_about(paths, cause) for cause, paths in causes.items()]


def warning_about(files: list[Path], cause: str, most: int | None = None) -> Finding:
    """It names no more than `most` of the files."""
    if len(files) == 1 and str(files[0]).isprintable():
        return Place(files[0]).warning(f"it is left out: {cause}")
    names = [name if name.isprintable() else ascii(name) for name in map(str, files[:most])]
    shown = ", ".join(names) + " and others" * (len(names) < len(files))
    return Place().warning(f"{shown} {'are' if files[1:] else 'is'} left out: {cause}")


def prebuilt_advice(module: Path) -> str:
    """For a module that lies beside a project's source."""
    return f"to deploy {module.name} instead, add build: {{module: {module.name}}} to {DEVICES}"


def _cause(files: ProjectFiles, file: Path) -> str:
    text = file_at(file).yaml_text if file.suffix in (".yaml", ".yml") else ""
    if _DEPLOYABLE.search(text) and not _APPLIED_SEPARATELY.search(text):
        return "apply other manifests with kubectl, and other rules with kube32-cli rules apply"
    if files.language == OWN_BUILD:
        return ""
    if files.language and file.name == f"{Project(files.folder).name}.wasm" and BUILD not in files.settings:
        return f"the module is built from the source; {prebuilt_advice(file)}"
    if files.language:
        own = LANGUAGES[files.language]
        others = {mark for kind in LANGUAGES.values() if kind != own for mark in kind.marks}
        return f"the project's program is in {own.title}" if file.name in others else ""
    if file.suffix != ".py" or _OF_PYTEST.fullmatch(file.stem) or files.value("program") == "none":
        return ""
    return "no program or driver imports this code"
