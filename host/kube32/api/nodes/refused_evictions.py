"""Remembers which pod somebody meant whose eviction was refused for now.

`kubectl drain` evicts by name. After a 429 it tries again for minutes, and would evict a pod that has moved to another
node meanwhile from there, too.
"""

import time
from collections.abc import Callable

from kube32.model.objects import Key, Obj, key_of, node_of, uid_of

_REMEMBERED_S = 60.0
_MOST = 1000
_Asked = tuple[str, Key]


class RefusedEvictions:
    """The last refusal for each user and pod name."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        # The pod's uid and node, and until when this counts; the oldest first.
        self._meant: dict[_Asked, tuple[str, str, float]] = {}

    def note(self, user: str, pod: Obj) -> None:
        """This user was told to ask again."""
        self._meant.pop((user, key_of(pod)), None)
        self._meant[user, key_of(pod)] = uid_of(pod), node_of(pod), self._clock() + _REMEMBERED_S
        while len(self._meant) > _MOST:
            del self._meant[next(iter(self._meant))]

    def meant_another(self, user: str, pod: Obj) -> bool:
        """Whether the user, who asks again, means a pod of this name that was on another node. It is told once."""
        uid, node, until = self._meant.pop((user, key_of(pod)), ("", "", 0.0))
        return self._clock() < until and uid != uid_of(pod) and node != node_of(pod)
