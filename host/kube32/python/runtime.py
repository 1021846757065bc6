"""Finds the runtime's module. A release wheel includes it; any other installation builds it once."""

import atexit
import hashlib
import sys
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import ABI, CONSTANTS, NAMES, paths, shared_cache
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.python.compiling import Compiler
from kube32.system.disk import write_atomic

OWN = paths.FIRMWARE / "modules" / "python"
"""The port and the library."""
MODULE, NOTICES = "micropython.wasm", "LICENSES.txt"
_FLAT_MODULE = "micropython-flat.wasm"  # the compiler: the same code, with its constants in linear memory
_CHECKSUMS = "SHA256SUMS"
SOURCES = "library.json"
"""The file beside the module that has MicroPython's own Python modules."""
_FILES = (MODULE, _FLAT_MODULE, SOURCES, NOTICES)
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
    """The folder for this installation's copy of the runtime, and for what is derived from it."""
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
    atexit.register(compiler.cache_clear)  # wasmtime cannot free a module once its own names are gone
    return Compiler(_read(_FLAT_MODULE).data, cache_dir() / "compiled")


def _built() -> Path:
    digest = _inputs_digest()
    folder = cache_dir() / digest[:DIGEST_CHARS]
    if not _is_intact(folder):
        from filelock import FileLock

        cache_dir().mkdir(parents=True, exist_ok=True)
        with FileLock(cache_dir() / "lock"):
            if not _is_intact(folder):
                files = _from_shared_cache(digest) or _build(digest)
                folder.mkdir(exist_ok=True)
                for name, content in files.items():
                    write_atomic(folder / name, content, mode=0o644)
                write_atomic(folder / _CHECKSUMS, _checksums(folder), mode=0o644)
    return folder / MODULE


def _from_shared_cache(digest: str) -> dict[str, bytes] | None:
    """The runtime's files by name, if the shared cache has all of them."""
    files = {name: content for name in _FILES if (content := shared_cache.load(f"{digest} {name}"))}
    return files if len(files) == len(_FILES) else None


def _build(digest: str) -> dict[str, bytes]:
    """Builds the runtime's files, adds them to the shared cache, and returns them by name."""
    from kube32.python.builder.assembly import _build_both, python_sources

    module, flat, notices = _build_both(OWN, _report)
    files = {MODULE: module, _FLAT_MODULE: flat, SOURCES: python_sources(), NOTICES: notices.encode()}
    if _inputs_digest() == digest:  # no source was edited during the build
        for name, content in files.items():
            shared_cache.store(f"{digest} {name}", content)
    shared_cache.trim()
    return files


def _is_intact(folder: Path) -> bool:
    """Whether a build has completed in this folder, and none of its files has been damaged since."""
    try:
        return (folder / _CHECKSUMS).read_bytes() == _checksums(folder)
    except FileNotFoundError:
        return False


def _checksums(folder: Path) -> bytes:
    lines = [f"{hashlib.sha256((folder / name).read_bytes()).hexdigest()}  {name}\n" for name in _FILES]
    return "".join(lines).encode()


def _inputs_digest() -> str:
    """Changes with the port, the contract's values that it uses, and the builder, which pins source and compiler."""
    package = Path(__file__).parents[1]
    files = [
        *sorted(OWN.glob("port/*.[ch]")),
        OWN / "NOTICE",
        *(OWN.parent / path for path in _DRIVER_HEADERS),
        *sorted(package.glob("python/builder/*.py")),
        package / "formats/leb128.py",
        package / "sdk/rendering.py",
        package / "sdk/templates/bindings/k32_app_abi.h.j2",
    ]
    values = (
        *(ABI, HARDWARE_LIMITS.i2c_bytes, HARDWARE_LIMITS.i2c_transfer_ms),
        *(NAMES.handler_failed_prefix, NAMES.constants_section, CONSTANTS.module_constants_address),
    )
    digest = hashlib.sha256(repr(values).encode())
    for file in files:
        digest.update(file.name.encode() + file.read_bytes())
    return digest.hexdigest()


def _report(step: str) -> None:
    print(f"Building the Python runtime, once: {step}", file=sys.stderr, flush=True)
