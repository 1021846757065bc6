"""Moves a pod, asks whether it could move, and cancels a move: all by Checkpoints."""

import asyncio
import signal
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.output import aligned
from kube32.model.checkpoints import is_open
from kube32.model.objects import Obj, name_of, spec_of, status_of
from kube32.operations.migration import checkpoints
from kube32.system import loop

_INTERRUPTED = 130


async def could_move(cluster: Cluster, pod: str, target: Obj) -> dict[str, Any]:
    """Returns whether and where the pod could move. The question leaves nothing behind in the cluster."""
    asked = await checkpoints.run_checkpoint(
        cluster, checkpoints.manifest(pod, "Check", target), lambda _: None
    )
    with suppress(ApiError, OSError):  # then it goes like any other that is finished
        await cluster.client.delete("Checkpoint", name_of(asked), cluster.namespace)
    status = status_of(asked)
    return {
        "pod": pod,
        "canMove": status["phase"] == "Completed",
        "target": status.get("targetNode"),
        "message": status.get("message"),
        "blockers": status.get("blockers") or [],
        "nodes": [
            {"name": node["name"], "canGo": not node.get("reasons"), "reasons": node.get("reasons") or []}
            for node in status.get("nodes") or []
        ],
    }


def show(answer: dict[str, Any]) -> None:
    """Prints what `could_move` returned."""
    pod = answer["pod"]
    if answer["canMove"]:
        print(f"pod {pod} can migrate; the target node would be {answer['target']}")
        if answer["message"]:
            print(answer["message"])
    elif answer["blockers"]:
        print(f"pod {pod} cannot migrate:")
        for blocker in answer["blockers"]:
            print(f"  {blocker}")
    else:
        print(f"pod {pod} cannot migrate: {answer['message']}")
    if not answer["nodes"]:
        return
    rows = [("NODE", "ELIGIBLE")]
    for node in answer["nodes"]:
        rows.append((node["name"], "yes" if node["canGo"] else f"no: {'; '.join(node['reasons'])}"))
    print("", *aligned(rows, gap=2), sep="\n")


async def cancel(cluster: Cluster, pod: str) -> Obj:
    """Cancels the pod's move, and returns its Checkpoint when it is over. Raises UserError if the pod is not moving."""
    found = (await cluster.client.list("Checkpoint", cluster.namespace)).items
    moves = [c for c in found if is_open(c) and spec_of(c).get("podName") == pod]
    if not moves:
        raise UserError(f"pod {pod} has no migration in progress", 1)
    for move_ in moves:
        await _cancel(cluster, name_of(move_))
    over = [await checkpoints.follow(cluster, name_of(move_), lambda _: None) for move_ in moves]
    return over[0]


async def _cancel(cluster: Cluster, name: str) -> None:
    patch = {"spec": {"cancel": True}}
    await cluster.client.patch("Checkpoint", name, patch, cluster.namespace, type="merge")


def failure(pod: str, result: Obj, *, cancel: bool) -> str:
    """Why it did not go as the user wanted."""
    if cancel:
        return f"too late to cancel: {status_of(result).get('message') or f'pod {pod} has migrated'}"
    return checkpoints.failure(f"pod {pod} did not migrate", status_of(result))


async def move(cluster: Cluster, pod: str, target: Obj, on_phase: checkpoints.Phase | None) -> Obj:
    """Moves the pod and returns the Checkpoint when it is over. Ctrl-C asks whether to cancel the move.

    Raises UserError when the user leaves. Then the move goes on.
    """
    obj = checkpoints.manifest(pod, "Move", target)
    name = name_of(await cluster.client.create("Checkpoint", obj, cluster.namespace))
    following = asyncio.create_task(checkpoints.follow(cluster, name, on_phase or (lambda _: None)))
    cancelled = False
    try:
        with _ctrl_c() as pressed:
            while not await _either(following, pressed):
                if not sys.stdin.isatty():
                    raise _left(pod, cluster.namespace)
                if await _wants_to_cancel(pod, cluster.namespace, following, pressed):
                    await _cancel(cluster, name)
                    cancelled = True
            result = await following
            if cancelled and status_of(result).get("phase") == "Completed":
                print("It was too late to cancel.", file=sys.stderr)
            return result
    finally:
        following.cancel()


async def _wants_to_cancel(
    pod: str, namespace: str, following: "asyncio.Task[Obj]", pressed: asyncio.Event
) -> bool:
    """Asks. A second Ctrl-C leaves; the end of the move answers the question, too."""
    question = f"\nCancel the migration of pod {pod}? It will resume on its source node. [y/N] "
    print(question, end="", file=sys.stderr, flush=True)
    answered = asyncio.create_task(loop.input_ready())
    again = asyncio.create_task(pressed.wait())
    try:
        done, _ = await asyncio.wait({following, answered, again}, return_when=asyncio.FIRST_COMPLETED)
    finally:
        answered.cancel()
        again.cancel()
    if answered in done:
        return sys.stdin.readline().strip().lower() in ("y", "yes")
    print(file=sys.stderr)
    if pressed.is_set():
        raise _left(pod, namespace)
    return False


def _left(pod: str, namespace: str) -> UserError:
    return UserError(
        f"the migration of pod {pod} continues. To cancel it: kube32-cli move --cancel {pod} -n {namespace}",
        _INTERRUPTED,
    )


async def _either(following: "asyncio.Task[Obj]", pressed: asyncio.Event) -> bool:
    """Waits for the end of the move or for Ctrl-C. Returns whether the move has ended."""
    interrupted = asyncio.create_task(pressed.wait())
    await asyncio.wait({following, interrupted}, return_when=asyncio.FIRST_COMPLETED)
    interrupted.cancel()
    pressed.clear()
    return following.done()


@contextmanager
def _ctrl_c() -> Iterator[asyncio.Event]:
    """Sets the event at each Ctrl-C, instead of ending the program."""
    pressed = asyncio.Event()
    loop.on_signal(signal.SIGINT, pressed.set)
    try:
        yield pressed
    finally:
        loop.forget_signal(signal.SIGINT)


async def may_be_board(cluster: Cluster, target: Obj) -> bool:
    """Whether the target of a move can be a board."""
    try:
        nodes = (await cluster.client.list("Node")).items
    except ApiError, OSError:
        return False
    return any(
        status_of(node).get("nodeInfo", {}).get("architecture") == "xtensa"
        for node in nodes
        if target.get("nodeName") in (None, name_of(node))
    )
