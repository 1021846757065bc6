"""Programs that spend their time in wasi-libc and in the standard libraries of Rust and Zig, and two that spend it in
their own loops.

Each exports `run(rounds)`, which traps if a result is wrong and returns a checksum. They are built by the SDK's own
functions, or for Rust with the options of the project template.
"""

import tomllib
from pathlib import Path
from urllib.parse import quote

from bench.harness import OUTPUT
from bench.programs import output
from kube32.sdk import compilers
from kube32.sdk.names import without_lines

FOLDER = Path(__file__).parent
SOURCES = sorted(path for path in FOLDER.iterdir() if path.suffix in (".c", ".rs", ".zig"))
MEMORY_BYTES = 8 * 65536
_RUST_TEMPLATE = Path(compilers.__file__).parent / "templates" / "projects" / "rust"


def module(source: Path) -> Path:
    """Builds a workload unless its module is up to date. Raises UserError if the compiler is missing."""
    target = OUTPUT / "workloads" / f"{source.stem}.wasm"
    if target.exists() and target.stat().st_mtime > source.stat().st_mtime:
        return target
    target.parent.mkdir(parents=True, exist_ok=True)
    if source.suffix == ".c":
        linker = compilers.wasi_linker(compilers.wasi_compiler(), has_main=False, cxx=False)
        stack = f"-Wl,-z,stack-size={compilers.WASI_STACK_BYTES}"
        compilers.run(
            [*linker, *compilers.WASI_OPTIONS, stack, "-o", target, source], f"{source} does not compile"
        )
    elif source.suffix == ".zig":
        compilers.build_zig(source, target)
    else:
        options = [
            "--edition=2021",
            "--crate-type=cdylib",
            "--target",
            compilers.rust_target([compilers.RUST_TARGET]),
        ]
        output([compilers.rust_tools()[1], *options, *_rust_options(), "-o", target, source], timeout_s=300)
    target.write_bytes(without_lines(target.read_bytes()))
    return target


def script(path: Path, rounds: int) -> list[str]:
    """The commands of `k32core script` that load a workload and run it."""
    return [f"module {quote(str(path))} memory={MEMORY_BYTES}", f"call run i32:{rounds:08x}"]


def _rust_options() -> list[str]:
    """The template's release profile and linker options, as arguments of rustc."""
    manifest = (_RUST_TEMPLATE / "Cargo.toml.j2").read_text(encoding="utf-8")
    profile = tomllib.loads(manifest[manifest.index("[profile.release]") :])["profile"]["release"]
    config = tomllib.loads(next((_RUST_TEMPLATE / "cargo").iterdir()).read_text(encoding="utf-8"))
    enabled = {"lto": "fat", "strip": "symbols"}
    options = [f"-C{name}={enabled[name] if value is True else value}" for name, value in profile.items()]
    return [*options, *next(iter(config["target"].values()))["rustflags"]]
