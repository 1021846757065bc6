"""What a process does between the signal and its end, so that its pods go on: elsewhere, or at the next start."""

import asyncio
import os
import sys
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager

from kube32.client.api import ApiError
from kube32.console.messages import SIM
from kube32.contract import Limits, resource_of
from kube32.kubelet.node.departure import Departure
from kube32.kubelet.node.keeper import freeze_together
from kube32.model.checkpoints import phase_of
from kube32.model.objects import status_of
from kube32.sim.node import SimNode
from kube32.store import Store
from kube32.system import shell

_MOVES_S = 15.0
_LOOK_S = 0.05
_ROOM_LOOK_S = 0.5
_NAMED = 5


async def moves_end(store: Store) -> None:
    """Waits for moves that are under way: their pods would stay frozen until a control plane is back.

    Not for those of pods that wait for a node: that may last.
    """

    def under_way() -> bool:
        found, _ = store.scan(resource_of("Checkpoint").prefix)
        states = [(phase_of(entry.obj), status_of(entry.obj).get("targetNode")) for entry in found]
        return any(phase == "Saving" or (phase == "Moving" and target) for phase, target in states)

    # By the clock: a busy machine takes longer for each look, and a target that hangs counts as lost soon after.
    loop = asyncio.get_running_loop()
    end = loop.time() + _MOVES_S
    while True:
        if not under_way() or loop.time() >= end:
            return
        await asyncio.sleep(_LOOK_S)


async def leave(nodes: Sequence[SimNode], limits: Limits) -> None:
    """Drains the nodes of a worker, for a limited time, and says which pods stay and why."""
    departures = [node.departure() for node in nodes]
    try:
        async with asyncio.timeout(limits.node_leave_ms / 1000):
            await asyncio.gather(*(departure.announce() for departure in departures))
            if any(departure.left for departure in departures):
                hint = "; press Ctrl-C again to skip this" if sys.stderr.isatty() else ""
                _say(f"migrating the pods of {_names(nodes)} to other nodes{hint}")
            await asyncio.gather(*(departure.empty() for departure in departures))
    except TimeoutError:
        if pods := _pods(departures):
            _say(f"these pods were not migrated within {limits.node_leave_ms // 1000} s: {pods}")
    except (ApiError, OSError) as error:
        if pods := _pods(departures):
            _say(
                f"cannot migrate these pods without the control plane ({str(error) or type(error).__name__}): {pods}"
            )
    for reason in [reason for departure in departures for reason in departure.stay.values()]:
        _say(reason)


def _names(nodes: Sequence[SimNode]) -> str:
    names = ", ".join(node.name for node in nodes)
    return f"node {names}" if len(nodes) == 1 else f"nodes {names}"


def _pods(departures: Sequence[Departure]) -> str:
    return ", ".join("/".join(worker.key) for departure in departures for worker in departure.left)


def _say(words: str) -> None:
    SIM.say(words)


async def hand_in(nodes: Sequence[SimNode]) -> None:
    """Has the control plane save the pods that stay and go on elsewhere later. It may be away."""
    keepers = [node.keeper for node in nodes if node.is_connected]
    await freeze_together([keeper for keeper in keepers if not keeper.is_saving])
    await asyncio.gather(*(keeper.hand_in() for keeper in keepers))


class _Room:
    """Waits until the user frees disk space or kills the process, because pods would otherwise lose their state."""

    def __init__(self) -> None:
        self._told = False

    async def __call__(self, pods: list[str]) -> bool:
        if not self._told:
            self._told = True
            names = f"{', '.join(pods[:_NAMED])}{' and others' if len(pods) > _NAMED else ''}"
            _say(
                f"the disk is full: pod {names} cannot be saved. Waiting until you free disk space; "
                f"{shell.kill(os.getpid())} discards its state"
            )
        await asyncio.sleep(_ROOM_LOOK_S)
        return True


@asynccontextmanager
async def saving_pods(nodes: Sequence[SimNode], *, ephemeral: bool) -> AsyncIterator[None]:
    """Saves the pods at the end, also if the start fails half-way: those of the last stop have gone on by then."""
    try:
        yield
    finally:
        if not ephemeral:
            await _save_pods(nodes)


async def _save_pods(nodes: Sequence[SimNode]) -> None:
    """Saves the state of all pods of the nodes, and says what could not be saved and why."""
    await freeze_together([node.keeper for node in nodes])
    results = await asyncio.gather(*(node.keeper.save(_Room()) for node in nodes))
    for line in [line for _, lost in results for line in lost]:
        SIM.say(line)
    if saved := sum(count for count, _ in results):
        what = "1 container was" if saved == 1 else f"{saved} containers were"
        print(f"kube32-sim: {what} saved and will resume at the next start", flush=True)
