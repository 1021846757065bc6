"""Finds the runtime's module. A release wheel includes it; any other installation builds it once."""

import hashlib
import sys
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import NAMES, paths
from kube32.python.compiling import Compiler
from kube32.system.disk import write_atomic

OWN = paths.FIRMWARE / "modules" / "python"
"""The port and the library."""
MODULE, NOTICES = "micropython.wasm", "LICENSES.txt"
_FLAT_MODULE = "micropython-flat.wasm"  # the compiler: the same code, with its constants in linear memory
_CHECKSUMS = "SHA256SUMS"
SOURCES = "library.json"
"""The file beside the module that has MicroPython's own Python modules."""
PREBUILT = paths.ROOT / "python-runtime"
"""Where kube32_build/packaging/bundling.py puts these files."""
DIGEST_CHARS = 12
# What the port shares with the drivers in C, by its path in firmware/modules.
_DRIVER_HEADERS = (
    *("include/answer.h", "include/idle.h", "include/request.h", "drivers/expiry.h"),
    *("drivers/output_decision.h", "drivers/output_members.h", "drivers/output_guards.h"),
    *("drivers/output_runner.h", "drivers/output_words.h", "drivers/output_part.h"),
    *("drivers/output_command.h", "drivers/pin_levels.h"),
)


@dataclass(frozen=True, slots=True)
class Runtime:
    """`file` has the module, `data`."""

    file: Path
    data: bytes
    digest: str

    @property
    def name(self) -> str:
        """Its Module in a cluster. Each version has its own, so that older pods keep theirs."""
        return NAMES.constants_runtime_prefix + self.digest[:DIGEST_CHARS]


def cache_dir() -> Path:
    """The folder for the source archive and for what is built from it."""
    return paths.build_dir() / "python"


@cache
def runtime() -> Runtime:
    """Raises UserError if it must be built and cannot be."""
    return _read(MODULE)


def _read(name: str) -> Runtime:
    try:
        file = PREBUILT / name if (PREBUILT / MODULE).is_file() else _built().with_name(name)
        data = file.read_bytes()
    except OSError as error:
        raise UserError(f"cannot build the Python runtime: {error.filename}: {error.strerror}") from None
    return Runtime(file, data, hashlib.sha256(data).hexdigest())


@cache
def compiler() -> Compiler:
    """Raises UserError, as `runtime` does."""
    return Compiler(_read(_FLAT_MODULE).data, cache_dir() / "compiled")


def _built() -> Path:
    folder = cache_dir() / _inputs_digest()
    if not _is_intact(folder):
        from filelock import FileLock

        from kube32.python.builder.assembly import _build_both, python_sources

        cache_dir().mkdir(parents=True, exist_ok=True)
        with FileLock(cache_dir() / "lock"):
            if not _is_intact(folder):
                module, flat, notices = _build_both(OWN, cache_dir(), _report)
                folder.mkdir(exist_ok=True)
                write_atomic(folder / NOTICES, notices.encode(), mode=0o644)
                write_atomic(folder / SOURCES, python_sources(cache_dir()), mode=0o644)
                write_atomic(folder / _FLAT_MODULE, flat, mode=0o644)
                write_atomic(folder / MODULE, module, mode=0o644)
                write_atomic(folder / _CHECKSUMS, _checksums(folder), mode=0o644)
    return folder / MODULE


def _is_intact(folder: Path) -> bool:
    """Whether a build has completed in this folder, and none of its files has been damaged since."""
    try:
        return (folder / _CHECKSUMS).read_bytes() == _checksums(folder)
    except FileNotFoundError:
        return False


def _checksums(folder: Path) -> bytes:
    names = (MODULE, _FLAT_MODULE, SOURCES, NOTICES)
    lines = [f"{hashlib.sha256((folder / name).read_bytes()).hexdigest()}  {name}\n" for name in names]
    return "".join(lines).encode()


def _inputs_digest() -> str:
    """Changes with the port and the build's code, which pins the source and the compiler."""
    package = Path(__file__).parent
    files = [
        *OWN.glob("port/*.[ch]"),
        *(OWN.parent / path for path in _DRIVER_HEADERS),
        *package.glob("builder/*.py"),
    ]
    digest = hashlib.sha256()
    for file in sorted(files):
        digest.update(file.name.encode() + file.read_bytes())
    return digest.hexdigest()[:DIGEST_CHARS]


def _report(step: str) -> None:
    print(f"Building the Python runtime, once: {step}", file=sys.stderr, flush=True)
