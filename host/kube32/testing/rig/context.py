"""What all steps of a test share, and how a step waits."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import TypeVar

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import resource_of
from kube32.model.objects import Obj
from kube32.operations.source_lines import SourceLines
from kube32.testing.cluster import TemporaryCluster
from kube32.testing.monitor import Monitor
from kube32.testing.not_yet import NotYet
from kube32.testing.offline import Bypass
from kube32.testing.rig.verdicts import Verdicts

STARTS_S = 120
"""Added to the timeout of steps that start nodes."""
_POLL_S = 0.05
_CLOSE_LOOK_S = 30
_LATENESS = 0.01
T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class Context:
    """The workload `name`, if there is one, and the `devices` run on the board `node`."""

    cluster: Cluster
    bypass: Bypass
    monitor: Monitor
    verdicts: Verdicts
    nodes: TemporaryCluster
    node: str
    name: str
    devices: dict[str, Obj]
    timeout_s: float
    lines: SourceLines

    async def until(self, attempt: Callable[[], Awaitable[T]], extra_s: float = 0) -> T:
        """Repeats `attempt` while it raises NotYet. Raises UserError at the timeout."""
        cause, timeout_s = "no response", self.timeout_s + extra_s
        try:
            async with asyncio.timeout(timeout_s):
                while True:
                    try:
                        return await attempt()
                    except NotYet as unmet:
                        cause = str(unmet)
                    await self.monitor.poll_if_due()
                    await asyncio.sleep(_POLL_S)
        except TimeoutError:
            raise UserError(f"timed out after {timeout_s:g} s: {cause}", 1) from None

    async def wait(self, attempt: Callable[[], Awaitable[T]], within_s: float) -> T:
        """As `until`, for a `wait` step, whose deadline is `within_s` if that is not 0.

        An entry that the record awaits prompts an attempt at once. Otherwise, the attempts of a long wait become rarer.
        A crash or a breach of `never` ends it.
        """
        cause, timeout_s = "no response", within_s or self.timeout_s
        now_s = asyncio.get_running_loop().time
        begun_s = now_s()
        while True:
            try:
                async with asyncio.timeout(self.timeout_s):
                    await self.monitor.poll_if_due()
                    return await attempt()
            except NotYet as unmet:
                cause = str(unmet)
            except TimeoutError:
                pass
            self.verdicts.check()
            elapsed_s = round(now_s() - begun_s, 3)
            if elapsed_s >= timeout_s:
                raise UserError(f"timed out after {timeout_s:g} s: {cause}", 1)
            pause_s = max(_POLL_S, _LATENESS * (elapsed_s - _CLOSE_LOOK_S))
            await self.nodes.record.rest(min(pause_s, timeout_s - elapsed_s))

    def pod_path(self, name: str, subresource: str) -> str:
        return resource_of("Pod").object_path(self.cluster.namespace, name, subresource)
