"""Follows the logs of a workload's pods, from one run of a container to the next, and from one pod to its successor."""

import asyncio
from collections.abc import Callable
from types import TracebackType
from typing import Self

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.polling import followed_log
from kube32.client.tasks import Tasks
from kube32.client.transport import TransportError
from kube32.model.objects import Obj, controller_of, is_deleting, name_of, status_of
from kube32.operations.rollout import Translate

_LOOK_S = 0.5

_REPL_MARKERS = ("[python] input ", "[python] end of input ")


class PodLogs:
    """Prints what the pods log, as they log it. Use it as an async context manager, which ends that.

    `on_closed` is called when nobody reads our output any more. `translate` rewrites each line.
    """

    def __init__(
        self, cluster: Cluster, on_closed: Callable[[], None], translate: Translate | None = None
    ) -> None:
        self._translate = translate
        self._cluster = cluster
        self._on_closed = on_closed
        self._tasks = Tasks()
        self._name = self._namespace = ""
        # The runs of containers that are followed, or were.
        self._known: set[str | None] = set()
        self._many = False

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self._tasks.close()

    async def follow(self, name: str, namespace: str) -> None:
        """Follows the pods of this workload, or this pod. Of containers that run already it prints only what comes."""
        if (name, namespace) == (self._name, self._namespace):
            return
        await self._tasks.close()
        self._name, self._namespace = name, namespace
        await self._look(from_now=True)
        self._tasks.spawn(self._watch)

    async def _watch(self) -> None:
        while True:
            await asyncio.sleep(_LOOK_S)
            try:
                await self._look(from_now=False)
            except ApiError, TransportError, TimeoutError:
                continue  # the server is away, or busy

    def _is_ours(self, pod: Obj) -> bool:
        return self._name in (name_of(pod), (controller_of(pod) or {}).get("name"))

    async def _look(self, *, from_now: bool) -> None:
        """Begins to follow the runs that are new."""
        pods = (await self._cluster.client.list("Pod", self._namespace)).items
        ours = [pod for pod in pods if self._is_ours(pod)]
        self._many = sum(not is_deleting(pod) for pod in ours) > 1
        for pod in ours:
            for container in status_of(pod).get("containerStatuses") or []:
                run = container.get("containerID")
                if not run or run in self._known:
                    continue
                # One that ended between two looks has said why.
                before = ((container.get("lastState") or {}).get("terminated") or {}).get("containerID")
                missed = [before] if before and before not in self._known and not from_now else []
                self._known |= {run, before}
                self._tasks.spawn(self._print_runs, pod, str(container["name"]), [*missed, run], from_now)

    async def _print_runs(self, pod: Obj, container: str, runs: list[str], from_now: bool) -> None:
        for run in runs:
            query = {"container": container, "containerID": run}
            await self._print(pod, query | ({"tailLines": "0"} if from_now else {}))

    async def _print(self, pod: Obj, query: dict[str, str]) -> None:
        """Prints the log of a run until the run ends."""
        rest = b""
        try:
            async with followed_log(self._cluster.client, name_of(pod), self._namespace, query) as chunks:
                async for chunk in chunks:
                    *lines, rest = (rest + chunk).split(b"\n")
                    for line in lines:
                        self._say(pod, line)
        except ApiError, TransportError, TimeoutError:
            return  # the pod is gone, or the server
        except BrokenPipeError:
            self._on_closed()

    def _say(self, pod: Obj, line: bytes) -> None:
        whose = f"{name_of(pod)}: " if self._many else ""
        words = line.decode("utf-8", "replace")
        if words.startswith(_REPL_MARKERS):
            return
        print(whose + (self._translate(words, pod) if self._translate else words), flush=True)
