"""Builds the pod of a project's folder with the compiler of its language."""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import limits_for
from kube32.formats.user_files import TEXT_BYTES
from kube32.formats.wasm_module import ModuleRefused, parse_module
from kube32.project import build_settings, left_out
from kube32.project.build_settings import BuildSettings
from kube32.project.files import BUILD, DEVICES, OWN_BUILD, files_of
from kube32.project.modules import read_module
from kube32.project.source import WORK, Project
from kube32.sdk import c_tree, compilers, debug_info
from kube32.sdk.names import without_lines
from kube32.sdk.rendering import C_HEADER, C_HELPERS, bindings
from kube32.system import files

_HEADERS = WORK / "include"
_SANITIZED = WORK / "sanitized"
_INSTRUMENTED = WORK / "instrumented"
_STRIPPING = ("-s", "-S", "--strip-all", "--strip-debug")

# Cargo.toml may say otherwise, for those who build without us.
_CARGO = {"CARGO_PROFILE_RELEASE_DEBUG": "1", "CARGO_PROFILE_RELEASE_STRIP": "none"}
_CARGO_CHECKS = {f"CARGO_PROFILE_RELEASE_{name}": "true" for name in ("OVERFLOW_CHECKS", "DEBUG_ASSERTIONS")}

# The exports whose input needs the request buffer.
_HANDLERS = {"k32_handle", "k32_event"}
_RUST_HANDLER = re.compile(rb'(fn\s+|")k32_(handle|event)\b')
_NO_BUFFER = {"KUBE32_NO_REQUEST_BUFFER": "1"}

# For an asconfig.json without options, as the public Kube32 has them: it gives these on the command line.
_ASC = ("--runtime", "stub", "--noAssert", "--use", "abort=", "-O3z")


@dataclass(frozen=True, slots=True)
class Built:
    """`module` is the content of `file`, and `debug` the same code with its debug information.

    `inputs` are files that it was made from, as far as they are known, relative to the project's folder.
    """

    file: Path
    module: bytes
    debug: bytes
    inputs: frozenset[Path]


def build(project: Project, *, debug: bool = False) -> Path:
    """As `update`, and returns the module's path."""
    return update(project, debug=debug).file


def update(project: Project, *, debug: bool = False, sanitize: bool = False) -> Built:
    """Brings the module up to date. Raises UserError, after the compiler's own messages were shown.

    With `debug` the same code also tells the lines of its source, which makes the module larger; without, it tells the
    names of its functions. With `sanitize` it has run-time checks, and is `project.module` only within `read_once`.
    """
    project_files = files_of(project.folder)
    if project_files.has_unread_settings:  # it may say how to build
        project_files[DEVICES].read_documents(TEXT_BYTES)
    language, settings = project.language, build_settings.read(project_files)
    if sanitize and language in (OWN_BUILD, "assemblyscript"):
        raise UserError("--sanitize applies only to C, C++, Rust and Zig that kube32-cli compiles itself")
    if settings.module and not settings.command:
        built = _prebuilt(project.module, settings)
    else:
        try:
            with _locked(project.folder / WORK):
                built = _compiled(project, settings, debug=debug, sanitize=sanitize)
        except OSError as error:
            raise UserError(str(error.strerror), file=error.filename and Path(error.filename)) from None
        except UserError as error:
            beside = project.folder / f"{project.name}.wasm"
            if error.file or BUILD in project_files.settings or not beside.exists():
                raise
            raise UserError(f"{error}; {left_out.prebuilt_advice(beside)}", error.code) from None
    if sanitize:
        project_files.sanitized_module = built.file
    debug_info.remember(built.module, built.debug)
    return built


def build_stripped(project: Project, *, sanitize: bool = False) -> tuple[bytes, bytes]:
    """Like `update` without `debug`. Returns the module, and the same code with its debug information."""
    built = update(project, sanitize=sanitize)
    return built.module, built.debug


def build_instrumented(project: Project, instrumenter: c_tree.Instrumenter, *, sanitize: bool) -> bytes:
    """Returns a further build of C or C++, with its names and lines. It is not deployed. Raises UserError."""
    settings = build_settings.read(files_of(project.folder))
    usual = _tree(project, settings, sanitize=sanitize)
    link_flags = [flag for flag in usual.link_flags if flag not in _STRIPPING]
    tree = replace(usual, work=_INSTRUMENTED, link_flags=link_flags, instrumenter=instrumenter)
    target = project.folder / _INSTRUMENTED / "module.wasm"
    with _locked(project.folder / WORK):
        _write_headers(project.folder)
        c_tree.build(tree, target)
        return target.read_bytes()


