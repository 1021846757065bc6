"""This node as the source of live migrations: one task each (move.py)."""

import asyncio
import logging
from pathlib import Path

from kairon.kinds.tables import NAMES, phase_of, words
from kairon.node.context import Context
from kairon.node.departures import Departure, removed
from kairon.node.move import Means, Move
from kairon.peer.adapter import Adapter
from kairon.peer.client import Peer
from kairon.peer.journal import Journal
from kairon.peer.tls import Identity
from kube32.client.finalizers import has_finalizer
from kube32.client.objects import Obj, key_of, status_of, uid_of
from kube32.client.tasks import Tasks

_LOG = logging.getLogger(__name__)


class LiveMigrations:
    """All live migrations away from this node."""

    def __init__(self, context: Context, adapter: Adapter, identity: Identity, folder: Path) -> None:
        self._context = context
        self._means = Means(context, adapter, Journal(folder, Departure), self._peer)
        self._tls = identity.client()
        self._identity = identity
        self._tasks = Tasks()
        self._moves: dict[str, Move] = {}

    async def run(self) -> None:
        """Works until cancelled."""
        end = self._context.migrations.subscribe(lambda kind, obj, old: self._see(obj, kind == "DELETED"))
        try:
            for entry in self._means.journal.all():
                if entry.uid not in self._moves:
                    _LOG.warning(
                        "migration %s was force-deleted; completing or rolling it back from the node's journal",
                        entry.migration,
                    )
                    self._begin(removed(entry, self._context.node), gone=True)
            await asyncio.Event().wait()
        finally:
            end()
            await self._tasks.close()

    def _see(self, migration: Obj, gone: bool) -> None:
        uid, migration = uid_of(migration), self._context.written_migrations.newest(migration)
        if move := self._moves.get(uid):
            move.gone = gone
            move.changed.set()
            return
        live = status_of(migration).get("effectiveStrategy") == "live"
        active = live and phase_of(migration).holds_machine
        if gone or not (
            active or self._means.entry(uid) or has_finalizer(migration, NAMES.finalizer_transfer)
        ):
            return
        self._begin(migration)

    def _begin(self, migration: Obj, gone: bool = False) -> None:
        uid = uid_of(migration)
        self._moves[uid] = Move(self._means, migration, gone)
        self._tasks.spawn(self._drive, uid, name=f"migration {key_of(migration)[1]}")

    async def _drive(self, uid: str) -> None:
        try:
            await self._moves[uid].run()
        finally:
            move = self._moves.pop(uid)
        # It may have been given another try meanwhile.
        if not move.gone:
            self._see(move.migration, False)

    async def _peer(self, node: str) -> Peer:
        """The agent of another node, by the Node's address."""
        found = await self._context.client.get("Node", node)
        addresses = status_of(found).get("addresses") or []
        address = next((one["address"] for one in addresses if one["type"] == "InternalIP"), "")
        if not address:
            raise ConnectionError(words("why_no_address", target=node))
        self._identity.renew(self._tls)
        return Peer(node, address, self._context.options.peer_port, self._tls)
