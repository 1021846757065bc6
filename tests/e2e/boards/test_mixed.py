"""What other files show on simulated nodes, with the firmware of the boards on one of them. `make mixed` does it with
whole files.
"""

from collections.abc import Iterator

import pytest

from tests.conftest import SimCluster
from tests.e2e.migration.test_freeze import (
    test_a_call_that_outlasts_the_freeze_timeout_is_504_and_goes_on,
    test_a_frozen_pod_answers_503_gives_the_same_bytes_and_thaws,
    test_a_restore_that_fails_on_the_target_brings_the_pod_back_with_its_state,
    test_held_events_reach_the_pod_after_its_move,
)
from tests.e2e.migration.test_moves import (
    test_a_pod_keeps_its_state_over_many_moves,
    test_save_leaves_the_pod_running_and_inspect_reads_the_file,
)
from tests.e2e.migration.test_restores import (
    test_a_long_freeze_leaves_one_tick_due_and_not_a_burst,
    test_a_pod_restored_again_and_again_over_three_nodes_loses_nothing,
    test_k32_restored_comes_before_a_held_event_and_any_request,
)
from tests.e2e.support.counter_fixture import counter

pytestmark = pytest.mark.tier("slow")  # also the imported tests, which need k32node here


__all__ = [
    "counter",
    "test_a_call_that_outlasts_the_freeze_timeout_is_504_and_goes_on",
    "test_a_frozen_pod_answers_503_gives_the_same_bytes_and_thaws",
    "test_a_long_freeze_leaves_one_tick_due_and_not_a_burst",
    "test_a_pod_keeps_its_state_over_many_moves",
    "test_a_pod_restored_again_and_again_over_three_nodes_loses_nothing",
    "test_a_restore_that_fails_on_the_target_brings_the_pod_back_with_its_state",
    "test_held_events_reach_the_pod_after_its_move",
    "test_k32_restored_comes_before_a_held_event_and_any_request",
    "test_save_leaves_the_pod_running_and_inspect_reads_the_file",
]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SimCluster]:
    """A control plane with a board, node-a, and a simulated worker, node-b."""
    found = SimCluster(tmp_path_factory.mktemp("mixed"))
    try:
        found.control_plane()
        found.board("node-a")
        found.worker("node-b")
        yield found
    finally:
        found.close()
