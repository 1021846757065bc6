"""Bench "python": x86-64 instructions of Python in the firmware's interpreter, relative to native MicroPython.

Both run the same compiled file with the same heap, and the count of an empty program is subtracted. The native
program is Debian 13's build of the same version. The profiles are kept in build/bench/python.
"""

import ast
import shutil
import statistics
import sys
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import quote, unquote

from kube32_build import debian
from kube32_build.compile.build import build

from bench import python_pins
from bench.callgrind import Profile
from bench.harness import OUTPUT, Report, sized
from bench.programs import BenchFailed, output
from kube32.console.errors import UserError
from kube32.contract import limits_for
from kube32.python import runtime
from kube32.python.builder import source
from kube32.python.packing import archive, library, private_modules
from kube32.python.source.references import references_of

MEMORY_BYTES = 256 << 10
HEAP_BYTES = 238 << 10  # what that leaves beside the runtime's data and stacks
AIM = 5.0
_FOLDER = OUTPUT / "python"
_SUITE = "tests/perf_bench/"
# From MicroPython's own suite. The runtime was tuned on bench/python_programs and the first of these only.
_TUNED_ON = "misc_pystone"
_PARAMETERS = {
    _TUNED_ON: "(300,)",
    "bm_chaos": "(0.25, 50, 50, 50, 50, 1234)",
    "bm_fannkuch": "(6,)",
    "bm_float": "(2, 250)",
    "bm_hexiom": "(1, 10, DESCENDING, Done.FIRST_STRATEGY)",
    "bm_nqueens": "(1, 6)",
    "bm_pidigits": "(1, 65)",
    "bm_wordcount": "(8,)",
    "misc_aes": "(2, 32)",
    "misc_raytrace": "(6, 6, 2)",
}
# These load their modules as applications do. The others are in bench/python_applications.
_CORE_PARAMETERS = {
    "core_str": "(4,)",
    "core_yield_from": "(2000,)",
    "core_qstr": "(400,)",
    "core_locals": "(2,)",
}
_APPLICATIONS = {
    "applications that it was tuned on": (
        "routes",
        "reports",
        "pressure_driver",
        "core_str",
        "core_yield_from",
    ),
    "other applications": ("dates", "drawing", "power_driver", "core_qstr", "core_locals"),
}
_DRIVERS = {"pressure_driver": "micropython-bmp581==0.1.3", "power_driver": "micropython-ina228==0.1.0"}


def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report(
        "python", "Instructions of Python pods on the firmware's interpreter, relative to native MicroPython"
    )
    python_pins.measure(report)
    if shutil.which("valgrind") is None:
        print("no figures of valgrind: it is not installed; run `make deps`")
        return report.finish()
    try:
        native = _native()
    except UserError as missing:
        print(f"no figures of MicroPython: {missing}")
        return report.finish()
    core = build("native", target="k32core") / "k32core"
    empty = _counts("empty", "", core, native)
    for title, programs in (_programs() | _applications()).items():
        ratios = []
        for name, text in sized(list(programs.items()), list(programs.items())[:1]):
            ours, theirs = (
                count - base for count, base in zip(_counts(name, text, core, native), empty, strict=True)
            )
            ratios.append(ours / theirs)
            report.add(name, ratios[-1], "x", note=f"of {theirs / 1e6:.1f} million")
        report.add(f"geomean, {title}", statistics.geometric_mean(ratios), "x", aim=AIM)
    size = len(runtime.runtime().data)
    report.add(
        "size of the runtime",
        size,
        "bytes",
        note=f"{limits_for('board').module_bytes - size} below the limit",
    )
    return report.finish()


def _from_suite(parameters: dict[str, str]) -> dict[str, str]:
    files = source.files_of(source.archive(), [_SUITE])
    return {
        name: files[f"{_SUITE}{name}.py"].decode() + f"\nbm_setup({values})[0]()\nprint('done')\n"
        for name, values in parameters.items()
    }


def _applications() -> dict[str, dict[str, str]]:
    own = Path(__file__).with_name("python_applications").glob("*.py")
    texts = {file.stem: file.read_text(encoding="utf-8") for file in own} | _from_suite(_CORE_PARAMETERS)
    return {title: {name: texts[name] for name in names} for title, names in _APPLICATIONS.items()}


