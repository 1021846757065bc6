"""The pods for which requests wait: frozen, being restored, or running without an endpoint that says so.

Pods and EndpointSlices come by watches of their own, and either may be behind. A pod that is Ready and has no endpoint
is about to get one, or has just lost it because it moves: in both cases the other watch will say more.
"""

from collections.abc import Iterable, Iterator

from kube32.model.checkpoints import is_held_up
from kube32.model.objects import Key, Obj, is_deleting, is_true, key_of, uid_of


class HeldUp:
    """Follows pods one by one, so that nobody has to look at all of them."""

    def __init__(self) -> None:
        self._held_up: dict[Key, Obj] = {}
        self._ready: dict[Key, Obj] = {}

    def see(self, kind: str, pod: Obj) -> bool:
        """Takes what the watch has brought. Returns whether that changes for which pods requests wait."""
        key, gone = key_of(pod), kind == "DELETED"
        held_up = not gone and is_held_up(pod)
        changed = held_up or key in self._held_up
        _set(self._held_up, key, pod, there=held_up)
        ready = not gone and is_true(pod, "Ready") and not is_deleting(pod)
        before, now = self._ready.get(key), pod if ready else None
        _set(self._ready, key, pod, there=ready)
        return changed or _uid(before) != _uid(now)

    @property
    def pods(self) -> list[Obj]:
        """Those that are frozen or being restored."""
        return list(self._held_up.values())

    def unlisted(self, slices: Iterable[Obj]) -> list[Obj]:
        """Returns the pods that are Ready without an endpoint, also those that no Service selects."""
        listed = {uid for row in slices for uid in _ready(row)}
        return [pod for pod in self._ready.values() if uid_of(pod) not in listed]


def _uid(pod: Obj | None) -> str:
    return "" if pod is None else uid_of(pod)


def _set(pods: dict[Key, Obj], key: Key, pod: Obj, *, there: bool) -> None:
    if there:
        pods[key] = pod
    else:
        pods.pop(key, None)


def _ready(endpoints: Obj) -> Iterator[str]:
    for row in endpoints.get("endpoints") or []:
        if (row.get("conditions") or {}).get("ready"):
            yield str((row.get("targetRef") or {}).get("uid") or "")
