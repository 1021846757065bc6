"""Which program is the control plane of test clusters: kube32-sim, or k32node --control-plane.

KUBE32_CONTROL_PLANE=firmware switches every cluster, and deselects the tests marked `simulator_only`.
Without it, a test marked `both_control_planes` runs once with each.
"""

import os

import pytest

KINDS = ("simulator", "firmware")
CHOSEN = os.environ.get("KUBE32_CONTROL_PLANE", "")
DEFAULT = CHOSEN or "simulator"


def pytest_configure(config):
    if DEFAULT not in KINDS:
        raise pytest.UsageError(f"KUBE32_CONTROL_PLANE={CHOSEN}: give {' or '.join(KINDS)}")
    config.addinivalue_line("markers", "both_control_planes: also runs with the firmware as control plane")
    config.addinivalue_line("markers", "simulator_only(reason): needs what a board's control plane lacks")


@pytest.fixture(scope="module")
def control_plane_kind(request):
    """For SimCluster(control_plane_kind=...). `own_cluster` uses it."""
    return getattr(request, "param", None) or DEFAULT


def pytest_generate_tests(metafunc):
    if metafunc.definition.get_closest_marker("both_control_planes") and not CHOSEN:
        # None is also the cache key of unmarked tests, which thus share their module's cluster.
        firmware = pytest.param("firmware", marks=pytest.mark.tier("slow"))  # it needs k32node
        metafunc.parametrize("control_plane_kind", [None, firmware], ids=KINDS, indirect=True)


def pytest_collection_modifyitems(config, items):
    if CHOSEN == "firmware":
        config.hook.pytest_deselected(
            items=[item for item in items if item.get_closest_marker("simulator_only")]
        )
        items[:] = [item for item in items if not item.get_closest_marker("simulator_only")]
