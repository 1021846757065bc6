"""The recorded CPU time of each test file in each tier.

`python -m tests.plugins.costs FILE...` merges the files that `--costs-to` has written into the table.
"""

import argparse
from collections import Counter
from pathlib import Path

from kube32.system.disk import write_atomic
from tests.plugins.tiers import tier_of

TABLE = "tests/costs.tsv"
HEADER = "file\ttier\tcpu_s"
# A file without a row is assumed to cost more than 19 in 20 of its tier's files.
ASSUMED_S = {"fast": 2, "medium": 4, "slow": 30, "nightly": 300}


def group_of(item):
    """A group is the tests of one file in one tier. They share fixtures, so they are selected together."""
    return item.nodeid.partition("::")[0], tier_of(item)


def read(table):
    lines = table.read_text(encoding="utf-8").splitlines()[1:] if table.exists() else []
    return {(file, tier): float(seconds) for file, tier, seconds in map(str.split, lines)}


def of_items(root, items):
    """The seconds of each group that these tests belong to."""
    recorded = read(root / TABLE)
    groups = {group_of(item) for item in items}
    return {(file, tier): recorded.get((file, tier), ASSUMED_S[tier]) for file, tier in groups}


def measured(reports):
    """The seconds of each group in which a test has passed and none has failed, because a failure cuts a test short."""
    passed = {report.nodeid for report in reports if report.when == "call" and report.passed}
    failed = {report.nodeid for report in reports if report.failed}
    seconds = Counter()
    groups = {}
    for report in reports:
        properties = dict(report.user_properties)
        if "processor_s" in properties:
            groups[report.nodeid] = tuple(properties["group"])
            seconds[groups[report.nodeid]] += properties["processor_s"]
    complete = {*map(groups.get, passed)} - {*map(groups.get, failed)}
    return {group: seconds[group] for group in seconds.keys() & complete}


def write(table, rows):
    lines = [f"{file}\t{tier}\t{max(seconds, 0.1):.1f}" for (file, tier), seconds in sorted(rows.items())]
    table.parent.mkdir(parents=True, exist_ok=True)
    write_atomic(table, "\n".join([HEADER, *lines, ""]).encode(), mode=0o644)


def main():
    parser = argparse.ArgumentParser(
        description=f"Merge measured costs into {TABLE}, and drop deleted files."
    )
    parser.add_argument("files", nargs="*", type=Path, metavar="FILE", help="a file from pytest --costs-to")
    rows = read(Path(TABLE))
    for file in parser.parse_args().files:
        if not file.exists():
            parser.error(f"{file} does not exist")
        rows |= read(file)
    write(Path(TABLE), {group: seconds for group, seconds in rows.items() if Path(group[0]).exists()})


if __name__ == "__main__":
    main()
