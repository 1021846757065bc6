"""Finds the test files of a project: test.yaml, and those in its folder `tests`."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import yaml

from kube32.console.errors import UserError, about_file
from kube32.formats.user_files import file_at
from kube32.formats.yaml_io import fields
from kube32.testing import plan
from kube32.testing.history.files import Files
from kube32.testing.step import is_step

_SUFFIXES = (".yaml", ".yml")


@dataclass(frozen=True, slots=True)
class TestFile:
    """`junit` is the file of the option --junit."""

    path: Path
    junit: Path | None = None

    @property
    def project(self) -> Path:
        return plan.project_of(self.path)

    @property
    def name(self) -> str:
        """The path within the project, such as "tests/hot.yaml"."""
        is_in_folder = self.project != self.path.parent
        return f"{self.path.parent.resolve().name}/{self.path.name}" if is_in_folder else self.path.name

    @property
    def is_main(self) -> bool:
        return self.name == plan.FILE

    @property
    def output(self) -> Path:
        """The folder for what the test saves."""
        top = self.project / "build" / "test"
        if self.name.startswith(f"{plan.FINDINGS.name}/"):  # the file itself has that path
            return (top / self.name).with_suffix("")
        return top if self.is_main else top / self.name

    def files_of(self, side: str) -> Files:
        """The files are beside the JUnit report, or else with the screenshots."""
        if self.junit is None:
            return Files(self.output / side)
        words = [self.junit.stem, side] if self.is_main else [self.junit.stem, *self.name.split("/"), side]
        return Files(self.junit.parent, "-".join(words) + "-")


def of_project(folder: Path) -> list[Path]:
    """Returns the files that exist. A file in `tests` that has no field of a test belongs to something else."""
    with about_file(folder):
        main = [folder / plan.FILE] if (folder / plan.FILE).exists() else []
        others = sorted(file for file in (folder / plan.FOLDER).glob("[!.]*") if file.suffix in _SUFFIXES)
    own = [file for file in others if plan.project_of(file) != file.parent]
    return [*main, *filter(_may_be_a_test, own)]


def _may_be_a_test(file: Path) -> bool:
    """A file that cannot be parsed counts, so that its error is reported."""
    with suppress(UserError):
        roots = fields.documents(file_at(file).read_yaml(plan.FILE_BYTES), file)
        return any(_has_test_field(root) for root in roots)
    return True


def _has_test_field(root: yaml.Node) -> bool:
    if not isinstance(root, yaml.MappingNode):
        return isinstance(root, yaml.SequenceNode) and any(map(is_step, root.value))
    return any(str(key.value).lower() in (*plan.FIELDS, "step") for key, _ in root.value)


def find(paths: Sequence[Path], junit: Path | None) -> list[TestFile]:
    """Each path is a project's folder, its folder `tests`, or a test file. Raises UserError."""
    found: dict[Path, Path] = {}
    for path in paths:
        for file in _files_at(path):
            found.setdefault(file.resolve(), file)
    tests = [TestFile(file, junit) for file in found.values()]
    if missing := [test for test in tests if not test.path.exists()]:
        return missing
    for test in tests:
        if test.project.resolve() != tests[0].project.resolve():
            raise UserError(
                f"{tests[0].path} and {test.path} belong to different projects; test each by itself"
            )
    return tests


def _files_at(path: Path) -> list[Path]:
    """A missing file is returned, so that reading it gives the error."""
    with about_file(path):
        if not path.is_dir():
            return [path] if path.exists() or path.suffix in _SUFFIXES else [path / plan.FILE]
    project = plan.project_of(path / "any.yaml")
    if project != path and path.resolve().name == plan.FINDINGS.name:
        return sorted(path.glob("*.yaml")) or [path / plan.FILE]
    files = of_project(project)
    if project != path:
        files = [file for file in files if file.parent != project]
    return files or [path / plan.FILE]
