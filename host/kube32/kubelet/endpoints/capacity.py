"""GET /capacity and GET /footprint: what this node can restore, and what one of its containers holds."""

import asyncio
from contextlib import suppress
from pathlib import Path

from aiohttp import web

from kube32.contract import Limits
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.hardware.board import Board
from kube32.kubelet.endpoints.answers import json_answer
from kube32.kubelet.inputs.storage import NodeStorage
from kube32.kubelet.pods.container import Container
from kube32.kubelet.pods.luggage import Luggage
from kube32.kubelet.pods.registry import Registry
from kube32.model.footprint import Footprint, ceilings, pool_overhead
from kube32.model.objects import Obj
from kube32.system.names import shown
from kube32.wasm import Heap, Instance


class CapacityEndpoint:
    """Reads sizes only: no pod is frozen for it."""

    def __init__(
        self,
        registry: Registry,
        heap: Heap,
        storage: NodeStorage | None,
        limits: Limits,
        hardware: Board | None = None,
    ) -> None:
        self._registry = registry
        self._heap = heap
        self._storage = storage
        self._limits = limits
        self._hardware = hardware

    async def capacity(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        """The node's limits, free memory and assets."""
        assets = [] if self._storage is None else await asyncio.to_thread(_bundles, self._storage.images)
        found: Obj = {
            "limits": ceilings(self._limits),
            "freeBytes": self._heap.free,
            "pods": {
                "/".join(worker.key): sum(i.heap_bytes for c in worker.everything if (i := _instance(c)))
                for worker in self._registry.all()
            },
            "assets": assets,
        }
        if self._hardware:
            found |= {"pwmOutputs": HARDWARE_LIMITS.pwm_outputs, "pwmTimers": HARDWARE_LIMITS.pwm_timers}
        if overhead := pool_overhead(self._limits):
            found["socketBytes"] = self._limits.pod_socket_bytes
            found["tlsSessionBytes"] = self._limits.pod_tls_session_bytes
            return json_answer({**found, "podOverheadBytes": overhead})
        if self._hardware and (real := self._hardware.real_limits):
            free_bytes = self._free_on_board(real.memory_bytes, real.limits)
            return json_answer({**found, "freeBytes": min(free_bytes, self._heap.free)})
        return json_answer({**found, "modules": self._heap.modules})

    def _free_on_board(self, budget_bytes: int, limits: Limits) -> int:
        """The linear memory that the real board would have left for one more container."""
        from kube32.boards.capacity import needs, offers  # slow to import

        overhead, unit_bytes = pool_overhead(limits), offers.unit_bytes(limits)
        pods = [worker.pod for worker in self._registry.all() if not worker.terminal]
        used = sum(needs.charge(pod, overhead) + needs.socket_charge(pod, unit_bytes) for pod in pods)
        return max(0, budget_bytes - used - overhead)

    async def footprint(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        """What the container holds. Tables that have grown and pending events show only in its snapshot."""
        worker, container = self._registry.container(*segments)
        found: Footprint = await Luggage(worker.context, container).footprint()
        instance = _instance(container)
        if instance is None:
            return json_answer(found)
        info, bundle = instance.module.info, instance.services.bundle
        found |= {
            "memoryBytes": container.memory_bytes,
            "moduleBytes": info.size,
            "channels": len(instance.services.channels.snapshot()),
            "tableElements": max((table.minimum for table in info.tables), default=0),
        }
        if info.memory_maximum is not None:
            found["memoryMaxPages"] = info.memory_maximum
        if instance.serves_assets and bundle is not None and await asyncio.to_thread(_has_files, bundle):
            found["assets"] = shown(bundle.name)
        return json_answer(found)


def _instance(container: Container) -> Instance | None:
    thread = container.thread
    return None if thread is None or thread.ended else thread.instance


def _bundles(images: Path) -> list[str]:
    return sorted(shown(folder.name) for folder in images.glob("*") if _has_files(folder))


def _has_files(folder: Path) -> bool:
    with suppress(OSError):
        return any(folder.iterdir())
    return False
