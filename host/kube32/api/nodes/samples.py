"""Measures the CPU and memory use of nodes and pods, by asking the kubelets when a client wants to know.

CPU use is the rate between two samples of a node. For the first sample, it is the average since the container
or node started.
"""

import asyncio
import time
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

import orjson

from kube32.api.http import BodyCut
from kube32.api.nodes.kubelets import KubeletConnector
from kube32.api.status import ApiFailure
from kube32.contract import Limits, resource_of
from kube32.store import Store

_STATS_BYTES = 4 << 20


@dataclass(frozen=True, slots=True)
class Used:
    """CPU time in ns since the start, and memory use in bytes."""

    cpu_ns: int
    memory: int


@dataclass(slots=True)
class Sample:
    """One response of a kubelet, and the one before it. `clock_ms` is the node's monotonic clock.

    `waiting` and `held` are the requests of its listeners that wait for pods now, and that have waited.
    """

    asked: float
    unix_s: float
    clock_ms: int
    uptime_ms: int
    node: Used
    pods: dict[str, dict[str, Used]] = field(default_factory=dict)
    before: "Sample | None" = None
    waiting: int = 0
    held: int = 0

    @property
    def window_s(self) -> float:
        """Seconds between the two samples, or 0 if there is no earlier one or the node has restarted."""
        if self.before is None or self.clock_ms <= self.before.clock_ms:
            return 0.0
        return (self.clock_ms - self.before.clock_ms) / 1000


class Sampler:
    """Asks each node at most once per `metrics_window_ms`. Requests in between get the same sample."""

    def __init__(self, store: Store, kubelets: KubeletConnector, limits: Limits) -> None:
        self._store = store
        self._kubelets = kubelets
        self._limits = limits
        self._samples: dict[str, Sample] = {}
        self._asking: dict[str, asyncio.Task[None]] = {}

    async def nodes(self, names: Iterable[str]) -> dict[str, Sample]:
        """Returns samples of those nodes that are Ready and answer."""
        resource = resource_of("Node")
        known = {e.key.rpartition("/")[2]: e for e in self._store.scan(resource.prefix)[0]}
        self._samples = {n: s for n, s in self._samples.items() if n in known}
        wanted = [n for n in names if n in known and _is_ready(known[n].obj)]
        await asyncio.gather(*(self._refresh(name) for name in wanted))
        return {n: self._samples[n] for n in wanted if n in self._samples}

    async def _refresh(self, node: str) -> None:
        window_s = self._limits.metrics_window_ms / 1000
        sample = self._samples.get(node)
        if sample is not None and time.monotonic() - sample.asked < window_s:
            return
        task = self._asking.get(node)
        if task is None:
            task = self._asking[node] = asyncio.create_task(self._ask(node))
            task.add_done_callback(lambda _: self._asking.pop(node, None))
        await asyncio.shield(task)

    async def _ask(self, node: str) -> None:
        try:
            async with asyncio.timeout(self._limits.kubelet_connect_ms / 1000):
                stream = await self._kubelets.request(node, "GET", "/stats")
                body = await stream.read(_STATS_BYTES)
            sample = _sample(body) if stream.status == 200 else None
        except ApiFailure, BodyCut, TimeoutError, OSError, ValueError:
            sample = None
        before = self._samples.pop(node, None)
        # Like in metrics-server, a node that does not answer is left out.
        if sample is not None:
            if before is not None:
                before.before = None
            sample.before = before
            self._samples[node] = sample


def _is_ready(node: dict[str, Any]) -> bool:
    conditions = (node.get("status") or {}).get("conditions") or ()
    return any(c.get("type") == "Ready" and c.get("status") == "True" for c in conditions)


def _sample(body: bytes) -> Sample:
    """Parses a kubelet's response. Raises ValueError if it is malformed."""
    try:
        stats = orjson.loads(body)
        pods = {
            str(pod["uid"]): {str(c["name"]): _used(c) for c in pod["containers"]} for pod in stats["pods"]
        }
        clock_ms = _count(stats["monotonicMs"])
        uptime_ms = _count(stats["node"].get("uptimeMs", clock_ms))
        node = _used(stats["node"])
        held = stats.get("requests") or {}
        waiting, total = _count(held.get("waiting", 0)), _count(held.get("held", 0))
    except (KeyError, TypeError, AttributeError) as error:
        raise ValueError(f"the kubelet's stats are malformed: {error}") from None
    return Sample(time.monotonic(), time.time(), clock_ms, uptime_ms, node, pods, None, waiting, total)


def _used(row: dict[str, Any]) -> Used:
    return Used(_count(row["cpuNanos"]), _count(row["memoryBytes"]))


def _count(value: Any) -> int:
    if type(value) is not int or value < 0:
        raise ValueError(f"{value!r} is not a non-negative integer")
    return value
