"""A board's kubelet closes a connection only if its response says so. The API server would otherwise reuse it."""

import hashlib
import hmac
import http.client
import json
import shlex
from contextlib import closing

import pytest

from kube32.contract import NAMES
from tests.conftest import SimCluster
from tests.e2e.support.counters import deploy
from tests.patience import PATIENCE_S


class Kubelet:
    """The kubelet of a board without PSRAM. It joins without TLS, so that a test can act as the API server."""

    def __init__(self, cluster):
        self.cluster = cluster
        options = shlex.split(cluster.cli("node", "add", "tiny").splitlines()[1])[3:]
        port = cluster.board("tiny", *options, "--profile", "board").facts["kubeletPort"]
        token, _, self.update_key = options[options.index("--token") + 1].encode().partition(b".")
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
        self._proof = {"Authorization": f"Bearer {hmac.digest(token, b'kubelet', 'sha256').hex()}"}

    def send(self, method, path, body=None, headers=None):
        """Reconnects only after a response with `Connection: close`."""
        self.connection.request(method, path, body, self._proof | (headers or {}))
        return self.connection.getresponse()


@pytest.fixture(scope="module")
def board(tmp_path_factory):
    with closing(SimCluster(tmp_path_factory.mktemp("keep-alive"))) as cluster:
        cluster.control_plane("control", "--plain", "127.0.0.1:0")
        yield Kubelet(cluster)


@pytest.fixture
def kubelet(board):
    with closing(board.connection):
        yield board


def test_a_request_that_follows_a_refused_update_is_served(kubelet):
    digest = hashlib.sha256(b"hello").hexdigest()
    # The first image is refused unread, and the second after its last byte.
    for key, cause in ((b"", "signature"), (kubelet.update_key, "not a firmware image")):
        challenge = json.load(kubelet.send("GET", "/firmware"))["challenge"]
        signature = hmac.digest(key, f"{challenge}\n{digest}".encode(), "sha256").hex()
        headers = {NAMES.header_signature: signature}
        refusal = kubelet.send("PUT", f"/firmware?sha256={digest}", b"hello", headers)
        assert cause in json.load(refusal)["message"]
        assert json.load(kubelet.send("GET", "/firmware"))["onTrial"] is False


def test_a_followed_log_announces_that_its_connection_closes(kubelet):
    """An update ends the stream and closes the connection, to free their memory."""
    deploy(kubelet.cluster, "followed", "--node", "tiny")
    container = kubelet.cluster.get("pod", "followed")["spec"]["containers"][0]["name"]
    with kubelet.send("GET", f"/containerLogs/default/followed/{container}?follow=true") as stream:
        assert (stream.status, stream.will_close) == (200, True)
