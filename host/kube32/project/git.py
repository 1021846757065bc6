"""Finds out whether git would commit a file."""

import subprocess
from contextlib import suppress
from fnmatch import fnmatchcase
from pathlib import Path

from kube32.formats.text_files import TextError, read_text

_TIMEOUT_S = 10
_IGNORE_FILE_BYTES = 1 << 20


def exposure_of(file: Path) -> str:
    """A warning with the remedy, or ""."""
    real = file.resolve()
    root = next((folder for folder in real.parents if (folder / ".git").exists()), None)
    if root is None:
        return ""
    is_ignored = _ask(real, "check-ignore", "-q")
    if is_ignored is None:
        is_ignored = _matches_patterns(real, root)
    if is_ignored:
        return ""
    if _ask(real, "ls-files", "--error-unmatch"):
        return f"git tracks {file}; add it to .gitignore, and remove it with git rm --cached"
    return f"{file} could be committed; add it to .gitignore"


def _ask(file: Path, *words: str) -> bool | None:
    """None if git is missing or cannot read the repository."""
    # A repository's fsmonitor setting names a command, which git would run.
    command = ["git", "-c", "core.fsmonitor=", *words, "--", file.name]
    try:
        done = subprocess.run(command, cwd=file.parent, capture_output=True, timeout=_TIMEOUT_S, check=False)
    except (OSError, subprocess.TimeoutExpired):
        return None
    return {0: True, 1: False}.get(done.returncode)


def _matches_patterns(file: Path, root: Path) -> bool:
    """The last matching pattern of the .gitignore files decides."""
    is_ignored = False
    for folder in reversed(file.parents[: file.parents.index(root) + 1]):
        with suppress(OSError, TextError):
            for line in read_text(folder / ".gitignore", _IGNORE_FILE_BYTES).splitlines():
                if _matches(line.rstrip().removeprefix("!"), file.relative_to(folder).parts):
                    is_ignored = not line.startswith("!")
    return is_ignored


def _matches(pattern: str, parts: tuple[str, ...]) -> bool:
    if pattern.endswith("/"):  # only directories
        parts = parts[:-1]
    pattern = pattern.removeprefix("**/").removesuffix("/")
    if "/" not in pattern:
        return any(fnmatchcase(part, pattern) for part in parts)
    wanted = pattern.removeprefix("/").split("/")
    return len(wanted) <= len(parts) and all(map(fnmatchcase, parts, wanted))
