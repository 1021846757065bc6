"""Chooses the copy of saved state that a program or a Device gets on its new node.

Saving does not change a record's generation, so the records alone cannot show which is newer. When a workload
leaves a node that is down, an annotation therefore lists that node and a digest of the value used instead. While
the workload still has that value, the copy that it left is the newer one. The functions raise ApiError or OSError.
"""

import hashlib
import re
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from http import HTTPStatus

from kube32.client import saved_states
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.findings import Findings
from kube32.contract import NAMES
from kube32.deploy import inventory
from kube32.deploy.actions import Loss
from kube32.deploy.inventory import Inventory
from kube32.model.objects import Obj, annotation, is_true, name_of, namespace_of, status_of, uid_of
from kube32.model.state_records import MAX_GENERATION, StateRecord
from kube32.model.workloads import NO_UID, Workload, state_generation
from kube32.operations.objects import short_title

_ENTRY = re.compile(r"([a-z0-9.-]+)=(\w+)")
_MAX_ENTRIES = 8


@dataclass(slots=True)
class Choice:
    """The workload gets the copy of `node`. `missed` has the annotation's entries after the move, oldest first."""

    source: str
    target: str
    node: str
    copies: dict[str, StateRecord | None]
    missed: list[tuple[str, str]]
    findings: Findings = field(default_factory=Findings)

    @property
    def record(self) -> StateRecord | None:
        """None if no node within reach has a copy."""
        return self.copies[self.node]

    def recovery(self, noun: str) -> str:
        """Describes the copy if it is not that of the source, or returns ""."""
        return "" if self.node == self.source else f"the newer {noun} that it had left on {self.node}"


def loss(subject: str, choice: Choice | None, what: str, obstacle: str) -> Loss:
    """Of state that cannot be copied. `what` is as in "its value"."""
    if choice and choice.record:
        return Loss(
            subject, f"resume from the earlier copy of {what} on node {choice.node}, because {obstacle}"
        )
    return Loss(subject, f"lose {what}, because {obstacle}")


def _workload(obj: Obj, default_namespace: str = "") -> Workload:
    path = f"{namespace_of(obj) or default_namespace}/{obj['kind'].lower()}s/{name_of(obj)}"
    return Workload(path, NO_UID if obj["kind"] == "Pod" else uid_of(obj))


def holders(found: Inventory, obj: Obj, preferred: str = "") -> list[str]:
    """The nodes that report saved state of a workload, the highest generation first."""
    workload = _workload(obj, found.namespace)
    generations = {name: state_generation(node, workload) for name, node in (found.nodes or {}).items()}
    names = [name for name in generations if generations[name] >= 0]
    return sorted(names, key=lambda name: (-generations[name], name != preferred))


def unreachable_holder(found: Inventory, obj: Obj, target: str) -> str:
    """The node with the newest state of a workload, if that node is down and is not `target`. Otherwise ""."""
    newest = next(iter(holders(found, obj, target)), target)
    return newest if newest != target and found.is_down(newest) else ""


async def give_up(cluster: Cluster, stored: Obj, node: str) -> None:
    """Lets a Device or a Deployment start without its state on `node`, for which the control plane would wait."""
    missed = _missed(stored)
    if stored["kind"] in ("Device", "Deployment") and node not in ("", *dict(missed)):
        await _record_missed(cluster, stored, [*missed, (node, "unknown")][-_MAX_ENTRIES:])


async def _record_missed(cluster: Cluster, obj: Obj, missed: list[tuple[str, str]]) -> None:
    entries = ",".join(map("=".join, missed))
    patch = {"metadata": {"annotations": {NAMES.ann_newer_state_on: entries or None}}}
    await cluster.client.patch(obj["kind"], name_of(obj), patch, namespace_of(obj))


async def discard(cluster: Cluster, obj: Obj, last_nodes: Iterable[str]) -> None:
    """Deletes each copy of a deleted workload's state, and warns of those that stay. Call it after its pods have ended.

    The `last_nodes` of those pods may have a copy that they do not report yet.
    """
    workload = _workload(obj)
    nodes = {name_of(node): node for node in await inventory._if_allowed(cluster, "Node", "") or ()}
    listed = {name for name, node in nodes.items() if state_generation(node, workload) >= 0}
    for name in sorted({*listed, *last_nodes} - {""}):
        if name in nodes and not is_true(nodes[name], "Ready"):
            obstacle = "that node is not Ready"
            await _unlist(cluster, nodes[name], workload)
        else:
            obstacle = await _delete_copy(cluster, name, workload)
        if obstacle and name in listed:
            cluster.findings.warn(
                f"the saved state of {short_title(obj)} stays on node {name}, because {obstacle}; "
                "a workload of the same name that is created there within a day gets it"
            )


