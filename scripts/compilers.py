"""Compiles the portable firmware as ESP-IDF does, with its warning flags and unity files, under newer compilers.

Debian's GCC 14.2 stands in for Espressif's 14.2, and conda-forge's GCC 16 for its successors. Both compile for this
machine, against mbedTLS 3.6. A warning that ESP-IDF would make an error fails the run.
With ccache, a unit that was accepted is not compiled again until its sources, its flags or the compiler change.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from kube32_build import debian
from kube32_build.compile import ccache
from kube32_build.generate import project
from kube32_build.steps import alone

from kube32.boards import catalog
from kube32.console.errors import UserError
from kube32.contract import paths

_TOOLCHAIN = paths.build_dir() / "toolchain"
_NEWER = _TOOLCHAIN / "gcc-16" / "bin" / "x86_64-conda-linux-gnu-g++"
_DEBIAN_PACKAGES = (
    *("g++-14-x86-64-linux-gnu", "gcc-14-x86-64-linux-gnu", "libgcc-14-dev", "libstdc++-14-dev"),
    *("libc6", "libc6-dev", "linux-libc-dev", "libmbedtls-dev"),
    *("libgmp10", "libisl23", "libmpc3", "libmpfr6", "libzstd1", "zlib1g"),
)
# The defaults of ESP-IDF 5.5, where CONFIG_COMPILER_DISABLE_DEFAULT_ERRORS turns -Werror into -Werror=all.
_ESP_IDF_FLAGS = (
    *("-std=gnu++2b", "-Os", "-D_GNU_SOURCE", "-Wall", "-Werror=all", "-Wextra", "-Wno-error=extra"),
    *("-Wno-error=unused-function", "-Wno-error=unused-variable", "-Wno-error=unused-but-set-variable"),
    *("-Wno-error=deprecated-declarations", "-Wno-unused-parameter", "-Wno-sign-compare"),
    "-Wno-enum-conversion",
)
# -Wall has only level 1, whose result in GCC 14.2 depends on the order of the members.
_HIDDEN_FUNCTIONS = "-Werror=overloaded-virtual=2"
# The devkit has the control plane, and the Cardputer has the screen, the keys and the card.
_BOARDS = ("devkit", "cardputer")


def debian_root() -> Path:
    """The folder with Debian 13's compiler and headers, which the first call downloads. Raises UserError."""
    folder = (_TOOLCHAIN / "gcc-14").resolve()
    root = folder / "root"
    complete = folder / "complete"
    with alone(folder.with_name("gcc-14-lock")):
        is_current = complete.exists() and complete.read_text(encoding="utf-8") == str(folder)
        if not is_current:
            debian.unpack(_DEBIAN_PACKAGES, "trixie", folder)
            programs = [*root.glob("usr/bin/*-g++-14"), *root.glob("usr/libexec/gcc/*/14/cc1plus")]
            debian.use_own_libraries(root, programs)
            complete.write_text(str(folder), encoding="utf-8")
    return root


def compilers() -> dict[str, list[str]]:
    """The command of each compiler, by its name. Raises UserError."""
    if not _NEWER.exists():
        raise UserError(f"{_NEWER} is missing; install micromamba, and run make deps")
    root = debian_root()
    headers = [f"--sysroot={root}", "-idirafter", str(root / "usr/include/x86_64-linux-gnu")]
    return {
        "GCC 14.2": [str(root / "usr/bin/x86_64-linux-gnu-g++-14"), *headers],
        "GCC 16": [str(_NEWER), *headers],
    }


def own_flags() -> list[str]:
    """What the project's component adds to ESP-IDF's flags."""
    text = (paths.FIRMWARE / "flags.cmake").read_text(encoding="utf-8")
    lists = dict(re.findall(r"^set\((\w+)\s([^)]*)\)", text, re.MULTILINE))
    names = ("KUBE32_WARNINGS", "KUBE32_FLAGS", "KUBE32_UNITY_WARNINGS")
    return [flag for name in names for flag in lists[name].split()]


def units() -> list[tuple[Path, Path]]:
    """Renders each board's project, and returns its component's folder with each distinct portable unit."""
    found: dict[bytes, tuple[Path, Path]] = {}
    for name in _BOARDS:
        folder = paths.build_dir() / "compilers" / name
        shutil.rmtree(folder, ignore_errors=True)
        project.write(catalog.board(name), folder)
        component = folder / project.COMPONENT
        for unit in (*sorted(component.glob("unity/*.cpp")), component / "src/wasm/interpreter.cpp"):
            found.setdefault(unit.read_bytes(), (component, unit))
    return list(found.values())


def compile_unit(command: list[str], environment: dict[str, str], component: Path, unit: Path) -> str:
    """The compiler's messages if it rejects the unit, or else an empty string."""
    includes = [f"-I{folder}" for folder in ("include", "generated", ".")]
    # ccache needs real output files. The paths are relative, so that they are equal for all clones.
    outputs = ["-S", "-o", f"{unit.stem}.s", "-MD", "-MF", f"{unit.stem}.d"]
    options = ["-DKUBE32_INTERPRETER_IN_IRAM=0", *includes, *outputs, str(unit.relative_to(component))]
    done = subprocess.run(
        [*ccache.launcher(), *command, *options],
        cwd=component,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    return "" if done.returncode == 0 else f"In {component}:\n{done.stderr or f'exit code {done.returncode}'}"


def main() -> int:
    """Returns the exit code."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--syntax-only", action="store_true", help="skip the optimizer and its warnings")
    depth = ["-fsyntax-only"] if parser.parse_args().syntax_only else []
    try:
        commands = compilers()
        sources = units()
    except UserError as error:
        print(error, file=sys.stderr)
        return 2
    flags = [*_ESP_IDF_FLAGS, *own_flags(), _HIDDEN_FUNCTIONS, *depth]
    rejected = 0
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for name, command in commands.items():
            version = subprocess.run([command[0], "--version"], capture_output=True, text=True, check=True)
            environment = ccache.environment(version.stdout)
            jobs = [pool.submit(compile_unit, [*command, *flags], environment, *source) for source in sources]
            failures = [text for job in jobs if (text := job.result())]
            print(*failures, f"{name} accepts {len(jobs) - len(failures)} of {len(jobs)} units", sep="\n")
            rejected += len(failures)
    return 1 if rejected else 0


if __name__ == "__main__":
    sys.exit(main())
