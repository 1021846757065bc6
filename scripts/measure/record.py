"""Runs the scenarios against the measured build, and records their lines, their sites and the simulator's results."""

import pickle
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from kube32_build.steps import alone

from kube32.conformance.runner import Recording, Result
from kube32.system.disk import write_atomic
from measure import lines
from measure.build import FOLDER, Build
from measure.cluster import FirmwareCluster, compare
from measure.sites import Counts

RESULTS = FOLDER / "results"
DEVKIT_AREA = "pod-budget"
"""Its scenarios need a control plane with a devkit's heap."""


@dataclass(frozen=True, slots=True)
class Trace:
    """A scenario that matched. `sites` says how often each condition was false and true."""

    seconds: float
    sites: dict[int, tuple[int, int]]
    reference: Recording


def command(build: Build, counts: Counts, profile: str, mutants: str = "") -> list[str]:
    """The command of a node. `profile` is a pattern for LLVM_PROFILE_FILE."""
    variables = {"KUBE32_SITE_COUNTS": counts.path, "LLVM_PROFILE_FILE": profile, "KUBE32_MUTANTS": mutants}
    return ["env", *(f"{name}={value}" for name, value in variables.items()), str(build.program)]


def load_traces(results: Path) -> dict[str, Trace]:
    path = results / "traces.pickle"
    traces: dict[str, Trace] = pickle.loads(path.read_bytes()) if path.exists() else {}
    return traces


def record(build: Build, jobs: int, arguments: Sequence[str], results: Path, *, add: bool) -> int:
    """Replaces the content of `results`, or adds to it. Returns the exit code of the comparison."""
    traces: dict[str, Trace] = {}
    outcomes: set[int] = set()
    with tempfile.TemporaryDirectory(prefix="kube32-profiles-") as name:
        folder = Path(name)

        def cluster(number: int) -> FirmwareCluster:
            counts = Counts(folder / f"counts-{number}")

            def finished(result: Result) -> None:
                sites = counts.take()
                outcomes.update(_outcomes_of(sites))
                if result.reference and not result.problems:
                    traces[result.name] = Trace(result.seconds, sites, result.reference)

            return FirmwareCluster(command(build, counts, f"{folder}/%c%p-%m.profraw"), finished)

        code = compare([cluster(number) for number in range(jobs)], arguments)
        if not outcomes:
            return code
        files = lines.from_profiles(build, folder, outcomes)
    with alone(results):
        if add and (results / "lines.json").exists():
            traces = load_traces(results) | traces
            for path, earlier in lines.load(results / "lines.json").items():
                if path in files:
                    files[path].add(earlier)
        lines.save(results / "lines.json", files)
        write_atomic(results / "traces.pickle", pickle.dumps(traces), mode=0o644, durable=False)
    return code


def add_devkit_area(build: Build, devkit_program: Path, results: Path) -> int:
    """Adds the lines that the control plane executes for DEVKIT_AREA. Returns the exit code of the comparison.

    It records no traces, so no mutant is tried in these scenarios.
    """
    devkit = replace(build, program=devkit_program)
    with tempfile.TemporaryDirectory(prefix="kube32-profiles-") as name:
        folder = Path(name)
        counts = Counts(folder / "counts")
        worker = command(build, counts, f"{folder}/ignored/%c%p-%m.profraw")
        control_plane = command(devkit, counts, f"{folder}/%c%p-%m.profraw")
        code = compare([FirmwareCluster(worker, control_plane=control_plane)], ["--only", DEVKIT_AREA])
        if code > 1:
            return code
        added = lines.from_profiles(devkit, folder, _outcomes_of(counts.take()))
    with alone(results):
        files = lines.load(results / "lines.json")
        for path in files.keys() & added.keys():
            files[path].add(added[path])
        lines.save(results / "lines.json", files)
    return code


def _outcomes_of(sites: dict[int, tuple[int, int]]) -> set[int]:
    return {2 * site + value for site in sites for value in (0, 1) if sites[site][value]}
