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

STARTS_S = 120
"""Added to the timeout of steps that start nodes."""
_POLL_S = 0.05
T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class Context:
    """The workload `name`, if there is one, and the `devices` run on the board `node`."""

    cluster: Cluster
    bypass: Bypass
    monitor: Monitor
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

    def pod_path(self, name: str, subresource: str) -> str:
        return resource_of("Pod").object_path(self.cluster.namespace, name, subresource)
