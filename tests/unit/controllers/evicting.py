"""Evictions as kubectl drain makes them, and what comes of them."""

from typing import Any

from tests.unit.controllers.peers import Cell, Obj

from kube32.contract import NAMES


async def evict(cell: Cell, pod: str = "echo", *, by_node: str = "", **options: Any) -> None:
    """As kubectl drain does it, or a worker that stops."""
    eviction = {
        "apiVersion": "policy/v1",
        "kind": "Eviction",
        "metadata": {"name": pod, "namespace": "default"},
        "deleteOptions": options,
    }
    client = cell.client_of(by_node) if by_node else cell.client
    await client.create("Pod", eviction, "default", name=pod, subresource="eviction")


async def cordon(cell: Cell, *nodes: str) -> None:
    for node in nodes:
        await cell.client.patch("Node", node, {"spec": {"unschedulable": True}})


async def budget(cell: Cell, **spec: Any) -> None:
    """A budget for the pods of the app echo."""
    body = {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": "calm", "namespace": "default"},
        "spec": {"selector": {"matchLabels": {"app": "echo"}}, **spec},
    }
    await cell.client.create("PodDisruptionBudget", body)


async def evictions(cell: Cell) -> list[Obj]:
    """The Checkpoints that evictions have made."""
    found = await cell.client.list("Checkpoint", "default", label_selector=f"{NAMES.label_trigger}=eviction")
    return found.items


async def told(cell: Cell, reason: str) -> str:
    """The message of the Event with this reason, "" while there is none."""
    found = (await cell.client.list("Event", "default")).items
    return next((str(event["message"]) for event in found if event["reason"] == reason), "")


def is_gone(cell: Cell) -> bool:
    return cell.pods.get("default", "echo") is None
