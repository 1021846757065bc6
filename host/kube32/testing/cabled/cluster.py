"""The temporary cluster of a physical board. Its other nodes are those of the simulator."""

from contextlib import AsyncExitStack
from datetime import tzinfo
from types import TracebackType

from kube32.client.cluster import Cluster, connected
from kube32.operations.nodes.joining import invite
from kube32.testing.cabled.cable import Cable
from kube32.testing.cluster import WORKER, TemporaryCluster
from kube32.testing.world import Clock


class CabledCluster(TemporaryCluster):
    """With `is_alone`, the board is the control plane. It then has a second node only if it `migrates`."""

    def __init__(self, cable: Cable, *, is_alone: bool, migrates: bool) -> None:
        super().__init__()
        self._cable = cable
        self._is_alone = is_alone
        self._migrates = migrates
        self._link = AsyncExitStack()

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        try:
            await self._link.aclose()
        finally:
            await super().__aexit__(kind, error, trace)

    async def start(self) -> None:
        server = token = ""
        if self._is_alone:
            self._names.clear()
        else:
            await super().start()
            server, token = await self._invitation(self._cable.node)
        await self._link.enter_async_context(self._cable.linked(self._folder, server, token))
        if self._is_alone and self._migrates:
            await self.add_worker(*await self._invitation(WORKER))

    def set_clock(self, clock: Clock, zone: tzinfo) -> None:
        super().set_clock(clock, zone)
        self._cable.set_clock(self.date_s())

    async def restart(self, *, power_cut: bool, outage_s: float = 0) -> None:
        """The control plane restarts first, so that the others find it."""
        if self._is_alone:
            await self._cable.restart(power_cut=power_cut)
        await super().restart(power_cut=power_cut, outage_s=outage_s)
        if not self._is_alone:
            await self._cable.restart(power_cut=power_cut)

    async def _invitation(self, name: str) -> tuple[str, str]:
        async def ask(cluster: Cluster) -> tuple[str, str]:
            return cluster.server, (await invite(cluster, name))["token"]

        return await connected(self.target, ask)
