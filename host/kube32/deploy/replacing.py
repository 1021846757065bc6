"""Replaces a program's pods, and moves its saved state with it. The functions raise UserError or ApiError."""

import asyncio
import sys
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.findings import Place
from kube32.deploy import claims, homing, saved_state, workloads
from kube32.deploy import files as deploy_files
from kube32.deploy.actions import Actions
from kube32.deploy.change import STOPPED, Change
from kube32.deploy.consents import Consent
from kube32.deploy.inventory import Inventory
from kube32.deploy.plan import Plan
from kube32.deploy.safe_edit import store
from kube32.model.homes import returns_home
from kube32.model.objects import (
    Obj,
    annotation,
    is_finished,
    is_true,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    uid_of,
)
from kube32.operations import objects
from kube32.project import manifests
from kube32.project.ownership import claim

_UPDATE_ATTEMPTS = 10


@dataclass(frozen=True, slots=True)
class Move:
    """A program leaves the node `source`. With an `obstacle`, the saved state there cannot be copied."""

    source: str
    choice: saved_state.Choice | None = None
    obstacle: str = ""

    @property
    def state(self) -> str:
        """Describes the saved state that moves with it, or is ""."""
        if self.obstacle or not (self.choice and self.choice.record):
            return ""
        return self.choice.recovery("saved state") or "its saved state"


def state_node(found: Inventory, obj: Obj) -> str:
    """The node that reports the newest saved state of a workload, or ""."""
    return next(iter(saved_state.holders(found, obj)), "")


def add_destination(actions: Actions, cluster: Cluster, plan: Plan) -> None:
    """Records where a program follows its Devices. After an interruption it would otherwise stay with its files."""
    main = plan.main
    if not (main and main.kind == "Deployment" and deploy_files.claims_in(main.before)):
        return
    if main.node not in main.homes and any(step.moves and step.node == main.node for step in plan.steps):
        actions.add(partial(_record_destination, cluster, main))


async def _record_destination(cluster: Cluster, change: Change) -> None:
    replicas, source = change.stopped or ("", "")
    patch = {"metadata": {"annotations": {STOPPED: f"{replicas},{source},{change.node}"}}}
    await cluster.client.patch("Deployment", name_of(change.before), patch, namespace_of(change.before))


async def add_change(actions: Actions, cluster: Cluster, plan: Plan, change: Change) -> None:
    """Adds what applies one object. A workload that moves is stopped first, and gets its files and saved state."""
    found, move = plan.inventory, await _move_of(cluster, plan, change)
    files = await deploy_files.actions_for(cluster, found, change, move.source if move else "")
    subject = objects.title(change.manifest)
    if move:
        warn_if_down(actions, found, move.source)
        actions.findings.extend(move.choice.findings if move.choice else ())
    if move and move.obstacle:
        what = "its saved state" if move.choice and move.choice.record else "any saved state"
        actions.losses.append(saved_state.loss("the program", move.choice, what, move.obstacle))
    if not (change.before or change.is_page) and (node := _abandoned_node(found, change, move)):
        actions.losses.append(
            saved_state.loss("the program", None, "its saved state", f"node {node} is not Ready")
        )
    actions.findings.extend(
        Place().warning(
            f"pod {name_of(pod)} crashed before this deploy, which does not restart it, so its error may be out of "
            f"date. To start it now: kubectl delete pod{cluster.namespace_option} {name_of(pod)}"
        )
        for pod in change.crashed_pods
    )
    # Without an edit, nothing else would replace the pod.
    needs_stop = move and (move.state or files.items or found.is_down(move.source) or not change.restarts)
    if change.replaces_pods and not change.stops_first and any(step.restarts for step in plan.steps):
        actions.add(partial(store.check_again, cluster, plan, change))
    if not change.stops_first and (needs_stop or _is_replaced(change)):
        add_stop(actions, cluster, found, change, "until it has moved")
    actions.items += files.items
    actions.losses += files.losses
    actions.findings.extend(files.findings)
    if change.restarts and deploy_files.claims_in(change.after):
        actions.add(partial(claims.prepare, cluster, change))
    apply = partial(_apply, cluster, plan, change, move)
    if not move and (pod := homing.returning_pod(plan, change)):
        actions.add(apply)
        detail = f"moved from {node_of(pod)} back to {change.node} by live migration"
        actions.add(partial(_return, cluster, pod, change.node), subject, detail)
        return
    actions.add(apply, subject, _detail(plan, change, move))
    pod = homing.away_pod(plan, change)
    if pod and not move and homing.is_wanted_home(plan, pod) and not returns_home(pod):
        mark = partial(homing.mark_displaced, cluster, pod)
        actions.add(mark, f"pod/{name_of(pod)}", f"configured to return to node {change.node}")


