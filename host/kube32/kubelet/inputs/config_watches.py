"""Watches of the ConfigMaps and Secrets that the pods of a node have mounted."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass

from kube32.client.api import ApiClient
from kube32.client.informer import Informer
from kube32.client.tasks import Tasks

type _Name = tuple[str, str, str]


@dataclass(slots=True)
class _Watch:
    informer: Informer
    task: asyncio.Task[None]
    followers: int = 0


class ConfigWatches:
    """The pods that mount the same object share one watch, which ends when the last of them stops following it."""

    def __init__(self, client: ApiClient) -> None:
        self._client = client
        self._watches: dict[_Name, _Watch] = {}
        self._tasks = Tasks()

    def follow(
        self, kind: str, namespace: str, name: str, on_change: Callable[[], None]
    ) -> Callable[[], None]:
        """Calls `on_change` at each change of the object, and once for its present state.

        Returns the function that stops following it.
        """
        key = kind, namespace, name
        if key not in self._watches:
            self._watches[key] = self._open(kind, namespace, name)
        watch = self._watches[key]
        watch.followers += 1
        unsubscribe = watch.informer.subscribe(lambda *_: on_change(), replay=False)
        # The object may have changed, or been deleted, between the caller's read and the start of the watch.
        first_call = self._tasks.spawn(_call_when_synced, watch.informer, on_change)

        def stop() -> None:
            unsubscribe()
            first_call.cancel()
            watch.followers -= 1
            if not watch.followers:
                watch.task.cancel()
                del self._watches[key]

        return stop

    async def close(self) -> None:
        """Ends all watches."""
        await self._tasks.close()

    def _open(self, kind: str, namespace: str, name: str) -> _Watch:
        selector = f"metadata.name={name}"
        informer = Informer(
            self._client, kind, namespace=namespace, field_selector=selector, metadata_only=True
        )
        return _Watch(informer, self._tasks.spawn(informer.run))


async def _call_when_synced(informer: Informer, function: Callable[[], None]) -> None:
    await informer.synced.wait()
    function()
