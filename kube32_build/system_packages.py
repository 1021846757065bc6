"""The system packages that builds and tests need."""

import os
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from kube32_build.steps import BuildError, alone, run


def install(packages: Sequence[str]) -> None:
    """Installs Debian packages. Raises BuildError, which says what to install, if this user or system cannot."""
    names = " ".join(packages)
    if shutil.which("apt-get") is None or os.geteuid() != 0:
        raise BuildError(
            f"{names} missing. Install it (Debian, Ubuntu: apt install {names}) and run this again"
        )
    print(f"installing {names} from Debian", flush=True)
    environment = {**os.environ, "DEBIAN_FRONTEND": "noninteractive"}
    # apt-get fails where another one is at work; tests that run side by side may want packages at once.
    with alone(Path("/run/kube32-build")):
        missing = [package for package in packages if not _installed(package)]
        if missing:
            run(["apt-get", "update", "-qq"], environment)
            run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", *missing], environment)


def _installed(package: str) -> bool:
    """Whether Debian has it, perhaps since another process installed it a moment ago."""
    query = ["dpkg-query", "--show", "--showformat=${db:Status-Status}", package]
    done = subprocess.run(query, capture_output=True, text=True, check=False)
    return done.stdout == "installed"
