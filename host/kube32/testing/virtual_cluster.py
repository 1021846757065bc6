"""The temporary cluster of a test in virtual time."""

import asyncio
import signal
from typing import Self, override

from kube32.console.errors import UserError
from kube32.system import virtual_time
from kube32.testing.cluster import NAME, TemporaryCluster
from kube32.testing.timing.meeting import Meeting
from kube32.testing.timing.timeline import FIRST_DATE_MS
from kube32.testing.timing.virtual import VirtualTime

_LOOK_S = 0.05
_STOP_S = 120


class VirtualCluster(TemporaryCluster):
    """`meeting` is shared with the other cluster of the test."""

    time: VirtualTime

    def __init__(self, meeting: Meeting, *options: str) -> None:
        super().__init__(*options)
        self.time = VirtualTime(meeting)

    @override
    async def __aenter__(self) -> Self:
        await super().__aenter__()
        self.time.conductor.listener = self.record
        self._environment[virtual_time.VARIABLE] = self.time.conductor.address
        return self

    def declare_steady(self) -> None:
        """Lets the nodes lengthen the timers that find a lost node. Call it before `start`."""
        self._environment[virtual_time.STEADY_VARIABLE] = "1"

    @override
    async def start(self) -> None:
        await super().start()
        if not set(self._running().values()) <= self.time.conductor.pids:
            raise UserError("advance and stays need the k32node of this release; update KUBE32_K32NODE")

    @override
    async def _run(self, *arguments: str) -> None:
        await self.time.command(super()._run(*arguments))

    @override
    async def _stop(self, name: str) -> None:
        """As `kube32-sim stop`, before whose signal the pods would run for a varying time."""
        running = self._running()
        members = [other for other in running if name == NAME != other]
        for node in [name, *members] if "--control-plane" in self._options else [*members, name]:
            self._signal(running[node], signal.SIGTERM)
            async with asyncio.timeout(_STOP_S):
                while running[node] in self.time.conductor.pids:  # noqa: ASYNC110
                    await asyncio.sleep(_LOOK_S)
            self._wait_for_exit(node)

    @override
    def _signal(self, pid: int, number: int) -> None:
        self.time.conductor.expect_exit(pid)
        super()._signal(pid, number)

    @override
    def _default_date_s(self) -> float:
        return (FIRST_DATE_MS + self.time.test_ms) / 1000

    @override
    def _shift_date(self, shift_ms: int) -> None:
        self.time.shift_date(shift_ms)
