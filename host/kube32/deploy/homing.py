"""Says where a program really runs, and brings one back that is not on its home node."""

from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import NAMES
from kube32.deploy.change import Change
from kube32.deploy.inventory import Inventory
from kube32.deploy.plan import Plan
from kube32.model.checkpoints import is_open
from kube32.model.homes import DISPLACED, MOVED, is_away, returns_home
from kube32.model.objects import (
    Obj,
    annotation,
    is_deleting,
    is_finished,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
)
from kube32.model.policies import moves_by_itself
from kube32.operations.migration import checkpoints


def is_placed_by_user(pod: Obj) -> bool:
    """Whether the user has moved the pod, or lets it move by itself."""
    return annotation(pod, NAMES.ann_away) == MOVED or moves_by_itself(pod)


def _obstacle(found: Inventory, home: str) -> str:
    if found.is_down(home):
        return "not Ready"
    return "cordoned" if spec_of((found.nodes or {}).get(home, {})).get("unschedulable") else ""


def away_pod(plan: Plan, change: Change) -> Obj:
    """The only pod of a project's program or page, if that is not at home and no edit replaces it. Else {}."""
    pods = [pod for pod in change.pods if node_of(pod) and not (is_finished(pod) or is_deleting(pod))]
    has_home = plan.project and (change.is_main or change.is_page)
    is_kept_program = has_home and change.kind == "Deployment" and not change.restarts
    if not is_kept_program or len(pods) != 1:
        return {}
    return pods[0] if change.node not in ("", node_of(pods[0])) else {}


def is_wanted_home(plan: Plan, pod: Obj) -> bool:
    """--node overrides an earlier move."""
    return bool(plan.node) or not is_placed_by_user(pod)


def returning_pod(plan: Plan, change: Change) -> Obj:
    """The pod that this deployment brings home, or {}."""
    pod = away_pod(plan, change)
    can_return = not _obstacle(plan.inventory, change.node)
    return pod if can_return and is_wanted_home(plan, pod) else {}


def node_after(plan: Plan, change: Change) -> str:
    """The program's node after the deployment, or "" if there may be several."""
    if change.restarts or returning_pod(plan, change):
        return change.node
    nodes = set(change.homes)
    return node_of(away_pod(plan, change)) or change.node or (nodes.pop() if len(nodes) == 1 else "")


def place(plan: Plan, change: Change) -> str:
    """As in "on node shed, also offline"."""
    node, pod = node_after(plan, change), away_pod(plan, change)
    if not node:
        return "on any node"
    if pod and node != change.node:
        if is_wanted_home(plan, pod):
            return f"on node {node} while its home {change.node} is {_obstacle(plan.inventory, change.node)}"
        return f"on node {node}, to which it was moved; its home is {change.node}"
    is_offline = change.node and node in {step.node for step in plan.steps}
    return f"on node {node}, also offline" if is_offline else f"on node {node}"


def displacement(found: Inventory, pod: Obj) -> str:
    """Describes a pod that is not where the user wants it, or returns ""."""
    if not (node_of(pod) and is_away(pod)) or is_placed_by_user(pod):
        return ""
    home = annotation(pod, NAMES.ann_pinned_to) or ""
    text = f"on node {node_of(pod)} instead of {home}"
    if obstacle := _obstacle(found, home):
        text += f", which is {obstacle}"
    return text if returns_home(pod) else f"{text} (to bring it back, deploy the project)"


async def mark_displaced(cluster: Cluster, pod: Obj) -> None:
    """The control plane then brings the pod home as soon as it can."""
    patch = {"metadata": {"annotations": {NAMES.ann_away: DISPLACED}}}
    await cluster.client.patch("Pod", name_of(pod), patch, namespace_of(pod))


async def migrate(cluster: Cluster, pod: Obj, home: str) -> bool:
    """Returns whether the pod is at home, and otherwise warns. The control plane may be moving it too."""
    if await _has_arrived(cluster, pod, home):
        return True
    try:
        move = checkpoints.manifest(name_of(pod), "Move", {"nodeName": home})
        cause = status_of(await checkpoints.run_checkpoint(cluster, move, lambda _: None)).get("message")
    except ApiError as error:
        cause = error.message
    if await _has_arrived(cluster, pod, home):
        return True
    cluster.findings.warn(
        f"the program could not return to node {home}, and so does not run offline: {cause}"
    )
    await mark_displaced(cluster, pod)
    return False


async def _has_arrived(cluster: Cluster, pod: Obj, home: str) -> bool:
    """Waits for the pod's open Checkpoints first. If the pod is gone, its replacement starts at home."""
    with suppress(ApiError):
        for each in (await cluster.client.list("Checkpoint", cluster.namespace)).items:
            if is_open(each) and spec_of(each).get("podName") == name_of(pod):
                await checkpoints.follow(cluster, name_of(each), lambda _: None)
    current = await cluster.found("Pod", name_of(pod))
    return current is None or node_of(current) == home
