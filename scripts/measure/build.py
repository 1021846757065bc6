"""The measured build: k32node from a copy of the source, with line counters and a switch for each mutant."""

import json
import os
import shutil
from dataclasses import astuple, dataclass
from pathlib import Path

from kube32_build.compile import build, pypi_tools
from kube32_build.generate import firmware
from kube32_build.steps import alone, run

from kube32.boards import catalog
from kube32.console.errors import UserError
from kube32.contract import paths
from kube32.system.disk import write_atomic
from measure.parts import PREFIXES, is_measured
from measure.sites import LIMIT, Site, instrument

FOLDER = build.folder("native", "measured")
SOURCES = FOLDER / "firmware" / "src"
_LATEST = FOLDER / "latest"
_ADDED_SOURCES = (Path("src/base/sites.cpp"), Path("platform/posix/node/instantiations.cpp"))


@dataclass(frozen=True, slots=True)
class Build:
    """`texts` are the unchanged files of the measured parts, by their path within firmware/src."""

    program: Path
    sites: list[Site]
    texts: dict[str, str]


def refresh() -> None:
    """Copies and compiles what has changed. Raises UserError."""
    build.need_native("sanitize")
    with alone(FOLDER):
        sites, texts = _copy_source()
        program = _compile("native", FOLDER)
        with alone(_LATEST):
            shutil.copy(program, _LATEST)
            _update(_LATEST / "source.json", json.dumps([list(map(astuple, sites)), texts]).encode())


def with_devkit_heap(folder: Path) -> Path:
    """Compiles the source of the last refresh with a devkit's heap, and copies the program to `folder`."""
    build.need_32_bits("devkit")
    mbedtls = build.mbedtls_of_32_bits(required=True)
    with alone(FOLDER):
        program = _compile("devkit", FOLDER / "devkit", "-DKUBE32_CAPPED=ON", f"-DKUBE32_MBEDTLS={mbedtls}")
        return Path(shutil.copy(program, folder / "k32node-devkit"))


def _compile(board: str, place: Path, *definitions: str) -> Path:
    listed = FOLDER / "counted.txt"
    _update(listed, "".join(f"src:*/src/{prefix}*\n" for prefix in PREFIXES).encode())
    # With relocated counters the profile is a mapped file, so a node that is killed keeps its counts.
    counters = f"-fprofile-instr-generate -fprofile-list={listed} -mllvm -runtime-counter-relocation"
    firmware.write(catalog.board(board), place / "generated")
    run(
        [
            *(pypi_tools.cmake() or "cmake", "-S", str(SOURCES.parent), "-B", str(place / "objects")),
            *("-DCMAKE_C_COMPILER=clang", "-DCMAKE_CXX_COMPILER=clang++", "-DCMAKE_BUILD_TYPE=None"),
            f"-DKUBE32_GENERATED={place / 'generated'}",
            f"-DCMAKE_CXX_FLAGS=-O1 -w -fcoverage-mapping {counters}",
            "-DKUBE32_OPTIMIZE_NODE=-O0",
            *definitions,
        ]
    )
    build.compile_all(place / "objects", "k32node")
    return place / "objects" / "k32node"


def latest(folder: Path) -> Build:
    """The last complete build. Its program is copied to `folder`, so that a refresh does not affect a run."""
    with alone(_LATEST):
        if not (_LATEST / "source.json").exists():
            raise UserError("there is no measured build yet: omit --no-build")
        sites, texts = json.loads((_LATEST / "source.json").read_bytes())
        return Build(Path(shutil.copy(_LATEST / "k32node", folder)), [Site(*row) for row in sites], texts)


def _copy_source() -> tuple[list[Site], dict[str, str]]:
    """A site keeps its number between builds, so that unchanged files are not compiled again."""
    registry = FOLDER / "numbers.json"
    numbers: dict[str, int] = json.loads(registry.read_bytes()) if registry.exists() else {}
    files = {path: Path(__file__).with_name(path.name).read_bytes() for path in _ADDED_SOURCES}
    sites: list[Site] = []
    texts = {}
    for source in sorted(path for path in paths.FIRMWARE.rglob("*") if path.is_file()):
        content, name = source.read_bytes(), os.path.relpath(source, paths.FIRMWARE / "src")
        if is_measured(name):
            texts[name] = content.decode()
            text, found = instrument(name, texts[name], lambda key: numbers.setdefault(key, len(numbers)))
            content = text.encode()
            sites += found
        files[source.relative_to(paths.FIRMWARE)] = content
    if len(numbers) > LIMIT:
        raise UserError(f"more than {LIMIT} conditions are numbered: delete {FOLDER}")
    _update(registry, json.dumps(numbers).encode())
    for copy in list(SOURCES.parent.rglob("*")):
        if copy.is_file() and copy.relative_to(SOURCES.parent) not in files:
            copy.unlink()
    for relative, content in files.items():
        _update(SOURCES.parent / relative, content)
    return sites, texts


def _update(path: Path, content: bytes) -> None:
    if not path.exists() or path.read_bytes() != content:
        path.parent.mkdir(parents=True, exist_ok=True)
        write_atomic(path, content, mode=0o644, durable=False)
