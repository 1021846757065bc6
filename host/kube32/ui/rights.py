"""What the user of the kubeconfig may see and do, as the cluster answers it."""

from dataclasses import dataclass

from kube32.client.api import ApiClient
from kube32.contract import resource_of
from kube32.model.objects import status_of


@dataclass(frozen=True, slots=True)
class Rights:
    """`namespace` is the one whose pods are shown, "" for all; `nodes`, `moves` and `devices` may be shown too.

    `move` and `cordon` are what the buttons need. Who does not see all pods of a node cannot take it away.
    """

    namespace: str
    nodes: bool
    moves: bool
    move: bool
    cordon: bool
    devices: bool = False


async def may(client: ApiClient, verb: str, kind: str, namespace: str = "") -> bool:
    """Whether the user may do this; without a namespace, in all of them."""
    resource = resource_of(kind)
    asked = {"verb": verb, "group": resource.group, "resource": resource.plural, "namespace": namespace}
    review = resource_of("SelfSubjectAccessReview")
    question = {
        "apiVersion": review.api_version,
        "kind": review.kind,
        "spec": {"resourceAttributes": asked},
    }
    return bool(status_of(await client.create(review, question)).get("allowed"))


async def rights_of(client: ApiClient, namespace: str, everywhere: bool) -> Rights:
    """Finds them out. With `everywhere` all namespaces are shown if the user may, else `namespace`."""
    space = "" if everywhere and await may(client, "watch", "Pod") else namespace
    nodes, moves = await may(client, "watch", "Node"), await may(client, "watch", "Checkpoint", space)
    return Rights(
        space,
        nodes,
        moves,
        move=moves and await may(client, "create", "Checkpoint", space),
        cordon=nodes and not space and await may(client, "patch", "Node"),
        devices=await may(client, "watch", "Device", space),
    )
