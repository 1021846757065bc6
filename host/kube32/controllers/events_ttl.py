"""Deletes Events event_ttl_ms after their last change, and the oldest ones if there are too many."""

from kube32.client.api import ApiClient, ApiError
from kube32.client.informer import Informer
from kube32.contract import Limits
from kube32.controllers.deadlines import Deadlines
from kube32.model.objects import Key, Obj, key_of, uid_of


class EventsTtl:
    """Follows Events. Time counts on our own clock, from when we saw the change."""

    def __init__(self, client: ApiClient, events: Informer, limits: Limits) -> None:
        self._client = client
        self._events = events
        self._ttl_s = limits.event_ttl_ms / 1000
        self._most = limits.event_objects
        self._due: Deadlines[Key] = Deadlines()
        # By age: the latest change comes last.
        self._order: dict[Key, None] = {}
        events.subscribe(self._on_event)

    def _on_event(self, kind: str, event: Obj, old: Obj | None) -> None:
        key = key_of(event)
        self._order.pop(key, None)
        if kind == "DELETED":
            self._due.drop(key)
            return
        self._order[key] = None
        self._due.set(key, self._ttl_s)
        if len(self._order) > self._most:
            oldest = next(iter(self._order))
            del self._order[oldest]
            self._due.set(oldest, 0)

    async def run(self) -> None:
        """Deletes Events until cancelled."""
        await self._due.run(self._delete)

    async def _delete(self, key: Key) -> None:
        event = self._events.get(*key)
        if event is None:
            return
        try:
            await self._client.delete("Event", key[1], key[0], uid=uid_of(event))
        except ApiError as error:
            if not error.is_outdated:
                raise
