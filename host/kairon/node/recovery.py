"""A migration of which nobody can tell where its guest runs: what both ends say, and what a person decides."""

from dataclasses import dataclass, field

from kairon.kinds.naming import runtime_name
from kairon.kinds.tables import NAMES, words
from kairon.node.context import Context
from kairon.node.departures import Departure
from kairon.node.runtime import RuntimeFault
from kairon.peer.client import Peer, PeerRefused, PeerUnable
from kube32.client.objects import Obj, annotation, now_rfc3339, spec_of, status_of

_COMMITTED, _NOT_COMMITTED, _UNKNOWN = "DestinationCommitted", "DestinationNotCommitted", "Unknown"
_NEEDS = {"ConfirmDestinationCommitted": _COMMITTED, "ConfirmDestinationNotCommitted": _NOT_COMMITTED}


@dataclass(slots=True)
class Verdict:
    """`fields` are new in status.recovery. The guest is the target's (`committed`), or it comes `back`."""

    fields: Obj = field(default_factory=dict)
    message: str = ""
    committed: bool = False
    back: bool = False
    from_disk: bool = False


class Recovery:
    """One migration's."""

    def __init__(self, context: Context, peer: Peer, entry: Departure) -> None:
        self._context, self._peer, self._entry = context, peer, entry

    async def look(self, migration: Obj) -> Verdict:
        """Asks both ends, then does what spec.recovery says if it fits."""
        found = await self._diagnose()
        old = status_of(migration).get("recovery") or {}
        verdict = Verdict()
        if any(old.get(name) != value for name, value in found.items()):
            verdict.fields = {**found, "diagnosedAt": now_rfc3339()}
        wish = spec_of(migration).get("recovery") or {}
        if not wish:
            return verdict
        if refusal := self._refusal(wish, found["diagnosis"]):
            verdict.message = refusal if refusal != status_of(migration).get("message") else ""
            return verdict
        await self._carry_out(migration, wish["action"], verdict)
        if verdict.committed or verdict.back:
            verdict.fields |= {
                "appliedAction": wish["action"],
                "appliedReason": wish["reason"],
                "appliedAcknowledgedDiagnosis": wish["acknowledgedDiagnosis"],
                "appliedAt": now_rfc3339(),
            }
        return verdict

    async def settle(self) -> Verdict:
        """Without a person only the target's word counts. Raises PeerRefused, OSError as long as it gives none."""
        try:
            await self._peer.commit(self._entry.id)
        except PeerRefused:
            # That is refused as well if the guest runs there.
            return Verdict(back=True, from_disk=await self._peer.abort(self._entry.id))
        return Verdict(committed=True)

    async def _diagnose(self) -> Obj:
        context, entry = self._context, self._entry
        try:
            here = (await context.runtime.find(runtime_name(entry.namespace, entry.machine))).status
        except RuntimeFault, OSError, TimeoutError:
            here = "unknown"
        try:
            there = await self._peer.diagnosis(entry.id)
        except PeerRefused, OSError, TimeoutError:
            there = {}
        phase, status = there.get("sessionPhase", ""), there.get("destinationRuntimeStatus", "")
        return {
            "diagnosis": diagnosis(phase, status),
            "sourceRuntimeStatus": here,
            "destinationSessionPhase": phase,
            "destinationRuntimeStatus": status,
            "destinationRuntimeFound": bool(there.get("destinationRuntimeFound")),
        }

    def _refusal(self, wish: Obj, found: str) -> str:
        """Why a decision is not carried out, "" if it is."""
        if not str(wish.get("reason") or "").strip():
            return words("recovery_no_reason")
        needed = _NEEDS.get(wish["action"], found)
        if found != needed or wish.get("acknowledgedDiagnosis") != found:
            return words("recovery_other_diagnosis", action=wish["action"], needed=needed, found=found)
        return ""

    async def _carry_out(self, migration: Obj, action: str, verdict: Verdict) -> None:
        entry, peer = self._entry, self._peer
        try:
            if action != "ForceAbort":
                # What is confirmed may have changed since: the target has the last word.
                try:
                    await peer.commit(entry.id)
                    verdict.committed = True
                    return
                except PeerRefused:
                    if action == "ConfirmDestinationCommitted":
                        raise
            verdict.from_disk = await peer.abort(entry.id, force=action == "ForceAbort")
            verdict.back = True
        except PeerRefused as refused:
            verdict.message = words("recovery_refused", target=entry.target, why=refused)
        except PeerUnable as unable:
            # A node that responds is not powered off, even if it was fenced.
            verdict.message = words("recovery_unable", target=entry.target, why=unable)
        except OSError, TimeoutError:
            fenced = annotation(migration, NAMES.ann_fenced_node) == entry.target
            if action == "ForceAbort" and fenced:
                verdict.back = verdict.from_disk = True
                return
            verdict.message = words("recovery_silent", target=entry.target, machine=entry.machine)


def diagnosis(phase: str, status: str) -> str:
    """What the target's journal and the state of its machine mean."""
    if (phase in ("Committing", "Committed") and status == "running") or (phase == "Committed" and status):
        return _COMMITTED
    # A guest that waits there was never resumed.
    if phase in ("Aborted", "Unsupported", "Prepared") or (phase == "Committing" and status == "paused"):
        return _NOT_COMMITTED
    return _UNKNOWN
