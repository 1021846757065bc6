"""Finds the pod that a user means: `deploy` makes a Deployment hello, whose pod has a longer name."""

from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.model.objects import Obj
from kube32.operations.names import names_of

_ENDED = ("Succeeded", "Failed")


async def find_pod(cluster: Cluster, written: str) -> str:
    """The name of the pod for NAME, pod/NAME or deployment/NAME. NAME may be a Deployment's if no pod has it.

    Raises UserError if the Deployment has not exactly one pod. A pod that is not there is left to the server to refuse.
    """
    kind, _, name = written.rpartition("/")
    if kind in names_of("Pod"):
        return name
    if kind and kind not in names_of("Deployment"):
        raise UserError(f"{written}: give the name of a pod, or deployment/NAME")
    try:
        if not kind and await cluster.found("Pod", name) is not None:
            return name
        deployment = await cluster.found("Deployment", name)
        if deployment is None and not kind:
            return name
        if deployment is None:
            raise UserError(f'deployments "{name}" not found', 1)
        pods = await cluster.client.list("Pod", cluster.namespace)
    except ApiError as error:
        # Who may make Checkpoints need not be allowed to read anything else.
        if error.code == HTTPStatus.FORBIDDEN and not kind:
            return name
        raise
    names = [pod["metadata"]["name"] for pod in pods.items if _runs_for(deployment, pod)]
    if len(names) != 1:
        which = (
            f"specify one: {', '.join(sorted(names))}"
            if names
            else f"see kubectl describe deployment {name} -n {cluster.namespace}"
        )
        raise UserError(f"deployment {name} has {len(names)} pods; {which}", 1)
    return str(names[0])


def _runs_for(deployment: Obj, pod: Obj) -> bool:
    meta = pod["metadata"]
    owners = [owner["uid"] for owner in meta.get("ownerReferences") or []]
    ended = "deletionTimestamp" in meta or (pod.get("status") or {}).get("phase") in _ENDED
    return deployment["metadata"]["uid"] in owners and not ended
