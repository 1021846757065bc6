"""The system packages that builds and tests need."""

import shutil
import subprocess
from collections.abc import Sequence

from kube32.console.errors import UserError


class MissingPackages(UserError):
    """System packages are not installed. The message has the command that installs them."""

    def __init__(self, packages: Sequence[str], *, conda: bool = False) -> None:
        command = "with conda-forge: micromamba install" if conda else "on Debian or Ubuntu: apt install"
        super().__init__(
            f"missing system packages; run `make deps` in a checkout, or {command} {' '.join(packages)}"
        )


def not_installed(packages: Sequence[str]) -> list[str]:
    """The packages that dpkg does not list as installed; all of them on a system without dpkg."""
    return [package for package in packages if not (shutil.which("dpkg-query") and _installed(package))]


def _installed(package: str) -> bool:
    """Whether Debian has it."""
    query = ["dpkg-query", "--show", "--showformat=${db:Status-Status}", package]
    done = subprocess.run(query, capture_output=True, text=True, check=False)
    return done.stdout == "installed"
