"""Follows the cluster with the user's own credentials, and keeps the feed true."""

import asyncio
from collections.abc import Callable
from contextlib import suppress

from kube32.client.api import ApiClient, ApiError
from kube32.client.informer import Informer
from kube32.client.polling import POLL_S
from kube32.client.tasks import Tasks
from kube32.model.objects import Key, Obj, key_of
from kube32.ui import facts, lookups
from kube32.ui.feed import Feed
from kube32.ui.rights import Rights
from kube32.ui.usage import follow_usage

_PULSE_S = 2.0
# After this time without a response, the page is marked as stale. A busy board may still respond.
_SLOW_S = 5.0
_PATIENCE_S = 10.0


class Watches:
    """The nodes, pods, Devices and moves that the user may see. `about` is what the page says of the cluster.

    `locate` is called while the cluster is lost. It points the client at the cluster's present URL, and returns that.
    """

    def __init__(
        self, client: ApiClient, feed: Feed, rights: Rights, about: facts.Item, locate: Callable[[], str]
    ) -> None:
        self._locate = locate
        self._client = client
        self._feed = feed
        self._about = about
        self._namespace = rights.namespace
        self._following = Tasks()
        self._ends: dict[Key, asyncio.Future[facts.Item | None]] = {}
        self._informers = [self._informer("Pod", "pod", facts.pod_item, rights.namespace)]
        if rights.nodes:
            self._informers.append(self._informer("Node", "node", facts.node_item, ""))
        if rights.devices:
            self._informers.append(self._informer("Device", "device", facts.device_item, rights.namespace))
        if rights.moves:
            self._informers.append(self._informer("Checkpoint", "move", facts.move_item, rights.namespace))

    def _informer(
        self, kind: str, shown_as: str, item_of: Callable[[Obj], facts.Item], space: str
    ) -> Informer:
        def told(event: str, obj: Obj, _: Obj | None) -> None:
            if kind == "Checkpoint" and not facts.is_move(obj):
                return
            item = None if event == "DELETED" else item_of(obj)
            name = "/".join(key_of(obj))
            if kind == "Checkpoint" and item and (known := self._feed.get(shown_as, name)):
                item["revision"] = known["revision"]  # the first one tells when the move began
            self._feed.put(shown_as, name, item)
            if kind == "Checkpoint" and (item is None or item["over"]):
                self._ended(key_of(obj), item)

        informer = Informer(self._client, kind, namespace=space, poll_s=POLL_S)
        informer.subscribe(told)
        return informer

    def _ended(self, key: Key, move: facts.Item | None) -> None:
        waiting = self._ends.pop(key, None)
        if waiting is not None and not waiting.done():
            waiting.set_result(move)

    async def end_of(self, namespace: str, name: str) -> facts.Item | None:
        """Waits until a move is over and returns it; None if its Checkpoint was deleted."""
        for move in self._feed.all("move"):
            if (move["namespace"], move["name"]) == (namespace, name) and move["over"]:
                return move
        return await self._ends.setdefault((namespace, name), asyncio.get_running_loop().create_future())

    async def run(self) -> None:
        """Follows the cluster until cancelled. When it answers again after an outage, everything is asked at once."""
        try:
            lost = True
            while True:
                slow = asyncio.get_running_loop().call_later(_SLOW_S, self._tell, self._silence())
                try:
                    trouble = await self._trouble()
                finally:
                    slow.cancel()
                if trouble:
                    lost = True
                    self._about["server"] = self._locate()
                elif lost:
                    lost = False
                    await self._follow()
                self._tell(trouble)
                await asyncio.sleep(_PULSE_S)
        finally:
            await self._following.close()

    def _tell(self, trouble: str) -> None:
        self._feed.put("cluster", "", {**self._about, "trouble": trouble})

    def _silence(self) -> str:
        return f"{self._about['server']} is not responding"

    async def _follow(self) -> None:
        await self._following.close()
        for informer in self._informers:
            self._following.spawn(informer.run, name=f"watch of {informer.kind}")
        self._following.spawn(follow_usage, self._client, self._feed, name="memory usage")
        for kind in lookups.LOOKUPS:
            self._following.spawn(
                lookups.follow,
                kind,
                self._client,
                self._feed,
                self._namespace,
                name=f"poll of {kind}",
            )
        with suppress(TimeoutError):
            async with asyncio.timeout(_PATIENCE_S):
                await asyncio.gather(*(informer.synced.wait() for informer in self._informers))

    async def _trouble(self) -> str:
        """Why the cluster cannot be followed, "" if it can."""
        try:
            response = await self._client.raw("GET", "/version", timeout_s=_PATIENCE_S)
            async with response:
                await self._client.check(response)
        except ApiError as error:
            return f"{self._about['server']} returned an error: {error}"
        except OSError:
            return self._silence()
        return ""
