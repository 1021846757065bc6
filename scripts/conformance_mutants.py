"""make conformance-mutants: how many of a seeded sample of firmware mutants the conformance scenarios report."""

import argparse
import asyncio
import multiprocessing
import random
import sys
import tempfile
from functools import partial
from pathlib import Path

from measure.cluster import JOBS
from measure.parts import PARTS, PREFIXES
from measure.search import Search, reaching
from measure.sites import Site
from measure.trials import Trials

from kube32.cli.reported_runs import until_signal
from kube32.conformance.scenario import all_scenarios
from kube32.console.errors import UserError
from measure import build, record, sandbox


def score(latest: build.Build, sample: list[Site], results: Path, jobs: int, folder: Path) -> None:
    """Runs in its own process, which cannot leave the sandbox."""
    scenarios = {one.name: one for one in all_scenarios()}
    traces = {name: trace for name, trace in record.load_traces(results).items() if name in scenarios}
    if not traces:
        sys.exit(f"{results} has no recorded scenarios: omit --recorded")
    sandbox.enter(folder)
    search = Search(
        sample, traces, Trials(latest, scenarios.values(), traces).run, partial(print, flush=True)
    )
    if number := asyncio.run(until_signal(search.run(jobs))):
        sys.exit(128 + number)
    for name, problem in search.unusable.items():
        print(f"not used, because it fails without a mutant: {name}: {' '.join(problem.split()):.300}")
    for mutant in sorted(set(sample) - search.reported.keys(), key=lambda one: (one.path, one.line)):
        names = reaching(mutant, traces)
        print(f"survived in {len(names)} scenarios, such as {names[0]}:" if names else "not reached:", mutant)
    for title, is_refusal in (("Inverted conditions", False), ("Removed refusals", True)):
        own = [mutant in search.reported for mutant in sample if mutant.is_refusal == is_refusal]
        print(f"{title}: {sum(own)} of {len(own)} reported")
    print(f"{len(search.reported)} of {len(sample)} mutants reported by {len(traces)} scenarios")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=100, help="size of the sample")
    parser.add_argument("--part", choices=PARTS, help="draw the sample from this part only")
    parser.add_argument("--site", action="append", metavar="FILE:LINE", help="use this mutant, not a sample")
    parser.add_argument(
        "--recorded", action="store_true", help="use the last build and results of conformance-coverage"
    )
    parser.add_argument("--jobs", type=int, default=2 * JOBS, help="number of clusters")
    parser.add_argument("--results", type=Path, default=record.RESULTS, metavar="DIR")
    options = parser.parse_args()
    if min(options.count, options.jobs) < 1:
        parser.error("--count and --jobs must be at least 1")
    if not options.recorded:
        build.refresh()
    with tempfile.TemporaryDirectory(prefix="kube32-") as name:
        latest = build.latest(Path(name))
        prefixes = PARTS[options.part] if options.part else PREFIXES
        population = [one for one in latest.sites if one.path.startswith(prefixes)]
        sample = random.Random(options.seed).sample(population, min(options.count, len(population)))
        if options.site:
            sample = [one for one in latest.sites if f"{one.path}:{one.line}" in options.site]
            if unknown := set(options.site) - {f"{one.path}:{one.line}" for one in sample}:
                parser.error(f"no `if` starts at {', '.join(sorted(unknown))}; paths are within firmware/src")
        if not options.recorded and (code := record.record(latest, JOBS, [], options.results, add=False)):
            return code
        print(f"Trying {len(sample)} of {len(population)} mutants", flush=True)
        arguments = (latest, sample, options.results, options.jobs, Path(name))
        process = multiprocessing.get_context("fork").Process(target=score, args=arguments)
        process.start()
        try:
            process.join()
        except KeyboardInterrupt:  # the process got it too, and stops its nodes
            process.join()
        return process.exitcode or 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except UserError as error:
        sys.exit(str(error))
