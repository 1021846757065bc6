"""On macOS and Windows, `bind` fails only if another socket has exactly the same address."""

import errno

import pytest

from kube32.sim.automatic_ports import free_address
from kube32.system.sockets import free_port
from kube32.ui.server import listen


@pytest.fixture
def taken(monkeypatch):
    addresses = set()

    def bind(sock, address):
        if address in addresses:
            raise OSError(errno.EADDRINUSE, "Address already in use")

    monkeypatch.setattr("socket.socket.bind", bind)
    monkeypatch.setattr("socket.socket.listen", lambda *_: None)
    monkeypatch.setattr("kube32.system.sockets._ALLOWS_OVERLAP", True, raising=False)
    return addresses


@pytest.mark.parametrize(("theirs", "ours"), [("0.0.0.0", "127.0.0.1"), ("127.0.0.1", "0.0.0.0")])
def test_a_cluster_skips_a_port_with_an_overlapping_listener(taken, theirs, ours):
    taken.add((theirs, 6443))
    assert free_address(f"{ours}:6443") == f"{ours}:6444"


def test_the_ui_refuses_such_a_port(taken):
    taken.add(("0.0.0.0", 8032))
    with pytest.raises(OSError, match="in use"):
        listen(8032).close()


def test_the_first_free_port_is_chosen(taken):
    taken.add(("127.0.0.1", 7000))
    assert free_port(ports=(7000, 7001, 7002)) == 7001
    with pytest.raises(OSError, match=r"no free port was found on 127\.0\.0\.1"):
        free_port(ports=(7000,))
