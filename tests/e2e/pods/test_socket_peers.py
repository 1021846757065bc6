"""Both control planes send a socket to the scripted peer of `kube32-cli test`. Only verdicts are read."""

import asyncio
import json

import pytest

from kube32.contract import NAMES, text
from kube32.net import mock_log
from kube32.testing import mock_server

OUTSIDE = "203.0.113.9"


def reviewer(cluster):
    cluster.control_plane()
    worker = cluster.worker("laptop")
    token = json.loads(next(worker.folder.rglob("credentials.json")).read_text())["token"]
    security = {"capabilities": {"add": ["SOCKETS"]}}
    pod = {
        "metadata": {"name": "p", "annotations": {NAMES.ann_connect: "*:1, *:1/udp"}},
        "spec": {
            "nodeName": "laptop",
            "containers": [
                {
                    "name": "main",
                    "image": "wasm://absent",
                    "securityContext": security,
                    "resources": {"limits": {NAMES.resource_sockets: "1"}},
                }
            ],
        },
    }
    assert cluster.http("POST", "/api/v1/namespaces/default/pods", json.dumps(pod).encode())[0] == 201

    def review(host, port, protocol="TCP"):
        path = f"{NAMES.path_egress}?pod=default/p&host={host}&port={port}&protocol={protocol}"
        return json.loads(cluster.http("POST", path, token=token)[2])

    return review


def check_verdicts(cluster, mocks):
    review = reviewer(cluster)
    for target, port in (("db.invalid:1", 4000), ("db.invalid:1/udp", 4001), ("db.invalid:2", 4002)):
        mock_log.add_peer(mocks, target, port)
    peer = {"address": "127.0.0.1", "node": False, "mock": True}
    assert review("DB.invalid", 1) == peer | {"port": 4000}
    assert review("db.invalid", 1, "UDP") == peer | {"port": 4001}
    assert review("db.invalid", 2) == {"error": -1, "cause": text.sockets.not_granted()}
    assert review(OUTSIDE, 1) == {"address": OUTSIDE, "port": 1, "node": False}
    mock_log.forbid_unmocked(mocks)
    assert review(OUTSIDE, 1, "UDP") == {"error": -1, "cause": "the test has no peer for this address"}
    assert mock_log.unmocked_hosts(mocks) == [f"{OUTSIDE}:1", f"{OUTSIDE}:1/udp"]


@pytest.mark.both_control_planes
async def test_a_peer_replaces_only_its_granted_address(own_cluster, tmp_path, monkeypatch):
    mocks = tmp_path / "mocks.json"
    async with await mock_server.start(mocks) as server:
        monkeypatch.setenv("KUBE32_MOCKS", str(mocks))
        monkeypatch.setenv(mock_server.VARIABLE, str(server.sockets[0].getsockname()[1]))
        await asyncio.to_thread(check_verdicts, own_cluster, mocks)
