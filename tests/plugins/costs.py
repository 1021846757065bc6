"""The recorded CPU time of each test file in each tier. `--record-costs` updates it."""

from collections import Counter

from kube32.system.disk import write_atomic
from tests.plugins.tiers import tier_of

TABLE = "tests/costs.tsv"
HEADER = "file\ttier\tcpu_s"
# What a file without a record is assumed to take.
ASSUMED_S = {"fast": 1, "medium": 2, "slow": 20, "nightly": 90}


def group_of(item):
    """A group is the tests of one file in one tier. They share fixtures, so they are selected together."""
    return item.nodeid.partition("::")[0], tier_of(item)


def read(root):
    table = root / TABLE
    lines = table.read_text(encoding="utf-8").splitlines()[1:] if table.exists() else []
    return {(file, tier): float(seconds) for file, tier, seconds in map(str.split, lines)}


def of_items(root, items):
    """The seconds of each group that these tests belong to."""
    recorded = read(root)
    groups = {group_of(item) for item in items}
    return {(file, tier): recorded.get((file, tier), ASSUMED_S[tier]) for file, tier in groups}


def record(root, reports):
    """Replaces the rows of the groups in which a test has passed, and drops those of deleted files."""
    passed = {report.nodeid for report in reports if report.when == "call" and report.passed}
    measured = Counter()
    ran = set()
    for report in reports:
        properties = dict(report.user_properties)
        if "processor_s" in properties:
            group = tuple(properties["group"])
            measured[group] += properties["processor_s"]
            if report.nodeid in passed:
                ran.add(group)
    rows = read(root) | {group: measured[group] for group in ran}
    lines = [HEADER]
    for (file, tier), seconds in sorted(rows.items()):
        if (root / file).exists():
            lines.append(f"{file}\t{tier}\t{max(seconds, 0.1):.1f}")
    write_atomic(root / TABLE, ("\n".join(lines) + "\n").encode(), mode=0o644)
