"""Prints the unit tests that belong to the edited files, for `make check`. With --files, it prints those files.

The edits are the uncommitted changes or, if there are none, the last commit. `tests/unit` mirrors the sources,
so an edit selects the nearest folder of tests. `make test` and CI do not depend on this selection.
"""

import re
import subprocess
import sys
from pathlib import Path, PurePosixPath

ROOT = Path(__file__).parents[1]
UNIT = PurePosixPath("tests/unit")
# Rules for the whole tree: links, generated pages and imports.
ALWAYS = ("reference", "test_docs.py", "test_firmware_layers.py", "test_layers.py")
# A folder of sources, and its folder in tests/unit. The first match counts.
MIRRORS = {
    "boards": "boards",
    "firmware/modules/drivers": "hardware",
    "firmware/modules/page": "page",
    "firmware/modules/python": "python",
    "firmware/modules/rules": "rules",
    "examples": "examples",
    "host/kairon": "kairon",
    "host/kube32": "",
    "kube32_build": "build",
    "tests/unit": "",
}


def edited_files(root):
    """Paths below the root, or None if git cannot tell."""

    def git(*arguments):
        done = subprocess.run(["git", *arguments, "-z"], cwd=root, capture_output=True, text=True, check=True)
        return [name for name in done.stdout.split("\0") if name]

    try:
        changes = ("diff", "--name-only", "--no-renames")
        uncommitted = git(*changes, "HEAD") + git("ls-files", "--others", "--exclude-standard")
        return uncommitted or git(*changes, "HEAD~")
    except OSError, subprocess.CalledProcessError:
        return None


def tests_of(root, name):
    """The test file or folder for one edited file, or None if it has no unit tests."""
    path = PurePosixPath(name)
    if path.is_relative_to(UNIT) and path.match("test_*.py"):
        return path if (root / path).exists() else None
    source = next((folder for folder in MIRRORS if path.is_relative_to(folder)), None)
    if source is None:
        return None
    mirrored = UNIT / MIRRORS[source] / path.relative_to(source)
    return next(
        folder for folder in mirrored.parents if folder == UNIT or any((root / folder).glob("test_*.py"))
    )


def selection(root):
    """Test paths, of which none contains another."""
    names = edited_files(root)
    if names is None:
        return [UNIT]
    paths = {UNIT / name for name in ALWAYS} | ({tests_of(root, name) for name in names} - {None})
    return sorted(path for path in paths if paths.isdisjoint(path.parents))


def linted_files(root):
    """The edited files that are safe in a shell command. If there are none, the linters check every file."""
    return [name for name in edited_files(root) or () if re.fullmatch(r"[\w./-]+", name)]


if __name__ == "__main__":
    if sys.argv[1:] == ["--files"]:
        print(*linted_files(ROOT))
    else:
        print(*selection(ROOT))
