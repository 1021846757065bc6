"""A Windows Python under Wine, from packages alone. It is installed once, in the build directory."""

import hashlib
import os
import shlex
import shutil
import subprocess
import sys
import tomllib
from contextlib import contextmanager
from pathlib import Path

from kube32_build import debian
from kube32_build.steps import alone, run

from kube32.contract import paths
from tests.patience import PATIENCE_S
from tests.portability.users import User

ROOT = Path(__file__).resolve().parents[2]
FOLDER = paths.build_dir() / "toolchain" / "wine"
PROGRAMS = FOLDER / "debian/root/usr/lib/wine"
PYTHON = FOLDER / "python"
PACKAGES = FOLDER / "packages"
EXTRAS = ("boards", "demo", "pods")
# Debian 12's Wine 8 lacks functions that cryptography, wasmtime and pyserial call.
_RELEASE = "trixie"
_WINE = ("wine64", "libwine", "libc6", "libgcc-s1", "libunwind8", "liblzma5", "libz-mingw-w64")
_VERSION = (ROOT / ".python-version").read_text().strip()


def conda():
    return next(filter(None, map(shutil.which, ("micromamba", "mamba", "conda"))), None)


def install():
    """Installs the parts that are missing or outdated."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    needed = [*project["dependencies"], *(n for e in EXTRAS for n in project["optional-dependencies"][e])]
    with alone(FOLDER):
        _once(FOLDER / "debian", _install_wine, _WINE)
        _once(PYTHON, _install_python, _VERSION)
        _once(FOLDER / "uv", lambda folder: _create(folder, "uv"), "uv")
        constraints = (ROOT / "constraints.txt").read_text()
        _once(PACKAGES, lambda folder: _install_packages(folder, needed), (needed, constraints))


def _once(folder, create, inputs):
    stamp, digest = folder.with_suffix(".complete"), hashlib.sha256(repr(inputs).encode()).hexdigest()
    if not (folder.exists() and stamp.exists() and stamp.read_text() == digest):
        stamp.unlink(missing_ok=True)
        shutil.rmtree(folder, ignore_errors=True)
        create(folder)
        stamp.write_text(digest)


def _install_wine(folder):
    root = debian.unpack(_WINE, _RELEASE, folder)
    debian.use_own_libraries(root, [PROGRAMS / "wine64", PROGRAMS / "wineserver64"])
    # Debian's wrapper names the installed server.
    (PROGRAMS / "wineserver").write_text(
        f'#!/bin/sh\nexec {shlex.quote(str(PROGRAMS))}/wineserver64 -p0 "$@"\n'
    )
    (root / "usr/share/wine/wine").symlink_to(".")
    # As libwine's postinst does, mark zlib as one of Wine's own libraries.
    zlib = bytearray((root / "usr/x86_64-w64-mingw32/lib/zlib1.dll").read_bytes())
    zlib[64:96] = b"Wine builtin DLL".ljust(32, b"\0")
    (root / "usr/lib/x86_64-linux-gnu/wine/x86_64-windows/zlib1.dll").write_bytes(zlib)


def _create(folder, package, subdir="linux-64"):
    command = [str(ROOT / "scripts/conda_forge.sh"), str(folder), package]
    run(command, {**os.environ, "CONDA_SUBDIR": subdir})


def _install_python(folder):
    _create(folder, f"python={_VERSION}", "win-64")
    shutil.rmtree(folder / "lib", ignore_errors=True)  # pip, in Linux's layout; it would hide Lib
    (folder / "DLLs/_wmi.pyd").unlink()  # optional, and Python can hang at exit with Wine's WMI


def _install_packages(folder, needed):
    """With uv, because pip would evaluate the requirements' markers for Linux."""
    target = ["--python-platform", "x86_64-pc-windows-msvc", "--python-version", _VERSION]
    command = [str(FOLDER / "uv/bin/uv"), "pip", "install", "--quiet", "--python", sys.executable, *target]
    run([*command, "--target", str(folder), "-c", str(ROOT / "constraints.txt"), "pip", *needed])


class WineUser(User):
    """A Windows user whose drive C is a folder in `prefix`."""

    system = "windows"

    def __init__(self, prefix):
        self._drive = prefix / "drive_c"
        super().__init__(self._drive)
        self.scripts = self.home / "venv" / "Scripts"
        self.environment = {
            name: value for name, value in self.environment.items() if name.startswith("KUBE")
        }
        self.environment |= {
            "HOME": str(prefix),
            "LC_ALL": "C.UTF-8",
            "WINEPREFIX": str(prefix),
            "WINEDEBUG": "-all",
            "WINEDLLOVERRIDES": "mscoree=;mshtml=;winemenubuilder.exe=d",
            "WINEPATH": self.path(self.scripts),
        }

    def path(self, path):
        inside = path.is_relative_to(self._drive)
        return (f"C:/{path.relative_to(self._drive)}" if inside else f"Z:{path}").replace("/", "\\")

    def command(self, program):
        file = PYTHON / "python.exe" if program == "py" else self.scripts / f"{program}.exe"
        return [str(PROGRAMS / "wine64"), self.path(file)]

    def runs_wine(self, program, *words):
        """Without pipes, which Wine's services would keep open."""
        nothing = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
        command = [PROGRAMS / program, *words]
        subprocess.run(command, env=self.environment, timeout=3 * PATIENCE_S, check=True, **nothing)

    def installs(self, wheel):
        """pip checks the wheel's requirements, and finds them in the cached packages."""
        self.types("py", "-m", "venv", "--without-pip", "venv")
        link = self.home / "venv/Lib/site-packages/packages.pth"
        link.write_text(f"import site; site.addsitedir({self.path(PACKAGES)!a})\n")
        wanted = f"{self.path(wheel)}[{','.join(EXTRAS)}]"
        self.types("python", "-m", "pip", "install", "--no-index", "--no-compile", wanted)
        shutil.copy(PACKAGES / "bin/kubectl.exe", self.scripts)


@contextmanager
def computer(prefix):
    """A new Windows computer with one user. At the end, all its processes are killed and its disk is deleted."""
    install()
    user = WineUser(prefix)
    user.runs_wine("wineserver64", "--persistent")
    try:
        user.runs_wine("wine64", "wineboot", "--init")
        yield user
    finally:
        user.runs_wine("wineserver64", "--kill")
        user.runs_wine("wineserver64", "--wait")
        shutil.rmtree(prefix)
