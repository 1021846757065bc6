"""Installs MicroPython packages into a project's folder `lib`."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import paths
from kube32.python.analysis import package_gaps
from kube32.python.source import packages


@dataclass(frozen=True, slots=True)
class Installed:
    """Paths are below `lib`. A file that is not `written` is built in. `gaps` are what a pod lacks for the files."""

    files: list[str]
    written: set[str]
    gaps: list[str]


def install(names: Sequence[str], project: Path, index: str, *, force: bool) -> Installed:
    """Raises UserError."""
    if not project.is_dir():
        raise UserError("no such folder", file=project)
    built_in = {path.stem for path in (paths.FIRMWARE / "modules" / "python" / "lib").iterdir()}
    download = packages.Download(index)
    try:
        for package in names:
            is_versioned = "/" not in package or package.startswith(("github:", "gitlab:", "codeberg:"))
            name, _, version = package.partition("@") if is_versioned else (package, "", "")
            download.add(name, version, Path())
        wanted = {
            path: data
            for path, data in download.files.items()
            if path.partition("/")[0].removesuffix(".py") not in built_in
        }
        packages.write(wanted, project / "lib", replaces=force)
    except OSError as error:
        raise UserError(f"{error.filename or project}: {error.strerror}", 1) from None
    gaps: list[str] = []
    for path, data in sorted(download.files.items()):
        if path.endswith(".py"):
            gaps += (
                package_gaps.of_installed(project, path)
                if path in wanted
                else package_gaps.of_skipped(path, data)
            )
    return Installed(sorted(download.files), set(wanted), gaps)
