"""The Checkpoint object as its controller sees and writes it: status and finalizer, and what is new about it."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from typing import Any, TypeVar

from kube32.client.api import ApiClient, ApiError
from kube32.client.tasks import Backoff
from kube32.contract import NAMES, text
from kube32.controllers.checkpoint.failure import CheckpointGone, StepFailed
from kube32.model.objects import Key, Obj, is_deleting, key_of, spec_of, status_of, uid_of, version_of

T = TypeVar("T")
FINAL = ("Saved", "Completed", "Failed")
_TRIES = 8
_RETRY_FIRST_S = 0.05
_RETRY_MAX_S = 5.0


async def persevere(call: Callable[[], Awaitable[T]]) -> T:
    """Makes a call, and again after growing pauses while the server cannot be reached, is busy or at fault."""
    backoff = Backoff(_RETRY_FIRST_S, _RETRY_MAX_S)
    for _ in range(_TRIES - 1):
        try:
            return await call()
        except ApiError as error:
            if not error.is_temporary:
                raise
            await backoff.wait(error.retry_after_s)
        except OSError:
            await backoff.wait()
    return await call()


class CheckpointRecord:
    """One Checkpoint. Its methods raise CheckpointGone if it was deleted, even if there is another of its name."""

    def __init__(self, client: ApiClient, checkpoint: Obj) -> None:
        self._client = client
        self.obj = checkpoint
        self.key: Key = key_of(checkpoint)
        self.uid = uid_of(checkpoint)
        # Set when anything may have changed that the next step depends on.
        self.news = asyncio.Event()
        self._patience: asyncio.Timeout | None = None

    def see(self, checkpoint: Obj) -> None:
        """Takes what the watch has brought, if it is newer."""
        if version_of(checkpoint) > version_of(self.obj):
            self._take(checkpoint)
            self.news.set()

    def _take(self, checkpoint: Obj) -> None:
        self.obj = checkpoint
        if self.is_cancelled and self._patience is not None:
            self._patience.reschedule(asyncio.get_running_loop().time())

    async def hear(self, within_s: float | None) -> None:
        """Waits for news, `within_s` at most. News from before the last `news.clear` do not count."""
        try:
            async with asyncio.timeout(within_s):
                await self.news.wait()
        except TimeoutError:
            return

    @property
    def is_cancelled(self) -> bool:
        """Whether the move is to be undone. Deleting the Checkpoint means the same."""
        return bool(spec_of(self.obj).get("cancel")) or is_deleting(self.obj)

    @asynccontextmanager
    async def unless_cancelled(self) -> AsyncIterator[None]:
        """Breaks off what runs inside as soon as the move is cancelled. Raises StepFailed then."""
        if self.is_cancelled:
            raise StepFailed(text.failures.cancelled())
        try:
            async with asyncio.timeout(None) as patience:
                self._patience = patience
                yield
        except TimeoutError:
            if not patience.expired():
                raise
            raise StepFailed(text.failures.cancelled()) from None
        finally:
            self._patience = None

    @property
    def name(self) -> str:
        """metadata.name."""
        return self.key[1]

    @property
    def namespace(self) -> str:
        """metadata.namespace, which is also the pod's."""
        return self.key[0]

    @property
    def pod_name(self) -> str:
        """spec.podName."""
        return str(spec_of(self.obj).get("podName") or "")

    @property
    def pod_key(self) -> Key:
        """Namespace and name of the pod."""
        return self.namespace, self.pod_name

    @property
    def is_move(self) -> bool:
        """Whether the pod is to move. If not, its state is saved."""
        return spec_of(self.obj).get("action") == "Move"

    @property
    def is_check(self) -> bool:
        """Whether it only asks if the pod could move."""
        return spec_of(self.obj).get("action") == "Check"

    @property
    def status(self) -> Obj:
        """The status as last written or seen."""
        return status_of(self.obj)

    async def write(self, **fields: Any) -> None:
        """Changes fields of the status. None removes a field."""
        await self._patch({"status": fields}, "status")

    async def release(self) -> None:
        """Removes the finalizer, so that a deleted Checkpoint can go."""
        while NAMES.finalizer_checkpoint in (found := self.obj["metadata"].get("finalizers") or []):
            left = [name for name in found if name != NAMES.finalizer_checkpoint]
            version = self.obj["metadata"]["resourceVersion"]
            try:
                await self._patch({"metadata": {"resourceVersion": version, "finalizers": left or None}})
            except CheckpointGone:
                return
            except ApiError as error:
                if not error.is_conflict:
                    raise
                await self.refresh()

    async def refresh(self) -> None:
        """Reads the object again."""
        found = await self._call(lambda: self._client.get("Checkpoint", self.name, self.namespace))
        if uid_of(found) != self.uid:
            raise CheckpointGone(self.name)
        self._take(found)

    async def _patch(self, patch: Obj, subresource: str = "") -> None:
        body = {**patch, "metadata": {**patch.get("metadata", {}), "uid": self.uid}}
        self._take(
            await self._call(
                lambda: self._client.patch(
                    "Checkpoint", self.name, body, self.namespace, subresource=subresource, type="merge"
                )
            )
        )

    async def _call(self, call: Callable[[], Awaitable[Obj]]) -> Obj:
        try:
            return await persevere(call)
        except ApiError as error:
            if error.is_not_found:
                raise CheckpointGone(self.name) from None
            raise
