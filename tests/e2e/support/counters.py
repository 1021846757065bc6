"""Deploys the counter example, and reads its count and its node."""

import http.client
import json
from typing import Any

from tests.conftest import SimCluster
from tests.patience import PATIENCE


def serves(cluster: SimCluster) -> bool:
    try:
        return cluster.http("GET", "/readyz")[0] == 200
    except TimeoutError, OSError, http.client.HTTPException:
        return False


COUNTER = "examples/counter/counter.wasm"


def deploy(cluster: SimCluster, name: str, *arguments: str, wasm: str = COUNTER) -> None:
    """A pod that is Ready."""
    cluster.cli("deploy", wasm, "--name", name, "--memory", "64Ki", *arguments)
    cluster.kubectl("wait", "--for=condition=Ready", f"pod/{name}", PATIENCE)


def ask(cluster: SimCluster, name: str, path: str = "/state") -> dict[str, Any]:
    """One request through the API server's pod proxy."""
    answer: dict[str, Any] = json.loads(
        cluster.kubectl("get", "--raw", f"/api/v1/namespaces/default/pods/{name}/proxy{path}")
    )
    return answer


def node_of(cluster: SimCluster, name: str) -> str:
    """The node that the pod is bound to."""
    return str(cluster.get("pod", name)["spec"]["nodeName"])
