"""An index of the pods that may hear a topic, so that an event's cost does not grow with the number of pods."""

from collections.abc import Callable
from threading import Lock

from kube32.contract import NAMES, resource_of
from kube32.model.grants import grants_of
from kube32.model.objects import Obj, controller_of, namespace_of
from kube32.model.topics import topics_of
from kube32.store import Store

_ANY_TOPIC = 0
_Group = tuple[str, str | int]
"""A namespace, with a topic or that mark."""


class Subscribers:
    """Follows the store from its first use until `close`. Any thread may change the store."""

    def __init__(self, store: Store) -> None:
        self._store = store.settled
        self._lock = Lock()
        self._unsubscribe: Callable[[], None] | None = None
        self._pods: dict[_Group, dict[str, Obj]] = {}
        self._groups: dict[str, set[_Group]] = {}

    def of(self, namespace: str, topic: str) -> list[Obj]:
        """The pods that subscribe to the topic or may have opened the channel of that name, by name."""
        pods = self._members((namespace, topic)) | self._members((namespace, _ANY_TOPIC))
        return [pods[key] for key in sorted(pods)]

    def close(self) -> None:
        """Stops following the store."""
        if self._unsubscribe is not None:
            self._unsubscribe()

    def _members(self, group: _Group) -> dict[str, Obj]:
        if self._unsubscribe is None:
            prefix = resource_of("Pod").prefix
            self._unsubscribe = self._store.subscribe(prefix, lambda change: self._update(change.key))
            for entry in self._store.scan(prefix)[0]:
                self._update(entry.key)
        with self._lock:
            return dict(self._pods.get(group, {}))

    def _update(self, key: str) -> None:
        with self._lock:
            for group in self._groups.pop(key, ()):
                del self._pods[group][key]
                if not self._pods[group]:
                    del self._pods[group]
            entry = self._store.get(key)
            if entry is not None and (groups := _groups_of(entry.obj)):
                self._groups[key] = groups
                for group in groups:
                    self._pods.setdefault(group, {})[key] = entry.obj


def _groups_of(pod: Obj) -> set[_Group]:
    marks: list[str | int] = [*topics_of(pod["metadata"].get("annotations") or {})]
    if _may_open_channels(pod):
        marks.append(_ANY_TOPIC)
    return {(namespace_of(pod), mark) for mark in marks}


def _may_open_channels(pod: Obj) -> bool:
    """A built-in driver only publishes. Otherwise each reading would go to each node with a Device."""
    is_driver = (controller_of(pod) or {}).get("kind") == "Device"
    return any(
        "ipc" in grants_of(c) and not (is_driver and c.get("image", "").startswith(NAMES.image_driver))
        for c in (pod.get("spec") or {}).get("containers") or ()
    )
