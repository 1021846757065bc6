"""Guests whose file systems are frozen for a snapshot. Whoever asked for that may die before the thaw: none stays so
for longer than `LONGEST_S`, or twice that if this daemon is started again meanwhile.
"""

import asyncio
import logging
from contextlib import suppress

from kairon.runtime import agent
from kairon.runtime.errors import RuntimeFault, Unheard
from kairon.runtime.held import Held
from kairon.runtime.machines import Machines

_LOG = logging.getLogger(__name__)
# More than a node's agent allows, which tells the snapshot of it.
LONGEST_S = 90.0
_AGAIN_S = 1.0


class Freezes:
    """What thaws them."""

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self._guards: dict[str, asyncio.Task[None]] = {}

    def go_on(self) -> None:
        """Guards what a former daemon has frozen."""
        for held in self._machines:
            if held.record.files_frozen:
                self._guard(held, LONGEST_S)

    def arrived(self, held: Held) -> None:
        """Thaws a guest that was migrated here while frozen, as soon as it runs."""
        if held.record.files_frozen:
            self._guard(held, 0)

    async def freeze(self, held: Held) -> int:
        """Holds back all writes to file systems; how many there are."""
        async with self._machines.changing(held):
            guest, before = held.live, held.record.files_frozen
            self._guard(held, LONGEST_S)
            held.record.files_frozen = True
            held.write()
        try:
            return await agent.freeze(guest)
        except Unheard:
            if not before:
                self._over(held)
            raise

    async def thaw(self, held: Held) -> int:
        """Lets them go on, those of a paused guest as soon as it does; how many were still frozen."""
        if held.status == "paused" and held.record.files_frozen:
            self._guard(held, 0)
            return 1
        found = await agent.thaw(held.live)
        self._over(held)
        return found

    def _guard(self, held: Held, after_s: float) -> None:
        guard = self._guards.get(held.record.id)
        if guard is not None and not after_s:
            guard.cancel()
        if guard is None or not after_s:
            task = asyncio.get_running_loop().create_task(self._end(held, after_s))
            self._guards[held.record.id] = task

    def _over(self, held: Held) -> None:
        if (guard := self._guards.pop(held.record.id, None)) and guard is not asyncio.current_task():
            guard.cancel()
        held.record.files_frozen = False
        if not held.gone:
            with suppress(RuntimeFault):  # one thaw too many does no harm
                held.write()

    async def _end(self, held: Held, after_s: float) -> None:
        await asyncio.sleep(after_s)
        while held.guest is not None:
            try:
                if await agent.thaw(held.live) and after_s:
                    name = held.record.request.name
                    _LOG.warning(
                        "thawed the file systems of machine %s: no thaw request arrived within %g s",
                        name,
                        after_s,
                    )
                break
            except RuntimeFault:  # it is paused, say
                await asyncio.sleep(_AGAIN_S)
        self._over(held)

    def close(self) -> None:
        """The next daemon goes on."""
        for guard in self._guards.values():
            guard.cancel()
