"""Deletes the pod of a Device's driver once its outputs are off (in C++: controllers/devices/removal.cpp)."""

import asyncio
from collections.abc import Mapping
from contextlib import suppress

from kube32.client.api import ApiClient, ApiError
from kube32.client.devices import RemoteDevice
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.client.tasks import Tasks
from kube32.client.turning_off import Outcome, turn_off
from kube32.contract import NAMES, text
from kube32.contract.devices import REMOVAL
from kube32.model.devices import is_own_driver
from kube32.model.objects import (
    Key,
    Obj,
    condition,
    controller_of,
    is_deleting,
    is_true,
    name_of,
    node_of,
    status_of,
    uid_of,
)


def has_lost_its_device(pod: Obj, device: Obj) -> bool:
    """Whether it is a user's driver that must be removed. `device` has the name of its owner, or is {}."""
    if not is_own_driver(pod) or is_deleting(pod):
        return False
    if not device or (controller_of(pod) or {})["uid"] != uid_of(device):
        return True
    return is_deleting(device) and NAMES.finalizer_orphan not in device["metadata"].get("finalizers", ())


class Removals:
    """`watches` has the informers of Device, Node and Namespace. `queue` gets the key of each ended removal."""

    def __init__(
        self, client: ApiClient, watches: Mapping[str, Informer], events: EventRecorder, queue: WorkQueue[Key]
    ) -> None:
        self._client = client
        self._watches = watches
        self._events = events
        self._queue = queue
        self._busy: set[Key] = set()
        self._tasks = Tasks()

    def start(self, key: Key, pod: Obj) -> None:
        """`key` is that of the Device. Does nothing if the pod is already being removed."""
        if key not in self._busy:
            self._busy.add(key)
            self._tasks.spawn(self._run, key, uid_of(pod))

    async def close(self) -> None:
        """Cancels the removals. A controller that starts finds them again."""
        await self._tasks.close()

    async def _run(self, key: Key, uid: str) -> None:
        try:
            with suppress(ApiError, OSError):
                await self._remove(key, uid)
        finally:
            self._busy.discard(key)
            self._queue.add_after(key, REMOVAL["retry_ms"] / 1000)

    async def _remove(self, key: Key, uid: str) -> None:
        namespace, name = key
        clock = asyncio.get_running_loop().time
        begun = clock()
        while True:
            # Not from the informer, which may not know yet that the pod has been orphaned.
            pod = await self._client.get("Pod", f"{name}-driver", namespace)
            if uid_of(pod) != uid or is_deleting(pod) or not controller_of(pod):
                return
            if self._is_cut_off(pod) and not self._is_awaited(key):
                begun = clock()
            else:
                outcome = await self._attempt(pod)
                if clock() >= begun + outcome.timeout_ms / 1000:
                    break
            await asyncio.sleep(REMOVAL["retry_ms"] / 1000)
        if outcome.problems:
            self._events.event(pod, "OutputMayBeOn", problems="; ".join(outcome.problems))
        await self._client.delete("Pod", name_of(pod), namespace, uid=uid)

    async def _attempt(self, pod: Obj) -> Outcome:
        outcome = Outcome()
        if self._is_cut_off(pod):
            outcome.add(text.devices.any_output(), text.devices.unreachable())
        elif is_true(pod, "Ready"):
            device = {"metadata": pod["metadata"], "status": {"podName": name_of(pod)}}
            outcome = await turn_off(RemoteDevice(self._client, device))
        elif (status_of(pod).get("containerStatuses") or [{}])[0].get("restartCount"):
            outcome.add(text.devices.any_output(), text.devices.not_running())
        return outcome

    def _is_cut_off(self, pod: Obj) -> bool:
        """Its node is not Ready, or has not reported the pod since it was."""
        node = self._watches["Node"].get("", node_of(pod))
        is_unreported = (condition(pod, "Ready") or {}).get("reason") == text.nodes.pod_not_ready_reason()
        return node is not None and (not is_true(node, "Ready") or is_unreported)

    def _is_awaited(self, key: Key) -> bool:
        """Whether a Device or a namespace waits for the end of the pod."""
        namespace = self._watches["Namespace"].get("", key[0])
        return self._watches["Device"].get(*key) is not None or (
            namespace is not None and is_deleting(namespace)
        )
