"""Conditions of workloads, in the contract's words. A condition that does not change keeps its times."""

from collections.abc import Mapping

from kube32.contract.messages import WORKLOAD_CONDITIONS
from kube32.formats.times import now_rfc3339
from kube32.model.objects import Obj


class Conditions:
    """The conditions of a status by type. Their order stays as it is."""

    def __init__(self, status: Obj) -> None:
        self._rows: dict[str, Obj] = {str(c.get("type")): c for c in status.get("conditions") or []}

    def reason(self, kind: str) -> str:
        """Returns the condition's reason, "" if missing."""
        return str(self._rows.get(kind, {}).get("reason") or "")

    def status(self, kind: str) -> str:
        """Returns True, False or Unknown; "" if there is no such condition."""
        return str(self._rows.get(kind, {}).get("status") or "")

    def message(self, kind: str) -> str:
        """Returns the condition's message, "" if missing."""
        return str(self._rows.get(kind, {}).get("message") or "")

    def copy(self, kind: str, other: str) -> None:
        """Sets the condition `other` to what `kind` says, with the present time."""
        now = now_rfc3339()
        stamps = {name: now for name in self._rows[kind] if name.endswith("Time")}
        self._rows[other] = {**self._rows[kind], **stamps, "type": other}

    def drop(self, kind: str) -> None:
        """Removes a condition."""
        self._rows.pop(kind, None)

    def put(
        self,
        kind: str,
        status: str,
        words: str,
        fields: Mapping[str, object] | None = None,
        *,
        stamp: str = "lastUpdateTime",
        always: bool = False,
    ) -> bool:
        """Sets a condition, and returns whether it has changed. With `always` the stamp is renewed even if not."""
        reason, message = WORKLOAD_CONDITIONS[words]
        old = self._rows.get(kind, {})
        if not always and (old.get("status"), old.get("reason")) == (status, reason):
            return False
        now = now_rfc3339()
        since = old.get("lastTransitionTime", now) if old.get("status") == status else now
        self._rows[kind] = {
            "type": kind,
            "status": status,
            stamp: now,
            "lastTransitionTime": since,
            "reason": reason,
            "message": message.format(**(fields or {})),
        }
        return True

    def rows(self) -> list[Obj]:
        """Returns the conditions for a status."""
        return list(self._rows.values())
