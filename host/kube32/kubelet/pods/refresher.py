"""Renews the configMap, secret, downwardAPI and projected volumes of a running container.

It compares them every `volume_refresh_ms` (jittered), and when the pod's annotations change. What cannot be read now
stays as it is, and what is immutable is read once. Mounts with a subPath are not renewed, as in Kubernetes.
"""

import asyncio
import logging
import random
from collections.abc import Callable
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.tasks import Tasks
from kube32.contract import Limits
from kube32.kubelet.inputs.config import ConfigSource, Keys
from kube32.kubelet.inputs.downward import ConfigError
from kube32.kubelet.inputs.projections import Projected, Projections, write
from kube32.kubelet.state.context import PodContext
from kube32.model.luggage import Config
from kube32.system.files import remove_tree

_LOG = logging.getLogger(__name__)


class Refresher:
    """Renews what one run of a container has mounted, until `stop`. `given` is kept up to date with it.

    `on_read` is called after each round that has read a ConfigMap or Secret.
    """

    def __init__(
        self,
        context: PodContext,
        projections: Projections,
        mounted: list[Projected],
        limits: Limits,
        fixed: dict[tuple[str, str], Keys],
        given: Config,
        on_read: Callable[[], None] = lambda: None,
    ) -> None:
        self._on_read = on_read
        self.on_change: Callable[[], None] = lambda: None
        """Called when a file has changed."""
        self._context = context
        self._projections = projections
        self._mounted = mounted
        self._fixed = fixed
        self._given = given
        self._period_s = limits.volume_refresh_ms / 1000
        self._tasks = Tasks()
        self._is_due = asyncio.Event()

    def start(self) -> None:
        """Begins, if there is anything to renew."""
        if self._mounted:
            self._tasks.spawn(self._run)

    def refresh_now(self) -> None:
        """Starts the next round at once."""
        self._is_due.set()

    def stop(self) -> None:
        """The run is over."""
        self._tasks.cancel()

    async def _run(self) -> None:
        while True:
            with suppress(TimeoutError):
                async with asyncio.timeout(self._period_s * random.uniform(0.8, 1.2)):
                    await self._is_due.wait()
            self._is_due.clear()
            # One source for the round: volumes of the same Secret read it once.
            source = ConfigSource(self._context.node.client, self._context.key[0], self._fixed)
            for projected in self._mounted:
                try:
                    await self._renew(projected, source)
                except (ConfigError, ApiError, OSError, TimeoutError) as error:
                    _LOG.info(
                        "cannot update volume %s of pod %s/%s: %s",
                        projected.volume["name"],
                        *self._context.key,
                        error,
                    )
            self._fixed = source.fixed
            if source.has_asked:
                self._on_read()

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
