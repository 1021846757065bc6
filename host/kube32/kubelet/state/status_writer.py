"""Writes one pod's status when it changes, one write at a time, and again after a failure."""

import asyncio
import logging
from collections.abc import Callable
from enum import Enum, auto
from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.client.tasks import Backoff, Tasks
from kube32.model.objects import Obj, key_of, uid_of

_LOG = logging.getLogger(__name__)
_RETRY_FIRST_S = 0.2
_RETRY_MAX_S = 5.0
# The pod is gone, bound elsewhere, or another one of the same name: its status is no longer this kubelet's.
_NOT_OURS = frozenset((HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND, HTTPStatus.CONFLICT))


class _Answer(Enum):
    """What became of a write. No answer, or that of a server that is busy or at fault, is AGAIN."""

    WRITTEN = auto()
    AGAIN = auto()
    NOT_OURS = auto()
    INVALID = auto()


class StatusWriter:
    """`build` returns the status to report now; `observe` takes the object that a write returned.

    `version` returns the resourceVersion that `build` was made from, or "" if the write may meet any version.
    """

    def __init__(
        self,
        client: ApiClient,
        pod: Obj,
        build: Callable[[], Obj],
        observe: Callable[[Obj], None],
        version: Callable[[], str] = lambda: "",
    ) -> None:
        self._client = client
        self._namespace, self._name = key_of(pod)
        self._uid = uid_of(pod)
        self._build = build
        self._observe = observe
        self._version = version
        self._tasks = Tasks()
        self._task: asyncio.Task[None] | None = None
        self._changed = False
        self._closed = False
        self._sent: Obj | None = None
        self._answer = _Answer.WRITTEN
        self.clean = asyncio.Event()
        self.clean.set()

    @property
    def sent(self) -> Obj | None:
        """The status that the server has from us; None while that is not known."""
        return self._sent

    def changed(self) -> None:
        """The status may have changed: writes it now, or after the write that runs."""
        if self._closed:
            return
        self._changed = True
        if self._task is None or self._task.done():
            self.clean.clear()
            self._task = self._tasks.spawn(self._write)

    def overwritten(self) -> None:
        """Somebody else changed the status on the server: writes it again."""
        self._sent = None
        self.changed()

    async def settle(self) -> bool:
        """Writes the status as it is now, again and again until the server has answered.

        Returns False if the answer is that the pod is gone, another one of its name, or another node's; also if the
        writer was closed.
        """
        backoff = Backoff(_RETRY_FIRST_S, _RETRY_MAX_S)
        while not self._closed:
            self.changed()
            await self.clean.wait()
            if self._answer is _Answer.WRITTEN:
                return not self._closed
            if self._answer is _Answer.NOT_OURS:
                return False
            await backoff.wait()
        return False

    async def close(self) -> None:
        """Stops writing."""
        self._closed = True
        await self._tasks.close()

    async def _write(self) -> None:
        backoff = Backoff(_RETRY_FIRST_S, _RETRY_MAX_S)
        try:
            while self._changed:
                self._changed = False
                self._answer, least_s = await self._send()
                if self._answer is not _Answer.AGAIN:
                    backoff.reset()
                    continue
                self._changed = True
                await backoff.wait(least_s)
        finally:
            self.clean.set()

    async def _send(self) -> tuple[_Answer, float]:
        """Sends the status if it is news; returns the answer, and the seconds after which it may be sent again."""
        status = self._build()
        if status == self._sent:
            return _Answer.WRITTEN, 0
        version = self._version()
        precondition = {"uid": self._uid} | ({"resourceVersion": version} if version else {})
        patch = {"metadata": precondition, "status": status}
        # A write without an answer may have been made: what the server has is not known until the next one.
        self._sent, before = None, self._sent
        try:
            pod = await self._client.patch("Pod", self._name, patch, self._namespace, subresource="status")
        except ApiError as error:
            _LOG.info("cannot update the status of pod %s/%s: %s", self._namespace, self._name, error)
            answer = await self._judge(error, versioned=bool(version))
            if answer is not _Answer.AGAIN:
                self._sent = before
            return answer, error.retry_after_s
        except OSError as error:
            _LOG.info("cannot update the status of pod %s/%s: %s", self._namespace, self._name, error)
            return _Answer.AGAIN, 0
        self._sent = status
        self._observe(pod)
        return _Answer.WRITTEN, 0

    async def _judge(self, error: ApiError, *, versioned: bool) -> _Answer:
        if error.code == HTTPStatus.UNPROCESSABLE_ENTITY:
            return _Answer.INVALID
        if error.code not in _NOT_OURS:
            return _Answer.AGAIN
        if not (versioned and error.is_conflict):
            return _Answer.NOT_OURS
        # Somebody may only have changed the pod meanwhile.
        try:
            pod = await self._client.get("Pod", self._name, self._namespace)
        except ApiError as unread:
            return _Answer.NOT_OURS if unread.code in _NOT_OURS else _Answer.AGAIN
        except OSError:
            return _Answer.AGAIN
        self._observe(pod)
        return _Answer.AGAIN if uid_of(pod) == self._uid else _Answer.NOT_OURS
