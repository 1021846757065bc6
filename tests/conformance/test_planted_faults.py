"""The command reports each fault that a proxy plants in front of the firmware, and nothing without a fault.

The suite plants a seeded selection. `make planted-faults` plants all (KUBE32_PLANTED_FAULTS=all).
"""

import os
import random
import re

import pytest
import pytest_asyncio

from tests.conformance.planted import basic, home, reads, rig, workloads, writes
from tests.conformance.planted.faults import faults_in

FAULTS = faults_in(basic, reads, writes, workloads)
HOME_FAULTS = faults_in(home)
# Long enough for any request, since a fault that `waits` is reported only when this has passed.
SHORT_TIMEOUT_S = 20
pytestmark = pytest.mark.asyncio(loop_scope="module")


def selected():
    count = os.environ.get("KUBE32_PLANTED_FAULTS", "8")
    if count == "all":
        return FAULTS + HOME_FAULTS
    quick = [fault for fault in FAULTS if not fault.waits]
    return random.Random(0).sample(quick, int(count)) + random.Random(0).sample(HOME_FAULTS, 2)


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def clusters(tmp_path_factory):
    async with rig.started(tmp_path_factory.mktemp("planted")) as started:
        yield started


@pytest.fixture(scope="module")
def controls():
    """Each scenario's run through the proxy without a fault."""
    return {}


@pytest.mark.parametrize("fault", selected(), ids=lambda fault: fault.name)
async def test_the_command_reports_the_fault(fault, clusters, controls):
    if fault.scenario not in controls:
        controls[fault.scenario] = await clusters.conformance(None, fault.scenario)
    control = controls[fault.scenario]
    assert control.returncode == 0 and "1 matching" in control.stdout, control.stdout + control.stderr

    done = await clusters.conformance(fault, fault.scenario, *[SHORT_TIMEOUT_S] * fault.waits)
    print(f"{clusters.proxy.injected} messages altered\n{done.stdout}{done.stderr}")
    assert clusters.proxy.injected, "the scenario sent nothing that the fault alters"
    assert done.returncode == 1 and f"{fault.scenario} ... DIFFERENT" in done.stdout
    assert "reference cluster:" not in done.stdout
    assert fault.waits or not re.search("timed out|TimeoutError|no response", done.stdout)
