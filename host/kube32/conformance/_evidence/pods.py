"""Reads from the API's responses where pods have run."""

from typing import Any

from kube32.model.objects import Obj, node_of, status_of


def nodes_in(body: Any) -> set[str]:
    """The nodes on which a container of a Pod or PodList has started. A binding alone is no evidence."""
    if not isinstance(body, dict) or body.get("kind") not in ("Pod", "PodList"):
        return set()
    return {node_of(pod) for pod in body.get("items", [body]) if _has_run(pod)} - {""}


def _has_run(pod: Obj) -> bool:
    status = status_of(pod)
    containers = (*status.get("initContainerStatuses", ()), *status.get("containerStatuses", ()))
    states = {name for one in containers for key in ("state", "lastState") for name in one.get(key) or ()}
    return not states.isdisjoint(("running", "terminated"))