async def _delete_copy(cluster: Cluster, node: str, workload: Workload) -> str:
    """Returns why it could not be deleted, or ""."""
    try:
        await saved_states.delete(cluster.client, node, workload)
    except (ApiError, OSError) as error:
        is_forbidden = isinstance(error, ApiError) and error.code == HTTPStatus.FORBIDDEN
        return "you may not use nodes/proxy" if is_forbidden else "that node is not responding"
    return ""


async def _unlist(cluster: Cluster, node: Obj, workload: Workload) -> None:
    """A new workload of the same name would otherwise wait for the copy on this node, which is down."""
    prefix = f"{NAMES.saved_state_prefix}{workload.path}/"
    entries = status_of(node).get("volumesInUse") or []
    others = [entry for entry in entries if not entry.startswith(prefix)]
    if others != entries:
        with suppress(ApiError):
            patch = {"status": {"volumesInUse": others or None}}
            await cluster.client.patch("Node", name_of(node), patch, subresource="status")


async def read(cluster: Cluster, obj: Obj, node: str) -> StateRecord | None:
    """The copy on one node."""
    records = await saved_states.read(cluster.client, node)
    return next((record for record in records if record.workload == _workload(obj)), None)


def _digest(record: StateRecord | None) -> str:
    return hashlib.sha256(record.value).hexdigest()[:8] if record else "none"


def _missed(obj: Obj) -> list[tuple[str, str]]:
    return _ENTRY.findall(annotation(obj, NAMES.ann_newer_state_on) or "")


async def choose(cluster: Cluster, found: Inventory, obj: Obj, source: str, target: str) -> Choice:
    """Changes nothing."""
    if found.is_down(source):
        return await _substitute(cluster, found, obj, source, target)
    missed = [(node, digest) for node, digest in _missed(obj) if found.nodes is None or node in found.nodes]
    nodes = dict.fromkeys([source, target, *dict(missed)])
    down = [node for node in nodes if node != target and found.is_down(node)]
    copies = {node: await read(cluster, obj, node) for node in nodes if node not in down}
    choice = Choice(source, target, source, copies, missed if down else [])
    for node in _compare(choice, missed):
        choice.findings.warn(
            f"{short_title(obj)} has saved different values on nodes {node} and {choice.node}; "
            f"that of {choice.node}, where it ran later, replaces that of {node}"
        )
    for node in down:
        choice.findings.warn(
            f"{short_title(obj)} may have a newer saved value on node {node}, which is not Ready"
        )
    return choice


async def _substitute(cluster: Cluster, found: Inventory, obj: Obj, source: str, target: str) -> Choice:
    """The copy that the control plane gives to a workload whose last node is down."""
    node = next((name for name in holders(found, obj, target) if not found.is_down(name)), target)
    record = await read(cluster, obj, node)
    missed = [*_missed(obj), (source, _digest(record))]
    return Choice(source, target, node, {node: record}, missed[-_MAX_ENTRIES:])


def _compare(choice: Choice, missed: list[tuple[str, str]]) -> list[str]:
    """Sets `choice.node` to the newest copy. Returns the nodes with a value that the workload will never get."""
    rivals = set()
    for node, substitute in reversed(missed):
        left = choice.copies.get(node)
        if left is None or _digest(left) == substitute:
            continue
        if _digest(choice.record) == substitute:
            choice.node = node
        else:
            rivals.add(node)
    # A move with kubectl does not record that a copy was left on the target.
    present = choice.copies[choice.target]
    if present and choice.record is None:
        choice.node = choice.target
    elif present and choice.record and not missed and present.generation > choice.record.generation:
        rivals.add(choice.target)
    return sorted(node for node in rivals if _digest(choice.copies[node]) != _digest(choice.record))


async def hand_over(cluster: Cluster, found: Inventory, obj: Obj, planned: Choice) -> Choice:
    """Call it just before the workload gets its new node. It chooses again, to include saves since the plan."""
    choice = await choose(cluster, found, obj, planned.source, planned.target)
    cluster.findings.extend(choice.findings)
    if choice.record and not found.is_down(choice.source):
        highest = max(record.generation for record in choice.copies.values() if record)
        newest = replace(choice.record, generation=min(highest + 1, MAX_GENERATION))
        await saved_states.write(cluster.client, choice.target, newest)
        if choice.node != choice.source and choice.copies[choice.source]:
            # The control plane copies from the source too, and so would the next command after an interruption.
            await saved_states.write(cluster.client, choice.source, replace(newest, generation=highest))
    if obj["kind"] != "Pod" and choice.missed != _missed(obj):
        await _record_missed(cluster, obj, choice.missed)
    return choice
