"""What the subcommands `check` and `deploy` do with a project's findings."""

from collections.abc import Sequence
from pathlib import Path

from kube32.boards import limits
from kube32.check import project
from kube32.cli import report
from kube32.console.errors import UserError
from kube32.console.findings import Finding
from kube32.formats.user_files import read_once
from kube32.model.objects import Obj
from kube32.project import device_file
from kube32.project.files import DEVICES, files_of
from kube32.project.manifests import PodFlags
from kube32.project.source import Project
from kube32.testing import neighbors


@read_once()
def run(folder: Path, board: str, devices: Sequence[Path], *, strict: bool, as_json: bool) -> int:
    """Returns the exit code. Raises UserError if an option is wrong."""
    try:
        if board:
            limits.named(board, is_worker=False)
    except UserError as error:
        raise UserError(f"--board: {error}") from None
    others = [device for source in devices for device in _devices_in(source)]
    failure = _build(Project(folder))
    result = project.everything(folder, board, others)
    findings = result.findings
    if failure:
        findings = [each for each in findings if "kube32-cli build" not in each.text]
        findings.append(Finding(failure, is_error=True))
    rows = report.rows_of(findings, folder)
    table = result.table if board else ()
    report.show(rows, result.board, [*table, *result.remarks], as_json=as_json)
    failing = ("error", "warning") if strict else ("error",)
    return int(any(row.severity in failing for row in rows))


def _devices_in(source: Path) -> list[Obj]:
    """Those of a manifest, or of another project with its numbers and flags. Raises UserError."""
    file = source / DEVICES if source.is_dir() else source
    listed = device_file.read(file, is_project=False) if file.exists() or file == source else []
    of_project = neighbors.devices_of(file.parent)[0] if file.name == DEVICES else []
    return [*of_project, *(entry.device for entry in listed)]


def _build(files: Project) -> str:
    """Compiles a module that is missing or outdated. Returns the error, or ""; the compiler prints its own."""
    if not files_of(files.folder).language:
        return ""
    try:
        if files._deployed_module != files.module:  # another tool builds it
            return ""
        if not files.module.exists() or files.newer_source():
            from kube32.project.build import build  # slow to import

            build(files)
    except UserError as error:
        return str(error)
    except OSError as error:
        return f"{error.filename}: {error.strerror}"
    return ""


def with_other_errors(first: UserError, folder: Path, flags: PodFlags, others: Sequence[Obj]) -> UserError:
    """Adds a line for each further mistake, if `deploy` has failed because of one in the files."""
    errors = [each for each in project.deployment(folder, flags, others) if each.is_error]
    rest = [each for each in errors if each.text != str(first)]
    if len(rest) == len(errors):
        return first
    lines = [str(row).replace(": error: ", ": ", 1) for row in report.rows_of(rest, folder)]
    return UserError("\nkube32-cli: ".join([str(first), *lines]), first.code)
