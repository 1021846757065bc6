"""Records between a container and its thread: the settings of a run, how it ended, why a request was refused."""

import time
from dataclasses import dataclass
from http import HTTPStatus

from kube32.contract import Limits, text
from kube32.formats.k32s import HeldEvent
from kube32.kubelet.calls.kept_report import KeptReport
from kube32.wasm import Place, Trap


@dataclass(frozen=True, slots=True)
class RunSettings:
    """One run of a container. `tick_ms` None: no ticks; `held`: events that came with the snapshot.

    `restored`: after `begin` the pod is frozen until the node has its word that the pod is its own
    (PodThread.serve).
    """

    name: str
    tick_ms: int | None
    held: tuple[HeldEvent, ...] = ()
    restored: bool = False
    report: KeptReport | None = None
    """It is set for a built-in driver."""


@dataclass(frozen=True, slots=True)
class Exit:
    """How a run ended, as `state.terminated` shows it. `restore_failed` ends the pod for good.

    `places` are those of the calls that were under way at a trap, for the log. `cause_name` is the one of
    `text.causes` for which the restore failed. With `only_code` the message just repeats the code.
    """

    reason: str
    code: int
    message: str = ""
    restore_failed: bool = False
    at: float = 0.0
    places: tuple[Place, ...] = ()
    cause_name: str = ""
    only_code: bool = False


class NotDelivered(Exception):
    """A request that the pod did not answer. `kind` is a key of the contract's `answers`, `cause` fills it in."""

    def __init__(self, kind: str, status: int = HTTPStatus.SERVICE_UNAVAILABLE, cause: str = "") -> None:
        super().__init__(kind)
        self.kind = kind
        self.status = status
        self.cause = cause


class Exits:
    """Makes the Exit of each way in which a run can end, with the words and codes of the contract."""

    def __init__(self, limits: Limits, timeout_ms: int | None = None) -> None:
        self._limits = limits
        self._timeout_ms = timeout_ms

    def stopped(self) -> Exit:
        """The kubelet stopped the container between two calls."""
        return Exit(text.reasons.completed(), 0, at=time.time())

    def exited(self, code: int) -> Exit:
        """The pod ended itself."""
        return self._ended_itself(code, text.statuses.exit(code=code))

    def returned(self, code: int) -> Exit:
        """The entry point returned."""
        return self._ended_itself(code, text.statuses.returned(code=code))

    def _ended_itself(self, code: int, message: str) -> Exit:
        if code == 0:
            return Exit(text.reasons.completed(), 0, at=time.time())
        return Exit(text.reasons.error(), code, message, at=time.time(), only_code=True)

    def interrupted(self, export: str) -> Exit:
        """The kubelet ended a call that outlasted its grace."""
        message = text.statuses.interrupted(export=export)
        return Exit(text.reasons.error(), self._limits.pod_exit_killed, message, at=time.time())

    def ended(self, message: str) -> Exit:
        """The kubelet ended the container because it was not healthy."""
        return Exit(text.reasons.error(), self._limits.pod_exit_killed, message, at=time.time())

    def not_started(self, message: str) -> Exit:
        """The pod said that it cannot begin."""
        return Exit(text.reasons.start_error(), self._limits.pod_exit_start, message, at=time.time())

    def trapped(self, trap: Trap) -> Exit:
        """A call trapped or ran past its deadline."""
        message = self.words(trap)
        if trap.places:
            place = next((place for place in trap.places if place.own), trap.places[0])
            known = place.function == trap.export
            message = text.statuses.trap_at(trap=message, place=place.where if known else place)
        return Exit(text.reasons.trap(), trap.exit_code, message, at=time.time(), places=trap.places)

    def lost(self) -> Exit:
        """The container ran before the node restarted, and its state is gone."""
        return Exit(text.reasons.error(), self._limits.pod_exit_killed, text.statuses.lost(), at=time.time())

    def restore(self, cause: str, cause_name: str = "") -> Exit:
        """The restore failed. `cause` is a refusal of the contract, or how the pod failed when it was told.

        Without a `cause_name`, the snapshot is at fault.
        """
        message = text.refusals.prefix(cause=cause)
        reason, code = text.reasons.restore_error(), self._limits.pod_exit_restore
        name = cause_name or text.causes.invalid_snapshot()
        return Exit(reason, code, message, True, time.time(), cause_name=name)

    def fault(self, export: str, fault: Exception) -> Exit:
        """The node failed while it made a call."""
        message = text.statuses.host_fault(export=export, cause=f"{type(fault).__name__}: {fault}")
        return Exit(text.reasons.error(), self._limits.pod_exit_trap, message, at=time.time())

    def words(self, trap: Trap) -> str:
        """The trap as a sentence. Clients read it too: where in the source it was is not theirs to know."""
        if trap.kind == "deadline":
            return text.statuses.budget(export=trap.export, ms=self._timeout_ms)
        if trap.kind == "interrupted":
            return text.statuses.interrupted(export=trap.export)
        return text.statuses.trap(export=trap.export, cause=trap.message)

    def answer(self, trap: Trap) -> tuple[int, str]:
        """HTTP status and cause for the request whose call trapped."""
        late = trap.kind == "deadline"
        return HTTPStatus.GATEWAY_TIMEOUT if late else HTTPStatus.BAD_GATEWAY, self.words(trap)
