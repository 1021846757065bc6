"""Compiles the firmware's core with CMake: headers first, then configure, then build."""

import os
import platform
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Sequence
from pathlib import Path

from kube32.boards import catalog
from kube32.console.errors import UserError
from kube32.contract import paths
from kube32.system import needs_unix
from kube32_build import debian
from kube32_build.compile import ccache, pypi_tools
from kube32_build.generate import firmware
from kube32_build.steps import alone, run
from kube32_build.system_packages import MissingPackages

ROOT = paths.ROOT
# Variant -> CMake definitions.
VARIANTS: dict[str, tuple[str, ...]] = {
    "release": ("-DCMAKE_BUILD_TYPE=Release",),
    # Compiles fastest.
    "unoptimized": ("-DCMAKE_BUILD_TYPE=None", "-DCMAKE_CXX_FLAGS=-O0"),
    # Only k32core, with little optimization: needs a C++ compiler, but no library.
    "core": (
        "-DCMAKE_BUILD_TYPE=None",
        "-DCMAKE_CXX_FLAGS=-O0 -w",
        "-DKUBE32_OPTIMIZE_NODE=-O0",
        "-DKUBE32_CORE_ONLY=ON",
    ),
    # Only k32core, compiled by the ziglang wheel: needs no system compiler or library.
    "zig": (
        "-DCMAKE_BUILD_TYPE=None",
        "-DCMAKE_CXX_FLAGS=-O0 -g0 -w -fno-sanitize=undefined",
        "-DCMAKE_C_FLAGS=-O0 -g0 -fno-sanitize=undefined",
        "-DKUBE32_OPTIMIZE_NODE=-O0",
        "-DKUBE32_CORE_ONLY=ON",
        "-DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON",
        "-DCMAKE_LINK_DEPENDS_USE_LINKER=OFF",
        "-DCMAKE_CXX_COMPILER_LAUNCHER=",  # Zig has its own cache
    ),
    # Whether each file includes what it needs.
    "alone": ("-DCMAKE_BUILD_TYPE=None", "-DCMAKE_CXX_FLAGS=-O0", "-DKUBE32_ALONE=ON"),
    # Threads that do not lock.
    "threads": ("-DCMAKE_BUILD_TYPE=None", "-DCMAKE_CXX_FLAGS=-O1 -g1", "-DKUBE32_SANITIZE=thread"),
    # ASan and UBSan for the unit tests. Only the core is optimized, so it compiles faster than "fuzz".
    "sanitize": (
        "-DCMAKE_BUILD_TYPE=None",
        "-DCMAKE_CXX_FLAGS=-O1 -g1",
        "-DKUBE32_OPTIMIZE_NODE=-O0",
        "-DKUBE32_SANITIZE=address,undefined",
        "-DCMAKE_C_COMPILER=clang",
        "-DCMAKE_CXX_COMPILER=clang++",
    ),
    # Memory that is misused, undefined behaviour: fuzz targets, unit tests and the node.
    "fuzz": (
        "-DCMAKE_BUILD_TYPE=None",
        "-DCMAKE_CXX_FLAGS=-O1 -g1",
        "-DKUBE32_FUZZ=ON",
        "-DKUBE32_SANITIZE=address,undefined",
        "-DCMAKE_C_COMPILER=clang",
        "-DCMAKE_CXX_COMPILER=clang++",
    ),
}
# Tool -> its Debian package.
NATIVE_PACKAGES = {
    "cmake": "cmake",
    "g++": "g++",
    "make": "make",
}
FUZZ_PACKAGES = {"clang++": "clang"}
FUZZ_RUNTIME = "lib/clang/*/lib/*/libclang_rt.fuzzer*"
FUZZ_RUNTIME_PACKAGE = "libclang-rt-dev"
NATIVE_HEADERS = {
    "mbedtls/sha256.h": "libmbedtls-dev",
    "doctest/doctest.h": "doctest-dev",
}
_INCLUDES = tuple(Path(p) for p in ("/usr/include", "/usr/local/include", "/opt/homebrew/include"))


def folder(board: str, variant: str = "release") -> Path:
    """The build folder of a board: build/<board>, or build/<board>-<variant> for other variants than release."""
    return paths.build_dir() / (board if variant == "release" else f"{board}-{variant}")


def build(
    board: catalog.Board | str,
    variant: str = "release",
    target: str = "all",
    progress: Callable[[int], None] | None = None,
) -> Path:
    """Builds, and returns the folder with the result. For a chip it is what this machine can run of it: the core in 32
    bits, with the heap that the board has. `progress` gets the percentage done. Raises UserError, which names what is
    missing.
    """
    facts = described(board)
    if variant not in VARIANTS:
        raise UserError(f'unknown variant "{variant}"; the variants are {", ".join(VARIANTS)}')
    if facts.chip == "qemu":
        raise UserError(f"{facts.id} needs the Xtensa cross-compiler, so it has no host build")
    if sys.platform != "linux" and target in ("all", "k32node"):
        raise UserError("k32node needs Linux; to build for a real board, run `kube32-build build BOARD`")
    if refusal := needs_unix(target):
        raise UserError(refusal)
    capped = facts.chip != "host"
    if variant not in ("core", "zig"):
        need_native(variant)
    elif capped or target not in ("all", "k32core"):
        raise UserError(f"the {variant} variant builds only k32core, for the native board")
    elif variant == "core" and not (shutil.which("g++") and pypi_tools.cmake()):
        raise MissingPackages(["cmake", "g++"])
    if capped:
        need_32_bits(facts.id)
    definitions = [*VARIANTS[variant], f"-DKUBE32_CAPPED={'ON' if capped else 'OFF'}"]
    if capped:  # the node takes a library of its own: only who asks for it has to wait
        library = mbedtls_of_32_bits(required=True) if target == "k32node" else None
        definitions.append(f"-DKUBE32_MBEDTLS={library or ''}")
    place = folder(facts.id, variant)
    with alone(place):
        if variant == "zig":
            definitions += pypi_tools.zig_definitions(place / "zig")
        configure(facts, place, definitions)
        compile_all(place, target, progress)
    return place


