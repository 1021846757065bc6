"""Tracks which nodes are alive: those whose Lease was renewed recently.

Only the control plane's own monotonic clock counts, not the timestamps in the Leases. A wrong wall clock
therefore does no harm.
"""

import time
from collections.abc import Callable

from kube32.contract import NAMES, Limits, resource_of
from kube32.store import Change, Store
from kube32.system import virtual_time


class NodeLiveness:
    """The time of each node's last Lease renewal. `clock` returns seconds and never goes backwards."""

    def __init__(self, store: Store, limits: Limits, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._lost_s = virtual_time.stretched(limits.node_lost_ms / 1000)
        self._started = clock()
        self._seen: dict[str, float] = {}
        # Also of nodes whose Lease was deleted, which says nothing of whether they live.
        self._heard: dict[str, float] = {}
        self._prefix = resource_of("Lease").object_key(NAMES.lease_namespace, "")
        self.close = store.subscribe(self._prefix, self._changed)

    def alive(self, name: str, *, known: bool) -> bool:
        """Whether the node `name` is alive.

        Leases are not persistent. After a restart of the control plane, nodes that had joined before (`known`)
        count as alive until they have had time to renew.
        """
        seen = self._seen.get(name)
        if seen is None:
            if not known:
                return False
            seen = self._started
        return self._clock() - seen < self._lost_s

    def saw(self, name: str) -> None:
        """Counts a node as alive from now on."""
        self._seen[name] = self._heard[name] = self._clock()

    def is_lost(self, name: str) -> bool:
        """Whether nothing was heard of a node for so long that it has stopped the pods that come back elsewhere.

        It need not be so: a node of which this control plane has not heard since its own start has the whole time.
        """
        return self._clock() - self._heard.get(name, self._started) >= self._lost_s

    def _changed(self, change: Change) -> None:
        name = change.key[len(self._prefix) :]
        if change.type == "DELETED":
            self._seen.pop(name, None)
        else:
            self.saw(name)
