"""Renews the configMap, secret, downwardAPI and projected volumes of a running container.

It compares them when the pod's metadata changes, when a token is due, and when a watched ConfigMap or Secret changes.
It polls every `volume_refresh_ms` (jittered) after a failed read, and for the ConfigMaps and Secrets of a control
plane in another process, which may be a board with few watch streams. What cannot be read now stays as it is, and what
is immutable is read once. Mounts with a subPath are not renewed, as in Kubernetes.
"""

import asyncio
import logging
import math
import random
from collections.abc import Callable
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.tasks import Tasks
from kube32.contract import Limits
from kube32.kubelet.inputs.config import ConfigSource
from kube32.kubelet.inputs.downward import ConfigError
from kube32.kubelet.inputs.projections import Projected, Projections, write
from kube32.kubelet.state.context import PodContext
from kube32.system.files import remove_tree

_LOG = logging.getLogger(__name__)


class Refresher:
    """Renews what one run of a container has mounted, until `stop`.

    `source` has served the start, and its `given` is kept up to date. `on_read` is called after each round that has
    read a ConfigMap or Secret.
    """

    def __init__(
        self,
        context: PodContext,
        projections: Projections,
        mounted: list[Projected],
        limits: Limits,
        source: ConfigSource,
        on_read: Callable[[], None] = lambda: None,
    ) -> None:
        self._on_read = on_read
        self.on_change: Callable[[], None] = lambda: None
        """Called when a file has changed."""
        self._context = context
        self._projections = projections
        self._mounted = mounted
        self._fixed = source.fixed
        self._given = source.given
        self._read_at_start = source.mutable
        self._period_s = limits.volume_refresh_ms / 1000
        self._tasks = Tasks()
        self._is_due = asyncio.Event()
        # By kind and name: the function that stops following an object.
        self._followed: dict[tuple[str, str], Callable[[], None]] = {}

    def start(self) -> None:
        """Begins, if there is anything to renew."""
        if self._mounted:
            self._context.metadata_listeners.add(self.refresh_now)
            self._tasks.spawn(self._run)

    def refresh_now(self) -> None:
        """Starts the next round at once."""
        self._is_due.set()

    def stop(self) -> None:
        """The run is over."""
        self._context.metadata_listeners.discard(self.refresh_now)
        self._tasks.cancel()

    async def _run(self) -> None:
        """The first round is due within one period, because a restored pod has the files of its snapshot."""
        self._follow(self._read_at_start)
        must_poll = True
        try:
            while True:
                await self._wait(must_poll=must_poll)
                # One source for the round: volumes of the same Secret read it once.
                source = ConfigSource(self._context.node.client, self._context.key[0], self._fixed)
                has_read_all = await self._renew_all(source)
                self._follow(source.mutable)
                must_poll = not has_read_all or not source.mutable <= self._followed.keys()
        finally:
            self._follow(set())

    async def _wait(self, *, must_poll: bool) -> None:
        """Returns when the next round is due."""
        due_at = asyncio.get_running_loop().time() + self._period_s * random.uniform(0.8, 1.2)
        if not must_poll:
            due_at = max(due_at, self._context.tokens.renew_at)
        with suppress(TimeoutError):
            async with asyncio.timeout_at(due_at if due_at < math.inf else None):
                await self._is_due.wait()
        self._is_due.clear()

    def _follow(self, objects: set[tuple[str, str]]) -> None:
        """Follows exactly these objects, if the node can watch them."""
        watches = self._context.node.config_watches
        if watches is None:
            return
        for unused in self._followed.keys() - objects:
            self._followed.pop(unused)()
        for kind, name in sorted(objects - self._followed.keys()):
            self._followed[kind, name] = watches.follow(kind, self._context.key[0], name, self.refresh_now)

    async def _renew_all(self, source: ConfigSource) -> bool:
        """Returns whether it could read every volume."""
        has_read_all = True
        for projected in self._mounted:
            try:
                await self._renew(projected, source)
            except (ConfigError, ApiError, OSError, TimeoutError) as error:
                has_read_all = False
                _LOG.info(
                    "cannot update volume %s of pod %s/%s: %s",
                    projected.volume["name"],
                    *self._context.key,
                    error,
                )
        self._fixed = source.fixed
        if source.has_asked:
            self._on_read()
        return has_read_all

    async def _renew(self, projected: Projected, source: ConfigSource) -> None:
        files = await self._projections.files(self._context.pod, projected.volume, source)
        if files == projected.files:
            return
        projected.number += 1
        before = projected.mount.source
        fresh = projected.directory.with_name(f"{projected.directory.name}.{projected.number % 2}")
        await write(fresh, files)
        projected.mount.source, projected.files = fresh, files
        self.on_change()
        name = str(projected.volume["name"])
        self._given.files[name] = source.given.files.get(name, {})
        if before != fresh:
            await asyncio.to_thread(remove_tree, before)
