"""What the subcommands `check` and `deploy` do with a project's findings."""

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from kube32.boards import limits
from kube32.check import project
from kube32.cli import report
from kube32.console.errors import UserError
from kube32.console.findings import Finding, Severity
from kube32.formats.user_files import read_once
from kube32.model.objects import Obj
from kube32.project import device_file, program
from kube32.project.files import DEVICES
from kube32.project.source import Project
from kube32.project.wanted import Wanted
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
        consequences = [Finding.of(failure), *_without_build(Project(folder))]
        findings = [Finding.of(failure), *(each for each in findings if each not in consequences)]
    rows = report.in_order(findings, folder)
    table = result.table if board else ()
    report.show(rows, result.board, [*table, *result.remarks], as_json=as_json)
    failing = (Severity.ERROR, Severity.WARNING) if strict else (Severity.ERROR,)
    return int(any(row.severity in failing for row in rows))


def _devices_in(source: Path) -> list[Obj]:
    """Those of a manifest, or of another project with its numbers and flags. Raises UserError."""
    file = source / DEVICES if source.is_dir() else source
    listed = device_file.read(file, is_project=False) if file.exists() or file == source else []
    of_project = neighbors.devices_of(file.parent)[0] if file.name == DEVICES else []
    return [*of_project, *(entry.device for entry in listed)]


def _build(files: Project) -> UserError | None:
    """Returns the error; the compiler prints its own."""
    try:
        if files.is_compiled:
            from kube32.project.build import build  # slow to import

            build(files)
    except UserError as error:
        return error
    return None


def _without_build(files: Project) -> list[Finding]:
    """The finding that asks for a build."""
    with suppress(UserError):
        return [Finding.of(program.not_built(files))]
    return []


def with_other_errors(first: UserError, wanted: Wanted, folder: Path, others: Sequence[Obj]) -> UserError:
    """Adds a line for each further mistake, if `deploy` has failed because of one in the files."""
    errors = [each for each in project.deployment(wanted, folder, others) if each.severity is Severity.ERROR]
    same = [each for each in errors if each.message == first.message]
    if first.file:
        same = [each for each in same if each == Finding.of(first)]
    if not same:
        return first
    rest = report.in_order((each for each in errors if each not in same), folder)
    lines = [report.printable(str(each)) for each in rest]
    return UserError("\nkube32-cli: ".join([str(first), *lines]), first.code)
