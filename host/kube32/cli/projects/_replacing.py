"""Replaces a program's pods, and moves its saved state with it. The functions raise CliError or ApiError."""

import asyncio
import sys
from dataclasses import dataclass, replace
from http import HTTPStatus

from kube32.cli import manifests
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.projects import _objects, _workloads
from kube32.cli.projects._change import STOPPED, Change
from kube32.cli.projects._ownership import claim
from kube32.cli.projects.inventory import Inventory
from kube32.cli.projects.plan import Plan
from kube32.client import saved_states
from kube32.client.api import ApiError
from kube32.formats.objects import (
    Obj,
    annotation,
    is_finished,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    uid_of,
)
from kube32.formats.state_records import MAX_GENERATION, StateRecord
from kube32.formats.workloads import NO_UID, Workload, state_generation

_UPDATE_ATTEMPTS = 10


@dataclass(frozen=True, slots=True)
class Move:
    """A program leaves the node `source`. With an `obstacle`, it loses any saved state."""

    source: str
    has_state: bool = False
    obstacle: str = ""


def _workload(obj: Obj) -> Workload:
    path = f"{namespace_of(obj)}/{obj['kind'].lower()}s/{name_of(obj)}"
    return Workload(path, NO_UID if obj["kind"] == "Pod" else uid_of(obj))


def state_node(found: Inventory, obj: Obj) -> str:
    """The node that reports the newest saved state of a workload, or ""."""
    generations = {name: state_generation(node, _workload(obj)) for name, node in (found.nodes or {}).items()}
    return max(
        (name for name in generations if generations[name] >= 0), key=generations.__getitem__, default=""
    )


async def _record(cluster: Cluster, obj: Obj, node: str) -> StateRecord | None:
    records = await saved_states.read(cluster.client, node)
    return next((record for record in records if record.workload == _workload(obj)), None)


async def move_of(cluster: Cluster, plan: Plan) -> Move | None:
    """None unless the program gets another node. Changes nothing."""
    found, main = plan.inventory, plan.main
    if main is None or not (main.before and main.restarts and main.node):
        return None
    source = next(
        iter(main.homes), state_node(found, main.before) or node_of(manifests.pod_of(main.before) or {})
    )
    if source in ("", main.node) or main.node in main.homes[: main.replicas]:
        return None
    if down := next(filter(found.is_down, (source, main.node)), ""):
        return Move(source, obstacle=f"node {down} is not Ready")
    try:
        record = await _record(cluster, main.before, source)
        await saved_states.read(cluster.client, main.node)
    except (ApiError, OSError) as error:
        if not isinstance(error, ApiError) or error.code not in (HTTPStatus.NOT_FOUND, HTTPStatus.FORBIDDEN):
            raise CliError(
                f"the program cannot move with its saved state, because {source} or {main.node} is not "
                "responding; try again, or wait until the node is NotReady to move without the state",
                1,
            ) from None
        cause = "a node needs a firmware update" if error.is_not_found else "you may not use nodes/proxy"
        return Move(source, obstacle=cause)
    return Move(source, has_state=record is not None)


async def stop(cluster: Cluster, found: Inventory, change: Change) -> None:
    """Returns when the pods have ended. A Deployment stays, because it owns the saved state."""
    name, namespace = name_of(change.before), namespace_of(change.before)
    if change.kind == "Pod" and await _objects.stored(cluster, change.before):
        await cluster.client.delete("Pod", name, namespace, uid=uid_of(change.before))
        await _objects.wait_until_gone(cluster, [change.before])
        print(f"pod/{name} deleted, with its state", file=sys.stderr)
    elif change.kind == "Deployment":
        note = f"{change.replicas},{next(iter(change.homes), '')}"
        patch = {"metadata": {"annotations": {STOPPED: note}}, "spec": {"replicas": 0}}
        change.before = await cluster.client.patch("Deployment", name, patch, namespace)
        alive = [pod for pod in change.pods if not is_finished(pod)]
        for pod in alive:
            if found.is_down(node_of(pod)) and await _objects.stored(cluster, pod):
                await cluster.client.delete("Pod", name_of(pod), namespace, grace_s=0)
        await _objects.wait_until_gone(cluster, alive)


async def apply(cluster: Cluster, plan: Plan, change: Change, move: Move | None) -> None:
    """Sets `change.after` to the stored object."""
    is_replaced = change.kind == "Pod" and change.is_main and bool(change.before)
    if is_replaced or (move and (move.has_state or plan.inventory.is_down(move.source))):
        await stop(cluster, plan.inventory, change)
    if move and not move.obstacle and (record := await _record(cluster, change.before, move.source)):
        newer = replace(record, generation=min(record.generation + 1, MAX_GENERATION))
        await saved_states.write(cluster.client, change.node, newer)
    if change.is_main and change.kind == "Deployment" and plan.program and plan.program.from_file:
        stored = await _update(cluster, plan, change)
    else:
        stored = await _objects.apply(cluster, change.manifest, {} if is_replaced else change.before)
    if annotation(stored, STOPPED):
        patch = {"metadata": {"annotations": {STOPPED: None}}, "spec": {"replicas": change.replicas}}
        stored = await cluster.client.patch("Deployment", name_of(stored), patch, namespace_of(stored))
    change.after = stored


async def _update(cluster: Cluster, plan: Plan, change: Change) -> Obj:
    """Changes a Deployment that has no manifest. Others write it at any time, so a conflict starts again."""
    assert plan.program
    attempts = 0
    while True:
        current = await cluster.client.get("Deployment", name_of(change.before), cluster.namespace)
        changed = _workloads.with_module(current, plan.program)
        if spec_of(current)["template"] == spec_of(change.before)["template"]:
            changed["spec"]["template"] = spec_of(change.manifest)["template"]  # it also has the Secret
        claim(changed, current, plan.project, force=plan.force)
        manifests.avoid_rolling_update(changed, spec_of(change.manifest).get("strategy") == _objects.RECREATE)
        try:
            return await cluster.client.update("Deployment", changed)
        except ApiError as error:
            attempts += 1
            if not error.is_conflict or attempts == _UPDATE_ATTEMPTS:
                raise
        await asyncio.sleep(attempts * _objects.POLL_S)
