"""Returns programs to their board after its update. A control plane before 0.6.0 drains them, and leaves them away."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace

from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.client.api import ApiError
from kube32.formats._homes import home_of, is_away
from kube32.formats.objects import Obj, controller_of, name_of, namespace_of, node_of


async def on_node(cluster: Cluster, node: str) -> list[Obj]:
    """The pods of the programs that are at home on a node, as far as the user may read them."""
    residents = []
    with suppress(ApiError):
        listed = await cluster.client.list("Pod", field_selector=f"spec.nodeName={node}", metadata_only=True)
        for pod in listed.items:
            controller = controller_of(pod) or {}
            if controller.get("kind") != "Deployment":
                continue
            owner = await cluster.client.find("Deployment", controller["name"], namespace_of(pod))
            if home_of(pod, owner) == node:
                residents.append(pod)
    return residents


async def bring_back(cluster: Cluster, node: str, residents: list[Obj], tell: Callable[[str], None]) -> None:
    """Migrates those that have left. A failure is only reported, because it does not affect the update."""
    for pod in residents:
        subject = f"{node}: pod {name_of(pod)}"
        try:
            if source := await _return(replace(cluster, namespace=namespace_of(pod)), name_of(pod), node):
                tell(f"{subject} is back from node {source}")
        except (ApiError, CliError, OSError) as error:
            tell(f"{subject} may be on another node ({error}); to bring it back, deploy its project")


async def _return(cluster: Cluster, name: str, home: str) -> str:
    """The node from which the pod has returned, or ""."""
    from kube32.cli.projects import _homing  # slow to import

    pod = await cluster.found("Pod", name)
    if pod is None or not node_of(pod):
        return ""
    is_displaced = is_away(pod) and not _homing.is_placed_by_user(pod)
    if is_displaced and await _homing.migrate(cluster, pod, home):
        return node_of(pod)
    return ""
