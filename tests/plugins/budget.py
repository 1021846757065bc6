"""`--budget SECONDS` selects the tests that CI runs after the fast tier, by their recorded CPU time."""

import hashlib
from fnmatch import fnmatchcase

import pytest

from tests.plugins import affected, costs

# The Device guarantees, the power cuts and the released data.
ALWAYS = (
    "tests/devices/*",
    "tests/powercut/*",
    "*/test_power_*",
    "*/test_released_*",
    "*/test_releases.py",
    "*/test_golden_*",
)
# So many consecutive rotations cover the slow tier, whatever the budget.
ROTATIONS = 3
LEFT_OUT = "Left out"


def pytest_addoption(parser):
    parser.addoption("--budget", type=int, metavar="SECONDS", help="Select tests for this much CPU time.")
    parser.addoption("--rotation", type=int, metavar="N", help="With --budget: the number of this run.")
    parser.addoption("--changed-since", metavar="COMMIT", help="With --budget: the base of the change.")


def pytest_configure(config):
    for name in ("--rotation", "--changed-since"):
        if config.getoption(name) is not None and config.getoption("budget") is None:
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


def select(seconds, budget_s, rotation, changed_files, affected_files):
    """Sorts the groups of `seconds` under the reason why each runs, or under LEFT_OUT."""
    remaining = dict(seconds)
    selection = {}

    def take(reason, groups, *, must_fit=True):
        nonlocal budget_s
        selection[reason] = []
        for group in groups:
            if group not in remaining or (must_fit and seconds[group] > budget_s):
                continue
            budget_s -= remaining.pop(group)
            selection[reason].append(group)

    cheapest_first = sorted(seconds, key=lambda group: (seconds[group], group))
    take("Always", filter(is_required, seconds), must_fit=False)
    take("Reserved share", [group for group in seconds if has_its_turn(group, rotation)], must_fit=False)
    take("Changed", [group for group in cheapest_first if group[0] in changed_files])
    take("Affected", [group for group in cheapest_first if group[0] in affected_files])
    take("In rotation", sorted(cheapest_first, key=lambda group: _hash(f"{rotation} {group}")))
    selection[LEFT_OUT] = sorted(remaining)
    return selection


def describe(selection, seconds, affected_files):
    for reason, groups in selection.items():
        yield f"{reason}: {len(groups)} file(s), {sum(map(seconds.get, groups)):.0f} s of CPU time"
    for file, tier in selection[LEFT_OUT]:
        yield f"  {file} ({tier}{', affected' if file in affected_files else ''})"


def report(config):
    """A worker of pytest-xdist cannot print, so its report travels with its output."""
    return vars(config).get("workeroutput", vars(config)).setdefault("selection", [])


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node):
    if lines := getattr(node, "workeroutput", {}).get("selection"):
        report(node.config)[:] = lines


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_terminal_summary(terminalreporter, config):
    """Comes before the failures, because long logs are read from the end."""
    for line in report(config):
        terminalreporter.write_line(line)
    return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    """Applies the budget after all other plugins have made their selection."""
    yield
    budget_s = config.getoption("budget")
    if budget_s is None:
        return
    root = config.rootpath
    changed = affected.changed_files(root, config.getoption("changed_since"))
    if changed is None:
        report(config).append("git cannot find the base of the change, so no test counts as affected.")
        changed = []
    seconds = costs.of_items(root, items)
    affected_files = affected.tests_for(root, changed)
    selection = select(seconds, budget_s, config.getoption("rotation") or 0, changed, affected_files)
    report(config).extend(describe(selection, seconds, affected_files))
    left_out = set(selection[LEFT_OUT])
    config.hook.pytest_deselected(items=[item for item in items if costs.group_of(item) in left_out])
    items[:] = [item for item in items if costs.group_of(item) not in left_out]
