"""Prepares the coverage of projects for the simulator's nodes, and collects what they have counted."""

from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from kube32.console.errors import UserError
from kube32.project.build import build_instrumented
from kube32.project.files import OWN_BUILD, files_of
from kube32.project.source import Project
from kube32.project.wanted import Wanted
from kube32.testing.coverage import c_lines, python_lines
from kube32.testing.coverage.report import Report
from kube32.testing.coverage.slots import Slots
from kube32.wasm.coverage import exchange


@dataclass(frozen=True, slots=True)
class _Prepared:
    slots: Slots
    folder: TemporaryDirectory[str]


class Measurement:
    """The coverage of all tests of one process. Call `finish` at the end."""

    def __init__(self) -> None:
        self._projects: dict[Path, _Prepared] = {}

    def prepare(self, folder: Path, project: Wanted, *, sanitize: bool = False) -> dict[str, str]:
        """Returns the environment for the simulator's nodes. `project` has been built and read from `folder`.

        Only the first call for a folder does any work. Raises UserError.
        """
        key = folder.resolve()
        if key not in self._projects:
            try:
                self._projects[key] = _prepare(folder, project, sanitize=sanitize)
            except OSError as error:
                raise UserError(f"{error.filename}: {error.strerror}") from None
        return {exchange.VARIABLE: self._projects[key].folder.name}

    def finish(self) -> Report:
        """Returns the sum of all runs, and deletes the nodes' files."""
        report = Report()
        for prepared in self._projects.values():
            with prepared.folder as folder:
                report.add(prepared.slots.report(exchange.total_counts(Path(folder), len(prepared.slots))))
        self._projects.clear()
        return report


def check_language(folder: Path) -> None:
    """Raises UserError unless the project has a program or a driver whose lines can be counted."""
    files = files_of(folder)
    if files.language == OWN_BUILD:
        cause = "its program comes from its own build command or is prebuilt"
    elif files.language not in ("", "c"):
        cause = f"its program is in {files.language.capitalize()}"
    elif not (files.language or files.program or files.python_drivers):
        cause = "it has no program and no driver in Python"
    else:
        return
    raise UserError(
        f"cannot measure the coverage of {folder.resolve().name}: {cause}. "
        "Coverage is for Python, and for C and C++ that kube32-cli compiles"
    )


def _prepare(folder: Path, project: Wanted, *, sanitize: bool) -> _Prepared:
    check_language(folder)
    slots, digest, instrumented = Slots(), "", b""
    if project.program and Project(folder).is_compiled:
        digest = project.program.info.digest
        instrumenter = c_lines.Instrumenter(folder, slots)
        instrumented = build_instrumented(Project(folder), instrumenter, sanitize=sanitize)
    python = python_lines.add_sites(folder, project, slots)
    shared = TemporaryDirectory(prefix="kube32-coverage-", ignore_cleanup_errors=True)
    exchange.Plan(len(slots), digest, python).write(Path(shared.name), instrumented)
    return _Prepared(slots, shared)
