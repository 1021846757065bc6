"""The simulator's tests of scheduling, node lifecycle and migration, run against the firmware's controllers."""

import importlib
import inspect
import re

SUBJECTS = (
    "bad_moments causes checkpoint_failures checkpoint_journeys checkpoint_moves checkpoint_restarts drain_race "
    "evictions evictions_without_room fit full_nodes housekeeping missing_inputs policies protection restores "
    "device_checks homes scheduler state_handover taint_eviction"
)
# These intercept the controllers' API client, stop them, or change limits and rules that the firmware has compiled in.
NEEDS_PYTHON = re.compile(r"cell\.transport|\.stop\(\)|cell\.start\(\w|moves_end|pool\._protected")
NEEDS_LAPTOP_LIMITS = {
    "test_many_pods_are_bound_quickly_and_nobody_waits_for_that",
}
NEEDS_TOKENS = {"test_a_projected_token_needs_its_service_account"}
EXCLUDED = NEEDS_LAPTOP_LIMITS | NEEDS_TOKENS

for subject in SUBJECTS.split():
    for name, test in vars(importlib.import_module(f"tests.unit.controllers.test_{subject}")).items():
        uses_cell = name.startswith("test_") and "cell" in inspect.signature(test).parameters
        if uses_cell and name not in EXCLUDED and not NEEDS_PYTHON.search(inspect.getsource(test)):
            globals()[f"test_{subject}_{name.removeprefix('test_')}"] = test
del test
