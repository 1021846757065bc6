"""Which test files a change affects. That follows from their imports, the paths in their text, and their names."""

import re
import subprocess
from pathlib import PurePosixPath

_RECENT_S = 12 * 3600
_IMPORT = re.compile(r"^ *(?:from ([\w.]+) import (\([^)]*\)|.*)|import ([\w.]+))", re.MULTILINE)
_PATH = re.compile(r"\b(?:boards|docs|examples|firmware|host|kube32_build|scripts)/[\w./-]*\w")


def tests_for(root, changed):
    """The test files that are among the `changed` files, use one, or are named after a folder of one."""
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
    return {file for file in tests if file in reached or subjects.intersection(re.split(r"[/_.]", file))}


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
    return re.findall(r"[a-z0-9]+", str(PurePosixPath(file).parent))


def changed_files(root, base):
    """The files that differ from the commit `base`, or None if git cannot tell.

    Without a base, the commits of the 12 hours up to HEAD count as one change.
    """

    def git(*arguments):
        return subprocess.run(
            ["git", *arguments], cwd=root, capture_output=True, text=True, check=True
        ).stdout

    try:
        if not base:
            newest = int(git("log", "-1", "--format=%ct"))
            base = git("rev-list", "-1", "--first-parent", f"--min-age={newest - _RECENT_S}", "HEAD").strip()
        return git("diff", "--name-only", "--no-renames", "-z", "--merge-base", base, "--").split("\0")[:-1]
    except OSError, subprocess.CalledProcessError:
        return None
