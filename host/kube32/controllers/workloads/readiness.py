"""Since when pods are Ready, on the monotonic clock: if the wall clock jumps, no pod is available sooner."""

import asyncio

from kube32.controllers.workloads.held import Held
from kube32.formats.times import seconds_since
from kube32.model.objects import Obj, condition, is_true, uid_of


class Readiness:
    """Remembers when pods became Ready, also while they move, which changes their uid."""

    def __init__(self, held: Held) -> None:
        self._held = held
        self._since: dict[str, float] = {}

    def left(self, pod: Obj, min_ready_s: int) -> float | None:
        """Returns the seconds until the pod is available, 0 if it is, None if time alone does not make it so."""
        uid = uid_of(pod)
        if not is_true(pod, "Ready"):
            # A pod that waits to be restored counts if it was Ready before.
            if self._held.is_still(pod) or (self._held.holds(pod) and uid in self._since):
                return 0 if self._held.is_active(pod) else None
            self._since.pop(uid, None)
            return None
        now = asyncio.get_running_loop().time()
        if uid not in self._since:
            told = seconds_since(str((condition(pod, "Ready") or {}).get("lastTransitionTime") or ""))
            self._since[uid] = now - max(told or 0.0, 0.0)
        return max(self._since[uid] + min_ready_s - now, 0.0)

    def carry(self, old: Obj, new: Obj) -> None:
        """The pod `new` has replaced `old`, on another node."""
        since = self._since.pop(uid_of(old), None)
        if since is not None:
            self._since[uid_of(new)] = since

    def forget(self, uid: str) -> None:
        """The pod is gone."""
        self._since.pop(uid, None)
