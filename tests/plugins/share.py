"""`--share K/N` runs the Kth of N parts of the selected tests."""

import argparse
import re
from collections import Counter

import pytest

from tests.plugins import costs

# Tests of one file stay together to share its fixtures, up to this many.
SLICE = 16


def share(text):
    parts = re.fullmatch(r"(\d+)/(\d+)", text)
    if not parts or not 1 <= int(parts[1]) <= int(parts[2]):
        raise argparse.ArgumentTypeError(f"{text} is not K/N with K from 1 to N, such as 3/10")
    return int(parts[1]), int(parts[2])


def pytest_addoption(parser):
    parser.addoption("--share", type=share, metavar="K/N", help="Run the Kth of N parts of the tests.")


def balance(seconds, count):
    """Returns `count` sets of slices. The costliest slice is placed first, each in the cheapest share so far."""
    shares = [set() for _ in range(count)]
    for key in sorted(seconds, key=lambda key: (-seconds[key], key)):
        min(shares, key=lambda keys: sum(map(seconds.get, sorted(keys)))).add(key)
    return shares


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    """Keeps one share's slices, after all other plugins have made their selection."""
    yield
    if not config.getoption("share"):
        return
    number, count = config.getoption("share")
    sizes, slices = Counter(), {}
    for item in sorted(items, key=lambda item: item.nodeid):
        group = costs.group_of(item)
        slices[item] = (group, sizes[group] // SLICE)
        sizes[group] += 1
    recorded = costs.of_items(config.rootpath, items)
    seconds = Counter()
    for group, index in slices.values():
        seconds[group, index] += recorded[group] / sizes[group]
    chosen = balance(seconds, count)[number - 1]
    config.hook.pytest_deselected(items=[item for item in items if slices[item] not in chosen])
    items[:] = [item for item in items if slices[item] in chosen]
