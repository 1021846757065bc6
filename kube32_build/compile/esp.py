"""Builds the image for a board's chip: by ESP-IDF where the shell is set up for it, else by PlatformIO, which brings
one. What is missing is said at once: PlatformIO itself would try for a minute, and not say what.
"""

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Mapping
from contextlib import nullcontext
from pathlib import Path

from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32.console.messages import BUILD
from kube32.contract import paths
from kube32.system.disk import write_atomic
from kube32_build import folders
from kube32_build.compile import narrow_loads, oversize, pio
from kube32_build.compile.pio import platformio
from kube32_build.generate import partitions, project
from kube32_build.generate.pins import IDF_VERSION, IDF_VERSIONS
from kube32_build.image import images, padding, signing
from kube32_build.image.firmware_signature import key_digest
from kube32_build.image.signing import SigningKey
from kube32_build.probes import within
from kube32_build.steps import alone

IDF_ADVICE = f"activate ESP-IDF {IDF_VERSION}, or unset IDF_PATH to build with PlatformIO"
REGISTRY = "https://api.registry.platformio.org/"
_MIRROR = "https://api.registry.nm1.platformio.org/"
ANSWER_S = 3.0
# An estimate for PlatformIO's downloads of about 1 GB, their unpacked files and one build.
_FIRST_BUILD_BYTES = 5 * 10**9


def build(
    board: Board, place: Path | None = None, *, if_needed: bool = False, key: SigningKey | None = None
) -> Path:
    """Renders the board's project, builds it with the tool's words on the terminal, and returns the folder with what is
    to be flashed. With `if_needed`, a program newer than its sources is reused. With `key`, the program
    verifies OTA updates and is signed. Raises UserError, OSError.
    """
    board = signing.board_for(board, key)
    folder = place or project.default_folder(board)
    with alone(folder.parent / f"{folder.name}-lock"):
        if key is None and any(key_digest(one.read_bytes()) for one in images.built_programs(board, folder)):
            BUILD.warn(
                f"the last build of {board.id} was signed; without --signing-key "
                "this build is unsigned, and a board that runs it accepts unsigned OTA updates"
            )
        for note in project.write(board, folder):
            BUILD.say(note)
        if not (if_needed and _is_up_to_date(board, folder)):
            try:
                _compile(board, folder)
            except UserError:
                oversize.check(board, folder)
                raise
        oversize.check(board, folder)
        built = images.build_folder(board, folder)
        if elf := images.elf_file(built):
            for warning in narrow_loads.warnings(elf):
                BUILD.warn(warning)
        for program in images.built_programs(board, folder):
            if key is not None and program.parent == built:  # in place, so that flashing needs no key
                _make_room_for_signature(board, program)
                signing.sign_file(program, program, key)
        images.make(board, built, folder / "image")
    return folder / "image"


def is_built(board: Board, *, key: SigningKey | None = None) -> bool:
    """Whether `build` with `if_needed` would compile nothing. Changes nothing. Raises UserError, OSError."""
    board = signing.board_for(board, key)
    folder = project.default_folder(board)
    return (
        bool(images.built_programs(board, folder))
        and project.is_current(board, folder)
        and _is_up_to_date(board, folder)
    )


def _make_room_for_signature(board: Board, program: Path) -> None:
    slot = next(one for one in partitions.of_board(board) if one.kind == "app, ota_0")
    content = program.read_bytes()
    fitted = padding.fitted(content, slot.size)
    if fitted != content:
        write_atomic(program, fitted, mode=0o644)


def _is_up_to_date(board: Board, folder: Path) -> bool:
    changed = project.last_change(folder)
    return any(program.stat().st_mtime >= changed for program in images.built_programs(board, folder))


def _compile(board: Board, folder: Path) -> None:
    environment = dict(os.environ)
    command = _command(environment, folder)
    uses_platformio = not idf_command(environment)
    if uses_platformio:
        environment["PLATFORMIO_CORE_DIR"] = str(_core_dir(environment))
        if pio.missing_package(_core_dir(environment)):
            _warn_of_low_space(_core_dir(environment))
    print(f"Building {folder} with {' '.join(command[:-1])}", file=sys.stderr, flush=True)
    # A first build also installs what the builds of all boards share.
    installs = uses_platformio and not _is_installed(_core_dir(environment))
    with alone(folder.parent) if installs else nullcontext():
        done = subprocess.run(command, cwd=folder, env=environment, stdout=sys.stderr, check=False)
    if done.returncode == 0:
        return
    tool = "PlatformIO" if uses_platformio else "ESP-IDF"
    problem = f"{tool} could not build {board.id}: see its output above"
    if uses_platformio and pio.discard_incomplete_environment(_core_dir(environment)):
        problem += ". ESP-IDF's Python packages are incomplete; run this again to reinstall them"
    elif not str(folder).isascii() and not folders.is_safe(folder):
        problem += f". ESP-IDF may need an ASCII path; set {paths.BUILD_VARIABLE} to one"
    raise UserError(problem)


