"""Sets up the cross-compiler for the ESP32-S3's core from Debian packages, once, below build/toolchain/xtensa.

Debian has a compiler for a smaller Xtensa. It and its binutils read the tables of another core from a shared object
(XTENSA_GNU_CONFIG), which is made here from the tables of the core that QEMU emulates; the compiler's library is
assembled anew for that core. `bin` has the programs as everybody calls them, with all that they need to know.

Only the compiler of the next Debian release uses all instructions of the core. It is unpacked beside; where it cannot
be had, the installed one does, and makes slower code.
"""

import hashlib
import os
import shlex
import shutil
import subprocess
import tarfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, cast

import yaml

from kube32.console.errors import UserError
from kube32.contract import paths, shared_cache
from kube32_build import debian
from kube32_build.steps import alone, run
from kube32_build.system_packages import MissingPackages, not_installed

CACHE = (paths.build_dir() / "toolchain" / "xtensa").resolve()
_PLATFORM = paths.FIRMWARE / "platform" / "xtensa_qemu"
_DATA = cast(
    dict[str, Any], yaml.safe_load((Path(__file__).parent / "toolchain.yaml").read_text(encoding="utf-8"))
)
_INSTALLED = "/usr/bin/xtensa-lx106-elf-"
_BINUTILS = ("ar", "as", "ld", "nm", "objcopy", "objdump", "ranlib", "readelf", "size", "strip")


def tool(name: str) -> Path:
    """One of the programs: g++, size, ..."""
    return CACHE / "bin" / name


def library() -> Path:
    """What the compiler calls for arithmetic that the core has no instructions for."""
    return CACHE / "libpieces.a"


def version() -> str:
    """The compiler's version. Sizes can be compared only between equal ones."""
    done = subprocess.run([tool("g++"), "-dumpfullversion"], capture_output=True, text=True, check=False)
    return done.stdout.strip()


def identity() -> str:
    """A text that changes with the compiler, and is equal for all clones. The toolchain must be set up."""
    banner = subprocess.run([tool("g++"), "--version"], capture_output=True, text=True, check=False)
    return f"{_recipe()} {banner.stdout}"


def missing() -> list[str]:
    """Debian packages that are not installed."""
    packages: dict[str, str] = _DATA["packages"]
    return sorted({package for probe, package in packages.items() if not _there(probe)})


def set_up(*, again: bool = False) -> Path:
    """Sets up what the Xtensa build needs and returns its folder. Raises UserError, which says what is missing.
    `again` asks once more for a compiler that could not be had.
    """
    with alone(CACHE):
        if missing():
            if absent := not_installed(missing()):
                raise MissingPackages(absent)
            _require_packages()
        stamp = CACHE / "stamp"
        made = stamp.read_text(encoding="utf-8").split() if stamp.exists() else []
        if made[:1] != [_wanted()] or (again and made[1:] != ["newer"]):
            print("setting up the Xtensa toolchain", flush=True)
            stamp.unlink(missing_ok=True)
            newer = _make()
            stamp.write_text(f"{_wanted()} {'newer' if newer else 'installed'}\n", encoding="utf-8")
    return CACHE


def _make() -> bool:
    """Makes everything anew, but for what was fetched before. Whether the compiler is the newer one."""
    _get_sources()
    shutil.rmtree(CACHE / "made", ignore_errors=True)
    (CACHE / "made").mkdir()
    _build_config()
    compiler = _newer_compiler()
    _write_tools(compiler)
    _build_library()
    return compiler is not None


def _require_packages() -> None:
    """Raises UserError if an installed package lacks a file that it should have."""
    packages: dict[str, str] = _DATA["packages"]
    lacking = [f"{package} has no {probe}" for probe, package in packages.items() if not _there(probe)]
    if lacking:
        raise UserError(f"{'; '.join(lacking)}: check that this system is Debian {_DATA['release']}")


def _there(probe: str) -> bool:
    return Path(probe).exists() if probe.startswith("/") else shutil.which(probe) is not None


def _wanted() -> str:
    """A digest of the toolchain's recipe and of its place, which its programs know."""
    return hashlib.sha256(bytes(CACHE) + _recipe().encode()).hexdigest()


