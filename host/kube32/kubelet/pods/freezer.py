"""Checkpoints on the node: freezes a container between two calls, finds what keeps it from moving, takes its
snapshot.

The specification's "Kubelet endpoints" and "What keeps a pod from moving". `leave=running` never ends a freeze that
it did not make.
"""

import asyncio
import itertools
import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from kube32.contract import K32S, Limits, text
from kube32.formats.k32s import Encoder
from kube32.kubelet.calls.pod_thread import NotRunning, PodThread
from kube32.kubelet.inputs.blocker import Blocker
from kube32.kubelet.pods.luggage import Luggage
from kube32.wasm.abi.pod import TICK_EXPORT

MOVE = "move"
"""Holder of the freeze that `leave=frozen` makes and /thaw ends."""

# Hashing less than this is quicker than handing it to another thread.
_HASH_INLINE_BYTES = 256 * 1024
_CHUNK_BYTES = 256 * 1024


class NotMovable(Exception):
    """The container cannot be frozen; `blockers` names every reason."""

    def __init__(self, blockers: list[str]) -> None:
        super().__init__("; ".join(blockers))
        self.blockers = blockers


class FreezeTimeout(Exception):
    """A call outlasted the freeze timeout; `blockers` names it."""

    def __init__(self, blockers: list[str]) -> None:
        super().__init__("; ".join(blockers))
        self.blockers = blockers


@dataclass(frozen=True, slots=True)
class Force:
    """Lets a freeze take effect although an outbound call outlasts its timeout.

    A migration then ends the call and calls `on_call_ended`, and a save leaves it open. With `is_last_chance`, for a
    node that stops, the running call may use the default budget to return.
    """

    on_call_ended: Callable[[], None]
    is_last_chance: bool = False


@dataclass(frozen=True, slots=True)
class StoredSnapshot:
    """A snapshot that was taken earlier."""

    data: bytes

    @property
    def length(self) -> int:
        """Its bytes."""
        return len(self.data)

    def chunks(self) -> "Iterator[bytes | memoryview]":
        """Its content, piece by piece."""
        view = memoryview(self.data)
        return (view[start : start + _CHUNK_BYTES] for start in range(0, len(view), _CHUNK_BYTES))


@dataclass(slots=True)
class FrozenState:
    """A snapshot that can be sent now. `release` must be called once, after the last chunk or a failure."""

    encoder: Encoder | StoredSnapshot
    headers: dict[str, str]
    _done: Callable[[], None]

    @property
    def length(self) -> int:
        """Bytes of the snapshot."""
        return self.encoder.length

    def chunks(self) -> "Iterator[bytes | memoryview]":
        """The snapshot, its memory straight from the linear memory."""
        return self.encoder.chunks()

    def release(self) -> None:
        """Ends the use of the memory; with `leave=running` the container goes on."""
        self._done()


