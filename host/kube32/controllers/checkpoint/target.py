"""Chooses where a moving pod goes: spec.target.nodeName, or the scheduler's choice with spec.target.nodeSelector.

Never the node that it runs on, nor one that is cordoned or not Ready ("Moves", step 1).
"""

from collections.abc import Iterable, Sequence

from kube32.contract import text
from kube32.controllers.checkpoint.failure import NoRoom, StepFailed
from kube32.controllers.load import Load
from kube32.controllers.scheduling import Unfit, about_node, choose, is_cordoned, reasons_against
from kube32.model.objects import Obj, is_true, name_of, node_of


def check_source(pod: Obj, nodes: Sequence[Obj]) -> None:
    """Raises StepFailed unless the pod's node exists and is Ready, since it has to answer."""
    source = next((n for n in nodes if name_of(n) == node_of(pod)), None)
    if source is None or not is_true(source, "Ready"):
        raise StepFailed(text.failures.node_not_ready(node=node_of(pod)))


def pick_target(
    pod: Obj, target: Obj, nodes: Sequence[Obj], pods: Load | Iterable[Obj], unfit: Unfit | None = None
) -> str:
    """Returns the name of the target node; `target` is spec.target. Raises StepFailed, NoRoom if no node has any."""
    named, selector = target.get("nodeName"), target.get("nodeSelector")
    if named and selector:
        raise StepFailed(text.failures.target_both())
    candidates = [_named(pod, str(named), nodes)] if named else nodes
    placement = choose(
        pod,
        candidates,
        pods,
        extra_selector=selector,
        exclude=(node_of(pod),),
        allow_cordoned=False,
        unfit=unfit,
    )
    if placement.node is None and named:
        load = pods if isinstance(pods, Load) else Load(pods)
        [against] = reasons_against(
            pod, candidates, load, extra_selector=None, exclude=node_of(pod), unfit=unfit
        ).values()
        reasons = ", ".join(map(about_node, against))
        raise NoRoom(text.failures.target_refuses(node=named, reasons=reasons))
    if placement.node is None:
        raise NoRoom(text.failures.no_target(cause=placement.reason))
    return placement.node


def _named(pod: Obj, name: str, nodes: Sequence[Obj]) -> Obj:
    if name == node_of(pod):
        raise StepFailed(text.failures.target_same(pod=name_of(pod), node=name))
    node = next((n for n in nodes if name_of(n) == name), None)
    if node is None:
        raise StepFailed(text.failures.target_missing(node=name))
    if is_cordoned(node):
        raise StepFailed(text.failures.target_cordoned(node=name))
    if not is_true(node, "Ready"):
        raise StepFailed(text.failures.node_not_ready(node=name))
    return node
