"""Builds the pod of a project's folder with the compiler of its language."""

import json
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import limits_for
from kube32.formats.wasm_module import ModuleRefused, parse_module
from kube32.project.source import Project
from kube32.sdk import compilers
from kube32.sdk.languages import LANGUAGES
from kube32.sdk.names import without_lines
from kube32.sdk.rendering import C_HEADER, C_HELPERS, bindings

# Cargo.toml may say otherwise, for those who build without us.
_CARGO = {"CARGO_PROFILE_RELEASE_DEBUG": "1", "CARGO_PROFILE_RELEASE_STRIP": "none"}

# The exports whose input needs the request buffer.
_HANDLERS = {"k32_handle", "k32_event"}
_RUST_HANDLER = re.compile(rb'(fn\s+|")k32_(handle|event)\b')
_NO_BUFFER = {"KUBE32_NO_REQUEST_BUFFER": "1"}

# If nothing calls the constructors, wasm-ld runs them before every export, in wrappers with this suffix.
_WRAPPER = b".command_export"
_INITIALIZE = """void __wasm_call_ctors(void);
__attribute__((export_name("_initialize"))) void _initialize(void) { __wasm_call_ctors(); }
"""

# For an asconfig.json without options, as the public Kube32 has them: it gives these on the command line.
_ASC = ("--runtime", "stub", "--noAssert", "--use", "abort=", "-O3z")


def build(project: Project, *, debug: bool = False) -> Path:
    """Makes the module and returns its path. Raises UserError, after the compiler's own messages were shown.

    The code is the same in any case. With `debug` the module also tells the lines of its source, which makes it larger;
    without, it tells the names of its functions.
    """
    _build(project, debug)
    return project.module


def build_stripped(project: Project) -> tuple[bytes, bytes]:
    """Like `build` without `debug`. Returns the module, and the same code with its debug information."""
    return _build(project, False)


def _build(project: Project, debug: bool) -> tuple[bytes, bytes]:
    language, target = project.language, project.module
    target.parent.mkdir(exist_ok=True)
    # Nobody finds half a module, or one that is larger than it should be.
    made = target.with_suffix(".part")
    builders = {"c": _c, "rust": _rust, "assemblyscript": _assemblyscript, "zig": _zig}
    try:
        builders[language](project.folder, made)
        complete = made.read_bytes()
        module = complete if debug else without_lines(complete)
        made.write_bytes(module)
        made.replace(target)
    finally:
        made.unlink(missing_ok=True)
    return module, complete


def _c(folder: Path, target: Path) -> None:
    """The header may be in the folder, in its `include` as the public Kube32 puts it, or nowhere."""
    compiler = compilers.c_compiler()
    with tempfile.TemporaryDirectory() as scratch:
        header = Path(scratch) / LANGUAGES["c"].abi
        header.parent.mkdir()
        for name in (C_HEADER, C_HELPERS):
            header.with_name(name).write_text(bindings(name), encoding="utf-8", newline="\n")
        includes = [folder, folder / "include", Path(scratch)]
        sources = sorted(folder.glob("*.c"))
        if compiler.needs_libc(sources, includes):
            compilers.build_with_libc(sources, target, includes)
            return
        compiler.build(sources, target, includes, link=[compilers.EXPORT_HEAP_BASE], debug=True)
        if _WRAPPER in target.read_bytes():
            initialize = Path(scratch) / "initialize.c"
            initialize.write_text(_INITIALIZE, encoding="utf-8")
            compiler.build(
                [*sources, initialize], target, includes, link=[compilers.EXPORT_HEAP_BASE], debug=True
            )


def _zig(folder: Path, target: Path) -> None:
    """Without a handler it is built again without k32_alloc, so that the linker drops the request buffer."""
    compilers.build_zig(folder / "main.zig", target)
    exports = _exported_functions(target)
    if "k32_alloc" in exports and not exports & _HANDLERS:
        compilers.build_zig(folder / "main.zig", target, sorted(exports - {"k32_alloc"}))


def _exported_functions(module: Path) -> set[str]:
    """Empty for a module that nodes refuse, which is reported after the build."""
    try:
        exports = parse_module(without_lines(module.read_bytes()), limits_for("laptop")).exports
    except ModuleRefused:
        return set()
    return {name for name, export in exports.items() if export.kind == "func"}


def _rust(folder: Path, target: Path) -> None:
    """A cdylib is built for the pod ABI; without one, a binary crate is built for WASI."""
    cargo, _ = compilers.rust_tools()
    # Where cargo puts a module, and under which name, is the user's choice.
    asked = [cargo, "metadata", "--format-version", "1", "--no-deps", "--offline"]
    answer = subprocess.run(
        asked, cwd=folder, capture_output=True, encoding="utf-8", errors="replace", check=False
    )
    if answer.returncode:
        raise UserError(answer.stderr.strip(), 1)
    facts = json.loads(answer.stdout)
    crates = [t for p in facts["packages"] for t in p["targets"]]
    libraries = [t["name"].replace("-", "_") for t in crates if "cdylib" in t["crate_types"]]
    programs = [t["name"] for t in crates if t["kind"] == ["bin"]]
    if not libraries and len(programs) != 1:
        raise UserError(
            f'{folder / "Cargo.toml"}: a pod needs crate-type = ["cdylib"] in [lib], or exactly one binary'
        )
    triple = compilers.rust_target((compilers.RUST_TARGET,) if libraries else compilers.RUST_WASI_TARGETS)
    made = Path(facts["target_directory"]) / triple / "release" / f"{(libraries or programs)[0]}.wasm"

    # Cargo is too slow to build twice, so the sources predict whether the pod needs the request buffer.
    sources = (path.read_bytes() for path in (folder / "src").rglob("*.rs") if path.is_file())
    environment = _CARGO if any(map(_RUST_HANDLER.search, sources)) else _CARGO | _NO_BUFFER

    def run(verb: str, *options: str) -> None:
        compilers.run(
            [cargo, verb, "--release", "--target", triple, *options],
            f"{folder} does not compile",
            folder,
            environment,
        )

    if libraries:
        run("build")
        if environment != _CARGO and _exported_functions(made) & _HANDLERS:  # from a macro or a dependency
            environment = _CARGO
            run("build")
        if _WRAPPER in made.read_bytes():
            run("rustc", "--lib", "--", "-Clink-arg=--export=__wasm_call_ctors")
    else:
        run("build", "--bin", programs[0])
    shutil.copyfile(made, target)


def _assemblyscript(folder: Path, target: Path) -> None:
    npm = compilers.npm()
    compiler = folder / "node_modules" / ".bin" / "asc"
    if not compiler.exists():
        named = [] if (folder / "package.json").exists() else ["--save-dev", "assemblyscript"]
        compilers.run(
            [npm, "install", "--no-audit", "--no-fund", *named], "npm cannot install AssemblyScript", folder
        )
    options = ["--config", "asconfig.json", "--debug", "--outFile", str(target.resolve())]
    if not _has_options(folder / "asconfig.json"):
        options += _ASC
    compilers.run([npm, "exec", "--", "asc", *options], f"{folder} does not compile", folder)


def _has_options(config: Path) -> bool:
    """Whether the project says how it is compiled. What is no JSON the compiler complains about."""
    try:
        found = json.loads(config.read_text(encoding="utf-8"))
    except ValueError:
        return True
    return not isinstance(found, dict) or "options" in found or "targets" in found
