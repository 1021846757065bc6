"""Tells which of a project's files are not deployed, and why."""

import re
from pathlib import Path

from kube32.formats.user_files import file_at
from kube32.project.files import ProjectFiles
from kube32.sdk.languages import LANGUAGES

_DEPLOYABLE = re.compile(r"^(?:kind|rules|devices):", re.MULTILINE)
_APPLIED_SEPARATELY = re.compile(r"^#.*\b(?:kubectl|kube32-cli rules) apply\b", re.MULTILINE)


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
    text = file_at(file).yaml_text if file.suffix in (".yaml", ".yml") else ""
    if _DEPLOYABLE.search(text) and not _APPLIED_SEPARATELY.search(text):
        return "apply other manifests with kubectl, and other rules with kube32-cli rules apply"
    if files.language:
        own = LANGUAGES[files.language]
        others = {mark for kind in LANGUAGES.values() if kind != own for mark in kind.marks}
        return f"the project's program is in {own.title}" if file.name in others else ""
    if file.suffix != ".py" or files.value("program") == "none":
        return ""
    return "no program or driver imports this code"
