"""`--share K/N` runs the Kth of N parts of the selected tests.

With `--changed-since`, as in CI, the tests that the change affects replace most of that part.
"""

import argparse
import re
from collections import Counter

import pytest

from tests.plugins import affected

# Tests of one file stay together to share its fixtures, up to this many.
SLICE = 16
# Rough costs of a slice on a new machine, in seconds of CPU time (`--cpu-time`). They only balance the shares.
FIXTURES_S, TEST_S = 12, 1
COSTLY_S = {
    "tests/bench/test_benches.py": 120,
    "tests/e2e/cli/test_image.py": 70,
    "tests/e2e/cli/test_installed.py": 120,
    "tests/e2e/cli/test_trap_projects.py": 90,
    "tests/e2e/durability/test_python_upgrade.py": 300,
    "tests/e2e/durability/test_rules_upgrade.py": 200,
    "tests/e2e/durability/test_upgrade.py": 220,
    "tests/fuzz/test_fuzz.py": 560,
    "tests/home_assistant/test_home_assistant.py": 80,
    "tests/kairon/host/test_host.py": 550,
    "tests/kairon/kubelet/test_kubelet.py": 900,
    "tests/kairon/kubernetes/test_guest.py": 90,
    "tests/kairon/network/test_cloud_image.py": 500,
    "tests/kairon/test_durability.py": 90,
    "tests/kairon/test_sandboxes.py": 80,
    "tests/kairon/test_versions.py": 140,
    "tests/portability/test_boards.py": 300,
    "tests/portability/test_pods.py": 300,
    "tests/portability/test_recovery.py": 250,
}
# What CI can spend on the affected tests, and on its small share.
BUDGET_S = 560
SMALL_SHARE_S = 60


def share(text):
    parts = re.fullmatch(r"(\d+)/(\d+)", text)
    if not parts or not 1 <= int(parts[1]) <= int(parts[2]):
        raise argparse.ArgumentTypeError(f"{text} is not K/N with K from 1 to N, such as 3/10")
    return int(parts[1]), int(parts[2])


def pytest_addoption(parser):
    parser.addoption("--share", type=share, metavar="K/N", help="Run the Kth of N parts of the tests.")
    parser.addoption("--changed-since", metavar="COMMIT", help="With --share: prefer the affected tests.")


def cost(key, sizes):
    return COSTLY_S.get(key[0], FIXTURES_S + TEST_S * sizes[key])


def balance(sizes, count):
    """Returns `count` sets of slices. The costliest slice is placed first, each in the cheapest share so far."""
    costs = {key: cost(key, sizes) for key in sizes}
    shares = [set() for _ in range(count)]
    for key in sorted(costs, key=lambda key: (-costs[key], key)):
        min(shares, key=lambda keys: sum(map(costs.get, keys))).add(key)
    return shares


def within(budget_s, keys, sizes, turn):
    """The slices that fit a budget. `turn`, from 0 to below 1, says where in their order to begin."""
    keys = sorted(keys)
    first = int(turn * len(keys))
    chosen = set()
    for key in keys[first:] + keys[:first]:
        if cost(key, sizes) <= budget_s:
            chosen.add(key)
            budget_s -= cost(key, sizes)
    return chosen


def for_change(names, sizes, number, count):
    """The slices for the changed files `names`, which are None if unknown, and the lines that report them."""
    patterns, unclassified = affected.classify(["an unknown change"] if names is None else names)
    wanted = {key for key in sizes if affected.matches(key[0], patterns)}
    affordable = {key: size for key, size in sizes.items() if cost(key, sizes) <= BUDGET_S}
    turn = (number - 1) / count
    if unclassified:
        rotating = balance(affordable, count)[number - 1]
        left_s = 0
        title = f"Share {number}/{count}, because no area has {unclassified[0]}"
    else:
        rotating = within(SMALL_SHARE_S, affordable.keys() - wanted, sizes, turn)
        left_s = BUDGET_S
        title = "Small rotating share"
    extra = within(left_s, wanted - rotating, sizes, turn)
    groups = {
        title: rotating,
        "Affected by the change": extra,
        "Affected, but over the time budget and left to the nightly workflow": wanted - rotating - extra,
    }
    lines = [
        f"{name}: {' '.join(sorted({key[0] for key in keys})) or 'none'}" for name, keys in groups.items()
    ]
    return rotating | extra, lines


def report(config):
    """A worker of pytest-xdist cannot print, so its report travels with its output."""
    return vars(config).get("workeroutput", vars(config)).setdefault("selection", [])


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node):
    if lines := getattr(node, "workeroutput", {}).get("selection"):
        report(node.config)[:] = lines


def pytest_terminal_summary(terminalreporter, config):
    for line in report(config):
        terminalreporter.write_line(line)


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    """Keeps one share's slices, after all other plugins have made their selection."""
    yield
    if not config.getoption("share"):
        if config.getoption("changed_since") is not None:
            raise pytest.UsageError("--changed-since needs --share")
        return
    number, count = config.getoption("share")
    seen, slices = Counter(), {}
    for item in sorted(items, key=lambda item: item.nodeid):
        file = item.nodeid.partition("::")[0]
        slices[item] = (file, seen[file] // SLICE)
        seen[file] += 1
    sizes = Counter(slices.values())
    base = config.getoption("changed_since")
    if base is None:
        chosen = balance(sizes, count)[number - 1]
    else:
        chosen, lines = for_change(affected.changed_files(config.rootpath, base), sizes, number, count)
        report(config).extend(lines)
    config.hook.pytest_deselected(items=[item for item in items if slices[item] not in chosen])
    items[:] = [item for item in items if slices[item] in chosen]
