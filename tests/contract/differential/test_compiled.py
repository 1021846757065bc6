"""Compiler output with standard libraries gives the same results on wasmtime and on the interpreter.

Each file in sources/ exports `run(seed)`. KUBE32_DIFFERENTIAL_INPUTS is the number of seeds. Setting it also selects
every optimisation level, of which the first two run by default. A language without a compiler is skipped.
"""

import os
import shutil
from pathlib import Path

import pytest
from kube32_build.system_packages import MissingPackages

from kube32.console.errors import UserError
from kube32.sdk import compilers
from tests.contract.differential.engines import TARGETS, Case, differences, reference

SOURCES = Path(__file__).parent / "sources"
INPUTS = os.environ.get("KUBE32_DIFFERENTIAL_INPUTS")
SEED = int(os.environ.get("KUBE32_DIFFERENTIAL_SEED", "0"))
STACK_BYTES = 65536


def clang(source, level, *options):
    if not (shutil.which("clang") and Path("/usr/lib/wasm32-wasi/libc++.a").exists()):
        raise MissingPackages(["clang", "lld", "wasi-libc", "libc++-dev-wasm32", "libclang-rt-dev-wasm32"])
    target = ["--target=wasm32-wasi", "--sysroot=/usr", "-mexec-model=reactor"]
    return ["clang", *target, f"-O{level}", "-s", SOURCES / source, *options, "-o", "out.wasm"]


def c(level, _tools):
    return clang("library.c", level)


def cpp(level, _tools):
    return clang("library.cpp", level, "--driver-mode=g++", "-std=c++17", "-fno-exceptions", "-mbulk-memory")


def rust(level, _tools):
    with pytest.MonkeyPatch.context() as patch:
        try:
            compilers.cargo()
        except UserError:
            patch.setenv("PATH", "/usr/bin", prepend=os.pathsep)  # Debian's compiler may have the target
            compilers.cargo()
        rustc = shutil.which("rustc")
    crate = ["--edition=2021", "--crate-type=cdylib", f"--target={compilers.RUST_TARGET}"]
    options = [f"-Copt-level={level}", "-Cstrip=symbols", f"-Clink-arg=-zstack-size={STACK_BYTES}"]
    return [rustc, *crate, *options, SOURCES / "library.rs", "-o", "out.wasm"]


def zig(level, _tools):
    link = ["-fno-entry", "-rdynamic", "-fstrip", "--stack", str(STACK_BYTES), "-femit-bin=out.wasm"]
    return [
        *compilers.zig(),
        "build-exe",
        SOURCES / "library.zig",
        "-target",
        "wasm32-freestanding",
        "-O",
        level,
        *link,
    ]


def assemblyscript(level, tools):
    asc = tools / "node_modules" / ".bin" / "asc"
    if not asc.exists():
        install = [
            compilers.npm(),
            "install",
            "--prefix",
            tools,
            "--no-audit",
            "--no-fund",
            "assemblyscript@0.28",
        ]
        compilers.run(install, "npm cannot install AssemblyScript")
    return [asc, SOURCES / "library.ts", f"-O{level}", "--use", "abort=", "-o", "out.wasm"]


LEVELS = {
    c: ("2", "0", "1", "3", "z"),
    cpp: ("2", "0", "1", "3", "z"),
    rust: ("s", "0", "1", "3", "z"),
    zig: ("ReleaseSmall", "Debug", "ReleaseSafe", "ReleaseFast"),
    assemblyscript: ("3", "0", "1", "3z"),
}
BUILDS = [
    (language, level) for language, levels in LEVELS.items() for level in (levels if INPUTS else levels[:1])
]


@pytest.fixture(scope="module")
def tools(tmp_path_factory):
    return tmp_path_factory.mktemp("tools")


@pytest.fixture(scope="module", params=BUILDS, ids=lambda build: f"{build[0].__name__}-{build[1]}")
def compiled(request, tools, tmp_path_factory):
    """One build, with wasmtime's results."""
    language, level = request.param
    try:
        command = language(level, tools)
    except UserError as missing:
        pytest.skip(str(missing))
    folder = tmp_path_factory.mktemp("build")
    compilers.run(command, "the source does not compile", folder)
    calls = [("run", seed) for seed in range(SEED, SEED + int(INPUTS or 3))]
    case = Case((folder / "out.wasm").read_bytes(), calls, memory_bytes=1 << 20)
    return case, reference(case)


@pytest.mark.parametrize("target", TARGETS)
def test_compiler_output_agrees_with_wasmtime(compiled, target, tmp_path):
    case, expected = compiled
    assert all(result.startswith("values") for result in expected)
    assert len(set(expected)) == len(expected)
    assert differences(case, expected, target, tmp_path) == []
