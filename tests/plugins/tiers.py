"""Test tiers and their order. The tiers together run every test exactly once.

A test in tests/unit is fast, and any other is slow. The marker `tier` overrides that.
"""

import os
import re
import zlib

import pytest

TIERS = ("fast", "medium", "slow", "nightly")
UNIT = "tests/unit/"
_FILE_IS_SLOWER = re.compile(r'^pytestmark = .*mark\.tier\("(medium|slow|nightly)"\)', re.MULTILINE)
# These leave a core idle: one waits for a serial port, and the others compile, partly on a single core.
# The fast tier starts them first, so that they overlap with the unit tests.
START_FIRST = (
    "tests/unit/build/device/test_flash.py",
    "tests/unit/python/test_library.py",
    "tests/contract/test_k32s_firmware.py",
    "tests/e2e/cli/test_readme.py",
)
# Each worker runs whole clusters.
MAX_WORKERS = 8


def tier_names(value):
    names = tuple(value.split(","))
    if not set(names) <= set(TIERS):
        raise ValueError(value)
    return names


def pytest_addoption(parser):
    options = {"type": tier_names, "metavar": ",".join(TIERS)}
    parser.addoption("--tier", help="Run only the tests of these tiers.", **options)
    parser.addoption(
        "--default-tier", help="The same, unless a path, -k, -m or --lf selects tests.", **options
    )


def chosen_tiers(config):
    explicit = any(config.getoption(name, None) for name in ("file_or_dir", "keyword", "markexpr", "lf"))
    default = None if explicit else config.getoption("default_tier")
    return config.getoption("tier") or default or TIERS


def is_unit(item):
    return item.nodeid.startswith(UNIT)


def tier_of(item):
    """If a file, a function and a case name different tiers, the slowest counts."""
    marks = [mark.args for mark in item.iter_markers("tier")]
    if any(len(args) != 1 or args[0] not in TIERS for args in marks):
        raise pytest.UsageError(f"{item.nodeid}: the marker tier takes one of {', '.join(TIERS)}")
    by_folder = "fast" if is_unit(item) else "slow"
    return max((args[0] for args in marks), key=TIERS.index, default=by_folder)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers(config):
    """Two for each usable core, because many tests wait. The slow tier waits more, and gets three."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    chosen = chosen_tiers(config)
    per_core = 3 if "slow" in chosen and "fast" not in chosen else 2
    return min(per_core * cores, MAX_WORKERS)


def pytest_ignore_collect(collection_path, config):
    """The fast tier does not import the files that it takes nothing from, which saves each worker seconds."""
    if chosen_tiers(config) != ("fast",) or not collection_path.match("test_*.py"):
        return None
    source = collection_path.read_text(encoding="utf-8")
    may_be_fast = collection_path.is_relative_to(config.rootpath / UNIT) or 'mark.tier("fast")' in source
    return True if _FILE_IS_SLOWER.search(source) or not may_be_fast else None


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    chosen = chosen_tiers(config)
    config.hook.pytest_deselected(items=[item for item in items if tier_of(item) not in chosen])
    items[:] = [item for item in items if tier_of(item) in chosen]
    # Unit tests first; in the slow tier they come last, to keep all workers busy until the end.
    # The checksum is a fixed shuffle that mixes files that wait with files that compute.
    units_last = "fast" not in chosen and "slow" in chosen
    items.sort(key=lambda item: (is_unit(item) == units_last, zlib.crc32(item.path.name.encode())))
    if chosen == ("fast",):
        items.sort(key=lambda item: not item.nodeid.startswith(START_FIRST))
    if units_last:  # one that started last would run alone for minutes
        items.sort(key=lambda item: tier_of(item) != "nightly")
