"""Finds running Python pods, and sends them code."""

from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import NAMES
from kube32.model.objects import Obj, annotation, controller_of, name_of
from kube32.project import delivery


async def reload(cluster: Cluster, pod: Obj, code: str) -> None:
    """Gives a running pod another program. Raises UserError if its node cannot store it."""
    nodes = await list_if_allowed(cluster, "Node") or []
    await annotate(cluster, pod, NAMES.ann_python_code, delivery.form_for(code, pod | {"kind": "Pod"}, nodes))


async def pods_of(cluster: Cluster, name: str) -> list[Obj]:
    """The Python pod of this name, or those of the workload or Device."""
    pods = (await cluster.client.list("Pod", cluster.namespace)).items
    named = [pod for pod in pods if name in (name_of(pod), (controller_of(pod) or {}).get("name"))]
    return [pod for pod in named if annotation(pod, NAMES.ann_python_code)]


async def pods_running(cluster: Cluster, obj: Obj) -> list[Obj]:
    """As `pods_of`, for a Device or a workload, which may have the same name."""
    pods, is_device = await pods_of(cluster, name_of(obj)), obj["kind"] == "Device"
    return [pod for pod in pods if ((controller_of(pod) or {}).get("kind") == "Device") == is_device]


async def annotate(cluster: Cluster, pod: Obj, key: str, value: str | None) -> None:
    """The only way in which code reaches a running pod. It needs the permission to patch the pod."""
    await cluster.client.patch(
        "Pod", name_of(pod), {"metadata": {"annotations": {key: value}}}, cluster.namespace
    )


async def list_if_allowed(cluster: Cluster, kind: str) -> list[Obj] | None:
    """In all namespaces. None if this user may not see them."""
    try:
        return (await cluster.client.list(kind)).items
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return None
