"""Writes what happens to a live migration into its status, in order and in the background: a guest that stands still
must not wait for the API server.
"""

import asyncio
import logging
from collections import deque
from dataclasses import dataclass, field

from kairon.kinds.machine import nodes_of
from kairon.kinds.tables import MIGRATION, TEXTS, move, moved, phase_of
from kairon.node.context import Context
from kube32.client.api import ApiError
from kube32.client.objects import Key, Obj, status_of, uid_of
from kube32.client.tasks import Backoff

_LOG = logging.getLogger(__name__)
_RETRY_FIRST_S = 0.1
_RETRY_MAX_S = 10.0


@dataclass(slots=True)
class _Step:
    event: str
    fields: Obj
    values: dict[str, object] = field(default_factory=dict)


class Report:
    """The status of one migration. Nobody else writes it from Starting until Cutover."""

    def __init__(self, context: Context, key: Key, uid: str) -> None:
        self._context, self._key, self._uid = context, key, uid
        self._steps: deque[_Step] = deque()
        self._writer: asyncio.Task[None] | None = None

    def say(self, event: str = "", /, fields: Obj | None = None, **values: object) -> None:
        """Notes an event of phases.yaml, or only new numbers: of those the newest are written."""
        if not event and self._steps and not self._steps[-1].event and len(self._steps) > 1:
            self._steps.pop()
        self._steps.append(_Step(event, fields or {}, values))
        if self._writer is None or self._writer.done():
            self._writer = asyncio.get_running_loop().create_task(self._write_all())

    async def written(self) -> None:
        """Returns when the API server has everything."""
        while self._writer is not None and not self._writer.done():
            await asyncio.wait([self._writer])

    def close(self) -> None:
        """The agent ends."""
        if self._writer is not None:
            self._writer.cancel()

    async def _write_all(self) -> None:
        pauses = Backoff(_RETRY_FIRST_S, _RETRY_MAX_S)
        while self._steps:
            try:
                await self._write(self._steps[0])
                self._steps.popleft()
                pauses.reset()
            except ApiError as error:
                if error.is_not_found:
                    return
                if not (error.is_conflict or error.is_temporary):
                    _LOG.error("the API server rejected the status of migration %s: %s", self._key[1], error)
                    self._steps.popleft()
                    continue
                await pauses.wait()
            except OSError, TimeoutError:
                await pauses.wait()

    async def _write(self, step: _Step) -> None:
        written = self._context.written_migrations
        migration = await self._context.client.get(MIGRATION, self._key[1], self._key[0])
        if uid_of(migration) != self._uid:
            return
        source, target = nodes_of(migration)
        values = {"source": source, "target": target, **step.values}
        status = {**status_of(migration), **step.fields}
        if step.event:
            phase = phase_of(migration).name
            try:
                text = TEXTS[move("MachineMigration", phase, step.event).text]
            except LookupError as error:
                _LOG.error("cannot update the phase of migration %s: %s", self._key[1], error)
                return
            status = {**moved(migration, step.event, **values), **step.fields}
            _LOG.info("migration %s: %s", self._key[1], status["message"])
            await written.change_status(migration, status)
            self._context.events.record(migration, text, **values)
        else:
            await written.change_status(migration, status)
