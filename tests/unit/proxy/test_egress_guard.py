"""The egress guard's decisions. Nothing is resolved or connected to."""

import pytest

from kube32.egress.dialer import is_protected
from kube32.proxy.calls import is_outside
from kube32.proxy.table import RouteTable, ServicePort


@pytest.mark.parametrize(
    "address", ["127.0.0.1", "127.255.0.9", "0.0.0.0", "169.254.7.7", "224.0.0.251", "255.255.255.255"]
)
def test_local_and_reserved_addresses_need_a_cidr(address):
    assert is_protected(address, ["192.168.0.0/16", "::/0"], is_node=False)
    assert not is_protected(address, [f"{address}/32"], is_node=False)


@pytest.mark.parametrize("address", ["192.168.1.5", "10.0.0.2", "203.0.113.9"])
def test_other_addresses_are_open_unless_a_node_has_them(address):
    assert not is_protected(address, [], is_node=False)
    assert is_protected(address, ["192.168.1.6/31"], is_node=True)
    assert not is_protected(address, ["0.0.0.0/0"], is_node=True)


def test_names_of_the_cluster_never_leave_it():
    table = RouteTable((ServicePort("shop", "web", "", 80, 0, ()),))
    inside = (
        "missing",
        "missing.",
        "web.shop",
        "missing.own",
        "a.b.svc",
        "a.b.c.svc.cluster.local.",
        "10.96.3.4",
    )
    outside = ("www.example.com", "example.shop", "nas.local", "192.168.1.9", "10.97.0.1", "3d.example")
    assert tuple(host for host in inside + outside if is_outside(table, host, "own")) == outside
