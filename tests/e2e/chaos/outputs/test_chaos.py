"""Under random faults, every switch does what it was last told, and the API and MQTT show it.

`make chaos-outputs` runs this as a campaign (docs/internals/testing.md#campaigns).
"""

import os
import time
from contextlib import closing

import pytest

from tests.e2e.chaos.outputs.faults import FAULTS, Run, rounds
from tests.e2e.chaos.outputs.house import House
from tests.kairon.network.namespaces import namespace

SECONDS = float(os.environ.get("KUBE32_CHAOS_SECONDS") or 0)
SEED = int(os.environ.get("KUBE32_CHAOS_SEED", "1"))
ONLY = os.environ.get("KUBE32_CHAOS_FAULTS", "").split()
# Without SECONDS, each control plane gets the faults that no quicker test combines with it.
SHORT = {
    "simulator": ("packet_loss", "stall", "burst", "broker_wipe", "slow_control_plane", "crash_loop"),
    "firmware": (
        "packet_loss",
        "stall",
        "outage_with_time_limits",
        "power_cut",
        "hang",
        "boot_without_network",
    ),
}


def chosen_rounds(control_plane_kind):
    if not SECONDS:
        yield from ONLY or SHORT[control_plane_kind]
    end_s = time.monotonic() + SECONDS
    for name in rounds(SEED, ONLY):
        if time.monotonic() >= end_s:
            return
        yield name


@pytest.mark.both_control_planes
def test_outputs_follow_the_model(tmp_path, control_plane_kind):
    assert set(ONLY) <= FAULTS.keys(), f"FAULTS must be among: {' '.join(FAULTS)}"
    print(f"make chaos-outputs CONTROL_PLANE={control_plane_kind} SEED={SEED}; the logs are in {tmp_path}")
    with namespace(), closing(House(tmp_path, control_plane_kind)) as house:
        house.start()
        run = Run(house, SEED)
        try:
            run.deploy()
            for name in chosen_rounds(control_plane_kind):
                run.play(name)
        finally:
            print(run.summary())
    assert run.counts