def _is_installed(core: Path) -> bool:
    return pio.missing_package(core) is None and pio.has_environment(core)


def _warn_of_low_space(core: Path) -> None:
    try:
        existing = next((path for path in (core, *core.parents) if path.is_dir()), core)
        free = shutil.disk_usage(existing).free
    except OSError:
        return
    if free < _FIRST_BUILD_BYTES:
        BUILD.warn(
            f"the first build downloads about 1 GB and may need "
            f"{_FIRST_BUILD_BYTES // 10**9} GB in {core}, but only {free / 10**9:.1f} GB is free. "
            "Free some space, or set PLATFORMIO_CORE_DIR to a folder on another disk"
        )


def _command(environment: Mapping[str, str], folder: Path) -> list[str]:
    """What builds the project. Raises UserError, which says what to do, if nothing can."""
    if found := obstacles(environment, folder):
        elsewhere = (
            f"The project is in {folder}. You can also build it with `idf.py build` of ESP-IDF {IDF_VERSION}, "
            "or with `pio run` on another computer."
        )
        raise UserError(".\n".join([*found, elsewhere]))
    if idf := idf_command(environment):
        return [*idf, "build"]
    return [str(platformio()), "run"]


def obstacles(environment: Mapping[str, str], folder: Path) -> list[str]:
    """Everything that prevents a build in `folder`, each with its remedy. Downloads nothing. Raises UserError."""
    if idf_command(environment):
        problem = unsupported_idf(environment)
        return [f"{problem}: {IDF_ADVICE}"] if problem else []
    found = [
        f"PlatformIO cannot build ESP-IDF projects with a space in the path {path.resolve()}. "
        f"Set {variable} to a folder without spaces"
        for path, variable in (
            (folder, paths.BUILD_VARIABLE),
            (_core_dir(environment), "PLATFORMIO_CORE_DIR"),
        )
        if folders.has_space(path)
    ]
    if not platformio():
        found.append("PlatformIO is missing. Install it: pip install platformio")
    missing = pio.missing_package(_core_dir(environment))
    if missing and (why := _unreachable(REGISTRY)) and _unreachable(_MIRROR):
        found.append(
            f"PlatformIO's {missing} is not installed, and its registry cannot be reached: {why}. "
            "Check the internet connection"
        )
    return found


def idf_command(environment: Mapping[str, str]) -> list[str]:
    """The command that runs idf.py; empty unless the shell is set up for ESP-IDF."""
    if not (root := environment.get("IDF_PATH")):
        return []
    if sys.platform == "win32" and (venv := environment.get("IDF_PYTHON_ENV_PATH")):
        # Windows cannot execute a script; there idf.py is an alias of the shell.
        return [str(Path(venv, "Scripts", "python.exe")), str(Path(root, "tools", "idf.py"))]
    found = shutil.which("idf.py")
    return [found] if found else []


def unsupported_idf(environment: Mapping[str, str]) -> str | None:
    """Why the ESP-IDF in IDF_PATH cannot be used. If its version cannot be read, the compiler checks it later."""
    root = Path(environment["IDF_PATH"])
    try:
        text = (root / "tools" / "cmake" / "version.cmake").read_text(encoding="utf-8", errors="replace")
    except OSError:
        return None
    version = ".".join(re.findall(r"set\(IDF_VERSION_(?:MAJOR|MINOR|PATCH) (\d+)\)", text))
    if not version or version in IDF_VERSIONS:
        return None
    return f"{root} is ESP-IDF {version}, but the firmware needs {IDF_VERSIONS[0]} to {IDF_VERSIONS[-1]}"


def _core_dir(environment: Mapping[str, str]) -> Path:
    """PlatformIO's folder of tools, or a substitute if its default path is unsafe. Raises UserError."""
    if chosen := environment.get("PLATFORMIO_CORE_DIR"):
        return Path(chosen).expanduser().absolute()
    usual = Path("~/.platformio").expanduser()
    on_drive = Path(usual.anchor, usual.name)
    if sys.platform == "win32" and on_drive.is_dir():  # PlatformIO prefers it
        return on_drive
    return usual if folders.is_safe(usual) else folders.safe_root() / "platformio"


def _unreachable(address: str) -> str | None:
    """Why a server certainly cannot be reached; None if PlatformIO may succeed.

    A slow link or a TLS error proves nothing, because PlatformIO waits longer and has its own root certificates.
    """
    # Imported here, because every command loads this module.
    import requests
    from kube32.sdk import https

    def ask() -> str | None:
        try:
            with https.session(anonymous=True) as session:
                session.head(address, timeout=ANSWER_S)
        except requests.exceptions.SSLError, requests.Timeout:
            return None
        except requests.ConnectionError as error:
            # urllib3 gives a reason only if the connection was never made.
            has_connected = not hasattr(error.args[0], "reason")
            return None if has_connected else https.root_cause(error)
        except OSError, ValueError:
            return None
        return None

    return within(ANSWER_S, ask)
