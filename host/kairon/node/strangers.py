"""Machines of the runtime that do not belong here: left by a node that was cut off, or by an object deleted by force.

A copy that was replaced elsewhere must end as soon as its node is back. One that a migration has, or is on its way,
is never touched, nor one with a disk of its own whose Machine was given another node by hand. Of a machine that the
cluster does not know, which may be the wrong cluster, the disk is kept, also if there is another one of its name.

One that came by a migration which somebody has removed by force may be all that there is of its machine: whose it is,
its source says by its journal, once that is there.
"""

import asyncio
import logging
from collections.abc import Iterable

from kairon.kinds import naming
from kairon.kinds.machine import adopts_only, has_own_disk, holder_of, machine_of, node_of, runtime_name
from kairon.kinds.tables import MACHINE, MIGRATION, phase_of
from kairon.node.context import Context
from kairon.node.owners import Owners
from kairon.node.presence import is_present
from kairon.node.runtime import Record
from kube32.client.api import ApiError
from kube32.client.objects import Obj, key_of, status_of, uid_of

_LOG = logging.getLogger(__name__)
_OFF = ("stopped", "failed")
# A source that is there has told whose a guest is within this time.
_SETTLED_S = 60.0


class Strangers:
    """Ends machines that have been strange in two looks."""

    def __init__(self, context: Context, owners: Owners) -> None:
        self._context, self._owners = context, owners
        self._suspects: set[str] = set()
        # Since when the sources of guests that nobody tells of have been there, by the runtime's id.
        self._since: dict[str, float] = {}
        # Whether another node may wait for word that a machine's copy here is gone.
        self._awaited = True
        context.machines.subscribe(self._on_change, replay=False)

    def _on_change(self, kind: str, obj: Obj, old: Obj | None) -> None:
        self._awaited |= kind == "DELETED"

    async def look(self, records: Iterable[Record]) -> None:
        """Compares what the runtime has with the Machines of this node."""
        records = list(records)
        self._owners.keep({record.id for record in records})
        if self._awaited:
            await self._release({record.name for record in records})
        own = {runtime_name(machine) for machine in self._context.machines.items.values()}
        strange = {
            record.name: record
            for record in records
            if record.name.startswith(naming.PREFIX)
            and record.name not in own
            and record.status not in ("receiving", "creating")
            and not record.held
        }
        if known := self._suspects & set(strange):
            here, elsewhere, sessions = await self._known()
            for name in known - here:
                record, machine = strange[name], elsewhere.get(name)
                if machine is None:
                    await self._end(record, keeps_disk=True)
                elif record.session in sessions or not await self._may_be_given(record, machine):
                    owner = self._owners.get(record.id)
                    # While the status names this copy, the new node waits for it to release its volumes.
                    stale = (holder_of(machine), status_of(machine).get("runtimeID")) != (
                        self._context.node,
                        record.id,
                    )
                    await self._end(
                        record,
                        keeps_disk=owner not in ("", uid_of(machine)),
                        stale=stale or adopts_only(machine),
                    )
        self._suspects = set(strange)

    async def _may_be_given(self, record: Record, machine: Obj) -> bool:
        """Whether the source of a guest, which has its Machine still, has yet to say whose it is."""
        if not record.source or node_of(machine) != record.source or self._owners.get(record.id):
            return False
        if not await is_present(self._context.client, record.source):
            self._since.pop(record.id, None)
            return True
        now = asyncio.get_running_loop().time()
        return now - self._since.setdefault(record.id, now) < _SETTLED_S

    async def _release(self, names: set[str]) -> None:
        """Says of machines that have another node now that nothing of them is here: only then they start there."""
        context, self._awaited = self._context, False
        try:
            for machine in (await context.client.list(MACHINE)).items:
                status = status_of(machine)
                last = status.get("nodeName") if status.get("runtimeID") else ""
                if last != context.node or node_of(machine) in ("", context.node):
                    continue
                if runtime_name(machine) in names:
                    self._awaited = True
                else:
                    await context.written_machines.change_status(machine, {**status, "runtimeID": ""})
        except ApiError, OSError:
            self._awaited = True
            raise

    async def _end(self, record: Record, keeps_disk: bool, stale: bool = False) -> None:
        runtime, node = self._context.runtime, self._context.node
        if not keeps_disk:
            _LOG.warning("machine %s is now on another node; deleting its copy on node %s", record.name, node)
            await runtime.delete(record, force=stale)
        elif record.status not in _OFF:
            _LOG.warning(
                "machine %s no longer exists in the cluster; shutting it down and keeping its "
                "disk. To delete it: %s",
                record.name,
                runtime.command("DELETE", record),
            )
            await runtime.power(record, "stop")

    async def _known(self) -> tuple[set[str], dict[str, Obj], set[str]]:
        """Asks the API server anew, since a watch may be late: the names that may be here, all others with their
        Machines, and the sessions of all migrations.
        """
        client, here = self._context.client, self._context.node
        machines = {key_of(machine): machine for machine in (await client.list(MACHINE)).items}
        migrations = (await client.list(MIGRATION)).items
        moving = {machine_of(m) for m in migrations if phase_of(m).active}
        wanted = {
            runtime_name(machine)
            for key, machine in machines.items()
            if node_of(machine) == here
            or key in moving
            or (holder_of(machine) == here and has_own_disk(machine))
        }
        others = {runtime_name(machine): machine for machine in machines.values()}
        sessions = {str(status_of(m).get("sessionID") or "") for m in migrations}
        return wanted, {name: one for name, one in others.items() if name not in wanted}, sessions - {""}
