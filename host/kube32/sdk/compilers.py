"""The compilers for wasm32 that this machine has: clang, zig (also as ziglang from PyPI), cargo, npm.

What is missing is an UserError that names the command which brings it.
"""

import importlib.util
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from kube32.console.errors import UserError
from kube32.system.shell import pip_install

RUST_TARGET = "wasm32-unknown-unknown"
# Before Rust 1.78 the target had the second name.
RUST_WASI_TARGETS = ("wasm32-wasip1", "wasm32-wasi")
# No feature beyond those that need not be named in a longer encoding (clang's defaults would).
_FEATURES = "mvp+sign_ext+bulk_memory+mutable_globals"
_CLANG = ("--target=wasm32", "-mcpu=mvp", "-msign-ext", "-mbulk-memory", "-mmutable-globals")
_ZIG_WASI = ("-target", "wasm32-wasi")
_CXX_LIBRARIES = ("-lc++", "-lc++abi")
WASI_OPTIONS = ("-Os", "-Wall", "-Wextra")
FREESTANDING_OPTIONS = ("-std=c17", *WASI_OPTIONS, "-ffreestanding", "-fno-builtin")
STACK_BYTES = 8192
WASI_STACK_BYTES = 16384  # printf alone takes 8 KiB for a float
EXPORT_HEAP_BASE = "--export=__heap_base"
"""Makes the end of stack and data readable, which gives the minimum memory."""
CONSTRUCTOR_WRAPPER = b".command_export"
"""If nothing calls the constructors, wasm-ld runs them before every export, in wrappers with this suffix."""
# The stack lies below the data, so that an overflow traps and overwrites nothing.
_LINK = ("--no-entry", "-z", f"stack-size={STACK_BYTES}", "--stack-first")


def run(
    command: Sequence[str | Path] | str,
    failure: str,
    folder: Path | None = None,
    environment: Mapping[str, str] | None = None,
) -> None:
    """Runs a tool, whose output the user sees as it is. A text is a shell command. `environment` adds to ours.

    Raises UserError `failure` with code 1 if it fails.
    """
    sys.stdout.flush()
    is_shell = isinstance(command, str)
    words = str(command) if is_shell else [str(word) for word in command]
    known = {**os.environ, **(environment or {})}
    if subprocess.run(
        words, shell=is_shell, cwd=folder, env=known, stdout=sys.stderr, check=False
    ).returncode:
        raise UserError(failure, 1)


@dataclass(frozen=True, slots=True)
class CCompiler:
    """A C compiler and a linker, as the beginnings of their command lines."""

    compile: tuple[str, ...]
    link: tuple[str, ...]

    def build(
        self,
        sources: Sequence[Path],
        target: Path,
        includes: Sequence[Path],
        options: Sequence[str] = (),
        link: Sequence[str] = (),
        *,
        debug: bool = False,
    ) -> None:
        """Makes the module `target`. `options` are the compiler's, `link` the linker's; `debug` keeps names and lines.

        Raises UserError if a source is refused.
        """
        with tempfile.TemporaryDirectory() as scratch:
            objects = []
            for number, source in enumerate(sources):
                objects.append(Path(scratch) / f"{number}.o")
                found = [f"-I{folder}" for folder in includes]
                run(
                    [
                        *self.compile,
                        *FREESTANDING_OPTIONS,
                        "-c",
                        *(["-g"] if debug else []),
                        *options,
                        *found,
                        "-o",
                        objects[-1],
                        source,
                    ],
                    f"{source} does not compile",
                )
            strip = [] if debug else ["--strip-all"]
            run([*self.link, *_LINK, *strip, *link, "-o", target, *objects], f"{target} cannot be linked")
        target.chmod(0o644)  # linkers make it executable, which it is not


@cache
def wasi_compiler(*, cxx: bool = False) -> tuple[str, ...]:
    """A clang that has wasi-libc, else zig, whose malloc takes a page for each size class and so needs PSRAM.

    With `cxx`, it also has the C++ library.
    """
    language, header = ("c++", "new") if cxx else ("c", "stdio.h")
    if clang := shutil.which("clang"):
        for sysroot in ((), ("--sysroot=/usr",)):
            command = (clang, "--target=wasm32-wasi", *sysroot)
            with tempfile.TemporaryDirectory() as scratch:
                source = f"#include <{header}>\nint main(void) {{}}".encode()
                probe = [*command, "-x", language, "-", *(_CXX_LIBRARIES if cxx else ())]
                if not subprocess.run(
                    probe, input=source, cwd=scratch, capture_output=True, check=False
                ).returncode:
                    return command
    if cxx:
        return *zig("C++"), "c++", *_ZIG_WASI
    return *zig("C with a standard library"), "cc", *_ZIG_WASI


