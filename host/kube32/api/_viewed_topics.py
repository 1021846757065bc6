"""The nodes that have viewers of event streams. Only they get a streamed topic without a pod that subscribes."""

import time

from kube32.contract import CONSTANTS, NAMES, resource_of
from kube32.model import event_streams
from kube32.model.objects import annotation
from kube32.store import Store


class ViewedTopics:
    """A node repeats its announcement while it has viewers, so nothing here is stored."""

    def __init__(self, store: Store) -> None:
        self._store = store
        # By namespace and node: the topics, and when they expire.
        self._viewed: dict[str, dict[str, tuple[set[str], float]]] = {}

    def announce(self, namespace: str, node: str) -> None:
        """For a while, the node gets the topics that the streams of the namespace name now."""
        topics: set[str] = set()
        for kind in ("Service", "Ingress"):
            for entry in self._store.scan(resource_of(kind).object_key(namespace, ""))[0]:
                streams = event_streams.parse(annotation(entry.obj, NAMES.ann_event_stream) or "")
                topics.update(*streams.values())
        now = time.monotonic()
        self._viewed = {
            space: live
            for space, nodes in self._viewed.items()
            if (live := {name: row for name, row in nodes.items() if row[1] > now})
        }
        self._viewed.setdefault(namespace, {})[node] = topics, now + CONSTANTS.viewer_lease_ms / 1000

    def nodes(self, namespace: str, topic: str) -> list[str]:
        """Those whose viewers may want an event."""
        rows = self._viewed.get(namespace, {}).items()
        return [node for node, (topics, until) in rows if topic in topics and until > time.monotonic()]
