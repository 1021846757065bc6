"""/stats: what the node and its containers use, for metrics.k8s.io: CPU time in total, linear memory now."""

import time
from collections.abc import Callable

from kube32.kubelet.calls.threads import NodeThreads
from kube32.kubelet.pods.registry import Registry
from kube32.model.objects import Obj

# Requests of the node's listeners: how many wait for pods now, and how many have waited.
CountHeld = Callable[[], tuple[int, int]]


def stats(registry: Registry, threads: NodeThreads, held: tuple[int, int]) -> Obj:
    """CPU times in ns since each container's start, memory in bytes, the node's clock in ms.

    The node's CPU time is that of its own threads: what its process does besides, for other nodes or as a control
    plane, is not the node's.
    """
    pods: list[Obj] = [
        {
            "namespace": worker.key[0],
            "name": worker.key[1],
            "uid": worker.uid,
            "containers": [
                {"name": c.name, "cpuNanos": c.cpu_ns, "memoryBytes": c.memory_bytes}
                for c in worker.everything
                if c.thread is not None and not c.thread.ended
            ],
        }
        for worker in registry.all()
    ]
    memory = sum(c["memoryBytes"] for p in pods for c in p["containers"])
    return {
        "node": {"cpuNanos": threads.cpu_ns, "memoryBytes": memory, "uptimeMs": threads.age_ms},
        "pods": [p for p in pods if p["containers"]],
        "requests": {"waiting": held[0], "held": held[1]},
        "monotonicMs": time.monotonic_ns() // 1_000_000,
    }
