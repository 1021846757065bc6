"""Build tools from PyPI, for systems without a C++ toolchain: CMake, and Zig's clang."""

import platform
import shlex
import shutil
import sysconfig
from importlib.util import find_spec
from pathlib import Path

from kube32.console.errors import UserError

# CMake variable -> Zig subcommand.
_TOOLS = {"CMAKE_C_COMPILER": "cc", "CMAKE_CXX_COMPILER": "c++", "CMAKE_AR": "ar", "CMAKE_RANLIB": "ranlib"}
# The parts of Zig's C++ library that the core needs.
_LIBRARY_SOURCES = (
    "algorithm",
    "hash",
    "memory",
    "new",
    "new_handler",
    "new_helpers",
    "string",
    "verbose_abort",
)
_LIBRARY_FLAGS = (
    "-std=c++23 -O0 -g0 -w -fno-exceptions -fno-rtti -fno-sanitize=undefined -ffunction-sections -fdata-sections "
    "-fvisibility=hidden -D_LIBCPP_BUILDING_LIBRARY"
)


def cmake() -> str | None:
    """The wheel's CMake, or else the system's. Clones share cached objects only with CMake 4 or newer."""
    scripts = sysconfig.get_path("scripts")
    return shutil.which("cmake", path=scripts) or shutil.which("cmake")


def zig_definitions(folder: Path) -> list[str]:
    """Writes compiler wrappers into `folder` and returns the CMake definitions that select them."""
    spec = find_spec("ziglang")
    if spec is None or spec.origin is None or cmake() is None:
        raise UserError("the zig variant needs Zig and CMake: pip install ziglang cmake")
    zig = shlex.quote(str(Path(spec.origin).with_name("zig")))
    cache = shlex.quote(str(folder / "cache"))
    folder.mkdir(parents=True, exist_ok=True)
    # With an explicit target, Zig uses its own C library headers instead of the system's.
    target = f" -target {platform.machine()}-linux-gnu.2.28" if platform.system() == "Linux" else ""
    for variable, tool in _TOOLS.items():
        command = f"{zig} {tool}{target if variable.endswith('COMPILER') else ''}"
        script = f"#!/bin/sh\nexport ZIG_GLOBAL_CACHE_DIR={cache} ZIG_LOCAL_CACHE_DIR={cache}\n"
        if tool == "c++":
            script += _quick_link(zig, target, Path(spec.origin).with_name("lib"), folder)
        script += f'exec {command} "$@"\n'
        (folder / tool).write_text(script, encoding="utf-8")
        (folder / tool).chmod(0o755)
    return [f"-D{variable}={folder / tool}" for variable, tool in _TOOLS.items()]


def _quick_link(zig: str, target: str, library: Path, folder: Path) -> str:
    """Shell code that links without Zig's whole C++ library, which takes minutes to compile.

    If a program needs more of the library, the wrapper continues with the ordinary command.
    """
    lines = [f"#include <{name}.cpp>" for name in _LIBRARY_SOURCES]
    lines.append('extern "C" void __cxa_pure_virtual() { __builtin_trap(); }')
    source = folder / "library.cpp"
    source.write_text("\n".join(lines) + "\n", encoding="utf-8")
    compiled = shlex.quote(str(source.with_suffix(".o")))
    inputs = shlex.join([f"-I{library / 'libcxx/src'}", str(source)])
    compile_library = f"{zig} c++{target} {_LIBRARY_FLAGS} -c {inputs} -o {compiled}"
    link = f'{zig} cc{target} "$@" {compiled} -Wl,--gc-sections'
    return f'case " $* " in\n*" -c "*) ;;\n*) {compile_library} && {link} && exit ;;\nesac\n'
