"""make conformance-coverage: reports the firmware lines that the conformance scenarios execute.

Other arguments, such as --only, are passed to `kube32-cli conformance`. A run of all scenarios fails if the coverage
of a part is below its floor.
"""

import argparse
import shutil
import sys
import tempfile
from pathlib import Path

from kube32_build.system_packages import MissingPackages
from measure.cluster import JOBS

from kube32.console.errors import UserError
from measure import build, lines, record

# Percent of lines. They leave a margin, because some lines depend on timing.
FLOORS = {
    "api": 96,
    "controllers": 94,
    "kubelet": 91,
    "proxy": 94,
    "mqtt": 94,
    "hardware": 94,
    "wasm/abi": 98,
    "sockets": 93,
    "files": 93,
    "devices": 95,
    "usb-link": 91,
    "shrinking-pool": 90,
}


def report(files: dict[str, lines.File], *, is_complete: bool) -> int:
    """Prints the table. Returns an exit code."""
    print(f"{'Part':16}{'Lines':>7}{'Executed':>10}{'Floor':>7}")
    below = []
    for part, (executed, total) in lines.totals(files).items():
        print(f"{part:16}{total:7}{executed / total:10.1%}{FLOORS[part]:6}%")
        if is_complete and 100 * executed < FLOORS[part] * total:
            below.append(part)
    if below:
        print(f"Coverage is below the floor in {', '.join(below)}: add scenarios for the new code")
    return int(bool(below))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--add", action="store_true", help="add to the earlier results, for use with --only")
    parser.add_argument("--no-build", action="store_true", help="use the last build")
    parser.add_argument("--jobs", type=int, default=JOBS, help="number of clusters")
    parser.add_argument("--results", type=Path, default=record.RESULTS, metavar="DIR")
    parser.add_argument(
        "--show",
        metavar="PREFIX",
        help="run nothing, and list the lines of these files, such as kubelet/, that were not executed (-) "
        "or whose condition was always true (T) or false (F)",
    )
    options, arguments = parser.parse_known_args()
    if not (shutil.which("llvm-cov") and shutil.which("llvm-profdata")):
        raise MissingPackages(["llvm"])
    if not options.no_build and options.show is None:
        build.refresh()
    stored, code = options.results / "lines.json", 0
    is_partial = any(word.startswith(("--only", "--node")) for word in arguments)
    is_listing = bool({"--list", "--help"} & {*arguments})
    with tempfile.TemporaryDirectory(prefix="kube32-measured-") as folder:
        latest = build.latest(Path(folder))
        if options.show is None:
            code = record.record(latest, max(1, options.jobs), arguments, options.results, add=options.add)
            has_run = code <= 1 and not is_listing
            if has_run and (not is_partial or record.DEVKIT_AREA in arguments):
                devkit = build.with_devkit_heap(Path(folder))
                code = max(code, record.add_devkit_area(latest, devkit, options.results))
    if code > 1 or is_listing:
        return code
    if not stored.exists():
        raise UserError(f"{options.results} has no results yet: omit --show")
    files = lines.load(stored)
    if options.show is not None:
        for path in sorted(path for path in files if path.startswith(options.show)):
            for row in lines.listing(path, files[path], latest.sites):
                print(row)
    else:
        missed = options.results / "missed.txt"
        missed.write_text("".join(f"{row}\n" for row in lines.summary(files)), encoding="utf-8")
        print(f"The lines that were not executed are listed in {missed}")
    return report(files, is_complete=options.show is None and not is_partial) or code


if __name__ == "__main__":
    try:
        sys.exit(main())
    except UserError as error:
        sys.exit(str(error))
