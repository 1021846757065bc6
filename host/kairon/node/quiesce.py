"""Freezes a guest's file systems when a snapshot asks for it, and lets them go again, at the latest by itself.

The request is an annotation of the Machine, and so is the answer: the request's own words while the guest is frozen,
none once it was let go, and `expired` with these words if the freeze ended before that.
"""

import asyncio
import logging

from kairon.kinds.machine import runtime_name
from kairon.kinds.tables import NAMES
from kairon.node.context import Context
from kairon.node.runtime import RuntimeFault
from kube32.client.api import ApiError
from kube32.client.objects import Key, Obj, annotation, key_of
from kube32.client.queue import NotYet, WorkQueue

_LOG = logging.getLogger(__name__)


class Quiesce:
    """The frozen guests of this node."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._queue: WorkQueue[Key] = WorkQueue(retry_max_s=5)
        # Until when each machine may stay frozen.
        self._until: dict[Key, float] = {}

    async def run(self) -> None:
        """Works until cancelled."""
        self._context.machines.subscribe(self._on_change)
        await self._queue.run(self.reconcile)

    def _on_change(self, kind: str, machine: Obj, old: Obj | None) -> None:
        if kind == "DELETED":  # or migrated away: its deadline must not apply if it returns
            self._until.pop(key_of(machine), None)
        elif annotation(machine, NAMES.ann_quiesce_request) or annotation(machine, NAMES.ann_quiesce_status):
            self._queue.add(key_of(machine))

    async def reconcile(self, key: Key) -> None:
        """Freezes or thaws one guest, and answers."""
        seen = self._context.machines.items.get(key)
        if seen is None:
            return
        machine = self._context.written_machines.newest(seen)
        asked = annotation(machine, NAMES.ann_quiesce_request)
        answer = annotation(machine, NAMES.ann_quiesce_status)
        now = asyncio.get_running_loop().time()
        try:
            if asked and answer not in (asked, _expired(asked)):
                await self._ask(machine, "fsfreeze")
                self._until[key] = now + NAMES.thaw_after_s
                await self._answer(machine, asked)
                self._queue.add_after(key, NAMES.thaw_after_s)
            elif asked and answer == asked and now < self._until.setdefault(key, now + NAMES.thaw_after_s):
                # Timers may ring a hair too early.
                self._queue.add_after(key, max(0.1, self._until[key] - now))
            elif key in self._until or not (answer or _expired("")).startswith(_expired("")):
                found = await self._ask(machine, "fsthaw")
                # Only a freeze that is still there at its end has held back all writes. A guest that has booted
                # meanwhile, say, has lost it.
                whole = answer is None or (found.get("thawed", 1) and not asked)
                await self._answer(machine, None if whole else _expired(answer))
                self._until.pop(key, None)
        except RuntimeFault as error:
            _LOG.warning("cannot freeze or thaw the file systems of machine %s: %s", "/".join(key), error)
            raise NotYet(str(error)) from None
        except ApiError as error:
            if not error.is_outdated:
                raise
            raise NotYet("the machine was modified concurrently") from None

    async def _ask(self, machine: Obj, verb: str) -> Obj:
        record = await self._context.runtime.find(runtime_name(machine))
        if record.status == "running" or (record.status == "paused" and verb == "fsthaw"):
            return await self._context.runtime.post(record, f"qga/{verb}")
        if verb == "fsfreeze":
            raise NotYet("the machine is not running")
        return {"thawed": 0}

    async def _answer(self, machine: Obj, answer: str | None) -> None:
        patch = {"metadata": {"annotations": {NAMES.ann_quiesce_status: answer}}}
        await self._context.written_machines.change(machine, patch)


def _expired(request: str | None) -> str:
    return f"{NAMES.quiesce_expired}{request or ''}"
