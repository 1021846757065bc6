"""Live migrations while agents, daemons and the controller die, transfers break and people change their minds.

`make kairon-chaos` does more of it. A seed that fails does so again.
"""

import asyncio
import os
import random
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from tests.conftest import own_port
from tests.support import waiting
from tests.unit.kairon.live import RUNTIME, LiveWorld, Node
from tests.unit.kairon.world import World

from kairon.kinds.tables import MIGRATION
from kairon.peer.journal import Journal
from kairon.runtime.fake import FakeGuest

pytestmark = pytest.mark.tier("medium")


RUNS = int(os.environ.get("KAIRON_CHAOS_RUNS", "10"))
FIRST = int(os.environ.get("KAIRON_CHAOS_SEED", "1"))
FAULTS = ("transfer fails", "not loaded", "not received", "commit fails", "start fails")
OVER = ("Succeeded", "Failed", "Cancelled")
# What a machine may be while it moves, and what its runtime calls that.
POWER = {"Running": "running", "Paused": "paused", "Halted": "stopped"}


class Chaos:
    """What goes wrong in one run: each write into a journal and each change of phase may be the moment."""

    def __init__(self, live: LiveWorld, seed: int) -> None:
        self.live, self.random = live, random.Random(seed)
        self.done: list[str] = []
        self._left = self.random.randint(1, 4)
        self._tasks: list[asyncio.Task[None]] = []
        self._busy: set[str] = set()

    def put(self, real: Callable[[Any, Any], None]) -> Callable[[Any, Any], None]:
        """Journal.put, in which the writer may die."""

        def put(journal: Any, entry: Any) -> None:
            node = next(
                node for node in (self.live.a, self.live.b) if journal._folder.is_relative_to(node.folder)
            )
            dies = self._left > 0 and node.name not in self._busy and self.random.random() < 0.25
            after = self.random.random() < 0.5
            if not dies or after:
                real(journal, entry)
            if dies:
                when = "after" if after else "before"
                self._begin(f"agent {node.name} {when} {entry.phase}", self._again(node))
                raise asyncio.CancelledError

        return put

    def on_phase(self, phase: str) -> None:
        """The migration's phase is new."""
        if self._left <= 0 or self.random.random() < 0.6:
            return
        match self.random.randrange(4):
            case 0:
                node = self.random.choice([self.live.a, self.live.b])
                self._begin(f"daemon {node.name} in {phase}", node.restart_daemon())
            case 1:
                self._begin(f"controller in {phase}", self._controller())
            case 2:
                self._begin(f"cancel in {phase}", self._cancel())
            case 3:
                fault = self.random.choice(FAULTS)
                for node in (self.live.a, self.live.b):
                    node.fake.faults.ask(fault, 1)
                self._left -= 1
                self.done.append(f"{fault} from {phase}")

    def _begin(self, what: str, work: Any) -> None:
        self._left -= 1
        self.done.append(what)
        self._tasks.append(asyncio.get_running_loop().create_task(work))

    async def _again(self, node: Node) -> None:
        self._busy.add(node.name)
        await node.kill_agent()
        await asyncio.sleep(self.random.choice([0, 5, 60]))
        await node.start_agent()
        self._busy.discard(node.name)

    async def _controller(self) -> None:
        self.live.controller.cancel()
        await asyncio.wait([self.live.controller])
        self.live.controller = await self.live.world.control()

    async def _cancel(self) -> None:
        await self.live.world.client.patch(MIGRATION, "move", {"spec": {"cancel": True}}, "default")

    async def settled(self) -> None:
        """Everybody who died is back."""
        for task in self._tasks:
            await task


async def until(check: Callable[[], Any]) -> None:
    """Waits for what may take hours of a clock that does not wait."""
    await waiting.until(check, 1_500, interval_s=1)


async def decide(live: LiveWorld) -> None:
    """A person who believes what is diagnosed."""
    migration = live.world.seen("move")
    status = migration.get("status") or {}
    actions = {
        "DestinationCommitted": "ConfirmDestinationCommitted",
        "DestinationNotCommitted": "ConfirmDestinationNotCommitted",
        "Unknown": "ForceAbort",
    }
    found = (status.get("recovery") or {}).get("diagnosis")
    if found is not None and status["phase"] == "NeedsRecovery":
        wish = {"action": actions[found], "acknowledgedDiagnosis": found, "reason": "believed"}
        await live.world.client.patch(MIGRATION, "move", {"spec": {"recovery": wish}}, "default")


async def over(live: LiveWorld) -> bool:
    """Whether the migration is, with a person's help if it needs that."""
    await decide(live)
    return live.world.phase("move") in OVER


@pytest.mark.parametrize("seed", range(FIRST, FIRST + RUNS))
async def test_one_guest_runs_whatever_dies(world: World, monkeypatch: pytest.MonkeyPatch, seed: int) -> None:
    with tempfile.TemporaryDirectory(prefix="kairon-") as folder:
        live = await LiveWorld.make(world, Path(folder), own_port())
        power = ["Running", "Running", "Paused", "Halted"][seed % 4]
        await world.power("web", power)
        await world.reach("web", power)
        chaos = Chaos(live, seed)
        monkeypatch.setattr(FakeGuest, "become", live.watch(FakeGuest.become))
        monkeypatch.setattr(Journal, "put", chaos.put(Journal.put))
        world.migrations.subscribe(
            lambda kind, obj, old: chaos.on_phase((obj.get("status") or {}).get("phase", ""))
        )
        try:
            await world.migrate("web", "move", strategy="live")
            await until(lambda: over(live))
            await chaos.settled()
            here = "b" if world.phase("move") == "Succeeded" else "a"
            await until(lambda: getattr(live, here).status == POWER[power])
            await until(lambda: [live.a.status, live.b.status].count("") == 1)
            assert live.most <= (power == "Running"), "two guests ran, or one that was off"
            held = getattr(live, here).daemon.machines.named(RUNTIME)
            assert held.record.hold is None
        except BaseException:
            print(power, chaos.done, world.phase("move"), live.a.status, live.b.status, world.seen("move"))
            raise
        finally:
            await live.close()