class Freezer:
    """Takes snapshots of containers. One for the node."""

    def __init__(self, limits: Limits) -> None:
        self._limits = limits
        self._numbers = itertools.count(1)
        self._packing = asyncio.Lock()

    async def take(
        self,
        thread: PodThread | None,
        container: str,
        *,
        leave: str,
        timeout_ms: int,
        blockers: list[str],
        on_change: Callable[[], None],
        luggage: Luggage,
        starting: bool = False,
        force: Force | None = None,
    ) -> FrozenState:
        """Freezes and captures. `blockers` are known beforehand; `on_change` is called when readiness may have changed.

        With `starting` it may be a restored container that waits for the answer to its start.

        After NotMovable or FreezeTimeout the container goes on as before. It is not frozen at all for luggage that is
        too large already.
        """
        thread = _freezable(thread, container, blockers, starting=starting)
        if not thread.luggage and (too_much := await luggage.blockers()):
            raise NotMovable([*blockers, *too_much])
        holder = MOVE if leave == "frozen" else f"save {next(self._numbers)}"
        held_before = thread.holds(holder)

        def undo() -> None:
            if not held_before:
                thread.thaw(holder)

        try:
            await self._freeze(thread, container, holder, timeout_ms, force)
            sections, too_much = await self._pack(thread, luggage)
            found = [*blockers, *_blockers_of(thread), *too_much]
            if found:
                raise NotMovable(found)
            return await self._capture(thread, holder, on_change, sections)
        except BaseException:
            undo()
            on_change()
            raise

    async def foresee(
        self, thread: PodThread | None, container: str, blockers: list[str], luggage: Luggage
    ) -> list[str]:
        """Returns the blockers that are known before a freeze. Open files and the like show in a frozen pod only."""
        try:
            _freezable(thread, container, blockers, starting=True)
        except NotMovable as error:
            return error.blockers
        return [*blockers, *await luggage.blockers()]

    async def hold(self, thread: PodThread | None, container: str, timeout_ms: int, force: Force) -> None:
        """Freezes as `take` with `leave=frozen` does, which may follow: its snapshot has all events until then.

        It is for a node that stops. Raises NotMovable and FreezeTimeout.
        """
        thread = _freezable(thread, container, [])
        held_before = thread.holds(MOVE)
        try:
            await self._freeze(thread, container, MOVE, timeout_ms, force)
        except BaseException:
            if not held_before:
                thread.thaw(MOVE)
            raise

    async def _freeze(
        self, thread: PodThread, container: str, holder: str, timeout_ms: int, force: Force | None
    ) -> None:
        try:
            frozen = thread.freeze(holder)
        except NotRunning:
            raise NotMovable([_not_running(container)]) from None
        if not frozen.done():
            await self._wait_for_responses(thread, frozen, holder, timeout_ms)
            await self._wait(thread, frozen, holder, timeout_ms)
        if not frozen.done() and _hurry(thread, holder, force):
            is_last_chance = force is not None and force.is_last_chance
            wait_ms = self._limits.pod_call_timeout_ms - timeout_ms if is_last_chance else timeout_ms
            await self._wait(thread, frozen, holder, wait_ms)
        if not _took_effect(thread, frozen, holder, timeout_ms):
            raise NotMovable([text.blockers.restarted()])
        if holder == MOVE:
            thread.end_responses()

    async def _wait(self, thread: PodThread, frozen: "asyncio.Future[bool]", holder: str, ms: float) -> None:
        """Looks again now and then, because a wait for the rest of a socket's reply expires without an event."""
        loop = asyncio.get_running_loop()
        end_s = loop.time() + ms / 1000
        while not frozen.done() and (left_s := end_s - loop.time()) > 0:
            thread.hold(holder)
            await asyncio.wait([frozen], timeout=min(left_s, self._limits.pod_freeze_look_ms / 1000))

    async def _wait_for_responses(
        self, thread: PodThread, frozen: "asyncio.Future[bool]", holder: str, timeout_ms: int
    ) -> None:
        """Waits a limited time for the requests that the pod's socket has accepted, so no client prevents a freeze.

        A save leaves them open, so it does not hold other clients for a stream: it waits only for recent requests.
        Afterwards, a migration waits only for those that the pod accepts during a slow outbound call.
        """
        age_s = math.inf if holder == MOVE else self._limits.pod_save_request_ms / 1000
        if thread.await_requests(younger_than_s=age_s):
            await self._wait(thread, frozen, holder, min(1000 * age_s, timeout_ms))
        thread.await_requests(younger_than_s=0 if holder == MOVE else -math.inf)

    async def _pack(self, thread: PodThread, luggage: Luggage) -> tuple[dict[str, bytes], list[str]]:
        """Packs once for each freeze, so that all its snapshots are the same. Returns the sections and the blockers."""
        if luggage.stays:
            return await luggage.pack()
        async with self._packing:
            sections = thread.luggage
            if sections:
                return sections, []
            packed, blockers = await luggage.pack()
            if not blockers:
                sections.update(packed)
            return sections, blockers

    async def _capture(
        self,
        thread: PodThread,
        holder: str,
        on_change: Callable[[], None],
        sections: dict[str, bytes],
    ) -> FrozenState:
        try:
            snapshot = thread.capture()
            snapshot.own = sections
        except NotRunning:
            raise NotMovable([text.blockers.restarted()]) from None
        timer: asyncio.TimerHandle | None = None

        def done() -> None:
            if timer is not None:
                timer.cancel()
                thread.thaw(holder)
                on_change()

        encoder = Encoder(snapshot)
        if encoder.length < _HASH_INLINE_BYTES:
            trailer = encoder.trailer
        else:
            trailer = await asyncio.to_thread(lambda: encoder.trailer)
        if holder == MOVE:
            on_change()
        else:
            timer = asyncio.get_running_loop().call_later(self._limits.pod_frozen_ready_ms / 1000, on_change)
        headers = snapshot_headers(snapshot.image_sha256, trailer, snapshot.pod_time_ms)
        return FrozenState(encoder, headers, done)


def snapshot_headers(image_sha256: bytes, trailer: bytes, pod_time_ms: int) -> dict[str, str]:
    """The headers that precede a snapshot."""
    names = K32S.headers
    return {
        names["image_sha256"]: image_sha256.hex(),
        names["snapshot_sha256"]: trailer.hex(),
        names["pod_time_ms"]: str(pod_time_ms),
    }


def _not_running(container: str) -> str:
    return Blocker(text.blockers.not_running(container=container), text.causes.not_running())


def _freezable(
    thread: PodThread | None, container: str, blockers: list[str], *, starting: bool = False
) -> PodThread:
    """The thread, if it runs and is ever between two calls. Raises NotMovable."""
    if thread is None or thread.ended or not thread.begun or (thread.starting and not starting):
        raise NotMovable([_not_running(container), *blockers])
    if thread.instance.entry_point is not None:
        reason = text.blockers.entry_point(export=thread.instance.entry_point)
        raise NotMovable([reason, *blockers])
    return thread


def _blockers_of(thread: PodThread) -> list[str]:
    try:
        return thread.blockers()
    except NotRunning:
        return [text.blockers.restarted()]


def _hurry(thread: PodThread, holder: str, force: Force | None) -> bool:
    """Ends what a freeze may end after its timeout. Returns whether the freeze can still take effect."""
    is_calling = thread.is_calling
    if is_calling and force is None and not thread.is_streaming:
        return False
    may_return = force is not None and force.is_last_chance and thread.instance.is_sleeping
    if holder == MOVE:
        # The stream's client may be all that keeps the call from returning.
        may_return = thread.close_stream() or may_return
    if not is_calling or force is None:
        return may_return
    if holder == MOVE and thread.end_calls():
        force.on_call_ended()
    thread.ignore_calls()
    return True


def _took_effect(thread: PodThread, frozen: "asyncio.Future[bool]", holder: str, timeout_ms: int) -> bool:
    """False if the container has ended instead. Raises FreezeTimeout if its call still runs."""
    if frozen.done():
        return frozen.result()
    export = thread.running_call
    if thread.is_calling:
        blocker = text.blockers.call_running(export=export or TICK_EXPORT, ms=timeout_ms)
        raise FreezeTimeout([Blocker(blocker, text.causes.outbound_call())])
    if export is not None and not thread.frozen:
        raise FreezeTimeout([text.blockers.call_running(export=export, ms=timeout_ms)])
    if not thread.frozen and not thread.ended:  # its outbound call has ended in this moment
        thread.hold(holder)
    return thread.frozen
