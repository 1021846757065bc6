"""What a pod reads with its ServiceAccount's token and no role: itself and its node, and nothing else."""

from typing import Any

import pytest
from tests.support import objects
from tests.unit.api.people import Person
from tests.unit.api.server import Api

PODS = "/api/v1/namespaces/default/pods"
TOKENS = "/api/v1/namespaces/default/serviceaccounts/robot/token"


def pod(name: str, **spec: Any) -> dict[str, Any]:
    return objects.pod(name, container={"name": "c"}, spec={"serviceAccountName": "robot", **spec})


@pytest.fixture
async def itself(api: Api) -> Person:
    """Pod p on node n, with its own token. Pod q has the same ServiceAccount, node m is another one."""
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "robot"}}
    await api.create("/api/v1/namespaces/default/serviceaccounts", account)
    for node in ("n", "m"):
        await api.create("/api/v1/nodes", {"apiVersion": "v1", "kind": "Node", "metadata": {"name": node}})
    await api.create(PODS, pod("q", nodeName="m"))
    made = await api.create(PODS, pod("p", nodeName="n"))
    reference = {"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": made["metadata"]["uid"]}
    asked = {
        "apiVersion": "authentication.k8s.io/v1",
        "kind": "TokenRequest",
        "spec": {"boundObjectRef": reference},
    }
    answer = await api.create(TOKENS, asked)
    return Person(api, "system:serviceaccount:default:robot", answer["status"]["token"])


async def test_a_pod_reads_itself_and_its_node(itself: Person) -> None:
    assert await itself.code(f"GET {PODS}/p") == 200
    assert await itself.code("GET /api/v1/nodes/n") == 200


@pytest.mark.parametrize(
    "line",
    [
        f"GET {PODS}",
        f"GET {PODS}/q",
        f"GET {PODS}/p/log",
        f"GET {PODS}/p/proxy/",
        f"DELETE {PODS}/p",
        "GET /api/v1/nodes",
        "GET /api/v1/nodes/m",
        "GET /api/v1/nodes/n/proxy/pods",
        "DELETE /api/v1/nodes/n",
        "GET /api/v1/namespaces/kube-system/pods/p",
        "GET /api/v1/namespaces/default/secrets/p",
    ],
)
async def test_and_nothing_else(itself: Person, line: str) -> None:
    assert await itself.code(line) == 403


async def test_a_token_that_is_bound_to_no_pod_reads_no_pod(api: Api, itself: Person) -> None:
    asked = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
    free = Person(api, itself.name, (await api.create(TOKENS, asked))["status"]["token"])
    assert await free.code(f"GET {PODS}/p") == 403
