"""Which test files a change affects. That follows from their imports, the paths in their text, and their names."""

import re
import subprocess
from contextlib import suppress
from dataclasses import dataclass
from pathlib import PurePosixPath

import pytest

_RECENT_S = 12 * 3600
_IMPORT = re.compile(r"^ *(?:from ([\w.]+) import (\([^)]*\)|.*)|import ([\w.]+))", re.MULTILINE)
_PATH = re.compile(r"\b(?:boards|docs|examples|firmware|host|kube32_build|scripts)/[\w./-]*\w")


@dataclass(frozen=True)
class Change:
    """The changed files, the test files that use one, and the test files that only a folder or name relates to one."""

    files: set[str]
    using: set[str]
    named: set[str]


def change_of(root, changed):
    uses = {}
    for path in (root / "tests").rglob("*.py"):
        uses[path.relative_to(root).as_posix()] = _references(path.read_text(encoding="utf-8"))
    reached = set()
    added = set(changed)
    while added:
        reached |= added
        names = {name for file in added for name in _names(file)}
        added = {file for file in uses.keys() - reached if uses[file] & names}
        added.discard("tests/conftest.py")  # nearly every test imports it, so it distinguishes none
    subjects = {subject for file in changed for subject in _subjects(file)}
    tests = [file for file in uses if PurePosixPath(file).name.startswith("test_")]
    named = {file for file in tests if subjects.intersection(re.split(r"[/_.]", file))}
    for file in filter(_is_test_data, changed):
        named.update(_nearest_tests(file, tests))
    return Change(set(changed), reached.intersection(tests), named)


def _is_test_data(file):
    """Whether tests can depend on this file of theirs without importing it."""
    path = PurePosixPath(file)
    is_module = path.suffix == ".py" and path.name != "conftest.py"
    return path.is_relative_to("tests") and not is_module


def _nearest_tests(file, tests):
    """The tests below the nearest folder of `file` that has any. The folder `tests` itself is too wide to count."""
    for folder in PurePosixPath(file).parents[:-2]:
        if below := [test for test in tests if test.startswith(f"{folder}/")]:
            return below
    return []


def _references(source):
    """The modules that a source imports, and the paths that it mentions."""
    found = set(_PATH.findall(source))
    for package, members, module in _IMPORT.findall(source):
        found.add(package or module)
        found.update(f"{package}.{member}" for member in re.findall(r"\w+", members))
    return found


def _names(file):
    """The references that lead to a file: its path, its folders and its module."""
    path = PurePosixPath(file)
    module = file.removeprefix("host/").removesuffix(".py").removesuffix("/__init__")
    return {file, *map(str, path.parents[:-2]), module.replace("/", ".")}


def _subjects(file):
    """The words of a source file's folders, such as kairon, mqtt or rules."""
    if file.startswith("tests/"):
        return []
    return re.findall(r"[a-z0-9]+", str(PurePosixPath(file.removeprefix("host/")).parent))


def _git(root, *arguments):
    return subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=True).stdout


def find_base(root, base):
    """The commit at which the change begins. A forced or first push names an unknown `base`, and gets the default."""
    if base:
        with suppress(subprocess.CalledProcessError):
            return _git(root, "merge-base", base, "HEAD").strip()
    try:
        return _default_base(root)
    except subprocess.CalledProcessError as error:
        raise pytest.UsageError(f"git cannot find the base of the change: {error.stderr.strip()}") from error


def _default_base(root):
    """The change has the commits of the 12 hours up to HEAD's own date, and those that the remote lacks."""
    newest = int(_git(root, "log", "-1", "--format=%ct"))
    base = _git(root, "rev-list", "-1", "--first-parent", f"--min-age={newest - _RECENT_S}", "HEAD").strip()
    if not base:
        raise pytest.UsageError(
            "the clone has no commit that is 12 hours older than HEAD, so the change has no base; "
            "run git fetch --unshallow, or set BASE"
        )
    with suppress(subprocess.CalledProcessError):  # a clone need not have a remote
        return _git(root, "merge-base", base, "origin/HEAD").strip()
    return base


def changed_files(root, base):
    """The files that differ from the commit `base`, including uncommitted and untracked ones."""
    tracked = _git(root, "diff", "--name-only", "--no-renames", "-z", base, "--")
    untracked = _git(root, "ls-files", "--others", "--exclude-standard", "-z")
    return (tracked + untracked).split("\0")[:-1]
