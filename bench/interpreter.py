"""Bench "interpreter": the firmware's interpreter on the programs of bench/workloads. CPU time against wasm3 and
wasmtime on this machine; executed instructions and sizes on an emulated Xtensa, as bytecode, as native code
and as native C.

KUBE32_BENCH_MODULES names a folder of other modules to measure instead, each with an export `run(rounds) -> i32`.
KUBE32_BENCH_XTENSA_BASELINE names the k32core.elf of another revision. wasm3 is PyPI's pywasm3. If it, a compiler or
the Xtensa toolchain is missing, that is reported and the rest is measured.
"""

import base64
import importlib.util
import os
import resource
import statistics
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import wasmtime
from kube32_build.compile import emulate, toolchain, xtensa
from kube32_build.compile.build import ROOT, build

from bench import workloads
from bench.harness import OUTPUT, Report, sized
from bench.programs import BenchFailed, output
from bench.workloads import native
from kube32.console.errors import UserError
from kube32.contract.data import load

ROUNDS = sized(9, 1)
# About so many WebAssembly instructions make one timed run.
RUN_INSTRUCTIONS = sized(100_000_000, 30_000_000)
PARTS = {
    "interpreter": ("wasm/interpreter", "wasm/far"),
    "translator": (
        "wasm/translator",
        "wasm/translator_branches",
        "wasm/translator_bulk",
        "wasm/translator_calls",
        "wasm/translator_control",
        "wasm/translator_numeric",
        "wasm/translator_reading",
        "wasm/translator_types",
        "wasm/emitter",
        "wasm/sequences",
        "wasm/ops",
    ),
    "loader": ("wasm/loader", "wasm/loader_types", "wasm/loader_code", "wasm/module"),
}
TEXT_AIM = 48 * 1024


