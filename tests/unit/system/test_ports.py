"""On macOS and Windows, `bind` fails only if another socket has exactly the same address."""

import errno

import pytest

from kube32.sim.background import free_address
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