def wasi_linker(compiler: tuple[str, ...], *, has_main: bool, cxx: bool) -> tuple[str, ...]:
    """The start of the command that links for WASI: a command if a source defines main, else a reactor."""
    common = (*compiler, f"-mexec-model={'command' if has_main else 'reactor'}", f"-Wl,{EXPORT_HEAP_BASE}")
    if compiler[-2:] == _ZIG_WASI:
        return *common, "-Os", "-g"  # for the libraries, which zig compiles now
    # With -Os, clang would run any wasm-opt that it finds, and the lines would no longer match the code.
    return *common, "-Wl,--stack-first", *(_CXX_LIBRARIES if cxx else ())


@cache
def c_compiler() -> CCompiler:
    """The first clang that really makes a module, for many a clang lacks the target or the linker; else zig."""
    for suffix in ("", *(f"-{version}" for version in range(24, 13, -1))):
        compiler, linker = shutil.which(f"clang{suffix}"), shutil.which(f"wasm-ld{suffix}")
        if compiler and linker:
            probe = [compiler, *_CLANG, "-x", "c", "-c", "-o", os.devnull, "-"]
            if subprocess.run(probe, input=b"int probe;", capture_output=True, check=False).returncode == 0:
                return CCompiler((compiler, *_CLANG), (linker,))
    found = zig("C")
    if (package := importlib.util.find_spec("ziglang")) and package.origin:
        # Its clang alone. Unlike `zig cc`, that needs no cache, whose locks do not work under Wine.
        headers = Path(package.origin).with_name("lib") / "include"
        return CCompiler((*found, "clang", *_CLANG, "-isystem", str(headers)), (*found, "wasm-ld"))
    return CCompiler(
        (*found, "cc", "-target", "wasm32-freestanding", f"-mcpu={_FEATURES}"), (*found, "wasm-ld")
    )


def zig(language: str = "Zig") -> tuple[str, ...]:
    """The command zig, which is also a package on PyPI. `language` is what it is needed for."""
    if importlib.util.find_spec("ziglang"):
        return sys.executable, "-m", "ziglang"
    if found := shutil.which("zig"):
        return (found,)
    raise UserError(f"no compiler for {language} was found. Install one with: {pip_install('ziglang')}")


def build_zig(
    source: Path, target: Path, exports: Sequence[str] | None = None, *, is_safe: bool = False
) -> None:
    """Makes the module `target`, with names and lines, from a file in Zig and what it imports.

    `exports` selects among the functions that the source exports. `is_safe` keeps Zig's safety checks.
    """
    # ReleaseSafe merges a function's checks, so that a trap would name the wrong line.
    mode = "Debug" if is_safe else "ReleaseSmall"
    options = ["-target", "wasm32-freestanding", f"-mcpu={_FEATURES}", "-O", mode, "-fno-strip"]
    exported = ["-rdynamic"] if exports is None else [f"--export={name}" for name in exports]
    link = ["-fno-entry", *exported, EXPORT_HEAP_BASE, "--stack", str(STACK_BYTES)]
    link.append(f"-femit-bin={target.resolve()}")
    run([*zig(), "build-exe", source, *options, *link], f"{source} does not compile")
    target.chmod(0o644)


def cargo() -> str:
    """The command cargo, whose compiler has the target that pods need."""
    rust_target((RUST_TARGET,))
    return rust_tools()[0]


def rust_tools() -> tuple[str, str]:
    """The commands cargo and rustc."""
    found, compiler = shutil.which("cargo"), shutil.which("rustc")
    if found is None or compiler is None:
        raise UserError(
            "no compiler for Rust was found. Install one from https://rustup.rs "
            "(or on Debian and Ubuntu with: apt install cargo libstd-rust-dev-wasm32)"
        )
    return found, compiler


def rust_target(names: Sequence[str]) -> str:
    """The first of these targets that is installed."""
    _, compiler = rust_tools()
    for name in names:
        asked = [compiler, "--print", "target-libdir", "--target", name]
        answer = subprocess.run(asked, capture_output=True, encoding="utf-8", errors="replace", check=False)
        if answer.returncode == 0 and Path(answer.stdout.strip()).is_dir():
            return name
    by_rustup, by_debian = f"rustup target add {names[0]}", "apt install libstd-rust-dev-wasm32"
    install = by_rustup if shutil.which("rustup") else by_debian
    raise UserError(f"{compiler} cannot compile to WebAssembly. Install the target: {install}")


def npm() -> str:
    """The command npm."""
    found = shutil.which("npm")
    if found is None:
        raise UserError(
            "AssemblyScript needs npm, which was not found. Install Node.js from https://nodejs.org "
            "(or on Debian and Ubuntu with: apt install npm)"
        )
    return found
