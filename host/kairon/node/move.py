"""One live migration away from here, which goes on by its journal after any death.

Until `Released` stands in the journal the guest is this node's, and every way out ends in `_return`. From then on the
target decides. Between the stop here and the start there nothing waits for the API server.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from kairon.kinds import files
from kairon.kinds.machine import cores, machine_of, nodes_of
from kairon.kinds.naming import runtime_name
from kairon.kinds.tables import MIGRATION, NAMES, phase_of, words
from kairon.node import assignment
from kairon.node.context import Context
from kairon.node.departures import Departure, Phase, Stays, departure
from kairon.node.recovery import Recovery
from kairon.node.report import Report
from kairon.node.runtime import Record, RuntimeFault
from kairon.node.target import Target
from kairon.peer.adapter import Adapter, AdapterFault
from kairon.peer.client import Peer, PeerRefused
from kairon.peer.journal import Journal, Session
from kube32.client.api import ApiError
from kube32.client.finalizers import add_finalizer, has_finalizer, remove_finalizer
from kube32.client.objects import Obj, is_deleting, key_of, spec_of, status_of, uid_of
from kube32.client.tasks import Backoff

_LOG = logging.getLogger(__name__)
_COMMIT_S = 15.0
_DIAGNOSIS_S = 10.0
# A target that answers nothing for so long, and takes no memory either, is given up.
_SILENT_S = 60.0
# So is one whose agent answers while the machine that should take the memory hangs.
_STUCK_S = 60.0
_SENDS_MEMORY = ("setup", "active", "switchover")
_COUNTERS_S = 2.0
_PROGRESS_MS = 500
_RETRY_FIRST_S = 0.2
_RETRY_MAX_S = 10.0
_TRANSFER_OVER = {"transferred", "completed"}
_TRANSFER_BROKEN = {"failed", "cancelled", "canceled", "aborted"}
_GONE = (404, 410)
_NEVER = (404, 501)
# What a runtime says of machines that can be sent: of one that is off only the disks.
_SENDABLE = ("running", "paused", "stopped")
_BEFORE_CUTOVER = ("Starting", "Running", "NeedsRecovery")


@dataclass(frozen=True, slots=True)
class Means:
    """What all migrations away from here share. `peer` finds the agent of a node."""

    context: Context
    adapter: Adapter
    journal: Journal[Departure]
    peer: Callable[[str], Awaitable[Peer]]

    def entry(self, uid: str) -> Departure | None:
        """What was promised for a migration."""
        return next((entry for entry in self.journal.all() if entry.uid == uid), None)


class Move:
    """One migration."""

    def __init__(self, means: Means, migration: Obj, gone: bool = False) -> None:
        self._means, self._context = means, means.context
        self._adapter, self._journal = means.adapter, means.journal
        self._key, self._uid = key_of(migration), uid_of(migration)
        self._last = migration
        self._report = Report(self._context, self._key, self._uid)
        self._target = Target(lambda: means.peer(nodes_of(self.migration)[1]))
        self.changed = asyncio.Event()
        self.gone = gone
        self._told = False
        self._waits = False
        self._totals: Obj = {}

    @property
    def migration(self) -> Obj:
        """The object as it is now, or as it was last."""
        seen = self._context.migrations.items.get(self._key)
        if seen is not None and uid_of(seen) == self._uid:
            self._last = self._context.written_migrations.newest(seen)
        return self._last

    async def run(self) -> None:
        """Does what the phase asks for, until nothing is left to do here."""
        try:
            while not await self._step():
                pass
        finally:
            self._report.close()
            await self._target.close()

    async def _step(self) -> bool:
        """One stage; True when all is over."""
        pauses, tries = Backoff(_RETRY_FIRST_S, _RETRY_MAX_S), 0
        while True:
            try:
                return await self._stage()
            except (ApiError, AdapterFault, PeerRefused, RuntimeFault, OSError, TimeoutError) as error:
                _LOG.warning("migration %s will retry: %s", self._key[1], str(error) or type(error).__name__)
                tries += 1
                if tries > 1:
                    self._say_why(error)
                await pauses.wait()

    def _say_why(self, error: Exception) -> None:
        """What keeps the migration from going on is more than a moment's matter: who waits for it has to know."""
        text = words("migration_waits", node=self._context.node, why=files.why(error))
        migration = self.migration
        if phase_of(migration).cancellable and status_of(migration).get("message") != text:
            self._waits = True
            self._report.say(fields={"message": text})

    async def _stage(self) -> bool:
        await self._report.written()
        entry = self._means.entry(self._uid)
        migration = self.migration
        phase = phase_of(migration).name
        if entry is None and self.gone:
            return True
        if entry is not None and entry.phase == Phase.RETURNING:
            await (
                self._remove_copy(entry)
                if await assignment.is_elsewhere(self._context, entry)
                else self._returned(entry)
            )
        elif entry is not None and entry.phase in (Phase.RELEASED, Phase.GIVEN) and self.gone:
            await self._settle(entry)
        elif entry is not None and entry.phase == Phase.GIVEN and phase in _BEFORE_CUTOVER:
            self._tell("committed", entry)
        elif phase == "NeedsRecovery":
            await self._recover(entry or self._departure())
        elif phase in ("Starting", "Running") and not (entry is not None and entry.phase == Phase.GIVEN):
            await self._send(entry)
        elif entry is not None:
            await self._remove_copy(entry)
        elif phase_of(migration).active:
            self.changed.clear()
            await self.changed.wait()
        else:
            await self._let_go(migration)
            return True
        return False

    def _tell(self, event: str, entry: Departure, **values: object) -> None:
        """An event, after the one before it, which an agent that died may not have told."""
        if phase_of(self.migration).name == "Starting" and not self._told and entry.transfer:
            self._report.say("transferring", {"sessionID": entry.id, "transferID": entry.transfer})
        self._told = True
        self._report.say(event, self._totals, **values)

    def _departure(self) -> Departure:
        target = nodes_of(self.migration)[1]
        return departure(self.migration, machine_of(self.migration)[1], target)

    async def _let_go(self, migration: Obj) -> None:
        if not self.gone and has_finalizer(migration, NAMES.finalizer_transfer):
            try:
                await remove_finalizer(self._context.written_migrations, migration, NAMES.finalizer_transfer)
            except ApiError as error:
                if error.is_outdated:
                    fresh = await self._context.client.get(MIGRATION, self._key[1], self._key[0])
                    self._context.written_migrations.note(fresh)
                if not error.is_not_found:
                    raise

    # On the way.

    async def _send(self, entry: Departure | None) -> None:
        try:
            if entry is None:
                entry = self._departure()
                if not entry.guessed and self._is_unwanted():  # nothing was promised yet
                    self._report.say("cancelled")
                    return
                if not entry.guessed:
                    await add_finalizer(
                        self._context.written_migrations, self.migration, NAMES.finalizer_transfer
                    )
                self._journal.put(entry)
            if entry.phase == Phase.STARTED:
                if not entry.transfer:
                    entry = await self._begin(entry)
                await self._follow(entry)
                entry = entry.model_copy(update={"phase": Phase.RELEASED})
                self._journal.put(entry)
        except Stays as end:
            assert entry is not None
            await self._return(entry, end.event, end.why)
            return
        await self._commit(entry)

    def _is_unwanted(self) -> bool:
        migration = self.migration
        return self.gone or is_deleting(migration) or spec_of(migration).get("cancel") is True

    def _check_cancel(self) -> None:
        if self._is_unwanted():
            raise Stays("cancelled")

    async def _begin(self, entry: Departure) -> Departure:
        """Has the target made ready, and starts the transfer."""
        runtime, spec = self._context.runtime, spec_of(self.migration)
        record = await runtime.find(runtime_name(entry.namespace, entry.machine))
        if record.status not in _SENDABLE and not entry.runtime:
            machine = self._context.machines.items.get(machine_of(self.migration))
            if machine is None or is_deleting(machine):
                raise Stays("cancelled")
            raise Stays("failed", words("why_vm_not_sendable", status=record.status))
        entry = entry.model_copy(update={"runtime": record.id})
        self._journal.put(entry)
        try:
            await runtime.post(record, "network/migration/quiesce")
        except RuntimeFault as fault:
            raise Stays("failed", words("why_not_quiesced", why=fault)) from None
        channels = int(spec.get("multifdChannels") or 0)
        session = Session(
            id=entry.id,
            namespace=entry.namespace,
            machine=entry.machine,
            sourceNode=self._context.node,
            targetNode=entry.target,
            runtimeID=record.id,
            multifdChannels=channels,
            migrationNetwork=str(spec.get("migrationNetwork") or ""),
            hardware=await self._offer(record),
        )
        # After the offer, because the runtime refuses to start if a state is saved from then on.
        if not spec.get("discardSavedStates"):
            await self._refuse_saved_states(record)
        answer = await self._target.prepare(session, self._check_cancel)
        if not answer.get("transferSupported"):
            raise Stays("unsupported", str(answer.get("reason")))
        self._check_cancel()
        names = ("mode", "bandwidthMbps", "maxDowntimeMs", "multifdChannels")
        options = {name: spec[name] for name in names if spec.get(name)}
        try:
            state = await self._adapter.start(
                session.model_dump(exclude_none=True), record.id, str(answer["endpoint"]), options
            )
        except AdapterFault as fault:
            raise Stays("unsupported" if fault.unsupported else "failed", str(fault)) from None
        entry = entry.model_copy(update={"transfer": str(state["transferID"])})
        self._journal.put(entry)
        fields = {
            "sessionID": entry.id,
            "transferID": entry.transfer,
            "runtimeID": record.id,
            "backend": answer.get("backend", ""),
            "dataPlaneEncrypted": bool(answer.get("dataPlaneEncrypted")),
        }
        self._report.say("transferring", fields | _counters(state))
        self._told = True
        return entry

    async def _refuse_saved_states(self, record: Record) -> None:
        """Saved VM states are internal snapshots of the local disk, which QEMU does not mirror."""
        if record.request.get("image"):
            saved = (await self._context.runtime.get(record, "snapshots")).get("items")
            if saved:
                raise Stays("failed", words("why_saved_states", tags=", ".join(one["tag"] for one in saved)))

    async def _offer(self, record: Record) -> Obj:
        try:
            offer = await self._adapter.offer(record.id)
        except AdapterFault as fault:
            raise Stays("unsupported" if fault.unsupported else "failed", str(fault)) from None
        # Dedicated cores are allocated per node.
        if allocated := status_of(self.migration).get("targetCpuSet"):
            offer["request"]["cpuset"] = ",".join(map(str, allocated))
        elif cores(self._context.machines.items.get(machine_of(self.migration)) or {}):
            offer["request"]["cpuset"] = ""  # cpuPinning was turned off
        return offer

    async def _follow(self, entry: Departure) -> None:
        """Returns when the target has the guest, which then stands still. Raises Stays if it stays here."""
        self._target.heard_at = asyncio.get_running_loop().time()
        # Beside it: a target that hangs must not keep the guest waiting.
        heartbeat = asyncio.create_task(self._target.remind(entry))
        watch = asyncio.create_task(self._target.watch_load(entry))
        try:
            # Reported with the outcome: a status update now would compete with the commit for CPU time.
            self._totals = _counters(await self._arrival(entry))
            if not entry.guessed:
                await self._target.loaded(entry, watch)
                self._check_cancel()
        finally:
            heartbeat.cancel()
            watch.cancel()

    async def _arrival(self, entry: Departure) -> Obj:
        """Returns the last state of the transfer, once all is sent."""
        loop = asyncio.get_running_loop()
        next_counters, moved_at, moved = loop.time(), loop.time(), None
        while True:
            if not entry.guessed:
                self._check_cancel()
            try:
                state = await self._adapter.progress(entry.id, entry.transfer, _PROGRESS_MS)
            except AdapterFault as fault:
                if fault.status not in _GONE:
                    raise
                raise Stays("failed", str(fault)) from None
            if state["phase"] in _TRANSFER_OVER:
                return state
            if state["phase"] in _TRANSFER_BROKEN:
                raise Stays("failed", words("why_broken", why=state.get("message") or state["phase"]))
            if loop.time() >= next_counters:
                self._report.say(fields=_counters(state) | self._goes_on(entry))
                next_counters = loop.time() + _COUNTERS_S
            if state.get("ramTransferred") != moved:
                moved, moved_at = state.get("ramTransferred"), loop.time()
            # While disks are copied no memory moves, so only the agent there can tell that all is well.
            if loop.time() - max(self._target.heard_at, moved_at) > _SILENT_S:
                why = f"timed out after {_SILENT_S:.0f} s"
                raise Stays("failed", words("why_silent", target=entry.target, why=why))
            if state["phase"] in _SENDS_MEMORY and loop.time() - moved_at > _STUCK_S:
                raise Stays("failed", words("why_stuck", target=entry.target, limit=f"{_STUCK_S:.0f}"))

    def _goes_on(self, entry: Departure) -> Obj:
        """In place of what kept it from that."""
        waited, self._waits = self._waits, False
        return {"message": words("migration_running", target=entry.target)} if waited else {}

    async def _commit(self, entry: Departure) -> None:
        """From here on only the target's answer counts. Asking it again does no harm."""
        loop = asyncio.get_running_loop()
        end = loop.time() + _COMMIT_S
        while True:
            try:
                await (await self._target.peer()).commit(entry.id)
            except PeerRefused as refused:
                self._tell("doubtful", entry, why=refused)
                return
            except (OSError, TimeoutError) as error:
                if loop.time() > end:
                    self._tell("doubtful", entry, why=str(error) or "the commit request timed out")
                    return
                await asyncio.sleep(_RETRY_FIRST_S)
                continue
            self.given(entry)
            return

    def given(self, entry: Departure) -> None:
        """The target runs the guest."""
        self._journal.put(entry.model_copy(update={"phase": Phase.GIVEN}))
        self._tell("committed", entry)

    async def _remove_copy(self, entry: Departure) -> None:
        """What is left here of a guest that has moved."""
        runtime = self._context.runtime
        record = await runtime.find(runtime_name(entry.namespace, entry.machine))
        if record.id and record.id == entry.runtime:
            await runtime.delete(record, session=entry.id)
        self._journal.drop(entry.id)

    async def _settle(self, entry: Departure) -> None:
        """Somebody has removed the migration by force, so nobody can decide about it any more."""
        if entry.phase == Phase.RELEASED:
            verdict = await Recovery(self._context, await self._target.peer(), entry).settle()
            if verdict.back:
                await self._return(entry, "cancelled", from_disk=verdict.from_disk)
                return
            entry = entry.model_copy(update={"phase": Phase.GIVEN})
            self._journal.put(entry)
        await assignment.give(self._context, entry)
        await self._remove_copy(entry)

    # Back again.

    async def _return(self, entry: Departure, event: str, why: str = "", from_disk: bool = False) -> None:
        """The one way back: what follows is done after any death too."""
        update = {"phase": Phase.RETURNING, "event": event, "why": why, "fromDisk": from_disk}
        self._journal.put(entry.model_copy(update=update))

    async def _returned(self, entry: Departure) -> None:
        """First the guest runs here, then its network is free, then all hear of it, then the target forgets it."""
        try:
            await self._adapter.stop(entry.id, entry.transfer or "none", entry.fromDisk)
        except AdapterFault:
            # A machine that hangs there can hold up the one here, until its process ends.
            await self._target.forget(entry, patience_s=1)
            raise
        record = await self._context.runtime.find(runtime_name(entry.namespace, entry.machine))
        if record.id:
            try:
                await self._context.runtime.post(record, "network/migration/resume")
            except RuntimeFault as fault:
                if fault.status not in _NEVER:
                    raise
        if phase_of(self.migration).name in _BEFORE_CUTOVER:
            self._report.say(entry.event, self._totals, why=entry.why)
            await self._report.written()
        await self._target.forget(entry)
        self._journal.drop(entry.id)

    # Nobody can tell.

    async def _recover(self, entry: Departure) -> None:
        """Finds out what can be known, and does what a person has decided."""
        recovery = Recovery(self._context, await self._target.peer(), entry)
        verdict = await recovery.look(self.migration)
        if verdict.fields or verdict.message:
            fields = {"recovery": {**(status_of(self.migration).get("recovery") or {}), **verdict.fields}}
            self._report.say(fields=fields | ({"message": verdict.message} if verdict.message else {}))
        if verdict.committed:
            self.given(entry)
        elif verdict.back:
            await self._return(entry, "failed", words("why_recovered"), verdict.from_disk)
        else:
            self.changed.clear()
            try:
                await asyncio.wait_for(self.changed.wait(), _DIAGNOSIS_S)
            except TimeoutError:
                pass


def _counters(state: Obj) -> Obj:
    names = ("ramTransferred", "ramRemaining", "ramTotal", "totalTimeMs", "downtimeMs")
    return {"transferPhase": state["phase"], **{name: state[name] for name in names if name in state}}