@dataclass(frozen=True)
class Program:
    """A module, and the WebAssembly instructions of `run(1)`."""

    path: Path
    instructions: int

    @property
    def rounds(self) -> int:
        return max(1, RUN_INSTRUCTIONS // self.instructions)


def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    programs = [Program(path, _count(path)) for path in _modules()]
    core = build("native", target="k32core") / "k32core"
    report = Report("interpreter", "The firmware's interpreter, in CPU time and in Xtensa instructions")
    _native(report, core, programs)
    report.add("interp-mops", _interp_mops(core), "Mops", note="the kernel of kube32.io/interp-mops")
    _state(report, core)
    empty = _empty_module()
    report.add("call of an empty export", _call(core, empty), "ns", aim=60.0)
    try:
        toolchain.set_up()
    except UserError as missing:
        print(f"no figures of Xtensa: {missing}")
        return report.finish()
    xtensa.build()
    _emulated(report, programs)
    report.add("call of an empty export on Xtensa", _emulated_call(empty), "instructions")
    report.add("SHA-256 on Xtensa", _emulated_hash(), "instructions per byte", aim=50.0)
    _sizes(report)
    return report.finish()


def _modules() -> list[Path]:
    if folder := os.environ.get("KUBE32_BENCH_MODULES"):
        found = sorted(Path(folder).absolute().glob("*.wasm"))
    else:
        found = []
        for source in sized(workloads.SOURCES, [workloads.FOLDER / "c_device.c"]):
            try:
                found.append(workloads.module(source))
            except UserError as missing:
                print(f"no figures of {source.stem}: {missing}")
    if not found:
        raise BenchFailed(f"{folder} has no .wasm file" if folder else "no workload could be built")
    return found


def _native(report: Report, core: Path, programs: list[Program]) -> None:
    """Each program on this machine, with the engines in alternating rounds."""
    if importlib.util.find_spec("wasm3") is None:
        print("no figures of wasm3: pywasm3 is not installed (make bench installs it)")
    ratios: dict[str, list[float]] = {}
    code, translated = 0, 0
    for program in programs:
        name, rivals = program.path.stem, {"wasmtime": _wasmtime(program.path)}
        if (wasm3 := _wasm3(program.path)) is not None:
            rivals["wasm3"] = wasm3
        # From new instances, because a program may keep state between calls.
        results = {rounds: _wasmtime(program.path)(rounds) % 2**32 for rounds in (0, program.rounds)}
        ours: list[float] = []
        theirs: dict[str, list[float]] = {rival: [] for rival in rivals}
        for _ in range(ROUNDS):
            loading = _ours(core, program.path, 0, results[0])
            ours.append(_ours(core, program.path, program.rounds, results[program.rounds]) - loading)
            for rival, function in rivals.items():
                begun = time.process_time()
                function(program.rounds)
                theirs[rival].append(time.process_time() - begun)
        rates = [program.instructions * program.rounds / seconds / 1e6 for seconds in ours]
        report.add(name, statistics.median(rates), "Mops", samples=rates)
        for rival, times in theirs.items():
            samples = [one / other for one, other in zip(times, ours, strict=True)]
            ratios.setdefault(rival, []).append(statistics.median(samples))
            aim = 1.0 if rival == "wasm3" else None
            report.add(
                f"{name}, of {rival}", ratios[rival][-1], "x", aim=aim, more_is_better=True, samples=samples
            )
        sizes = output([core, "time", program.path, "run", "0"]).split()
        code += int(sizes[1])
        translated += int(sizes[3])
    for rival, found in ratios.items():
        aim = 2.0 if rival == "wasm3" else None
        report.facts[f"geomean_to_{rival}"] = statistics.geometric_mean(found)
        report.add(f"geomean_to_{rival}", statistics.geometric_mean(found), "x", aim=aim, more_is_better=True)
    report.add("translated bytes", translated / code, "per byte of WebAssembly code", aim=2.0)


def _script(lines: list[str]) -> str:
    path = OUTPUT / "script.txt"
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    return str(path)


def _ours(core: Path, path: Path, rounds: int, result: int) -> float:
    """CPU seconds of a process that loads the module and runs it."""
    script = _script(workloads.script(path, rounds))
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    printed = output([core, "script", script])
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    if printed != f"ok\nvalues i32:{result:08x}\n":
        raise BenchFailed(f"{path.name}: {printed!r} is not the result {result:08x}")
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def _wasm3(path: Path) -> Callable[[int], int] | None:
    try:
        import wasm3  # an extra of the bench
    except ImportError:
        return None
    environment = wasm3.Environment()
    runtime = environment.new_runtime(1 << 20)
    runtime.load(environment.parse_module(path.read_bytes()))
    function = runtime.find_function("run")
    function(1)  # it translates each function at its first call
    return lambda rounds: int(function(rounds))


@cache
def _compiled(path: Path) -> tuple[wasmtime.Engine, wasmtime.Module]:
    engine = wasmtime.Engine()
    return engine, wasmtime.Module(engine, path.read_bytes())


def _wasmtime(path: Path) -> Callable[[int], int]:
    engine, module = _compiled(path)
    store = wasmtime.Store(engine)
    function = wasmtime.Instance(store, module, []).exports(store)["run"]
    return lambda rounds: int(function(store, rounds))


def _interp_mops(core: Path) -> float:
    """The contract's kernel, as a node measures itself."""
    speed = load("speed.yaml")
    path = OUTPUT / "speed.wasm"
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(base64.b64decode(speed["module"]))
    rounds = output([core, "time", path, speed["export"], "200", "i32:00000000"]).splitlines()[:-1]
    nanoseconds = [int(line.split(" ")[0]) for line in rounds]
    return float(speed["iterations"] * speed["instructions"] / statistics.median(nanoseconds) * 1e3)


def _state(report: Report, core: Path) -> None:
    module = ROOT / "examples" / "counter" / "counter.wasm"
    words = output([core, "time-state", module, "32768"]).split()
    report.add("snapshot of 32 KiB", int(words[1]) / 1e6, "ms", aim=1.0)
    report.add("load of counter.wasm", int(words[3]) / 1e6, "ms")


def _empty_module() -> Path:
    path = OUTPUT / "empty.wasm"
    path.write_bytes(wasmtime.wat2wasm('(module (memory 1) (func (export "nothing")))'))
    return path


def _call(core: Path, empty: Path) -> float:
    calls = sized(10_000_000, 10_000)
    took = [int(output([core, "time-calls", empty, "nothing", str(calls)])) for _ in range(ROUNDS)]
    return statistics.median(took) / calls


def _emulated_call(empty: Path) -> float:
    """Xtensa instructions of one call: what many more take."""
    took = [
        int(output(emulate.command(["time-calls", str(empty), "nothing", calls], count=True), timeout_s=300))
        for calls in ("100", "1100")
    ]
    return (took[1] - took[0]) / 1000


def _emulated_hash() -> float:
    """Xtensa instructions for one byte of a long input."""
    kib = 256
    took = output(emulate.command(["time-hash", str(kib)], count=True), timeout_s=300).split()[0]
    return int(took) / (kib * 1024)


def _emulated(report: Report, programs: list[Program]) -> None:
    """Xtensa instructions for one of WebAssembly in each engine, and relative to the baseline."""
    baseline = os.environ.get("KUBE32_BENCH_XTENSA_BASELINE")
    each, ratios, compiled = [], [], []
    for program in programs:
        executed = _instructions(program.path, xtensa.program())
        each.append(executed / program.instructions)
        report.add(f"{program.path.stem} on Xtensa", each[-1], "per instruction")
        as_native = _instructions(program.path, xtensa.program(), " engine=native")
        compiled.append(as_native / executed)
        beside = f"{as_native:,} instead of {executed:,} as bytecode: {executed / as_native:.2f}x as fast"
        report.add(
            f"{program.path.stem} as native code", compiled[-1] * each[-1], "per instruction", note=beside
        )
        if program.path.stem in native.NAMES:
            in_c = _instructions_in_c(program.path.stem) / program.instructions
            report.add(f"{program.path.stem} as native C", in_c, "per instruction")
        if baseline:
            ratios.append(executed / _instructions(program.path, Path(baseline).absolute()))
            report.add(f"{program.path.stem} on Xtensa / baseline", ratios[-1], "x")
    report.add("geomean on Xtensa", statistics.geometric_mean(each), "per instruction")
    report.add("geomean of native code / bytecode", statistics.geometric_mean(compiled), "x", aim=0.30)
    if baseline:
        report.add("geomean on Xtensa / baseline", statistics.geometric_mean(ratios), "x", aim=0.75)


def _sizes(report: Report) -> None:
    """Text for Xtensa."""
    sizes = xtensa.sizes()
    for part, sources in PARTS.items():
        report.add(f"text of the {part}", sum(sizes[source] for source in sources), "bytes")
    whole = sum(sizes[source] for sources in PARTS.values() for source in sources)
    report.add("text of all three", whole, "bytes", aim=TEXT_AIM)


def _instructions(path: Path, core: Path, options: str = "") -> int:
    """Xtensa instructions of `run(1)`: what a process takes more than one that only loads the module."""
    lines, took = workloads.script(path, 1), []
    lines[0] += options
    for script in (lines[:1], lines):
        command = emulate.command(["script", _script(script)], count=True, program=core)
        done = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=300
        )
        if [line.partition(" ")[0] for line in done.stdout.splitlines()] != ["ok", "values"][: len(script)]:
            raise BenchFailed(f"{path.name} on Xtensa: {done.stdout}{done.stderr}")
        took.append(int(done.stderr.split()[-1]))
    return took[1] - took[0]


def _instructions_in_c(name: str) -> int:
    """The same for the workload's source, compiled by GCC with -O2."""
    elf, took = native.program(name), []
    for arguments in ([], ["run"]):
        command = emulate.command(arguments, count=True, program=elf)
        done = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=300
        )
        if done.returncode != 0:
            raise BenchFailed(f"{name} as native C on Xtensa: exit code {done.returncode}")
        took.append(int(done.stderr.split()[-1]))
    return took[1] - took[0]


def _count(path: Path) -> int:
    """WebAssembly instructions of `run(1)`, by wasmtime's fuel."""
    config = wasmtime.Config()
    config.consume_fuel = True
    config.cranelift_opt_level = "none"
    store = wasmtime.Store(wasmtime.Engine(config))
    store.set_fuel(1 << 62)
    instance = wasmtime.Instance(store, wasmtime.Module(store.engine, path.read_bytes()), [])
    before = store.get_fuel()
    instance.exports(store)["run"](store, 1)
    return int(before - store.get_fuel())
