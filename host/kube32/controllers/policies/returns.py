"""Brings a program that a drain or a failover has displaced back to its home (docs/guide/moves.md#a-programs-home)."""

import asyncio
from dataclasses import dataclass

from kube32.client.api import ApiClient
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.contract import NAMES, Limits, text
from kube32.controllers.deadlines import Deadlines
from kube32.controllers.lost_pods import is_lost
from kube32.controllers.placer import Placer
from kube32.controllers.policies.own_moves import is_busy, request
from kube32.controllers.scheduling import Placement, Unfit, choose, is_cordoned
from kube32.model.checkpoints import latest_periodic
from kube32.model.homes import home_of, returns_home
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
    status_of,
    uid_of,
)

_TRIGGER = "return"
# No object shows when a node's memory becomes free, so displaced pods are polled.
_POLL_S = 2.0
_RETRY_S = 5.0


@dataclass(slots=True)
class _Attempts:
    """One pod's attempts to return. They outlast a rollback, during which the pod is bound to its home."""

    refusals: int = 0
    delay_s: float = 0.0
    next_at: float = 0.0


class Returns:
    """Follows pods."""

    def __init__(
        self,
        client: ApiClient,
        watches: dict[str, Informer],
        placer: Placer,
        limits: Limits,
        events: EventRecorder,
    ) -> None:
        self._client = client
        self._pods, self._nodes = watches["Pod"], watches["Node"]
        self._checkpoints, self._deployments = watches["Checkpoint"], watches["Deployment"]
        self._placer = placer
        self._max_delay_s = limits.own_move_ms / 1000
        self._events = events
        self._attempts: dict[Key, _Attempts] = {}
        self._due: Deadlines[Key] = Deadlines()
        self._pods.subscribe(self._on_pod)

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        key = key_of(pod)
        if kind != "DELETED" and returns_home(pod):
            if key not in self._due:
                self._due.set(key, _POLL_S)
        elif kind == "DELETED" or has_started(pod):
            self._attempts.pop(key, None)

    async def run(self) -> None:
        """Brings pods back until cancelled."""
        await self._due.run(self._sync)

    async def _sync(self, key: Key) -> None:
        pod = self._pods.get(*key)
        if pod is None or not returns_home(pod) or is_deleting(pod) or is_finished(pod):
            return
        owner = self._deployments.get(key[0], str((controller_of(pod) or {}).get("name")))
        if not (name := home_of(pod, owner)):
            return
        self._due.set(key, _POLL_S)
        home = self._nodes.get("", name) or {}
        is_migrating = annotation(pod, NAMES.ann_restore_from) is not None or is_busy(pod, self._checkpoints)
        if not is_true(home, "Ready") or is_cordoned(home) or is_migrating:
            return
        if owner is not None and self._is_down(pod):
            await self._restart(pod, home)
        elif has_started(pod) and is_true(self._nodes.get("", node_of(pod)) or {}, "Ready"):
            await self._migrate(pod, home)

    def _is_down(self, pod: Obj) -> bool:
        """Whether the pod has no running copy to migrate, and no failover will give it one."""
        if is_lost(self._nodes.get("", node_of(pod))):
            return latest_periodic(self._checkpoints.items.values(), key_of(pod)) is None
        states = (status.get("state") or {} for status in status_of(pod).get("containerStatuses") or ())
        return any(
            (state.get("waiting") or {}).get("reason") == text.reasons.crash_loop() for state in states
        )

    def _check(self, pod: Obj, home: Obj, unfit: Unfit) -> Placement:
        return choose(pod, [home], self._placer.bookings.load, unfit=unfit)

    async def _restart(self, pod: Obj, home: Obj) -> None:
        if self._check(pod, home, {}).node is not None:
            await self._client.delete("Pod", name_of(pod), namespace_of(pod), uid=uid_of(pod))
            self._events.event(pod, "RestartingAtHome", node=name_of(home))

    async def _migrate(self, pod: Obj, home: Obj) -> None:
        attempts = self._attempts.setdefault(key_of(pod), _Attempts())
        now = asyncio.get_running_loop().time()
        if now < attempts.next_at:
            return
        footprint = await self._placer.footprint(pod)
        placement = await self._placer.pick(pod, footprint, lambda unfit: self._check(pod, home, unfit))
        if placement.node is None:
            # The first refusal is often a taint that is about to be removed.
            if attempts.refusals == 1:
                self._events.event(pod, "ReturnBlocked", cause=placement.reason)
            attempts.refusals += 1
            attempts.next_at = now + _RETRY_S
            return
        move = request(pod, _TRIGGER, action="Move", target={"nodeName": name_of(home)})
        await self._client.create("Checkpoint", move)
        attempts.delay_s = min(max(2 * attempts.delay_s, _RETRY_S), self._max_delay_s)
        attempts.next_at = now + attempts.delay_s