def described(board: catalog.Board | str) -> catalog.Board:
    """The facts about a board. Raises UserError if there are none."""
    if isinstance(board, catalog.Board):
        return board
    return catalog.board(board)


def compile_all(
    place: Path,
    target: str = "all",
    progress: Callable[[int], None] | None = None,
    compiler: str | None = None,
) -> None:
    """Compiles what has changed, with all cores or as many as CMAKE_BUILD_PARALLEL_LEVEL says.

    `compiler` identifies a compiler that is not the system's, for `ccache.environment`.
    """

    def follow(line: str) -> None:
        if progress is not None and (found := re.match(r"\[ *(\d+)%\]", line)):
            progress(int(found[1]))

    jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or str(os.cpu_count() or 1)
    run(
        [pypi_tools.cmake() or "cmake", "--build", str(place), "--parallel", jobs, "--target", target],
        ccache.environment(compiler),
        on_line=follow,
    )


def need_native(variant: str = "release") -> None:
    """Raises MissingPackages unless the native toolchain and libraries are installed."""
    needs_clang = variant in ("fuzz", "sanitize")
    tools = NATIVE_PACKAGES | (FUZZ_PACKAGES if needs_clang else {})
    missing = [package for tool, package in tools.items() if shutil.which(tool) is None]
    missing += [
        package
        for header, package in NATIVE_HEADERS.items()
        if not any((base / header).exists() for base in _INCLUDES)
    ]
    if needs_clang and not any(Path("/usr/lib").glob(f"llvm-*/{FUZZ_RUNTIME}")):
        missing.append(FUZZ_RUNTIME_PACKAGE)
    if missing:
        raise MissingPackages(missing)


def need_32_bits(board: str) -> None:
    """Raises UserError unless this system can build 32-bit programs."""
    if sys.platform != "linux" or platform.machine() != "x86_64":
        raise UserError(
            f"{board} needs a 32-bit build to match its chip, which requires Linux on x86-64, not "
            f"{sys.platform} on {platform.machine()}"
        )
    release = subprocess.run(["g++", "-dumpversion"], capture_output=True, text=True, check=False)
    version = release.stdout.partition(".")[0].strip()
    probe = ["g++", "-m32", "-x", "c++", "-", "-o", os.devnull]
    program = "#include <vector>\nint main() { return std::vector<int>(1)[0]; }"
    if subprocess.run(probe, input=program, capture_output=True, text=True, check=False).returncode != 0:
        raise MissingPackages(["libc6-dev-i386", f"lib32gcc-{version}-dev", f"lib32stdc++-{version}-dev"])


def mbedtls_of_32_bits(required: bool = False) -> Path | None:
    """The folder of mbedTLS for 32-bit programs, which the first call downloads from Debian.

    A failed download raises UserError if the library is `required`. Otherwise this prints why and returns None.
    """
    place = paths.build_dir() / "toolchain" / "mbedtls-i386"
    with alone(place.with_name(f"{place.name}-lock")):
        library = place / "root" / "usr"
        if not (library / "complete").exists():
            try:
                debian.unpack(["libmbedtls-dev:i386"], "bookworm", place, "amd64,i386")
                (library / "complete").touch()
            except (UserError, OSError) as error:
                why = str(error).splitlines()[-1]
                message = f"32-bit mbedTLS is unavailable ({why}), so k32node is not built"
                if required:
                    raise UserError(message) from None
                print(message, flush=True)
                return None
        return library


def configure(board: catalog.Board, place: Path, definitions: Sequence[str]) -> None:
    """Renders the board's headers in `place`, and configures CMake there unless its arguments are unchanged."""
    firmware.write(board, place / "generated")
    in_iram = "ON" if board.interpreter == "iram" else "OFF"
    command = [
        *(pypi_tools.cmake() or "cmake", "-S", str(paths.FIRMWARE), "-B", str(place)),
        f"-DKUBE32_GENERATED={place / 'generated'}",
        f"-DKUBE32_INTERPRETER_IN_IRAM={in_iram}",
        f"-DCMAKE_CXX_COMPILER_LAUNCHER={';'.join(ccache.launcher())}",
        *definitions,
    ]
    # The build notices changed and new sources by itself, but fails on a target that CMake has not seen.
    inputs = repr(command).encode() + (paths.FIRMWARE / "CMakeLists.txt").read_bytes()
    stamp = place / "configured"
    is_configured = stamp.exists() and (place / "CMakeCache.txt").exists()
    if is_configured and stamp.read_bytes() == inputs:
        return
    stamp.unlink(missing_ok=True)
    run(command)
    stamp.write_bytes(inputs)