def add_stop(actions: Actions, cluster: Cluster, found: Inventory, change: Change, until: str) -> None:
    """`until` ends the line of a Deployment."""
    stop, subject = partial(_stop, cluster, found, change), objects.title(change.manifest)
    if change.kind == "Pod":  # it is reported on stderr, also with -o json
        actions.add(stop, subject, "deleted, with its state", is_quiet=True)
    else:
        actions.add(stop, subject, f"stopped {until}")


def warn_if_down(actions: Actions, found: Inventory, node: str) -> None:
    """For a node that the project leaves."""
    if node in (found.nodes or ()) and found.is_down(node):
        actions.findings.warn(
            f"the project may also run on node {node}, with its outputs on, until that reconnects"
        )


def _abandoned_node(found: Inventory, change: Change, move: Move | None) -> str:
    """The node that is down and has the state of a Deployment which moves or is recreated elsewhere, or ""."""
    if change.kind != "Deployment" or not change.node:
        return ""
    if not change.before:
        return saved_state.unreachable_holder(found, change.after, change.node)
    source = move.source if move else ""
    return source if source in saved_state.holders(found, change.before) and found.is_down(source) else ""


def _is_replaced(change: Change) -> bool:
    return change.kind == "Pod" and change.is_main and bool(change.before)


def _detail(plan: Plan, change: Change, move: Move | None) -> str:
    is_away = bool(homing.away_pod(plan, change))
    if move and (plan.steps or move.state or is_away):
        return f"moved from {move.source} to {change.node}" + (f" with {move.state}" if move.state else "")
    if _is_replaced(change):
        text = "created"
    else:
        text = "configured" if change.stopped else objects.outcome(change.before, change.after)
    if (change.is_main or change.is_page) and (plan.steps or is_away):
        text += f": {homing.place(plan, change)}"
    if change.stops_first or change.crashed_pods or not change.replaces_pods:
        return text
    if spec_of(change.manifest).get("strategy") == objects.RECREATE:
        return f"{text}; it stops until the new version runs"
    return f"{text}; it restarts" if plan.project else text


async def _return(cluster: Cluster, pod: Obj, home: str) -> str | None:
    return None if await homing.migrate(cluster, pod, home) else f"left on node {node_of(pod)}"


async def _move_of(cluster: Cluster, plan: Plan, change: Change) -> Move | None:
    """None unless a workload starts again on another node. Changes nothing."""
    found, pod = plan.inventory, homing.returning_pod(plan, change)
    cannot_migrate = bool(pod) and (found.is_down(node_of(pod)) or not is_true(pod, "Ready"))
    if not (change.before and change.node and (change.restarts or cannot_migrate)):
        return None
    if not change.is_main and change.replicas != 1:
        return None
    source = next(
        iter(change.homes), state_node(found, change.before) or node_of(manifests.pod_of(change.before) or {})
    )
    if source in ("", change.node) or change.node in change.homes[: change.replicas]:
        return None
    if change.is_page:  # its saved state is a login, which a browser keeps for the old address only
        return Move(source)
    if down := next(filter(found.is_down, (source, change.node)), ""):
        choice = None
        with suppress(ApiError, OSError):
            if not found.is_down(change.node):
                choice = await saved_state.choose(cluster, found, change.before, source, change.node)
        return Move(source, choice, f"node {down} is not Ready")
    try:
        choice = await saved_state.choose(cluster, found, change.before, source, change.node)
    except (ApiError, OSError) as error:
        if not isinstance(error, ApiError) or error.code != HTTPStatus.FORBIDDEN:
            raise UserError(
                f"the program cannot move with its saved state, because {source} or {change.node} is not "
                f"responding; try again, or wait until the node is NotReady and then use {Consent.LOSE_VALUES}",
                1,
            ) from None
        return Move(source)  # the control plane copies the saved state
    return Move(source, choice)


