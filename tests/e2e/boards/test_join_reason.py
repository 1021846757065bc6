"""The `reason` that a board's console reports while the board cannot join."""

import socket
import ssl

import pytest

from tests.conftest import OTHER_PROGRAM
from tests.e2e.support.console import command
from tests.patience import PATIENCE_S
from tests.support.builds import build

FOREIGN_CA = b"HTTP/1.1 200 OK\r\nContent-Length: 7\r\n\r\nforeign"


@pytest.fixture
def next_request(own_cluster):
    """Points a new board at a TLS server. Each call returns the connection of the board's next request."""
    own_cluster.control_plane()
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(own_cluster.folder / "control" / "pki" / "apiserver.pem")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(PATIENCE_S)
        settings = own_cluster.folder / "new" / "settings"
        settings.mkdir(parents=True)
        (settings / "api").write_text(f"https://127.0.0.1:{listener.getsockname()[1]}")
        (settings / "token").write_text("0" * 64 + ".secret")
        program = OTHER_PROGRAM or build("native", target="k32node") / "k32node"
        console = str(own_cluster.folder / "console")
        own_cluster.start("new", "--node-ip", "127.0.0.1", "--console", console, wait=False, program=program)

        def accept():
            plain, _ = listener.accept()
            plain.settimeout(PATIENCE_S)
            connection = tls.wrap_socket(plain, server_side=True)
            assert connection.recv(4096).startswith(b"GET ")
            return connection

        yield accept


def status(cluster):
    return "\n".join(command(cluster, "K32_CMD:STATUS"))


def test_wrong_cluster_is_reported_also_during_a_retry(own_cluster, next_request):
    with next_request() as first:
        first.sendall(FOREIGN_CA)
    with next_request():
        assert "wrong-cluster" in status(own_cluster)
    # The retry got no response, so it is no longer known which cluster is at that address.
    with next_request():
        assert "wrong-cluster" not in status(own_cluster)


def test_an_interrupted_ca_download_is_not_a_wrong_cluster(own_cluster, next_request):
    with next_request() as first:
        first.sendall(FOREIGN_CA[:-1])
    board = own_cluster.processes["new"]
    own_cluster.until("a retry", lambda: "retrying" in board.log)
    assert "is not responding" in board.log
    assert "wrong-cluster" not in status(own_cluster)
