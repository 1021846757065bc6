"""Which pods with SPI, strips or edges a node refuses. The conformance scenarios `signals` test the calls."""

import pytest

from kube32.boards import catalog
from kube32.model.hardware.allocation import refusal
from kube32.model.hardware.requests import FAMILIES, is_pin_resource, request_of


def node(without=()):
    layout = catalog.board("devkit").hardware[0]
    offered = {name: str(n) for name, n in layout.capacity(8).items() if name.split("/")[1] not in without}
    return {
        "metadata": {"annotations": {"kube32.io/hardware": layout.offer}},
        "status": {"capacity": offered},
    }


def request(resource, pin):
    names = [resource] if resource == "rmt-tx" else [resource, f"gpio-{pin}"]
    resources = {"requests": {"memory": "8Ki"}, "limits": {f"esp32.io/{name}": "1" for name in names}}
    metadata = {"name": f"p{pin}", "annotations": {"kube32.io/rmt-tx": f"pin={pin}"}}
    return request_of({"metadata": metadata, "spec": {"containers": [{"resources": resources}]}})


@pytest.mark.parametrize("family", FAMILIES)
def test_a_node_without_the_family_is_refused_by_name(family):
    assert refusal(node(), [], request(family, 1)) == ""
    cause = refusal(node(without=FAMILIES), [], request(family, 1))
    assert cause == f"the node lacks esp32.io/{family}"
    assert is_pin_resource(f"esp32.io/{family}")  # or the scheduler would only report it as insufficient


def test_all_strips_share_one_rmt_channel():
    tenants = [request("rmt-tx", 1), request("rmt-tx", 2), request("strip", 4), request("strip", 5)]
    assert refusal(node(), tenants, request("strip", 6)) == ""
    assert refusal(node(), tenants, request("rmt-tx", 6)) == "not enough free RMT channels"
