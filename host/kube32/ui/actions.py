"""What the buttons of the page do to the cluster. Each is one that the user could do with kubectl or kube32-cli."""

from kube32.client.api import ApiClient, ApiError
from kube32.client.tasks import Tasks
from kube32.contract import resource_of
from kube32.model.objects import Obj, name_of
from kube32.ui.facts import Item
from kube32.ui.feed import Feed
from kube32.ui.readings import Readings
from kube32.ui.watches import Watches


class Actions:
    """Migrates pods, and drains and uncordons nodes. `readings` operates Devices."""

    def __init__(self, client: ApiClient, feed: Feed, watches: Watches) -> None:
        self._client = client
        self._feed = feed
        self._watches = watches
        self.readings = Readings(client, feed)
        self._emptying: dict[str, Tasks] = {}

    async def move(self, namespace: str, pod: str, to: str) -> str:
        """Begins to move a pod with its state to a node, "" for any that fits. Returns the Checkpoint's name."""
        checkpoint = resource_of("Checkpoint")
        spec: Obj = {"podName": pod, "action": "Move"}
        if to:
            spec["target"] = {"nodeName": to}
        created = await self._client.create(
            checkpoint,
            {
                "apiVersion": checkpoint.api_version,
                "kind": checkpoint.kind,
                "metadata": {"generateName": f"{pod[:50]}-move-"},
                "spec": spec,
            },
            namespace,
        )
        return name_of(created)

    async def cordon(self, node: str) -> None:
        """No new pod and no move comes to the node any longer. Its pods run on."""
        await self._client.patch("Node", node, {"spec": {"unschedulable": True}})

    async def uncordon(self, node: str) -> None:
        """The node takes pods again; those that are still to leave it stay."""
        await self._client.patch("Node", node, {"spec": {"unschedulable": None}})
        await self._stop(node)
        self._feed.put("leaving", node, None)

    async def empty(self, node: str) -> None:
        """Cordons a node and begins to move its pods away, one after another. It ends none: who cannot move stays."""
        await self.cordon(node)
        await self._stop(node)
        self._emptying[node] = Tasks()
        self._emptying[node].spawn(self._empty, node)

    async def _empty(self, node: str) -> None:
        moved, tried = 0, set()
        stay: list[Item] = []
        while True:
            # Looked at anew each time: one may have been on its way to the node when it was cordoned.
            waiting = [pod for pod in self._to_leave(node) if pod["uid"] not in tried]
            self._feed.put(
                "leaving", node, {"node": node, "moved": moved, "left": len(waiting), "stay": list(stay)}
            )
            if not waiting:
                return
            tried.add(waiting[0]["uid"])
            reasons = await self._leave(waiting[0])
            if reasons:
                stay.append({"pod": waiting[0]["name"], "reasons": reasons})
            else:
                moved += 1

    def _to_leave(self, node: str) -> list[Item]:
        """The pods of a node that run elsewhere as well: a DaemonSet would make its pod there again."""
        here = (pod for pod in self._feed.all("pod") if pod["node"] == node)
        return [pod for pod in here if not pod["ended"] and pod["owner"] != "DaemonSet"]

    async def _leave(self, pod: Item) -> list[str]:
        """Moves one pod. Returns why it stays, nothing if it has moved."""
        try:
            name = await self.move(pod["namespace"], pod["name"], "")
            move = await self._watches.end_of(pod["namespace"], name)
        except ApiError as error:
            return [error.message or str(error)]
        except OSError as error:
            return [str(error) or "the cluster is not responding"]
        if move is None:
            return ["its Checkpoint was deleted"]
        if move["phase"] == "Completed":
            return []
        return list(move["reasons"]) or [str(move["message"])]

    async def _stop(self, node: str) -> None:
        tasks = self._emptying.pop(node, None)
        if tasks is not None:
            await tasks.close()

    async def close(self) -> None:
        """Begins no further move. One that is under way is the cluster's, and goes on."""
        for node in list(self._emptying):
            await self._stop(node)