def _imported(name: str, text: str) -> dict[str, bytes]:
    """The compiled modules of a program: those of the library, or a driver from PyPI."""
    if name not in _DRIVERS:
        paths = library.reached({"main.py": references_of(ast.parse(text), "main.py")})
        modules = private_modules.packed({path: library.compiled(path) for path in paths})
        if name == "dates":  # it measures a private module of the library
            modules["_calendar.py"] = library.compiled("_calendar.py")
        return modules
    folder = runtime.cache_dir() / "drivers" / _DRIVERS[name]
    if not folder.exists():
        output(
            [
                sys.executable,
                "-m",
                "pip",
                "install",
                "--no-deps",
                "--only-binary=:all:",
                f"--target={folder}",
                _DRIVERS[name],
            ]
        )
    files = {file.relative_to(folder).as_posix(): file for file in folder.rglob("*.py")}
    return {
        path: runtime.compiler().compile(path, file.read_text(encoding="utf-8"))
        for path, file in files.items()
    }


def _programs() -> dict[str, dict[str, str]]:
    suite = _from_suite(_PARAMETERS)
    own = sorted(Path(__file__).with_name("python_programs").glob("*.py"))
    tuned = {file.stem: file.read_text(encoding="utf-8") for file in own} | {_TUNED_ON: suite.pop(_TUNED_ON)}
    return {"programs that it was tuned on": tuned, "other programs": suite}


def _native() -> list[str]:
    """The command. It brings the C library of its Debian release. Raises UserError."""
    root = runtime.cache_dir() / "native" / "root"
    if not (root / "usr/bin/micropython").exists():
        debian.unpack(
            ["micropython", "libc6", "libffi8", "libmbedtls21", "libmbedcrypto16", "libmbedx509-7"],
            "trixie",
            root.parent,
        )
    loader = next(root.glob("usr/lib/*-linux-gnu*/ld-linux*.so.*"))
    command = [str(loader), "--library-path", str(loader.parent), str(root / "usr/bin/micropython")]
    if source.VERSION not in (version := output([*command, "--version"])):
        raise UserError(f"Debian has {version.strip()}, not {source.VERSION}")
    return [*command, "-X", f"heapsize={HEAP_BYTES}"]


def session(folder: Path, programs: list[str], memory_bytes: int, stack_bytes: int = 0) -> Path:
    """Writes a script for `k32core script` that starts each packed program in a new pod, and prints its log."""
    module, script = folder / "runtime.wasm", folder / "session.txt"
    # A session has only the volume /data. The path keeps its end, which the linker shares with the name `code`.
    module.write_bytes(runtime.runtime().data.replace(b"/python/code", b"/data/pycode"))
    start = f"module {quote(str(module))} pod memory={memory_bytes} stack={stack_bytes}"
    lines = (f"{start}\nput pycode {quote(program)}\nbegin\nsaid\n" for program in programs)
    script.write_text("".join(lines), encoding="utf-8")
    return script


def tuning_scripts(folder: Path) -> Iterator[list[str]]:
    """The commands of such a script for each program that the runtime is tuned on."""
    tuned, _ = _programs().values()
    for name, text in tuned.items():
        code = runtime.compiler().compile("main.py", text)
        packed = archive.program({"main.py": code} | _imported(name, text))
        yield session(folder, [packed], MEMORY_BYTES).read_text(encoding="utf-8").splitlines()


def logs_of(printed: str) -> list[list[str]]:
    """The log of each pod, from the output of such a script."""
    said = [line.split()[2::2] for line in printed.splitlines() if line.startswith("said")]
    return [["" if word == "%" else unquote(word) for word in words] for words in said]


def _counts(name: str, text: str, core: Path, native: list[str]) -> tuple[int, int]:
    """Ours and theirs."""
    _FOLDER.mkdir(parents=True, exist_ok=True)
    code = runtime.compiler().compile("main.py", text)
    (_FOLDER / "program.mpy").write_bytes(code)
    modules = _imported(name, text)
    for path, compiled in modules.items():
        if path != "time.py":  # the native program has its own
            (_FOLDER / path).parent.mkdir(exist_ok=True)
            (_FOLDER / path).with_suffix(".mpy").write_bytes(compiled)
    (_FOLDER / "_k32.mpy").write_bytes(runtime.compiler().compile("_k32.py", "def hook(*_): pass"))
    script = session(_FOLDER, [archive.program({"main.py": code} | modules)], MEMORY_BYTES)
    ours, printed = _count(f"{name}.pod", [str(core), "script", str(script)])
    theirs, expected = _count(f"{name}.native", [*native, "-m", "program"])
    if logs_of(printed) != [expected.splitlines()]:
        raise BenchFailed(f"{name} prints {logs_of(printed)} in a pod, and {expected!r} natively")
    return ours, theirs


def _count(name: str, command: list[str]) -> tuple[int, str]:
    profile = _FOLDER / f"{name}.out"
    printed = output(
        ["valgrind", "--tool=callgrind", f"--callgrind-out-file={profile}", *command], folder=_FOLDER
    )
    return Profile.read(profile).total, printed
