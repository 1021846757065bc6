"""kube32-sim --nodes: several nodes in one process, which a user cannot tell from several processes."""

import json
import urllib.request
from collections.abc import Iterator
from typing import Any

import pytest

from tests.conftest import SimCluster
from tests.patience import PATIENCE, PATIENCE_S

COUNTER = "examples/counter/counter.wasm"


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SimCluster]:
    """A control plane with three nodes. A worker had two nodes, helper and helper-2, and came again with one."""
    found = SimCluster(tmp_path_factory.mktemp("nodes"))
    try:
        found.control_plane("control", "--nodes", "3")
        assert found.worker("helper", "--nodes", "2").facts["nodes"] == ["helper", "helper-2"]
        assert "helper-2" in found.kubectl("get", "nodes")
        found.processes["helper"].stop()
        found.worker("helper")
        yield found
    finally:
        found.close()


def state_of(nodes: SimCluster, name: str) -> dict[str, Any]:
    """What the counter answers to one more request."""
    found: dict[str, Any] = json.loads(
        nodes.kubectl("get", "--raw", f"/api/v1/namespaces/default/pods/{name}/proxy/")
    )
    return found


def test_all_nodes_are_ready_and_each_is_one_of_its_own(nodes: SimCluster) -> None:
    names = ["control", "control-2", "control-3"]
    assert nodes.processes["control"].facts["nodes"] == names
    nodes.kubectl("wait", "--for=condition=Ready", *(f"node/{name}" for name in names), PATIENCE)
    found = [nodes.get("node", name) for name in names]
    assert [node["metadata"]["labels"]["kubernetes.io/hostname"] for node in found] == names
    ports = {node["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"] for node in found}
    assert len(ports) == 3


def test_a_pod_moves_from_node_to_node_with_its_state(nodes: SimCluster) -> None:
    nodes.cli("deploy", COUNTER, "--name", "counter", "--node", "control", "--memory", "64Ki")
    nodes.kubectl("wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    assert state_of(nodes, "counter")["count"] == 1
    for number, target in enumerate(("control-2", "control-3"), 1):
        nodes.cli("move", "counter", "--to", target)
        assert nodes.get("pod", "counter")["spec"]["nodeName"] == target
        state = state_of(nodes, "counter")
        assert (state["count"], state["restored"]) == (number + 1, number)


def test_a_node_port_reaches_a_pod_on_whichever_node(nodes: SimCluster) -> None:
    nodes.cli("deploy", COUNTER, "--name", "served", "--node", "control-3", "--memory", "64Ki")
    nodes.kubectl("wait", "--for=condition=Ready", "pod/served", PATIENCE)
    nodes.kubectl("label", "pod", "served", "app=served", "--overwrite")
    nodes.kubectl("expose", "pod", "served", "--type=NodePort", "--port=80")
    port = nodes.get("service", "served")["spec"]["ports"][0]["nodePort"]

    def answered() -> bool:
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/", timeout=PATIENCE_S) as answer:
                return "count" in json.load(answer)
        except OSError:
            return False

    nodes.until("the NodePort answers", answered)


def test_a_node_that_did_not_come_again_is_not_ready_and_can_be_deleted(nodes: SimCluster) -> None:
    nodes.kubectl("wait", "--for=condition=Ready=Unknown", "node/helper-2", PATIENCE)
    assert "NotReady" in nodes.kubectl("get", "node", "helper-2")
    nodes.kubectl("delete", "node", "helper-2")
    assert "helper-2" not in nodes.kubectl("get", "nodes")
    assert "Ready" in nodes.kubectl("get", "node", "helper", "--no-headers").split()[1]


def test_a_control_plane_takes_no_name_that_a_worker_has(own_cluster: SimCluster) -> None:
    """Both would run the pods of that node."""
    control = own_cluster.control_plane("control", "--enable-flash")
    worker = own_cluster.worker("control-2")
    control.stop()
    refused = own_cluster.start(
        "control", "--listen", "127.0.0.1:0", "--enable-flash", "--nodes", "2", wait=False
    )
    assert refused.popen.wait(PATIENCE_S) == 2
    assert 'a worker has joined as node "control-2"' in refused.log
    assert "kubectl delete node control-2" in refused.log
    own_cluster.control_plane("control", "--enable-flash")
    worker.stop()
    own_cluster.kubectl("delete", "node", "control-2")
    own_cluster.processes["control"].stop()
    again = own_cluster.control_plane("control", "--enable-flash", "--nodes", "2")
    assert again.facts["nodes"] == ["control", "control-2"]
