"""Finds PlatformIO, and inspects what it has installed."""

import json
import os
import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Iterable
from pathlib import Path

from kube32_build.generate import pins

_IDF_PROBE = "import cryptography, idf_component_manager, kconfgen, pyparsing; print('complete')"
_PROBE_S = 60
_VENV_PYTHON = "Scripts/python.exe" if sys.platform == "win32" else "bin/python"


def platformio() -> str | None:
    """The program pio: on the path, beside this Python, or where PlatformIO's own installer puts it."""
    beside = [
        sysconfig.get_path("scripts"),
        sysconfig.get_path("scripts", sysconfig.get_preferred_scheme("user")),
    ]
    beside += [str(Path("~/.platformio/penv", name).expanduser()) for name in ("bin", "Scripts")]
    return shutil.which("pio") or shutil.which("pio", path=os.pathsep.join(beside))


def missing_package(core_dir: Path) -> pins.Package | None:
    """Returns the first pinned package that PlatformIO must download, or None if it has them all."""
    if not _has_version(core_dir.glob(f"platforms/{pins.PLATFORM.name}*/platform.json"), pins.PLATFORM):
        return pins.PLATFORM
    for package in pins.PLATFORM_PACKAGES:
        if not _has_version(core_dir.glob(f"packages/{package.name}*/package.json"), package):
            return package
    return None


def discard_incomplete_environment(core_dir: Path) -> bool:
    """Makes PlatformIO recreate ESP-IDF's environment if pip failed in it, and returns whether pip had failed.

    PlatformIO does not notice that failure by itself.
    """
    record = _environment_record(core_dir)
    if not record.is_file() or _output(str(record.parent / _VENV_PYTHON), "-c", _IDF_PROBE):
        return False
    record.unlink()
    return True


def has_environment(core_dir: Path) -> bool:
    """Whether ESP-IDF's Python environment exists. PlatformIO recreates one whose Python was uninstalled."""
    record = _environment_record(core_dir)
    return record.is_file() and (record.parent / _VENV_PYTHON).is_file()


def _environment_record(core_dir: Path) -> Path:
    return core_dir / "penv" / f".espidf-{pins.IDF_VERSION}" / "pio-idf-venv.json"


def _has_version(manifests: Iterable[Path], package: pins.Package) -> bool:
    """Whether a manifest has the package's version. A pin without a build number matches every build."""
    for manifest in manifests:
        try:
            version = str(json.loads(manifest.read_bytes())["version"])
        except OSError, ValueError, KeyError, TypeError:
            continue
        if package.version in (version, version.partition("+")[0]):
            return True
    return False


def _output(*command: str) -> str:
    """What a command prints; "" if it fails."""
    try:
        done = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, check=True, timeout=_PROBE_S
        )
    except OSError, subprocess.SubprocessError:
        return ""
    return done.stdout.decode(errors="replace")
