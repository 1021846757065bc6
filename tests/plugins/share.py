"""`--share K/N` runs the Kth of N parts of the selected tests. CI runs the nightly tier in such parts."""

import argparse
import re
from collections import Counter

import pytest

# Tests of one file stay together to share its fixtures, up to this many.
SLICE = 16


def share(text):
    parts = re.fullmatch(r"(\d+)/(\d+)", text)
    if not parts or not 1 <= int(parts[1]) <= int(parts[2]):
        raise argparse.ArgumentTypeError(f"{text} is not K/N with K from 1 to N, such as 3/10")
    return int(parts[1]), int(parts[2])


def pytest_addoption(parser):
    parser.addoption("--share", type=share, metavar="K/N", help="Run the Kth of N parts of the tests.")


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    """Deals out the slices in turn, after all other plugins have made their selection."""
    yield
    if not config.getoption("share"):
        return
    number, count = config.getoption("share")
    seen, slices = Counter(), {}
    for item in sorted(items, key=lambda item: item.nodeid):
        slices[item] = (item.path, seen[item.path] // SLICE)
        seen[item.path] += 1
    chosen = set(sorted(set(slices.values()))[number - 1 :: count])
    config.hook.pytest_deselected(items=[item for item in items if slices[item] not in chosen])
    items[:] = [item for item in items if slices[item] in chosen]
