"""Finds out whether git would commit a file."""

import subprocess
from pathlib import Path

_TIMEOUT_S = 10


def exposure_of(file: Path) -> str:
    """A warning with the remedy. It is "" if git ignores the file, or cannot tell."""
    real = file.resolve()
    if not any((folder / ".git").exists() for folder in real.parents):
        return ""
    if _ask(real, "check-ignore", "-q") is not False:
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
    except OSError, subprocess.TimeoutExpired:
        return None
    return {0: True, 1: False}.get(done.returncode)
