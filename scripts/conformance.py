"""make conformance: runs `kube32-cli conformance` against temporary clusters with the firmware as control plane.

--jobs N sets the number of clusters, and --devkit-heap gives their control planes the heap of a devkit. Other arguments
are passed to the command. A run of all scenarios with --junit also fails if none of them has reached one of the
contract's routes.
"""

import argparse
import os
from xml.etree import ElementTree

from kube32_build.compile.build import build
from measure.cluster import JOBS, FirmwareCluster, compare

from kube32.boards.cluster_limits import PROFILE
from kube32.conformance.routes import contract_routes


def check_routes(arguments: list[str]) -> int:
    """Reads the routes that the run has reached from its report. Returns an exit code."""
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    for option in ("--junit", "--only", "--node", "--scenarios"):
        parser.add_argument(option)
    options = parser.parse_known_args(arguments)[0]
    if (
        not options.junit
        or options.only
        or options.node
        or options.scenarios
        or {"--list", "--help", "--quick"} & {*arguments}
    ):
        return 0
    properties = ElementTree.parse(options.junit).iterfind(".//property[@name='routes']")
    reached = {route for one in properties for route in one.attrib["value"].split()}
    if missing := sorted(contract_routes(PROFILE) - reached):
        print(f"No scenario reaches these routes of the contract; add one: {', '.join(missing)}")
    return int(bool(missing))


def main() -> int:
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("--jobs", type=int, default=JOBS)
    parser.add_argument("--devkit-heap", action="store_true")
    options, arguments = parser.parse_known_args()
    program = os.environ.get("KUBE32_NODE_PROGRAM") or str(build("native", target="k32node") / "k32node")
    devkit = str(build("devkit", target="k32node") / "k32node") if options.devkit_heap else program
    clusters = [FirmwareCluster([program], control_plane=[devkit]) for _ in range(max(1, options.jobs))]
    return compare(clusters, arguments) or check_routes(arguments)


if __name__ == "__main__":
    raise SystemExit(main())