def _recipe() -> str:
    """A digest of everything that the toolchain is made from."""
    here = Path(__file__).parent
    parts = [Path(__file__), here.parent / "debian.py", here / "toolchain.yaml", _PLATFORM / "core_config.c"]
    return hashlib.sha256(b"".join(part.read_bytes() for part in parts)).hexdigest()


# --- sources


def _get_sources() -> None:
    """Fills `sources` with the pinned files. An archive is opened only if the shared cache lacks one of its files."""
    (CACHE / "sources").mkdir(exist_ok=True)
    for source in _DATA["sources"]:
        for name, entry in source["files"].items():
            if content := shared_cache.load(entry["sha256"]):
                (CACHE / "sources" / name).write_bytes(content)
        if not _extracted(source):
            _extract(source)


def _digest(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def _extracted(source: dict[str, Any]) -> bool:
    """Whether an earlier run has extracted these files."""
    folder = CACHE / "sources"
    return all(
        (folder / name).exists() and _digest(folder / name) == entry["sha256"]
        for name, entry in source["files"].items()
    )


def _extract(source: dict[str, Any]) -> None:
    """Extracts the named files from an archive and checks their digests."""
    archive = Path(source["archive"])
    downloaded = not archive.is_absolute()
    if downloaded:
        archive = _source_package(source["archive"])
    wanted = {entry["path"]: (name, entry["sha256"]) for name, entry in source["files"].items()}
    with tarfile.open(archive) as tar:
        for member in tar:
            path = member.name.partition("/")[2]  # below the archive's one folder
            content = tar.extractfile(member) if path in wanted else None
            if content is None:
                continue
            name, digest = wanted.pop(path)
            data = content.read()
            if hashlib.sha256(data).hexdigest() != digest:
                raise UserError(_different(archive, member.name, data, digest))
            (CACHE / "sources" / name).write_bytes(data)
            shared_cache.store(digest, data)
            if not wanted:
                break
    if wanted:
        raise UserError(f"{archive} does not contain {', '.join(sorted(wanted))}")
    if downloaded:
        shutil.rmtree(archive.parent)


def _different(archive: Path, member: str, data: bytes, digest: str) -> str:
    """The message about a file whose digest is not the expected one."""
    return (
        f"{archive.name}: {member} has SHA-256 {hashlib.sha256(data).hexdigest()}, but {digest} was expected. "
        f"If a new point release of Debian {_DATA['release']} changed it, look at the change and put the new digest "
        "into kube32_build/compile/toolchain.yaml"
    )


def _source_package(name: str) -> Path:
    """The archive of the emulator's source package."""
    package, release = _DATA["source_package"], _DATA["release"]
    if shutil.which("apt-get") is None:
        raise UserError(
            f"the source package {package} of Debian {release} is needed, and there is no apt-get: build this on "
            "Debian 12, or copy build/toolchain/xtensa from a machine that has it"
        )
    found = debian.fetch_source(package, release, CACHE / "apt")
    if CACHE / "apt" / name not in found:
        raise UserError(
            f"apt-get downloaded {', '.join(path.name for path in found) or 'no archive'} for the source "
            f"package {package}, but {name} was expected: Debian {release} has a new version; put it into "
            "kube32_build/compile/toolchain.yaml with the digests of its files"
        )
    return CACHE / "apt" / name


# --- programs


def _build_config() -> None:
    """The shared object that tells compiler and binutils what the core has."""
    sources, made = CACHE / "sources", CACHE / "made"
    tables = (sources / "xtensa-modules.c.inc").read_text(encoding="utf-8")
    private, public = "static xtensa_isa_internal xtensa_modules", "xtensa_isa_internal xtensa_modules"
    modules = made / "modules.c"
    modules.write_text(tables.replace(private, public), encoding="utf-8")
    run(
        [
            *("gcc", "-shared", "-fPIC", "-O1", "-w", f"-I{sources}", "-include", "stdint.h"),
            *("-include", str(sources / "ansidecl.h"), "-o", str(CACHE / "xtensa-core.so")),
            *(str(_PLATFORM / "core_config.c"), str(modules)),
        ]
    )


def _newer_compiler() -> Path | None:
    """The folder of the newer compiler's programs; None, with a sentence why, where it cannot be had."""
    newer = _DATA["newer"]
    folder = CACHE / "newer"
    programs = folder / "root" / "usr" / "bin"
    place, complete = (
        str(folder.resolve()),
        folder / "complete",
    )  # the programs know where their libraries are
    try:
        if not complete.exists() or complete.read_text(encoding="utf-8") != place:
            root = debian.unpack(newer["packages"], newer["release"], folder)
            compilers = [path for pattern in newer["programs"] for path in sorted(root.glob(pattern))]
            debian.use_own_libraries(root, [path for path in compilers if not path.is_symlink()])
            run([str(programs / "xtensa-lx106-elf-g++"), "--version"])
            complete.write_text(place, encoding="utf-8")
    except (UserError, OSError) as error:
        shutil.rmtree(folder, ignore_errors=True)
        why = str(error).splitlines()[-1]
        print(
            f"the compiler of Debian {newer['release']} is unavailable ({why}); using the Debian "
            f"{_DATA['release']} compiler, which generates no hardware loops, floating-point instructions or "
            "atomic instructions. Run kube32-build toolchain to retry",
            flush=True,
        )
        return None
    return programs


def _write_tools(newer: Path | None) -> None:
    """The programs by their short names, each with what it needs to know about the core."""
    tools = CACHE / "bin"
    shutil.rmtree(tools, ignore_errors=True)
    tools.mkdir()
    for name in _BINUTILS:
        _write_tool(tools / name, [f"{_INSTALLED}{name}"])
    prefix = f"{newer}/xtensa-lx106-elf-" if newer else _INSTALLED
    compiler = [f"-B{tools}/", "-mabi=windowed", *(f"-isystem{path}" for path in _DATA["includes"]["c"])]
    libraries = ["-nostdinc++", *(f"-isystem{path}" for path in _DATA["includes"]["c++"])]
    if newer:
        # A word of the newer compiler's own, and a name in the library that is older.
        libraries.append("-D__remove_cv=__remove_cv_")
    _write_tool(tools / "gcc", [f"{prefix}gcc", *compiler])
    _write_tool(tools / "g++", [f"{prefix}g++", *libraries, *compiler])


def _write_tool(path: Path, command: list[str]) -> None:
    config = shlex.quote(str(CACHE / "xtensa-core.so"))
    path.write_text(
        f'#!/bin/sh\nXTENSA_GNU_CONFIG={config} exec {shlex.join(command)} "$@"\n', encoding="utf-8"
    )
    path.chmod(0o755)


def _build_library() -> None:
    """The compiler's arithmetic, little-endian and windowed."""
    sources, made = CACHE / "sources", CACHE / "made"
    config = (sources / "xtensa-config.lx106.h").read_text(encoding="utf-8")
    for name, old, new in (
        ("XCHAL_HAVE_BE", "1", "0"),
        ("XSHAL_ABI", "XTHAL_ABI_CALL0", "XTHAL_ABI_WINDOWED"),
    ):
        config = config.replace(f"#define {name}\t\t\t{old}", f"#define {name}\t\t\t{new}")
    (made / "xtensa-config.h").write_text(config, encoding="utf-8")

    def assemble(piece: str) -> str:
        target = made / f"{piece}.o"
        run(
            [
                *(str(tool("gcc")), "-mlongcalls", "-mtext-section-literals"),
                *(f"-I{made}", f"-I{sources}", f"-DL{piece}"),
                *("-c", str(sources / "lib1funcs.S"), "-o", str(target)),
            ]
        )
        return str(target)

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        objects = list(pool.map(assemble, _DATA["pieces"].split()))
    library().unlink(missing_ok=True)
    run([str(tool("ar")), "rcs", str(library()), *objects])


def size_of(path: Path) -> dict[str, int]:
    """Section -> bytes of an object or program, those that are loaded."""
    done = subprocess.run([tool("size"), "-A", path], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise UserError(f"{path}: cannot be measured: {done.stderr.strip()}")
    rows = [line.split() for line in done.stdout.splitlines()]
    unloaded = (".comment", ".xt", ".note", ".debug", ".stack", ".heap")
    return {
        row[0]: int(row[1])
        for row in rows
        if len(row) == 3 and row[1].isdigit() and not row[0].startswith(unloaded)
    }
