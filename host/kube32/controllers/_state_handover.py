"""Copies a workload's newest saved state to a node before its next pod gets there (docs/internals/moves.md).

The newest copy is on the node where the workload last ran. Generations decide only if that node is unknown, because
a pod that started with an old generation may have saved since. state_handover.cpp has the same rules.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from functools import partial
from http import HTTPStatus
from typing import TypeVar

from kube32.client import saved_states
from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.tasks import Tasks
from kube32.contract import NAMES, Limits, text
from kube32.controllers.lost_pods import is_lost
from kube32.model.homes import is_away
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    controller_of,
    has_started,
    is_deleting,
    is_finished,
    is_true,
    key_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.state_records import MAX_GENERATION, StateRecord
from kube32.model.workloads import Workload, paths_on, state_generation, workload_of

T = TypeVar("T")
_POLL_S = 0.25
_NODE_POLL_S = 2.0
# A copy that no pod has used by then is made again.
_VALID_S = 5.0
_FINAL_REFUSALS = (HTTPStatus.NOT_FOUND, HTTPStatus.INSUFFICIENT_STORAGE)


class _OutOfReach(Exception):
    """A node cannot send or store saved state."""


@dataclass(frozen=True, slots=True)
class Clearance:
    """The pod may go to its node now, with these annotations, unless `wait_s` says when to check again.

    `cause` explains a wait that may last.
    """

    wait_s: float = 0.0
    annotations: dict[str, str] | None = None
    cause: str = ""


@dataclass(slots=True)
class _History:
    """What is known of one workload that has saved state."""

    workload: Workload
    last_node: str = ""
    # The scheduler's choice for a pod that waits for the old one to stop.
    next_node: str = ""
    # The node whose copy was out of reach, and the value that the workload got instead.
    missed_node: str = ""
    substitute: bytes | None = None
    # The node whose copy the next pod does not wait for, because the workload ran there only temporarily, or has
    # started without that copy before.
    waived_node: str = ""
    is_copying: bool = False
    is_wait_reported: bool = False
    prepared_node: str = ""
    prepared_until: float = 0.0


class StateHandover:
    """Shared by the scheduler and the Deployment controller, which places pinned pods itself."""

    def __init__(
        self, client: ApiClient, watches: dict[str, Informer], limits: Limits, events: EventRecorder
    ) -> None:
        # Gets the key of a Deployment whose new pod waits for its old one to stop.
        self.on_wait: Callable[[Key], None] = lambda _: None
        self._client = client
        self._pods, self._nodes, self._deployments = watches["Pod"], watches["Node"], watches["Deployment"]
        self._devices = watches["Device"]
        # A node that has failed is declared lost before this timeout.
        self._timeout_s = 2 * limits.node_lost_ms / 1000
        self._events = events
        self._tasks = Tasks()
        self._histories: dict[str, _History] = {}
        self._listed_paths: set[str] = set()
        self._nodes.subscribe(self._on_node)
        self._pods.subscribe(self._on_pod)

    async def run(self) -> None:
        """Keeps the copies in progress until cancelled."""
        try:
            await asyncio.Event().wait()
        finally:
            await self._tasks.close()

    def _on_node(self, kind: str, node: Obj, old: Obj | None) -> None:
        if kind == "DELETED" or paths_on(node) != paths_on(old or {}):
            self._listed_paths = {path for each in self._nodes.items.values() for path in paths_on(each)}
            for path in self._histories.keys() - self._listed_paths:
                if not self._histories[path].is_copying:
                    del self._histories[path]

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        if not self._listed_paths or workload_of(pod).path not in self._listed_paths:
            return
        if old is not None and _is_live(old) and (kind == "DELETED" or not _is_live(pod)):
            history = self._history_of(old)
            history.last_node = node_of(old)
            if is_away(old):
                history.waived_node = node_of(old)
            elif history.waived_node == node_of(old):
                history.waived_node = ""
            # A failover restores the checkpoint's value, without the saves that followed it.
            if uid_of(pod) != uid_of(old) and is_lost(self._nodes.get("", node_of(old))):
                self._events.event(pod, "StaleState", node=node_of(old))
        is_newly_bound = bool(node_of(pod)) and not node_of(old or {}) and not has_started(pod)
        if is_newly_bound and annotation(pod, NAMES.ann_restore_from) is None:
            self._warn_if_stale(pod, was_scheduled=old is not None)

    def _warn_if_stale(self, pod: Obj, *, was_scheduled: bool) -> None:
        newer = annotation(pod, NAMES.ann_newer_state_on)
        # A pod that a user or a Job creates with a nodeName starts before anything can be copied.
        if not was_scheduled and not self._deployment_of(pod) and self._is_single(pod):
            generations = self._generations(workload_of(pod))
            own = generations.get(node_of(pod), -1)
            newer = next((node for node, generation in generations.items() if generation > own), None)
        if newer:
            self._events.event(pod, "StaleState", node=newer)

    def must_stop_first(self, deployment: Obj, pods: list[Obj]) -> bool:
        """Whether an old pod could still save state on one node while the new one starts on another."""
        if spec_of(deployment).get("replicas", 1) != 1:
            return False
        named = node_of(spec_of(deployment)["template"])
        return any(
            workload_of(pod).path in self._listed_paths
            and self._is_elsewhere(pod, named or self._history_of(pod).next_node)
            for pod in pods
        )

    def prepare(self, pod: Obj, target: str) -> Clearance:
        """Starts the copy that the pod needs on `target`, if any. The pod need not exist yet."""
        has_snapshot = annotation(pod, NAMES.ann_restore_from) is not None
        if has_snapshot or workload_of(pod).path not in self._listed_paths or not self._is_single(pod):
            return Clearance()
        history = self._history_of(pod)
        # The pod of a deleted workload of the same name may still save a value as it stops.
        if history.is_copying or any(self._is_predecessor(other, pod) for other in self._siblings(pod)):
            return Clearance(_POLL_S)
        history.next_node = ""
        deployment, live = self._deployment_of(pod), filter(_is_live, self._siblings(pod))
        if deployment and any(self._is_elsewhere(other, target) for other in live):
            history.next_node = target
            self.on_wait(key_of(deployment))
            return Clearance(_POLL_S)
        # Two revisions for different nodes would otherwise discard each other's copy forever.
        if history.prepared_node not in ("", target) and _now() < history.prepared_until:
            return Clearance(_POLL_S)
        prepared, history.prepared_node = history.prepared_node, ""
        missed = history.missed_node
        if self._must_wait_for(missed, pod, target) and (
            prepared == target or not self._is_reachable(missed)
        ):
            cause = text.scheduling.state_elsewhere(node=missed)
            if deployment and not history.is_wait_reported:
                self._events.event(deployment, "FailedScheduling", cause=cause)
            history.is_wait_reported = True
            return Clearance(_NODE_POLL_S, cause=cause)
        if prepared == target and _now() < history.prepared_until:
            history.waived_node, history.is_wait_reported = missed, False
            return Clearance(annotations={NAMES.ann_newer_state_on: missed} if missed else None)
        sources = self._sources(pod, target)
        is_in_place = sources[:1] in ([], [target]) and not history.missed_node
        if is_in_place and not self._needs_promotion(pod, target):
            return Clearance()
        if not is_true(self._nodes.get("", target) or {}, "Ready"):
            if not history.is_wait_reported:
                self._events.event(self._deployment_of(pod) or pod, "WaitsForState", node=target)
            history.is_wait_reported = True
            return Clearance(_NODE_POLL_S)
        history.is_copying = True
        self._tasks.spawn(self._hand_over, pod, target, history)
        return Clearance(_POLL_S)

    # --- what the objects tell ---

    def _history_of(self, pod: Obj) -> _History:
        workload = workload_of(pod)
        return self._histories.setdefault(workload.path, _History(workload))

    def _deployment_of(self, pod: Obj) -> Obj | None:
        owner = controller_of(pod) or {}
        is_owned = owner.get("kind") == "Deployment"
        return self._deployments.get(namespace_of(pod), str(owner.get("name"))) if is_owned else None

    def _siblings(self, pod: Obj) -> list[Obj]:
        """The workload's other pods that have not finished."""
        workload = workload_of(pod)
        others = (other for other in self._pods.items.values() if uid_of(other) != uid_of(pod))
        return [other for other in others if workload_of(other) == workload and not is_finished(other)]

    def _is_predecessor(self, other: Obj, pod: Obj) -> bool:
        return workload_of(other).uid != workload_of(pod).uid and self._is_reachable(node_of(other))

    def _must_wait_for(self, source: str, pod: Obj, target: str) -> bool:
        """Whether a user has moved the pod's workload away from `source`, and has not given up the state there.

        Any other pod is failing over, and starts with the newest copy within reach.
        """
        if source in (target, self._history_of(pod).waived_node):
            return False
        if source not in self._generations(workload_of(pod)) or any(map(is_away, self._siblings(pod))):
            return False
        reference = controller_of(pod) or {}
        if reference.get("kind") == "Device":
            owner = self._devices.get(namespace_of(pod), str(reference.get("name")))
        else:
            owner = self._deployment_of(pod) if node_of(pod) else None
        given_up = annotation(owner or {}, NAMES.ann_newer_state_on) or ""
        return owner is not None and f",{source}=" not in f",{given_up}="

    def _is_single(self, pod: Obj) -> bool:
        """Replicas on several nodes have a value on each, and none of those replaces another."""
        if deployment := self._deployment_of(pod):
            return bool(spec_of(deployment).get("replicas", 1) == 1)
        return all(map(is_deleting, self._siblings(pod)))

    def _is_reachable(self, name: str) -> bool:
        node = self._nodes.get("", name) or {}
        return is_true(node, "Ready") and bool(status_of(node).get("addresses"))

    def _is_elsewhere(self, pod: Obj, target: str) -> bool:
        """Whether the pod is on another node than `target`, and its state could be copied there."""
        return node_of(pod) != target and self._is_reachable(node_of(pod)) and self._is_reachable(target)

    def _generations(self, workload: Workload) -> dict[str, int]:
        """By node, the highest first."""
        found = [(name_of(node), state_generation(node, workload)) for node in self._nodes.items.values()]
        return {name: number for name, number in sorted(found, key=lambda f: (-f[1], f[0])) if number >= 0}

    def _sources(self, pod: Obj, target: str) -> list[str]:
        """The nodes that may have a copy, the newest first."""
        history = self._history_of(pod)
        live = sorted(filter(_is_live, self._siblings(pod)), key=lambda other: is_true(other, "Ready"))
        last_node = node_of(live[-1]) if live else history.last_node
        generations = self._generations(history.workload)
        holders = sorted(generations, key=lambda node: (-generations[node], node != target))
        return list(dict.fromkeys([last_node, *holders])) if last_node else holders

    def _needs_promotion(self, pod: Obj, target: str) -> bool:
        """Whether the target's own copy lacks the highest generation, and can be rewritten without losing a save."""
        generations = self._generations(workload_of(pod))
        own = generations.pop(target, -1)
        is_outranked = any(generation >= own for generation in generations.values())
        return is_outranked and self._is_reachable(target) and not any(map(_is_live, self._siblings(pod)))

    def _is_unsettled(self, pod: Obj) -> bool:
        """Whether the pod may yet write saved state, as it stops or is restored."""
        is_changing = is_deleting(pod) or annotation(pod, NAMES.ann_restore_from) is not None
        return is_changing and self._is_reachable(node_of(pod))

    # --- copying ---

    async def _hand_over(self, pod: Obj, target: str, history: _History) -> None:
        try:
            deadline = _now() + self._timeout_s
            while any(map(self._is_unsettled, self._siblings(pod))) and _now() < deadline:  # noqa: ASYNC110
                await asyncio.sleep(_POLL_S)
            await self._copy_newest(pod, target, history)
            if not self._must_wait_for(history.missed_node, pod, target):
                history.last_node = target
            history.prepared_node = target
            history.prepared_until = _now() + _VALID_S
        finally:
            history.is_copying = False

    async def _copy_newest(self, pod: Obj, target: str, history: _History) -> None:
        sources, workload = self._sources(pod, target), history.workload
        if sources and await self._is_missed_copy_newer(history, sources[0]):
            sources.insert(0, history.missed_node)
        history.missed_node, history.substitute = "", None
        for source in dict.fromkeys(sources):
            try:
                record = await self._read(source, workload)
                if record is None:
                    continue
                is_newest = not history.missed_node
                if is_newest:
                    highest = max([record.generation, *self._generations(workload).values()])
                    record = replace(record, generation=min(highest + 1, MAX_GENERATION))
                if source != target or (is_newest and self._needs_promotion(pod, target)):
                    await self._request(target, partial(saved_states.write, self._client, target, record))
            except _OutOfReach:
                if source == target:
                    return  # the pod reads that copy itself
                history.missed_node = history.missed_node or source
            else:
                history.substitute = None if is_newest else record.value
                return

    async def _is_missed_copy_newer(self, history: _History, last_node: str) -> bool:
        """Whether the workload has saved no other value since it started without its newest one."""
        if self._nodes.get("", history.missed_node) is None:
            return False
        try:
            record = await self._read(last_node, history.workload)
        except _OutOfReach:
            return False
        return (record.value if record else None) == history.substitute

    async def _read(self, node: str, workload: Workload) -> StateRecord | None:
        records = await self._request(node, partial(saved_states.read, self._client, node))
        return next((record for record in records if record.workload == workload), None)

    async def _request(self, node: str, send: Callable[[], Awaitable[T]]) -> T:
        """Retries while the node is Ready. Raises _OutOfReach."""
        deadline = _now() + self._timeout_s
        while self._is_reachable(node) and _now() < deadline:
            try:
                return await send()
            except (ApiError, OSError) as error:
                if isinstance(error, ApiError) and error.code in _FINAL_REFUSALS:
                    break
            await asyncio.sleep(_NODE_POLL_S)
        raise _OutOfReach


def _is_live(pod: Obj) -> bool:
    return has_started(pod) and not is_deleting(pod) and not is_finished(pod)


def _now() -> float:
    return asyncio.get_running_loop().time()
