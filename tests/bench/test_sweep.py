"""The bench of the sweep of faults works."""

import pytest

from tests.bench.shortened import outcome


@pytest.mark.tier("nightly")
def test_sweep():
    outcome("sweep").has("plant-sensor, the sweep", "plant-sensor, a trial", "plant-sensor, the test alone")