def _prebuilt(file: Path, settings: BuildSettings) -> Built:
    assert settings.module
    if not file.is_file():
        raise settings.place.error(f"the module {file} does not exist; add the command that builds it")
    data, _ = read_module(file)
    return Built(file, data, data, frozenset([settings.module]))


@contextmanager
def _locked(work: Path) -> Iterator[None]:
    """Commands in the same project share its intermediate files, so they build one after the other."""
    work.mkdir(parents=True, exist_ok=True)
    descriptor = files.open_folder_lock(work)
    try:
        files.lock(descriptor, wait=True)
        yield
    finally:
        os.close(descriptor)


def _compiled(project: Project, settings: BuildSettings, *, debug: bool, sanitize: bool) -> Built:
    folder = project.folder
    target = folder / _SANITIZED / f"{project.name}.wasm" if sanitize else project.module
    target.parent.mkdir(exist_ok=True)
    # Nobody finds half a module, or one that is larger than it should be.
    made = target.with_suffix(".part")
    inputs: set[Path] = set()
    try:
        match project.language:
            case "c":
                inputs = _c(project, settings, made, sanitize=sanitize)
            case "rust":
                _rust(folder, made, sanitize=sanitize)
            case "zig":
                _zig(folder, made, sanitize=sanitize)
            case "assemblyscript":
                _assemblyscript(folder, made)
            case _:
                _own(folder, settings, made)
        complete = made.read_bytes()
        module = complete if debug else without_lines(complete)
        made.write_bytes(module)
        made.chmod(0o644)  # linkers make it executable, which it is not
        files.replace(made, target)
    finally:
        made.unlink(missing_ok=True)
    return Built(target, module, complete, frozenset(inputs))


def _write_headers(folder: Path) -> None:
    """An unchanged one keeps its time, because make would otherwise compile everything again."""
    for name in (C_HEADER, C_HELPERS):
        file, content = folder / _HEADERS / "runtime" / name, bindings(name).encode()
        if not file.exists() or file.read_bytes() != content:
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)


def _c(project: Project, settings: BuildSettings, target: Path, *, sanitize: bool) -> set[Path]:
    _write_headers(project.folder)
    inputs = c_tree.build(_tree(project, settings, sanitize=sanitize), target)
    return {path for path in inputs if not path.is_relative_to(WORK)}


def _tree(project: Project, settings: BuildSettings, *, sanitize: bool) -> c_tree.Tree:
    """The ABI's header may be in the folder, in its `include` as the public Kube32 puts it, or nowhere."""
    return c_tree.Tree(
        project.folder,
        _SANITIZED if sanitize else WORK,
        settings.sources,
        (Path(), Path("include"), *settings.includes, _HEADERS),
        settings.flags,
        settings.link_flags,
        settings.stack_bytes,
        sanitize,
    )


def _own(folder: Path, settings: BuildSettings, target: Path) -> None:
    """The command decides for itself what is out of date."""
    assert settings.module
    _write_headers(folder)
    variables = {"KUBE32_INCLUDE": str((folder / _HEADERS).absolute())}
    compilers.run(settings.command, f"the build command failed: {settings.command}", folder, variables)
    file = folder / settings.module
    if not file.is_file():
        raise settings.place.error(f"the build command has not written {file}", 1)
    data = file.read_bytes()
    try:
        parse_module(data, limits_for("laptop").replace(module_bytes=len(data)))
    except ModuleRefused as error:
        raise UserError(str(error), 1, file=file) from None
    target.write_bytes(data)


def _zig(folder: Path, target: Path, *, sanitize: bool) -> None:
    """Without a handler it is built again without k32_alloc, so that the linker drops the request buffer."""
    compilers.build_zig(folder / "main.zig", target, is_safe=sanitize)
    exports = _exported_functions(target)
    if "k32_alloc" in exports and not exports & _HANDLERS:
        compilers.build_zig(folder / "main.zig", target, sorted(exports - {"k32_alloc"}), is_safe=sanitize)


def _exported_functions(module: Path) -> set[str]:
    """Empty for a module that nodes refuse, which is reported after the build."""
    try:
        exports = parse_module(without_lines(module.read_bytes()), limits_for("laptop")).exports
    except ModuleRefused:
        return set()
    return {name for name, export in exports.items() if export.kind == "func"}


def _rust(folder: Path, target: Path, *, sanitize: bool) -> None:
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
            environment | _CARGO_CHECKS if sanitize else environment,
        )

    if libraries:
        run("build")
        if environment != _CARGO and _exported_functions(made) & _HANDLERS:  # from a macro or a dependency
            environment = _CARGO
            run("build")
        if compilers.CONSTRUCTOR_WRAPPER in made.read_bytes():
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