async def _stop(cluster: Cluster, found: Inventory, change: Change) -> None:
    """Returns when the pods have ended. A Deployment stays, because it owns the saved state."""
    name, namespace = name_of(change.before), namespace_of(change.before)
    if change.kind == "Pod" and await objects.stored(cluster, change.before):
        await cluster.client.delete("Pod", name, namespace, uid=uid_of(change.before))
        await objects.wait_until_gone(cluster, [change.before])
        print(f"pod/{name} deleted, with its state", file=sys.stderr)
    elif change.kind == "Deployment":
        note = f"{change.replicas},{next(iter(change.homes), '')}"
        if change.node not in ("", *change.homes):
            note += f",{change.node}"
        patch = {"metadata": {"annotations": {STOPPED: note}}, "spec": {"replicas": 0}}
        change.before = await cluster.client.patch("Deployment", name, patch, namespace)
        alive = [pod for pod in change.pods if not is_finished(pod)]
        for pod in alive:
            if found.is_down(node_of(pod)):
                await _force_delete(cluster, pod)
        await objects.wait_until_gone(cluster, alive)


async def _force_delete(cluster: Cluster, pod: Obj) -> None:
    """The control plane also deletes the pods of a lost node, and may be first."""
    try:
        await cluster.client.delete("Pod", name_of(pod), namespace_of(pod), grace_s=0)
    except ApiError as error:
        if not error.is_not_found:
            raise


async def _apply(cluster: Cluster, plan: Plan, change: Change, move: Move | None) -> str | None:
    """Sets `change.after` to the stored object. Returns a new detail if a late save has changed the move."""
    detail = None
    if move and move.choice:
        choice = await saved_state.hand_over(cluster, plan.inventory, change.before, move.choice)
        if choice.node != move.choice.node:
            detail = _detail(plan, change, replace(move, choice=choice))
    if change.is_main and change.kind == "Deployment" and plan.program and plan.program.from_file:
        stored = await _update(cluster, plan, change)
    else:
        stored = await objects.apply(cluster, change.manifest, {} if _is_replaced(change) else change.before)
    if annotation(stored, STOPPED):
        patch = {"metadata": {"annotations": {STOPPED: None}}, "spec": {"replicas": change.replicas}}
        stored = await cluster.client.patch("Deployment", name_of(stored), patch, namespace_of(stored))
    await saved_state.give_up(cluster, stored, _abandoned_node(plan.inventory, change, move))
    change.after = stored
    return detail


async def _update(cluster: Cluster, plan: Plan, change: Change) -> Obj:
    """Changes a Deployment that has no manifest. Others write it at any time, so a conflict starts again."""
    assert plan.program
    attempts = 0
    while True:
        current = await cluster.client.get("Deployment", name_of(change.before), cluster.namespace)
        changed = workloads.with_module(current, plan.program)
        if spec_of(current)["template"] == spec_of(change.before)["template"]:
            changed["spec"]["template"] = spec_of(change.manifest)["template"]  # it also has the Secret
        claim(changed, current, plan.project, force=plan.takes_over)
        manifests.avoid_rolling_update(changed, spec_of(change.manifest).get("strategy") == objects.RECREATE)
        try:
            return await cluster.client.update("Deployment", changed)
        except ApiError as error:
            attempts += 1
            if not error.is_conflict or attempts == _UPDATE_ATTEMPTS:
                raise
        await asyncio.sleep(attempts * objects.POLL_S)
