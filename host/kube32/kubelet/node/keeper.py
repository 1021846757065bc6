"""Saves the state of a node's pods before the node stops; pods/kept.py says where it lies and who takes it up again.

Pods with a checkpoint interval go on elsewhere if the node does not come back soon. So the control plane gets their
last state as well, while it is there.
"""

import asyncio
import logging
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager, suppress

from kube32.contract import Limits, text
from kube32.kubelet.held import notes
from kube32.kubelet.pods import under_test
from kube32.kubelet.pods.container import Container
from kube32.kubelet.pods.freezer import Force, Freezer, FreezeTimeout, FrozenState, NotMovable
from kube32.kubelet.pods.kept import KeptState
from kube32.kubelet.pods.luggage import Luggage
from kube32.kubelet.pods.registry import Registry
from kube32.kubelet.pods.worker import PodWorker
from kube32.model.objects import controller_of
from kube32.model.policies import saved_every_s
from kube32.system import virtual_time
from kube32.system.disk import is_full

_LOG = logging.getLogger(__name__)
_RESTORE_LOOK_S = 0.05
MakeRoom = Callable[[list[str]], Awaitable[bool]]
"""Is told which pods, as NAMESPACE/NAME, do not fit on the disk. Returns whether there may be more room now."""


class Keeper:
    """First `freeze`, on all nodes that stop together, then `save`: what pods tell each other while they are frozen
    one after the other is in their snapshots then.
    """

    def __init__(self, registry: Registry, freezer: Freezer, limits: Limits) -> None:
        self._registry = registry
        self._freezer = freezer
        self._limits = limits
        # From the first freeze on no restored pod starts here any more.
        self.is_saving = False
        # Why containers could not be frozen, by the pod's uid and their name.
        self._refused: dict[tuple[str, str], NotMovable | FreezeTimeout] = {}

    async def resumed(self) -> None:
        """Returns when the pods that were saved at the last stop go on, except those that wait for something."""
        if under_test.is_held() or (virtual_time.current and virtual_time.current.holds_pods):
            return
        await asyncio.gather(
            *(
                self._restored(c)
                for w in self._registry.all()
                if w.hold is None
                for c in w.containers
                if c.kept
            )
        )

    async def freeze(self) -> None:
        """Freezes the pods and waits until what they published has arrived."""
        await freeze_together([self])

    async def freeze_part(self, *, drivers: bool) -> None:
        """Does so only for the Devices' drivers, or only for the other pods."""
        self.is_saving = True

        async def hold(worker: PodWorker, container: Container) -> None:
            if worker.hold is not None or _is_driver(worker) != drivers:
                return
            await self._restored(container)
            if container.restoring:
                return
            if worker.context.claim is not None and container.thread is not None:
                container.thread.announce_stop()  # its memory will not be saved
            try:
                timeout_ms = self._limits.pod_freeze_timeout_ms
                force = Force(container.report_ended_call, is_last_chance=True)
                await self._freezer.hold(container.thread, container.name, timeout_ms, force)
            except (NotMovable, FreezeTimeout) as refused:
                self._refused[worker.uid, container.name] = refused
            await container.drain_published(self._limits.topic_delivery_ms / 1000)

        await self._each(hold)

    async def save(self, make_room: MakeRoom | None = None) -> tuple[int, list[str]]:
        """Saves each container. Returns how many, and a line for each that could not be saved, with the reason.

        Pods that hold hardware are never saved, and share one line.
        `make_room` is told what does not fit on the disk, and returns after a while whether to try again.
        """
        saved = 0
        lost: list[str] = []
        with_hardware: set[str] = set()
        crowded: dict[Container, PodWorker] = {}

        async def keep(worker: PodWorker, container: Container) -> None:
            nonlocal saved
            kept = KeptState(worker.context.directory, container.name)
            if container.restoring and container.answered.is_set():
                # It waits for its module, say, since the last stop; or for its state, which is safe elsewhere. Once its
                # start is on its way to the control plane, that may drop the state at any moment.
                saved += kept.exists
                return
            try:
                await self._write(worker, container, kept)
                saved += 1
                crowded.pop(container, None)
                return
            except (NotMovable, FreezeTimeout) as refused:
                reason = str(refused)
            except OSError as error:
                if is_full(error) and not last:
                    crowded[container] = worker
                    return
                reason = error.strerror or str(error)
            if worker.context.claim is not None:
                with_hardware.add("/".join(worker.key))
            else:
                lost.append(
                    f"cannot save pod {'/'.join(worker.key)}, container {container.name}, "
                    f"so it will restart without state: {reason}"
                )
            with suppress(OSError):  # the next life says less then
                await asyncio.to_thread(kept.refuse, reason)

        async def keep_crowded() -> None:
            """The smallest first: a large one takes all the room before it finds that it needs more."""
            for container in sorted(crowded, key=lambda container: container.memory_bytes):
                await keep(crowded[container], container)

        last = False
        await self._each(keep)
        await keep_crowded()
        while crowded and make_room is not None:
            if not await make_room(["/".join(worker.key) for worker in crowded.values()]):
                break
            await keep_crowded()
        last = True
        await keep_crowded()
        if with_hardware:
            lost.append(f"{text.hardware.not_saved()}: {', '.join(sorted(with_hardware))}")
        return saved, lost

    async def _write(self, worker: PodWorker, container: Container, kept: KeptState) -> None:
        """Keeps the container's state. Raises NotMovable, FreezeTimeout or OSError."""
        refused = self._refused.get((worker.uid, container.name))
        if refused is not None:
            raise refused
        if (
            worker.context.claim is not None
        ):  # a restored pod would find unconfigured pins and an empty screen
            raise NotMovable([text.hardware.not_saved()])
        async with self._frozen(worker, container) as state:
            if worker.hold is not None:
                note = (worker.context.directory, worker.pod, worker.hold)
                await asyncio.to_thread(notes.write, *note)
            await asyncio.to_thread(kept.write, state.chunks())

    async def hand_in(self) -> None:
        """Reports the pods with a checkpoint interval as frozen, and waits until the control plane has saved them
        (controllers/policies/periodic.py), one after the other. It logs those that were not saved.
        """
        if not self.is_saving:
            await self.freeze()
        workers = [worker for worker in self._registry.all() if _goes_on_elsewhere(worker)]
        for worker in workers:
            worker.refresh()
        # The wait lasts as long as each period brings a checkpoint, or ends during a transfer.
        while workers:
            with suppress(TimeoutError):
                async with asyncio.timeout(self._limits.last_checkpoint_ms / 1000):
                    await workers[0].handed_in.wait()
            left = [worker for worker in workers if not worker.handed_in.is_set()]
            if left == workers and not any(worker.snapshots_in_transfer for worker in left):
                break
            workers = left
        for worker in workers:
            _LOG.warning("%s", text.statuses.no_last_checkpoint(pod="/".join(worker.key)))

    async def _each(self, work: Callable[[PodWorker, Container], Awaitable[None]]) -> None:
        """Does it for all containers at once that run and are not being deleted."""
        jobs = [
            work(worker, container)
            for worker in self._registry.all()
            if not worker.deleting
            for container in worker.containers
            if container.restoring or (container.thread is not None and not container.thread.ended)
        ]
        await asyncio.gather(*jobs)

    async def _restored(self, container: Container) -> None:
        """Waits for a state that is on its way here: nobody else may have it any more."""
        for _ in range(int(self._limits.pod_freeze_timeout_ms / 1000 / _RESTORE_LOOK_S)):
            if not container.restoring or container.record.waiting is not None:
                return
            await asyncio.sleep(_RESTORE_LOOK_S)

    @asynccontextmanager
    async def _frozen(self, worker: PodWorker, container: Container) -> AsyncIterator[FrozenState]:
        """The container's state. It stays frozen: the node stops."""
        state = await self._freezer.take(
            container.thread,
            container.name,
            leave="frozen",
            timeout_ms=self._limits.pod_freeze_timeout_ms,
            blockers=container.blockers(),
            on_change=lambda: None,
            # A held pod may go on elsewhere: its snapshot is the one that others may have already.
            luggage=Luggage(worker.context, container, stays=worker.hold is None),
            starting=True,
        )
        try:
            yield state
        finally:
            state.release()


async def freeze_together(keepers: Sequence[Keeper]) -> None:
    """Freezes the pods of nodes that stop together.

    Drivers come last, because a pod's running call would wait for a frozen Device, and fail or miss its own freeze.
    """
    for drivers in (False, True):
        await asyncio.gather(*(keeper.freeze_part(drivers=drivers) for keeper in keepers))


def _is_driver(worker: PodWorker) -> bool:
    return (controller_of(worker.pod) or {}).get("kind") == "Device"


def _goes_on_elsewhere(worker: PodWorker) -> bool:
    """Whether the pod is frozen here, and the control plane restores it when the node is lost."""
    if worker.hold is not None or worker.deleting or saved_every_s(worker.pod) is None:
        return False
    daemon = (controller_of(worker.pod) or {}).get("kind") == "DaemonSet"
    return not daemon and len(worker.containers) == 1 and worker.containers[0].holds_for_good
