"""`--budget SECONDS` selects the tests that CI runs after the fast tier, by their recorded CPU time."""

import hashlib
import math
from collections import Counter
from dataclasses import dataclass
from fnmatch import fnmatchcase

import pytest

from tests.plugins import affected, costs
from tests.plugins.tiers import TIERS

# The Device guarantees, the power cuts and the released data.
ALWAYS = (
    "tests/devices/*",
    "tests/powercut/*",
    "*/test_power_*",
    "*/test_released_*",
    "*/test_releases.py",
    "*/test_golden_*",
    "*/test_no_ignored_field.py",
)
# So many consecutive rotations cover the medium and slow tiers, if each has the time for its part.
ROTATIONS = 3
# The two kinds of files that do not fit: those that the change affects, and the others.
NOT_RUN = "NOT RUN"
LEFT_OUT = "Left out"
_BASE = pytest.StashKey[str]()


@dataclass(frozen=True)
class Limits:
    """CPU seconds. The changed and affected tests may use `change_s` even if that exceeds `total_s`."""

    total_s: int
    change_s: int


def pytest_addoption(parser):
    seconds = {"type": int, "metavar": "SECONDS"}
    parser.addoption("--budget", help="Select tests for this much CPU time.", **seconds)
    parser.addoption(
        "--change-budget", help="With --budget: the least time for the change's tests.", **seconds
    )
    parser.addoption("--rotation", type=int, metavar="N", help="With --budget: the number of this run.")
    parser.addoption("--changed-since", metavar="COMMIT", help="With --budget: the base of the change.")


def pytest_configure(config):
    if config.getoption("budget") is not None:
        config.stash[_BASE] = affected.find_base(config.rootpath, config.getoption("changed_since"))
        return
    for name in ("--change-budget", "--rotation", "--changed-since"):
        if config.getoption(name) is not None:
            raise pytest.UsageError(f"{name} needs --budget")


def _hash(text):
    return int.from_bytes(hashlib.sha256(text.encode()).digest()[:4])


def is_required(group):
    file, tier = group
    return tier != "nightly" and any(fnmatchcase(file, pattern) for pattern in ALWAYS)


def has_its_turn(group, rotation):
    """A file's turn depends only on its name, so new files and new costs cannot make it miss one."""
    file, tier = group
    return tier != "nightly" and _hash(file) % ROTATIONS == rotation % ROTATIONS


def select(seconds, change, limits, rotation):
    """Sorts the groups of `seconds` under the reason why each runs, or under NOT_RUN or LEFT_OUT."""
    remaining = dict(seconds)
    selection = {}
    spent_s = 0

    def take(reason, groups, limit_s=math.inf):
        nonlocal spent_s
        taken = selection.setdefault(reason, [])
        for group in groups:
            if group in remaining and spent_s + seconds[group] <= limit_s:
                spent_s += remaining.pop(group)
                taken.append(group)

    def groups_of(files):
        """The cheapest come first, so that most files fit."""
        return sorted((group for group in seconds if group[0] in files), key=lambda g: (seconds[g], g))

    take("Always", filter(is_required, seconds))
    change_limit_s = max(limits.total_s, spent_s + limits.change_s)
    take("Changed", groups_of(change.files))
    take("Affected", groups_of(change.using), change_limit_s)
    take("Affected", groups_of(change.named), change_limit_s)
    shuffled = sorted(seconds, key=lambda group: (_hash(f"{rotation} {group}"), group))
    take("In rotation", [group for group in shuffled if has_its_turn(group, rotation)], limits.total_s)
    take("In rotation", shuffled, limits.total_s)
    selection[NOT_RUN] = [group for group in groups_of(change.using | change.named) if group in remaining]
    selection[LEFT_OUT] = sorted(remaining.keys() - selection[NOT_RUN])
    return selection


def seconds_by_file(groups, seconds):
    """A worker takes a whole file, so the costliest files must start first, or one would run alone at the end."""
    totals = Counter()
    for group in sorted(groups):
        totals[group[0]] += seconds[group]
    return totals


def describe(selection, seconds):
    for reason, groups in selection.items():
        if reason != NOT_RUN:
            yield f"{reason}: {len(groups)} file(s), {sum(map(seconds.get, groups)):.0f} s of CPU time"


def describe_not_run(groups, seconds):
    """`.ci/run` repeats these lines at its end, and finds them by their first words."""
    if not groups:
        return
    yield (
        f"{NOT_RUN}: {len(groups)} file(s) that the change affects, {sum(map(seconds.get, groups)):.0f} s "
        "of CPU time, do not fit the budget. Run them by hand:"
    )
    for tier in TIERS:
        if files := sorted(file for file, its_tier in groups if its_tier == tier):
            yield " \\\n    ".join([f'make test ARGS="--tier={tier}', *files]) + '"'


def report(config, name):
    """A worker of pytest-xdist cannot print, so its report travels with its output."""
    return vars(config).get("workeroutput", vars(config)).setdefault(name, [])


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node):
    for name in ("selection", "not_run"):
        if lines := getattr(node, "workeroutput", {}).get(name):
            report(node.config, name)[:] = lines


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_terminal_summary(terminalreporter, config):
    """The summary comes before the failures, because long logs are read from the end."""
    for line in report(config, "selection"):
        terminalreporter.write_line(line)
    return (yield)


@pytest.hookimpl(trylast=True)
def pytest_unconfigure(config):
    """The tests that must be run by hand come last, after pytest's own result."""
    if not hasattr(config, "workerinput"):
        for line in report(config, "not_run"):
            print(line)


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    """Applies the budget after all other plugins have made their selection."""
    yield
    if config.getoption("budget") is None:
        return
    root, base = config.rootpath, config.stash[_BASE]
    change = affected.change_of(root, affected.changed_files(root, base))
    seconds = costs.of_items(root, items)
    limits = Limits(config.getoption("budget"), config.getoption("change_budget") or 0)
    selection = select(seconds, change, limits, config.getoption("rotation") or 0)
    report(config, "selection").append(f"The change has {len(change.files)} file(s) since {base[:9]}.")
    report(config, "selection").extend(describe(selection, seconds))
    report(config, "not_run").extend(describe_not_run(selection[NOT_RUN], seconds))
    left_out = {*selection[NOT_RUN], *selection[LEFT_OUT]}
    config.hook.pytest_deselected(items=[item for item in items if costs.group_of(item) in left_out])
    items[:] = [item for item in items if costs.group_of(item) not in left_out]
    file_s = seconds_by_file({costs.group_of(item) for item in items}, seconds)
    items.sort(key=lambda item: -file_s[costs.group_of(item)[0]])
