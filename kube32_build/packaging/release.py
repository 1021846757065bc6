"""Makes what a release consists of: the wheel, the container image, and their checksums.

The same sources, Debian packages and Python packages make the same bytes: all times are SOURCE_DATE_EPOCH, or that of
the last commit.
"""

import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from kube32.console.errors import UserError
from kube32.python import runtime
from kube32_build.compile.build import ROOT
from kube32_build.image import origin
from kube32_build.image.archives import CHECKSUMS
from kube32_build.packaging import container
from kube32_build.steps import alone, run

# Everything that the wheel is made of.
_SOURCES = ("pyproject.toml", "README.md", "LICENSE", "host", "kube32_build")
_BUNDLED = ("boards", "partitions.csv", "firmware", "examples")
_SOME_DAY = 1_577_836_800  # 2020-01-01, where there is no commit


def make(folder: Path) -> list[Path]:
    """Makes the release in `folder` and returns its files. Raises UserError."""
    with alone(folder):
        for old in folder.glob("kube32-*"):
            old.unlink()
        files = [make_wheel(folder)]
        files.append(container.make(files[0], folder, epoch()))
        sums = folder / CHECKSUMS
        sums.write_text("".join(f"{_digest(file)}  {file.name}\n" for file in files), encoding="utf-8")
        return [*files, sums]


def make_wheel(folder: Path) -> Path:
    """Builds the wheel from a copy of the sources, since setuptools leaves files among them. Raises UserError."""
    with tempfile.TemporaryDirectory() as temporary:
        sources, made = Path(temporary, "kube32"), Path(temporary, "made")
        sources.mkdir()
        for name in (*_SOURCES, *_BUNDLED):
            if (ROOT / name).is_dir():
                ignored = shutil.ignore_patterns("__pycache__", "*.egg-info", "node_modules", "target")
                shutil.copytree(ROOT / name, sources / name, ignore=ignored)
            else:
                shutil.copy(ROOT / name, sources)
        _add_python_runtime(sources)
        if os.environ.get(origin.VARIABLE):
            (sources / origin.RECORD).write_text(origin.repository(), encoding="utf-8")
        _same_modes(sources)
        environment = {**os.environ, "SOURCE_DATE_EPOCH": str(epoch())}
        command = [
            sys.executable,
            "-m",
            "pip",
            "wheel",
            "--quiet",
            "--disable-pip-version-check",
            "--no-deps",
        ]
        run([*command, "--wheel-dir", str(made), str(sources)], environment)
        wheel = next(made.glob("*.whl"))
        folder.mkdir(parents=True, exist_ok=True)
        return Path(shutil.copy(wheel, folder / wheel.name))


def _add_python_runtime(sources: Path) -> None:
    """A wheel that pip builds from a checkout lacks it, because that build has no compiler."""
    shutil.copytree(runtime.runtime().file.parent, sources / runtime.PREBUILT.name)


def _same_modes(folder: Path) -> None:
    """Whoever clones with another umask gets the same wheel."""
    for path in folder.rglob("*"):
        path.chmod(0o755 if path.is_dir() else 0o644)


def epoch() -> int:
    """The time of all files of the release, in Unix seconds. Raises UserError if SOURCE_DATE_EPOCH is no number."""
    wanted = os.environ.get("SOURCE_DATE_EPOCH", "")
    if not wanted:
        asked = ["git", "-C", str(ROOT), "log", "-1", "--format=%ct"]
        try:
            wanted = subprocess.run(
                asked, capture_output=True, text=True, errors="replace", check=True
            ).stdout.strip()
        except OSError, subprocess.CalledProcessError:
            return _SOME_DAY
    if not wanted.isascii() or not wanted.isdigit():
        raise UserError(f'SOURCE_DATE_EPOCH "{wanted}" is not a number of seconds')
    return int(wanted)


def _digest(file: Path) -> str:
    with file.open("rb") as opened:
        return hashlib.file_digest(opened, "sha256").hexdigest()
