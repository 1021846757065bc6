"""What the API server counts while it works, for /metrics. Everything else there is read when somebody asks."""

import time
from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Sequence
from math import inf

from kube32.api.routes import RequestInfo
from kube32.contract import NAMES, resource_of
from kube32.contract.metrics import MOVE_BUCKETS_S, MOVE_TRIGGERS, REQUEST_BUCKETS_S
from kube32.model.checkpoints import is_open, phase_of
from kube32.model.objects import Obj, is_deleting, labels_of, namespace_of, spec_of, status_of, uid_of
from kube32.store import Change, ReadingStore

_REMEMBERED_S = 15.0


class Histogram:
    """How often a value was in each bucket. `bounds` are the upper ends; one more bucket takes the rest."""

    def __init__(self, bounds: Sequence[float]) -> None:
        self.bounds = bounds
        self.counts = [0] * (len(bounds) + 1)
        self.sum = 0.0

    def add(self, value: float) -> None:
        """Counts a value."""
        self.counts[bisect_left(self.bounds, value)] += 1
        self.sum += value


class RequestCounts:
    """Requests by verb, resource and status code; times by verb."""

    def __init__(self) -> None:
        self.requests: Counter[tuple[str, str, int]] = Counter()
        self.seconds: dict[str, Histogram] = {}

    def add(self, info: RequestInfo | None, code: int, seconds: float) -> None:
        """Counts a request, once its answer begins. Without `info` it was none that the server understands."""
        if info is None:
            return
        self.requests[info.verb, _resource(info), code] += 1
        times = self.seconds.get(info.verb)
        if times is None:
            times = self.seconds[info.verb] = Histogram(REQUEST_BUCKETS_S)
        times.add(seconds)


def _resource(info: RequestInfo) -> str:
    """Returns "pods" or "pods/log"; only names that exist, since clients could make up any number of others."""
    if info.resource is None:
        return info.virtual
    known = info.subresource and info.subresource in info.resource.subresources
    return f"{info.resource.plural}/{info.subresource}" if known else info.resource.plural


class MoveCounts:
    """Follows Checkpoints, and counts the moves that end."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self.ended: Counter[tuple[str, str]] = Counter()
        self.freeze_seconds = Histogram(MOVE_BUCKETS_S)
        self._clock = clock
        # By uid: when the pod was asked to freeze.
        self._frozen: dict[str, float] = {}
        # By namespace and name of the pod: when its last move ended.
        self._over: dict[tuple[str, str], float] = {}

    def follow(self, store: ReadingStore) -> Callable[[], None]:
        """Counts from now on. Returns a function that ends it."""
        return store.subscribe(resource_of("Checkpoint").prefix, self._on_change)

    def has_just_moved(self, namespace: str, pod: str) -> bool:
        """Whether a move of the pod ended some seconds ago: requests that waited for it still keep it busy."""
        return self._clock() - self._over.get((namespace, pod), -inf) < _REMEMBERED_S

    def _on_change(self, change: Change) -> None:
        now, old = change.entry.obj, change.old.obj if change.old is not None else None
        uid = uid_of(now)
        if change.type == "DELETED":
            self._frozen.pop(uid, None)
        elif is_open(now):
            if phase_of(now) == "Saving":
                self._frozen.setdefault(uid, self._clock())
            elif phase_of(now) == "Saved":
                self._frozen.pop(uid, None)  # it waits for a node: that is no measure of moves
        elif old is not None and is_open(old):
            frozen, outcome, trigger = self._frozen.pop(uid, None), _outcome(now), _trigger(now)
            is_told = trigger == "user" or status_of(now).get("reason") == "NoRoom"
            if outcome == "failed" and frozen is None and is_told:
                # Nobody need be woken: a misspelt node, say, or an evicted pod that will wait for a node.
                outcome = "refused"
            self.ended[outcome, trigger] += 1
            recent = self._clock() - _REMEMBERED_S
            self._over = {pod: at for pod, at in self._over.items() if at > recent}
            self._over[namespace_of(now), str(spec_of(now).get("podName"))] = self._clock()
            if frozen is not None and outcome == "completed":
                self.freeze_seconds.add(self._clock() - frozen)


def _outcome(move: Obj) -> str:
    if phase_of(move) == "Completed":
        return "completed"
    return "cancelled" if spec_of(move).get("cancel") or is_deleting(move) else "failed"


def _trigger(move: Obj) -> str:
    trigger = labels_of(move).get(NAMES.label_trigger)
    if trigger is None:
        return "user"
    return trigger if trigger in MOVE_TRIGGERS else "other"
