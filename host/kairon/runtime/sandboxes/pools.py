"""Warm pools: paused copies of a template. Only their definitions are durable, in ROOT/pools/NAME.json."""

import asyncio
import logging
import os
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated, Any

from pydantic import Field, ValidationError

from kairon.kinds import files
from kairon.runtime.errors import Conflict, NoRoom, NotFound, RuntimeFault, disk_faults
from kairon.runtime.held import Held
from kairon.runtime.request import Sandbox, ShortName, Strict, VmRequest
from kairon.runtime.sandboxes.templates import Templates

_LOG = logging.getLogger(__name__)
_CHECK_S = 10
# What may differ between a request and the member that serves it: none of it needs another QEMU process.
_SET_BY_CLAIM = {"name", "tenant", "uuid", "backend", "cpuset", "ttl_seconds"}


class PoolRequest(Strict):
    """The body of POST /v1/pools."""

    name: ShortName
    template: ShortName
    size: Annotated[int, Field(ge=0, le=256)]
    egress: bool = False


@dataclass(slots=True)
class Pool:
    """`claimed` counts since the daemon started, and `error` is why the last refill failed."""

    spec: PoolRequest
    members: list[Held] = field(default_factory=list)
    claimed: int = 0
    error: str = ""

    @property
    def ready(self) -> list[Held]:
        """The members that can be claimed."""
        return [held for held in self.members if held.status == "paused"][: self.spec.size]


class Pools:
    """A node's pools. They are refilled one member at a time, which leaves CPU time for running guests."""

    def __init__(self, root: Path, templates: Templates) -> None:
        self._root, self._templates = root, templates
        self._refilling = asyncio.Lock()
        self.changed = asyncio.Event()
        self.items: dict[str, Pool] = {}
        for path in sorted(root.glob("*.json")):
            try:
                self.items[path.stem] = Pool(PoolRequest.model_validate_json(path.read_bytes()))
            except (OSError, ValidationError) as error:
                _LOG.error("ignoring the invalid pool file %s; run kaironctl pool set again: %s", path, error)

    def describe(self) -> list[dict[str, Any]]:
        """The pools as the API lists them."""
        return [
            {**pool.spec.model_dump(), "ready": len(pool.ready), "claimed": pool.claimed, "error": pool.error}
            for _, pool in sorted(self.items.items())
        ]

    def reserved_mib(self) -> int:
        """The guest memory of all pools when they are full."""
        return sum(
            pool.spec.size * template.record.request.memory_mib
            for pool in self.items.values()
            if (template := self._templates.items.get(pool.spec.template))
        )

    def put(self, spec: PoolRequest) -> None:
        """Creates or resizes a pool."""
        each_mib = self._templates.get(spec.template).record.request.memory_mib
        pool = self.items.get(spec.name) or Pool(spec.model_copy(update={"size": 0}))
        if (pool.spec.template, pool.spec.egress) != (spec.template, spec.egress):
            raise Conflict(
                f"pool {spec.name} exists with another template or egress setting; "
                "remove it first with kaironctl pool remove"
            )
        needed = self.reserved_mib() + (spec.size - pool.spec.size) * each_mib
        if needed > (total := os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") >> 20):
            raise NoRoom(
                f"the pools would need {needed} MiB, but this node has only {total} MiB of memory: "
                "reduce the size of this pool or another"
            )
        with disk_faults(self._root):
            self._root.mkdir(exist_ok=True)
            files.write_json(self._root / f"{spec.name}.json", spec.model_dump())
        pool.spec, self.items[spec.name] = spec, pool
        self.changed.set()

    async def remove(self, name: str) -> None:
        """Removes a pool and its unclaimed members."""
        async with self._refilling:
            if name not in self.items:
                raise NotFound(f"this node has no pool {name}: see kaironctl pool list")
            with disk_faults(self._root):
                files.remove(self._root / f"{name}.json")
            for held in self.items.pop(name).members:
                await self._templates.discard(held)

    def take(self, request: VmRequest) -> Held | None:
        """Removes and returns a member that matches a resolved request. It never returns to a pool."""
        wanted = request.model_dump(exclude=_SET_BY_CLAIM)
        for pool in self.items.values():
            if (ready := pool.ready) and ready[0].record.request.model_dump(exclude=_SET_BY_CLAIM) == wanted:
                pool.members.remove(ready[0])
                pool.claimed += 1
                return ready[0]
        return None

    async def run(self) -> None:
        """Keeps every pool at its size, until cancelled."""
        while True:
            self.changed.clear()
            async with self._refilling:
                for pool in list(self.items.values()):
                    try:
                        await self._adjust(pool)
                        pool.error = ""
                    except (RuntimeFault, OSError) as error:
                        pool.error = files.why(error)
                        _LOG.warning("pool %s cannot be refilled: %s", pool.spec.name, pool.error)
            with suppress(TimeoutError):
                async with asyncio.timeout(_CHECK_S):
                    await self.changed.wait()

    async def _adjust(self, pool: Pool) -> None:
        before, pool.members = pool.members, pool.ready
        for held in [held for held in before if held not in pool.members]:
            await self._templates.discard(held)
        if len(pool.members) < pool.spec.size:
            sandbox = Sandbox(template=pool.spec.template, egress=pool.spec.egress)
            request = self._templates.resolve(VmRequest(name=pool.spec.name, sandbox=sandbox))
            pool.members.append(await self._templates.clone(request))
            self.changed.set()
