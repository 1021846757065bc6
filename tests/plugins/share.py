"""`--share K/N` runs the Kth of N parts of the selected tests. CI runs the nightly tier in such parts."""

import argparse
import re
from collections import Counter

import pytest

# Tests of one file stay together to share its fixtures, up to this many.
SLICE = 16
# Rough costs of a slice on a new machine, in seconds of CPU time (`--cpu-time`). They only balance the shares.
FIXTURES_S, TEST_S = 12, 1
COSTLY_S = {
    "tests/bench/test_benches.py": 120,
    "tests/e2e/cli/test_image.py": 70,
    "tests/e2e/cli/test_installed.py": 120,
    "tests/e2e/durability/test_rules_upgrade.py": 200,
    "tests/e2e/durability/test_upgrade.py": 220,
    "tests/fuzz/test_fuzz.py": 560,
    "tests/kairon/host/test_host.py": 550,
    "tests/kairon/kubernetes/test_guest.py": 90,
    "tests/kairon/network/test_cloud_image.py": 500,
    "tests/kairon/test_durability.py": 90,
    "tests/kairon/test_sandboxes.py": 80,
    "tests/kairon/test_versions.py": 140,
    "tests/portability/test_boards.py": 300,
    "tests/portability/test_pods.py": 300,
    "tests/portability/test_recovery.py": 250,
}


def share(text):
    parts = re.fullmatch(r"(\d+)/(\d+)", text)
    if not parts or not 1 <= int(parts[1]) <= int(parts[2]):
        raise argparse.ArgumentTypeError(f"{text} is not K/N with K from 1 to N, such as 3/10")
    return int(parts[1]), int(parts[2])


def pytest_addoption(parser):
    parser.addoption("--share", type=share, metavar="K/N", help="Run the Kth of N parts of the tests.")


def balance(sizes, count):
    """Returns `count` sets of slices. The costliest slice is placed first, each in the cheapest share so far."""
    costs = {key: COSTLY_S.get(key[0], FIXTURES_S + TEST_S * size) for key, size in sizes.items()}
    shares = [set() for _ in range(count)]
    for key in sorted(costs, key=lambda key: (-costs[key], key)):
        min(shares, key=lambda keys: sum(map(costs.get, keys))).add(key)
    return shares


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    """Keeps one share's slices, after all other plugins have made their selection."""
    yield
    if not config.getoption("share"):
        return
    number, count = config.getoption("share")
    seen, slices = Counter(), {}
    for item in sorted(items, key=lambda item: item.nodeid):
        file = item.nodeid.partition("::")[0]
        slices[item] = (file, seen[file] // SLICE)
        seen[file] += 1
    chosen = balance(Counter(slices.values()), count)[number - 1]
    config.hook.pytest_deselected(items=[item for item in items if slices[item] not in chosen])
    items[:] = [item for item in items if slices[item] in chosen]
