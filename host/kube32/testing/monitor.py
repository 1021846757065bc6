"""Adds the logs and exits of a test's pods to its record in real time, by polling. In virtual time the nodes send them.

It runs between the test's own requests, never beside them, because a small board has few connections.
"""

import asyncio
from collections.abc import Collection
from contextlib import suppress
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.transport import TransportError
from kube32.contract import resource_of
from kube32.model.objects import Obj, name_of, status_of
from kube32.testing import logs
from kube32.testing.history.record import Record
from kube32.testing.logs import Line
from kube32.testing.offline import Bypass

FAILURES = (ApiError, TransportError, TimeoutError)
_INTERVAL_S = 1
_STATUS_DELAY_S = 2  # from a fatal traceback in the log to the exit in the pod's status


def _now_s() -> float:
    return asyncio.get_running_loop().time()


class Monitor:
    """Of the built-in drivers, it reads only the state. `rules` are the names of the rules' pods."""

    def __init__(self, cluster: Cluster, bypass: Bypass, record: Record, rules: Collection[str]) -> None:
        self._record = record
        self._incidents = record.incidents
        self._cluster = cluster
        self._bypass = bypass
        self._rules = rules
        self._pods: list[Obj] = []
        self._known: dict[str, Obj] = {}
        self._previous_logs: dict[str, list[Line] | None] = {}
        self._due_s = 0.0

    @property
    def has_unknown_pods(self) -> bool:
        """Whether a pod has logged that the next poll must look up."""
        return not self._bypass.kubelet and not self._record.log.pods <= self._known.keys()

    def pod(self, name: str) -> Obj:
        """Returns a pod as it was last seen, or only its name if it never was."""
        return self._known.get(name) or {"metadata": {"name": name}}

    async def _log(self, pod: Obj, **query: str) -> list[Line] | None:
        """None if there is no such log. Raises one of FAILURES."""
        path = resource_of("Pod").object_path(self._cluster.namespace, name_of(pod), "log")
        query["timestamps"] = "true"
        async with await self._cluster.client.raw("GET", path, query=query) as response:
            data = await response.read()
        return logs.parse(data) if response.status == HTTPStatus.OK else None

    async def poll(self) -> None:
        """A node that cannot be reached is left to the next poll."""
        if self.has_unknown_pods or not self._record.time.is_virtual:
            with suppress(*FAILURES):
                await self._read()
        self._due_s = _now_s() + _INTERVAL_S

    async def poll_if_due(self) -> None:
        """Keeps up with a board's short log during a long step."""
        if _now_s() >= self._due_s:
            await self.poll()

    async def sleep(self, seconds: float) -> None:
        """Polls meanwhile, except near the end, so that the next step starts on time."""
        end_s = _now_s() + seconds
        while end_s - _now_s() > 2 * _INTERVAL_S:
            await asyncio.sleep(_INTERVAL_S)
            await self.poll()
        await asyncio.sleep(end_s - _now_s())

    async def settle(self) -> None:
        """Polls before the nodes stop, and learns whether a recent exception was fatal. Raises one of FAILURES."""
        await self._read()
        if self._record.time.is_virtual:
            return
        times = [one.unix_s for one in self._incidents.unexpected() if not one.is_exit]
        if (delay_s := max(times, default=0) + _STATUS_DELAY_S - self._record.time.unix_s()) > 0:
            await asyncio.sleep(min(delay_s, _STATUS_DELAY_S))
            await self._read()

    async def _read(self) -> None:
        if not self._bypass.kubelet:
            logging_pods = self._record.log.pods
            self._pods = (await self._cluster.client.list("Pod", self._cluster.namespace)).items
            self._known |= {name_of(pod): pod for pod in self._pods}
            self._known |= {name: self.pod(name) for name in logging_pods}
        if self._record.time.is_virtual:
            return
        for pod in self._pods:
            for container in status_of(pod).get("initContainerStatuses") or ():
                await self._read_exits(pod, container, is_init=True)
            for container in status_of(pod).get("containerStatuses") or ():
                await self._read_exits(pod, container)
                if name_of(pod) not in self._record.built_in or name_of(pod) in self._rules:
                    await self._read_logs(pod, container)

    async def _read_exits(self, pod: Obj, container: Obj, *, is_init: bool = False) -> None:
        for key in ("lastState", "state"):
            if not (terminated := (container.get(key) or {}).get("terminated")):
                continue
            run = terminated.get("containerID") or f"{name_of(pod)}/{container['name']}"
            has_completed = terminated["exitCode"] == 0 and (key == "state" or is_init)
            if not has_completed and not self._incidents.knows_exit(run):
                log = await self._log(pod, container=container["name"], containerID=run) or []
                self._record.log.merge(name_of(pod), log)
                self._incidents.add_exit(name_of(pod), run, terminated, log)

    async def _read_logs(self, pod: Obj, container: Obj) -> None:
        current = await self._log(pod, container=container["name"])
        previous = await self._read_previous(pod, container)
        for lines in filter(None, (previous, current)):
            self._record.log.merge(name_of(pod), lines)
            if name_of(pod) not in self._record.built_in:
                self._incidents.add_log(name_of(pod), lines)

    async def _read_previous(self, pod: Obj, container: Obj) -> list[Line] | None:
        """Without the control plane, only a new log of the previous container shows an exit."""
        is_offline = self._bypass.kubelet is not None
        if not is_offline and not container.get("lastState"):
            return None
        run = container.get("containerID", "")
        previous = await self._log(pod, container=container["name"], previous="true")
        if not is_offline:
            self._previous_logs[run] = previous
        elif previous not in (None, self._previous_logs.get(run)) and not self._incidents.knows_exit(run):
            self._incidents.add_exit(name_of(pod), run, {}, previous or [])
        return previous
