"""Test tiers and their order. The fast, slow and nightly tiers together run every test exactly once."""

import os
import zlib

import pytest

# The fast tier: the unit tests that are neither `long` nor DEFERRED, and these. None needs root or a system package.
MAIN_JOB = (
    "tests/contract/differential/test_fusions.py",
    "tests/contract/test_interpreter.py::test_a_random_pod_moves_to_the_interpreter_and_back",
    "tests/contract/test_k32l_firmware.py",
    "tests/contract/test_k32s_firmware.py",
    "tests/e2e/cli/test_readme.py::test_the_session_of_the_readme",
    "tests/e2e/durability/test_keeping.py",
    "tests/e2e/migration/test_drain.py",
    "tests/e2e/migration/test_moves.py::test_a_pod_keeps_its_state_over_many_moves",
    "tests/unit/build/device/test_flash.py",
)
# Unit tests that the fast tier leaves to the slow tier: those of optional features, and the costliest of the core.
DEFERRED = (
    "tests/unit/api/",
    "tests/unit/bridge/",
    "tests/unit/controllers/",
    "tests/unit/build/device/test_archives.py",
    "tests/unit/kairon/",
    "tests/unit/oci/",
    "tests/unit/wasm/test_lies.py",
)
# The selection of the API server's and the controllers' tests that stays in the fast tier.
NOT_DEFERRED = (
    "tests/unit/api/kinds/",
    "tests/unit/api/rbac/",
    "tests/unit/api/verbs/",
    "tests/unit/controllers/test_checkpoint_moves.py",
    "tests/unit/controllers/test_evictions.py",
    "tests/unit/controllers/test_scheduler.py",
    "tests/unit/controllers/test_scheduling.py",
    "tests/unit/controllers/workloads/test_daemon_set.py",
    "tests/unit/controllers/workloads/test_deployment.py",
)
# These leave a core idle: one waits for a serial port, and the others compile, partly on a single core.
# The fast tier starts them first, so that they overlap with the unit tests.
START_FIRST = (
    "tests/unit/build/device/test_flash.py",
    "tests/contract/test_k32s_firmware.py",
    "tests/e2e/cli/test_readme.py",
)
# Each worker runs whole clusters.
MAX_WORKERS = 8


def pytest_addoption(parser):
    parser.addoption(
        "--tier",
        choices=("fast", "slow", "nightly", "slow,nightly", "all"),
        default="all",
        help="The tests to run when no path, -k, -m or --lf selects any.",
    )


def tier(config):
    explicit = any(config.getoption(name, None) for name in ("file_or_dir", "keyword", "markexpr", "lf"))
    return "all" if explicit else config.getoption("tier")


def is_unit(item):
    return item.nodeid.startswith("tests/unit/")


def is_deferred(name):
    return name.startswith(DEFERRED) and not name.startswith(NOT_DEFERRED)


def is_fast(item):
    if is_deferred(item.nodeid):
        return False
    if "xtensa" in item.name.partition("[")[2]:  # a parameter: needs the cross toolchain
        return False
    parameters = item.callspec.params if hasattr(item, "callspec") else {}
    if "firmware" in (parameters.get("control_plane_kind"), parameters.get("kind")):  # needs k32node
        return False
    slow = item.get_closest_marker("long") or hasattr(getattr(item, "obj", None), "hypothesis")
    return item.nodeid.startswith(MAIN_JOB) or (is_unit(item) and not slow)


def tier_of(item):
    return "nightly" if item.get_closest_marker("nightly") else "fast" if is_fast(item) else "slow"


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers(config):
    """Two for each usable core, because many tests wait. The slow tier waits more, and gets three."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    per_core = 3 if "slow" in tier(config) else 2
    return min(per_core * cores, MAX_WORKERS)


def pytest_ignore_collect(collection_path, config):
    """The fast tier does not import files that it takes nothing from."""
    if tier(config) == "fast" and collection_path.match("test_*.py"):
        name = collection_path.relative_to(config.rootpath).as_posix()
        if is_deferred(name):
            return True
        if not name.startswith("tests/unit/") and not any(entry.startswith(name) for entry in MAIN_JOB):
            return True
    return None


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    for item in items:
        if "kubectl" in getattr(item, "fixturenames", ()):
            item.add_marker(pytest.mark.long)
    chosen = tier(config)
    if chosen != "all":
        if stale := [entry for entry in MAIN_JOB if not any(item.nodeid.startswith(entry) for item in items)]:
            raise pytest.UsageError(f"{__file__}: no test was collected for {', '.join(stale)}")
        config.hook.pytest_deselected(items=[item for item in items if tier_of(item) not in chosen])
        items[:] = [item for item in items if tier_of(item) in chosen]
    # Unit tests first; in the slow tier they come last, to keep all workers busy until the end.
    # The checksum is a fixed shuffle that mixes files that wait with files that compute.
    items.sort(key=lambda item: (is_unit(item) == ("slow" in chosen), zlib.crc32(item.path.name.encode())))
    if chosen == "fast":
        items.sort(key=lambda item: not item.nodeid.startswith(START_FIRST))
    if chosen == "slow,nightly":  # one that started last would run alone for minutes
        items.sort(key=lambda item: tier_of(item) != "nightly")
