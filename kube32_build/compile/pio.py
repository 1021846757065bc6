"""Runs PlatformIO with a Python that can build ESP-IDF projects.

Its espressif32 platform creates an environment from the Python that runs it, and installs pydantic<2.12 there, which
does not support Python 3.14 or later.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from importlib import metadata
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import paths
from kube32_build.steps import alone, run

OLDEST, NEWEST = (3, 10), (3, 13)
_PROBE = "import sys, venv, ensurepip; print('%d.%d' % sys.version_info[:2])"
_IDF_PROBE = "import cryptography, idf_component_manager, kconfgen, pyparsing; print('complete')"
_PROBE_S = 60
_VENV_PYTHON = "Scripts/python.exe" if sys.platform == "win32" else "bin/python"
Version = tuple[int, int]


@dataclass(frozen=True, slots=True)
class Python:
    """A Python that can create virtual environments."""

    command: tuple[str, ...]
    version: Version

    def __str__(self) -> str:
        return " ".join(self.command)


def platformio() -> str | None:
    """The program pio: on the path, beside this Python, or where PlatformIO's own installer puts it."""
    beside = [
        sysconfig.get_path("scripts"),
        sysconfig.get_path("scripts", sysconfig.get_preferred_scheme("user")),
    ]
    beside += [str(Path("~/.platformio/penv", name).expanduser()) for name in ("bin", "Scripts")]
    return shutil.which("pio") or shutil.which("pio", path=os.pathsep.join(beside))


def fallback_python(program: str) -> Python | None:
    """The Python to use instead of that of the pio `program`; None if its own will do. Downloads nothing.

    Raises UserError, with the remedy, if neither will.
    """
    own = _python_of(program)
    if own is None or own <= NEWEST:
        return None
    for command in _python_commands():
        version = _version(_output(*command, "-c", _PROBE))
        if version is not None and OLDEST <= version <= NEWEST:
            return Python(command, version)
    wanted = _dotted(NEWEST)
    raise UserError(
        f"PlatformIO cannot build ESP-IDF projects with Python {_dotted(own)}, and PATH has no Python "
        f"{_dotted(OLDEST)} to {wanted} with venv. Install Python {wanted} beside it (for example: uv python install "
        f"{wanted}), or flash a release's image archive with --from"
    )


def install(python: Python) -> list[str]:
    """Installs PlatformIO for this Python in the build folder, once, and returns its command. Raises UserError."""
    try:
        wanted = f"platformio=={metadata.version('platformio')}"
    except metadata.PackageNotFoundError:
        wanted = "platformio"
    wanted += " intelhex"  # the platform's copy of esptool imports it
    place = paths.build_dir() / "toolchain" / f"platformio-python{_dotted(python.version)}"
    venv, record = place / "venv", place / "installed"
    program = venv / _VENV_PYTHON
    with alone(place):
        if not (program.exists() and record.exists() and record.read_text(encoding="utf-8") == wanted):
            print(
                f"PlatformIO needs an older Python: installing PlatformIO for {python} in {venv}",
                file=sys.stderr,
            )
            record.unlink(missing_ok=True)
            run([*python.command, "-m", "venv", "--clear", str(venv)])
            run(
                [
                    str(program),
                    "-m",
                    "pip",
                    "install",
                    "--quiet",
                    "--disable-pip-version-check",
                    *wanted.split(),
                ]
            )
            record.write_text(wanted, encoding="utf-8")
    return [str(program), "-m", "platformio"]


def discard_unusable_environment(core_dir: Path, idf_version: str) -> None:
    """Makes PlatformIO recreate ESP-IDF's environment if a newer Python created it. It would keep it otherwise."""
    record = _environment_record(core_dir, idf_version)
    with suppress(FileNotFoundError, ValueError, KeyError, TypeError):
        if (_version(json.loads(record.read_bytes())["python_version"]) or NEWEST) > NEWEST:
            record.unlink()


def discard_incomplete_environment(core_dir: Path, idf_version: str) -> bool:
    """The same if pip failed in that environment, which PlatformIO does not notice. Returns whether it had."""
    record = _environment_record(core_dir, idf_version)
    if not record.is_file() or _output(str(record.parent / _VENV_PYTHON), "-c", _IDF_PROBE):
        return False
    record.unlink()
    return True


def has_environment(core_dir: Path, idf_version: str) -> bool:
    """Whether PlatformIO has created ESP-IDF's Python environment, which follows its downloads."""
    return _environment_record(core_dir, idf_version).is_file()


def _environment_record(core_dir: Path, idf_version: str) -> Path:
    return core_dir / "penv" / f".espidf-{idf_version}" / "pio-idf-venv.json"


def _python_of(program: str) -> Version | None:
    """The version of the Python that runs pio; None if it does not say."""
    if Path(program).resolve().parent == Path(sysconfig.get_path("scripts")).resolve():
        return sys.version_info[0], sys.version_info[1]
    try:  # with --json-output, pio does not check for upgrades
        return _version(
            json.loads(_output(program, "system", "info", "--json-output"))["python_version"]["value"]
        )
    except ValueError, KeyError, TypeError:
        return None


def _python_commands() -> Iterator[tuple[str, ...]]:
    """The commands on PATH that may be a suitable Python, newest first. Windows selects versions with `py`."""
    versions = [_dotted((3, minor)) for minor in range(NEWEST[1], OLDEST[1] - 1, -1)]
    commands: list[tuple[str, ...]] = [(f"python{version}",) for version in versions]
    commands += [("py", f"-{version}") for version in versions if sys.platform == "win32"]
    for name, *arguments in (*commands, ("python3",), ("python",)):
        for folder in dict.fromkeys(os.get_exec_path()):  # a pyenv shim that fails may hide a working one
            if folder and (found := shutil.which(name, path=folder)):
                yield _real_python(found), *arguments


def _real_python(program: str) -> str:
    """Some Pythons cannot create an environment through a link. A version manager's link must keep its name."""
    target = Path(program).resolve()
    return str(target) if target.name.startswith("python") else program


def _output(*command: str) -> str:
    """What a command prints; "" if it fails."""
    try:
        done = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, check=True, timeout=_PROBE_S
        )
    except OSError, subprocess.SubprocessError:
        return ""
    return done.stdout.decode(errors="replace")


def _version(text: str) -> Version | None:
    found = re.match(r"(\d+)\.(\d+)", text)
    return (int(found[1]), int(found[2])) if found else None


def _dotted(version: Version) -> str:
    return f"{version[0]}.{version[1]}"
