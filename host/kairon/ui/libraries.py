"""noVNC and xterm.js, which npm installs in the versions of package-lock.json."""

import shutil
import subprocess
from pathlib import Path

import platformdirs

from kairon.ctl.errors import CtlError

COMMAND = "kairon-ui --install-consoles"
_LOCK = Path(__file__).with_name("package-lock.json")


def folder() -> Path:
    """Returns where they are installed."""
    return platformdirs.user_data_path("kairon") / "consoles"


def are_installed() -> bool:
    """Whether the pinned versions are installed."""
    done = folder() / "installed"
    return done.is_file() and done.read_bytes() == _LOCK.read_bytes()


def install() -> None:
    """Installs them. Raises CtlError or OSError."""
    if (npm := shutil.which("npm")) is None:
        raise CtlError("npm is not installed (Debian, Ubuntu: apt install npm)")
    folder().mkdir(parents=True, exist_ok=True)
    (folder() / "installed").unlink(missing_ok=True)
    for file in (_LOCK, _LOCK.with_name("package.json")):
        shutil.copyfile(file, folder() / file.name)
    if subprocess.run(
        [npm, "ci", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=folder(), check=False
    ).returncode:
        raise CtlError("npm could not install noVNC and xterm.js: see its output above")
    shutil.copyfile(_LOCK, folder() / "installed")
