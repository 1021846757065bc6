"""The system packages that builds and tests need."""

import os
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from kube32_build.steps import BuildError, alone, run


class MissingPackages(BuildError):
    """System packages are not installed. The message has the command that installs them."""

    def __init__(self, packages: Sequence[str], *, conda: bool = False) -> None:
        command = "with conda-forge: micromamba install" if conda else "on Debian or Ubuntu: apt install"
        super().__init__(
            f"missing system packages; run `make deps` in a checkout, or {command} {' '.join(packages)}"
        )


def install(packages: Sequence[str]) -> None:
    """Installs Debian packages, or raises MissingPackages. Only for external callers: our commands never install."""
    names = " ".join(packages)
    if shutil.which("apt-get") is None or os.geteuid() != 0:
        raise MissingPackages(packages)
    print(f"installing {names} from Debian", flush=True)
    environment = {**os.environ, "DEBIAN_FRONTEND": "noninteractive"}
    # apt-get fails where another one is at work; tests that run side by side may want packages at once.
    with alone(Path("/run/kube32-build")):
        missing = not_installed(packages)
        if missing:
            run(["apt-get", "update", "-qq"], environment)
            run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", *missing], environment)


def not_installed(packages: Sequence[str]) -> list[str]:
    """The packages that dpkg does not list as installed; all of them on a system without dpkg."""
    return [package for package in packages if not (shutil.which("dpkg-query") and _installed(package))]


def _installed(package: str) -> bool:
    """Whether Debian has it, perhaps since another process installed it a moment ago."""
    query = ["dpkg-query", "--show", "--showformat=${db:Status-Status}", package]
    done = subprocess.run(query, capture_output=True, text=True, check=False)
    return done.stdout == "installed"
