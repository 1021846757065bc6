"""`deploy` does not replace a pod with one that cannot be scheduled."""

import pytest

from kube32.console.errors import UserError
from kube32.project.memory import check_capacity

DISPLAY = "hardware.kube32.io/tft-display"
NODES = [
    {"metadata": {"name": "laptop"}, "status": {"allocatable": {"memory": "1Gi"}}},
    {"metadata": {"name": "tiny"}, "status": {"allocatable": {"memory": "64Ki", DISPLAY: "1"}}},
]


def pod(limits, requests=None, **spec):
    return {"spec": {"containers": [{"resources": {"limits": limits, "requests": requests}}], **spec}}


def test_more_than_any_node_with_the_hardware_has_is_refused():
    with pytest.raises(UserError, match=r"requests 65Ki .* tiny, has 64Ki; try less$"):
        check_capacity(pod({"memory": "65Ki", DISPLAY: 1}), NODES, "try less")


@pytest.mark.parametrize(
    "accepted",
    [
        pod({"memory": "64Ki", DISPLAY: 1}),
        pod({"memory": "200Ki"}),
        pod({"memory": "200Ki", DISPLAY: 1}, {"memory": "8Ki"}),
        pod({"memory": "200Ki", DISPLAY: 1}, nodeName="tiny"),
        pod({"memory": "200Ki", "hardware.kube32.io/speaker": 1}),
    ],
)
def test_a_pod_that_may_run_or_waits_for_other_hardware_is_accepted(accepted):
    assert check_capacity(accepted, NODES, "") is None
