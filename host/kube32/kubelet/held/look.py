"""What a kubelet does with a pod that it holds frozen for a Checkpoint: the facts, and what follows from them.

Nobody has to tell a kubelet to let a pod go on or to drop its copy. It reads who owns the pod and whether the
Checkpoint is over, and acts by the table in `judge`. So a lost, late or doubled message changes nothing.
"""

import asyncio
from dataclasses import dataclass
from enum import Enum
from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.contract import NAMES
from kube32.kubelet.pods.worker import Hold
from kube32.model.checkpoints import frees_copies
from kube32.model.objects import Obj, annotation, has_started, node_of, uid_of

# For a node: gone, or none of its business any more.
_NOT_HERE = (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND)


@dataclass(frozen=True, slots=True)
class Facts:
    """Whether the Checkpoint is over, and the pod of the copy's name if it is bound to this node."""

    over: bool
    pod: Obj | None


class Verdict(Enum):
    """What is to be done with a held copy."""

    STAY = "stays frozen"
    GO_ON = "goes on"
    BECOME = "is the pod that came back, which goes on once it is this node's"
    REPLACE = "is dropped, and the pod that is here now starts like any other"
    LEAVE = "is dropped: the pod runs elsewhere, or is gone"


def judge(hold: Hold, uid: str, *, started: bool, facts: Facts) -> Verdict:
    """Returns what to do with the copy. `uid` is its pod's, `started` whether it has served under that uid."""
    pod = facts.pod
    if pod is None:
        return Verdict.LEAVE if facts.over else Verdict.STAY
    if uid_of(pod) == uid:
        if not started:
            return Verdict.BECOME
        return Verdict.GO_ON if facts.over else Verdict.STAY
    if not facts.over and not has_started(pod) and annotation(pod, NAMES.ann_restore_from) == hold.checkpoint:
        return Verdict.BECOME
    return Verdict.REPLACE


async def read_facts(
    client: ApiClient, hold: Hold, key: tuple[str, str], node: str, within_s: float
) -> Facts | None:
    """Reads the Checkpoint first and the pod second; None if one of them is not known now.

    In the other order a pod that moves between the two reads would be let go on here, too.
    """
    namespace, name = key
    try:
        async with asyncio.timeout(within_s):
            over = await _is_over(client, hold, namespace)
            return Facts(over, await _pod_here(client, namespace, name, node))
    except ApiError, OSError:
        return None


async def _is_over(client: ApiClient, hold: Hold, namespace: str) -> bool:
    try:
        checkpoint = await client.get("Checkpoint", hold.checkpoint, namespace)
    except ApiError as error:
        if error.code in _NOT_HERE:
            return True
        raise
    return uid_of(checkpoint) != hold.uid or frees_copies(checkpoint)


async def _pod_here(client: ApiClient, namespace: str, name: str, node: str) -> Obj | None:
    try:
        pod = await client.get("Pod", name, namespace)
    except ApiError as error:
        if error.code in _NOT_HERE:
            return None
        raise
    return pod if node_of(pod) == node else None
